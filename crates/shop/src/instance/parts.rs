//! Builds a shop's parts, starts their actors, and stops them. A reset replaces all parts.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use lab_runner::backends::broker::shop_brokers::topic_name;
use lab_runner::backends::broker::standing::{MemoryTopic, Topic};
use lab_runner::backends::store::{BackendError, RunDatabase};
use lab_runner::context::{ActorContext, StandingSettings};
use lab_runner::journal::recorder::{QUEUE_MAX, Recorder};
use lab_runner::runs::StandingEngines;
use lab_runner::schedule::live::LockWaitSampler;
use model::journal::event::{Entry, Text};
use model::shop::PARTITIONS;
use model::shop::{
    Action, CONSUMERS_MAX, Down, Engines, FrameDetails, NoticeKind, Protection, Protections, RANDOM_FAULTS,
    Routing, Sale, Status, Stock, Traffic,
};
use smol_str::format_smolstr;
use tokio::sync::{Notify, mpsc};
use tokio::time::sleep;
use uuid::Uuid;

use crate::experiments::comparison::Workload;
use crate::faults::consumer_faults::ConsumerFaults;
use crate::faults::network::ShopNetwork;
use crate::faults::relay_faults::RelayFaults;
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::observer::Observer;
use crate::observe::reader::{Reader, interrupted};
use crate::observe::results::Results;
use crate::services::connections::{Pool, RECONNECT_EVERY};
use crate::services::consumer::Consumers;
use crate::services::orders::OrderService;
use crate::services::protections::StockLocks;
use crate::services::protections::outbox::Outbox;
use crate::services::protections::saga::Saga;
use crate::services::relay::Relay;
use crate::services::relay::pace::{Pace, relay_limit};
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::health::{Health, LOCKS};
use crate::state::inspector::{INSPECTOR, Inspector, unavailable};
use crate::state::journal::Journal;
use crate::state::limits::Limits;
use crate::state::progress::Progress;
use crate::state::race::Races;
use crate::state::schema::query;
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::state::tasks::Tasks;
use crate::state::tempo::Tempo;
use crate::state::{actors, schema, switches};
use crate::traffic::customers::Customers;
use crate::traffic::intake::Intake;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::Storefront;
use crate::triggers::Triggers;
use crate::triggers::background::Background;
use crate::triggers::held_orders::HeldOrders;
use crate::triggers::random_faults::RandomFaults;

/// Connections of the order service.
pub(crate) const SERVICE_CONNECTIONS: u64 = 6;
/// All connections of a shop: the audit, the relay, the consumers and the service.
pub(crate) const CONNECTIONS: u64 = 2 + CONSUMERS_MAX + SERVICE_CONNECTIONS;

/// A shop's engines and the state that outlasts a reset.
pub(crate) struct Resources {
    pub shop_id: String,
    /// The topics that the shop has opened so far.
    pub topics: AtomicU64,
    pub engines: StandingEngines,
    pub engine_names: model::spec::Engines,
    pub switches: Arc<Switches>,
    pub tempo: Arc<Tempo>,
    pub feed: Arc<Feed>,
    pub limits: Limits,
    pub lease_ms: u64,
}

/// The parts of one shop. Each part owns its state, and none of them knows the shop.
pub(crate) struct Parts {
    wiring: Wiring,
    intake: Arc<Intake>,
    background: Arc<Background>,
    orders: Arc<Storefront>,
    inventory: Arc<Inventory>,
    locks: Arc<StockLocks>,
    outbox: Arc<Outbox>,
    service: Arc<OrderService>,
    consumers: Arc<Consumers>,
    audit: Arc<Audit>,
    random_faults: Arc<RandomFaults>,
    triggers: Triggers,
}

/// The journal's ends and the connections with which the actors beside the order service start.
struct Actors {
    recorder: Recorder,
    entries: mpsc::Receiver<Entry>,
    flights: LockWaitSampler,
    relay: Option<ActorContext>,
    consumers: Vec<(u64, ActorContext)>,
}

