//! The scheduler's I/O boundary: the processes under test and their databases.
//!
//! Higher layers use only [`Processes`], [`Store`], the channels of `transport` and tokio's clock. Their
//! tests can therefore run against the test doubles in `scripted`, in virtual time.

mod aws;
mod guard;
mod launcher;
mod redis;
mod routes;
mod scratch;
#[cfg(test)]
pub(crate) mod scripted;
mod servers;
mod slot;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::io;
use std::net::Ipv4Addr;
use std::pin::Pin;
use std::process::ExitStatus;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
pub(crate) use guard::Guard;
pub use guard::{notice as guard_notice, obstacle as guard_obstacle};
use serde_json::Value as Json;
use sql_check::external::SetupError;
use sql_check::{Failure, InvariantResult, InvariantValue, Table};
use tokio::sync::mpsc;
use typed_index_collections::TiVec;

use crate::Options;
use crate::analysis::access::Schema;
use crate::database::{Inserted, Loaded, SetupKey, Tables, Traces};
use crate::file::cast::Cast;
use crate::file::{Invariant, Launch, Parts};
use crate::limits::EVENTS_MAX;
use crate::process::{Activity, Log};
use crate::step::edits::Edit;
use crate::step::ids::{ChannelId, DatabaseId, InvariantId, ProcessId};
use crate::step::rows::{Row, RowChange, TableDifference, TableInfo};
use crate::transport::brokers::Brokers;
use crate::transport::http::{Outgoing, Response, SendError};
use crate::transport::outside::CallLog;
use crate::transport::postgres::{Refusal, Trial};
use crate::transport::redis::Server;
use crate::transport::{Event, Origin, Ports, Probe};

pub(crate) type Sending = Pin<Box<dyn Future<Output = Result<Response, SendError>>>>;
/// A statement that a process has prepared on one of its connections.
pub(crate) struct Preparation {
    pub database: DatabaseId,
    pub connection: ChannelId,
    pub source: Rc<str>,
}

/// The wait-for graph: each connection that waits for a lock, and the connections that block it.
pub(crate) type Waits = Vec<(ChannelId, Vec<ChannelId>)>;

/// Starts, stops and observes the processes under test.
#[async_trait(?Send)]
pub(crate) trait Processes {
    fn spawn(&mut self, process: ProcessId, launch: &Launch) -> io::Result<()>;

    async fn kill(&mut self, process: ProcessId);

    /// Terminates all processes, with a short grace period, and stops the test's Redis server.
    async fn close(&mut self);

    /// The exit status of a process that has ended by itself.
    fn exit(&self, process: ProcessId) -> Option<ExitStatus>;

    /// Samples whether a process's threads are running. `None` if the system does not show that.
    fn activity(&mut self, process: ProcessId) -> Option<Activity>;

    /// Pauses for less than an async timer's resolution, so that the processes under test get the CPU.
    fn pause_briefly(&self) {}

    async fn accepts(&mut self, process: ProcessId) -> bool;

    /// Whether the process itself listens on its port, rather than a forwarder such as Docker's.
    fn serves_its_port(&self, process: ProcessId) -> bool;

    fn send(&self, process: ProcessId, request: Outgoing) -> Sending;

    fn log(&self, process: ProcessId) -> &Log;

    fn addresses(&self, process: ProcessId) -> Addresses;

    /// Reports the processes' open connections to the guard, which checks them for the user's own servers.
    fn watch_connections(&self) {}

    fn redis(&self) -> Option<&Server> {
        None
    }
}

#[derive(Default)]
pub(crate) struct Addresses {
    /// The port on which the process serves HTTP.
    pub port: u16,
    /// The URL of the stub for external APIs, which the process gets as `{{outside}}`.
    pub outside: String,
    /// The process's own port, and the ports of all proxies and stubs that serve it.
    pub all_ports: Vec<u16>,
}

/// The scratch databases, indexed as in the test file. Inner errors are SQL errors in the user's statements.
#[async_trait(?Send)]
pub(crate) trait Store {
    /// Replaces the scratch databases by empty ones. Returns a warning if an old one could not be dropped.
    async fn renew(&mut self) -> Result<Option<String>, Failure>;

    /// Drops the scratch databases. Returns a warning if that failed.
    async fn close(self: Box<Self>) -> Option<String>;

    async fn load_setup(&mut self, database: DatabaseId, key: &SetupKey) -> Result<Loaded, Failure>;

    /// Caches a database's state after its setup. Returns a note for the report if it cannot be cached.
    async fn store_setup(&mut self, database: DatabaseId, key: &SetupKey, traces: &Traces) -> Option<String>;

    async fn set_up(&mut self, database: DatabaseId, sql: &str) -> Result<Option<SetupError>, Failure>;

    /// Starts to capture inserts into the outbox tables that `[[cdc]]` names.
    async fn watch_inserts(&mut self) -> Result<(), Failure> {
        Ok(())
    }

    /// The rows committed to the `[[cdc]]` outbox tables since the last call.
    async fn take_inserted(&mut self) -> Result<Vec<Inserted>, Failure> {
        Ok(Vec::new())
    }

    /// Saves the current state as the start of every run, and installs the triggers that report row changes.
    async fn save(&mut self) -> Result<Schema, Failure>;

    /// A message if the processes may see rows here that row-level security hides from them in production.
    async fn row_security_doubt(&mut self) -> Result<Option<String>, Failure>;

    /// Restores the saved state. Returns false if that is impossible, as after a schema change.
    async fn restore(&mut self) -> Result<bool, Failure>;

    /// Sets whether running processes hold preallocated id blocks, as with JPA. If so, a restore does not
    /// rewind those sequences, and fetching a block is not scheduled.
    fn keep_id_blocks(&mut self, _are_kept: bool) {}

