//! Passes records from the consumers' threads to the shop and its answers back, and tracks who owns each partition.

use std::sync::Arc;
use std::time::{Duration, Instant};

use model::journal::event::Message;
use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::{Notify, oneshot};

use crate::backends::broker::standing::{Ack, CONSUMERS_MAX, PARTITIONS_MAX, delivery};
use crate::backends::broker::{Delivery, MessagePosition};

/// The session of a consumer, if the broker allows one this short. A crash costs this long.
const SESSION_MIN: Duration = Duration::from_secs(2);
/// The least `max.poll.interval.ms`. It leaves room for the slow consumer, which must keep its partition.
const POLL_INTERVAL_MIN: Duration = Duration::from_secs(4);

/// What the shop has done with a record.
#[derive(Debug, Clone, Copy)]
pub(super) enum Outcome {
    Handled,
    /// The consumer reads the record again after this delay.
    SeekBack(Duration),
    Crash,
}

/// How a consumer's wait for the shop ends.
pub(super) enum Answer {
    Given(Outcome, oneshot::Sender<Ack>),
    /// The consumer must leave the group.
    Leave,
    NotYet,
    /// The shop is between two tries of the record, so the consumer must keep its place in the group.
    Retrying,
}

/// The one record that a consumer has polled.
#[derive(Default)]
enum Slot {
    #[default]
    Empty,
    Offered(Message, MessagePosition),
    Taken {
        generation: u64,
        place: MessagePosition,
        is_retried: bool,
    },
    Answered(Outcome, oneshot::Sender<Ack>),
}

#[derive(Debug, Clone, Default)]
pub(super) struct Partition {
    pub owner: Option<u64>,
    /// When the group is expected to give up on its dead or stalled owner.
    pub reassigned_at: Option<Instant>,
    /// Kafka does not count deliveries. These are the first offset that was never delivered, and the latest repeated one
    /// with its count.
    undelivered: u64,
    repeated: Option<(u64, u64)>,
}

impl Partition {
    fn count_delivery(&mut self, offset: u64) -> u64 {
        if offset >= self.undelivered {
            self.undelivered = offset + 1;
            return 1;
        }
        let count = self.repeated.filter(|(last, _)| *last == offset).map_or(2, |(_, count)| count + 1);
        self.repeated = Some((offset, count));
        count
    }
}

pub(super) struct Group {
    pub name: String,
    pub session: Duration,
    pub poll_interval_max: Duration,
    state: Mutex<State>,
    /// For each consumer, wakes its thread.
    changed: Vec<Condvar>,
    arrivals: Arc<Notify>,
}

struct State {
    slots: Vec<Slot>,
    partitions: Vec<Partition>,
    taken: u64,
    members: u64,
    is_cut: bool,
    is_closed: bool,
    /// Why a consumer cannot join.
    refusal: Option<String>,
}

impl State {
    fn must_leave(&self, consumer: u64) -> bool {
        self.is_cut || self.is_closed || consumer >= self.members
    }

    fn grow(&mut self, partitions: usize) {
        self.partitions.resize_with(partitions.max(self.partitions.len()), Partition::default);
    }
}