impl Parts {
    /// Creates empty tables and a topic, and starts the actors.
    pub(crate) async fn open(resources: &Resources) -> Result<Arc<Self>, ShopError> {
        let (parts, actors) = Self::set_up(resources).await?;
        let (run_database, names) = (resources.engines.run_database.clone(), actor_names());
        let Wiring { shared, observer, network, .. } = &parts.wiring;
        let Shared { tasks, .. } = shared;
        tasks.spawn(observer.clone().read(actors.entries));
        tasks.spawn(watch_locks(run_database, actors.flights, names, actors.recorder));
        let topic = network.topic.clone();
        tasks.spawn(async move { topic.drive().await });
        tasks.spawn(network.clone().resolve_doubts());
        tasks.spawn(network.clone().requeue_overtaken());
        if let Some(ctx) = actors.relay {
            tasks.spawn(parts.relay().run(ctx));
        }
        for (number, ctx) in actors.consumers {
            tasks.spawn(parts.consumers.clone().consume(ctx, number));
        }
        tasks.spawn(parts.audit.clone().run(resources.tempo.clone()));
        tasks.spawn(parts.triggers.held_orders().clone().release_abandoned());
        tasks.spawn(parts.consumers.clone().keep_pruning());
        tasks.spawn(parts.background.clone().run());
        tasks.spawn(parts.random_faults.clone().run(resources.tempo.clone()));
        Ok(Arc::new(parts))
    }

    async fn set_up(resources: &Resources) -> Result<(Self, Actors), ShopError> {
        let is_postgres = resources.engine_names.store == "postgres";
        let inspector = Arc::new(Inspector::new(resources.engines.run_database.clone()));
        create_tables(&inspector, &*resources.engines.run_database, is_postgres)
            .await
            .map_err(unavailable)?;
        let (sender, entries) = mpsc::channel(QUEUE_MAX);
        let (recorder, progress) = (Recorder::open_ended(sender), Arc::<Progress>::default());
        let arrivals = Arc::new(Notify::new());
        let topic = open_topic(resources, arrivals.clone())
            .await
            .map_err(|error| ShopError::Unavailable(error.into_sentence()))?;
        let network = Arc::new(ShopNetwork::new(
            topic.clone(),
            arrivals,
            progress.clone(),
            resources.switches.clone(),
            recorder.clone(),
        ));
        let names = actor_names();
        let flights = LockWaitSampler::new(names.len());
        let contexts = contexts(resources, &names, &network, &recorder, &flights).await;
        let mut contexts = match contexts {
            Ok(contexts) => contexts.into_iter(),
            Err(error) => return Err(remove_topic(&*topic, unavailable(error)).await),
        };
        let (relay, consumers) = (contexts.next(), (0..CONSUMERS_MAX).zip(contexts.by_ref()).collect());
        let model::spec::Engines { store, broker, locks } = resources.engine_names.clone();
        let results = Arc::new(Results::new(progress.clone(), resources.switches.clone()));
        let shared = Shared {
            limits: resources.limits,
            engines: Engines { store, broker, locks },
            clock: resources.feed.clock,
            switches: resources.switches.clone(),
            feed: resources.feed.clone(),
            journal: Arc::new(Journal::new(recorder.clone())),
            progress,
            health: Arc::new(Health::new(resources.feed.clone())),
            races: Arc::default(),
            inspector,
            products: Arc::default(),
            tasks: Tasks::default(),
        };
        let observer = Arc::new(Observer::new(recorder.clone(), results.clone(), resources.feed.clone()));
        let wiring = Wiring { shared, observer, results, breakpoints: Arc::default(), network };
        let pool = Pool::new(contexts.collect());
        let parts = Self::assemble(wiring, pool, resources.engines.locks.is_some());
        if let Err(error) = parts.inventory.add_first_products().await {
            return Err(remove_topic(&*topic, error).await);
        }
        Ok((parts, Actors { recorder, entries, flights, relay, consumers }))
    }

