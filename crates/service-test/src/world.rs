//! The lifecycle of the system under test: setup, reset between runs, and shutdown.
//!
//! [`World::set_up`] creates the saved state, and [`World::reset`] restores it before each run. A run itself
//! uses only the [`Testbed`]. All I/O goes through `driver`.

pub(crate) mod background;
mod brokers;
pub(crate) mod calls;
mod captures;
pub(crate) mod cdc;
mod debezium;
pub(crate) mod driver;
pub(crate) mod fallback;
#[cfg(test)]
pub(crate) mod fixture;
mod fleet;
mod grace;
mod heartbeats;
pub(crate) mod metrics;
mod readiness;
mod registrations;
mod renewal;
mod reset;
mod restarts;
pub(crate) mod router;
mod saved;
mod seeding;
mod setup;
mod sqlite_copies;
mod standbys;
mod study;
mod testbed;

use std::rc::Rc;
use std::sync::Arc;

pub(crate) use brokers::{StandIns, start as start_brokers};
pub(crate) use captures::Client;
use driver::{Driver, Guard, Links};
use fallback::{Fallback, Patience};
pub(crate) use fleet::{Fleet, Pending};
pub(crate) use readiness::Readiness;
pub(crate) use renewal::Renewal;
pub(crate) use router::Phase;
use saved::{QueuedWork, TimedRows};
use seeding::Remarks;
use sql_check::{Failure, ScriptError};
use sqlite_copies::SqliteCopies;
pub(crate) use study::Study;
pub(crate) use testbed::{Judgement, Testbed};
use tokio::time::Instant;

use crate::Options;
use crate::file::Parts;
use crate::file::cast::Cast;
use crate::report::doubt::Doubts;
use crate::report::secrets::Secrets;
use crate::step::commands::Key;
use crate::step::ids::{LineNumber, ProcessId};

pub(crate) struct World {
    pub file: Arc<Parts>,
    pub cast: Cast,
    pub testbed: Testbed,
    /// The database server's name and version.
    pub server: String,
    pub guard: Rc<Guard>,
    pub secrets: Secrets,
    remarks: Remarks,
    sqlite_copies: SqliteCopies,
    /// Problems with the setup that make the test inconclusive even if every run passes.
    pub doubts: Doubts,
    pub renewal: Renewal,
    pub ready_since: Instant,
    pub timed_rows: TimedRows,
    options: Options,
    /// The cookies and captured variables from the setup's requests. Every session starts with a copy.
    client: Client,
    queued: QueuedWork,
    /// Redis queues that are removed while the processes start, so that no worker takes the setup's jobs.
    hidden_queues: Vec<Key>,
    /// Whether to save the database before starting the workers, so that the setup's jobs are still queued.
    saves_before_start: bool,
    /// Whether the databases were seeded before. A repeated setup skips the build command.
    was_filled: bool,
    /// Whether a process did not start after a refused connection. The reason for that verdict names the address.
    has_failed_by_refusal: bool,
}

impl World {
    /// Creates the scratch databases and opens the proxies' ports. Always call [`Self::close`] afterwards.
    pub(crate) async fn open(file: Arc<Parts>, options: &Options) -> Result<Self, Failure> {
        let sqlite_copies = SqliteCopies::make(&file)?;
        let cast = Cast::of(&file);
        let links = Links::new(&cast, start_brokers(&file));
        let driver = Driver::open(&file, options, &cast, &links).await?;
        if let Some((notify, exceptions)) = options.on_notice.as_ref().zip(driver.guard.exception_notice()) {
            notify(exceptions);
        }
        Ok(Self { sqlite_copies, ..Self::new(file, options, links, driver) })
    }

