//! Detects when all actors of a live run are idle, so that those waiting for work can stop.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;

/// The activity of an actor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Activity {
    /// Working, or able to continue by itself.
    Busy,
    /// Waiting for another actor, having seen this many changes. If it has missed the latest, it is about to wake, and
    /// may find work.
    Waiting(u64),
    /// Checking for work at intervals.
    Polling,
    /// Done.
    Finished,
}

/// Detects when all actors of a live run are idle. Clones share their state.
#[derive(Debug, Clone)]
pub struct IdleDetector {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    state: Mutex<State>,
    changed: Notify,
}

/// Each actor's state, and the number of changes that others may wait for.
#[derive(Debug)]
struct State {
    activities: Vec<Activity>,
    changes: u64,
}

impl State {
    /// Whether an actor is done, or waits and has seen every change.
    fn is_idle(&self, activity: Activity) -> bool {
        match activity {
            Activity::Waiting(seen) => seen == self.changes,
            Activity::Finished => true,
            Activity::Busy | Activity::Polling => false,
        }
    }
}

impl IdleDetector {
    /// Creates a detector for this many actors, all of them busy.
    pub fn new(actors: usize) -> Self {
        let state = State { activities: vec![Activity::Busy; actors], changes: 0 };
        Self { inner: Arc::new(Inner { state: Mutex::new(state), changed: Notify::new() }) }
    }

    /// Reports a change, and wakes the actors that wait for one.
    pub fn changed(&self) {
        self.inner.state.lock().changes += 1;
        self.inner.changed.notify_waiters();
    }

    /// Marks the actor as done.
    pub fn finish(&self, actor: usize) {
        self.set(actor, Activity::Finished);
    }

    /// Waits for a change, at most this long. Returns true if all other actors are idle. `has_work` is called once no
    /// change can be missed any more, because work may have arrived since the caller checked.
    pub async fn wait(
        &self,
        actor: usize,
        at_most: Option<Duration>,
        has_work: impl Fn() -> bool + Send,
    ) -> bool {
        let changed = self.inner.changed.notified();
        tokio::pin!(changed);
        changed.as_mut().enable();
        let seen = self.inner.state.lock().changes;
        if has_work() {
            return false;
        }
        // An actor that will wake by itself keeps the others from finishing.
        self.set(actor, if at_most.is_some() { Activity::Busy } else { Activity::Waiting(seen) });
        if at_most.is_none() && self.is_alone(actor) {
            self.inner.state.lock().activities[actor] = Activity::Busy;
            return true;
        }
        match at_most {
            Some(at_most) => drop(tokio::time::timeout(at_most, changed).await),
            None => changed.await,
        }
        let alone = at_most.is_none() && self.is_alone(actor);
        self.inner.state.lock().activities[actor] = Activity::Busy;
        alone
    }

    /// Sleeps for one polling interval. Returns true if all other actors are idle.
    pub async fn poll(&self, actor: usize, every: Duration) -> bool {
        self.set(actor, Activity::Polling);
        tokio::time::sleep(every).await;
        let alone = self.is_alone(actor);
        self.inner.state.lock().activities[actor] = Activity::Busy;
        alone
    }

    /// Like [`Self::poll`], but `early` may end the wait; then nothing is known about the others. Returns whether all
    /// other actors are idle, and whether the wait ended early.
    pub(crate) async fn poll_or<E>(
        &self,
        actor: usize,
        every: Duration,
        early: impl Future<Output = Result<(), E>>,
    ) -> Result<(bool, bool), E> {
        self.set(actor, Activity::Polling);
        let ended = tokio::time::timeout(every, early).await;
        let is_early = ended.is_ok();
        let alone = !is_early && self.is_alone(actor);
        self.inner.state.lock().activities[actor] = Activity::Busy;
        ended.unwrap_or(Ok(())).map(|()| (alone, is_early))
    }

    /// Marks an actor whose wait was cancelled as busy. Returns false, because the others are not known to be idle.
    pub(crate) fn is_disturbed(&self, actor: usize) -> bool {
        self.inner.state.lock().activities[actor] = Activity::Busy;
        false
    }

    /// Whether all other actors are idle. A poller may find work for waiting actors, so they do not count it as idle,
    /// though other pollers do. An actor that has missed the latest change is not alone either.
    fn is_alone(&self, actor: usize) -> bool {
        let state = self.inner.state.lock();
        let polls = state.activities[actor] == Activity::Polling;
        let is_up_to_date = polls || state.is_idle(state.activities[actor]);
        let others = state.activities.iter().enumerate().filter(|(other, _)| *other != actor);
        is_up_to_date
            && others
                .into_iter()
                .all(|(_, &activity)| state.is_idle(activity) || polls && activity == Activity::Polling)
    }

    fn set(&self, actor: usize, activity: Activity) {
        let mut state = self.inner.state.lock();
        state.activities[actor] = activity;
        // An actor that has missed the latest change wakes without this.
        let all_idle = state.activities.iter().all(|&activity| state.is_idle(activity));
        drop(state);
        // Wake the waiting actors so that they notice that all are idle. This does not count as a change.
        if all_idle {
            self.inner.changed.notify_waiters();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn pending_notification_prevents_idle() {
        let quiet = IdleDetector::new(2);
        let first = quiet.wait(0, None, || false);
        tokio::pin!(first);
        assert!(futures::poll!(first.as_mut()).is_pending(), "the second actor is busy");
        quiet.changed();
        let second = quiet.wait(1, None, || false);
        tokio::pin!(second);
        assert!(futures::poll!(second.as_mut()).is_pending(), "the first actor has not seen the change");
        assert_eq!(
            futures::poll!(first.as_mut()),
            std::task::Poll::Ready(false),
            "it wakes to check for work"
        );
        let first = quiet.wait(0, None, || false);
        tokio::pin!(first);
        assert_eq!(futures::poll!(first.as_mut()), std::task::Poll::Ready(true), "it found no work");
        quiet.finish(0);
        quiet.changed();
        assert_eq!(futures::poll!(second.as_mut()), std::task::Poll::Ready(false), "there was a change");
        assert!(quiet.wait(1, None, || false).await, "no other actor is left");
    }
}
