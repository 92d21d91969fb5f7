//! Measures how fast services fill an outbox on PostgreSQL, how fast relays drain it, and the delay between the two.
//!
//! The run is live, and every step is recorded with its SQL. `against-queues.sh` compares it with other queues.
//!
//! - `drain STRATEGY ROWS [SENT]`: drains ROWS pending rows that follow SENT old ones, and prints rows per second.
//!   Competing relays run as a pair.
//! - `drain STRATEGY soon RATE`: commits RATE rows a second, and prints p50 and p99 from commit to publish, in
//!   milliseconds.
//! - `drain STRATEGY fill EACH`: eight services each change their orders EACH times, with an outbox row for each
//!   change, and it prints changes per second.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lab_runner::backends::broker::embedded::Embedded;
use lab_runner::backends::broker::network::{FaultRates, Network};
use lab_runner::backends::broker::{BrokerSettings, LEASE_US, Topology};
use lab_runner::backends::outages::Outages;
use lab_runner::backends::store::postgres::{Database, PostgresRunDatabase, Reserved};
use lab_runner::backends::store::{ChangeCapture, Layout, RunDatabase};
use lab_runner::content::scenarios;
use lab_runner::context::{ActorContext, ActorSetup, CausalOrder, Replies, Requests};
use lab_runner::journal::recorder::{Entries, QUEUE_MAX, Recorder, queue};
use lab_runner::schedule::live::{Crashes, LockWaitSampler};
use lab_runner::schedule::quiet::IdleDetector;
use lab_runner::schedule::turn::Turn;
use lab_runner::strategies::{self, Place, Play, Relay, RelayResource};
use model::journal::event::{Event, Message, Text, Value};
use model::spec::Spec;
use model::spec::dice::NamedRng;
use sqlx::{AssertSqlSafe, Connection, PgConnection};

/// The number of rows that a relay reads at once, and marks together.
const BATCH: u64 = 500;
/// The strategy whose relays do not block each other; it runs with two.
const COMPETING: &str = "outbox-competing";
/// How long entries gather before they are read.
const GATHER: Duration = Duration::from_millis(1);
/// The number of services that fill an outbox.
const SERVICES: usize = 8;
/// The number of orders that each service changes in turn.
const ORDERS_EACH: u64 = 100;
/// The duration of the latency measurement.
const LATENCY_DURATION: Duration = Duration::from_secs(10);

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Failure = Box<dyn std::error::Error + Send + Sync>;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|argument| argument != "--bench").collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let url = std::env::var("INTERLEAVE_TEST_POSTGRES")?;
    match words[..] {
        [strategy, "soon", rate] => latency(&url, strategy, rate.parse()?).await,
        [strategy, "fill", each] => fill(&url, strategy, each.parse()?).await,
        [strategy, rows] => drain(&url, strategy, rows.parse()?, 0).await,
        [strategy, rows, sent] => drain(&url, strategy, rows.parse()?, sent.parse()?).await,
        // A plain `cargo bench` runs only the benchmarks that need no server.
        [] => {
            println!("nothing to do: see crates/lab-runner/benches/against-queues.sh");
            Ok(())
        }
        _ => {
            Err("usage: drain STRATEGY ROWS [SENT] | drain STRATEGY soon RATE | drain STRATEGY fill EACH"
                .into())
        }
    }
}

/// A run with only an outbox and its relays.
struct OutboxRun {
    run_database: Arc<PostgresRunDatabase>,
    /// A connection to the run's tables.
    connection: PgConnection,
    relay: Relay,
    place: Place,
    /// The number of relays.
    relays: usize,
    network: Arc<Network>,
    outages: Arc<Outages>,
    spec: Arc<Spec>,
}

impl OutboxRun {
    async fn open(url: &str, strategy: &str, batch: u64) -> Result<Self, Failure> {
        let scenario = scenarios::find("order-placed").ok_or("no such scenario")?;
        let played = strategies::find("order-placed", strategy).ok_or("no such strategy")?;
        let Play::Place { relay: Some(relay), beside, place } = &played.play else {
            return Err(format!("{strategy} has no relay").into());
        };
        let asked = serde_json::json!({
            "lab": "outbox", "scenario": "order-placed", "strategy": strategy, "pace": "instant",
            "engine": { "store": "postgres" }, "schedule": { "kind": "live" },
            "workload": { "relay_batch": batch, "mark_together": 1 },
        });
        let spec = Spec::read(&asked, &lab_runner::content::catalog::catalog(Default::default()))?;
        let database = Database::reach(url).await?;
        let connections = database.reserve(SERVICES as u64 + 2).await.ok_or("too few connections")?;
        let reads_log = *beside == RelayResource::Slot;
        let slot = if reads_log { database.reserve_slot().await } else { None };
        let id = format!("drain{}", std::process::id());
        let run_database =
            PostgresRunDatabase::open(&database, &id, Reserved { connections, slot }, false).await?;
        let logged = reads_log.then_some(ChangeCapture { table: outbox(scenario)?, has_slot: true });
        run_database
            .set_up(&Layout { tables: scenario.tables.to_vec(), logged, ..Layout::default() })
            .await?;
        let name = format!("interleave_run_{id}");
        let address = match url.rsplit_once('/') {
            Some((server, _)) if reads_log => format!("{server}/{name}"),
            _ => url.to_owned(),
        };
        let mut connection = PgConnection::connect(&address).await?;
        execute(&mut connection, &format!("set search_path to {name}")).await?;
        let outages = Arc::new(Outages::new(&spec, None, None));
        Ok(Self {
            run_database: Arc::new(run_database),
            connection,
            relay: *relay,
            place: *place,
            relays: if strategy == COMPETING { 2 } else { 1 },
            network: network(&outages),
            outages,
            spec: Arc::new(spec),
        })
    }

