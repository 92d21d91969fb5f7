//! Sets up one shop on a system's engines, starts its actors, and stops them. A reset replaces the shop.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use lab::dice::NamedRng;
use lab::event::{Entry, Text};
use lab::shop::{Counters, Engines, Routing};
use smol_str::format_smolstr;
use tokio::sync::{Notify, Semaphore, mpsc, watch};
use tokio::task::JoinHandle;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use uuid::Uuid;

use super::audit::{self, Findings};
use super::breakpoints::Breakpoints;
use super::evidence::EvidenceLog;
use super::feed::Feed;
use super::health::Health;
use super::ledger::Ledger;
use super::meter::Meter;
use super::network::ShopNetwork;
use super::products::Products;
use super::progress::Progress;
use super::protections::buffer::Flush;
use super::protections::outbox;
use super::protections::single_writer::Writers;
use super::results::Results;
use super::schema::{self, query};
use super::stock_audit::StockAudit;
use super::switches::Switches;
use super::tables::{INSPECTOR, Inspector, unavailable};
use super::tracer::Tracer;
use super::triggers::{self, Turns};
use super::workers::{Pool, RECONNECT_EVERY};
use super::{Limits, PARTITIONS, SystemError, locked};
use crate::backends::broker::shop_brokers::topic_name;
use crate::backends::broker::standing::{MemoryTopic, Topic};
use crate::backends::store::cable::DatabaseLink;
use crate::backends::store::{BackendError, RunDatabase};
use crate::bench::{Bench, StandingSettings};
use crate::journal::recorder::{QUEUE_MAX, Recorder};
use crate::runs::StandingEngines;
use crate::schedule::live::LockWaitSampler;

/// Connections of the order service.
pub(super) const SERVICE_CONNECTIONS: u64 = 6;
/// All connections of a shop: the audit, the relay, the consumers and the service.
pub(super) const CONNECTIONS: u64 = 2 + PARTITIONS + SERVICE_CONNECTIONS;
/// A lease outlasts the longest payment check.
pub(super) const LEASE_MS: u64 = 5_000;
/// Entries are read in batches this far apart: waking for each would cost more than reading it.
const JOURNAL_READ_EVERY: Duration = Duration::from_millis(2);

/// The engines and shared state that a system gives its shop. They outlast a reset.
pub(super) struct Resources {
    pub system_id: String,
    /// The shops that the system has opened so far.
    pub shops: AtomicU64,
    pub engines: StandingEngines,
    pub engine_names: lab::spec::Engines,
    pub switches: Arc<Switches>,
    pub feed: Arc<Feed>,
    pub limits: Limits,
    pub lease_ms: u64,
}

/// How much of a shop runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    Whole,
    /// Orders are placed, and nothing follows.
    OrderService,
}

/// What the actors beside the order service need to start.
struct Actors {
    journal: mpsc::Receiver<Entry>,
    flights: LockWaitSampler,
    relay: Option<Bench>,
    consumers: Vec<(u64, Bench)>,
}

/// The state that a shop's actors share.
pub(super) struct Shop {
    pub scope: Scope,
    pub switches: Arc<Switches>,
    pub feed: Arc<Feed>,
    pub limits: Limits,
    pub engines: Engines,
    pub is_postgres: bool,
    pub has_lock_service: bool,
    pub cable: Option<Arc<dyn DatabaseLink>>,
    pub network: Arc<ShopNetwork>,
    pub inspector: Inspector,
    pub pool: Pool,
    pub recorder: Recorder,
    pub dice: NamedRng,
    pub health: Health,
    pub products: Products,
    pub progress: Arc<Progress>,
    pub findings: Mutex<Findings>,
    pub stock_audit: tokio::sync::Mutex<StockAudit>,
    pub meter: Mutex<Meter>,
    pub results: Results,
    pub tracer: Mutex<Tracer>,
    pub ledger: Mutex<Ledger>,
    /// Wakes the relay.
    pub outbox_written: Notify,
    /// Places for orders that wait for their response.
    pub queue: Arc<Semaphore>,
    pub turns: Turns,
    pub breakpoints: Breakpoints,
    pub writers: Writers,
    pub buffer_flush: Flush,
    trails: Mutex<EvidenceLog>,
    /// The last entry that the meter, the tracer and the evidence log have seen.
    journal_read: watch::Sender<u64>,
    /// Keeps the shop's own idempotency keys apart from those of callers.
    key_prefix: u16,
    last_number: AtomicU64,
    tasks: TaskTracker,
    stop: CancellationToken,
}

