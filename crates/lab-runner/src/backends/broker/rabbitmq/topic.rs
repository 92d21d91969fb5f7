//! Implements the shop's topic on RabbitMQ: publishes with confirms, settles deliveries, and reads the queues' lengths.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use futures::future::{BoxFuture, join, ready};
use lapin::options::{BasicAckOptions, BasicNackOptions, BasicPublishOptions, BasicRejectOptions};
use model::journal::event::Message;
use model::shop::{BrokerState, Lane};
use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedSemaphorePermit};
use tokio::time::{sleep, timeout};

use super::consumers::Consumers;
use super::dead_letters::DeadLetters;
use super::link::{LazyLink, Server};
use super::returns::{Confirm, Fate, Returns};
use super::topology::{Queue, Topology, decode, properties};
use crate::backends::broker::standing::{Abilities, Ack, DELIVERIES_MAX, Topic, one_more};
use crate::backends::broker::{DeadLetter, Delivery, MessagePosition};
use crate::backends::store::BackendError;

/// How often a server that is down is tried, and a queue is asked whether it has drained.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// A server that has just come back gets this long to store what it had received before.
const LATE_PUBLISH_MAX: Duration = Duration::from_secs(1);
/// How long the addition of a partition waits for a consumer to take its queue.
const SUBSCRIPTION_MAX: Duration = Duration::from_secs(10);
/// How often the queue of dead letters is declared again. It has no consumer, and would otherwise expire.
const RENEW_EVERY: Duration = Duration::from_mins(1);

/// A number of messages for each work queue: the partitions in their order, and then the shared queue.
type Lengths = BTreeMap<Queue, u64>;

pub(super) struct RabbitTopic {
    server: Server,
    topology: Topology,
    publisher: LazyLink,
    returns: Returns,
    /// Declares and measures the queues. It stays open in a cut.
    monitor: LazyLink,
    consumers: Consumers,
    dead_letters: DeadLetters,
    is_shared: AtomicBool,
    published: AtomicU64,
    /// The ready messages of each work queue, as last read.
    ready: Mutex<Lengths>,
    /// Why the last reading failed.
    outage: Mutex<Option<String>>,
    place: Mutex<Option<OwnedSemaphorePermit>>,
}

#[derive(Clone, Copy)]
enum Answer {
    Ack,
    Requeue,
    /// Counts towards the delivery limit in every version of RabbitMQ.
    Reject,
    /// Sends the message to the queue of dead letters at once.
    Discard,
}

impl RabbitTopic {
    pub(super) async fn open(
        server: Server,
        name: String,
        partitions: u64,
        arrivals: Arc<Notify>,
        place: OwnedSemaphorePermit,
    ) -> Result<Self, BackendError> {
        let link = |role: &str| LazyLink::new(server.clone(), format!("{name} {role}"));
        let (publisher, monitor) = (link("publisher"), link("monitor"));
        let topology = Topology::new(name, partitions);
        let topic = Self {
            consumers: Consumers::new(server.clone(), topology.clone(), arrivals),
            ready: Mutex::default(),
            server,
            topology,
            publisher,
            returns: Returns::default(),
            monitor,
            dead_letters: DeadLetters::default(),
            is_shared: AtomicBool::new(false),
            published: AtomicU64::new(0),
            outage: Mutex::default(),
            place: Mutex::new(Some(place)),
        };
        if let Err(error) = topic.declare().await {
            // The first failure says more than one of the clean-up would.
            let _ = topic.tear_down().await;
            return Err(error);
        }
        Ok(topic)
    }

    async fn declare(&self) -> Result<(), BackendError> {
        self.server.call(self.topology.declare(&self.monitor.get().await?.channel)).await
    }

    async fn renew_dead_letters(&self) -> Result<(), BackendError> {
        let link = self.monitor.get().await?;
        self.server.call(self.topology.declare_queue(&link.channel, Queue::DeadLetters)).await
    }

    async fn publish(&self, message: &Message, place: MessagePosition) -> Result<(), BackendError> {
        let is_shared = self.is_shared.load(Ordering::Relaxed);
        let key = if is_shared { Queue::Shared } else { Queue::Partition(place.partition) }.routing_key();
        let payload = serde_json::to_vec(message).map_err(|error| BackendError::Broken(error.to_string()))?;
        let (link, exchange) = (self.publisher.get().await?, self.topology.exchange.as_str().into());
        // Without `mandatory`, RabbitMQ confirms a message that no queue has taken.
        let options = BasicPublishOptions { mandatory: true, immediate: false };
        let publish = async {
            let sent = link.channel.basic_publish(
                exchange,
                key.into(),
                options,
                &payload,
                properties(message, place),
            );
            let confirmation =
                self.server.call(async { sent.await?.await }).await.inspect_err(|_| link.break_off())?;
            let is_ack = confirmation.is_ack();
            let returned = confirmation.take_message().and_then(|returned| decode(&returned.delivery));
            Ok(Confirm { is_ack, returned: returned.map(|(_, place)| place.offset) })
        };
        match self.returns.fate_of(place.offset, publish).await? {
            Fate::Stored => Ok(()),
            Fate::Unroutable => Err(self.server.error("has no queue for a message; reset the system")),
            Fate::Refused => Err(self.server.error("has refused a message: its queue is full or down")),
            Fate::Unknown => Err(self.server.error("has not confirmed all messages in flight")),
        }
    }

