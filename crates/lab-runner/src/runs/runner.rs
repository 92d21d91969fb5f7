//! Executes one run from its spec to its verdict.

pub(crate) mod header;
mod messages;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::journal::event::{Event, SOURCE_BYTES, Text};
use model::journal::source::SourceId;
use model::spec::Spec;
use model::spec::dice::NamedRng;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::Error;
use crate::backends::broker::Broker;
use crate::backends::locks::LockService;
use crate::backends::outages::Outages;
use crate::backends::provider::{self, Account};
use crate::backends::store::{
    BackendError, ChangeCapture, Contents, Layout, LockWatch, RunDatabase, Session, Table,
};
use crate::content::scenarios::order_placed::{NUMBERS_AGAIN, SLOT_LATE};
use crate::content::scenarios::{self, Actor, Role, Scenario};
use crate::context::{
    ACKNOWLEDGED_SETTING, ActorContext, ActorSetup, CausalOrder, INBOX_TABLE, LEASE_TABLE, OUTBOX_TABLE,
    OUTBOX_WITH_XID_TABLE, Replies, Requests, Source,
};
use crate::journal::recorder::{Draft, Recorder};
use crate::schedule::chooser::Chooser;
use crate::schedule::listener::ControlReceiver;
use crate::schedule::live::{Crashes, Loads, LockWaitSampler, OutageClock, Work};
use crate::schedule::quiet::IdleDetector;
use crate::schedule::scheduler::{GONE, Plan, Scheduler};
use crate::schedule::turn::Turn;
use crate::strategies::{self, Play, RelayResource, Strategy};
pub(crate) use messages::broker_settings;
use messages::{dead_letter, network};

/// The lease table's description in the journal.
const LOCKS: &str = "lease table, in the run's own database; its clock is the run time";
/// The longest that a run may take.
const RUN_MAX: Duration = Duration::from_secs(15 * 60);
/// The longest that a manual run may take: people stop to talk.
pub(crate) const MANUAL_MAX: Duration = Duration::from_secs(60 * 60);
/// How long a backend may take to remove a run's database.
const TEAR_DOWN_MAX: Duration = Duration::from_secs(10);
/// The most sales, and the most records of other tables, in one final-read entry. The feed sends each entry whole.
const PAGE: usize = 500;
/// The most messages that may wait for the scheduler: each actor sends one and waits for its reply.
const MESSAGES_MAX: usize = 128;

/// A run that has its backends and is ready to begin.
pub(crate) struct Run {
    /// The run's spec.
    pub spec: Arc<Spec>,
    /// The run's own database.
    pub run_database: Arc<dyn RunDatabase>,
    /// The lock service that the run's leases come from; without one they are a table of its database.
    pub locks: Option<Arc<dyn LockService>>,
    /// The run's own broker.
    pub broker: Arc<dyn Broker>,
    /// The run's account at the payment provider, where charges are calls.
    pub account: Option<Account>,
    /// Records the run's entries.
    pub recorder: Recorder,
    /// Ends the run early.
    pub cancel: CancellationToken,
    /// The user's controls; taken by the scheduler.
    pub listener: Option<ControlReceiver>,
}

