//! Begins and ends the outages of a live run, and applies the user's controls.
//!
//! The user can also crash an actor, set a load, pause, and change the speed. A real broker that goes down by itself is
//! recorded as well.

use std::sync::Arc;
use std::time::Duration;

use model::journal::event::{Event, OutageBegan, OutageEnded, OutageMode, OutageTarget, Text};
use model::journal::manual::{ActiveOutage, ManualMove, MoveAction, Mover, Offer};
use model::spec::{Engines, Pace, Spec};
use tokio::time::Instant;

use super::outage_expiry::OutageExpiry;
use super::{Crashes, Loads};
use crate::Error;
use crate::backends::broker::Broker;
use crate::backends::outages::Outages;
use crate::journal::recorder::{Draft, Recorder};
use crate::schedule::listener::{ControlReceiver, MoveRefusal};

/// The interval between checks that a real broker is still reachable.
const BROKER_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Times one live run's outages, and handles the user's moves.
pub(crate) struct OutageClock {
    outages: Arc<Outages>,
    recorder: Recorder,
    listener: Option<ControlReceiver>,
    may_cut: Vec<OutageTarget>,
    crashes: Crashes,
    may_crash: Vec<Text>,
    loads: Loads,
    /// The pace for which the run's timeouts were computed.
    pace: Pace,
    /// The time at which a run that the user paused resumes by itself.
    paused_until: Option<Instant>,
    /// The longest pause.
    longest_pause: Duration,
    /// The run's broker.
    broker: Arc<dyn Broker>,
    /// Whether a real broker was unreachable at the last check.
    is_broker_down: bool,
    /// Whether the run uses a real broker, a lock service or the payment provider. These do not follow the run's clock.
    has_other_clocks: bool,
    /// The deadlines of the outages that the user injected.
    expiry: OutageExpiry,
}

impl OutageClock {
    /// Creates the outage clock for a run of this spec.
    pub(crate) fn new(
        spec: &Spec,
        outages: Arc<Outages>,
        crashes: Crashes,
        loads: Loads,
        recorder: Recorder,
        broker: Arc<dyn Broker>,
        listener: Option<ControlReceiver>,
    ) -> Self {
        let may_cut = OutageTarget::ALL.into_iter().filter(|port| outages.may_cut(spec, *port)).collect();
        let may_crash = if outages.supported.includes("crash") { crashes.offered() } else { Vec::new() };
        let has_other_clocks = broker.is_reached().is_some()
            || spec.engine.locks != Engines::default().locks
            || crate::backends::provider::is_used_by(spec);
        let longest_pause = listener.as_ref().map_or(Duration::ZERO, ControlReceiver::longest_pause);
        let (pace, paused_until, is_broker_down) = (spec.pace, None, false);
        Self {
            outages,
            recorder,
            listener,
            may_cut,
            crashes,
            may_crash,
            loads,
            pace,
            paused_until,
            longest_pause,
            broker,
            is_broker_down,
            has_other_clocks,
            expiry: OutageExpiry::default(),
        }
    }

    /// Begins the outages that are due before the first step.
    ///
    /// # Errors
    /// When the journal accepts no more entries, or the server's sessions cannot be ended.
    pub(crate) async fn begin(&mut self) -> Result<(), Error> {
        self.outages.begin_with(self.recorder.elapsed_us());
        self.publish_offer();
        self.apply_due().await
    }

    /// Begins and ends outages on time, and applies the user's moves, until the future is dropped.
    ///
    /// # Errors
    /// As [`OutageClock::begin`].
    pub(crate) async fn run(&mut self) -> Result<(), Error> {
        loop {
            self.apply_due().await?;
            let asked = tokio::select! {
                () = sleep(self.until_next_check()) => None,
                () = self.outages.changed.notified() => None,
                asked = next(&mut self.listener) => Some(asked),
            };
            match asked {
                Some(Some(asked)) => self.make(&asked).await?,
                // No more moves can arrive.
                Some(None) => self.listener = None,
                None => {}
            }
        }
    }

