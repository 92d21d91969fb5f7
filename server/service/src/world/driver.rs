//! All input and output of the scheduler: the processes and the database.
//!
//! The layers above reach them only through [`Processes`], [`Store`] and the channels of `transport`, and read only
//! tokio's clock. So their tests run them unchanged against `scripted`, in virtual time.

mod aws;
mod guard;
mod launcher;
mod redis;
mod routes;
mod scratch;
#[cfg(test)]
pub mod scripted;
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
pub use guard::{Guard, notice as guard_notice, obstacle as guard_obstacle};
use script::external::SetupError;
use script::{Failure, InvariantResult, InvariantValue, Table};
use serde_json::Value as Json;
use tokio::sync::mpsc;

use crate::Options;
use crate::analysis::access::Schema;
use crate::database::{Inserted, Loaded, SetupKey, Tables, Traces};
use crate::file::cast::Cast;
use crate::file::{Invariant, Launch, Parts};
use crate::limits::EVENTS_MAX;
use crate::process::{Activity, Log};
use crate::step::edits::Edit;
use crate::step::rows::{Row, RowChange, TableDifference, TableInfo};
use crate::transport::brokers::Brokers;
use crate::transport::http::{Outgoing, Response, SendError};
use crate::transport::outside::CallLog;
use crate::transport::postgres::{Refusal, Trial};
use crate::transport::redis::Server;
use crate::transport::{ChannelId, Event, Origin, Ports, Probe};

pub type Sending = Pin<Box<dyn Future<Output = Result<Response, SendError>>>>;
/// For each connection that waits for a lock, the connections that it waits for.
pub type Waits = Vec<(ChannelId, Vec<ChannelId>)>;

/// The processes of a test, by their numbers in [`Cast`].
#[async_trait(?Send)]
pub trait Processes {
    fn spawn(&mut self, process: usize, launch: &Launch) -> io::Result<()>;

    async fn kill(&mut self, process: usize);

    /// Gives all processes a moment to end by themselves, and ends their Redis.
    async fn close(&mut self);

    /// The exit status of a process that has ended by itself.
    fn exit(&self, process: usize) -> Option<ExitStatus>;

    /// The activity of a process's threads. None if that cannot be seen.
    fn activity(&mut self, process: usize) -> Option<Activity>;

    /// Lets the processes run for less time than a timer can measure.
    fn pause_briefly(&self) {}

    async fn accepts(&mut self, process: usize) -> bool;

    /// Whether the process itself serves its port. With a container, another program does.
    fn serves_its_port(&self, process: usize) -> bool;

    fn send(&self, process: usize, request: Outgoing) -> Sending;

    fn log(&self, process: usize) -> &Log;

    fn addresses(&self, process: usize) -> Addresses;

    /// Tells the guard where the processes are connected.
    fn watch_connections(&self) {}

    /// The test's Redis, once it has started.
    fn redis(&self) -> Option<&Server> {
        None
    }
}

#[derive(Default)]
pub struct Addresses {
    /// Where the process listens.
    pub port: u16,
    /// The process's `{{outside}}`.
    pub outside: String,
    /// The ports on which we listen for the process, and its own port.
    pub all_ports: Vec<u16>,
}

/// The scratch databases, each by its index in the file. An inner error is the server's answer to SQL of the user's.
#[async_trait(?Send)]
pub trait Store {
    /// Replaces the scratch databases by empty ones. Returns a warning if an old one could not be dropped.
    async fn renew(&mut self) -> Result<Option<String>, Failure>;

    /// Drops the scratch databases. Returns a warning if that failed.
    async fn close(self: Box<Self>) -> Option<String>;

    async fn load_setup(&mut self, database: usize, key: &SetupKey) -> Result<Loaded, Failure>;

    /// Returns a note if the state cannot be cached.
    async fn store_setup(&mut self, database: usize, key: &SetupKey, traces: &Traces) -> Option<String>;

    async fn set_up(&mut self, database: usize, sql: &str) -> Result<Option<SetupError>, Failure>;

    /// Begins to collect the rows of the tables of `[[cdc]]`.
    async fn watch_inserts(&mut self) -> Result<(), Failure> {
        Ok(())
    }

    /// The rows that were committed to those tables since the last call.
    async fn take_inserted(&mut self) -> Result<Vec<Inserted>, Failure> {
        Ok(Vec::new())
    }

    /// Makes the present state the one with which each run begins. From then on, statements report their row changes.
    async fn save(&mut self) -> Result<Schema, Failure>;

    /// Why the processes may see rows that row security hides from them in production.
    async fn row_security_doubt(&mut self) -> Result<Option<String>, Failure>;

    /// Tells whether the saved state could be put back.
    async fn restore(&mut self) -> Result<bool, Failure>;

    /// Says whether processes that hold blocks of ids live on, as they do after a save. A restore then leaves the sequences
    /// of such blocks alone, and taking a block is no step.
    fn keep_id_blocks(&mut self, _are_kept: bool) {}

