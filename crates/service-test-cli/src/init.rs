//! `interleave test --init`: drafts a commented test file to start from.
//!
//! A project with a compose file or with only workers gets a test of its whole system, and any other a template for one
//! service. Only files are read: no container and no build is started.

mod addresses;
mod brokers;
mod commands;
mod compose;
mod container;
mod debezium;
mod dockerfile;
mod downloads;
mod env;
mod files;
mod git;
pub mod hosts;
mod package;
mod process;
mod programs;
mod render;
mod secrets;
mod spring;
mod system;
mod tables;
mod tasks;
mod telemetry;
mod unsupported;
mod variables;
mod watchers;
mod worker;
mod workers_only;
mod yaml;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::Value;
use text::{one_line, sanitize};

use self::compose::{Compose, Problem};
use self::container::Kind;
use self::package::Package;
use self::system::System;
use self::telemetry::NO_COLLECTOR;
use self::watchers::without_watcher;
use self::worker::Worker;
use crate::{Project, folder_of};

const TEMPLATE: &str = include_str!("init/template.toml");
/// Stands where no file shows a command. It says so, and fails, if a test runs it.
const COMMAND_GAP: &str = "echo TODO: write the command that starts this program; false";
const NO_COMMAND: &str =
    "No command was found that starts this program outside a container; replace the TODO.";
const COPIES: &str = "\n# copies = 2";
const EXAMPLE_BUILD: &str =
    "# build = \"make\"                       # runs once, before everything else; only it may download";
const EXAMPLE_ENV: &str = "# env.DB_URL = \"{{database_url}}\"";
const EXAMPLE_COLLECTOR: &str = "# ignore_connections = [\"localhost:4318\"]";
const MIGRATION_WARNING: &str = "\
# This migration is a guess, so it is commented out. If you need --no-guard, check it first: one that has the
# address in a file of its own would then change the database that you develop with.";

/// The compose files from which a test file is drafted.
pub enum ComposeFiles {
    /// None, for the test of one service.
    Ignored,
    /// The project's own, if it has any.
    OfProject,
    /// These absolute paths. A file overrides those before it.
    Named(Vec<PathBuf>),
}

/// A test file to start from.
pub struct Draft {
    /// Its content.
    pub text: String,
    /// What was found in the project. It continues a sentence that ends with the file's name.
    pub summary: String,
    /// What the user must know or do before the first test.
    pub notes: Vec<String>,
}

/// Drafts the test file at `path`. `folder` is its absolute folder, and `name` its name in messages.
///
/// # Errors
/// A sentence about a compose file that cannot be read.
pub fn draft(path: &Path, folder: &Path, name: &str, compose: ComposeFiles) -> Result<Draft, String> {
    let project = Project::of(path);
    let compose = match compose {
        ComposeFiles::Ignored => None,
        ComposeFiles::OfProject => Compose::find(folder, project.as_ref().map(|project| &*project.folder)),
        ComposeFiles::Named(files) => Some(Compose::of_files(folder, files)),
    };
    let compose =
        compose.or_else(|| Some(Compose { root: project.as_ref()?.folder.clone(), files: Vec::new() }));
    let is_guarded = service_test::guard_obstacle().is_none();
    let system = compose.as_ref().map(|compose| system::plan(compose, folder, is_guarded)).transpose();
    let system = system.map_err(|Problem(place, message)| {
        let place = place.shown(&std::env::current_dir().unwrap_or_default());
        format!("{place}: {message}. --compose FILE reads another file, and --no-compose none.")
    })?;
    if let Some(system) = system.flatten() {
        let text = render::text(&system, name, folder);
        return Ok(Draft { text, summary: system_summary(&system), notes: system.notes });
    }
    let project = project.as_ref();
    let mut notes = unsupported(path);
    notes.extend(compose.and_then(|compose| images_left_out(&compose)));
    notes.extend(project.and_then(|project| Package::of(&project.folder).install_note(folder)));
    Ok(Draft { text: text(name, folder, project), summary: template_summary(project), notes })
}