impl Run {
    /// Executes the run. Whatever happens, its last entry is the verdict. Returns true if it finished; if it was
    /// interrupted, its journal says why.
    ///
    /// # Errors
    /// When not even the last entries could be written.
    pub(crate) async fn execute(mut self, why_cancelled: impl Fn() -> &'static str) -> Result<bool, Error> {
        let listener = self.listener.take();
        let most = time_limit(&self.spec);
        let played = tokio::select! {
            played = self.play(listener) => played,
            frozen = self.run_database.until_frozen() => Err(Error::new(frozen.into_sentence())),
            () = self.cancel.cancelled() => Err(Error::new(why_cancelled())),
            () = tokio::time::sleep(most) => {
                Err(Error::new(format!("the run exceeded its time limit of {} s", most.as_secs())))
            }
        };
        // Remove the run's database before anything else can fail, however the run ended.
        match tokio::time::timeout(TEAR_DOWN_MAX, self.tear_down()).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::warn!(%error, "a run's database was not removed"),
            Err(_) => tracing::warn!("a run's database was not removed: its engine does not answer"),
        }
        let finished = played.is_ok();
        let at_us = match played {
            Ok(at_us) => at_us,
            Err(error) => {
                if let (0, Some(header)) = (self.recorder.last_seq(), header::of_unstarted(&self.spec)) {
                    self.recorder.write(Draft::of_run(0, header)).await?;
                }
                self.recorder
                    .write(Draft::of_run(0, Event::Interrupted { reason: error.to_string() }))
                    .await?;
                0
            }
        };
        self.recorder.close(at_us).await?;
        Ok(finished)
    }

    async fn tear_down(&self) -> Result<(), BackendError> {
        // One service that does not respond must not prevent the cleanup of the others.
        let broker = self.broker.tear_down().await;
        let locks = match &self.locks {
            Some(locks) => locks.tear_down().await,
            None => Ok(()),
        };
        let account = match &self.account {
            Some(account) => account.close().await,
            None => Ok(()),
        };
        self.run_database.tear_down().await.and(account).and(locks).and(broker)
    }

    async fn play(&self, listener: Option<ControlReceiver>) -> Result<u64, Error> {
        let scenario = scenarios::find(&self.spec.scenario).ok_or_else(|| Error::new("no such scenario"))?;
        let strategy = strategies::find(&self.spec.scenario, &self.spec.strategy)
            .ok_or_else(|| Error::new("no such strategy"))?;
        let actors = actors_of(scenario, strategy, &self.spec);
        let rows = (scenario.rows)(&self.spec);
        let layout = Layout {
            rows: if strategy.has_unit_rows() { scenarios::stock::unit_rows(&rows) } else { rows },
            never_below_zero: strategy.about.never_below_zero,
            numbers_again: strategy.about.by_number && self.spec.setting(NUMBERS_AGAIN) == 1,
            tables: tables(scenario, strategy, self.locks.is_none()),
            logged: logged(&self.spec, strategy),
        };
        self.set_up(strategy, &layout).await?;
        let at_us = self.run_actors(scenario, strategy, &actors, listener).await?;
        self.read_provider(at_us).await?;
        self.final_read(&layout, at_us).await?;
        Ok(at_us)
    }

    async fn set_up(&self, strategy: &Strategy, layout: &Layout) -> Result<(), Error> {
        let mut ran = self.run_database.set_up(layout).await?;
        let mut engines = BTreeMap::from([("store".to_owned(), self.run_database.version())]);
        if strategy.takes_messages() {
            engines.insert("broker".to_owned(), self.broker.version());
        }
        if let Some(locks) = &self.locks {
            engines.insert("locks".to_owned(), locks.version());
        } else if layout.tables.contains(&&LEASE_TABLE) {
            engines.insert("locks".to_owned(), LOCKS.to_owned());
        }
        if self.account.is_some() {
            engines.insert("provider".to_owned(), provider::NAME.to_owned());
        }
        let header = header::of(&self.spec, engines, self.run_database.remarks());
        let header = header.ok_or_else(|| Error::new("no such scenario"))?;
        let raw = BTreeMap::from([
            (SOURCE_BYTES.to_owned(), strategy.source.len().to_string()),
            (SourceId::KEY.to_owned(), SourceId::of(strategy.source).to_string()),
        ]);
        self.recorder.write(Draft { raw, ..Draft::of_run(0, header) }).await?;
        let Contents { rows, sql, .. } = self.run_database.contents(layout).await?;
        ran.extend(sql);
        let draft = Draft { sql: ran, ..Draft::of_run(0, Event::Setup { rows }) };
        self.recorder.write(draft).await.map(drop)
    }

    /// Runs the actors. Returns the run time at the end.
    async fn run_actors(
        &self,
        scenario: &Scenario,
        strategy: &'static Strategy,
        actors: &[Actor],
        mut listener: Option<ControlReceiver>,
    ) -> Result<u64, Error> {
        let chooser = Chooser::of(&self.spec.schedule, NamedRng::new(self.spec.seed));
        let (to_scheduler, inbox) = mpsc::channel(MESSAGES_MAX);
        let outages = Arc::new(Outages::new(&self.spec, self.run_database.cable(), self.locks.clone()));
        let (flights, quiet) = (LockWaitSampler::new(actors.len()), IdleDetector::new(actors.len()));
        let names: Vec<Text> = actors.iter().map(|actor| actor.name.clone()).collect();
        let doomed = Crashes::new(&names);
        let shared_setup = self.shared_setup(strategy, &outages, &doomed);
        let manual = if chooser.is_none() { listener.take() } else { None };
        let (recorder, broker) = (self.recorder.clone(), self.broker.clone());
        let loads = Loads::new(
            actors.iter().filter(|actor| work(actor, strategy).is_some()).map(|actor| &actor.name),
        );
        let mut clock =
            OutageClock::new(&self.spec, outages.clone(), doomed, loads.clone(), recorder, broker, manual);
        let sessions = self.connect(&names).await?;
        // All actors are connected before any outage begins.
        if chooser.is_none() {
            self.recorder.clock().go_at(self.spec.pace, self.spec.pace);
            clock.begin().await?;
        }
        let mut tasks = JoinSet::new();
        for (number, (actor, session)) in actors.iter().zip(sessions).enumerate() {
            let turn = match chooser {
                Some(_) => Turn::Scheduled { actor: number, scheduler: to_scheduler.clone() },
                None => Turn::Live {
                    actor: number,
                    recorder: self.recorder.clone(),
                    flights: flights.clone(),
                    pace: self.spec.pace,
                    quiet: quiet.clone(),
                    duty: work(actor, strategy)
                        .and_then(|work| loads.duty(&actor.name, work, self.recorder.clock())),
                },
            };
            let ctx =
                ActorContext::new(&actor.name, session, turn, ActorSetup { number, ..shared_setup.clone() });
            let ctx = ctx.with_source_file(strategy.source_path);
            let strategy = match actor.role {
                Role::Outsider(_) => strategies::outsider(strategy)
                    .ok_or_else(|| Error::new("this strategy has no unprotected writer"))?,
                _ => strategy,
            };
            tasks.spawn((scenario.live)(ctx, strategy, actor.clone()));
        }
        drop(to_scheduler);
        let watch = self.run_database.watch().await?;
        let Some(chooser) = chooser else {
            tokio::select! {
                joined = self.join_watched(&mut tasks, &flights, &names, watch) => joined?,
                failed = clock.run() => failed?,
            }
            clock.end().await?;
            return Ok(self.recorder.elapsed_us());
        };
        let listener = listener.ok_or_else(|| Error::new("the run's scheduler was started twice"))?;
        let recorder = self.recorder.clone();
        let plan = Plan { spec: self.spec.clone(), chooser, outages };
        let scheduler = Scheduler::new(&names, inbox, watch, recorder, listener, plan)
            .with_network(shared_setup.network.clone());
        let scheduler =
            if scenario.has_messages() { scheduler.with_in_flight(self.broker.clone()) } else { scheduler };
        run_scheduler(&mut tasks, scheduler).await
    }

    /// Returns the context that all actors share, with the first actor's number.
    fn shared_setup(&self, strategy: &Strategy, outages: &Arc<Outages>, doomed: &Crashes) -> ActorSetup {
        ActorSetup {
            number: 0,
            spec: self.spec.clone(),
            run_database: self.run_database.clone(),
            network: Arc::new(network(&self.spec, strategy, self.broker.clone(), outages.clone())),
            outages: outages.clone(),
            doomed: doomed.clone(),
            locks: self.locks.clone(),
            account: self.account.clone(),
            source: strategy.about.fetches.then(Source::default),
            told: CausalOrder::default(),
            replies: Replies::default(),
            requests: Requests::default(),
            takes_messages: strategy.takes_messages(),
            acks_first: self.spec.setting(ACKNOWLEDGED_SETTING) == 1 && strategy.may_ack_first(),
        }
    }

    /// Opens a session for each actor.
    async fn connect(&self, names: &[Text]) -> Result<Vec<Box<dyn Session>>, Error> {
        let mut sessions = Vec::with_capacity(names.len());
        for (number, name) in names.iter().enumerate() {
            sessions.push(self.run_database.session(number, name).await?);
        }
        Ok(sessions)
    }

    /// Waits for the actors of a live run, and records their lock waits meanwhile.
    async fn join_watched(
        &self,
        tasks: &mut JoinSet<Result<(), Error>>,
        flights: &LockWaitSampler,
        names: &[Text],
        watch: Option<Box<dyn LockWatch>>,
    ) -> Result<(), Error> {
        let Some(watch) = watch else { return join(tasks).await };
        tokio::select! {
            joined = join(tasks) => joined,
            failed = flights.watch(names, watch, &self.recorder) => failed,
        }
    }

    /// Reads the provider's ledger through its public API.
    async fn read_provider(&self, at_us: u64) -> Result<(), Error> {
        let Some(account) = &self.account else { return Ok(()) };
        let (request, records) = account.ledger().await?;
        let event = Event::ServiceRead { request, records };
        self.recorder.write(Draft::of_run(at_us, event)).await.map(drop)
    }

    async fn final_read(&self, layout: &Layout, at_us: u64) -> Result<(), Error> {
        let sentence = |error: BackendError| Error::new(error.into_sentence());
        self.broker.settled().await.map_err(sentence)?;
        let raw = messages::close_deliveries(&self.spec, &*self.broker, &self.recorder, at_us).await?;
        let Contents { rows, sales, mut records, sql } = self.run_database.contents(layout).await?;
        records.extend(self.broker.dead_letters().await.map_err(sentence)?.iter().map(dead_letter));
        let pages = sales.len().max(records.len()).div_ceil(PAGE).max(1);
        let (mut rows, mut sales, mut records) = (rows, sales.chunks(PAGE), records.chunks(PAGE));
        for page in 1..=pages {
            let event = Event::FinalRead {
                rows: std::mem::take(&mut rows),
                sales: sales.next().unwrap_or_default().to_vec(),
                records: records.next().unwrap_or_default().to_vec(),
                more: page < pages,
            };
            self.recorder
                .write(Draft { sql: sql.clone(), raw: raw.clone(), ..Draft::of_run(at_us, event) })
                .await?;
        }
        Ok(())
    }
}

