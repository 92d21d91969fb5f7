//! A test file: the service and its workers, their setup, the requests and messages, and the invariants.

mod bases;
mod capture;
pub mod cast;
mod cdc;
mod fingerprint;
mod messages;
mod multipart;
mod programs;
mod request;
mod sections;
mod table;
pub mod template;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

pub use capture::{Capture, Source};
pub use cdc::{Cdc, Converter};
pub use messages::{Destination, Message, Topic};
pub use multipart::{Content, Part};
pub use request::{Body, Request, Scheme, Sign};
use script::{Failure, ScriptError};

/// The size of a test file.
pub const FILE_BYTES_MAX: usize = 1024 * 1024;

/// Loads a file that a test file names, or says why it cannot.
type Read<'a> = &'a dyn Fn(&Path) -> Result<String, String>;

/// A parsed test file. Cloning it is cheap.
#[derive(Clone)]
pub struct TestFile(pub(crate) Arc<Parts>);

impl TestFile {
    /// Reads a test file that lies in `folder`. `read` loads a text file that it names, or says why it cannot.
    ///
    /// # Errors
    /// The first fault, with its line.
    pub fn parse(
        text: &str,
        folder: &Path,
        read: impl Fn(&Path) -> Result<String, String>,
    ) -> Result<Self, ScriptError> {
        let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
        sections::parse(text, folder, &read).map(|parts| Self(Arc::new(parts)))
    }
}

pub struct Parts {
    /// The folder of the test file itself. Its bases may lie elsewhere.
    pub folder: PathBuf,
    /// The line of `extends`, which is also the line of everything that is inherited.
    pub extends_line: Option<usize>,
    /// A hash of what the file and its bases mean for a run. Comments, layout, invariants and `preemptions` do not count.
    pub fingerprint: String,
    /// The same for the state after the setup: of the service, the workers, the setup and the stubs.
    pub setup_fingerprint: String,
    /// Each once, in the order of [`FaultKind::ALL`].
    pub faults: Vec<FaultKind>,
    pub preemptions: Option<usize>,
    /// Each once, in the order of [`Assumption::ALL`].
    pub assume: Vec<Assumption>,
    /// Tables and columns that are not compared.
    pub ignore: Vec<Located>,
    /// The addresses of servers that cannot change the result. The guard treats them like any other.
    pub ignored_connections: Vec<String>,
    pub allowed_statuses: Vec<u16>,
    /// How long background work must be quiet; by default it follows from what was observed.
    pub settle: Option<Duration>,
    /// How much time may pass in a run, if the file says so.
    pub horizon: Option<Duration>,
    /// The longest that a request may be silent.
    pub timeout: Duration,
    /// At least one if the file has a request.
    pub services: Vec<Service>,
    /// Without any, the test has one database without a name.
    pub databases: Vec<DeclaredDatabase>,
    pub cdc: Vec<Cdc>,
    pub workers: Vec<Worker>,
    /// It has only a command, which runs before everything else.
    pub build: Setup,
    pub setup: Setup,
    pub programs: Vec<Program>,
    pub sessions: Vec<Session>,
    pub topics: Vec<Topic>,
    /// Those for a broker. One that is delivered over HTTP is a program.
    pub messages: Vec<Message>,
    pub after: Vec<Request>,
    pub stubs: Vec<Stub>,
    pub invariants: Vec<Invariant>,
}

impl Parts {
    pub fn program(&self, session: usize) -> &Program {
        &self.programs[self.sessions[session].program]
    }

    pub fn horizon(&self) -> Duration {
        self.horizon.unwrap_or(Duration::from_secs(crate::limits::HORIZON_SECONDS as u64))
    }

    /// A time that is further from the present is a constant, and never gets older.
    pub fn reach(&self) -> Duration {
        crate::step::times::NEAR + self.horizon()
    }

    pub fn has_faults(&self) -> bool {
        !self.faults.is_empty()
    }