/// A sentence that names the containers which may be programs of the project, although no file shows their code.
fn images_left_out(compose: &Compose) -> Option<String> {
    let containers = compose.containers().ok()?;
    let images = containers.iter().filter(|own| own.kind() == Kind::Other && own.build.is_none());
    let names = Vec::from_iter(images.map(|own| own.name.as_str())).join(", ");
    (!names.is_empty()).then(|| {
        format!("Left out of the compose file, because no file shows their code: {names}. Add those that are yours.")
    })
}

/// A sentence for each thing that the project of a test file uses and a test does not support.
pub fn unsupported(path: &Path) -> Vec<String> {
    let Ok(folder) = folder_of(path).canonicalize() else { return Vec::new() };
    let project = Project::of(path).map(|project| project.folder);
    let compose = Compose::find(&folder, project.as_deref());
    let containers = compose.as_ref().and_then(|compose| compose.containers().ok()).unwrap_or_default();
    let here = std::env::current_dir().unwrap_or(folder);
    let root = compose.map(|compose| compose.root).or(project);
    root.map(|root| unsupported::notices(&root, &containers, &here)).unwrap_or_default()
}

fn system_summary(system: &System) -> String {
    let processes = |serves_http| {
        let chosen = system
            .processes
            .iter()
            .filter(|process| process.is_enabled && process.serves_http == serves_http);
        Vec::from_iter(chosen.map(|process| process.name.clone()))
    };
    let lists = [
        ("services", processes(true)),
        ("workers", processes(false)),
        ("databases", system.databases.iter().map(|store| store.name.clone()).collect()),
        (
            "outboxes",
            system.captures.iter().map(|capture| format!("{}.{}", capture.database, capture.table)).collect(),
        ),
    ];
    let lists = lists.iter().filter(|(_, names)| !names.is_empty());
    let lists = lists.map(|(title, names)| format!("\n  {title:<10} {}", names.join(", ")));
    let notes = system
        .processes
        .iter()
        .flat_map(|one| one.notes.iter().map(|note| format!("\n{}: {note}", one.name)));
    format!(" from {}.{}", system.origin(), String::from_iter(lists.chain(notes)))
}

fn template_summary(project: Option<&Project>) -> String {
    let guess = match project.and_then(|project| Some((project, start_command(project)?))) {
        Some((project, command)) => {
            format!("The command `{}` is a guess from {}.", project.in_folder(&command), project.marker)
        }
        None => NO_COMMAND.to_owned(),
    };
    let migration = project.and_then(Project::migrate_command).map(|command| {
        format!("\nThe migration `{command}` is commented out: check which database it changes, and then enable it.")
    });
    let migration = migration.or_else(|| {
        sql_migrations(project)
            .is_empty()
            .then(|| "\nNo migrations were found; create your tables in [setup].".into())
    });
    let worker = project.and_then(|project| Worker::of(&project.folder));
    let worker =
        worker.map(|worker| format!("\nA [[worker]] for {} is prepared, in comments.", worker.evidence));
    format!(". {guess}{}", String::from_iter(migration.into_iter().chain(worker)))
}

