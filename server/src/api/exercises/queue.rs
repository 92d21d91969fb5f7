//! Lets a whole class wait for its attempts, and gives each guest one turn at a time.
//!
//! Only a guest's first request has a place; the others wait behind it, and go to the end of the queue in their turn. So a
//! guest who sends many delays another guest by one attempt at most. Equal attempts share a place, and never run at once.

use std::sync::Arc;
use std::time::Duration;

use check_report::exercise::QueuePlace;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use uuid::Uuid;

use crate::class::roster::GUESTS_MAX;
use crate::http::problem::ApiError;

/// The requests that run at once in each lane.
pub(super) const RUNNING_MAX: usize = 3;
/// Requests that run or wait, of all guests together or of the owner: one for each guest of a full class. Each holds a
/// connection, and guests still need some for pages and votes.
pub(super) const ADMITTED_MAX: usize = GUESTS_MAX;
/// Requests of one guest that run or wait. Programs without cookies count as one guest.
pub(super) const GUEST_ADMITTED_MAX: usize = 64;
/// The longest wait for a turn.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(300);

/// Requests that take turns with each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lane {
    Owner,
    GuestAttempts,
    /// A step takes a moment, and must not wait for a class's attempts.
    GuestSteps,
}

struct Entry {
    number: u64,
    lane: Lane,
    learner: Uuid,
    /// What equal attempts have in common. A step has none.
    answer: Option<Arc<str>>,
    is_running: bool,
}

impl Entry {
    fn is_equal_to(&self, other: &Self) -> bool {
        self.lane == other.lane && self.answer.is_some() && self.answer == other.answer
    }

    fn is_of_same_guest(&self, other: &Self) -> bool {
        self.lane != Lane::Owner && self.lane == other.lane && self.learner == other.learner
    }
}

#[derive(Default)]
struct Line {
    /// In the order of their turns.
    entries: Vec<Entry>,
    admitted: u64,
}

impl Line {
    fn running(&self, lane: Lane) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |entry| entry.lane == lane && entry.is_running)
    }

    /// The entries that have a place of their own, in order.
    fn placed(&self, lane: Lane) -> Vec<&Entry> {
        let mut placed: Vec<&Entry> = Vec::new();
        for (index, entry) in self.entries.iter().enumerate() {
            if entry.lane == lane
                && !entry.is_running
                && !self.entries[..index].iter().any(|earlier| earlier.is_of_same_guest(entry))
                && !self.running(lane).chain(placed.iter().copied()).any(|other| other.is_equal_to(entry))
            {
                placed.push(entry);
            }
        }
        placed
    }

    /// Gives the free turns of a lane away.
    fn advance(&mut self, lane: Lane) {
        let free = RUNNING_MAX - self.running(lane).count();
        if free > 0 {
            let next: Vec<u64> = self.placed(lane).iter().take(free).map(|entry| entry.number).collect();
            self.entries.iter_mut().for_each(|entry| entry.is_running |= next.contains(&entry.number));
        }
    }
}

/// Cheap to clone.
#[derive(Clone, Default)]
pub(in crate::api) struct FairQueue {
    line: Arc<Mutex<Line>>,
    /// An entry has left.
    changed: Arc<Notify>,
}

/// A request in the queue. Dropping it lets the next one in.
pub(super) struct Ticket {
    queue: FairQueue,
    number: u64,
}

impl FairQueue {
    pub(super) fn join(
        &self,
        lane: Lane,
        learner: Uuid,
        answer: Option<Arc<str>>,
    ) -> Result<Ticket, ApiError> {
        let mut line = self.line();
        let peers =
            || line.entries.iter().filter(|entry| (entry.lane == Lane::Owner) == (lane == Lane::Owner));
        let full =
            |whose| ApiError::QueueFull(format!("Too many {whose} are waiting; try again in a few seconds."));
        if lane != Lane::Owner
            && peers().filter(|entry| entry.learner == learner).count() >= GUEST_ADMITTED_MAX
        {
            return Err(full("of your attempts"));
        }
        if peers().count() >= ADMITTED_MAX {
            return Err(full("attempts"));
        }
        line.admitted += 1;
        let number = line.admitted;
        line.entries.push(Entry { number, lane, learner, answer, is_running: false });
        line.advance(lane);
        Ok(Ticket { queue: self.clone(), number })
    }