    pub fn requests(&self) -> impl Iterator<Item = &Request> {
        let of_sessions = self.programs.iter().flat_map(|program| &program.requests);
        self.setup.requests.iter().chain(of_sessions).chain(&self.after)
    }

    /// The services, and then the workers.
    pub fn launches(&self) -> impl Iterator<Item = &Launch> {
        let of_workers = self.workers.iter().map(|worker| &worker.launch);
        self.services.iter().map(|service| &service.launch).chain(of_workers)
    }

    /// Those of the databases, and then `[setup]`, each with the database that it fills.
    pub fn setups(&self) -> impl Iterator<Item = (usize, &Setup)> {
        self.databases.iter().map(|database| &database.setup).enumerate().chain([(0, &self.setup)])
    }

    /// Those of the processes and of the setups.
    pub fn commands(&self) -> impl Iterator<Item = &Located> {
        let of_setups = self.setups().filter_map(|(_, setup)| setup.command.as_ref());
        self.launches().map(|launch| &launch.command).chain(of_setups)
    }

    pub fn database_names(&self) -> Vec<String> {
        self.databases.iter().map(|database| database.name.clone()).collect()
    }

    /// Whether a process is given the address of this service.
    pub fn is_called(&self, service: usize) -> bool {
        template::addresses_of(&self.services[service].name).iter().any(|placeholder| self.names(placeholder))
    }

    /// Whether a command or an `env` uses a placeholder, such as `redis_url`.
    pub fn names(&self, placeholder: &str) -> bool {
        let commands = self.commands();
        let values = self.launches().flat_map(|launch| &launch.env).map(|(_, value)| value);
        let texts = commands.map(|command| &command.text).chain(values);
        texts.flat_map(|text| template::names(text)).any(|name| name == placeholder)
    }

    /// Whether a broker is named by the placeholder for its address, such as `amqp_url`, or by that for its port.
    pub fn names_broker(&self, placeholder: &str) -> bool {
        self.names(placeholder) || self.names(&template::host_and_port_of(placeholder)[1])
    }

    /// Whether a session keeps cookies. The requests of the setup and of `[[after]]` then do so too.
    pub fn keeps_cookies(&self) -> bool {
        self.programs.iter().any(|program| program.keeps_cookies)
    }

    /// The line of this file for a place in a text of several lines.
    pub fn line_within(&self, text: &Located, lines_before: usize) -> usize {
        if self.extends_line == Some(text.line) { text.line } else { text.line + lines_before }
    }

    /// The sessions that send a request to a service.
    pub fn clients_of(&self, service: usize) -> impl Iterator<Item = usize> {
        let sends = move |request: &Request| request.service == service;
        (0..self.sessions.len()).filter(move |session| self.program(*session).requests.iter().any(sends))
    }

    /// Whether a process serves several sessions, which may then share its memory.
    pub fn shares_processes(&self) -> bool {
        let mut services = self.services.iter().enumerate();
        services.any(|(index, service)| service.processes < self.clients_of(index).count())
    }
}

/// A text with the line on which it starts.
#[derive(Debug, Clone, Default)]
pub struct Located {
    pub text: String,
    pub line: usize,
}

/// A fault that the search may inject.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FaultKind {
    Crash,
    LostResponse,
    LostCall,
    Expire,
    Outage,
}

impl FaultKind {
    pub const ALL: [Self; 5] = [Self::Crash, Self::LostResponse, Self::LostCall, Self::Expire, Self::Outage];

    /// As the key `faults` spells it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::LostResponse => "lost-response",
            Self::LostCall => "lost-call",
            Self::Expire => "expire",
            Self::Outage => "outage",
        }
    }
}

/// A doubt that the user takes on themselves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Assumption {
    NoTimeouts,
    AtomicRoutines,
    OtherConnections,
    NoRedelivery,
    NoFailedEntries,
}

impl Assumption {
    pub const ALL: [Self; 5] = [
        Self::NoTimeouts,
        Self::AtomicRoutines,
        Self::OtherConnections,
        Self::NoRedelivery,
        Self::NoFailedEntries,
    ];

