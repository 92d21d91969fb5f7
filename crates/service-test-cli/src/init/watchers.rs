//! Replaces a command that watches files with one that only runs the program.
//!
//! A watcher hides the exit of its program, and the copies of one that compiles overwrite each other's output.

use super::files::{pattern, quoted};
use super::package::Package;

/// The command without a watcher: the package's script for production, or else the watched program itself.
pub(super) fn without_watcher(command: &str, package: &Package) -> String {
    let text = package.expand(command);
    if !is_watcher(&text) {
        return command.to_owned();
    }
    let scripts = package.script_in(command).map(production_scripts).unwrap_or_default();
    let scripts = scripts.iter().filter(|name| package.script(name).is_some());
    let script =
        scripts.map(|name| format!("npm run {name}")).find(|other| !is_watcher(&package.expand(other)));
    script.or_else(|| watched_program(&text)).unwrap_or_else(|| command.to_owned())
}

/// Whether a command watches files, or compiles at each start as `nest start` does.
pub(super) fn is_watcher(command: &str) -> bool {
    pattern!(r"\b(nodemon|node-dev|tsnd|tsc-watch|tsc -w|tsx watch|nest start|next dev|watchmedo|watchfiles)\b| --(watch|reload)\b").is_match(command)
}

/// The names that a script such as `worker:dev` may have for production, the likeliest first.
fn production_scripts(name: &str) -> Vec<String> {
    let is_general =
        |word: &&str| ["start", "serve", "dev", "watch", "debug", "local", "docker"].contains(word);
    match Vec::from_iter(name.split([':', '-']).filter(|word| !is_general(word))).join(":").as_str() {
        "" => ["start:prod", "start:production", "prod", "start", "serve"].map(str::to_owned).into(),
        own => ["start:*:prod", "start:prod:*", "*:prod", "prod:*", "start:*", "*:start", "*"]
            .map(|form| form.replace('*', own))
            .into(),
    }
}

/// The command that a watcher restarts. `None` if the watcher's arguments do not show it.
fn watched_program(command: &str) -> Option<String> {
    let parts = pattern!(r"^(?:cross-env )?((?:\w+=\S* )*)(?:npx )?(.*)$").captures(command)?;
    let words = shlex::split(&parts[2])?;
    let value_of =
        |options: &[&str]| words.iter().skip_while(|word| !options.contains(&word.as_str())).nth(1);
    let is_entry = |pair: &[String]| {
        pattern!(r"^[^-*][^ *]*\.[cm]?[jt]s$").is_match(&pair[1])
            && !pattern!(r"^-(r|w|i|-require|-watch|-ignore)$").is_match(&pair[0])
    };
    // The program's file with its arguments, after the modules that Node.js loads first.
    let entry = words.windows(2).position(is_entry).map(|index| {
        let preloads = words[..=index].windows(2).filter(|pair| pair[0] == "-r" || pair[0] == "--require");
        let own = words[index + 1..]
            .iter()
            .take_while(|word| !pattern!(r"^--(watch|exec|ext|ignore)$").is_match(word));
        Vec::from_iter(preloads.flatten().chain(own).map(|word| quoted(word))).join(" ")
    });
    let program = match words.first()?.as_str() {
        "nest" => {
            let app = words.get(2).filter(|word| !word.starts_with('-')).map(|app| format!("apps/{app}/"));
            format!(
                "node dist/{}{}",
                app.unwrap_or_default(),
                value_of(&["--entryFile"]).map_or("main", String::as_str)
            )
        }
        "nodemon" | "node-dev" | "ts-node-dev" | "tsnd" => match (value_of(&["--exec", "-x"]), entry) {
            (Some(runner), entry) => format!("{runner} {}", entry.unwrap_or_default()),
            (None, Some(entry)) if entry.contains(".ts") => format!("ts-node --transpile-only {entry}"),
            (None, entry) => {
                format!("node {}", entry.or(words.get(1).filter(|word| !word.starts_with('-')).cloned())?)
            }
        },
        "tsc-watch" => value_of(&["--onSuccess"])?.clone(),
        "watchmedo" => parts[2].split_once(" -- ")?.1.to_owned(),
        "watchfiles" => words.iter().find(|word| word.contains(' '))?.clone(),
        // Several commands side by side, of which one may be a compiler.
        _ if pattern!(r"concurrently|\btsc\b").is_match(command) => return None,
        _ => pattern!(r" --(reload|watch)(-(dir|path|include|exclude|delay)[ =]\S+|[\w-]*)")
            .replace_all(&parts[2], "")
            .replace("tsx watch", "tsx"),
    };
    let runner = if pattern!(r"^(ts-node|tsx|babel-node|dotenv)\b").is_match(&program) { "npx " } else { "" };
    (!is_watcher(&program)).then(|| format!("{}{runner}{}", &parts[1], program.trim_end()))
}