    async fn advance_sequences(&mut self) -> Result<(), Failure>;

    /// The tables of the scratch databases. Empty until the state is saved.
    fn tables(&self) -> Tables;

    /// The tables that were written since the last call, whether or not that was committed.
    fn take_written(&mut self) -> BTreeSet<u32>;

    /// The PREPARE statements since the last call, each with its database and its connection.
    fn take_preparations(&mut self) -> Vec<Preparation>;

    /// Marks every table as possibly written, because row change notices may have been missed.
    fn suspect_all(&mut self);

    /// Dry-runs a process's polling queries (`probes`) after applying `edits`, and rolls everything back.
    async fn try_out(
        &mut self,
        process: ProcessId,
        edits: &[Edit],
        probes: &[Probe],
    ) -> Result<Trial, Failure>;

    /// Commits row edits under the service's database role, and returns the changed rows.
    async fn edit(&mut self, edits: &[Edit]) -> Result<Result<Vec<RowChange>, Refusal>, Failure>;

    /// Commits each row edit in its own transaction, and skips those that the server rejects.
    async fn edit_each(&mut self, edits: Vec<Edit>) -> Result<Vec<RowChange>, Failure> {
        let mut changes = Vec::new();
        for edit in edits {
            changes.extend(self.edit(&[edit]).await?.unwrap_or_default());
        }
        Ok(changes)
    }

    /// Whether a row edit runs without an error other than a lock timeout. Its changes are rolled back.
    async fn accepts(&mut self, edit: &Edit) -> Result<bool, Failure>;

    /// A table's rows with a timestamp within `reach` of now. Empty if over `limit`, or if the query fails.
    async fn timed_rows(
        &mut self,
        table: &TableInfo,
        reach: Duration,
        limit: usize,
    ) -> Result<Vec<Row>, Failure>;

    /// Asks PostgreSQL which connections block each other. `backends` pairs each with its backend PID.
    async fn waits(&mut self, backends: Vec<(ChannelId, i32)>) -> Result<Waits, Failure>;

    /// Ends these PostgreSQL backends, and waits until their locks are released.
    async fn end_backends(&mut self, backends: &[i32]) -> Result<(), Failure>;

    async fn cancel(&mut self, backend: i32) -> Result<(), Failure>;

    async fn query(
        &mut self,
        database: DatabaseId,
        sql: &str,
    ) -> Result<Result<Vec<Row>, SetupError>, Failure>;

    /// Sets the rows of the views `interleave.responses`, `interleave.calls` and `interleave.published`.
    async fn set_lists(
        &mut self,
        responses: &[Json],
        calls: &[Json],
        published: &[Json],
    ) -> Result<(), Failure>;

    /// Checks an invariant.
    async fn invariant(
        &mut self,
        index: InvariantId,
        invariant: &Invariant,
    ) -> Result<Result<Checked, SetupError>, Failure>;

    /// The rows that were added or removed since the initial state was saved, for each table.
    async fn differences(&mut self) -> Result<Vec<TableDifference>, Failure>;

    async fn rows_of(&mut self, table: &TableInfo) -> Result<Table, Failure>;
}

/// An invariant's result, and if it is false, the values that it compared.
pub(crate) type Checked = (InvariantResult, Option<InvariantValue>);

/// The state that the scheduler shares with the proxies and the simulated brokers.
pub(crate) struct Links {
    /// The listeners that accept each process's connections.
    pub ports: TiVec<ProcessId, Ports>,
    pub events: mpsc::Receiver<(Origin, Event)>,
    pub calls: CallLog,
    pub brokers: Rc<Brokers>,
}

impl Links {
    pub(crate) fn new(cast: &Cast, brokers: Rc<Brokers>) -> Self {
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let channels = Rc::default();
        let ports = cast
            .processes_with_setup()
            .map(|process| Ports::new(process, sender.clone(), Rc::clone(&channels)));
        Self { ports: ports.collect(), events, calls: CallLog::default(), brokers }
    }
}

pub(crate) struct Driver {
    pub processes: Box<dyn Processes>,
    pub store: Box<dyn Store>,
    pub guard: Rc<Guard>,
    /// The database server's name and version.
    pub server: String,
    /// The passwords of the test's own servers.
    pub passwords: Vec<String>,
}

impl Driver {
    /// Creates the scratch databases, and opens the ports that the processes will connect to.
    pub(crate) async fn open(
        file: &Arc<Parts>,
        options: &Options,
        cast: &Cast,
        links: &Links,
    ) -> Result<Self, Failure> {
        let redis = Rc::new(redis::Redis::of(file).await?);
        let mut store = Box::new(scratch::Scratch::create(file, options).await?);
        let shared = slot::Shared {
            file: Arc::clone(file),
            routes: Rc::clone(&store.routes),
            addresses: links
                .ports
                .iter()
                .map(|_| Rc::new(Cell::new((Ipv4Addr::LOCALHOST, 0).into())))
                .collect(),
            registry: Rc::default(),
            calls: Rc::clone(&links.calls),
            redis,
            brokers: Rc::clone(&links.brokers),
            guard: Rc::new(Guard::new(file, cast, &options.postgres)),
        };
        let (guard, server) = (Rc::clone(&shared.guard), store.server());
        let passwords =
            vec![shared.routes.proxies[DatabaseId::FIRST].password.clone(), shared.redis.password.clone()];
        match launcher::Launcher::listen(shared, cast, &links.ports).await {
            Ok(launcher) => Ok(Self { processes: Box::new(launcher), store, guard, server, passwords }),
            Err(error) => {
                let warning = store.close().await.map(|warning| format!(" {warning}")).unwrap_or_default();
                Err(Failure::Engine(format!("The proxy cannot listen on loopback: {error}.{warning}")))
            }
        }
    }
}
