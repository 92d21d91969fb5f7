//! Sets up the contexts of a standing shop, and adds steps for actors that bring their own SQL and outlive any failure.

use std::sync::Arc;
use std::time::Duration;

use model::journal::event::{CutOff, Event, OutageTarget, Text};
use model::spec::dice::NamedRng;
use model::spec::retry::Retry;
use model::spec::schedule::Schedule;
use model::spec::{Engines, Pace, Spec};

use super::{
    ActorContext, ActorSetup, CausalOrder, Halt, LEASE_SETTING, MARK_TOGETHER_SETTING, Replies, Requests,
    Tools,
};
use crate::backends::broker::network::{FaultRates, Network};
use crate::backends::broker::{Broker, Topology};
use crate::backends::locks::LockService;
use crate::backends::outages::{Outages, SupportedFaults};
use crate::backends::store::{BackendError, Custom, RunDatabase, Statement, StatementResult};
use crate::journal::recorder::{Draft, Recorder};
use crate::schedule::live::{Crashes, LockWaitSampler};
use crate::schedule::message::LockEffect;
use crate::schedule::quiet::IdleDetector;
use crate::schedule::turn::Turn;

/// The settings of a standing shop's contexts. They run live and inject no faults.
pub struct StandingSettings {
    /// The names of the engines below.
    pub engines: Engines,
    /// The shop's database.
    pub database: Arc<dyn RunDatabase>,
    /// The shop's broker.
    pub broker: Arc<dyn Broker>,
    /// `None` where leases are rows of the database.
    pub locks: Option<Arc<dyn LockService>>,
    /// The number of the broker's partitions.
    pub partitions: u64,
    /// The length of a lease.
    pub lease_ms: u64,
}

impl StandingSettings {
    /// Connects a context for each actor in `names`, from the index `first` on.
    pub async fn connect(
        &self,
        names: &[Text],
        first: usize,
        recorder: &Recorder,
        flights: &LockWaitSampler,
    ) -> Result<Vec<ActorContext>, BackendError> {
        let (context, quiet, mut contexts) =
            (self.context(names), IdleDetector::new(names.len()), Vec::new());
        for (number, name) in names.iter().enumerate().skip(first) {
            let (recorder, flights, quiet) = (recorder.clone(), flights.clone(), quiet.clone());
            let turn =
                Turn::Live { actor: number, recorder, flights, pace: Pace::Instant, quiet, duty: None };
            let session = self.database.session(number, name).await?;
            contexts.push(ActorContext::new(name, session, turn, ActorSetup { number, ..context.clone() }));
        }
        Ok(contexts)
    }

    fn context(&self, names: &[Text]) -> ActorSetup {
        let (spec, partitions) = (self.to_spec(), self.partitions);
        let no_faults = SupportedFaults { kinds: Vec::new(), takes_leases: false };
        let outages =
            Arc::new(Outages::supporting(no_faults, &spec, self.database.cable(), self.locks.clone()));
        let topology = Topology::Partitioned { partitions, consumers: partitions, second_hop: false };
        let network = Network::new(
            self.broker.clone(),
            topology,
            FaultRates::default(),
            outages.clone(),
            NamedRng::new(0),
            1,
        );
        ActorSetup {
            number: 0,
            spec: Arc::new(spec),
            run_database: self.database.clone(),
            network: Arc::new(network),
            outages,
            doomed: Crashes::new(names),
            locks: self.locks.clone(),
            account: None,
            source: None,
            told: CausalOrder::default(),
            replies: Replies::default(),
            requests: Requests::default(),
            takes_messages: true,
            acks_first: false,
        }
    }

