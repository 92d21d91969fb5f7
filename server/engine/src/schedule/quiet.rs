//! Detects when all actors of a live run are idle, so that those waiting for work can stop.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;

/// What an actor does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rest {
    /// It works, or may go on by itself.
    Busy,
    /// It waits for another actor, and has seen this many changes. If it has missed the latest, it is about to wake,
    /// and may find work.
    Waiting(u64),
    /// It looks for work every now and then.
    Polling,
    /// It is done.
    Finished,
}

/// The actors of a live run. Copies are the same run.
#[derive(Debug, Clone)]
pub struct Quiet {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    room: Mutex<Room>,
    changed: Notify,
}

/// Each actor's state, and the number of changes that others may wait for.
#[derive(Debug)]
struct Room {
    rests: Vec<Rest>,
    changes: u64,
}

impl Room {
    /// Whether an actor is done, or waits and knows of everything that happened.
    fn is_still(&self, rest: Rest) -> bool {
        match rest {
            Rest::Waiting(seen) => seen == self.changes,
            Rest::Finished => true,
            Rest::Busy | Rest::Polling => false,
        }
    }
}

impl Quiet {
    /// For so many actors, all of them busy.
    pub fn new(actors: usize) -> Self {
        let room = Room { rests: vec![Rest::Busy; actors], changes: 0 };
        Self { inner: Arc::new(Inner { room: Mutex::new(room), changed: Notify::new() }) }
    }

    /// Something happened that others may wait for.
    pub fn changed(&self) {
        self.room().changes += 1;
        self.inner.changed.notify_waiters();
    }

    /// The actor is done.
    pub fn finish(&self, actor: usize) {
        self.set(actor, Rest::Finished);
    }

    /// Waits for a change, at most this long. True when all other actors are idle. `has_work` is called once no change
    /// can be missed any more, because work may have arrived since the caller checked.
    pub async fn wait(
        &self,
        actor: usize,
        at_most: Option<Duration>,
        has_work: impl Fn() -> bool + Send,
    ) -> bool {
        let changed = self.inner.changed.notified();
        tokio::pin!(changed);
        changed.as_mut().enable();
        let seen = self.room().changes;
        if has_work() {
            return false;
        }
        // An actor that will wake by itself keeps the others from finishing.
        self.set(actor, if at_most.is_some() { Rest::Busy } else { Rest::Waiting(seen) });
        if at_most.is_none() && self.is_alone(actor) {
            self.room().rests[actor] = Rest::Busy;
            return true;
        }
        match at_most {
            Some(at_most) => drop(tokio::time::timeout(at_most, changed).await),
            None => changed.await,
        }
        let alone = at_most.is_none() && self.is_alone(actor);
        self.room().rests[actor] = Rest::Busy;
        alone
    }

    /// Waits this long. True when all other actors are idle.
    pub async fn poll(&self, actor: usize, every: Duration) -> bool {
        self.set(actor, Rest::Polling);
        tokio::time::sleep(every).await;
        let alone = self.is_alone(actor);
        self.room().rests[actor] = Rest::Busy;
        alone
    }

    /// The same, but `early` may end the wait; then nothing is known about the others. Returns whether all other
    /// actors are idle, and whether the wait ended early.
    pub async fn poll_or<E>(
        &self,
        actor: usize,
        every: Duration,
        early: impl Future<Output = Result<(), E>>,
    ) -> Result<(bool, bool), E> {
        self.set(actor, Rest::Polling);
        let ended = tokio::time::timeout(every, early).await;
        let is_early = ended.is_ok();
        let alone = !is_early && self.is_alone(actor);
        self.room().rests[actor] = Rest::Busy;
        ended.unwrap_or(Ok(())).map(|()| (alone, is_early))
    }

    /// The actor's rest was broken off from outside. It is not known to be alone.
    pub fn is_disturbed(&self, actor: usize) -> bool {
        self.room().rests[actor] = Rest::Busy;
        false
    }

    /// A poller may find work for waiting actors, so they do not count it as idle, though other pollers do. An actor
    /// that has missed the latest change is not alone either.
    fn is_alone(&self, actor: usize) -> bool {
        let room = self.room();
        let polls = room.rests[actor] == Rest::Polling;
        let is_up_to_date = polls || room.is_still(room.rests[actor]);
        let others = room.rests.iter().enumerate().filter(|(other, _)| *other != actor);
        is_up_to_date
            && others.into_iter().all(|(_, &rest)| room.is_still(rest) || polls && rest == Rest::Polling)
    }

    fn set(&self, actor: usize, rest: Rest) {
        let mut room = self.room();
        room.rests[actor] = rest;
        // An actor that has missed the latest change wakes without this.
        let is_quiet = room.rests.iter().all(|&rest| room.is_still(rest));
        drop(room);
        // They look whether they are alone; nothing has changed for them otherwise.
        if is_quiet {
            self.inner.changed.notify_waiters();
        }
    }

    fn room(&self) -> MutexGuard<'_, Room> {
        self.inner.room.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn whoever_was_told_of_a_change_and_has_not_looked_yet_keeps_the_others_from_going_home() {
        let quiet = Quiet::new(2);
        let first = quiet.wait(0, None, || false);
        tokio::pin!(first);
        assert!(futures::poll!(first.as_mut()).is_pending(), "the second one works");
        quiet.changed();
        let second = quiet.wait(1, None, || false);
        tokio::pin!(second);
        assert!(futures::poll!(second.as_mut()).is_pending(), "the first one has not looked yet");
        assert_eq!(futures::poll!(first.as_mut()), std::task::Poll::Ready(false), "it is to look");
        let first = quiet.wait(0, None, || false);
        tokio::pin!(first);
        assert_eq!(futures::poll!(first.as_mut()), std::task::Poll::Ready(true), "and found nothing");
        quiet.finish(0);
        quiet.changed();
        assert_eq!(futures::poll!(second.as_mut()), std::task::Poll::Ready(false), "something happened");
        assert!(quiet.wait(1, None, || false).await, "nobody is left");
    }
}
