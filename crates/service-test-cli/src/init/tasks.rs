//! Finds the commands of workers in a project's `package.json`, `Procfile` and `Makefile`.

use std::path::Path;

use super::files::{self, pattern};
use super::package::Package;

/// A named command that starts a worker.
pub(super) struct Task {
    /// The file that declares the command.
    pub file: &'static str,
    /// The task's name without words such as `start`.
    pub name: String,
    pub command: String,
}

/// One task for each worker of the project in `folder`.
pub(super) fn workers(folder: &Path) -> Vec<Task> {
    let mut tasks = Vec::<Task>::new();
    let mut add = |file: &'static str, name: &str, command: String| {
        if let Some(name) = worker_name(name).filter(|name| tasks.iter().all(|task| task.name != *name)) {
            tasks.push(Task { file, name, command });
        }
    };
    for name in Package::of(folder).script_names() {
        add("package.json", name, format!("npm run {}", files::quoted(name)));
    }
    for parts in pattern!(r"(?m)^([\w-]+):[ \t]*(\S.*)").captures_iter(&files::read(&folder.join("Procfile")))
    {
        add("Procfile", &parts[1], parts[2].trim().to_owned());
    }
    let makefile = files::read(&folder.join("Makefile"));
    for rule in pattern!(r"(?m)^([\w-]+) *:(?:[^=\n].*)?((?:\n+[\t ].*)+)").captures_iter(&makefile) {
        let lines = rule[2].lines().map(|line| line.trim().trim_start_matches('@'));
        match Vec::from_iter(lines.filter(|line| !pattern!(r"^(#|echo |$)").is_match(line)))[..] {
            _ if pattern!(r"(?i)docker|compose|kubectl|\$[({]DC").is_match(&rule[2]) => {}
            [] => {}
            [line] if !line.contains(['$', '&', ';']) => add("Makefile", &rule[1], line.to_owned()),
            _ => add("Makefile", &rule[1], format!("make {}", &rule[1])),
        }
    }
    tasks
}

/// The worker that a task such as `start:mail-worker` starts. `None` for a task such as `build-worker`.
fn worker_name(task: &str) -> Option<String> {
    let words = task
        .split([':', '-', '_'])
        .filter(|word| !["start", "run", "dev", "watch", "debug", "local", "prod"].contains(word));
    let name = Vec::from_iter(words).join("-");
    let is_other = pattern!(r"\b(build|tests?|lint|logs|stop|kill|restart|deploy|image|push|clean|clear|purge|reset|list|status)\b").is_match(&name);
    (!is_other && pattern!(r"\b(workers?|consumers?|consume|relay)\b|^jobs$").is_match(&name)).then_some(name)
}