    /// Where a learner's first attempt is.
    pub(super) fn place(&self, learner: Uuid) -> QueuePlace {
        let (line, mut found) = (self.line(), QueuePlace::default());
        if let Some(own) =
            line.entries.iter().find(|entry| entry.learner == learner && entry.answer.is_some())
        {
            found.running = line.running(own.lane).any(|entry| entry.is_equal_to(own));
            found.place =
                line.placed(own.lane).iter().position(|entry| entry.is_equal_to(own)).map(|index| index + 1);
        }
        found
    }

    fn line(&self) -> MutexGuard<'_, Line> {
        self.line.lock()
    }
}

impl Ticket {
    /// Waits for its turn, unless `known` has a result before. That is asked again whenever a request leaves the queue.
    pub(super) async fn wait<T>(&self, known: impl Fn() -> Option<T>) -> Option<T> {
        loop {
            let changed = self.queue.changed.notified();
            let has_turn =
                self.queue.line().entries.iter().any(|entry| entry.number == self.number && entry.is_running);
            let result = known();
            if has_turn || result.is_some() {
                return result;
            }
            changed.await;
        }
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let mut line = self.queue.line();
        if let Some(index) = line.entries.iter().position(|entry| entry.number == self.number) {
            let left = line.entries.remove(index);
            line.entries.sort_by_key(|entry| entry.is_of_same_guest(&left));
            line.advance(left.lane);
        }
        self.queue.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn attempt(queue: &FairQueue, guest: u128, answer: &str) -> Ticket {
        queue.join(Lane::GuestAttempts, Uuid::from_u128(guest), Some(answer.into())).unwrap()
    }

    fn has_turn(ticket: &Ticket) -> bool {
        ticket.wait(|| None::<()>).now_or_never().is_some()
    }

    fn place(queue: &FairQueue, guest: u128) -> (bool, Option<usize>) {
        let found = queue.place(Uuid::from_u128(guest));
        (found.running, found.place)
    }

    fn busy() -> (FairQueue, Vec<Ticket>) {
        let queue = FairQueue::default();
        let running =
            (0..RUNNING_MAX).map(|guest| attempt(&queue, guest as u128, &guest.to_string())).collect();
        (queue, running)
    }

    #[test]
    fn flooding_guest_holds_one_place() {
        let (queue, mut running) = busy();
        let flood: Vec<Ticket> =
            (1..GUEST_ADMITTED_MAX).map(|n| attempt(&queue, 0, &format!("flood {n}"))).collect();
        assert!(matches!(queue.join(Lane::GuestAttempts, Uuid::nil(), None), Err(ApiError::QueueFull(_))));
        let other = attempt(&queue, 10, "other");
        assert_eq!(place(&queue, 10), (false, Some(1)));
        running.remove(0);
        assert!(has_turn(&other) && !flood.iter().any(has_turn));
        running.clear();
        assert_eq!(flood.iter().filter(|ticket| has_turn(ticket)).count(), 1);
    }

    #[test]
    fn equal_attempts_share_a_place_and_one_runs() {
        let (queue, mut running) = busy();
        let waiting =
            [(10, "a"), (11, "b"), (12, "a"), (13, "1")].map(|(guest, sql)| attempt(&queue, guest, sql));
        let places = [10, 11, 12, 13, 14].map(|guest| place(&queue, guest));
        assert_eq!(
            places,
            [(false, Some(1)), (false, Some(2)), (false, Some(1)), (true, None), (false, None)]
        );
        running.clear();
        assert_eq!(waiting.each_ref().map(has_turn), [true, true, false, true]);
        assert_eq!(waiting[2].wait(|| Some("graded")).now_or_never(), Some(Some("graded")));
    }

    #[test]
    fn steps_and_the_owner_do_not_wait_for_attempts() {
        let (queue, _running) = busy();
        assert!(!has_turn(&attempt(&queue, 10, "a")));
        for lane in [Lane::Owner, Lane::GuestSteps] {
            assert!(has_turn(&queue.join(lane, Uuid::nil(), None).unwrap()));
        }
    }
}
