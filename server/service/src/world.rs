//! The system under test: its processes, its scratch database, and the traffic between them.
//!
//! [`World::set_up`] brings it to the saved state, and [`World::reset`] brings it back before each run. The world holds
//! what the processes send; which step comes next is decided above it.

mod aws;
pub mod background;
mod brokers;
mod captures;
mod cast;
mod guard;
mod idleness;
mod processes;
mod redis;
mod registrations;
mod reset;
pub mod router;
mod servers;
mod setup;
mod slot;
mod study;
mod trials;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;
use std::sync::Arc;

pub use cast::Cast;
use guard::Guard;
pub use guard::notice as guard_notice;
use redis::Redis;
use router::{Owner, Router, Surprise};
use script::external::Connector;
use script::{Failure, ScriptError};
pub use setup::Client;
pub use slot::Phase;
use slot::{Connectors, Shared, Slot};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tracing::debug;

use crate::analysis::access::Analysis;
use crate::database::{Database, SetupCache};
use crate::file::Parts;
use crate::limits::EVENTS_MAX;
use crate::report::secrets::Secrets;
use crate::step::StepBody;
use crate::transport::http::{Outgoing, Response, SendError};
use crate::transport::outside::CallLog;
use crate::transport::postgres::{Proxy, TrialConnection};
use crate::transport::{ChannelId, Effect, Event, Origin};
use crate::{Notify, Options};