/// Returns the longest that a run of this spec may take.
pub(super) fn time_limit(spec: &Spec) -> Duration {
    if spec.schedule.is_manual() { MANUAL_MAX } else { RUN_MAX }
}

/// Returns the scenario's tables, plus the lease table if the strategy takes leases, and an inbox if it executes
/// commands.
fn tables(scenario: &Scenario, strategy: &Strategy, has_lease_table: bool) -> Vec<&'static Table> {
    let leases = (strategy.about.leases && has_lease_table).then_some(&LEASE_TABLE);
    let inbox = strategy.keeps_inbox().then_some(&INBOX_TABLE);
    let has_xid = |table: &Table| strategy.about.by_transaction && *table == OUTBOX_TABLE;
    let own =
        scenario.tables.iter().map(|&table| if has_xid(table) { &OUTBOX_WITH_XID_TABLE } else { table });
    own.chain(leases).chain(inbox).collect()
}

/// Returns the changes to read from the database's log: the outbox, if the strategy has a replication slot.
fn logged(spec: &Spec, strategy: &Strategy) -> Option<ChangeCapture> {
    let has_slot = spec.setting(SLOT_LATE) == 0;
    (strategy.beside() == RelayResource::Slot).then_some(ChangeCapture { table: &OUTBOX_TABLE, has_slot })
}