    /// Returns false if the delivery's connection has ended, which requeues it.
    async fn answer(&self, is_meant: impl Fn(&Delivery) -> bool + Copy, answer: Answer) -> bool {
        let Some(acker) = self.consumers.acker(is_meant) else { return false };
        let sent = async {
            match answer {
                Answer::Ack => acker.ack(BasicAckOptions::default()).await,
                Answer::Requeue => acker.nack(BasicNackOptions { multiple: false, requeue: true }).await,
                Answer::Reject => acker.reject(BasicRejectOptions { requeue: true }).await,
                Answer::Discard => acker.reject(BasicRejectOptions { requeue: false }).await,
            }
        };
        let sent = self.server.call(sent).await;
        if sent.is_err() {
            self.consumers.crash(is_meant);
        }
        self.consumers.forget(is_meant);
        // After an error the ack may have arrived, so a redelivery is not certain.
        sent.unwrap_or(true)
    }

    fn settle(
        &self,
        is_meant: impl Fn(&Delivery) -> bool + Copy + Send + Sync + 'static,
        answer: Answer,
        delay: Duration,
    ) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            // RabbitMQ has no delayed redelivery, so the consumer waits.
            sleep(delay).await;
            self.answer(is_meant, answer).await;
            Ok(())
        })
    }

    /// Reads the queues. Returns the ready and unacknowledged messages of each work queue.
    async fn measure(&self) -> Result<Lengths, BackendError> {
        let read = async {
            let (link, mut ready) = (self.monitor.get().await?, Lengths::new());
            let reading = async {
                for queue in self.topology.work_queues() {
                    ready.insert(queue, self.topology.ready(&link.channel, queue).await?);
                }
                self.dead_letters.refresh(&self.topology, &link.channel).await
            };
            self.server.call(reading).await.inspect_err(|_| link.break_off()).map(|()| ready)
        };
        let read: Result<Lengths, BackendError> = read.await;
        *self.outage.lock() = read.as_ref().err().map(|error| error.clone().into_sentence());
        let ready = read?;
        self.ready.lock().clone_from(&ready);
        Ok(ready
            .into_iter()
            .map(|(queue, ready)| (queue, ready + self.consumers.unacknowledged(queue)))
            .collect())
    }

    /// Notices the end of an outage, closes the publisher in a cut, and keeps the dead letters from expiring.
    async fn look_after(&self) {
        let mut declared = Instant::now();
        loop {
            sleep(LOOK_EVERY).await;
            if self.consumers.is_cut() {
                self.publisher.close().await;
            }
            let is_due = declared.elapsed() >= RENEW_EVERY;
            if !is_due && self.check_connected().is_ok() {
                continue;
            }
            // The reading comes first: a declaration would hide that a queue was lost with its messages.
            let is_reachable = self.measure().await.is_ok();
            if is_reachable && is_due && self.renew_dead_letters().await.is_ok() {
                declared = Instant::now();
            }
        }
    }
}

fn same_as(delivery: &Delivery) -> impl Fn(&Delivery) -> bool + Copy + use<> {
    let number = delivery.generation;
    move |other| other.generation == number
}

impl Topic for RabbitTopic {
    fn version(&self) -> String {
        "RabbitMQ".into()
    }

    fn abilities(&self) -> Abilities {
        Abilities { repeats: true, reorders: true, adds_partitions: true, keeps_dead_letters: true }
    }

