//! Waits after each step until every statement has returned or is seen waiting for a lock.
//!
//! Answers are then recorded in a fixed order: the moving actor's first, then by actor number. A wait counts only
//! after the database's deadlock timeout, so a deadlock's victim is always the actor that closed the cycle.

use std::collections::BTreeMap;
use std::time::Duration;

use model::journal::event::{Event, Lock, Text};
use tokio::time::{Instant, timeout};

use super::actor_state::{Actor, ActorState};
use super::scheduler::{GONE, Scheduler};
use crate::Error;
use crate::backends::store::LockWait;

/// How long to wait for an actor's message before querying the database for lock waits.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// How many checks in a row must see all actors waiting before a new wait counts. A backend looks for a deadlock when
/// its own timer fires, which may be late on a busy machine. Our checks are then late too, so they are the better
/// clock. A backend that looked too late would become the victim instead of the one that closed the cycle.
const CONFIRMATIONS_MIN: u32 = 4;
/// A move that has not settled after this long is an internal error.
const SETTLE_MAX: Duration = Duration::from_secs(30);
/// The most times that a statement may find a lock taken that no actor of the run holds.
const FOREIGN_WAITS_MAX: u32 = 1_000;

impl Scheduler {
    /// Waits until the database has settled after this actor's move, and records the results.
    pub(super) async fn settle(&mut self, mover: usize) -> Result<(), Error> {
        let mut mover = mover;
        let mut foreign_waits = 0;
        loop {
            self.wait_until_blocked(mover).await?;
            self.finish_answered(mover).await?;
            let Some(next) = self.next_unblocked() else { return Ok(()) };
            if let ActorState::Parked(_) = self.actors[next].state {
                foreign_waits += 1;
                if foreign_waits > FOREIGN_WAITS_MAX {
                    return Err(Error::new("a lock is held by a session outside the run"));
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            self.send_statement(next);
            mover = next;
        }
    }

    async fn finish_answered(&mut self, mover: usize) -> Result<(), Error> {
        self.finish_step_if_answered(mover).await?;
        for number in 0..self.actors.len() {
            self.finish_step_if_answered(number).await?;
        }
        Ok(())
    }

    async fn finish_step_if_answered(&mut self, number: usize) -> Result<(), Error> {
        if matches!(self.actors[number].state, ActorState::Answered(..)) {
            self.finish_step(number).await
        } else {
            Ok(())
        }
    }

    /// Returns the actor that continues without a choice: one that is parked for a lock that is now free, or else the
    /// first in the queue of a lock without waiters.
    fn next_unblocked(&self) -> Option<usize> {
        if self.is_stalled() {
            return None;
        }
        let parked = self.actors.iter().position(|actor| {
            matches!(actor.state, ActorState::Parked(_))
                && actor.lock.as_ref().is_none_or(|lock| self.holders.of(lock).is_none())
        });
        let waited_for = |lock: &Lock| self.actors.iter().any(|actor| self.is_in_line(actor, lock));
        let queued = || {
            let free = self.queues.iter().filter(|(lock, _)| !waited_for(lock));
            let mut first = free.filter_map(|(lock, queue)| Some((lock, *queue.front()?)));
            first
                .find(|(lock, number)| self.timeout_blocker(*number, lock).is_none())
                .map(|(_, number)| number)
        };
        parked.or_else(queued)
    }

    pub(super) fn send_statement(&mut self, number: usize) {
        if matches!(self.actors[number].state, ActorState::Queued(_)) {
            self.queues.values_mut().for_each(|queue| queue.retain(|&queued| queued != number));
            self.queues.retain(|_, queue| !queue.is_empty());
            // The step began when it was chosen; sending its statement is not a second choice.
            let began_us = self.actors[number].began_us;
            self.grant(number);
            self.actors[number].began_us = began_us;
        } else if let ActorState::Parked(again) = self.actors[number].take_state() {
            self.actors[number].state = ActorState::InEngine;
            let _ = again.send(());
        }
    }

    /// Waits until every actor in the database is seen waiting for a lock.
    async fn wait_until_blocked(&mut self, mover: usize) -> Result<(), Error> {
        let deadline = Instant::now() + SETTLE_MAX;
        let mut confirmations = 0;
        while self.actors.iter().any(Actor::in_engine) {
            if let Ok(message) = timeout(POLL_INTERVAL, self.inbox.recv()).await {
                let message = message.ok_or_else(|| Error::new(GONE))?;
                self.handle_message(message).await?;
                confirmations = 0;
                continue;
            }
            let Some(waiting) = self.all_seen_waiting().await? else {
                confirmations = 0;
                if Instant::now() > deadline {
                    return Err(Error::new(format!(
                        "the database neither answered a step nor reported a lock wait within {} s",
                        SETTLE_MAX.as_secs()
                    )));
                }
                continue;
            };
            confirmations += 1;
            let has_new_waiter = self.actors.iter().any(|actor| matches!(actor.state, ActorState::InEngine));
            if confirmations >= CONFIRMATIONS_MIN || !has_new_waiter {
                self.note_waiting(&waiting).await?;
                break;
            }
        }
        self.note_parked(mover).await
    }

    /// Asks the database for its lock waits. Returns them if every actor in it has waited long enough, and there is no
    /// cycle.
    async fn all_seen_waiting(&mut self) -> Result<Option<Vec<LockWait>>, Error> {
        if self.actors.iter().any(Actor::is_answered_in_time) {
            return Ok(None);
        }
        let Some(watch) = &mut self.watch else {
            return Ok(None);
        };
        let settled_after_us = watch.settled_after_us();
        let waiting = watch.waiting().await.map_err(|error| Error::new(error.to_string()))?;
        let all = {
            let seen: BTreeMap<usize, &LockWait> = waiting.iter().map(|wait| (wait.actor, wait)).collect();
            // An actor that waits only for sessions outside the run continues without a move.
            let settled = |wait: &&LockWait| {
                !wait.by.is_empty() && wait.for_us > settled_after_us && !is_in_cycle(wait.actor, &seen)
            };
            let mut inside = (0..self.actors.len()).filter(|&number| self.actors[number].in_engine());
            inside.all(|number| seen.get(&number).is_some_and(settled))
        };
        Ok(all.then_some(waiting))
    }

    /// Records the actors that have begun to wait in the database.
    async fn note_waiting(&mut self, waiting: &[LockWait]) -> Result<(), Error> {
        for number in 0..self.actors.len() {
            if matches!(self.actors[number].state, ActorState::InEngine) {
                self.actors[number].state = ActorState::Waiting;
                let by = waiting.iter().find(|wait| wait.actor == number).map(|wait| wait.by.clone());
                self.write_blocked(number, &by.unwrap_or_default()).await?;
            }
        }
        Ok(())
    }

    /// Records that the moving actor found its lock taken, in a database that does not support waiting.
    async fn note_parked(&mut self, mover: usize) -> Result<(), Error> {
        if !matches!(self.actors[mover].state, ActorState::Parked(_)) {
            return Ok(());
        }
        let lock = self.actors[mover].lock.clone();
        let holder = lock.and_then(|lock| self.holders.of(&lock));
        match holder {
            Some(holder) => self.write_blocked(mover, &[holder]).await,
            None => Ok(()),
        }
    }

    async fn write_blocked(&mut self, number: usize, by: &[usize]) -> Result<(), Error> {
        let lock = self.actors[number].waited_for.clone();
        let by: Vec<Text> = by.iter().map(|&holder| self.actors[holder].name.clone()).collect();
        self.actors[number].waits_for.clone_from(&by);
        self.record_for_actor(number, Event::Blocked { lock, by }).await
    }
}

/// Whether the wait-for graph leads back to this actor. The database then resolves the deadlock itself.
fn is_in_cycle(number: usize, seen: &BTreeMap<usize, &LockWait>) -> bool {
    let mut reached = Vec::new();
    let mut next = vec![number];
    while let Some(actor) = next.pop() {
        for &holder in seen.get(&actor).map_or(&[][..], |wait| &wait.by) {
            if holder == number {
                return true;
            }
            if !reached.contains(&holder) {
                reached.push(holder);
                next.push(holder);
            }
        }
    }
    false
}
