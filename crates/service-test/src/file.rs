//! A test file: the service and its workers, their setup, the requests and messages, and the invariants.

mod after_call;
mod bases;
mod capture;
pub(crate) mod cast;
mod cdc;
mod fingerprint;
mod messages;
mod multipart;
mod programs;
mod request;
mod sections;
mod table;
pub(crate) mod template;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

pub(crate) use after_call::AfterCall;
pub(crate) use capture::{Capture, Source};
pub(crate) use cdc::{Cdc, Converter};
pub(crate) use messages::{Destination, Message, Topic};
pub(crate) use multipart::{Content, Part};
pub(crate) use request::{Body, Request, Scheme, Sign};
use sql_check::{Failure, ScriptError};
use typed_index_collections::TiVec;

use crate::step::ids::{ActorId, CdcId, ClientId, DatabaseId, InvariantId, LineNumber, ServiceId};

/// The maximum size of a test file.
pub const FILE_BYTES_MAX: usize = 1024 * 1024;

/// A callback that loads a file referenced by a test file, or returns an error message.
type Read<'a> = &'a dyn Fn(&Path) -> Result<String, String>;

/// A parsed test file. Cloning it is cheap.
#[derive(Clone)]
pub struct TestFile(pub(crate) Arc<Parts>);

impl TestFile {
    /// Parses a test file located in `folder`. `read` loads the text files that it references.
    ///
    /// # Errors
    /// Returns the first syntax or validation error, with its line.
    pub fn parse(
        text: &str,
        folder: &Path,
        read: impl Fn(&Path) -> Result<String, String>,
    ) -> Result<Self, ScriptError> {
        let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
        sections::parse(text, folder, &read).map(|parts| Self(Arc::new(parts)))
    }
}

#[derive(Clone)]
pub(crate) struct Parts {
    /// The folder of the test file itself. Files that it extends may be elsewhere.
    pub folder: PathBuf,
    /// The line of the `extends` key, where errors in inherited values are reported.
    pub extends_line: Option<LineNumber>,
    /// A hash of the settings that affect a run. Ignores formatting, invariants, `preemptions` and `settle_ms`.
    pub fingerprint: String,
    /// The same as earlier releases saved it, which hashed `faults = []` too.
    pub earlier_fingerprint: String,
    /// A hash of the settings that determine the state after setup, for the setup cache.
    pub setup_fingerprint: String,
    /// The faults to inject, deduplicated and ordered as in [`FaultKind::ALL`].
    pub faults: Vec<FaultKind>,
    /// Whether the file has the key `faults`. Without it, a system with a consumer gets `crash`.
    pub names_faults: bool,
    pub preemptions: Option<usize>,
    /// The user's assumptions, deduplicated and ordered as in [`Assumption::ALL`].
    pub assume: Vec<Assumption>,
    /// Tables and columns excluded when final rows are compared with those of serial runs.
    pub ignore: Vec<Located>,
    /// Server addresses that the user declares irrelevant to the verdict. The guard still checks them.
    pub ignored_connections: Vec<String>,
    pub allowed_statuses: Vec<u16>,
    /// `settle_ms`: how long to wait for background work. By default, derived from observed behaviour.
    pub settle: Option<Duration>,
    /// `horizon_seconds`: the limit on simulated time per run, if set.
    pub horizon: Option<Duration>,
    /// `timeout_ms`: how long a request may go without any activity.
    pub timeout: Duration,
    /// The HTTP services under test. Never empty if the file contains a request.
    pub services: TiVec<ServiceId, Service>,
    /// The `[[database]]` tables. If empty, the test uses a single unnamed database.
    pub databases: TiVec<DatabaseId, DeclaredDatabase>,
    pub cdc: TiVec<CdcId, Cdc>,
    pub workers: Vec<Worker>,
    /// The `build` command, which runs before everything else. Only `command` and `folder` are set.
    pub build: Setup,
    pub setup: Setup,
    pub programs: Vec<Program>,
    pub sessions: TiVec<ActorId, Session>,
    pub topics: Vec<Topic>,
    /// The messages to publish to a broker. Messages delivered over HTTP are in `programs`.
    pub messages: Vec<Message>,
    pub after: Vec<Request>,
    pub stubs: Vec<Stub>,
    pub invariants: TiVec<InvariantId, Invariant>,
}

impl Parts {
    pub(crate) fn program(&self, session: ActorId) -> &Program {
        &self.programs[self.sessions[session].program]
    }

    pub(crate) fn horizon(&self) -> Duration {
        self.horizon.unwrap_or(Duration::from_secs(crate::limits::HORIZON_SECONDS as u64))
    }

    /// How far from now a timestamp may be and still be shifted when simulated time passes.
    pub(crate) fn reach(&self) -> Duration {
        crate::step::times::NEAR + self.horizon()
    }

    pub(crate) fn has_faults(&self) -> bool {
        !self.faults.is_empty()
    }

