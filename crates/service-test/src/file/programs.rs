//! Reads the services, the workers and the databases, and resolves their names.

use std::time::Duration;

use sql_check::ScriptError;
use text::clip;
use typed_index_collections::{TiSlice, TiVec};

use super::bases::Top;
use super::cast::Cast;
use super::sections::{NAME_CHARACTERS_MAX, Names, each, setup_of};
use super::table::{Table, Value, suggest};
use super::template::{self, PROCESS_NAMES};
use super::{DeclaredDatabase, Launch, Located, Parts, Read, Service, Worker, error_at, request};
use crate::limits::{DATABASES_MAX, SERVICE_PROCESSES_MAX, SERVICES_MAX, SESSIONS_MAX};
use crate::step::ids::{DatabaseId, ServiceId};

const START_SECONDS: usize = 30;
/// Each start of a process looks for a free port for each of its `other_ports`.
const OTHER_PORTS_MAX: usize = 16;
const SERVICE_KEYS: [&str; 10] = [
    "name",
    "command",
    "env",
    "port",
    "other_ports",
    "ready",
    "processes",
    "reaper",
    "start_seconds",
    "database",
];
const DATABASE_KEYS: [&str; 5] = ["name", "command", "sql_file", "sql", "cache"];
/// The default name of a `[service]`.
const SERVICE_NAME: &str = "service";

/// The declared service and database names, for resolving references in other tables.
pub(crate) struct Declared {
    services: TiVec<ServiceId, String>,
    databases: TiVec<DatabaseId, String>,
}

impl Declared {
    pub(crate) fn of(top: &Top<'_>) -> Result<Self, ScriptError> {
        let services = match &service_tables(top)?[..] {
            [only] if only.get("name").is_none() => vec![SERVICE_NAME.to_owned()],
            tables => names(tables, "service", SERVICES_MAX)?,
        };
        let tables = database_tables(top)?;
        let databases = names(&tables, "database", DATABASES_MAX)?;
        // Invariants refer to a database as a schema, so reserved schema names are not allowed.
        let is_reserved = |name: &str| name == "interleave" || name.starts_with("pg_");
        if let Some(index) = databases.iter().position(|name| is_reserved(&name.to_lowercase())) {
            return Err(
                tables[index].error(format!("the name {} is taken; choose another", databases[index]))
            );
        }
        Ok(Self { services: services.into(), databases: databases.into() })
    }

    /// The service that a table's key `service` names, or else the first.
    pub(crate) fn service(&self, table: &Table<'_>) -> Result<ServiceId, ScriptError> {
        table.get("service").map_or(Ok(ServiceId::FIRST), |value| find(&value, &self.services, "service"))
    }

    /// The database that a table's key `database` names.
    pub(crate) fn database(&self, table: &Table<'_>) -> Result<Option<DatabaseId>, ScriptError> {
        let value = table.get("database").filter(|value| !value.is_false());
        value.map(|value| find(&value, &self.databases, "database")).transpose()
    }

    /// Fails if a command or a variable has a placeholder that is not known.
    fn check_placeholders(&self, value: &Value<'_>) -> Result<(), ScriptError> {
        let addresses: Vec<_> = self.services.iter().flat_map(|name| template::addresses_of(name)).collect();
        for name in template::names(&value.json()?.to_string()) {
            if let Some((_, service)) = name.split_once(':').filter(|_| !addresses.contains(&name)) {
                return Err(unknown(value, service, &self.services.raw, "service"));
            }
        }
        let known = PROCESS_NAMES.into_iter().chain(addresses.iter().map(String::as_str));
        template::check(value, &known.collect::<Vec<_>>()).map(drop)
    }

    pub(crate) fn command(&self, value: &Value<'_>) -> Result<Located, ScriptError> {
        self.check_placeholders(value)?;
        value.located()
    }

    /// Parses how to start a service or worker. `database` defaults to the database called `name`.
    fn launch(&self, table: &Table<'_>, name: &str) -> Result<Launch, ScriptError> {
        let variable = |value: &Value<'_>| {
            self.check_placeholders(value)?;
            let text = value.scalar()?;
            if value.key.is_empty() || value.key.contains(['=', '\0']) || text.contains('\0') {
                return Err(value.error(format!("{:?} cannot be an environment variable", clip(value.key))));
            }
            Ok((value.key.to_owned(), text))
        };
        let start_seconds = table.number("start_seconds", 1..=3_600)?.unwrap_or(START_SECONDS);
        Ok(Launch {
            command: self.command(&table.required("command")?)?,
            env: each(&table.pairs("env")?, variable)?,
            folder: table.folder().to_owned(),
            start_timeout: Duration::from_secs(start_seconds as u64),
            database: self.database(table)?.or(self.databases.position(|known| known == name)),
            has_no_database: table.get("database").is_some_and(|value| value.is_false()),
            fixed_port: table.number("port", 1..=u16::MAX.into())?.map(|port| port as u16),
            other_ports: other_ports(table)?,
            reaper: table.get("reaper").map(|value| value.located()).transpose()?,
            is_build: false,
        })
    }
}

fn other_ports(table: &Table<'_>) -> Result<Vec<u16>, ScriptError> {
    let ports = table.items("other_ports")?;
    if let Some(excess) = ports.get(OTHER_PORTS_MAX) {
        return Err(excess.expected(&format!("at most {OTHER_PORTS_MAX} ports")));
    }
    ports.iter().map(|port| Ok(port.number(1..=u16::MAX.into())? as u16)).collect()
}

