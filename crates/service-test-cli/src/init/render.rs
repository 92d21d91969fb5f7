//! Writes the test file of a system.

use std::path::Path;

use text::{one_line, sanitize};

use super::MIGRATION_WARNING;
use super::commands::BINARIES;
use super::env::{self, NO_SECRET};
use super::files::{self, pattern, quoted};
use super::system::{Capture, Process, Store, System};
use super::tables::Sql;
use super::telemetry::NO_COLLECTOR;

/// A JVM on a busy machine.
const SLOW_START_SECONDS: usize = 120;
const PSQL: &str = "psql -qX -v ON_ERROR_STOP=1";

/// `name` is the test file's, and `from` its folder.
pub(super) fn text(system: &System, name: &str, from: &Path) -> String {
    let head = [
        comment(&format!(
            "A test of the system in {}. Change the request and the invariant, and run:",
            system.origin()
        )),
        "#".into(),
        comment(&format!("  interleave test {name} --engine postgres=temporary")),
        "#".into(),
        comment("The programs run without containers. The test brings its own databases and brokers."),
    ];
    let mut blocks = vec![head.join("\n")];
    blocks.push(Vec::from_iter(system.notes.iter().map(|note| comment(note))).join("\n"));
    blocks.push(format!(
        "# Each fault is tried at every step. Add \"expire\" for leases and rebalances.\nfaults = {:?}",
        system.faults()
    ));
    if system
        .processes
        .iter()
        .flat_map(|process| process.env.values())
        .any(|value| value.ends_with(NO_COLLECTOR))
    {
        blocks.push(format!(
            "ignore_connections = [\"{NO_COLLECTOR}\"]  # a closed port, in place of your telemetry's server"
        ));
    }
    blocks.push(build(&system.builds));
    blocks.extend(system.databases.iter().map(|store| database(store, from)));

    let (services, workers): (Vec<_>, Vec<_>) =
        system.processes.iter().partition(|process| process.serves_http);
    blocks.extend(services.iter().chain(&workers).map(|one| process(one, system.is_guarded)));
    blocks.extend(system.captures.iter().map(capture));
    blocks.push(match services.iter().find(|service| service.is_enabled) {
        Some(service) => format!(
            "# Sessions run at the same time. A [[setup.request]] has the same keys, and runs once before them.\n\
             [[session]]\nname = \"client\"\ncopies = 2\n\n\
             [[session.request]]\nservice = {}\npath = \"/orders\"\njson = {{ product = 1 }}",
            string(&service.name)
        ),
        None => message(&workers),
    });
    let table = |store: Option<&Store>, table| {
        store.map_or(String::new(), |store| format!("{}.", store.name)) + table
    };
    blocks.push(format!(
        "# It must return true after every run. DATABASE.table reads the final rows of that database.\n\
         [[invariant]]\nname = \"every order is paid once\"\n\
         sql = \"select (select count(*) from {}) = (select count(*) from {})\"",
        table(system.databases.first(), "orders"),
        table(system.databases.last(), "payments"),
    ));
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n\n") + "\n"
}

/// An example of the work for a system without requests. A relay takes its work from rows instead.
fn message(workers: &[&Process]) -> String {
    let destination = |worker: &Process| {
        let queue =
            worker.env.values().find_map(|value| value.strip_prefix("{{sqs_url}}/")?.rsplit_once('/'));
        let named = queue.map(|(_, name)| format!("queue = {}", string(name)));
        named.or(worker.broker.map(|broker| format!("{} = \"orders\"", broker.destination)))
    };
    match workers.iter().copied().filter(|worker| worker.is_enabled && !worker.is_relay).find_map(destination)
    {
        Some(line) => {
            format!("# A message is published as each run begins.\n[[message]]\n{line}\njson = {{ id = 1 }}")
        }
        None => "# [[message]]\n# topic = \"orders\"  # or a queue\n# json = { id = 1 }".into(),
    }
}

fn database(store: &Store, from: &Path) -> String {
    let mut lines = vec!["[[database]]".to_owned(), format!("name = {}", string(&store.name))];
    let file = |sql: &Sql| files::relative(from, sql.file());
    // `command` runs before `sql_file` and `sql`, and a migration may need what the init scripts make.
    let needs_no_command = match store.sql[..] {
        [] => true,
        [Sql::File(_)] => store.migrate.is_none(),
        _ => {
            store.migrate.is_none()
                && store.sql.iter().all(|sql| !matches!(sql, Sql::Until(..)))
                && store.sql.iter().any(|sql| matches!(sql, Sql::Part(..)))
        }
    };
    let psql = (!needs_no_command).then(|| psql(&store.sql, from));
    let migrate = store.migrate.as_ref().filter(|_| !store.is_doubtful);
    let commands = Vec::from_iter(psql.iter().chain(migrate).map(String::as_str));
    if !commands.is_empty() {
        lines.push(format!("command = {}", string(&commands.join(" &&\n"))));
    }
    if let Some(command) = store.migrate.as_ref().filter(|_| store.is_doubtful) {
        lines.extend([MIGRATION_WARNING.into(), comment(&format!("command = {}", string(command)))]);
    }
    match &store.sql[..] {
        _ if psql.is_some() => {}
        [] if store.migrate.is_some() => {}
        [] => lines.push(
            "# sql_file = \"schema.sql\"  # or a command, unless its programs create their tables".into(),
        ),
        [whole @ Sql::File(_)] => lines.push(format!("sql_file = {}", string(&file(whole)))),
        parts => {
            let texts =
                parts.iter().map(|sql| format!("-- From {}\n{}\n", one_line(&file(sql)), sql.text().trim()));
            lines.push(format!("sql = {}", string(&String::from_iter(texts))));
        }
    }
    lines.join("\n")
}

