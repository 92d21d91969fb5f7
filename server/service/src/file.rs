//! A test file: the service, its setup, the requests and messages, and the invariants.

mod request;
mod sections;
mod table;
pub mod template;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

pub use request::{Body, Request, Scheme, Sign, Source};
use script::{Failure, ScriptError};

/// The size of a test file.
pub const FILE_BYTES_MAX: usize = 1024 * 1024;

/// A parsed test file. Cloning it is cheap.
#[derive(Clone)]
pub struct TestFile(pub(crate) Arc<Parts>);

impl TestFile {
    /// Reads a test file that lies in `folder`. `read` loads a file that it names, or says why it cannot.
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
    /// Commands run here.
    pub folder: PathBuf,
    pub crashes: bool,
    pub loses_responses: bool,
    pub allowed_statuses: Vec<u16>,
    /// How long background work must be quiet; by default it follows from what was observed.
    pub settle: Option<Duration>,
    /// The longest that a request may be silent.
    pub timeout: Duration,
    pub service: Service,
    pub setup: Setup,
    pub programs: Vec<Program>,
    pub sessions: Vec<Session>,
    pub after: Vec<Request>,
    pub stubs: Vec<Stub>,
    pub invariants: Vec<Invariant>,
}

impl Parts {
    pub fn program(&self, session: usize) -> &Program {
        &self.programs[self.sessions[session].program]
    }

    pub fn has_faults(&self) -> bool {
        self.crashes || self.loses_responses
    }

    pub fn requests(&self) -> impl Iterator<Item = &Request> {
        let of_sessions = self.programs.iter().flat_map(|program| &program.requests);
        self.setup.requests.iter().chain(of_sessions).chain(&self.after)
    }

    /// The process that serves a session.
    pub fn process_of(&self, session: usize) -> usize {
        session % self.service.processes
    }

    /// Whether a process serves several sessions, which may then share its memory.
    pub fn shares_processes(&self) -> bool {
        self.service.processes < self.sessions.len()
    }
}

/// A text with the line on which it starts.
#[derive(Debug, Clone, Default)]
pub struct Located {
    pub text: String,
    pub line: usize,
}

pub struct Service {
    pub command: Located,
    pub env: Vec<(String, String)>,
    pub ready: Option<String>,
    pub processes: usize,
    pub start_timeout: Duration,
}

#[derive(Default)]
pub struct Setup {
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