    /// Returns the time until something is due without a move. While the run is paused, only the pause's end is due.
    fn until_next_check(&mut self) -> Option<Duration> {
        let next = self
            .paused_until
            .or(self.expiry.next().map(|(_, due)| due))
            .map(|at| at.saturating_duration_since(Instant::now()));
        if self.paused_until.is_some() {
            return next;
        }
        let due = self.outages.next_us();
        let left_us = due.map(|due| due.saturating_sub(self.recorder.elapsed_us()).max(1));
        let due = left_us.and_then(|left_us| self.recorder.clock().lasts(left_us));
        let check = self.broker.is_reached().map(|_| BROKER_CHECK_INTERVAL);
        due.into_iter().chain(check).chain(next).min()
    }

    /// Ends all outages once all actors are done, and accepts no more moves.
    ///
    /// # Errors
    /// As [`OutageClock::begin`].
    pub(crate) async fn end(&mut self) -> Result<(), Error> {
        for draft in self.outages.lift_all() {
            self.recorder.write(draft).await?;
        }
        self.record_broker_change().await?;
        let offer = Offer { mover: Mover::Nobody, ..self.offer() };
        if let Some(listener) = &mut self.listener {
            listener.publish(offer);
        }
        Ok(())
    }

    async fn apply_due(&mut self) -> Result<(), Error> {
        if self.paused_until.is_some_and(|until| until <= Instant::now()) {
            self.set_paused(false);
            self.publish_offer();
        }
        while let Some((port, _)) = self.expiry.next().filter(|(_, due)| *due <= Instant::now()) {
            self.expiry.forget(port);
            if let Some(draft) = self.outages.lift(port, false).await? {
                self.recorder.write(draft).await?;
                self.publish_offer();
            }
        }
        while let Some(draft) = self.outages.due(self.recorder.elapsed_us()).await? {
            self.recorder.write(draft).await?;
            self.outages.cut_as_told().await?;
            self.publish_offer();
        }
        self.record_broker_change().await
    }

    async fn record_broker_change(&mut self) -> Result<(), Error> {
        if let Some(event) = self.broker_change() {
            self.recorder.write(Draft::of_run(self.recorder.elapsed_us(), event)).await?;
        }
        Ok(())
    }

    /// Returns the event to record if a real broker went down or came back by itself.
    fn broker_change(&mut self) -> Option<Event> {
        let is_broker_down = self.broker.is_reached() == Some(false);
        // During an injected outage, a real one cannot be distinguished.
        if is_broker_down == self.is_broker_down || self.outages.down(OutageTarget::Broker).is_some() {
            return None;
        }
        self.is_broker_down = is_broker_down;
        let (port, manner, manual) = (OutageTarget::Broker, OutageMode::Cut, false);
        Some(if is_broker_down {
            Event::OutageBegan(OutageBegan { port, manner, manual, simulated: false })
        } else {
            Event::OutageEnded(OutageEnded { port, manual })
        })
    }

    async fn make(&mut self, asked: &ManualMove) -> Result<(), Error> {
        let done = match &asked.deed {
            MoveAction::Inject { port, manner } => match self.may_inject(*port, *manner) {
                Ok(()) => {
                    self.expiry.plan(*port, Instant::now());
                    Ok(self.outages.begin(*port, *manner, u64::MAX, true).await?)
                }
                Err(refusal) => Err(refusal),
            },
            MoveAction::Lift { port } => {
                self.expiry.forget(*port);
                Ok(self.outages.lift(*port, true).await?)
            }
            MoveAction::Crash { actor } => self.request_crash(actor).map(|()| None),
            MoveAction::Load { actors, percent } => self.set_load(actors, *percent),
            MoveAction::Pause => Ok(self.set_paused(true)),
            MoveAction::Resume => Ok(self.set_paused(false)),
            MoveAction::Pace { pace } => self.set_pace(*pace).map(|()| None),
            MoveAction::Choose { .. } | MoveAction::InFlight(_) | MoveAction::Step => Err(MoveRefusal::NotManual(
                "This run is live: nobody decides who moves next; a hand may only pause it and let it go on, say how fast, \
                 set a load, inject an outage and lift it, and let an actor crash."
                    .into(),
            )),
        };
        match done {
            Ok(draft) => {
                // Recorded before the answer, so that the client finds it in the journal.
                if let Some(draft) = draft {
                    self.recorder.write(draft).await?;
                    self.outages.cut_as_told().await?;
                }
                self.publish_offer();
            }
            Err(refusal) => {
                if let Some(listener) = &mut self.listener {
                    listener.answer(Err(refusal));
                }
            }
        }
        Ok(())
    }