    async fn advance_sequences(&mut self) -> Result<(), Failure>;

    /// The tables of the scratch databases. Empty until the state is saved.
    fn tables(&self) -> Tables;

    /// The tables that were written since the last call, whether or not that was committed.
    fn take_written(&mut self) -> BTreeSet<u32>;

    /// The PREPARE statements since the last call, each with its database and its connection.
    fn take_preparations(&mut self) -> Vec<(usize, ChannelId, Rc<str>)>;

    /// Says that row changes may have gone unreported.
    fn suspect_all(&mut self);

    /// Tries a process's statements out after the edits. Nothing takes effect.
    async fn try_out(&mut self, process: usize, edits: &[Edit], probes: &[Probe]) -> Result<Trial, Failure>;

    /// Commits edits with the role of the processes, and returns what they changed.
    async fn edit(&mut self, edits: &[Edit]) -> Result<Result<Vec<RowChange>, Refusal>, Failure>;

    /// Commits each edit by itself, and skips those that a lock or a constraint refuses.
    async fn edit_each(&mut self, edits: Vec<Edit>) -> Result<Vec<RowChange>, Failure> {
        let mut changes = Vec::new();
        for edit in edits {
            changes.extend(self.edit(&[edit]).await?.unwrap_or_default());
        }
        Ok(changes)
    }

    /// Whether the server would accept an edit. Nothing takes effect.
    async fn accepts(&mut self, edit: &Edit) -> Result<bool, Failure>;

    /// The rows of a table with a timestamp within `reach` of the present, unless there are more than `limit`.
    async fn timed_rows(
        &mut self,
        table: &TableInfo,
        reach: Duration,
        limit: usize,
    ) -> Result<Vec<Row>, Failure>;

    /// `backends` are the connections to look at, each with its process id on the server.
    async fn waits(&mut self, backends: Vec<(ChannelId, i32)>) -> Result<Waits, Failure>;

    /// Waits until these backends are gone, and their locks with them.
    async fn end_backends(&mut self, backends: &[i32]) -> Result<(), Failure>;

    async fn cancel(&mut self, backend: i32) -> Result<(), Failure>;

    async fn query(&mut self, database: usize, sql: &str) -> Result<Result<Vec<Row>, SetupError>, Failure>;

    /// Gives their rows to `interleave.responses`, `interleave.calls` and `interleave.published`.
    async fn set_lists(
        &mut self,
        responses: &[Json],
        calls: &[Json],
        published: &[Json],
    ) -> Result<(), Failure>;

    /// Checks an invariant. `index` is its position in the test file.
    async fn invariant(
        &mut self,
        index: usize,
        invariant: &Invariant,
    ) -> Result<Result<Checked, SetupError>, Failure>;

    /// How the committed rows differ from the saved ones.
    async fn differences(&mut self) -> Result<Vec<TableDifference>, Failure>;

    async fn rows_of(&mut self, table: &TableInfo) -> Result<Table, Failure>;
}

/// An invariant's result, and if it is false, the values that it compared.
pub type Checked = (InvariantResult, Option<InvariantValue>);

/// The state that the scheduler and the transports share.
pub struct Links {
    /// The ports of each process.
    pub ports: Vec<Ports>,
    pub events: mpsc::Receiver<(Origin, Event)>,
    pub calls: CallLog,
    pub brokers: Rc<Brokers>,
}

impl Links {
    pub fn new(cast: &Cast, brokers: Rc<Brokers>) -> Self {
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let channels = Rc::default();
        let ports = (0..=cast.setup_process())
            .map(|process| Ports::new(process, sender.clone(), Rc::clone(&channels)));
        Self { ports: ports.collect(), events, calls: CallLog::default(), brokers }
    }
}

pub struct Driver {
    pub processes: Box<dyn Processes>,
    pub store: Box<dyn Store>,
    pub guard: Rc<Guard>,
    /// The database server's name and version.
    pub server: String,
    /// The passwords of the test's own servers.
    pub passwords: Vec<String>,
}

impl Driver {
    /// Creates the scratch database, and listens for the processes.
    pub async fn open(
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
            guard: Rc::new(Guard::new(file, cast, &options.postgres, options.guard)),
        };
        let (guard, server) = (Rc::clone(&shared.guard), store.server());
        let passwords = vec![shared.routes.proxies[0].password.clone(), shared.redis.password.clone()];
        match launcher::Launcher::listen(shared, cast, &links.ports).await {
            Ok(launcher) => Ok(Self { processes: Box::new(launcher), store, guard, server, passwords }),
            Err(error) => {
                let warning = store.close().await.map(|warning| format!(" {warning}")).unwrap_or_default();
                Err(Failure::Engine(format!("The proxy cannot listen on loopback: {error}.{warning}")))
            }
        }
    }
}