fn text(name: &str, folder: &Path, project: Option<&Project>) -> String {
    let start = project.and_then(|project| Some(project.in_folder(&start_command(project)?)));
    let start = start.unwrap_or_else(|| COMMAND_GAP.to_owned());
    let build = project.and_then(build_command);
    let build =
        build.map_or(EXAMPLE_BUILD.to_owned(), |command| format!("build = {}", render::string(&command)));
    let migrate = match project.and_then(Project::migrate_command) {
        Some(command) => format!("{MIGRATION_WARNING}\n# command = \"{command}\""),
        None => match &sql_migrations(project)[..] {
            [] => "# command = \"./create-my-tables\"".to_owned(),
            files => format!("command = {}", render::string(&render::psql(files, folder))),
        },
    };
    let mut text = TEMPLATE
        .replace("BUILD_LINE", &build)
        .replace("START_COMMAND", &render::string(&start))
        .replace("MIGRATE_LINE", &migrate);
    let variables = project.map(|project| variables::of(&project.folder)).unwrap_or_default();
    let mut lines = Vec::from_iter(variables.iter().map(|(name, value)| format!("env.{name} = \"{value}\"")));
    let switches = project.map(telemetry_switches).unwrap_or_default();
    lines.extend(switches.iter().map(|(name, value)| format!("env.{name} = {}", render::string(value))));
    if switches.values().any(|value| value.ends_with(NO_COLLECTOR)) {
        text = text.replace(EXAMPLE_COLLECTOR, &format!("ignore_connections = [\"{NO_COLLECTOR}\"]"));
    }
    let text =
        text.replace("ENV_LINES", &if lines.is_empty() { EXAMPLE_ENV.into() } else { lines.join("\n") });
    text.replace("FILE_NAME", &sanitize(&one_line(name)))
        .replace("WORKER_LINES", &worker_lines(project, &variables))
}

/// The command that starts the service, from the project's folder.
fn start_command(project: &Project) -> Option<String> {
    Some(without_watcher(&project.start_command()?, &Package::of(&project.folder)))
}

/// The command that prepares the service, and the worker and the migration that stand in comments.
fn build_command(project: &Project) -> Option<String> {
    let package = Package::of(&project.folder);
    let worker = Worker::of(&project.folder).map(|worker| without_watcher(&worker.command, &package));
    let commands =
        Vec::from_iter(start_command(project).into_iter().chain(worker).chain(project.migrate_command()));
    Some(project.in_folder(&commands::build_for(&commands, &package)?))
}

fn sql_migrations(project: Option<&Project>) -> Vec<tables::Sql> {
    let folder = project.and_then(|project| tables::migrations_folder(&project.folder));
    folder.map(|folder| tables::migrations(&folder)).unwrap_or_default()
}

/// The variables that switch off the telemetry of the project's `.env`.
fn telemetry_switches(project: &Project) -> env::Env {
    let file = env::file_or_example(&project.folder.join(".env"));
    file.map(|file| telemetry::switches("", env::read(&file, &env::Env::new()))).unwrap_or_default()
}

/// `variables` are those that the project is known to read.
fn worker_lines(project: Option<&Project>, variables: &BTreeMap<String, &str>) -> String {
    let Some((project, worker)) = project.and_then(|project| Some((project, Worker::of(&project.folder)?)))
    else {
        return format!("# [[worker]]\n# command = \"./start-my-worker\"{COPIES}");
    };
    let command = without_watcher(&worker.command, &Package::of(&project.folder));
    // A string of JSON is one of TOML too.
    let command = Value::from(sanitize(&project.in_folder(&command)));
    let mut lines =
        format!("# This one is a guess from {}.\n# [[worker]]\n# command = {command}", worker.evidence);
    let redis = worker.redis_variable.map(|variable| (variable, "redis_url"));
    let servers = redis.into_iter().chain(worker.broker.map(|broker| (broker.variable, broker.placeholder)));
    for (name, value) in variables {
        lines += &format!("\n# env.{name} = \"{value}\"");
    }
    for (name, placeholder) in servers {
        let server = placeholder.trim_end_matches("url");
        if !variables.contains_key(name) && !variables.values().any(|value| value.contains(server)) {
            lines +=
                &format!("\n# env.{name} = \"{{{{{placeholder}}}}}\" # a guess; give it to [service] too");
        }
    }
    lines += COPIES;
    if let Some(broker) = worker.broker {
        lines += &format!(
            "\n\n# [[message]]\n# name = \"first order\"\n# {} = \"orders\"\n# json = {{ id = 1 }}",
            broker.destination
        );
    }
    lines
}

