//! Schedules lock waits that have a timeout.
//!
//! The engine counts real time, and a scheduled run has virtual time: inside the engine, the pace would decide who is refused.
//! So the statement stays at the gate while somebody holds the lock. It goes in when the lock is free, and has it; or when its
//! run time is over, and then nobody moves until the engine has let it wait and has refused it.
//!
//! PostgreSQL's limit is for each lock that a statement asks for, and to wait for a row is to wait for one transaction after
//! the other. So the time begins anew with each holder.

use lab::event::Lock;

use super::actor_state::{Actor, Place};
use super::director::Director;
use crate::Error;

impl Actor {
    /// The run time at which its wait is over. A database that does not answer refuses nobody.
    pub(super) fn times_out_at(&self) -> Option<u64> {
        let waits = matches!(self.place, Place::Queued(_)) && !self.is_stalled;
        self.timeout_us.filter(|_| waits).map(|timeout_us| self.waits_since_us + timeout_us)
    }

    /// Whether the engine is going to answer it, whatever the others do.
    pub(super) fn is_answered_in_time(&self) -> bool {
        self.in_engine() && self.timeout_us.is_some()
    }
}

impl Director {
    /// The holder behind which an actor's time-out would run, were it let in now.
    pub(super) fn holds_up(&self, number: usize, lock: &Lock) -> Option<usize> {
        self.actors[number].timeout_us.and(self.holders.of(lock))
    }

    /// Whether nothing but time can bring the run to this actor's next step. While somebody may move, a choice for it lets no
    /// time pass: a list from another strategy would else make every wait too long.
    pub(super) fn waits_for_its_timeout(&self, number: usize) -> bool {
        self.actors[number].times_out_at().is_some() && !self.actors.iter().any(Actor::may_move)
    }

    /// A lock is this actor's. If it was not before, whoever is queued for it waits anew.
    pub(super) fn hand_over(&mut self, lock: Lock, holder: usize) {
        if self.holders.of(&lock) != Some(holder) {
            for &number in self.queues.get(&lock).into_iter().flatten() {
                self.actors[number].waits_since_us = self.clock_us;
            }
        }
        self.holders.take(lock, holder);
    }

    /// Lets the engine refuse an actor whose time is over. Whoever stood behind it moves up.
    pub(super) async fn time_out(&mut self, number: usize) -> Result<(), Error> {
        let (leaves, front) = (self.actors[number].name.clone(), self.actors[number].waits_for.clone());
        for behind in self.actors.iter_mut().filter(|actor| actor.waits_for.contains(&leaves)) {
            behind.waits_for.clone_from(&front);
        }
        self.send_in(number);
        self.settle(number).await
    }
}