    /// Stops all actors before their next step, or resumes them. No entry records that, because the run time stops
    /// too.
    fn set_paused(&mut self, is_paused: bool) -> Option<Draft> {
        self.expiry.pause(is_paused, Instant::now());
        let clock = self.recorder.clock();
        if !is_paused {
            clock.pause(false);
            self.paused_until = None;
        } else if !clock.is_paused() {
            clock.pause(true);
            self.paused_until = Some(Instant::now() + self.longest_pause);
        }
        None
    }

    fn set_pace(&self, pace: Pace) -> Result<(), MoveRefusal> {
        if pace.stretch() > self.pace.stretch() {
            return Err(MoveRefusal::NotNow(format!(
                "This run was started at the pace {}, and its timeouts depend on that; it cannot go slower.",
                self.pace.name()
            )));
        }
        // If a service has its own clock, the run's clock stays at real speed, and only the steps come sooner.
        let started_at = if self.has_other_clocks { pace } else { self.pace };
        self.recorder.clock().go_at(pace, started_at);
        Ok(())
    }

    fn set_load(&self, actors: &str, percent: u64) -> Result<Option<Draft>, MoveRefusal> {
        let load = self.loads.set(actors, percent).map_err(MoveRefusal::NotNow)?;
        Ok(load.map(|load| Draft::of_run(self.recorder.elapsed_us(), Event::LoadSet(load))))
    }

    fn request_crash(&self, actor: &str) -> Result<(), MoveRefusal> {
        if self.may_crash.is_empty() {
            return Err(MoveRefusal::NotNow("This scenario has no crashes.".into()));
        }
        self.crashes.doom(actor).map_err(MoveRefusal::NotNow)
    }

    fn may_inject(&self, port: OutageTarget, manner: OutageMode) -> Result<(), MoveRefusal> {
        if !self.may_cut.contains(&port) {
            let why = match port {
                OutageTarget::Database => {
                    "This run has no connection to cut: that needs PostgreSQL, in the duplicates, outbox or end-to-end lab. SQLite is a file in this process."
                }
                OutageTarget::Broker => "This run has no broker.",
                OutageTarget::Node1 | OutageTarget::Node2 | OutageTarget::Node3 => {
                    "This run takes no leases from Raft in this process, so it has no nodes whose links could be cut."
                }
            };
            return Err(MoveRefusal::NotNow(why.into()));
        }
        if port != OutageTarget::Database && manner == OutageMode::Stall {
            let what = if port == OutageTarget::Broker { "before the broker" } else { "between the nodes" };
            return Err(MoveRefusal::NotNow(format!(
                "The simulated network {what} cannot stall; use the manner cut."
            )));
        }
        Ok(())
    }

    fn publish_offer(&mut self) {
        let offer = self.offer();
        if let Some(listener) = &mut self.listener {
            listener.publish(offer);
        }
    }

    fn offer(&self) -> Offer {
        let down = self.outages.all_down().into_iter().map(|(port, manner)| ActiveOutage { port, manner });
        Offer {
            number: 0,
            mover: Mover::Everybody,
            may_choose: false,
            pace: self.recorder.clock().pace(),
            paused: self.recorder.clock().is_paused(),
            seq: self.recorder.last_seq(),
            at_us: self.recorder.elapsed_us(),
            actors: Vec::new(),
            in_flight: None,
            may_cut: self.may_cut.clone(),
            may_crash: self.may_crash.clone(),
            loads: self.loads.offered(),
            down: down.collect(),
        }
    }
}

async fn sleep(at_most: Option<Duration>) {
    match at_most {
        Some(at_most) => tokio::time::sleep(at_most).await,
        None => std::future::pending().await,
    }
}

async fn next(listener: &mut Option<ControlReceiver>) -> Option<ManualMove> {
    match listener {
        Some(listener) => listener.next().await,
        None => std::future::pending().await,
    }
}