impl Shop {
    /// Creates empty tables and a topic, and starts the actors.
    pub async fn open(resources: &Resources) -> Result<Arc<Self>, SystemError> {
        let (shop, actors) = Self::assemble(resources, Scope::Whole).await?;
        let (ground, names) = (resources.engines.ground.clone(), actor_names(Scope::Whole));
        shop.spawn(shop.clone().read_journal(actors.journal));
        shop.spawn(watch_locks(ground, actors.flights, names, shop.recorder.clone()));
        shop.start(actors.relay, actors.consumers);
        Ok(shop)
    }

    /// Creates a shop that only places orders. The caller must keep reading the journal.
    pub async fn open_order_service(
        resources: &Resources,
    ) -> Result<(Arc<Self>, mpsc::Receiver<Entry>), SystemError> {
        let (shop, actors) = Self::assemble(resources, Scope::OrderService).await?;
        Ok((shop, actors.journal))
    }

    async fn assemble(resources: &Resources, scope: Scope) -> Result<(Arc<Self>, Actors), SystemError> {
        let is_postgres = resources.engine_names.store == "postgres";
        let inspector = Inspector::new(resources.engines.ground.clone());
        create_tables(&inspector, &*resources.engines.ground, is_postgres).await.map_err(unavailable)?;
        let (entries, journal) = mpsc::channel(QUEUE_MAX);
        let (recorder, progress) = (Recorder::open_ended(entries), Arc::<Progress>::default());
        let arrivals = Arc::new(Notify::new());
        let topic = open_topic(resources, arrivals.clone())
            .await
            .map_err(|error| SystemError::Unavailable(error.into_sentence()))?;
        let network = Arc::new(ShopNetwork::new(topic.clone(), arrivals, progress.clone(), recorder.clone()));
        let (names, unique) = (actor_names(scope), Uuid::now_v7().as_u64_pair().1);
        let flights = LockWaitSampler::new(names.len());
        let benches = benches(resources, &names, &network, &recorder, &flights).await;
        let mut benches = match benches {
            Ok(benches) => benches.into_iter(),
            Err(error) => return Err(remove_topic(&*topic, unavailable(error)).await),
        };
        let (relay, consumers) = match scope {
            Scope::Whole => (benches.next(), (0..PARTITIONS).zip(benches.by_ref()).collect()),
            Scope::OrderService => (None, Vec::new()),
        };
        let lab::spec::Engines { store, broker, locks } = resources.engine_names.clone();
        let shop = Arc::new(Self {
            scope,
            engines: Engines { store, broker, locks },
            switches: resources.switches.clone(),
            feed: resources.feed.clone(),
            limits: resources.limits,
            is_postgres,
            has_lock_service: resources.engines.locks.is_some(),
            cable: resources.engines.ground.cable(),
            network,
            inspector,
            pool: Pool::new(benches.collect()),
            recorder,
            dice: NamedRng::new(unique >> 16),
            health: Health::new(resources.feed.clone()),
            products: Products::default(),
            progress,
            findings: Mutex::default(),
            stock_audit: StockAudit::default().into(),
            meter: Mutex::default(),
            results: Results::default(),
            tracer: Mutex::default(),
            ledger: Mutex::default(),
            outbox_written: Notify::new(),
            queue: Arc::new(Semaphore::new(resources.limits.orders_in_flight)),
            turns: Turns::new(),
            breakpoints: Breakpoints::default(),
            writers: Writers::default(),
            buffer_flush: Flush::default(),
            trails: Mutex::default(),
            journal_read: watch::Sender::new(0),
            key_prefix: u16::try_from(unique & 0xffff).unwrap_or(0),
            last_number: AtomicU64::new(0),
            tasks: TaskTracker::new(),
            stop: CancellationToken::new(),
        });
        if let Err(error) = shop.add_first_products().await {
            return Err(remove_topic(&*topic, error).await);
        }
        Ok((shop, Actors { journal, flights, relay, consumers }))
    }