/// Returns the run's actors. It has a relay only if the strategy uses one, a consumer only if it takes messages, a
/// forwarder only with partitions, a supervisor only with a saga log, and an administrator only with a replication
/// slot.
pub(crate) fn actors_of(scenario: &Scenario, strategy: &Strategy, spec: &Spec) -> Vec<Actor> {
    let mut actors = (scenario.actors)(spec);
    let waits_on_relays = |actor: &Actor| matches!(actor.role, Role::Relay | Role::Person);
    let consumes = |actor: &Actor| matches!(actor.role, Role::Consumer(_));
    actors.retain(|actor| strategy.leaves_to_relay(spec) || !waits_on_relays(actor));
    actors.retain(|actor| strategy.takes_messages() || !consumes(actor));
    actors.retain(|actor| strategy.about.by_key || actor.role != Role::Forwarder);
    actors.retain(|actor| strategy.recovers() || actor.role != Role::Supervisor);
    let has_slot = strategy.beside() == RelayResource::Slot;
    actors.retain(|actor| has_slot || actor.role != Role::Administrator);
    actors
}

/// Returns the work before which an actor rests when the user lowers its load. There is none where resting would be a
/// fault: for a relay whose lease would expire, and for a service whose customer waits.
fn work(actor: &Actor, strategy: &Strategy) -> Option<Work> {
    match actor.role {
        Role::Buyer(_) | Role::Teller(_) | Role::Coordinator(_) | Role::Customer(_) => Some(Work::Operation),
        Role::Service(_) if !matches!(strategy.play, Play::Serve { .. }) => Some(Work::Operation),
        Role::Publisher => Some(Work::Publication),
        Role::Relay if !strategy.about.leases && !strategy.about.claims => Some(Work::Publication),
        Role::Consumer(_) | Role::Forwarder => Some(Work::Delivery),
        _ => None,
    }
}

/// Runs the scheduler until all actors are done.
async fn run_scheduler(tasks: &mut JoinSet<Result<(), Error>>, scheduler: Scheduler) -> Result<u64, Error> {
    // If an actor fails, the scheduler would wait for it forever, and the other way round.
    match tokio::try_join!(join(tasks), scheduler.run()) {
        Ok((_, at_us)) => Ok(at_us),
        Err(error) if error == Error::new(GONE) => Err(join(tasks).await.err().unwrap_or(error)),
        Err(error) => Err(error),
    }
}

async fn join(tasks: &mut JoinSet<Result<(), Error>>) -> Result<(), Error> {
    while let Some(ended) = tasks.join_next().await {
        ended.map_err(|error| Error::new(format!("an actor's task failed: {error}")))??;
    }
    Ok(())
}

impl From<BackendError> for Error {
    fn from(error: BackendError) -> Self {
        Self::new(error.to_string())
    }
}