pub struct World {
    pub file: Arc<Parts>,
    pub cast: Cast,
    /// The database server's name and version.
    pub server: String,
    pub database: Database,
    pub router: Router,
    pub analysis: Analysis,
    pub calls: CallLog,
    pub secrets: Secrets,
    /// The captures and cookies of the setup.
    pub client: Client,
    /// What the report should say about the setup and the cleanup.
    pub notes: Vec<String>,
    pub warnings: Vec<String>,
    /// Why no run can prove anything.
    pub doubts: Vec<ScriptError>,
    /// The processes remember earlier runs, so each run gets new ones.
    pub restarts_for_each_run: bool,
    /// The processes are in no known state.
    pub needs_restart: bool,
    /// A process has started since this was last cleared.
    pub has_cold_process: bool,
    /// The `asked_database` of the connection that took the first advisory lock.
    pub advisory_lock_database: Option<u64>,
    /// When the processes first became ready.
    pub ready_since: Instant,
    postgres: String,
    cache: SetupCache,
    /// Other tests may use the state that the setup leaves.
    shares_setup: bool,
    /// The setup has run or was loaded before, so it is now repeated.
    was_filled: bool,
    slots: Vec<Slot>,
    shared: Shared,
    events: mpsc::Receiver<(Origin, Event)>,
    on_notice: Option<Notify>,
    trials: BTreeMap<usize, TrialConnection>,
    /// Each request that has no response yet holds a clone.
    requests: Rc<()>,
    /// The tables that any run has written.
    written: BTreeSet<u32>,
    /// The keys and answers of the statements before the state was saved.
    setup_answers: HashSet<(u64, u64)>,
    /// The database is as the setup left it.
    is_fresh: bool,
    /// The latest study saw a write that belongs to no round.
    has_written_once: bool,
    /// Why the latest connection that failed could not be opened.
    refusal: Option<String>,
    /// A message of the file has no consumer.
    unconsumed: Option<ScriptError>,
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
        let (postgres, cache) = (options.postgres.as_str(), options.setups.clone().map(|setups| setups.0));
        let redis = Rc::new(Redis::of(&file).await?);
        let mut database = Database::create(postgres).await?;
        let cast = Cast::of(&file);
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let shared = Shared {
            file: Arc::clone(&file),
            events: sender,
            channels: Rc::default(),
            connectors: Rc::new(RefCell::new(Connectors::of(database.external()))),
            proxy: Rc::new(Proxy::new()),
            calls: CallLog::default(),
            redis,
            brokers: brokers::start(&file),
            guard: Rc::new(Guard::new(&file, &cast, postgres, options.guard)),
        };
        if let Some((notify, exceptions)) = options.on_notice.as_ref().zip(shared.guard.exception_notice()) {
            notify(&exceptions);
        }
        let mut slots = Vec::new();
        for process in 0..=cast.setup_process() {
            match Slot::listen(process, &cast, &shared).await {
                Ok(slot) => slots.push(slot),
                Err(error) => {
                    database.into_external().remove().await?;
                    return Err(Failure::Engine(format!("The proxy cannot listen on loopback: {error}.")));
                }
            }
        }
        let mut secrets = Secrets::of(&file);
        secrets.add(&shared.proxy.password);
        secrets.add(&shared.redis.password);
        Ok(Self {
            server: database.external().version().to_owned(),
            router: Router::new(cast.clone()),
            analysis: Analysis::new(Default::default(), &[]),
            calls: Rc::clone(&shared.calls),
            on_notice: options.on_notice.clone(),
            client: Client::default(),
            notes: Vec::new(),
            warnings: Vec::new(),
            doubts: Vec::new(),
            restarts_for_each_run: false,
            needs_restart: false,
            has_cold_process: true,
            advisory_lock_database: None,
            ready_since: Instant::now(),
            postgres: postgres.to_owned(),
            trials: BTreeMap::new(),
            requests: Rc::default(),
            written: BTreeSet::new(),
            setup_answers: HashSet::new(),
            is_fresh: true,
            has_written_once: false,
            refusal: None,
            unconsumed: None,
            unread: BTreeSet::new(),
            file,
            cast,
            database,
            secrets,
            shares_setup: cache.is_some(),
            was_filled: false,
            cache: cache.unwrap_or_default(),
            slots,
            shared,
            events,
        })
    }

    /// Ends the processes and drops the database. Returns the warnings, also one if that failed.
    pub async fn close(mut self) -> Vec<String> {
        self.end_processes().await;
        if let Some(redis) = self.redis() {
            redis.stop().await;
        }
        self.trials.clear();
        let mut warnings = self.warnings;
        warnings.extend(self.database.into_external().remove_or_warn().await);
        warnings
    }

    pub fn mask(&self, mut failure: Failure) -> Failure {
        if let Failure::Script(ScriptError { message, .. }) = &mut failure {
            self.secrets.mask(message);
        }
        failure
    }

    fn connector(&self) -> Connector {
        self.shared.connectors.borrow().service.clone()
    }

    /// Sends a request to a process.
    pub fn send(&self, process: usize, request: Outgoing) -> Pending {
        let slot = &self.slots[process];
        let (address, reporter, pending) = (slot.address, slot.ports.reporter(), Pending::default());
        let (response, in_flight) = (Rc::clone(&pending.0), Rc::clone(&self.requests));
        tokio::task::spawn_local(async move {
            response.replace(Some(request.send(address).await));
            drop(in_flight);
            reporter.send(Event::Woken).await;
        });
        pending
    }

    /// Handles what the processes send, and tells whether something came before the deadline.
    pub async fn pump(&mut self, deadline: Instant) -> Result<bool, Failure> {
        let Ok(Some((origin, event))) = tokio::time::timeout_at(deadline, self.events.recv()).await else {
            return Ok(false);
        };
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
            && let Ok((origin, event)) = self.events.try_recv()
        {
            self.handle(origin, event).await?;
            count += 1;
        }
        self.sort_out_unexpected();
        self.check_guard()?;
        self.obstacle().map_or(Ok(count > 0), |obstacle| Err(obstacle.into()))
    }

    async fn handle(&mut self, origin: Origin, event: Event) -> Result<(), Failure> {
        let slot = &mut self.slots[origin.process];
        if slot.ports.origin() != origin {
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
                self.router.open(origin.process, id, channel);
            }
            Event::Changed(id) => self.router.route(id),
            Event::Cancel(pid) if self.router.is_running_on(pid) => {
                self.database.external().cancel(pid).await?
            }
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
        self.analysis.tables_read(&statement.source)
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
