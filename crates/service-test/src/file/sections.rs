//! Parses and validates the sections of a test file into [`Parts`].

use std::path::Path;
use std::time::Duration;

use sql_check::ScriptError;
use sql_check::external::plain_spaces;
use text::clip;

use super::bases::{self, Top};
use super::messages::{self, BROKER_KEYS, DESTINATION_KEYS, Message};
use super::programs::{self, Declared};
use super::request::{self, REQUEST_KEYS, Request};
use super::table::{Document, Table, Value, suggest};
use super::{
    Assumption, FaultKind, Invariant, Located, Parts, Program, Read, Session, Setup, Stub, after_call, cdc,
    error_at, fingerprint, name_of_copy, template,
};
use crate::limits::{HORIZON_SECONDS_MAX, SESSIONS_MAX, STEPS_MAX};
use crate::step::ids::{ClientId, DatabaseId};

/// Names that sessions and workers cannot use, because transcripts use them for built-in actors.
const RESERVED: [&str; 2] = ["after", "background"];
const TIMEOUT_MS: usize = 10_000;
const MILLISECONDS_MAX: usize = 600_000;
pub(super) const NAME_CHARACTERS_MAX: usize = 40;

pub(super) fn parse(text: &str, folder: &Path, read: Read<'_>) -> Result<Parts, ScriptError> {
    let own = Document::new(text, folder.to_owned(), None);
    let own_entries = bases::entries(&own)?;
    let inherited = bases::load(&own, read)?;
    let entries = inherited.iter().map(bases::entries).collect::<Result<Vec<_>, _>>()?;
    let levels = inherited.iter().zip(&entries).map(|(base, entries)| bases::top_level(base, entries));
    let top = Top::new(bases::top_level(&own, &own_entries)?, levels.collect::<Result<_, _>>()?);

    let mut file = parts(&top, folder, read)?;
    let mut webhooks = message_tables(&top)?;
    webhooks.retain(|table| !messages::is_for_a_broker(table));
    after_call::assign(&top, &webhooks, &mut file)?;
    programs::count_processes(&mut file)?;
    check_cookies(&file)?;
    messages::check(&file)?;
    number_requests(&mut file);
    file.fingerprint = fingerprint::of_runs(&top, &file)?;
    file.earlier_fingerprint = fingerprint::of_earlier_runs(&top, &file)?;
    file.setup_fingerprint = fingerprint::of_setup(&top, &file)?;
    Ok(file)
}

