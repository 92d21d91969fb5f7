//! Builds a shop's parts on empty tables and an empty topic, and starts their actors.

use std::sync::Arc;

use lab_runner::backends::store::{BackendError, RunDatabase};
use lab_runner::context::{ActorContext, StandingSettings};
use lab_runner::journal::recorder::{QUEUE_MAX, Recorder};
use lab_runner::schedule::live::LockWaitSampler;
use model::journal::event::{Entry, Text};
use model::shop::{CONSUMERS_MAX, Engines, PARTITIONS};
use smol_str::format_smolstr;
use tokio::sync::{Notify, mpsc};
use tokio::time::sleep;

use crate::faults::consumer_faults::ConsumerFaults;
use crate::faults::network::ShopNetwork;
use crate::faults::relay_faults::RelayFaults;
use crate::faults::wiring::Wiring;
use crate::instance::parts::Parts;
use crate::instance::resources::{Resources, SERVICE_CONNECTIONS, remove_topic};
use crate::instance::switcher::Switcher;
use crate::observe::audit::Audit;
use crate::observe::observer::Observer;
use crate::observe::results::Results;
use crate::services::connections::{Pool, RECONNECT_EVERY};
use crate::services::consumer::Consumers;
use crate::services::orders::OrderService;
use crate::services::protections::StockLocks;
use crate::services::protections::outbox::Outbox;
use crate::services::protections::saga::Saga;
use crate::services::relay::Relay;
use crate::services::relay::pace::Pace;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::inspector::{INSPECTOR, Inspector, unavailable};
use crate::state::journal::Journal;
use crate::state::progress::Progress;
use crate::state::schema::query;
use crate::state::shared::Shared;
use crate::state::tasks::Tasks;
use crate::state::{actors, schema};
use crate::traffic::customers::Customers;
use crate::traffic::intake::Intake;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::Storefront;
use crate::triggers::Triggers;
use crate::triggers::background::Background;
use crate::triggers::random_faults::RandomFaults;

/// What the actors need to start: both ends of the journal, and the connections of the relay and the consumers.
struct ActorInputs {
    recorder: Recorder,
    entries: mpsc::Receiver<Entry>,
    lock_waits: LockWaitSampler,
    relay: Option<ActorContext>,
    consumers: Vec<(u64, ActorContext)>,
}

/// Creates empty tables and a topic, builds the parts, and starts their actors.
pub(crate) async fn open_parts(resources: &Resources) -> Result<Arc<Parts>, ShopError> {
    let (parts, inputs) = set_up(resources).await?;
    start_actors(&parts, inputs, resources);
    Ok(Arc::new(parts))
}

/// Prepares the engines and builds the parts. If that fails, no topic is left behind.
async fn set_up(resources: &Resources) -> Result<(Parts, ActorInputs), ShopError> {
    let inspector = Arc::new(Inspector::new(resources.engines.run_database.clone()));
    create_tables(resources, &inspector).await.map_err(unavailable)?;

    let (sender, entries) = mpsc::channel(QUEUE_MAX);
    let recorder = Recorder::open_ended(sender);
    let progress = Arc::<Progress>::default();
    let arrivals = Arc::new(Notify::new());
    let topic = resources
        .open_topic(arrivals.clone())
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
    let lock_waits = LockWaitSampler::new(names.len());
    let mut contexts = match connect(resources, &names, &network, &recorder, &lock_waits).await {
        Ok(contexts) => contexts.into_iter(),
        Err(error) => {
            remove_topic(&*topic).await;
            return Err(unavailable(error));
        }
    };
    let relay = contexts.next();
    let consumers = (0..CONSUMERS_MAX).zip(contexts.by_ref()).collect();

    let wiring = wire(resources, inspector, progress, network, &recorder);
    let pool = Pool::new(contexts.collect());
    let parts = assemble(wiring, pool, resources.engines.locks.is_some());
    if let Err(error) = parts.inventory.add_first_products().await {
        remove_topic(&*topic).await;
        return Err(error);
    }
    Ok((parts, ActorInputs { recorder, entries, lock_waits, relay, consumers }))
}