#[cfg(test)]
mod tests {
    use std::fs;

    use service_test::TestFile;

    use super::*;

    type Files<'a> = &'a [(&'a str, &'a str)];

    /// The text as it is, and with every commented key enabled, must be a test file. Returns the second.
    fn parsed_with_its_comments(plain: &str) -> String {
        let is_toml = |line: &&str| {
            line.starts_with("[[") || line.split_once(" = ").is_some_and(|(key, _)| !key.contains(' '))
        };
        let lines = plain.lines().map(|line| line.strip_prefix("# ").filter(is_toml).unwrap_or(line));
        let whole = lines.collect::<Vec<_>>().join("\n");
        for text in [plain, &whole] {
            let parsed = TestFile::parse(text, Path::new("."), |_| Ok(String::new()));
            assert_eq!(parsed.err(), None, "{text}");
        }
        whole
    }

    #[test]
    fn template_parses_with_and_without_its_comments() {
        let whole = parsed_with_its_comments(&text("a.toml", Path::new("."), None));
        for start in ["[[message]]", "[[worker]]", "faults = ", "extends = "] {
            assert!(whole.lines().any(|line| line.starts_with(start)), "{start}");
        }
    }

    #[test]
    fn a_command_that_no_file_shows_is_a_marked_gap() {
        let folder = tempfile::tempdir().unwrap();
        let drafted = |file: &str| {
            fs::write(folder.path().join(file), "").unwrap();
            draft(&folder.path().join("a.toml"), folder.path(), "a.toml", ComposeFiles::Ignored).unwrap()
        };
        let gap = drafted("pyproject.toml");
        assert!(gap.text.contains(COMMAND_GAP) && gap.summary.contains(NO_COMMAND), "{}", gap.text);
        assert!(drafted("main.py").text.contains("uvicorn main:app"));
    }

    #[test]
    fn the_template_runs_sql_migrations_and_leaves_no_collector() {
        let temporary = tempfile::tempdir().unwrap();
        let folder = temporary.path().canonicalize().unwrap();
        fs::create_dir(folder.join("migrations")).unwrap();
        let files =
            [("go.mod", ""), ("migrations/1.sql", ""), (".env", "OTLP_ENDPOINT=http://collector:4318")];
        files.iter().for_each(|(name, text)| fs::write(folder.join(name), text).unwrap());
        let plain = text("a.toml", &folder, Project::of(&folder.join("a.toml")).as_ref());
        for part in
            ["in migrations/*.sql;", "OTLP_ENDPOINT = \"http://127.0.0.1:9\"", "\nignore_connections = "]
        {
            assert!(plain.contains(part), "{part}: {plain}");
        }
        parsed_with_its_comments(&plain);
    }