fn parts(top: &Top<'_>, folder: &Path, read: Read<'_>) -> Result<Parts, ScriptError> {
    let (for_brokers, over_http): (Vec<_>, Vec<_>) =
        message_tables(top)?.into_iter().partition(messages::is_for_a_broker);
    let has_requests = ["session", "after"].iter().any(|key| top.get(key).is_some()) || !over_http.is_empty();
    let declared = Declared::of(top)?;
    let services = programs::services(top, &declared)?;
    if services.is_empty() && (has_requests || top.get("worker").is_none()) {
        return Err(top.error("the file needs a [service] with its command".into()));
    }
    let mut captured = Vec::new();
    let mut names = Names::default();
    let setup = setup(top, &declared, read, &mut captured)?;
    let (programs, sessions) = sessions(top, &declared, &over_http, &captured, &mut names)?;
    let messages = broker_messages(&for_brokers, &captured)?;
    let workers = programs::workers(top, &declared, &mut names)?;
    if let Some(request) = setup.requests.first().filter(|_| services.is_empty()) {
        return Err(error_at(request.line, "a request needs a [service] with its command"));
    }
    if sessions.is_empty() && workers.is_empty() && messages.is_empty() {
        return Err(
            top.error("the file tests nothing; add a [[session]], a [[message]] or a [[worker]]".into())
        );
    }
    let number = |key, range| top.having(key).number(key, range);
    let milliseconds = |count: usize| Duration::from_millis(count as u64);
    Ok(Parts {
        folder: folder.to_owned(),
        extends_line: top.get("extends").map(|value| value.line()),
        fingerprint: String::new(),
        earlier_fingerprint: String::new(),
        setup_fingerprint: String::new(),
        faults: chosen(&top.items("faults")?, "fault", &FaultKind::ALL, FaultKind::name)?,
        names_faults: top.get("faults").is_some(),
        preemptions: number("preemptions", 0..=STEPS_MAX)?,
        assume: chosen(&top.items("assume")?, "assumption", &Assumption::ALL, Assumption::name)?,
        ignore: each(&top.items("ignore")?, Value::located)?,
        ignored_connections: each(&top.items("ignore_connections")?, address)?,
        allowed_statuses: each(&top.items("allow_status")?, |status| Ok(status.number(500..=599)? as u16))?,
        settle: number("settle_ms", 1..=MILLISECONDS_MAX)?.map(milliseconds),
        horizon: number("horizon_seconds", 0..=HORIZON_SECONDS_MAX)?
            .map(|count| Duration::from_secs(count as u64)),
        timeout: milliseconds(number("timeout_ms", 100..=MILLISECONDS_MAX)?.unwrap_or(TIMEOUT_MS)),
        services,
        databases: programs::databases(top, &declared, read)?,
        cdc: cdc::all(top, &declared)?.into(),
        build: Setup {
            folder: top.having("build").folder().to_owned(),
            command: top
                .get("build")
                .map(|value| template::check(&value, &[]).and(value.located()))
                .transpose()?,
            ..Setup::default()
        },
        workers,
        setup,
        programs,
        sessions: sessions.into(),
        topics: each(
            &top.list("topic", "[[topic]]", &["name", "partitions", "max_message_bytes"])?,
            messages::topic,
        )?,
        messages,
        after: each(&top.list("after", "[[after]]", &REQUEST_KEYS)?, |table| {
            Request::parse(table, &declared, &mut captured)
        })?,
        stubs: each(&top.list("stub", "[[stub]]", &["path", "method", "status", "json"])?, stub)?,
        invariants: each(&top.list("invariant", "[[invariant]]", &["name", "sql", "database"])?, |table| {
            invariant(table, &declared)
        })?
        .into(),
    })
}

pub(super) fn each<T, U>(
    items: &[T],
    parse: impl FnMut(&T) -> Result<U, ScriptError>,
) -> Result<Vec<U>, ScriptError> {
    items.iter().map(parse).collect()
}

/// Parses a list of names into the matching values of `all`. `kind` labels them in error messages.
fn chosen<T: Copy>(
    items: &[Value<'_>],
    kind: &str,
    all: &[T],
    name_of: fn(T) -> &'static str,
) -> Result<Vec<T>, ScriptError> {
    let known: Vec<_> = all.iter().copied().map(name_of).collect();
    let given = each(items, |item| match item.string()? {
        name if known.contains(&name) => Ok(name),
        name => Err(item.error(format!("there is no {kind} {:?}; {}", clip(name), suggest(name, &known)))),
    })?;
    Ok(all.iter().copied().filter(|one| given.contains(&name_of(*one))).collect())
}

/// Parses a `host:port` address or the path of a Unix socket.
fn address(value: &Value<'_>) -> Result<String, ScriptError> {
    let text = value.string()?;
    let is_host = |host: &str| match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(inner) => inner.parse::<std::net::Ipv6Addr>().is_ok(),
        None => {
            !host.is_empty()
                && host.chars().all(|letter| letter.is_ascii_alphanumeric() || "._-".contains(letter))
        }
    };
    let is_tcp =
        text.rsplit_once(':').is_some_and(|(host, port)| is_host(host) && port.parse::<u16>().is_ok());
    if is_tcp || text.starts_with(['/', '@']) {
        Ok(text.to_owned())
    } else {
        Err(value.expected("a host and a port such as \"localhost:4318\", or the path of a socket"))
    }
}