async fn create_tables(resources: &Resources, inspector: &Inspector) -> Result<(), BackendError> {
    for statement in schema::drop_all() {
        inspector.run(query(statement, [])).await?;
    }
    resources.engines.run_database.set_up(&schema::layout()).await?;
    let is_postgres = resources.engine_names.store == "postgres";
    for statement in schema::create(is_postgres) {
        inspector.run(query(statement, [])).await?;
    }
    Ok(())
}

/// The name behind each connection, in the order of their numbers.
fn actor_names() -> Vec<Text> {
    let consumers = (0..CONSUMERS_MAX).map(actors::consumer);
    let services = (1..=SERVICE_CONNECTIONS).map(|number| format_smolstr!("service-{number}"));
    ["audit".into(), "relay".into()].into_iter().chain(consumers).chain(services).collect()
}

/// Opens the connections of the relay, the consumers and the order service, in that order. The inspector has its own.
async fn connect(
    resources: &Resources,
    names: &[Text],
    broker: &Arc<ShopNetwork>,
    recorder: &Recorder,
    lock_waits: &LockWaitSampler,
) -> Result<Vec<ActorContext>, BackendError> {
    let settings = StandingSettings {
        engines: resources.engine_names.clone(),
        database: resources.engines.run_database.clone(),
        broker: broker.clone(),
        locks: resources.engines.locks.clone(),
        partitions: PARTITIONS,
        lease_ms: resources.lease_ms,
    };
    settings.connect(names, INSPECTOR + 1, recorder, lock_waits).await
}

/// Creates the state that all parts share.
fn wire(
    resources: &Resources,
    inspector: Arc<Inspector>,
    progress: Arc<Progress>,
    network: Arc<ShopNetwork>,
    recorder: &Recorder,
) -> Wiring {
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
    Wiring { shared, observer, results, breakpoints: Arc::default(), network }
}

/// Builds the parts. Each may use only those before it.
fn assemble(wiring: Wiring, pool: Pool, has_lock_service: bool) -> Parts {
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
    let switcher = Switcher::new(&wiring, consumers.clone(), audit.clone(), random_faults.clone());
    Parts {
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
        switcher,
    }
}

fn start_actors(parts: &Parts, inputs: ActorInputs, resources: &Resources) {
    let Wiring { shared, observer, network, .. } = &parts.wiring;
    let tasks = &shared.tasks;
    tasks.spawn(observer.clone().read(inputs.entries));
    let run_database = resources.engines.run_database.clone();
    tasks.spawn(watch_locks(run_database, inputs.lock_waits, actor_names(), inputs.recorder));
    let topic = network.topic.clone();
    tasks.spawn(async move { topic.drive().await });
    tasks.spawn(network.clone().resolve_doubts());
    tasks.spawn(network.clone().requeue_overtaken());
    if let Some(ctx) = inputs.relay {
        tasks.spawn(relay(parts).run(ctx));
    }
    for (number, ctx) in inputs.consumers {
        tasks.spawn(parts.consumers.clone().consume(ctx, number));
    }
    tasks.spawn(parts.audit.clone().run(resources.tempo.clone()));
    tasks.spawn(parts.triggers.held_orders().clone().release_abandoned());
    tasks.spawn(parts.consumers.clone().keep_pruning());
    tasks.spawn(parts.background.clone().run());
    tasks.spawn(parts.random_faults.clone().run(resources.tempo.clone()));
}

fn relay(parts: &Parts) -> Relay {
    let Shared { switches, progress, health, .. } = parts.wiring.shared.clone();
    let audit = parts.audit.clone();
    let measured_orders_per_s = Box::new(move || audit.findings().orders_per_s);
    Relay {
        pace: Pace { outbox: parts.outbox.clone(), switches, progress, measured_orders_per_s },
        broker: parts.wiring.network.clone(),
        points: Box::new(RelayFaults::new(&parts.wiring)),
        health,
    }
}

/// Records which statements wait for a lock, and reconnects after an outage.
async fn watch_locks(
    run_database: Arc<dyn RunDatabase>,
    lock_waits: LockWaitSampler,
    names: Vec<Text>,
    recorder: Recorder,
) {
    loop {
        if let Ok(Some(watch)) = run_database.watch().await {
            let _ = lock_waits.watch(&names, watch, &recorder).await;
        }
        sleep(RECONNECT_EVERY).await;
    }
}