    /// Builds the parts. Each may use only those before it.
    fn assemble(wiring: Wiring, pool: Pool, has_lock_service: bool) -> Self {
        let Wiring { shared, observer, results, network, .. } = &wiring;
        let audit = Arc::new(Audit::new(shared, observer.clone(), results.clone(), network.clone()));
        let inventory = Arc::new(Inventory::new(&wiring, audit.clone()));
        let locks = Arc::new(StockLocks::new(shared, has_lock_service));
        let outbox = Arc::new(Outbox::new(shared));
        let saga = Saga::new(shared, locks.clone());
        let consumer_faults = Box::new(ConsumerFaults::new(&wiring));
        let consumers = Arc::new(Consumers::new(shared, saga, network.clone(), consumer_faults));
        let service = Arc::new(OrderService::new(shared, pool, locks.clone(), outbox.clone()));
        let orders = Arc::new(Storefront::new(&wiring, service.clone(), inventory.clone()));
        let random_faults = Arc::new(RandomFaults::new(&wiring, orders.clone(), audit.clone()));
        let intake = Arc::new(Intake::new(&wiring, orders.clone(), audit.clone()));
        let customers = Arc::new(Customers::new(&wiring, intake.clone(), orders.clone()));
        let background = Arc::new(Background::new(
            &wiring,
            intake.clone(),
            orders.clone(),
            customers.clone(),
            random_faults.clone(),
        ));
        let triggers = Triggers::new(
            &wiring,
            orders.clone(),
            inventory.clone(),
            outbox.clone(),
            audit.clone(),
            random_faults.clone(),
            customers,
        );
        Self {
            wiring,
            intake,
            background,
            orders,
            inventory,
            locks,
            outbox,
            service,
            consumers,
            audit,
            random_faults,
            triggers,
        }
    }

    fn relay(&self) -> Relay {
        let Shared { switches, progress, health, .. } = self.wiring.shared.clone();
        let audit = self.audit.clone();
        let measured_orders_per_s = Box::new(move || audit.findings().orders_per_s);
        Relay {
            pace: Pace { outbox: self.outbox.clone(), switches, progress, measured_orders_per_s },
            broker: self.wiring.network.clone(),
            points: Box::new(RelayFaults::new(&self.wiring)),
            health,
        }
    }

    /// The clients with which a comparison loads this shop.
    pub(crate) fn workload(&self) -> Workload {
        Workload::new(&self.wiring, self.orders.clone(), self.inventory.clone())
    }

    pub(crate) fn intake(&self) -> &Intake {
        &self.intake
    }

    pub(crate) fn orders(&self) -> &Storefront {
        &self.orders
    }

    pub(crate) fn held_orders(&self) -> &HeldOrders {
        self.triggers.held_orders()
    }

    pub(crate) fn audit(&self) -> &Audit {
        &self.audit
    }

    pub(crate) fn observer(&self) -> &Observer {
        &self.wiring.observer
    }

    pub(crate) fn results(&self) -> &Results {
        &self.wiring.results
    }

    pub(crate) fn races(&self) -> &Races {
        &self.wiring.shared.races
    }

    pub(crate) fn topic(&self) -> &dyn Topic {
        &*self.wiring.network.topic
    }

    pub(crate) fn down(&self) -> Down {
        self.wiring.shared.health.down()
    }

    /// Whether the shop has had no order and no trigger, and has no background traffic.
    pub(crate) fn is_untouched(&self) -> bool {
        let Wiring { shared, results, .. } = &self.wiring;
        let Shared { switches, progress, .. } = shared;
        switches.traffic().orders_per_s == 0 && progress.last_id() == 0 && !results.has_trigger()
    }

    pub(crate) fn tickets_left(&self, sale: &Sale) -> Option<u64> {
        self.wiring.shared.products.tickets_left(sale)
    }

