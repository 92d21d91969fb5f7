//! Begins and ends outages in a scheduled run: at set times, before set steps, or by a recorded choice.

use model::journal::event::{OutageMode, OutageTarget};
use model::journal::manual::{MANUAL_OUTAGE_S_MAX, OutageMove};

use super::actor_state::{Actor, ActorState};
use super::scheduler::Scheduler;
use crate::Error;
use crate::backends::outages;
use crate::journal::recorder::Draft;

impl Scheduler {
    /// Returns the next run time at which an actor wakes, or at which an outage begins or ends while an actor waits for
    /// a time.
    pub(super) fn next_us(&self) -> Option<u64> {
        let wakes = self.actors.iter().filter_map(Actor::wakes_at).min();
        let is_waited_for = wakes.is_some() || self.actors.iter().any(Actor::is_held_up);
        let outage_change = self.outages.next_us().filter(|_| is_waited_for);
        wakes.into_iter().chain(outage_change).min()
    }

    /// Begins and ends the outages that are due.
    pub(super) async fn apply_due_outages(&mut self) -> Result<(), Error> {
        while let Some(draft) = self.outages.due(self.clock_us).await? {
            self.record_outage_change(draft).await?;
        }
        Ok(())
    }

    /// Begins the outages that the spec places before this actor's step.
    pub(super) async fn begin_outages_before_step(&mut self, number: usize) -> Result<(), Error> {
        let spec = self.spec.clone();
        let actor = &self.actors[number];
        for port in outages::targets_before_step(&spec, number, &actor.name, &actor.step).collect::<Vec<_>>()
        {
            if let Some(draft) = self.outages.strike(port, self.clock_us).await? {
                self.record_outage_change(draft).await?;
            }
        }
        Ok(())
    }

    /// Replays the start or end of an outage that the user injected, or returns why that is impossible.
    pub(super) async fn follow_cut(&mut self, made: OutageMove) -> Result<Result<(), String>, Error> {
        let draft = match made {
            OutageMove::Cut(port) if !self.outages.may_cut(&self.spec, port) => {
                return Ok(Err(format!("this run has no {} that can be cut off", port.name())));
            }
            OutageMove::Cut(port) if self.outages.down(port).is_some() => {
                return Ok(Err(format!("there is an outage of {} already", port.name())));
            }
            OutageMove::Cut(port) => {
                let until_us = self.clock_us + MANUAL_OUTAGE_S_MAX * 1_000_000;
                self.outages.begin(port, OutageMode::Cut, until_us, true).await?
            }
            OutageMove::Lift(port) if self.outages.is_down_manually(port) => {
                self.outages.lift(port, true).await?
            }
            OutageMove::Lift(_) => None,
        };
        let Some(draft) = draft else { return Ok(Err("no such outage by hand goes on".to_owned())) };
        self.record_outage_change(draft).await?;
        self.wake_waiting(false).await.map(Ok)
    }

    /// Ends all outages once all actors are done.
    pub(super) async fn lift_all(&mut self) -> Result<(), Error> {
        for draft in self.outages.lift_all() {
            self.record_outage_change(draft).await?;
        }
        Ok(())
    }

    /// Whether the database is stalled by an outage.
    pub(super) fn is_stalled(&self) -> bool {
        self.outages.down(OutageTarget::Database).is_some_and(|down| down.manner == OutageMode::Stall)
    }

    async fn record_outage_change(&mut self, draft: Draft) -> Result<(), Error> {
        self.recorder.write(Draft { at_us: self.clock_us, ..draft }).await?;
        let is_stalled = self.is_stalled();
        self.actors.iter_mut().for_each(|actor| actor.is_stalled = is_stalled);
        let is_cut =
            self.outages.down(OutageTarget::Database).is_some_and(|down| down.manner == OutageMode::Cut);
        if is_cut { self.drop_connections().await } else { Ok(()) }
    }

    /// Handles the loss of all connections, and of their locks. Actors that waited in the database get their errors
    /// now, in actor order.
    async fn drop_connections(&mut self) -> Result<(), Error> {
        self.holders.clear();
        while self.actors.iter().any(Actor::in_engine) {
            self.receive().await?;
        }
        for number in 0..self.actors.len() {
            if matches!(self.actors[number].state, ActorState::Answered(..)) {
                self.finish_step(number).await?;
            }
        }
        Ok(())
    }
}