    pub(crate) fn new(file: Arc<Parts>, options: &Options, links: Links, driver: Driver) -> Self {
        let cast = Cast::of(&file);
        let mut secrets = Secrets::of(&file, Rc::clone(&links.calls.tokens));
        for password in &driver.passwords {
            secrets.add(password);
        }
        let patience = if options.may_sample { Patience::Short } else { Patience::Unlimited };
        Self {
            server: driver.server.clone(),
            guard: Rc::clone(&driver.guard),
            testbed: Testbed::new(
                Arc::clone(&file),
                links,
                driver,
                Fallback::new(patience),
                file.settle.unwrap_or(options.grace),
            ),
            remarks: Remarks::default(),
            sqlite_copies: SqliteCopies::default(),
            doubts: Doubts::default(),
            renewal: Renewal::default(),
            ready_since: Instant::now(),
            timed_rows: TimedRows::default(),
            options: options.clone(),
            client: Client::default(),
            queued: QueuedWork::default(),
            hidden_queues: Vec::new(),
            saves_before_start: false,
            was_filled: false,
            has_failed_by_refusal: false,
            file,
            cast,
            secrets,
        }
    }

    /// Stops the processes and drops the scratch databases. Returns all warnings, such as a failed drop.
    pub(crate) async fn close(mut self) -> Vec<String> {
        self.testbed.fleet.close().await;
        for process in self.cast.processes_with_setup() {
            self.testbed.router.close(process);
        }
        // A test that fails or is cancelled has no report, and a process may write to a file as it ends.
        for note in self.sqlite_copies.remaining_notes() {
            match &self.options.on_notice {
                Some(notify) => notify(&note),
                None => self.remarks.warnings.push(note),
            }
        }
        self.remarks.warnings.extend(self.testbed.database.close().await);
        self.remarks.warnings
    }

    /// The line of the test file that has this process's command.
    pub(crate) fn line_of(&self, process: ProcessId) -> LineNumber {
        self.cast.line_of(process)
    }

    pub(crate) fn has_brokers(&self) -> bool {
        self.testbed.brokers.are_used()
    }

    /// Requests a restart before the next run, unless setup requests may have left state in memory.
    pub(crate) fn prefer_restart(&mut self) {
        if self.file.setup.requests.is_empty() {
            self.testbed.restarts.request();
        }
    }

    /// The report's notes about changed SQLite files, the connection guard, the setup and the simulated brokers.
    pub(crate) fn notes(&self) -> Vec<String> {
        [
            self.sqlite_copies.notes(),
            self.guard.notes(self.has_failed_by_refusal),
            self.remarks.notes.clone(),
            self.testbed.brokers.notes(),
        ]
        .concat()
    }

    /// The report's notes that change data capture and the schema registry were simulated, if they were used.
    pub(crate) fn system_notes(&self) -> Vec<String> {
        let cdc = "Change data capture was a stand-in for Debezium's outbox event router. It published each row as it was committed.";
        let registry = "The schema registry was a stand-in, which accepts every schema.";
        let notes = [(!self.file.cdc.is_empty(), cdc), (self.file.names("schema_registry"), registry)];
        notes.into_iter().filter(|(applies, _)| *applies).map(|(_, note)| note.to_owned()).collect()
    }

    pub(crate) fn mask(&self, mut failure: Failure) -> Failure {
        if let Failure::Script(ScriptError { message, .. }) = &mut failure {
            self.secrets_of_messages().mask_message(message);
        }
        failure
    }

    /// The secrets to mask in errors, doubts and notes, which must be able to name a refused address and a
    /// changed file.
    pub(crate) fn secrets_of_messages(&self) -> Secrets {
        let mut secrets = self.secrets.clone();
        for name in [self.guard.refused_addresses(), self.sqlite_copies.named_paths()].concat() {
            secrets.forget(&name);
        }
        secrets
    }

    /// Shows the user the first SQL error of their service right away, without waiting for the report.
    pub(crate) fn announce_sql_error(&self) {
        if let Some((notify, (_, error))) =
            self.options.on_notice.as_ref().zip(self.testbed.fleet.sql_error())
        {
            let mut text = error.to_string();
            self.secrets.mask(&mut text);
            notify(&text);
        }
    }
}