    /// Runs a read that ends with the shop, and that a caller who hangs up does not cut off in mid-statement.
    pub(crate) async fn read<T: Send + 'static, F>(
        &self,
        read: impl FnOnce(Arc<Reader>) -> F,
    ) -> Result<T, ShopError>
    where
        F: Future<Output = Result<T, ShopError>> + Send + 'static,
    {
        self.wiring
            .shared
            .tasks
            .spawn(read(self.triggers.reader()))
            .await
            .ok()
            .flatten()
            .ok_or_else(interrupted)?
    }

    pub(crate) async fn trigger(&self, action: Action) -> Result<u64, ShopError> {
        self.triggers.start(action).await
    }

    /// Writes the shop's settings, health and latest sample into a status.
    pub(crate) fn report(&self, status: &mut Status) {
        let Wiring { shared, observer, .. } = &self.wiring;
        let Shared { engines, switches, feed, progress, health, products, .. } = shared;
        // In this order, an idle shop's counters are never older than its audit.
        let findings = self.audit.findings().clone();
        let sample = &mut status.sample;
        sample.counters = observer.counters();
        sample.latency = observer.latency();
        status.idle = findings.idle_at == Some(progress.revision());
        status.protections = switches.protections();
        status.traffic = switches.traffic();
        sample.handling = observer.handling(status.traffic.relay_poll_ms);
        status.throttle = switches.throttle();
        status.engine = engines.clone();
        (status.down, status.random_cut) = health.down_and_random_cut();
        status.random_faults_note = self.random_faults.note().map(str::to_owned);
        status.sale = products.sale();
        status.repaired = self.audit.repaired();
        status.harmless = findings.harmless;
        status.orders_missing_events = findings.orders_missing_events;
        sample.at_ms = feed.now_ms();
        sample.counters.orders = findings.orders;
        sample.counters.compensations = findings.compensations;
        sample.gauges = findings.gauges;
        sample.gauges.relay_limit_per_s = relay_limit(status.traffic, findings.orders_per_s);
        sample.gauges.writer_backlog = self.locks.writers().backlogs();
        sample.anomalies = findings.anomalies;
    }

    /// Changes the settings once the operations in flight have ended, and announces the change.
    pub(crate) async fn switch(&self, protections: Protections, traffic: Traffic) -> Result<(), ShopError> {
        let Wiring { shared, results, network, .. } = &self.wiring;
        let Shared { switches, feed, health, .. } = shared;
        let (old, before) = (switches.traffic(), switches.protections());
        if (protections, traffic.replicas) != (before, old.replicas) {
            self.races().interrupt("A switch ended the race.").await;
        }
        let switched = switches.switch(protections, traffic, self.topic()).await?;
        if before.ordering == model::shop::Ordering::Buffer && protections.ordering != before.ordering {
            self.consumers.flush_buffer();
        }
        if traffic.consumers != old.consumers {
            network.set_consumers(traffic.consumers);
        }
        for setting in traffic.differences(old) {
            let text = format!("{}: {}", setting.label(), setting.describe(traffic.get(setting)));
            feed.notice(NoticeKind::Switch, setting.name(), text);
        }
        if let Some(keeps_s) = traffic.inbox_keeps_s {
            results.note_retention(keeps_s);
        }
        let mut affected = switched.clone();
        if traffic.replicas != old.replicas && protections.stock == Stock::Mutex {
            affected.push(Protection::Stock);
        }
        if !affected.is_empty() {
            results.switch(protections, traffic.replicas, &affected);
        }
        let is_fix =
            |it: &Protection| traffic.is_protected(protections, *it) && !old.is_protected(before, *it);
        let fixes: Vec<Protection> = Protection::ALL.iter().copied().filter(is_fix).collect();
        if !fixes.is_empty() {
            self.audit.split_at_fix(fixes).await;
        }
        if traffic.random_faults != old.random_faults {
            let position = if traffic.random_faults { "on" } else { "off" };
            feed.notice(NoticeKind::Switch, RANDOM_FAULTS, format!("Random faults {position}"));
        }
        if switched.contains(&Protection::Publishing) && !protections.is_on(Protection::Publishing) {
            // Only a cut shows that the outbox is missing.
            self.random_faults.cut_soon();
        }
        for protection in switched {
            if protection == Protection::Stock {
                health.forget(LOCKS);
            }
            feed.notice(
                NoticeKind::Switch,
                protection.name(),
                switches::announcement(protections, protection),
            );
        }
        self.random_faults.update();
        Ok(())
    }

    /// Restores the link to the database, and checks that the database answers.
    pub(crate) async fn reach_database(&self) -> Result<(), ShopError> {
        self.triggers.restore_database();
        self.ask_database().await
    }

    /// Checks that the database answers.
    pub(crate) async fn ask_database(&self) -> Result<(), ShopError> {
        self.wiring
            .shared
            .inspector
            .run(query("select 'up' as state", []))
            .await
            .map(drop)
            .map_err(unavailable)
    }

    /// Restarts the feed for these new parts, and returns the number of the reset's result.
    pub(crate) fn announce_reset(&self, snapshot: impl FnOnce() -> (Status, FrameDetails)) -> u64 {
        let _work = self.wiring.shared.progress.work();
        self.observer().flow().between_frames(|| self.wiring.shared.feed.restart(snapshot));
        let number = self.observer().begin_trigger(&Action::Reset {}, "Reset".into());
        self.results().finish(number, None);
        number
    }

    /// Stops every actor, closes the connections and removes the topic. The tables stay.
    pub(crate) async fn close(&self) {
        if self.stop_actors().await {
            self.remove_topic().await;
        }
    }

    /// Stops every actor and closes the connections. Returns true for the first caller, who must remove the topic.
    pub(crate) async fn stop_actors(&self) -> bool {
        let is_first = self.wiring.shared.tasks.stop().await;
        if is_first {
            self.service.close_connections();
            self.wiring.shared.inspector.close().await;
        }
        is_first
    }

    pub(crate) async fn remove_topic(&self) {
        remove_topic(self.topic(), ()).await;
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.wiring.shared.tasks.are_stopped()
    }
}