fn index(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

impl Group {
    /// A group with a consumer for each partition.
    pub(crate) fn new(
        name: String,
        partitions: u64,
        shortest_session: Duration,
        arrivals: Arc<Notify>,
    ) -> Self {
        let session = shortest_session.max(SESSION_MIN);
        let state = State {
            slots: (0..CONSUMERS_MAX).map(|_| Slot::Empty).collect(),
            partitions: vec![Partition::default(); index(partitions)],
            taken: 0,
            members: partitions,
            is_cut: false,
            is_closed: false,
            refusal: None,
        };
        let (changed, poll_interval_max) =
            ((0..CONSUMERS_MAX).map(|_| Condvar::new()).collect(), session.max(POLL_INTERVAL_MIN));
        Self { name, session, poll_interval_max, state: Mutex::new(state), changed, arrivals }
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state.lock());
        for changed in &self.changed {
            changed.notify_all();
        }
    }

    pub(crate) fn set_cut(&self, is_cut: bool) {
        self.change(|state| state.is_cut = is_cut);
    }

    pub(crate) fn close(&self) {
        self.change(|state| state.is_closed = true);
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.state.lock().is_closed
    }

    pub(crate) fn set_members(&self, members: u64) {
        self.change(|state| state.members = members);
    }

    /// Notes that the shop tries the record of this delivery again.
    pub(crate) fn keep(&self, meant: u64) {
        for slot in &mut self.state.lock().slots {
            if let Slot::Taken { generation, is_retried, .. } = slot {
                *is_retried |= *generation == meant;
            }
        }
    }

    pub(crate) fn must_leave(&self, consumer: u64) -> bool {
        self.state.lock().must_leave(consumer)
    }

    pub(crate) fn partitions(&self) -> Vec<Partition> {
        self.state.lock().partitions.clone()
    }

    pub(crate) fn partition_count(&self) -> usize {
        self.state.lock().partitions.len()
    }

    /// Tells the members that the topic has this many partitions.
    pub(crate) fn grow(&self, partitions: usize) {
        self.state.lock().grow(partitions);
    }

    pub(crate) fn refusal(&self) -> Option<String> {
        self.state.lock().refusal.clone()
    }

    pub(crate) fn set_refusal(&self, refusal: String) {
        self.state.lock().refusal = Some(refusal);
    }

    pub(crate) fn is_ready(&self, consumer: u64) -> bool {
        matches!(self.state.lock().slots.get(index(consumer)), Some(Slot::Offered(..)))
    }

    pub(crate) fn take(&self, consumer: u64) -> Option<Delivery> {
        let state = &mut *self.state.lock();
        let slot = state.slots.get_mut(index(consumer))?;
        let Slot::Offered(message, place) = slot else { return None };
        let number = state.partitions.get_mut(index(place.partition))?.count_delivery(place.offset);
        state.taken += 1;
        let taken = Delivery { generation: state.taken, ..delivery(message.clone(), *place, number) };
        *slot = Slot::Taken { generation: taken.generation, place: taken.place, is_retried: false };
        Some(taken)
    }

    /// Tells a consumer what became of its record, which is named by its position and, if known, its `generation`.
    pub(crate) fn answer(
        &self,
        place: MessagePosition,
        generation: Option<u64>,
        outcome: Outcome,
    ) -> oneshot::Receiver<Ack> {
        let ((reply, receiver), mut state) = (oneshot::channel(), self.state.lock());
        let is_meant = |slot: &Slot| matches!(slot, Slot::Taken { generation: number, place: at, .. } if *at == place && generation.is_none_or(|it| it == *number));
        if let Some(consumer) = state.slots.iter().position(is_meant) {
            state.slots[consumer] = Slot::Answered(outcome, reply);
            self.changed[consumer].notify_all();
        }
        receiver
    }

    /// Starts the countdown on a consumer's partitions.
    pub(crate) fn expect_reassignment(&self, consumer: u64, after: Duration) {
        for partition in self.state.lock().partitions.iter_mut().filter(|it| it.owner == Some(consumer)) {
            partition.reassigned_at = Some(Instant::now() + after);
        }
    }

    pub(crate) fn assign(&self, consumer: u64, partitions: impl Iterator<Item = u64>) {
        let mut state = self.state.lock();
        state.refusal = None;
        for number in partitions {
            // A rebalance for another reason can assign a new partition before its addition has returned.
            state.grow(index(PARTITIONS_MAX.min(number + 1)));
            if let Some(partition) = state.partitions.get_mut(index(number)) {
                (partition.owner, partition.reassigned_at) = (Some(consumer), None);
            }
        }
    }

    pub(crate) fn revoke(&self, consumer: u64) {
        for partition in &mut self.state.lock().partitions {
            partition.owner.take_if(|owner| *owner == consumer);
        }
    }

    pub(crate) fn offer(&self, consumer: u64, message: Message, place: MessagePosition) {
        self.state.lock().slots[index(consumer)] = Slot::Offered(message, place);
        self.arrivals.notify_waiters();
    }

    /// Waits for the shop's answer to an offered record. In a cut, a record that was taken is still answered.
    pub(crate) fn wait_for_answer(&self, consumer: u64, wait_max: Duration) -> Answer {
        let has_ended = |state: &State| match state.slots[index(consumer)] {
            Slot::Answered(..) => true,
            Slot::Taken { .. } => state.is_closed,
            _ => state.must_leave(consumer),
        };
        let mut state = self.wait(consumer, wait_max, has_ended);
        if !has_ended(&state) {
            let is_retried = matches!(state.slots[index(consumer)], Slot::Taken { is_retried: true, .. });
            return if is_retried { Answer::Retrying } else { Answer::NotYet };
        }
        match std::mem::take(&mut state.slots[index(consumer)]) {
            Slot::Answered(outcome, reply) => Answer::Given(outcome, reply),
            _ => Answer::Leave,
        }
    }

    /// Sleeps, unless the group closes.
    pub(crate) fn sleep(&self, consumer: u64, duration: Duration) {
        drop(self.wait(consumer, duration, |state| state.is_closed));
    }

    fn wait(
        &self,
        consumer: u64,
        wait_max: Duration,
        has_ended: impl Fn(&State) -> bool,
    ) -> MutexGuard<'_, State> {
        let mut state = self.state.lock();
        self.changed[index(consumer)].wait_while_for(&mut state, |state| !has_ended(state), wait_max);
        state
    }
}