    fn start(self: &Arc<Self>, relay: Option<Bench>, consumers: Vec<(u64, Bench)>) {
        let topic = self.network.topic.clone();
        self.spawn(async move { topic.drive().await });
        self.spawn(self.network.clone().resolve_doubts());
        self.spawn(self.network.clone().requeue_overtaken());
        if let Some(bench) = relay {
            self.spawn(outbox::relay(self.clone(), bench));
        }
        for (number, bench) in consumers {
            self.spawn(self.clone().consume(bench, number));
        }
        self.spawn(audit::run(self.clone()));
        self.spawn(triggers::hold::release_abandoned(self.clone()));
        self.spawn(self.clone().generate_traffic());
    }

    /// Stops every actor, closes the connections and removes the topic. The tables stay.
    pub async fn close(&self) {
        if self.stop_actors().await {
            self.remove_topic().await;
        }
    }

    /// Stops every actor and closes the connections. Returns true for the first caller, who must remove the topic.
    pub async fn stop_actors(&self) -> bool {
        self.stop.cancel();
        if !self.tasks.close() {
            return false;
        }
        self.tasks.wait().await;
        self.pool.close();
        self.inspector.close().await;
        if let Some(cable) = &self.cable {
            // PostgreSQL would keep the locks of a backend that still waits.
            let _ = cable.cut().await;
            cable.lift();
        }
        true
    }

    pub async fn remove_topic(&self) {
        remove_topic(&*self.network.topic, ()).await;
    }

    pub fn is_closed(&self) -> bool {
        self.stop.is_cancelled()
    }

    /// Runs a task until it ends or the shop stops; it yields `None` in the second case.
    pub fn spawn<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<Option<T>> {
        self.tasks.spawn(self.stop.clone().run_until_cancelled_owned(task))
    }

    pub fn findings(&self) -> MutexGuard<'_, Findings> {
        locked(&self.findings)
    }

    pub fn counters(&self) -> Counters {
        locked(&self.meter).counters
    }

    pub fn trails(&self) -> MutexGuard<'_, EvidenceLog> {
        locked(&self.trails)
    }

    /// The tracer, after it has been told of the orders that joined a trigger.
    pub fn current_tracer(&self) -> MutexGuard<'_, Tracer> {
        let mut tracer = locked(&self.tracer);
        for (action, order) in self.results.take_joined() {
            tracer.follow(action, order, self.trails().entries(order));
        }
        tracer
    }

    pub fn next_number(&self) -> u64 {
        self.last_number.fetch_add(1, Ordering::Relaxed) + 1
    }

    pub fn new_key(&self) -> String {
        format!("key-{:04x}-{}", self.key_prefix, self.next_number())
    }

    /// Waits until counters and evidence have every entry written so far.
    pub async fn wait_for_journal(&self) {
        let written = self.recorder.last_seq();
        let _ = self.journal_read.subscribe().wait_for(|read| *read >= written).await.map(drop);
    }

    async fn read_journal(self: Arc<Self>, mut journal: mpsc::Receiver<Entry>) {
        let mut entries = Vec::new();
        while journal.recv_many(&mut entries, QUEUE_MAX).await > 0 {
            let last = entries.last().map_or(0, |entry| entry.seq);
            let notices: Vec<_> = {
                let mut meter = locked(&self.meter);
                entries.iter().filter_map(|entry| meter.see(entry)).collect()
            };
            self.results.count(&entries);
            {
                let wants_background = self.feed.has_trace_watchers();
                let mut tracer = self.current_tracer();
                entries.iter().for_each(|entry| tracer.see(entry, wants_background));
                // Under the tracer's lock, so that an order that joins a trigger finds each entry in exactly one of them.
                let mut trails = self.trails();
                entries.drain(..).for_each(|entry| trails.see(entry));
            }
            notices.into_iter().for_each(|(kind, name, text)| self.feed.notice(kind, name, text));
            self.journal_read.send_replace(last);
            sleep(JOURNAL_READ_EVERY).await;
        }
    }
}