    pub(crate) fn requests(&self) -> impl Iterator<Item = &Request> {
        let of_sessions = self.programs.iter().flat_map(|program| &program.requests);
        self.setup.requests.iter().chain(of_sessions).chain(&self.after)
    }

    /// Each webhook that waits for a call, with that call.
    pub(crate) fn webhooks_after_calls(&self) -> impl Iterator<Item = (&Request, &AfterCall)> {
        self.programs
            .iter()
            .filter_map(|program| Some((program.requests.first()?, program.after_call.as_ref()?)))
    }

    /// Returns the launch settings of all services, followed by those of all workers.
    pub(crate) fn launches(&self) -> impl Iterator<Item = &Launch> {
        let of_workers = self.workers.iter().map(|worker| &worker.launch);
        self.services.iter().map(|service| &service.launch).chain(of_workers)
    }

    /// Returns each `[[database]]` setup and then `[setup]`, with the target database.
    pub(crate) fn setups(&self) -> impl Iterator<Item = (DatabaseId, &Setup)> {
        let declared = self.databases.iter_enumerated().map(|(id, database)| (id, &database.setup));
        declared.chain([(DatabaseId::FIRST, &self.setup)])
    }

    /// Returns the shell commands of all services, workers and setups.
    pub(crate) fn commands(&self) -> impl Iterator<Item = &Located> {
        let of_setups = self.setups().filter_map(|(_, setup)| setup.command.as_ref());
        self.launches().map(|launch| &launch.command).chain(of_setups)
    }

    pub(crate) fn database_names(&self) -> TiVec<DatabaseId, String> {
        self.databases.iter().map(|database| database.name.clone()).collect()
    }

    /// Whether any command or environment variable contains a placeholder for this service's address.
    pub(crate) fn is_called(&self, service: ServiceId) -> bool {
        template::addresses_of(&self.services[service].name).iter().any(|placeholder| self.names(placeholder))
    }

    /// Whether a command or an `env` uses a placeholder, such as `redis_url`.
    pub(crate) fn names(&self, placeholder: &str) -> bool {
        let commands = self.commands();
        let values = self.launches().flat_map(|launch| &launch.env).map(|(_, value)| value);
        let texts = commands.map(|command| &command.text).chain(values);
        texts.flat_map(|text| template::names(text)).any(|name| name == placeholder)
    }

    /// Whether the file uses a broker's address placeholder, such as `amqp_url`, or its port placeholder.
    pub(crate) fn names_broker(&self, placeholder: &str) -> bool {
        self.names(placeholder) || self.names(&template::host_and_port_of(placeholder)[1])
    }

    /// Whether a session keeps cookies. The requests of the setup and of `[[after]]` then do so too.
    pub(crate) fn keeps_cookies(&self) -> bool {
        self.programs.iter().any(|program| program.keeps_cookies)
    }

    /// Maps a line offset within a multi-line value to a line of the test file.
    pub(crate) fn line_within(&self, text: &Located, lines_before: usize) -> LineNumber {
        if self.extends_line == Some(text.line) { text.line } else { LineNumber(text.line.0 + lines_before) }
    }

    /// The sessions that send a request to a service.
    pub(crate) fn clients_of(&self, service: ServiceId) -> impl Iterator<Item = ActorId> {
        let sends = move |request: &Request| request.service == service;
        self.sessions.keys().filter(move |session| self.program(*session).requests.iter().any(sends))
    }

    /// Whether a process serves several sessions, which may then share its memory.
    pub(crate) fn shares_processes(&self) -> bool {
        let mut services = self.services.iter_enumerated();
        services.any(|(index, service)| service.processes < self.clients_of(index).count())
    }
}

/// A string value from the test file, with the line on which it starts.
#[derive(Debug, Clone, Default)]
pub(crate) struct Located {
    pub text: String,
    pub line: LineNumber,
}

/// A fault that the search may inject.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum FaultKind {
    Crash,
    LostResponse,
    LostCall,
    Expire,
    Outage,
}

impl FaultKind {
    pub(crate) const ALL: [Self; 5] =
        [Self::Crash, Self::LostResponse, Self::LostCall, Self::Expire, Self::Outage];

    /// The fault's name in the test file's `faults` list.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::LostResponse => "lost-response",
            Self::LostCall => "lost-call",
            Self::Expire => "expire",
            Self::Outage => "outage",
        }
    }
}

/// A property that the user vouches for in `assume`, so that it cannot leave the verdict undecided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Assumption {
    NoTimeouts,
    AtomicRoutines,
    OtherConnections,
    NoRedelivery,
    NoFailedEntries,
}

impl Assumption {
    pub(crate) const ALL: [Self; 5] = [
        Self::NoTimeouts,
        Self::AtomicRoutines,
        Self::OtherConnections,
        Self::NoRedelivery,
        Self::NoFailedEntries,
    ];