    fn append<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        let place = MessagePosition { partition, offset: self.published.fetch_add(1, Ordering::Relaxed) };
        Box::pin(async move { self.publish(message, place).await.map(|()| place) })
    }

    fn is_ready(&self, consumer: u64) -> bool {
        self.consumers.is_ready(consumer)
    }

    fn take(&self, consumer: u64) -> Option<Delivery> {
        self.consumers.take(consumer)
    }

    fn ack(&self, place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>> {
        self.settle(move |it| it.place == place, Answer::Ack, Duration::ZERO)
    }

    fn nack(&self, place: MessagePosition, delay: Duration) -> BoxFuture<'_, Result<(), BackendError>> {
        self.settle(move |it| it.place == place, Answer::Reject, delay)
    }

    fn abandon(&self, place: MessagePosition) {
        self.consumers.crash(|it| it.place == place);
    }

    fn acknowledge<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<Ack, BackendError>> {
        Box::pin(async move {
            let is_sent = self.answer(same_as(delivery), Answer::Ack).await;
            Ok(if is_sent { Ack::Accepted } else { Ack::Refused("its connection had ended".into()) })
        })
    }

    fn requeue<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<(), BackendError>> {
        self.settle(same_as(delivery), Answer::Requeue, Duration::ZERO)
    }

    fn reject<'a>(
        &'a self,
        delivery: &'a Delivery,
        delay: Duration,
    ) -> BoxFuture<'a, Result<(), BackendError>> {
        self.settle(same_as(delivery), Answer::Reject, delay)
    }

    /// At the last delivery, the queue's delivery limit does the rest.
    fn dead_letter<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<(), BackendError>> {
        let answer = if delivery.number < DELIVERIES_MAX { Answer::Discard } else { Answer::Reject };
        self.settle(same_as(delivery), answer, Duration::ZERO)
    }

    fn dead_letters(&self) -> Vec<DeadLetter> {
        self.dead_letters.list()
    }

    fn remove_dead_letter(&self, place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            let link = self.monitor.get().await?;
            let removed =
                self.server.call(self.dead_letters.remove(&self.topology, &link.channel, place)).await;
            removed.inspect_err(|_| link.break_off())
        })
    }

    fn crash(&self, delivery: &Delivery) {
        self.consumers.crash(same_as(delivery));
    }

    fn stall(&self, consumer: u64, delivery: &Delivery) {
        self.consumers.stall(consumer, delivery);
    }

    fn rejoin(&self, consumer: u64) {
        self.consumers.rejoin(consumer);
    }

    fn set_cut(&self, is_cut: bool) {
        self.consumers.set_cut(is_cut);
    }

    /// Messages that are already in a queue stay there, and are consumed from it.
    fn share(&self, is_shared: bool) -> BoxFuture<'_, Result<(), BackendError>> {
        self.is_shared.store(is_shared, Ordering::Relaxed);
        Box::pin(ready(Ok(())))
    }

    fn set_consumers(&self, consumers: u64) {
        self.consumers.set_count(consumers);
    }

    /// The shared queue counts as part of the first partition.
    fn lag(&self) -> BoxFuture<'_, Result<Vec<u64>, BackendError>> {
        Box::pin(async move {
            self.check_connected()?;
            let mut lag: Vec<u64> = self.measure().await?.into_values().collect();
            if let Some((shared, first)) = lag.pop().zip(lag.first_mut()) {
                *first += shared;
            }
            Ok(lag)
        })
    }

    fn partitions(&self) -> u64 {
        self.topology.partitions()
    }

    fn add_partition(&self) -> BoxFuture<'_, Result<u64, BackendError>> {
        Box::pin(async move {
            let partitions = one_more(self.partitions())?;
            self.check_connected()?;
            // On a connection of its own: a refusal closes the channel, which the monitor would take for an outage.
            let link = self.server.connect(&format!("{} admin", self.topology.exchange)).await?;
            self.server.call(self.topology.add_partition(&link.channel)).await?;
            link.close().await;
            let subscribed = async {
                while self.consumers.subscriber(partitions - 1).is_none() && !self.consumers.is_cut() {
                    sleep(LOOK_EVERY).await;
                }
            };
            // The queue exists, so a late subscriber is no failure.
            let _ = timeout(SUBSCRIPTION_MAX, subscribed).await;
            Ok(partitions)
        })
    }

    fn broker_state(&self) -> BrokerState {
        let mut state = BrokerState { name: Some(self.topology.exchange.clone()), ..BrokerState::default() };
        for queue in self.topology.work_queues() {
            let ready = self.ready.lock().get(&queue).copied().unwrap_or(0);
            let mut lane = Lane {
                ready: Some(ready),
                unacknowledged: Some(self.consumers.unacknowledged(queue)),
                ..Lane::default()
            };
            if let Queue::Partition(partition) = queue {
                lane.partition = u8::try_from(partition).ok();
                lane.owner = self.consumers.subscriber(partition).and_then(|it| u8::try_from(it).ok());
            }
            state.lanes.push(lane);
        }
        state
    }

    fn check_connected(&self) -> Result<(), BackendError> {
        self.outage.lock().clone().map_or(Ok(()), |cause| Err(BackendError::Lost(cause)))
    }

    /// RabbitMQ has no offsets, so this waits until each queue has been seen empty. It does so twice, because a
    /// message that is on its way to a consumer, or back into its queue, is in no count.
    fn wait_until_consumed(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.measure().await?;
            for pause in [LATE_PUBLISH_MAX, LOOK_EVERY] {
                sleep(pause).await;
                let mut waiting = self.measure().await?;
                waiting.retain(|_, length| *length > 0);
                while !waiting.is_empty() {
                    sleep(LOOK_EVERY).await;
                    let lengths = self.measure().await?;
                    waiting.retain(|queue, _| lengths.get(queue).is_some_and(|length| *length > 0));
                }
            }
            Ok(())
        })
    }

    fn drive(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            join(self.consumers.run_all(), self.look_after()).await;
        })
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.place.lock().take();
            // A request that was cancelled with the shop may have left the old connection waiting.
            join(self.consumers.close(), join(self.publisher.close(), self.monitor.close())).await;
            let link = self.monitor.get().await?;
            let deleted = self.server.call(self.topology.delete(&link.channel)).await;
            drop(link);
            self.monitor.close().await;
            deleted
        })
    }
}
