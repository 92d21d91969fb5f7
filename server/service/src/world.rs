//! The system under test: its processes, its scratch database, and the traffic between them.
//!
//! [`World::set_up`] brings it to the saved state, and [`World::reset`] brings it back before each run. The world holds
//! what the processes send; which step comes next is decided above it. Its input and output go through `driver`.

pub mod background;
mod brokers;
mod calls;
mod captures;
mod cdc;
mod debezium;
pub mod driver;
pub mod fallback;
mod heartbeats;
mod idleness;
mod processes;
mod redis;
mod registrations;
mod renewal;
mod reset;
pub mod router;
mod setup;
mod standbys;
mod study;
mod trials;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::SystemTime;

pub use brokers::start as start_brokers;
use fallback::Fallback;
pub use processes::Phase;
use processes::ProcessState;
pub use renewal::Renewal;
use router::{Owner, Router, Surprise};
use script::{Failure, ScriptError};
pub use setup::Client;
use tokio::time::Instant;
use tracing::debug;

use crate::analysis::access::Analysis;
use crate::file::Parts;
use crate::file::cast::Cast;
use crate::limits::EVENTS_MAX;
use crate::report::doubt::{Doubt, Doubts, SqlError};
use crate::report::secrets::Secrets;
use crate::step::StepBody;
use crate::step::commands::Key;
use crate::step::rows::{Row, TableInfo};
use crate::transport::http::{Outgoing, Response, SendError};
use crate::transport::outside::CallLog;
use crate::transport::{ChannelId, Effect, Event, Origin};
use crate::world::driver::{Driver, Guard, Links, Processes, Store};
use crate::{Notify, Options};

pub struct World {
    pub file: Arc<Parts>,
    pub cast: Cast,
    /// The database server's name and version.
    pub server: String,
    pub database: Box<dyn Store>,
    pub guard: Rc<Guard>,
    pub router: Router,
    pub analysis: Analysis,
    pub secrets: Secrets,
    pub fallback: Fallback,
    /// What the report should say about the setup.
    pub notes: Vec<String>,
    /// Why no run can prove anything.
    pub doubts: Doubts,
    /// The first that a poll or a serial run has met, with the line of its process.
    pub sql_error: Option<(usize, SqlError)>,
    /// The processes remember earlier runs, so each run gets new ones.
    pub restarts_for_each_run: bool,
    /// What has shown that.
    pub restart_cause: String,
    pub renewal: Renewal,
    /// The processes are in no known state.
    pub needs_restart: bool,
    /// A process has started since this was last cleared.
    pub has_cold_process: bool,
    /// By database: the `asked_database` of the connection that took the first advisory lock.
    pub advisory_lock_databases: BTreeMap<usize, u64>,
    /// When the processes first became ready.
    pub ready_since: Instant,
    /// When the first setup ended. The setup may be repeated later.
    pub first_ready: Option<Instant>,
    /// The rows of the saved state with a time near the present, and when they were read.
    pub timed_rows: (Vec<(Rc<TableInfo>, Row)>, SystemTime),
    processes: Box<dyn Processes>,
    slots: Vec<ProcessState>,
    links: Links,
    /// The captures and cookies of the setup.
    client: Client,
    warnings: Vec<String>,
    on_notice: Option<Notify>,
    /// Other tests may use the state that the setup leaves.
    shares_setup: bool,
    /// The setup's requests are under way.
    is_in_setup_request: bool,
    /// The line of the setup's command that was started last.
    setup_line: usize,
    /// The setup has run or was loaded before, so it is now repeated.
    was_filled: bool,
    /// Each request that has no response yet holds a clone.
    requests: Rc<()>,
    /// The tables that any run has written.
    written: BTreeSet<u32>,
    /// The keys and answers of the statements before the state was saved.
    setup_answers: HashSet<(u64, u64)>,
    /// The lists and sorted sets that the setup's command has left in Redis, with their lengths.
    setup_queues: Vec<(Key, u64)>,
    /// Those from which a process takes work as it starts.
    hidden_queues: Vec<Key>,
    /// The database is as the setup left it.
    is_fresh: bool,
    /// The latest study saw a write that belongs to no round.
    has_written_once: bool,
    /// Why the latest connection that failed could not be opened.
    refusal: Option<String>,
    /// Why the test cannot go on.
    dead_end: Option<Doubt>,
    /// Where runs have published without a consumer.
    unread: BTreeSet<String>,
}