async fn create_tables(
    inspector: &Inspector,
    run_database: &dyn RunDatabase,
    is_postgres: bool,
) -> Result<(), BackendError> {
    for statement in schema::drop_all() {
        inspector.run(query(statement, [])).await?;
    }
    run_database.set_up(&schema::layout()).await?;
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
            let name = topic_name(&resources.shop_id, resources.topics.fetch_add(1, Ordering::Relaxed));
            server.open(name, PARTITIONS, arrivals).await?
        }
        (None, None) => Arc::new(MemoryTopic::new(PARTITIONS, arrivals)),
    };
    topic.set_consumers(resources.switches.traffic().consumers);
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
        tracing::warn!(%error, "a shop's topic was not removed");
    }
    cause
}

/// The name behind each connection, in the order of their numbers.
fn actor_names() -> Vec<Text> {
    let consumers = (0..CONSUMERS_MAX).map(actors::consumer);
    let services = (1..=SERVICE_CONNECTIONS).map(|number| format_smolstr!("service-{number}"));
    ["audit".into(), "relay".into()].into_iter().chain(consumers).chain(services).collect()
}

/// A context for each connection but the inspector's.
async fn contexts(
    resources: &Resources,
    names: &[Text],
    broker: &Arc<ShopNetwork>,
    recorder: &Recorder,
    flights: &LockWaitSampler,
) -> Result<Vec<ActorContext>, BackendError> {
    let settings = StandingSettings {
        engines: resources.engine_names.clone(),
        database: resources.engines.run_database.clone(),
        broker: broker.clone(),
        locks: resources.engines.locks.clone(),
        partitions: PARTITIONS,
        lease_ms: resources.lease_ms,
    };
    settings.connect(names, INSPECTOR + 1, recorder, flights).await
}

/// Records which statements wait for a lock, and reconnects after an outage.
async fn watch_locks(
    run_database: Arc<dyn RunDatabase>,
    flights: LockWaitSampler,
    names: Vec<Text>,
    recorder: Recorder,
) {
    loop {
        if let Ok(Some(watch)) = run_database.watch().await {
            let _ = flights.watch(&names, watch, &recorder).await;
        }
        sleep(RECONNECT_EVERY).await;
    }
}