    /// Creates a relay's context. Actors that are numbered after the relays in `quiet` may still add to the outbox.
    async fn ctx(
        &self,
        number: usize,
        recorder: &Recorder,
        quiet: &IdleDetector,
    ) -> Result<ActorContext, Failure> {
        let setup = ActorSetup {
            number,
            spec: self.spec.clone(),
            run_database: self.run_database.clone(),
            network: self.network.clone(),
            outages: self.outages.clone(),
            doomed: Crashes::new(&[]),
            locks: None,
            account: None,
            source: None,
            told: CausalOrder::default(),
            replies: Replies::default(),
            requests: Requests::default(),
            takes_messages: false,
            acks_first: false,
        };
        let turn = Turn::Live {
            duty: None,
            actor: number,
            recorder: recorder.clone(),
            flights: LockWaitSampler::new(self.relays.max(number + 1)),
            pace: self.spec.pace,
            quiet: quiet.clone(),
        };
        let name = format!("relay-{}", number + 1);
        Ok(ActorContext::new(&name, self.run_database.session(number, &name).await?, turn, setup))
    }

    /// Runs the relays until no actor can add to the outbox.
    async fn empty(&self, recorder: &Recorder, quiet: &IdleDetector) -> Result<(), Failure> {
        let mut relaying = Vec::new();
        for number in 0..self.relays {
            let (mut ctx, relay, quiet) =
                (self.ctx(number, recorder, quiet).await?, self.relay, quiet.clone());
            relaying.push(tokio::spawn(async move {
                relay(&mut ctx).await.map_err(|halt| format!("{halt:?}"))?;
                quiet.finish(number);
                quiet.changed();
                Ok::<(), String>(())
            }));
        }
        for relay in relaying {
            relay.await??;
        }
        Ok(())
    }

    async fn close(self) -> Result<(), Failure> {
        self.connection.close().await?;
        Ok(self.run_database.tear_down().await?)
    }
}

fn network(outages: &Arc<Outages>) -> Arc<Network> {
    let topology = Topology::Partitioned { partitions: 1, consumers: 1, second_hop: false };
    let terms = BrokerSettings {
        topology,
        lease_us: LEASE_US,
        rebalances: false,
        attempts_max: 0,
        window_us: None,
        together_max: 1,
        joins_us: None,
    };
    let broker = Arc::new(Embedded::new(terms));
    Arc::new(Network::new(broker, topology, FaultRates::default(), outages.clone(), NamedRng::new(1), 1))
}

fn outbox(scenario: &scenarios::Scenario) -> Result<&'static lab_runner::backends::store::Table, Failure> {
    let found = scenario.tables.iter().find(|table| table.name == model::spec::names::OUTBOX);
    Ok(found.ok_or("no outbox")?)
}

async fn execute(connection: &mut PgConnection, text: &str) -> Result<(), Failure> {
    sqlx::raw_sql(AssertSqlSafe(text.to_owned())).execute(connection).await?;
    Ok(())
}

const COLUMNS: &str = "outbox (id, key, revision, status, state, claimed_by, until_us)";

async fn drain(url: &str, strategy: &str, rows: u64, sent: u64) -> Result<(), Failure> {
    let mut run = OutboxRun::open(url, strategy, BATCH).await?;
    let fill = format!(
        "insert into {COLUMNS} select 'old-' || g || '.placed', 'old-' || g, 1, 'placed', 'sent', '', 0 \
         from generate_series(1, {sent}) g"
    );
    execute(&mut run.connection, &fill).await?;
    // Each order has its own transaction, as when services place them.
    let fill = format!(
        "do $$ begin for g in 1..{rows} loop insert into {COLUMNS} \
         values ('order-' || g || '.placed', 'order-' || g, 1, 'placed', 'waits', '', 0); commit; end loop; end $$"
    );
    execute(&mut run.connection, &fill).await?;
    execute(&mut run.connection, "vacuum analyze outbox").await?;
    let (sender, receiver) = queue();
    let collector = tokio::spawn(publications(receiver));
    let recorder = Recorder::new(sender, true);
    let began = Instant::now();
    run.empty(&recorder, &IdleDetector::new(run.relays)).await?;
    let took = began.elapsed();
    drop(recorder);
    let published = collector.await?;
    if published.len() as u64 != rows {
        return Err(format!("{} of {rows} rows were published", published.len()).into());
    }
    println!("{:.0}", rows as f64 / took.as_secs_f64());
    run.close().await
}