/// The response to a request, once it has come.
#[derive(Clone, Default)]
pub struct Pending(Rc<RefCell<Option<Result<Response, SendError>>>>);

impl Pending {
    pub fn has_come(&self) -> bool {
        self.0.borrow().is_some()
    }

    pub fn get(&self) -> Option<Result<Response, SendError>> {
        self.0.borrow().clone()
    }
}

impl World {
    /// Creates the scratch database, and listens. Call [`Self::close`] in every case.
    pub async fn open(file: Arc<Parts>, options: &Options) -> Result<Self, Failure> {
        let cast = Cast::of(&file);
        let links = Links::new(&cast, start_brokers(&file));
        let driver = Driver::open(&file, options, &cast, &links).await?;
        if let Some((notify, exceptions)) = options.on_notice.as_ref().zip(driver.guard.exception_notice()) {
            notify(&exceptions);
        }
        Ok(Self::new(file, options, links, driver))
    }

    pub fn new(file: Arc<Parts>, options: &Options, links: Links, driver: Driver) -> Self {
        let (cast, mut secrets) = (Cast::of(&file), Secrets::of(&file));
        driver.passwords.iter().for_each(|password| secrets.add(password));
        Self {
            server: driver.server,
            database: driver.store,
            guard: driver.guard,
            processes: driver.processes,
            slots: links.ports.iter().map(|_| ProcessState::new()).collect(),
            router: Router::new(cast.clone()),
            analysis: Analysis::new(Default::default(), &[]),
            on_notice: options.on_notice.clone(),
            shares_setup: options.setups.is_some(),
            fallback: Fallback::new(options.may_sample),
            client: Client::default(),
            notes: Vec::new(),
            warnings: Vec::new(),
            doubts: Doubts::default(),
            sql_error: None,
            restarts_for_each_run: false,
            restart_cause: String::new(),
            renewal: Renewal::default(),
            needs_restart: false,
            has_cold_process: true,
            advisory_lock_databases: BTreeMap::new(),
            ready_since: Instant::now(),
            first_ready: None,
            timed_rows: (Vec::new(), SystemTime::now()),
            requests: Rc::default(),
            written: BTreeSet::new(),
            setup_answers: HashSet::new(),
            setup_queues: Vec::new(),
            hidden_queues: Vec::new(),
            is_fresh: true,
            has_written_once: false,
            is_in_setup_request: false,
            setup_line: 1,
            was_filled: false,
            refusal: None,
            dead_end: None,
            unread: BTreeSet::new(),
            file,
            cast,
            secrets,
            links,
        }
    }

    /// Ends the processes and drops the database. Returns the warnings, also one if that failed.
    pub async fn close(mut self) -> Vec<String> {
        self.processes.close().await;
        (0..self.slots.len()).for_each(|process| self.router.close(process));
        let mut warnings = self.warnings;
        warnings.extend(self.database.close().await);
        warnings
    }

    pub fn calls(&self) -> &CallLog {
        &self.links.calls
    }

    /// The database that a process is given.
    pub fn database_of(&self, process: usize) -> usize {
        self.cast.launch(&self.file, process).database.unwrap_or(0)
    }

    /// What the report says about the stand-ins for a system's other parts.
    pub fn system_notes(&self) -> Vec<String> {
        let cdc = "Change data capture was a stand-in for Debezium's outbox event router. It published each row as it was committed.";
        let registry = "The schema registry was a stand-in, which accepts every schema.";
        let notes = [(!self.file.cdc.is_empty(), cdc), (self.file.names("schema_registry"), registry)];
        notes.into_iter().filter(|(applies, _)| *applies).map(|(_, note)| note.to_owned()).collect()
    }

    /// Ends the search with this doubt alone.
    pub fn give_up(&mut self, doubt: Doubt) -> Failure {
        self.dead_end.get_or_insert(doubt).to_error().into()
    }

    pub fn mask(&self, mut failure: Failure) -> Failure {
        if let Failure::Script(ScriptError { message, .. }) = &mut failure {
            self.secrets.mask(message);
        }
        failure
    }

    /// Sends a request to a process.
    pub fn send(&self, process: usize, request: Outgoing) -> Pending {
        let (sending, reporter) =
            (self.processes.send(process, request), self.links.ports[process].reporter());
        let pending = Pending::default();
        let (response, in_flight) = (Rc::clone(&pending.0), Rc::clone(&self.requests));
        tokio::task::spawn_local(async move {
            response.replace(Some(sending.await));
            drop(in_flight);
            reporter.send(Event::Woken).await;
        });
        pending
    }

