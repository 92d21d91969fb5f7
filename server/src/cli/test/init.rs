//! `interleave test --init`: writes a commented test file to start from.

use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::Path;

use engine::script::text::one_line;

use super::outcome::folder_of;
use super::project::Project;
use crate::cli::exit::{Exit, Failure};
use crate::cli::{is_stdin, sanitize, say, shown};

const TEMPLATE: &str = include_str!("init/template.toml");

/// Never overwrites a file. `-` is stdout.
pub(super) fn init(path: &Path) -> Result<Exit, Failure> {
    if is_stdin(path) {
        say(&text("interleave.toml", Project::of(path).as_ref()));
        return Ok(Exit::Fine);
    }
    let name = shown(path);
    let unwritten =
        |error| Failure { exit: Exit::Unwritten, sentence: format!("{name} cannot be written: {error}.") };
    fs::create_dir_all(folder_of(path)).map_err(unwritten)?;
    let mut file = File::create_new(path).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => Failure::usage(format!(
            "{name} exists already; choose another name, as in `interleave test --init second.toml`."
        )),
        _ => unwritten(error),
    })?;
    let project = Project::of(path);
    if let Err(error) = file.write_all(text(&name, project.as_ref()).as_bytes()) {
        // A part of the file would block the next attempt.
        let _ = fs::remove_file(path);
        return Err(unwritten(error));
    }
    let guess = match &project {
        Some(project) => {
            format!("The command `{}` is a guess from {}.", project.start_command(), project.marker)
        }
        None => "It needs the command that starts your service.".to_owned(),
    };
    say(&format!(
        "Wrote {name}. {guess}\nChange the setup, the request and the invariant to yours, and run:\n\n  \
         interleave test {name} --engine postgres=temporary\n"
    ));
    Ok(Exit::Fine)
}

fn text(name: &str, project: Option<&Project>) -> String {
    let start =
        project.map_or_else(|| "./start-my-service --port {{port}}".to_owned(), Project::start_command);
    let migrate = match project.and_then(Project::migrate_command) {
        Some(command) => format!("command = \"{command}\""),
        None => "# command = \"./create-my-tables\"".to_owned(),
    };
    let text = TEMPLATE.replace("START_COMMAND", &start).replace("MIGRATE_LINE", &migrate);
    text.replace("FILE_NAME", &sanitize(&one_line(name)))
}

#[cfg(test)]
mod tests {
    use service::TestFile;

    use super::*;

    #[test]
    fn template_parses_with_and_without_its_comments() {
        let plain = text("a.toml", None);
        let is_toml = |line: &&str| {
            line.starts_with("[[") || line.split_once(" = ").is_some_and(|(key, _)| !key.contains(' '))
        };
        let lines = plain.lines().map(|line| line.strip_prefix("# ").filter(is_toml).unwrap_or(line));
        let whole = lines.collect::<Vec<_>>().join("\n");
        assert!(whole.contains("\n[[message]]\n") && whole.contains("\nfaults = "));
        for text in [plain, whole] {
            let parsed = TestFile::parse(&text, Path::new("."), |_| Ok("select 1".into()));
            assert_eq!(parsed.err(), None, "{text}");
        }
    }
}
