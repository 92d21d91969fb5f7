//! Recognises a project's job queue, broker or worker script, and guesses its `[[worker]]`.

use std::fs;
use std::path::Path;

use serde_json::Value;

use super::brokers::{self, Broker};
use super::files::{self, pattern};
use super::tasks;

const MANIFEST_BYTES_MAX: usize = 1024 * 1024;
const PYTHON_MANIFESTS: [&str; 3] = ["requirements.txt", "pyproject.toml", "Pipfile"];
const OTHER_MANIFESTS: [&str; 5] = ["package.json", "go.mod", "pom.xml", "build.gradle", "build.gradle.kts"];
pub(super) const UNKNOWN_CONSUMER: &str = "./start-my-consumer";
/// A worker's file, and what runs it.
const FILES: [(&str, &str); 11] = [
    ("worker.js", "node"),
    ("worker.mjs", "node"),
    ("src/worker.js", "node"),
    ("worker.ts", "npx tsx"),
    ("src/worker.ts", "npx tsx"),
    ("worker.py", "python3"),
    ("app/worker.py", "python3"),
    ("src/worker.py", "python3"),
    ("consumer.js", "node"),
    ("src/consumer.ts", "npx tsx"),
    ("consumer.py", "python3"),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Library {
    GraphileWorker,
    PgBoss,
    BullMq,
    Procrastinate,
    Celery,
}

impl Library {
    const ALL: [Self; 5] =
        [Self::GraphileWorker, Self::PgBoss, Self::BullMq, Self::Procrastinate, Self::Celery];

    fn package(self) -> &'static str {
        match self {
            Self::GraphileWorker => "graphile-worker",
            Self::PgBoss => "pg-boss",
            Self::BullMq => "bullmq",
            Self::Procrastinate => "procrastinate",
            Self::Celery => "celery",
        }
    }

    fn redis_variable(self) -> Option<&'static str> {
        match self {
            Self::BullMq => Some("REDIS_URL"),
            Self::Celery => Some("CELERY_BROKER_URL"),
            Self::GraphileWorker | Self::PgBoss | Self::Procrastinate => None,
        }
    }

    /// `file` is the command that runs the project's worker file. For the libraries of Python, such a file usually only
    /// defines the tasks.
    fn command(self, folder: &Path, file: Option<String>) -> String {
        let module = || python_module(folder);
        match self {
            Self::GraphileWorker => file.unwrap_or_else(|| "npx graphile-worker".into()),
            Self::PgBoss | Self::BullMq => file.unwrap_or_else(|| "node worker.js".into()),
            Self::Procrastinate if folder.join("manage.py").is_file() => {
                "python3 manage.py procrastinate worker".into()
            }
            Self::Procrastinate => format!("python3 -m procrastinate --app={}.app worker", module()),
            Self::Celery => format!("celery --app {} worker --pool solo", module()),
        }
    }
}

pub(super) struct Worker {
    /// What it was recognised by.
    pub evidence: String,
    /// From the project's folder.
    pub command: String,
    /// The variable in which its library usually gets the URL of Redis.
    pub redis_variable: Option<&'static str>,
    pub broker: Option<Broker>,
}

impl Worker {
    pub(super) fn of(folder: &Path) -> Option<Self> {
        let read = |name: &str| text::file::read(&folder.join(name), MANIFEST_BYTES_MAX).unwrap_or_default();
        let node: Value = serde_json::from_str(&read("package.json")).unwrap_or_default();
        let python = PYTHON_MANIFESTS.map(read).join("\n");
        let library = Library::ALL.into_iter().find(|library| {
            let package = library.package();
            let mut lists = ["dependencies", "devDependencies"].into_iter();
            lists.any(|list| node[list][package].is_string()) || requires(&python, package)
        });

        let declared = tasks::workers(folder).into_iter().next().map(|task| (task.file, task.command));
        let file = FILES.into_iter().find(|(name, _)| folder.join(name).is_file());
        let file =
            file.map(|(name, runner)| (name, format!("{runner} {name}"))).or_else(|| python_worker(folder));

        let manifests = format!("{python}\n{}", OTHER_MANIFESTS.map(read).join("\n"));
        let client = brokers::client(&manifests, &files::sources(folder));

        let (evidence, command) = match (library, declared) {
            (Some(library), Some((_, command))) => (library.package(), command),
            (Some(library), None) => {
                (library.package(), library.command(folder, file.map(|(_, command)| command)))
            }
            (None, declared) if let Some((package, _)) = client => {
                (package, declared.or(file).map_or_else(|| UNKNOWN_CONSUMER.into(), |(_, command)| command))
            }
            (None, declared) => declared.or(file)?,
        };
        Some(Self {
            evidence: evidence.into(),
            command,
            redis_variable: library.and_then(Library::redis_variable),
            broker: client.map(|(_, broker)| broker),
        })
    }
}

/// The evidence and the command for a worker that is a module of a Python package.
fn python_worker(folder: &Path) -> Option<(&'static str, String)> {
    let mut paths = files::below(folder, 2).map(|file| files::relative(folder, &file));
    let path = paths.find(|path| pattern!(r"^\w+/(worker|consumer|relay)\.py$").is_match(path))?;
    Some(("a Python module", format!("python3 -m {}", path.trim_end_matches(".py").replace('/', "."))))
}

/// Whether a manifest names a package outside its comments.
pub(super) fn requires(manifest: &str, package: &str) -> bool {
    let lines = manifest.lines().filter_map(|line| line.split('#').next());
    let mut words =
        lines.flat_map(|line| line.split(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter)));
    words.any(|word| word.eq_ignore_ascii_case(package))
}

/// The module that defines the library's `app`. In Django, it is the package that has a `celery.py`.
fn python_module(folder: &Path) -> String {
    let packages = fs::read_dir(folder).into_iter().flatten().flatten();
    let packages = packages.filter(|package| package.path().join("celery.py").is_file());
    let names = packages.filter_map(|package| package.file_name().into_string().ok());
    let package =
        names.filter(|name| name.chars().all(|letter| letter.is_alphanumeric() || letter == '_')).min();
    let module =
        ["worker", "tasks", "main"].into_iter().find(|name| folder.join(format!("{name}.py")).is_file());
    package.unwrap_or_else(|| module.unwrap_or("tasks").to_owned())
}