    /// Handles what the processes send, and tells whether something came before the deadline.
    pub async fn pump(&mut self, deadline: Instant) -> Result<bool, Failure> {
        let Some((origin, event)) = self.next_event(deadline).await? else { return Ok(false) };
        self.handle(origin, event).await?;
        self.drain().await?;
        Ok(Instant::now() < deadline)
    }

    /// Pumps until `is_reached`, and tells whether that happened before the deadline.
    pub async fn pump_until(
        &mut self,
        deadline: Instant,
        is_reached: impl Fn(&Self) -> bool,
    ) -> Result<bool, Failure> {
        while !is_reached(self) && self.pump(deadline).await? {}
        Ok(is_reached(self))
    }

    /// Handles the events that have already come, and tells whether there were any.
    pub async fn drain(&mut self) -> Result<bool, Failure> {
        let mut count = 0;
        while count < EVENTS_MAX
            && let Ok((origin, event)) = self.links.events.try_recv()
        {
            self.handle(origin, event).await?;
            count += 1;
        }
        self.sort_out_unexpected();
        self.publish_unscheduled_changes().await?;
        self.check_for_endless_calls()?;
        self.check_guard()?;
        self.obstacle().map_or(Ok(count > 0), |obstacle| Err(obstacle.to_error().into()))
    }

    async fn handle(&mut self, origin: Origin, event: Event) -> Result<(), Failure> {
        let slot = &mut self.slots[origin.process];
        // A call outlives its caller.
        if self.links.ports[origin.process].origin() != origin && !matches!(event, Event::Changed(_)) {
            return Ok(());
        }
        match event {
            Event::Connecting => slot.connecting += 1,
            Event::Connected { refusal } => {
                slot.connecting = slot.connecting.saturating_sub(1);
                self.refusal = refusal.or(self.refusal.take());
            }
            Event::Opened(id, channel) => {
                slot.has_connected |= channel.borrow().backend().is_some();
                if let Some(call) = channel.borrow().call() {
                    self.slots[call.callee].has_served_setup |= self.is_in_setup_request;
                }
                self.router.open(origin.process, id, channel);
            }
            Event::Changed(id) => self.router.route(id),
            Event::Cancel(pid) if self.router.is_running_on(pid) => self.database.cancel(pid).await?,
            Event::Cancel(_) | Event::Woken => {}
        }
        Ok(())
    }

    /// Lets pass what no actor sent and what cannot matter: a read of tables that no run has written.
    fn sort_out_unexpected(&mut self) {
        for id in self.router.take_unexpected() {
            let Some(surprise) = self.router.surprise_of(id) else { continue };
            let tables = self.tables_named(id);
            let is_unwritten = |tables: &BTreeSet<u32>| tables.is_disjoint(&self.written);
            if surprise.effect == Effect::Reads && tables.as_ref().is_some_and(is_unwritten) {
                debug!(channel = id, reason = "no run writes what it reads", "statement passes");
                self.router.background.ignore(surprise, tables.unwrap_or_default());
                self.router.assign(id, Owner::Unscheduled);
            } else if tables.is_some_and(|tables| self.is_maintenance(surprise.process, &tables)) {
                debug!(channel = id, reason = "maintenance of a job queue", "statement passes");
                self.router.assign(id, Owner::Unscheduled);
            } else {
                self.router.surprise.get_or_insert(surprise);
            }
        }
    }

    fn tables_named(&mut self, id: ChannelId) -> Option<BTreeSet<u32>> {
        let StepBody::Statement(statement) = self.router.channel(id)?.borrow().step()? else { return None };
        self.analysis.tables_read(statement.database, &statement.source)
    }

    /// Whether a worker whose poll is known touches only the tables of its queue's library. We stand in for its reaper.
    fn is_maintenance(&self, process: usize, tables: &BTreeSet<u32>) -> bool {
        let all = self.database.tables();
        let is_library = |oid: &u32| {
            all.all().iter().any(|table| table.oid == *oid && crate::step::queues::is_library_table(table))
        };
        !tables.is_empty()
            && tables.iter().all(is_library)
            && self.router.background.rounds_of(process).next().is_some()
    }

    /// What has come that no actor was expected to send.
    pub fn take_surprise(&mut self) -> Option<Surprise> {
        self.router.surprise.take()
    }
}