    /// The settings in the form in which the steps read them. The spec names no scenario, and never leaves the context.
    fn to_spec(&self) -> Spec {
        Spec {
            version: model::spec::VERSION,
            lab: String::new(),
            scenario: String::new(),
            strategy: String::new(),
            workload: [(LEASE_SETTING.to_owned(), self.lease_ms), (MARK_TOGETHER_SETTING.to_owned(), 1)]
                .into(),
            retry: Retry::default(),
            faults: Vec::new(),
            engine: self.engines.clone(),
            schedule: Schedule::Live,
            pace: Pace::Instant,
            seed: 0,
        }
    }
}

impl Tools {
    /// Records the next steps under this actor's name and attempt; pooled connections serve many requests.
    pub fn work_as(&mut self, actor: Text, operation: Text, attempt: u64) {
        self.actor = actor;
        self.operation.id = operation;
        self.operation.attempt = attempt;
    }

    /// Records the next steps under another operation of the same actor.
    pub fn work_on(&mut self, operation: Text) {
        self.operation.id = operation;
    }

    /// Runs a statement as one step. `describe` makes the entry's event from the engine's answer.
    pub async fn run_sql(
        &mut self,
        label: &'static str,
        statement: Custom,
        describe: impl FnOnce(&StatementResult) -> Event + Send,
    ) -> Result<StatementResult, Halt> {
        let event = |_: &Self, answer: &StatementResult| (describe(answer), Vec::new());
        Ok(self.step(label, &Statement::Custom(statement), event).await?.0)
    }

    /// Records an event that is no step.
    pub async fn record(&mut self, event: Event) -> Result<(), Halt> {
        Ok(self.turn.note(self.draft(event)).await.map(drop)?)
    }

    /// Pauses the actor's process, as a long garbage collection would.
    pub async fn pause(&mut self, duration: Duration) -> Result<(), Halt> {
        let for_us = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        let began_us = Some(self.turn.be_silent(for_us).await?);
        Ok(self.turn.note(Draft { began_us, ..self.draft(Event::Paused { for_us }) }).await.map(drop)?)
    }

    /// The same until something else has happened.
    pub async fn pause_until(&mut self, end: impl Future<Output = ()>) -> Result<(), Halt> {
        let began_us = self.turn.live_us();
        end.await;
        let for_us = self.turn.live_us().zip(began_us).map_or(0, |(now_us, began_us)| now_us - began_us);
        Ok(self.turn.note(Draft { began_us, ..self.draft(Event::Paused { for_us }) }).await.map(drop)?)
    }

    /// Pauses the holder of a lease. Its heartbeats stop, and `end` is awaited once a lock service has revoked the lease.
    pub async fn pause_with_lease(&mut self, end: impl Future<Output = ()>) -> Result<(), Halt> {
        let mut client = self.leases.client.take();
        let silence = async {
            if let Some(client) = &mut client
                && let Err(error) = client.stand_still().await
            {
                tracing::debug!(%error, "the lock service was not seen to revoke a lease");
            }
            end.await;
        };
        let paused = self.pause_until(silence).await;
        if let Some(client) = &mut client {
            client.go_on();
        }
        self.leases.client = client;
        paused
    }

    /// Kills the actor's process before the step with this label, and starts a new one.
    pub async fn crash_before(&mut self, label: &'static str) -> Result<(), Halt> {
        let draft = self.start_step(label, None).await?;
        Ok(self.crash(draft).await?)
    }

    /// Ends the session with the lock service, so that its lease expires. The next request opens another.
    pub fn close_lock_client(&mut self) {
        self.leases.client = None;
    }

    /// Closes the connection, which rolls back what is open, and tries once to open another. The old
    /// connection's transaction has ended for sure when this returns true.
    pub async fn replace_connection(&mut self) -> bool {
        if self.database.is_connected() {
            self.database.disconnect().break_off().await;
            let draft = self.draft(Event::CutOff(CutOff { port: OutageTarget::Database }));
            // It fails only when the shop stops.
            let _ = self.submit_entry(draft, LockEffect::Nothing, None).await;
        }
        self.open_session().await.unwrap_or(false)
    }
}