async fn create_tables(
    inspector: &Inspector,
    ground: &dyn RunDatabase,
    is_postgres: bool,
) -> Result<(), BackendError> {
    for statement in schema::drop_all() {
        inspector.run(query(statement, [])).await?;
    }
    ground.set_up(&schema::layout()).await?;
    for statement in schema::create(is_postgres) {
        inspector.run(query(statement, [])).await?;
    }
    Ok(())
}

async fn open_topic(resources: &Resources, arrivals: Arc<Notify>) -> Result<Arc<dyn Topic>, BackendError> {
    let topic: Arc<dyn Topic> = match (&resources.engines.nats, &resources.engines.topic_server) {
        (Some(nats), _) => {
            Arc::new(nats.open_topic(&Uuid::now_v7().to_string(), PARTITIONS, arrivals).await?)
        }
        (None, Some(server)) => {
            let name = topic_name(&resources.system_id, resources.shops.fetch_add(1, Ordering::Relaxed));
            server.open(name, PARTITIONS, arrivals).await?
        }
        (None, None) => Arc::new(MemoryTopic::new(PARTITIONS, arrivals)),
    };
    if resources.switches.protections().routing == Routing::SharedQueue
        && let Err(error) = topic.share(true).await
    {
        return Err(remove_topic(&*topic, error).await);
    }
    Ok(topic)
}

/// Removes a topic, and returns `cause` unchanged.
async fn remove_topic<T>(topic: &dyn Topic, cause: T) -> T {
    if let Err(error) = topic.tear_down().await {
        tracing::warn!(%error, "a system's topic was not removed");
    }
    cause
}

/// The name behind each connection, in the order of their numbers.
fn actor_names(scope: Scope) -> Vec<Text> {
    let consumers = (1..=PARTITIONS).map(|number| format_smolstr!("consumer-{number}"));
    let services = (1..=SERVICE_CONNECTIONS).map(|number| format_smolstr!("service-{number}"));
    match scope {
        Scope::Whole => {
            ["audit".into(), "relay".into()].into_iter().chain(consumers).chain(services).collect()
        }
        Scope::OrderService => std::iter::once("audit".into()).chain(services).collect(),
    }
}

/// A bench for each connection but the inspector's.
async fn benches(
    resources: &Resources,
    names: &[Text],
    broker: &Arc<ShopNetwork>,
    recorder: &Recorder,
    flights: &LockWaitSampler,
) -> Result<Vec<Bench>, BackendError> {
    let settings = StandingSettings {
        engines: resources.engine_names.clone(),
        database: resources.engines.ground.clone(),
        broker: broker.clone(),
        locks: resources.engines.locks.clone(),
        partitions: PARTITIONS,
        lease_ms: resources.lease_ms,
    };
    settings.connect(names, INSPECTOR + 1, recorder, flights).await
}

/// Records which statements wait for a lock, and reconnects after an outage.
async fn watch_locks(
    ground: Arc<dyn RunDatabase>,
    flights: LockWaitSampler,
    names: Vec<Text>,
    recorder: Recorder,
) {
    loop {
        if let Ok(Some(watch)) = ground.watch().await {
            let _ = flights.watch(&names, watch, &recorder).await;
        }
        sleep(RECONNECT_EVERY).await;
    }
}
