//! Reads the tables of a test file.

use std::path::Path;
use std::time::Duration;

use script::ScriptError;
use script::text::clip;
use toml::de::DeTable;

use super::request::{self, REQUEST_KEYS, Request};
use super::table::{self, TOP_KEYS, Table, suggest};
use super::template::{self, PROCESS_NAMES};
use super::{Invariant, Located, Parts, Program, Service, Session, Setup, Stub};
use crate::limits::SESSIONS_MAX;

const TABLES: [&str; 7] = ["service", "setup", "session", "message", "after", "stub", "invariant"];
const FAULTS: [&str; 2] = ["crash", "lost-response"];
/// The transcript's columns for work outside the sessions.
const RESERVED: [&str; 2] = ["after", "background"];
const START_SECONDS: usize = 30;
const TIMEOUT_MS: usize = 10_000;
const MILLISECONDS_MAX: usize = 600_000;
const NAME_CHARACTERS_MAX: usize = 40;

type Read<'a> = &'a dyn Fn(&Path) -> Result<String, String>;

pub fn parse(text: &str, folder: &Path, read: Read<'_>) -> Result<Parts, ScriptError> {
    let document = DeTable::parse(text).map_err(|error| {
        table::error(
            text,
            error.span().map_or(0, |span| span.start),
            format!("this is not TOML: {}", error.message()),
        )
    })?;
    let top = Table::new(text, document.get_ref(), 0..0, "the file", &[&TOP_KEYS[..], &TABLES].concat())?;
    let service =
        top.get("service").ok_or_else(|| top.error("the file needs a [service] with its command".into()))?;
    let service = service.table("[service]", &["command", "env", "ready", "processes", "start_seconds"])?;
    let mut captured = Vec::new();
    let setup = setup(&top, folder, read, &mut captured)?;
    let (programs, sessions) = sessions(&top, &captured)?;
    let faults = faults(&top)?;
    let milliseconds = |count: usize| Duration::from_millis(count as u64);
    let statuses = top.get("allow_status").map(|list| list.items()).transpose()?.unwrap_or_default();
    let statuses = statuses.iter().map(|status| Ok(status.number(500..=599)? as u16));
    let after = top.list("after", "[[after]]", &REQUEST_KEYS)?;
    Ok(Parts {
        folder: folder.to_owned(),
        crashes: faults.contains(&"crash"),
        loses_responses: faults.contains(&"lost-response"),
        allowed_statuses: statuses.collect::<Result<_, ScriptError>>()?,
        settle: top.number("settle_ms", 1..=MILLISECONDS_MAX)?.map(milliseconds),
        timeout: milliseconds(top.number("timeout_ms", 100..=MILLISECONDS_MAX)?.unwrap_or(TIMEOUT_MS)),
        service: self::service(&service, sessions.len())?,
        setup,
        programs,
        sessions,
        after: after.iter().map(|table| Request::parse(table, &mut captured)).collect::<Result<_, _>>()?,
        stubs: top
            .list("stub", "[[stub]]", &["path", "method", "status", "json"])?
            .iter()
            .map(stub)
            .collect::<Result<_, _>>()?,
        invariants: top
            .list("invariant", "[[invariant]]", &["name", "sql"])?
            .iter()
            .map(invariant)
            .collect::<Result<_, _>>()?,
    })
}

fn faults<'a>(top: &Table<'a>) -> Result<Vec<&'a str>, ScriptError> {
    let items = top.get("faults").map(|list| list.items()).transpose()?.unwrap_or_default();
    let fault = |item: &table::Value<'a>| match item.string()? {
        name if FAULTS.contains(&name) => Ok(name),
        name => Err(item.error(format!("there is no fault {:?}; {}", clip(name), suggest(name, &FAULTS)))),
    };
    items.iter().map(fault).collect()
}

fn command(value: &table::Value<'_>) -> Result<Located, ScriptError> {
    template::check(value, &PROCESS_NAMES)?;
    value.located()
}

fn service(table: &Table<'_>, sessions: usize) -> Result<Service, ScriptError> {
    let variable = |value: &table::Value<'_>| {
        template::check(value, &PROCESS_NAMES)?;
        let text = value.scalar()?;
        if value.key.is_empty() || value.key.contains(['=', '\0']) || text.contains('\0') {
            return Err(value.error(format!("{:?} cannot be an environment variable", clip(value.key))));
        }
        Ok((value.key.to_owned(), text))
    };
    Ok(Service {
        command: command(&table.required("command")?)?,
        env: table.pairs("env")?.iter().map(variable).collect::<Result<_, _>>()?,
        ready: table
            .get("ready")
            .map(|value| template::check(&value, &[]).and(request::path(&value)))
            .transpose()?,
        processes: table.number("processes", 1..=SESSIONS_MAX)?.unwrap_or(sessions).min(sessions),
        start_timeout: Duration::from_secs(
            table.number("start_seconds", 1..=3_600)?.unwrap_or(START_SECONDS) as u64,
        ),
    })
}