fn check_cookies(file: &Parts) -> Result<(), ScriptError> {
    let without_jar = file.programs.iter().filter(|program| !program.keeps_cookies);
    let outside_sessions = file.setup.requests.iter().chain(&file.after).filter(|_| !file.keeps_cookies());
    let mut requests = without_jar.flat_map(|program| &program.requests).chain(outside_sessions);
    match requests.find(|request| request.names_cookie()) {
        Some(request) => Err(error_at(
            request.line,
            format!("{} names a cookie, which needs cookies = true in the [[session]]", request.title()),
        )),
        None => Ok(()),
    }
}

fn number_requests(file: &mut Parts) {
    let of_sessions = file.programs.iter_mut().flat_map(|program| &mut program.requests);
    let requests = file.setup.requests.iter_mut().chain(of_sessions).chain(&mut file.after);
    for (index, request) in requests.enumerate() {
        request.number = index + 1;
    }
}

fn setup(
    top: &Top<'_>,
    declared: &Declared,
    read: Read<'_>,
    captured: &mut Vec<String>,
) -> Result<Setup, ScriptError> {
    let Some(table) = top.get("setup") else {
        return Ok(Setup { folder: top.having("setup").folder().to_owned(), ..Setup::default() });
    };
    let table = table.table("[setup]", &["command", "sql_file", "sql", "request", "cache"])?;
    if let Some(cache) = table.get("cache").filter(|_| top.get("database").is_some()) {
        return Err(
            cache.error("[setup] is not cached beside a [[database]]; move cache and the setup there".into())
        );
    }
    let requests = table.list("request", "[[setup.request]]", &REQUEST_KEYS)?;
    let setup = setup_of(&table, declared, read)?;
    Ok(Setup { requests: each(&requests, |table| Request::parse(table, declared, captured))?, ..setup })
}

/// Parses the setup keys that `[setup]` and `[[database]]` have in common.
pub(super) fn setup_of(table: &Table<'_>, declared: &Declared, read: Read<'_>) -> Result<Setup, ScriptError> {
    let folder = table.folder().to_owned();
    let sql_file = |value: Value<'_>| {
        let name = value.located()?;
        let text = read(&folder.join(&name.text));
        let text =
            text.map_err(|cause| value.error(format!("{} cannot be used: {cause}", clip(&name.text))))?;
        Ok::<_, ScriptError>((name, plain_spaces(&text)))
    };
    Ok(Setup {
        command: table.get("command").map(|value| declared.command(&value)).transpose()?,
        sql_file: table.get("sql_file").map(sql_file).transpose()?,
        sql: table.get("sql").map(|value| located_sql(&value)).transpose()?,
        requests: Vec::new(),
        cache: each(&table.items("cache")?, Value::located)?,
        folder,
    })
}

fn message_tables<'a>(top: &Top<'a>) -> Result<Vec<Table<'a>>, ScriptError> {
    let of_requests = REQUEST_KEYS.into_iter().filter(|key| *key != "capture");
    let keys =
        of_requests.chain(["name", "deliveries", after_call::KEY]).chain(DESTINATION_KEYS).chain(BROKER_KEYS);
    top.list("message", "[[message]]", &keys.collect::<Vec<_>>())
}