fn build(builds: &[String]) -> String {
    let commands = match builds {
        [] => return String::new(),
        [only] => only.clone(),
        _ => Vec::from_iter(
            builds
                .iter()
                .map(|build| if build.starts_with("cd ") { format!("({build})") } else { build.clone() }),
        )
        .join(" &&\n"),
    };
    let hint =
        if commands.contains(BINARIES) { format!(" Have Git ignore {BINARIES}.") } else { String::new() };
    format!("# It runs before everything else.{hint}\nbuild = {}", string(&commands))
}

fn process(process: &Process, is_guarded: bool) -> String {
    let mut lines = Vec::from_iter(process.notes.iter().map(|note| comment(note)));
    lines.push(if process.serves_http { "[[service]]" } else { "[[worker]]" }.into());
    lines.push(format!("name = {}", string(&process.name)));
    lines.push(format!("command = {}", string(&process.command)));
    lines.push(format!("database = {}", process.database.as_deref().map_or_else(|| "false".into(), string)));
    if let Some(port) = process.fixed_port {
        let remark = if is_guarded { "the test moves it to a free one" } else { "it must be free" };
        lines.push(format!("port = {port}  # from the project's files; {remark}"));
        if !is_guarded && process.serves_http {
            lines.push(
                "processes = 1  # for replicas, have it listen on PORT, and remove these two keys".into(),
            );
        }
    }
    if !process.serves_http {
        lines.push(
            if process.has_two_copies { "copies = 2  # they race, as replicas do" } else { "# copies = 2" }
                .into(),
        );
    }
    lines.extend(process.is_slow_to_start.then(|| format!("start_seconds = {SLOW_START_SECONDS}")));
    let is_given = |name: &str, value: &str| {
        matches!((name, value), ("PORT", "{{port}}") | ("DATABASE_URL", "{{database_url}}"))
    };
    for (name, value) in process.env.iter().filter(|(name, value)| !name.is_empty() && !is_given(name, value))
    {
        let line = format!("env.{} = {}", key(name), string(value));
        let own_braces = pattern!(r"\{\{\s*([\w-]+)\s*\}\}").captures_iter(value).any(|parts| {
            !pattern!(r"^((database|redis|amqp|kafka|sqs)_\w+|port|outside|schema_registry)$")
                .is_match(&parts[1])
        });
        lines.push(match env::unset_in(value) {
            _ if env::is_hidden(value) => comment(&format!("env.{} = \"\"", key(name))),
            Some(unset) => comment(&format!("{line}  # no file sets {unset}")),
            None if own_braces => {
                comment(&format!("{line}  # a test would take its braces for a placeholder"))
            }
            None if value.contains(NO_SECRET) => format!("{line}  # your own value is not copied"),
            None => line,
        });
    }
    let text = lines.join("\n");
    if process.is_enabled { text } else { Vec::from_iter(text.lines().map(comment)).join("\n") }
}

fn capture(capture: &Capture) -> String {
    let head = comment(&format!("It stands in for Debezium, and comes from {}.", capture.source));
    let keys = String::from_iter(capture.keys.iter().map(|(key, value)| format!("\n{key} = {value}")));
    format!(
        "{head}\n[[cdc]]\ndatabase = {}\ntable = {}{keys}",
        string(&capture.database),
        string(&capture.table)
    )
}

fn comment(text: &str) -> String {
    format!("# {}", sanitize(text).replace('\n', " "))
}

pub(super) fn string(text: &str) -> String {
    let text = sanitize(text);
    if text.contains('\n') && !text.contains("'''") {
        return format!("'''\n{text}'''");
    }
    if text.contains(['"', '\\']) && !text.contains(['\'', '\n']) {
        return format!("'{text}'");
    }
    // A string of JSON is one of TOML too.
    serde_json::Value::from(text).to_string()
}

pub(super) fn key(name: &str) -> String {
    if pattern!(r"^[A-Za-z0-9_-]+$").is_match(name) {
        name.to_owned()
    } else {
        serde_json::Value::from(sanitize(name)).to_string()
    }
}

/// The command that runs SQL in its order.
pub(super) fn psql(all: &[Sql], from: &Path) -> String {
    let end_of = |sql: &Sql| if let Sql::Until(_, line) = sql { Some(line.clone()) } else { None };
    let is_file = |sql: &Sql| !matches!(sql, Sql::Part(..));
    let groups = all.chunk_by(|one, next| is_file(one) && is_file(next) && end_of(one) == end_of(next));
    let command = |group: &[Sql]| {
        let each = format!("for file in {}; do", file_words(group, from));
        match &group[0] {
            Sql::File(_) => format!("{each} {PSQL} -f \"$file\" || exit; done"),
            Sql::Until(_, line) => format!("{each} sed '/{line}/,$d' \"$file\" | {PSQL} || exit; done"),
            Sql::Part(_, text) => format!("printf %s {} | {PSQL}", quoted(text)),
        }
    };
    Vec::from_iter(groups.map(command)).join(" &&\n")
}

/// A pattern if one gives just these files in this order, so that new migrations are found too.
fn file_words(all: &[Sql], from: &Path) -> String {
    let folder = files::parent(all[0].file());
    let matches = |ending: &&str| {
        let found = files::below(folder, 1).filter(|file| files::name(file).ends_with(ending));
        found.eq(all.iter().map(|sql| sql.file().to_owned()))
    };
    match [".sql", ".up.sql"].into_iter().find(matches) {
        Some(ending) => format!("{}/*{ending}", quoted(&files::relative(from, folder))),
        None => {
            Vec::from_iter(all.iter().map(|sql| quoted(&files::relative(from, sql.file())))).join(" \\\n  ")
        }
    }
}