    /// As the key `assume` spells it.
    pub fn name(self) -> &'static str {
        match self {
            Self::NoTimeouts => "no-timeouts",
            Self::AtomicRoutines => "atomic-routines",
            Self::OtherConnections => "other-connections",
            Self::NoRedelivery => "no-redelivery",
            Self::NoFailedEntries => "no-failed-entries",
        }
    }
}

/// How a process is started.
#[derive(Debug, Clone)]
pub struct Launch {
    pub command: Located,
    pub env: Vec<(String, String)>,
    /// The command runs here.
    pub folder: PathBuf,
    pub start_timeout: Duration,
    /// The `[[database]]` that the file gives it. Otherwise it gets the first.
    pub database: Option<usize>,
    /// The file says that it uses none.
    pub has_no_database: bool,
    /// The port that its code listens on, if it does not take ours.
    pub fixed_port: Option<u16>,
    /// SQL that frees the expired jobs of its queue.
    pub reaper: Option<Located>,
}

impl Launch {
    /// Those in its command and its variables.
    pub fn placeholders(&self) -> impl Iterator<Item = String> {
        let texts = self.env.iter().map(|(_, value)| value).chain([&self.command.text]);
        texts.flat_map(|text| template::names(text))
    }
}

/// A `[[database]]`.
pub struct DeclaredDatabase {
    pub name: String,
    /// It has no requests.
    pub setup: Setup,
}

/// The `[service]`, or a `[[service]]`.
pub struct Service {
    pub name: String,
    pub launch: Launch,
    pub ready: Option<String>,
    /// At least one.
    pub processes: usize,
}

/// A `[[worker]]`.
pub struct Worker {
    pub name: String,
    pub launch: Launch,
    pub copies: usize,
}

impl Worker {
    /// The name of a copy, which is counted from 0.
    pub fn name_of(&self, copy: usize) -> String {
        name_of_copy(&self.name, copy, self.copies)
    }
}

fn name_of_copy(name: &str, copy: usize, copies: usize) -> String {
    if copies == 1 { name.to_owned() } else { format!("{name}-{}", copy + 1) }
}

#[derive(Default)]
pub struct Setup {
    /// The command runs here, and the patterns of `cache` start here.
    pub folder: PathBuf,
    /// The files on which the state after the setup depends.
    pub cache: Vec<Located>,
    pub command: Option<Located>,
    /// The name of `sql_file`, and its text.
    pub sql_file: Option<(Located, String)>,
    pub sql: Option<Located>,
    pub requests: Vec<Request>,
}

/// A `[[session]]` or a `[[message]]`.
pub struct Program {
    pub requests: Vec<Request>,
    pub is_message: bool,
    /// Its copies send the same requests.
    pub is_symmetric: bool,
    pub keeps_cookies: bool,
}

/// One copy of a `[[session]]`, or one delivery of a `[[message]]`.
pub struct Session {
    pub name: String,
    pub program: usize,
    pub client_id: usize,
}

/// An answer of `{{outside}}`.
pub struct Stub {
    pub path: String,
    pub method: Option<String>,
    pub status: u16,
    pub body: String,
}

pub struct Invariant {
    pub name: String,
    pub sql: Located,
    /// The database of the tables that it names without one.
    pub database: usize,
}

impl Invariant {
    /// Whether the query has the name of this table, with or without its schema.
    pub fn mentions(&self, table: &str) -> bool {
        let name = table.rsplit('.').next().unwrap_or(table).trim_matches('"');
        self.sql.text.to_lowercase().contains(&name.to_lowercase())
    }
}

/// A fault of the file or of the service, at a line of the file.
pub fn error_at(line: usize, message: impl Into<String>) -> ScriptError {
    ScriptError { line: line.max(1), column: 1, message: message.into() }
}

pub fn failure_at(line: usize, message: impl Into<String>) -> Failure {
    error_at(line, message).into()
}

#[cfg(test)]
mod tests;