fn service_tables<'a>(top: &Top<'a>) -> Result<Vec<Table<'a>>, ScriptError> {
    match top.get("service") {
        Some(value) if value.items().is_err() => Ok(vec![value.table("[service]", &SERVICE_KEYS)?]),
        _ => top.list("service", "[[service]]", &SERVICE_KEYS),
    }
}

fn database_tables<'a>(top: &Top<'a>) -> Result<Vec<Table<'a>>, ScriptError> {
    top.list("database", "[[database]]", &DATABASE_KEYS)
}

/// Returns the validated, unique `name` of each table. `kind`, such as "service", is for error messages.
fn names(tables: &[Table<'_>], kind: &str, limit: usize) -> Result<Vec<String>, ScriptError> {
    if let Some(table) = tables.get(limit) {
        let cause = format!("there are more than the limit of {limit} {kind}s; test a part of the system");
        return Err(table.error(cause));
    }
    let mut names: Vec<String> = Vec::new();
    for table in tables {
        let value = table.required("name")?;
        let name = value.string()?;
        if !template::is_name(name) || name.len() > NAME_CHARACTERS_MAX {
            return Err(value.expected(&format!("1 to {NAME_CHARACTERS_MAX} letters, digits, _ and -")));
        } else if names.iter().any(|earlier| earlier.eq_ignore_ascii_case(name)) {
            return Err(value.error(format!("the name {name} is taken; choose another")));
        }
        names.push(name.to_owned());
    }
    Ok(names)
}

fn find<I: From<usize>>(value: &Value<'_>, known: &TiSlice<I, String>, kind: &str) -> Result<I, ScriptError> {
    let name = value.string()?;
    known.position(|known| known == name).ok_or_else(|| unknown(value, name, &known.raw, kind))
}

fn unknown(value: &Value<'_>, name: &str, known: &[String], kind: &str) -> ScriptError {
    let advice = match known {
        [] => format!("add a [[{kind}]] with that name"),
        _ => suggest(name, &known.iter().map(String::as_str).collect::<Vec<_>>()),
    };
    value.error(format!("there is no {kind} {:?}; {advice}", clip(name)))
}

pub(super) fn databases(
    top: &Top<'_>,
    declared: &Declared,
    read: Read<'_>,
) -> Result<TiVec<DatabaseId, DeclaredDatabase>, ScriptError> {
    let mut databases = TiVec::new();
    for (table, name) in database_tables(top)?.iter().zip(&declared.databases) {
        databases.push(DeclaredDatabase { name: name.clone(), setup: setup_of(table, declared, read)? });
    }
    Ok(databases)
}

/// Parses the services. [`count_processes`] fills in their process counts once the sessions are known.
pub(super) fn services(top: &Top<'_>, declared: &Declared) -> Result<TiVec<ServiceId, Service>, ScriptError> {
    let mut services = TiVec::new();
    for (table, name) in service_tables(top)?.iter().zip(&declared.services) {
        let ready = |value| template::check(&value, &[]).and(request::path(&value));
        services.push(Service {
            name: name.clone(),
            launch: declared.launch(table, name)?,
            ready: table.get("ready").map(ready).transpose()?,
            processes: table.number("processes", 1..=SESSIONS_MAX)?.unwrap_or(0),
            is_doubled: false,
        });
    }
    Ok(services)
}

/// Sets each service's process count: by default one per session, also the maximum unless others call it. A service
/// that several processes call gets at least two by default, so that its memory cannot hide a race.
pub(crate) fn count_processes(file: &mut Parts) -> Result<(), ScriptError> {
    let mut single = Vec::new();
    for index in file.services.next_key().earlier() {
        let (clients, is_called) = (file.clients_of(index).count().max(1), file.is_called(index));
        let service = &mut file.services[index];
        // Without a database or another server, a service is a stand-in whose state is meant to be in memory.
        let is_stand_in = service.launch.has_no_database && service.launch.reaches_no_other_server();
        if service.processes == 0 && clients == 1 && !is_stand_in {
            single.push(index);
        }
        if service.processes == 0 || service.processes > clients && !is_called {
            service.processes = clients;
        }
    }
    // A second process is a second caller of the next service in a chain.
    while let Some(place) = single.iter().position(|index| Cast::of(file).callers_of(file, *index).len() > 1)
    {
        let service = &mut file.services[single.remove(place)];
        (service.processes, service.is_doubled) = (2, true);
    }
    let mut total = 0;
    for service in &file.services {
        total += service.processes;
        if total > SERVICE_PROCESSES_MAX {
            let cause = format!(
                "the services have more than the limit of {SERVICE_PROCESSES_MAX} processes; lower the key processes"
            );
            return Err(error_at(service.launch.command.line, cause));
        }
    }
    Ok(())
}

pub(super) fn workers(
    top: &Top<'_>,
    declared: &Declared,
    names: &mut Names,
) -> Result<Vec<Worker>, ScriptError> {
    let keys =
        ["name", "command", "env", "copies", "reaper", "port", "other_ports", "start_seconds", "database"];
    let mut workers = Vec::new();
    for table in top.list("worker", "[[worker]]", &keys)? {
        let copies = table.number("copies", 1..=SESSIONS_MAX)?.unwrap_or(1);
        let name = names.claim(&table, format!("worker{}", workers.len() + 1), copies)?;
        workers.push(Worker { launch: declared.launch(&table, &name)?, name, copies });
    }
    Ok(workers)
}