fn broker_messages(tables: &[Table<'_>], captured: &[String]) -> Result<Vec<Message>, ScriptError> {
    let mut all: Vec<Message> = Vec::new();
    for table in tables {
        let name = name_of(table, format!("message{}", all.len() + 1))?;
        if all.iter().any(|earlier| earlier.name == name) {
            return Err(table.error(format!("the name {name} is taken; choose another")));
        }
        all.push(messages::message(table, name, captured)?);
    }
    Ok(all)
}

fn sessions(
    top: &Top<'_>,
    declared: &Declared,
    messages: &[Table<'_>],
    captured: &[String],
    names: &mut Names,
) -> Result<(Vec<Program>, Vec<Session>), ScriptError> {
    let mut programs = Vec::new();
    let mut sessions = Vec::new();
    for table in top.list("session", "[[session]]", &["name", "copies", "cookies", "request"])? {
        let mut captured = captured.to_vec();
        let requests = table.list("request", "[[session.request]]", &REQUEST_KEYS)?;
        let requests = each(&requests, |table| Request::parse(table, declared, &mut captured))?;
        if requests.is_empty() {
            return Err(table.error("this session has no request; add a [[session.request]] below it".into()));
        }
        let copies = table.number("copies", 1..=SESSIONS_MAX)?.unwrap_or(1);
        let name = names.claim(&table, format!("session{}", programs.len() + 1), copies)?;
        for copy in 0..copies {
            let name = name_of_copy(&name, copy, copies);
            sessions.push(Session {
                name,
                program: programs.len(),
                client_id: ClientId::new(sessions.len()),
            });
        }
        let is_symmetric = !requests.iter().any(|request| request.uses_client_id);
        let keeps_cookies = table.flag("cookies")?;
        programs.push(Program { requests, is_message: false, is_symmetric, keeps_cookies, after_call: None });
    }
    for table in messages {
        let requests = vec![Request::parse(table, declared, &mut captured.to_vec())?];
        let deliveries = table.number("deliveries", 1..=SESSIONS_MAX)?.unwrap_or(2);
        let name = names.claim(table, format!("message{}", programs.len() + 1), deliveries)?;
        // All deliveries of a message share one client id, so that they are exact duplicates.
        let client_id = ClientId::new(sessions.len());
        for copy in 0..deliveries {
            let name = name_of_copy(&name, copy, deliveries);
            sessions.push(Session { name, program: programs.len(), client_id });
        }
        programs.push(Program {
            requests,
            is_message: true,
            is_symmetric: true,
            keeps_cookies: false,
            after_call: None,
        });
    }
    Ok((programs, sessions))
}

fn name_of(table: &Table<'_>, default: String) -> Result<String, ScriptError> {
    let name = table.string("name")?.map_or(default, str::to_owned);
    if name.trim().is_empty() || name.chars().count() > NAME_CHARACTERS_MAX || name.contains(char::is_control)
    {
        return Err(table.error(format!("a name must be one line of 1 to {NAME_CHARACTERS_MAX} characters")));
    }
    Ok(name)
}

/// The actor names already taken by copies of sessions, messages and workers.
#[derive(Default)]
pub(super) struct Names(Vec<String>);

impl Names {
    /// Reserves a unique name for each copy of a session, message or worker, and returns the base name.
    pub(super) fn claim(
        &mut self,
        table: &Table<'_>,
        default: String,
        copies: usize,
    ) -> Result<String, ScriptError> {
        let name = name_of(table, default)?;
        if self.0.len() + copies > SESSIONS_MAX {
            let cause =
                format!("there are more than the limit of {SESSIONS_MAX} sessions, deliveries and workers");
            return Err(table.error(cause));
        }
        for copy in 0..copies {
            let name = name_of_copy(&name, copy, copies);
            if RESERVED.contains(&name.as_str()) || self.0.contains(&name) {
                return Err(table.error(format!("the name {name} is taken; choose another")));
            }
            self.0.push(name);
        }
        Ok(name)
    }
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

fn invariant(table: &Table<'_>, declared: &Declared) -> Result<Invariant, ScriptError> {
    let sql = table.required("sql")?;
    let name = table.string("name")?.filter(|name| !name.trim().is_empty());
    let name = name.map_or_else(|| format!("the invariant on {}", sql.place()), str::to_owned);
    Ok(Invariant {
        name,
        sql: located_sql(&sql)?,
        database: declared.database(table)?.unwrap_or(DatabaseId::FIRST),
    })
}

fn located_sql(value: &Value<'_>) -> Result<Located, ScriptError> {
    value.located().map(|sql| Located { text: plain_spaces(&sql.text), line: sql.line })
}