    #[test]
    fn the_client_of_a_broker_gets_its_placeholder_and_a_message() {
        let cases = [
            ("package.json", r#"{"dependencies": {"kafkajs": "2"}}"#, "{{kafka_brokers}}", "topic"),
            ("package.json", r#"{"dependencies": {"@aws-sdk/client-sqs": "3"}}"#, "{{sqs_url}}", "queue"),
            ("requirements.txt", "pika==1.3", "{{amqp_url}}", "queue"),
            ("go.mod", "require github.com/IBM/sarama v1.45.0", "{{kafka_brokers}}", "topic"),
            ("pom.xml", "<artifactId>spring-kafka</artifactId>", "{{kafka_brokers}}", "topic"),
        ];
        for (name, manifest, placeholder, destination) in cases {
            let folder = tempfile::tempdir().unwrap();
            fs::write(folder.path().join(name), manifest).unwrap();
            let whole = parsed_with_its_comments(&text(
                "a.toml",
                folder.path(),
                Project::of(&folder.path().join("a.toml")).as_ref(),
            ));
            assert!(whole.contains(placeholder) && whole.contains(&format!("\n{destination} = ")), "{whole}");
        }
    }

    #[test]
    fn the_service_gets_the_variables_that_the_project_reads() {
        let spring =
            "<groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-amqp</artifactId>";
        let cases: [(Files, &[&str]); 5] = [
            (
                &[("pom.xml", spring)],
                &[
                    "SPRING_DATASOURCE_PASSWORD",
                    "SPRING_DATASOURCE_URL",
                    "SPRING_DATASOURCE_USERNAME",
                    "SPRING_RABBITMQ_ADDRESSES",
                ],
            ),
            (
                &[
                    ("package.json", r#"{"dependencies": {"amqplib": "1"}}"#),
                    ("a.ts", "connect(process.env.RABBIT_URL)"),
                ],
                &["RABBIT_URL"],
            ),
            (
                &[("go.mod", ""), (".env.example", "\u{feff}REDIS_URL=\r\n# DB_HOST=a\r\nMONGO_DB_URL=b")],
                &["REDIS_URL"],
            ),
            (
                &[("manage.py", "os.getenv('REDIS_HOST'), os.getenv('REDIS_PORT')")],
                &["REDIS_HOST", "REDIS_PORT"],
            ),
            (&[("package.json", "{}"), ("node_modules/a.js", "process.env.REDIS_URL")], &[]),
        ];
        for (files, expected) in cases {
            let folder = tempfile::tempdir().unwrap();
            fs::create_dir(folder.path().join("node_modules")).unwrap();
            files.iter().for_each(|(name, text)| fs::write(folder.path().join(name), text).unwrap());
            let plain = text("a.toml", folder.path(), Project::of(&folder.path().join("a.toml")).as_ref());
            let names = plain.lines().filter_map(|line| line.strip_prefix("env.")?.split(' ').next());
            assert_eq!(Vec::from_iter(names), expected);
            assert!(!parsed_with_its_comments(&plain).contains("AMQP_URL"), "{plain}");
        }
    }

    #[test]
    fn a_job_queue_or_a_worker_script_gets_a_commented_worker() {
        let cases: [(Files, &str, bool); 8] = [
            (
                &[("package.json", r#"{"dependencies": {"graphile-worker": "1"}}"#)],
                "npx graphile-worker",
                false,
            ),
            (
                &[("package.json", r#"{"dependencies": {"pg-boss": "1"}}"#), ("worker.mjs", "")],
                "node worker.mjs",
                false,
            ),
            (
                &[("package.json", r#"{"dependencies": {"bullmq": "1"}, "scripts": {"jobs": "a"}}"#)],
                "npm run jobs",
                true,
            ),
            (
                &[("requirements.txt", "procrastinate==3"), ("manage.py", "")],
                "python3 manage.py procrastinate worker",
                false,
            ),
            (
                &[("pyproject.toml", r#"dependencies = ["Celery[redis]>=5"]"#), ("shop/celery.py", "")],
                "celery --app shop worker --pool solo",
                true,
            ),
            (&[("requirements.txt", "# celery"), ("worker.py", "")], "python3 worker.py", false),
            (&[("go.mod", ""), ("Procfile", "web: a\r\nworker: run \"b\"\r\n")], r#"run \"b\""#, false),
            (&[("package.json", "[")], "./start-my-worker", false),
        ];
        for (files, command, has_redis) in cases {
            let folder = tempfile::tempdir().unwrap();
            fs::create_dir(folder.path().join("shop")).unwrap();
            files.iter().for_each(|(name, text)| fs::write(folder.path().join(name), text).unwrap());
            let plain = text("a.toml", folder.path(), Project::of(&folder.path().join("a.toml")).as_ref());
            assert!(plain.contains(&format!("\n# [[worker]]\n# command = \"{command}\"\n")), "{plain}");
            assert_eq!(plain.contains("= \"{{redis_url}}\""), has_redis, "{command}");
            parsed_with_its_comments(&plain);
        }
    }
}
