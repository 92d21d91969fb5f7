//! Keeps a standing topic in this process's memory.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::{BoxFuture, ready};
use model::journal::event::Message;
use model::shop::BrokerState;
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::{Abilities, Ack, Owners, Topic, delivery, one_more};
use crate::backends::broker::{Delivery, MESSAGES_MAX, MessagePosition};
use crate::backends::store::BackendError;

/// A message whose consumer died is redelivered after this.
const ACK_TIMEOUT: Duration = Duration::from_secs(1);

/// The embedded broker's standing topic. It holds at most `MESSAGES_MAX` unacknowledged messages.
pub struct MemoryTopic {
    state: Mutex<State>,
    arrivals: Arc<Notify>,
}

struct State {
    partitions: Vec<VecDeque<Stored>>,
    /// Offsets count over all partitions, so the lowest one is the oldest message.
    next_offset: u64,
    is_shared: bool,
    owners: Owners,
}

struct Stored {
    message: Message,
    offset: u64,
    deliveries: u64,
    /// When it may be delivered; `None` while a consumer has it.
    due: Option<Instant>,
}

impl MemoryTopic {
    /// An empty topic, which wakes the waiters of `arrivals` when a message may have become ready.
    pub fn new(partitions: u64, arrivals: Arc<Notify>) -> Self {
        let owners = Owners::new(partitions);
        let partitions = (0..partitions).map(|_| VecDeque::new()).collect();
        Self { state: Mutex::new(State { partitions, next_offset: 0, is_shared: false, owners }), arrivals }
    }

    fn redeliver(&self, place: MessagePosition, delay: Duration) {
        if let Some((partition, index)) = self.state.lock().locate(place) {
            partition[index].due = Some(Instant::now() + delay);
        }
    }

    fn done(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        self.arrivals.notify_waiters();
        Box::pin(ready(Ok(())))
    }
}

impl State {
    /// The partition and index of the consumer's next message.
    fn next(&self, consumer: u64) -> Option<(usize, usize)> {
        if !self.owners.is_member(consumer) {
            return None;
        }
        let now = Instant::now();
        let is_due = |stored: &Stored| stored.due.is_some_and(|due| due <= now);
        let first = |(number, stored): (usize, &VecDeque<Stored>)| {
            if self.is_shared {
                return Some((number, stored.iter().position(is_due)?));
            }
            let is_own = self.owners.owner(number as u64) == Some(consumer);
            (is_own && stored.front().is_some_and(is_due)).then_some((number, 0))
        };
        let firsts = self.partitions.iter().enumerate().filter_map(first);
        firsts.min_by_key(|&(number, index)| self.partitions[number][index].offset)
    }

    fn locate(&mut self, place: MessagePosition) -> Option<(&mut VecDeque<Stored>, usize)> {
        let partition = self.partitions.get_mut(usize::try_from(place.partition).ok()?)?;
        let index = partition.binary_search_by_key(&place.offset, |stored| stored.offset).ok()?;
        Some((partition, index))
    }

    fn append(&mut self, message: &Message, partition: u64) -> Result<MessagePosition, BackendError> {
        if self.partitions.iter().map(VecDeque::len).sum::<usize>() >= MESSAGES_MAX {
            return Err(BackendError::Lost(format!(
                "the broker holds {MESSAGES_MAX} messages and takes no more"
            )));
        }
        let stored = usize::try_from(partition).ok().and_then(|number| self.partitions.get_mut(number));
        let stored =
            stored.ok_or_else(|| BackendError::Broken(format!("there is no partition {partition}")))?;
        let offset = self.next_offset;
        self.next_offset += 1;
        stored.push_back(Stored {
            message: message.clone(),
            offset,
            deliveries: 0,
            due: Some(Instant::now()),
        });
        Ok(MessagePosition { partition, offset })
    }
}

impl Topic for MemoryTopic {
    fn version(&self) -> String {
        "embedded broker".into()
    }

    fn append<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        let appended = self.state.lock().append(message, partition);
        self.arrivals.notify_waiters();
        Box::pin(ready(appended))
    }

    fn is_ready(&self, consumer: u64) -> bool {
        self.state.lock().next(consumer).is_some()
    }

    fn take(&self, consumer: u64) -> Option<Delivery> {
        let mut state = self.state.lock();
        let (partition, index) = state.next(consumer)?;
        let stored = &mut state.partitions[partition][index];
        stored.deliveries += 1;
        stored.due = None;
        let place = MessagePosition { partition: partition as u64, offset: stored.offset };
        Some(delivery(stored.message.clone(), place, stored.deliveries))
    }

    fn ack(&self, place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>> {
        if let Some((partition, index)) = self.state.lock().locate(place) {
            partition.remove(index);
        }
        self.done()
    }

    fn nack(&self, place: MessagePosition, delay: Duration) -> BoxFuture<'_, Result<(), BackendError>> {
        self.redeliver(place, delay);
        self.done()
    }

    fn abandon(&self, place: MessagePosition) {
        self.redeliver(place, ACK_TIMEOUT);
    }

    fn share(&self, is_shared: bool) -> BoxFuture<'_, Result<(), BackendError>> {
        self.state.lock().is_shared = is_shared;
        self.done()
    }

    fn set_consumers(&self, consumers: u64) {
        self.state.lock().owners.set_consumers(consumers);
    }

    fn lag(&self) -> BoxFuture<'_, Result<Vec<u64>, BackendError>> {
        Box::pin(ready(Ok(self.state.lock().partitions.iter().map(|stored| stored.len() as u64).collect())))
    }

    fn acknowledge<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<Ack, BackendError>> {
        Box::pin(async move {
            let refusal = self.state.lock().owners.refusal(delivery);
            match refusal {
                Some(refusal) => Ok(refusal),
                None => self.ack(delivery.place).await.map(|()| Ack::Accepted),
            }
        })
    }

    fn stall(&self, consumer: u64, delivery: &Delivery) {
        self.state.lock().owners.stall(consumer, delivery, ACK_TIMEOUT);
        self.abandon(delivery.place);
    }

    fn rejoin(&self, consumer: u64) {
        self.state.lock().owners.rejoin(consumer);
    }

    fn abilities(&self) -> Abilities {
        Abilities { adds_partitions: true, ..Abilities::default() }
    }

    fn partitions(&self) -> u64 {
        self.state.lock().partitions.len() as u64
    }

    fn add_partition(&self) -> BoxFuture<'_, Result<u64, BackendError>> {
        Box::pin(async move {
            let partitions = one_more(self.partitions())?;
            self.state.lock().partitions.push(VecDeque::new());
            Ok(partitions)
        })
    }

    fn broker_state(&self) -> BrokerState {
        let state = self.state.lock();
        state.owners.state(state.partitions.len() as u64)
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        self.state.lock().partitions.iter_mut().for_each(VecDeque::clear);
        self.done()
    }
}