fn setup(
    top: &Table<'_>,
    folder: &Path,
    read: Read<'_>,
    captured: &mut Vec<String>,
) -> Result<Setup, ScriptError> {
    let Some(table) = top.get("setup") else { return Ok(Setup::default()) };
    let table = table.table("[setup]", &["command", "sql_file", "sql", "request"])?;
    let sql_file = |value: table::Value<'_>| {
        let name = value.located()?;
        let text = read(&folder.join(&name.text));
        let text =
            text.map_err(|cause| value.error(format!("{} cannot be used: {cause}", clip(&name.text))))?;
        Ok::<_, ScriptError>((name, text))
    };
    let requests = table.list("request", "[[setup.request]]", &REQUEST_KEYS)?;
    Ok(Setup {
        command: table.get("command").as_ref().map(command).transpose()?,
        sql_file: table.get("sql_file").map(sql_file).transpose()?,
        sql: table.get("sql").map(|value| value.located()).transpose()?,
        requests: requests.iter().map(|table| Request::parse(table, captured)).collect::<Result<_, _>>()?,
    })
}

fn sessions(top: &Table<'_>, captured: &[String]) -> Result<(Vec<Program>, Vec<Session>), ScriptError> {
    let (mut programs, mut sessions) = (Vec::new(), Vec::new());
    for table in top.list("session", "[[session]]", &["name", "copies", "request"])? {
        let mut captured = captured.to_vec();
        let requests = table.list("request", "[[session.request]]", &REQUEST_KEYS)?;
        let requests = requests
            .iter()
            .map(|table| Request::parse(table, &mut captured))
            .collect::<Result<Vec<_>, _>>()?;
        if requests.is_empty() {
            return Err(table.error("this session has no request; add a [[session.request]] below it".into()));
        }
        let copies = table.number("copies", 1..=SESSIONS_MAX)?.unwrap_or(1);
        add(&table, copies, programs.len(), false, &mut sessions)?;
        let is_symmetric = !requests.iter().any(|request| request.uses_client_id);
        programs.push(Program { requests, is_message: false, is_symmetric });
    }
    let keys = Vec::from_iter(
        REQUEST_KEYS.into_iter().filter(|key| *key != "capture").chain(["name", "deliveries"]),
    );
    for table in top.list("message", "[[message]]", &keys)? {
        let request = Request::parse(&table, &mut captured.to_vec())?;
        let deliveries = table.number("deliveries", 1..=SESSIONS_MAX)?.unwrap_or(2);
        add(&table, deliveries, programs.len(), true, &mut sessions)?;
        programs.push(Program { requests: vec![request], is_message: true, is_symmetric: true });
    }
    if sessions.is_empty() {
        return Err(top.error("the file tests nothing; add a [[session]] or a [[message]]".into()));
    }
    Ok((programs, sessions))
}

/// Adds the copies of a session. The deliveries of a message are alike, so they share their `client_id`.
fn add(
    table: &Table<'_>,
    copies: usize,
    program: usize,
    is_message: bool,
    sessions: &mut Vec<Session>,
) -> Result<(), ScriptError> {
    let unnamed = format!("{}{}", if is_message { "message" } else { "session" }, program + 1);
    let (name, first) = (table.string("name")?.unwrap_or(&unnamed), sessions.len());
    if name.trim().is_empty() || name.chars().count() > NAME_CHARACTERS_MAX || name.contains(char::is_control)
    {
        return Err(table.error(format!("a name must be one line of 1 to {NAME_CHARACTERS_MAX} characters")));
    }
    if first + copies > SESSIONS_MAX {
        return Err(
            table.error(format!("there are more than the limit of {SESSIONS_MAX} sessions and deliveries"))
        );
    }
    for copy in 0..copies {
        let name = if copies == 1 { name.to_owned() } else { format!("{name}-{}", copy + 1) };
        if RESERVED.contains(&name.as_str()) || sessions.iter().any(|session| session.name == name) {
            return Err(table.error(format!("the name {name} is taken; choose another")));
        }
        sessions.push(Session { name, program, client_id: if is_message { first } else { first + copy } });
    }
    Ok(())
}

fn stub(table: &Table<'_>) -> Result<Stub, ScriptError> {
    let (path, json) = (table.required("path")?, table.get("json"));
    for value in json.iter().chain([&path]) {
        template::check(value, &[])?;
    }
    Ok(Stub {
        path: request::path(&path)?,
        method: table.string("method")?.map(str::to_uppercase),
        status: table.number("status", 200..=599)?.unwrap_or(200) as u16,
        body: json.map(|value| value.json()).transpose()?.map_or("{}".into(), |json| json.to_string()),
    })
}

fn invariant(table: &Table<'_>) -> Result<Invariant, ScriptError> {
    let sql = table.required("sql")?.located()?;
    let name = table.string("name")?.filter(|name| !name.trim().is_empty());
    let name = name.map_or_else(|| format!("the invariant on line {}", sql.line), str::to_owned);
    Ok(Invariant { name, sql })
}
