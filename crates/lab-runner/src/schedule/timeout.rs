//! Schedules lock waits that have a timeout.
//!
//! The database counts real time, and a scheduled run has virtual time, so inside the database the pace would decide
//! which actor times out. The statement therefore stays at its yield point while another actor holds the lock. It is
//! sent when the lock is free, and gets it, or when its run time is over. Then no actor moves until the database has
//! timed it out.
//!
//! PostgreSQL's timeout applies to each lock that a statement requests, and a wait for a row is a wait for one
//! transaction after another. So the timeout restarts with each holder.

use model::journal::event::Lock;

use super::actor_state::{Actor, ActorState};
use super::scheduler::Scheduler;
use crate::Error;

impl Actor {
    /// Returns the run time at which the actor's wait times out. A stalled database times nothing out.
    pub(super) fn times_out_at(&self) -> Option<u64> {
        let waits = matches!(self.state, ActorState::Queued(_)) && !self.is_stalled;
        self.timeout_us.filter(|_| waits).map(|timeout_us| self.waits_since_us + timeout_us)
    }

    /// Whether the database will answer the actor's statement, whatever the others do.
    pub(super) fn is_answered_in_time(&self) -> bool {
        self.in_engine() && self.timeout_us.is_some()
    }
}

impl Scheduler {
    /// Returns the lock's holder, if the actor's statement has a timeout that would start now.
    pub(super) fn timeout_blocker(&self, number: usize, lock: &Lock) -> Option<usize> {
        self.actors[number].timeout_us.and(self.holders.of(lock))
    }

    /// Whether only time can bring the run to this actor's next step. While another actor can move, a choice for this
    /// one does not advance the clock; a list from another strategy would otherwise make every wait time out.
    pub(super) fn waits_for_its_timeout(&self, number: usize) -> bool {
        self.actors[number].times_out_at().is_some() && !self.actors.iter().any(Actor::may_move)
    }

    /// Gives a lock to this actor. If it changes holders, the waits of the queued actors restart.
    pub(super) fn hand_over(&mut self, lock: Lock, holder: usize) {
        if self.holders.of(&lock) != Some(holder) {
            for &number in self.queues.get(&lock).into_iter().flatten() {
                self.actors[number].waits_since_us = self.clock_us;
            }
        }
        self.holders.take(lock, holder);
    }

    /// Lets the database time out an actor whose wait is over. The actors behind it move up.
    pub(super) async fn time_out(&mut self, number: usize) -> Result<(), Error> {
        let (timed_out, front) = (self.actors[number].name.clone(), self.actors[number].waits_for.clone());
        for behind in self.actors.iter_mut().filter(|actor| actor.waits_for.contains(&timed_out)) {
            behind.waits_for.clone_from(&front);
        }
        self.send_statement(number);
        self.settle(number).await
    }
}