/// Measures services that each change their own orders, so that none waits for a row, as in the baseline.
async fn fill(url: &str, strategy: &str, each: u64) -> Result<(), Failure> {
    let mut run = OutboxRun::open(url, strategy, BATCH).await?;
    let orders = SERVICES as u64 * ORDERS_EACH;
    let rows = format!(
        "insert into orders (id, status, revision, event, previous_event) \
         select 'order-' || g, 'placed', 1, 'order-' || g || '.placed', '' from generate_series(1, {orders}) g"
    );
    execute(&mut run.connection, &rows).await?;
    execute(&mut run.connection, "vacuum analyze orders").await?;
    let (sender, receiver) = queue();
    let collector = tokio::spawn(publications(receiver));
    let (recorder, quiet) = (Recorder::new(sender, true), IdleDetector::new(SERVICES));
    let mut contexts = Vec::new();
    for number in 0..SERVICES {
        contexts.push(run.ctx(number, &recorder, &quiet).await?);
    }
    let began = Instant::now();
    let place = run.place;
    let services = contexts.into_iter().zip(0..).map(|(mut ctx, service): (ActorContext, u64)| {
        tokio::spawn(async move {
            for number in 0..each {
                let change = change(service * ORDERS_EACH + number % ORDERS_EACH + 1, number);
                place(&mut ctx, &change).await.map_err(|halt| format!("{halt:?}"))?;
            }
            Ok::<(), String>(())
        })
    });
    for service in services.collect::<Vec<_>>() {
        service.await??;
    }
    println!("{:.0}", SERVICES as f64 * each as f64 / began.elapsed().as_secs_f64());
    drop(recorder);
    collector.await?;
    run.close().await
}

/// Returns the event of one change of an order.
fn change(order: u64, number: u64) -> Message {
    let body = [("status".into(), Value::Text("changed".into()))].into_iter().collect();
    Message {
        id: format!("order-{order}.changed-{number}").into(),
        key: format!("order-{order}").into(),
        version: 0,
        body,
    }
}

async fn latency(url: &str, strategy: &str, rate: u32) -> Result<(), Failure> {
    let mut run = OutboxRun::open(url, strategy, BATCH).await?;
    let (sender, receiver) = queue();
    let collector = tokio::spawn(publications(receiver));
    let (recorder, quiet) = (Recorder::new(sender, true), IdleDetector::new(2));
    let mut ctx = run.ctx(0, &recorder, &quiet).await?;
    let relay = run.relay;
    let relaying = tokio::spawn(async move { relay(&mut ctx).await.map_err(|halt| format!("{halt:?}")) });
    let committed = commit_at(&mut run.connection, &recorder, rate).await?;
    quiet.finish(1);
    quiet.changed();
    relaying.await??;
    drop(recorder);
    let published = collector.await?;
    let mut waits: Vec<f64> = Vec::new();
    for (id, at_us) in &committed {
        let published_us = published.get(id.as_str()).ok_or("an order was never published")?;
        waits.push(published_us.saturating_sub(*at_us) as f64 / 1e3);
    }
    waits.sort_by(f64::total_cmp);
    let percentile =
        |percentile: f64| waits.get((waits.len() as f64 * percentile) as usize).copied().unwrap_or_default();
    println!("{:.2} {:.2}", percentile(0.50), percentile(0.99));
    run.close().await
}

/// Commits orders at this rate, on a fixed timetable that ignores delays. Returns the time of each commit.
async fn commit_at(
    connection: &mut PgConnection,
    recorder: &Recorder,
    rate: u32,
) -> Result<Vec<(String, u64)>, Failure> {
    let insert = format!(
        "with put as (insert into {COLUMNS} values ($1, $1, 1, 'placed', 'waits', '', 0)) \
         select pg_notify(current_schema() || '.outbox', '')"
    );
    let mut committed = Vec::new();
    let (began, every) = (Instant::now(), Duration::from_secs(1) / rate);
    let mut number = 0;
    while began.elapsed() < LATENCY_DURATION {
        number += 1;
        tokio::time::sleep_until((began + every * number).into()).await;
        let id = format!("order-{number}.placed");
        sqlx::query(AssertSqlSafe(insert.clone())).bind(&id).execute(&mut *connection).await?;
        committed.push((id, recorder.elapsed_us()));
    }
    let reached = f64::from(number) / began.elapsed().as_secs_f64();
    if reached < f64::from(rate) * 0.95 {
        return Err(format!("only {reached:.0} of {rate} orders a second were placed").into());
    }
    Ok(committed)
}

/// Returns the time of each event's first publish, from the entries.
async fn publications(mut entries: Entries) -> HashMap<Text, u64> {
    let mut published = HashMap::new();
    let mut taken = Vec::new();
    while entries.take(&mut taken, QUEUE_MAX).await > 0 {
        for entry in taken.drain(..) {
            if let Event::Published { message, .. } = entry.event {
                published.entry(message.id).or_insert(entry.at_us);
            }
        }
        // Let entries gather, as a server's journal does, so that the reader does not wake for each.
        tokio::time::sleep(GATHER).await;
    }
    published
}