    /// The assumption's name in the test file's `assume` list.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::NoTimeouts => "no-timeouts",
            Self::AtomicRoutines => "atomic-routines",
            Self::OtherConnections => "other-connections",
            Self::NoRedelivery => "no-redelivery",
            Self::NoFailedEntries => "no-failed-entries",
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Launch {
    pub command: Located,
    pub env: Vec<(String, String)>,
    pub folder: PathBuf,
    pub start_timeout: Duration,
    /// The process's `[[database]]`. `None` selects the first.
    pub database: Option<DatabaseId>,
    /// Whether the test file sets `database = false` for this process.
    pub has_no_database: bool,
    /// The hard-coded port of a process that ignores the port assigned to it.
    pub fixed_port: Option<u16>,
    /// Further hard-coded ports, as for metrics, which the guard moves to free ones.
    pub other_ports: Vec<u16>,
    /// SQL that releases expired jobs in the process's queue.
    pub reaper: Option<Located>,
    /// Whether this is the `build` command, which may reach registries with the user's own credentials.
    pub is_build: bool,
}

impl Launch {
    /// Returns the placeholder names used in the command and its environment variables.
    pub(crate) fn placeholders(&self) -> impl Iterator<Item = String> {
        let texts = self.env.iter().map(|(_, value)| value).chain([&self.command.text]);
        texts.flat_map(|text| template::names(text))
    }

    /// Whether its own port is the only address that the test file gives it.
    pub(crate) fn reaches_no_other_server(&self) -> bool {
        self.placeholders().all(|name| name == "port")
    }
}

/// A `[[database]]` table of the test file.
#[derive(Clone)]
pub(crate) struct DeclaredDatabase {
    pub name: String,
    /// The command and SQL that initialize the database. `requests` is always empty.
    pub setup: Setup,
}

/// An HTTP service under test, declared by `[service]` or `[[service]]`.
#[derive(Clone)]
pub(crate) struct Service {
    pub name: String,
    pub launch: Launch,
    pub ready: Option<String>,
    /// The number of instances to start, at least one.
    pub processes: usize,
    /// Whether it has two instances only because several processes call it.
    pub is_doubled: bool,
}

/// A background process under test, declared by `[[worker]]`.
#[derive(Clone)]
pub(crate) struct Worker {
    pub name: String,
    pub launch: Launch,
    pub copies: usize,
}

impl Worker {
    /// The display name of the worker instance with the zero-based index `copy`.
    pub(crate) fn name_of(&self, copy: usize) -> String {
        name_of_copy(&self.name, copy, self.copies)
    }
}

fn name_of_copy(name: &str, copy: usize, copies: usize) -> String {
    if copies == 1 { name.to_owned() } else { format!("{name}-{}", copy + 1) }
}

#[derive(Clone, Default)]
pub(crate) struct Setup {
    /// The command's working directory, and the base folder of the `cache` patterns.
    pub folder: PathBuf,
    /// Glob patterns for the files that make up the setup's cache key.
    pub cache: Vec<Located>,
    pub command: Option<Located>,
    /// The name of `sql_file`, and its text.
    pub sql_file: Option<(Located, String)>,
    pub sql: Option<Located>,
    pub requests: Vec<Request>,
}

/// The request sequence of a `[[session]]`, or of a `[[message]]` delivered over HTTP.
#[derive(Clone)]
pub(crate) struct Program {
    pub requests: Vec<Request>,
    pub is_message: bool,
    /// Whether all copies send identical requests, which makes them interchangeable.
    pub is_symmetric: bool,
    pub keeps_cookies: bool,
    /// The call that must begin before this webhook is sent.
    pub after_call: Option<AfterCall>,
}

/// One copy of a `[[session]]`, or one delivery of a `[[message]]`.
#[derive(Clone)]
pub(crate) struct Session {
    pub name: String,
    pub program: usize,
    pub client_id: ClientId,
}

/// A canned response of `{{outside}}`, the stub server that replaces external APIs.
#[derive(Clone)]
pub(crate) struct Stub {
    pub path: String,
    pub method: Option<String>,
    pub status: u16,
    pub body: String,
}

#[derive(Clone)]
pub(crate) struct Invariant {
    pub name: String,
    pub sql: Located,
    /// The database in which the query's unqualified table names are resolved.
    pub database: DatabaseId,
}

impl Invariant {
    /// Whether the query has the name of this table, with or without its schema.
    pub(crate) fn mentions(&self, table: &str) -> bool {
        let name = table.rsplit('.').next().unwrap_or(table).trim_matches('"');
        self.sql.text.to_lowercase().contains(&name.to_lowercase())
    }
}

/// Creates a user-facing error that points at a line of the test file.
pub(crate) fn error_at(line: LineNumber, message: impl Into<String>) -> ScriptError {
    ScriptError { line: line.0.max(1), column: 1, message: message.into() }
}

pub(crate) fn failure_at(line: LineNumber, message: impl Into<String>) -> Failure {
    error_at(line, message).into()
}

#[cfg(test)]
mod tests;
