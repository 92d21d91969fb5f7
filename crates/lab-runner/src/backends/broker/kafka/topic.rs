//! Implements the shop's topic on Kafka: produces records, starts the group's members, and reads the offsets.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::future::{BoxFuture, ready};
use model::journal::event::Message;
use model::shop::{BrokerState, Lane};
use parking_lot::Mutex;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer};
use rdkafka::{Offset, TopicPartitionList};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};
use tokio_util::task::TaskTracker;

use super::admin::{Admin, dead_letters_name};
use super::client::{ANSWER_MAX, Causes, Client, Cluster, blocking, forget_errors, partitions_in, spawn};
use super::dead_letters::{self, DeadLetters};
use super::group::{Group, Outcome};
use super::{InUse, member};
use crate::backends::broker::shop_brokers::PREFIX;
use crate::backends::broker::standing::{Abilities, Ack, CONSUMERS_MAX, Topic, one_more};
use crate::backends::broker::{DeadLetter, Delivery, MESSAGES_MAX, MessagePosition};
use crate::backends::store::BackendError;

/// How often a broker that is down is tried, and the group or its offsets are looked at.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// How long a new group may take to give each member a partition. A default broker waits 3 s for further members.
const ASSIGNMENT_MAX: Duration = Duration::from_secs(30);
/// How long the members may take to leave, or a crashed one to expire, when the topic is removed.
const LEAVING_MAX: Duration = Duration::from_secs(7);
/// A broker that has just come back gets this long to store what it had received before.
const LATE_PUBLISH_MAX: Duration = Duration::from_secs(1);

type Sender = Client<FutureProducer<Causes>>;

pub(super) struct KafkaTopic {
    cluster: Cluster,
    group: Arc<Group>,
    dead_letters: Arc<DeadLetters>,
    /// Reads the offsets, without joining the group. It stays connected in a cut.
    monitor: Arc<Client<BaseConsumer<Causes>>>,
    /// Made when it is needed. After an error it is replaced, so that it sends nothing late.
    producer: Mutex<Option<Arc<Sender>>>,
    is_shared: AtomicBool,
    /// Each partition's offsets, as last read.
    offsets: Mutex<Vec<Offsets>>,
    /// Why the last reading failed.
    outage: Mutex<Option<String>>,
    threads: TaskTracker,
    in_use: Mutex<Option<InUse>>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Offsets {
    end: u64,
    committed: u64,
}

impl Offsets {
    const fn lag(self) -> u64 {
        self.end.saturating_sub(self.committed)
    }
}

impl KafkaTopic {
    /// Creates the topics, and returns when each member has its partition.
    pub(crate) async fn open(
        cluster: Cluster,
        in_use: InUse,
        partitions: u64,
        arrivals: Arc<Notify>,
    ) -> Result<Self, BackendError> {
        let (name, admin) = (in_use.name.clone(), Admin::new(&cluster)?);
        let monitor: Arc<Client<BaseConsumer<Causes>>> =
            Arc::new(cluster.client(&cluster.consumer_config("monitor", &name))?);
        let broker = blocking({
            let (cluster, monitor, name) = (cluster.clone(), monitor.clone(), name.clone());
            // Another name than the topic's, which the client would remember as missing.
            move || match monitor.fetch_metadata(Some(&dead_letters_name(&name)), ANSWER_MAX) {
                Ok(metadata) => Ok(metadata.brokers().first().map_or(0, |broker| broker.id())),
                Err(error) => Err(cluster.failure(&monitor, &error)),
            }
        });
        let group =
            Group::new(name.clone(), partitions, admin.shortest_session(broker.await?).await, arrivals);
        let topic = Self {
            offsets: Mutex::new(vec![Offsets::default(); group.partitions().len()]),
            cluster,
            group: Arc::new(group),
            dead_letters: Arc::default(),
            monitor,
            producer: Mutex::default(),
            is_shared: AtomicBool::new(false),
            outage: Mutex::default(),
            threads: TaskTracker::new(),
            in_use: Mutex::new(Some(in_use)),
        };
        // The first failure says more than one of the clean-up would.
        if let Err(error) = admin.create_topics(&name, i32::try_from(partitions).unwrap_or(i32::MAX)).await {
            let _ = admin.delete_topics(&name).await;
            return Err(error);
        }
        if let Err(error) = topic.start().await {
            let _ = topic.tear_down().await;
            return Err(error);
        }
        Ok(topic)
    }

    async fn start(&self) -> Result<(), BackendError> {
        let began = Instant::now();
        // A client that asks for the topic before every broker knows it would wait long before it asks again.
        while let Err(error) = self.read_offsets().await {
            if began.elapsed() >= ANSWER_MAX {
                return Err(error);
            }
            sleep(LOOK_EVERY).await;
        }
        self.start_threads()?;
        let (producer, name) = (self.producer()?, self.group.name.clone());
        // The producer connects now, so that the first order need not wait for that.
        blocking(move || Ok(producer.client().fetch_metadata(Some(&name), ANSWER_MAX).is_ok())).await?;
        while !self.group.partitions().iter().zip(0..).all(|(it, number)| it.owner == Some(number)) {
            if let Some(refusal) = self.group.refusal() {
                return Err(BackendError::Lost(refusal));
            }
            if began.elapsed() >= ASSIGNMENT_MAX {
                let seconds = ASSIGNMENT_MAX.as_secs();
                return Err(self
                    .cluster
                    .error(&format!("has not assigned the partitions within {seconds} s")));
            }
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// Adds partitions in Kafka, and waits for the rebalance that gives them an owner.
    async fn grow(&self, partitions: usize) -> Result<(), BackendError> {
        Admin::new(&self.cluster)?.grow_topic(&self.group.name, partitions).await?;
        let began = Instant::now();
        while !self.clients_know(partitions).await? {
            if began.elapsed() >= ASSIGNMENT_MAX {
                return Err(self.cluster.error("has accepted a new partition, but does not serve it"));
            }
            sleep(LOOK_EVERY).await;
        }
        self.group.grow(partitions);
        // The partition exists, so a late rebalance is no failure: records wait for their consumer.
        let is_assigned = || self.group.partitions().iter().all(|it| it.owner.is_some());
        while !is_assigned() && !self.group.must_leave(0) && began.elapsed() < ASSIGNMENT_MAX {
            sleep(LOOK_EVERY).await;
        }
        Ok(())
    }

    /// Refreshes the metadata of the producer and the monitor. True if both can use this many partitions.
    async fn clients_know(&self, partitions: usize) -> Result<bool, BackendError> {
        let (producer, monitor, name) = (self.producer()?, self.monitor.clone(), self.group.name.clone());
        blocking(move || {
            let answers = [
                producer.client().fetch_metadata(Some(&name), ANSWER_MAX),
                monitor.fetch_metadata(Some(&name), ANSWER_MAX),
            ];
            let knowing = answers.iter().flatten().filter(|it| partitions_in(it, &name) >= partitions);
            Ok(knowing.count() == answers.len() && offsets(&monitor, &name, partitions).is_ok())
        })
        .await
    }

    fn start_threads(&self) -> Result<(), BackendError> {
        let (reader, letters) =
            (dead_letters::subscribe(&self.cluster, &self.group)?, self.dead_letters.clone());
        let (group, running) = (self.group.clone(), self.threads.token());
        spawn("kafka-dead-letters", move || {
            letters.read(&reader, &group);
            drop((reader, running));
        })?;
        (0..CONSUMERS_MAX).try_for_each(|number| {
            let (cluster, group, running) = (self.cluster.clone(), self.group.clone(), self.threads.token());
            spawn("kafka-consumer", move || {
                member::run(&cluster, &group, number);
                drop(running);
            })
        })
    }

    fn producer(&self) -> Result<Arc<Sender>, BackendError> {
        let mut slot = self.producer.lock();
        if let Some(producer) = &*slot {
            return Ok(producer.clone());
        }
        let mut config = self.cluster.config("producer");
        config.set("enable.idempotence", "true").set("linger.ms", "0");
        config.set("message.timeout.ms", ANSWER_MAX.as_millis().to_string());
        Ok(slot.insert(Arc::new(self.cluster.client(&config)?)).clone())
    }

    /// Returns the record's offset, once all replicas in sync have it.
    async fn produce(&self, record: FutureRecord<'_, str, Vec<u8>>) -> Result<u64, BackendError> {
        let producer = self.producer()?;
        let sent = producer.send(record, Duration::ZERO).await;
        sent.map(|stored| stored.offset.unsigned_abs()).map_err(|(error, _)| {
            self.producer.lock().take_if(|current| Arc::ptr_eq(current, &producer));
            match error.rdkafka_error_code() {
                Some(RDKafkaErrorCode::TopicAuthorizationFailed) => self.cluster.error(&format!(
                    "refuses a record: this user needs the right Write for the prefix {PREFIX}"
                )),
                _ => self.cluster.error(&format!("has not confirmed a record: {error}")),
            }
        })
    }

    async fn read_offsets(&self) -> Result<Vec<Offsets>, BackendError> {
        let (cluster, monitor, group) = (self.cluster.clone(), self.monitor.clone(), self.group.clone());
        let read = blocking(move || match offsets(&monitor, &group.name, group.partition_count()) {
            Ok(offsets) => {
                forget_errors(&monitor);
                Ok(offsets)
            }
            Err(error) => Err(explain(&cluster, &monitor, &error)),
        });
        let read = read.await;
        *self.outage.lock() = read.as_ref().err().map(|error| error.clone().into_sentence());
        read.inspect(|offsets| self.offsets.lock().clone_from(offsets))
    }

    /// Passes on an outcome that needs no reply.
    fn tell(
        &self,
        place: MessagePosition,
        generation: Option<u64>,
        outcome: Outcome,
    ) -> BoxFuture<'_, Result<(), BackendError>> {
        drop(self.group.answer(place, generation, outcome));
        Box::pin(ready(Ok(())))
    }
}

fn offsets(monitor: &BaseConsumer<Causes>, topic: &str, partitions: usize) -> KafkaResult<Vec<Offsets>> {
    let mut list = TopicPartitionList::new();
    for partition in (0..).take(partitions) {
        list.add_partition_offset(topic, partition, Offset::End)?;
    }
    let numbers = |list: TopicPartitionList| -> KafkaResult<Vec<u64>> {
        let number = |offset| if let Offset::Offset(offset) = offset { offset.unsigned_abs() } else { 0 };
        list.elements().iter().map(|it| it.error().map(|()| number(it.offset()))).collect()
    };
    // In this order, no commit is ahead of its end offset.
    let committed = numbers(monitor.committed_offsets(list.clone(), ANSWER_MAX)?)?;
    let ends = numbers(monitor.offsets_for_times(list, ANSWER_MAX)?)?;
    Ok(ends.into_iter().zip(committed).map(|(end, committed)| Offsets { end, committed }).collect())
}

fn explain(cluster: &Cluster, monitor: &BaseConsumer<Causes>, error: &KafkaError) -> BackendError {
    use RDKafkaErrorCode as Code;
    match error.rdkafka_error_code() {
        Some(
            Code::UnknownTopicOrPartition
            | Code::UnknownPartition
            | Code::UnknownTopic
            | Code::UnknownTopicId,
        ) => cluster.error("does not know this system's topic; if that lasts, reset the system"),
        Some(Code::GroupAuthorizationFailed | Code::TopicAuthorizationFailed) => {
            cluster.error(&format!("does not let this user read topics and groups with the prefix {PREFIX}"))
        }
        _ => cluster.failure(monitor, error),
    }
}

fn payload(message: &Message) -> Result<Vec<u8>, BackendError> {
    serde_json::to_vec(message).map_err(|error| BackendError::Broken(error.to_string()))
}

impl Drop for KafkaTopic {
    fn drop(&mut self) {
        self.group.close();
    }
}

impl Topic for KafkaTopic {
    fn version(&self) -> String {
        "Apache Kafka".into()
    }

    fn abilities(&self) -> Abilities {
        Abilities { repeats: true, reorders: false, adds_partitions: true, keeps_dead_letters: true }
    }

    /// While the topic is shared, a record has no key, and an order's events go to one partition after the other.
    fn append<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        Box::pin(async move {
            let offsets = self.offsets.lock().clone();
            if offsets.iter().map(|it| it.lag()).sum::<u64>() >= MESSAGES_MAX as u64 {
                return Err(self
                    .cluster
                    .error(&format!("holds {MESSAGES_MAX} unhandled records of this system")));
            }
            let (is_shared, payload) = (self.is_shared.load(Ordering::Relaxed), payload(message)?);
            let partition =
                if is_shared { (partition + message.version) % offsets.len() as u64 } else { partition };
            let mut record = FutureRecord::to(&self.group.name).payload(&payload);
            (record.partition, record.key) =
                (i32::try_from(partition).ok(), (!is_shared).then_some(&*message.key));
            Ok(MessagePosition { partition, offset: self.produce(record).await? })
        })
    }

    fn is_ready(&self, consumer: u64) -> bool {
        self.group.is_ready(consumer)
    }

    fn take(&self, consumer: u64) -> Option<Delivery> {
        self.group.take(consumer)
    }

    fn ack(&self, place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>> {
        self.tell(place, None, Outcome::Handled)
    }

    fn nack(&self, place: MessagePosition, delay: Duration) -> BoxFuture<'_, Result<(), BackendError>> {
        self.tell(place, None, Outcome::SeekBack(delay))
    }

    fn abandon(&self, place: MessagePosition) {
        drop(self.tell(place, None, Outcome::Crash));
    }

    fn acknowledge<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<Ack, BackendError>> {
        let reply = self.group.answer(delivery.place, Some(delivery.generation), Outcome::Handled);
        Box::pin(
            async move { Ok(reply.await.unwrap_or_else(|_| Ack::Refused("it had left the group".into()))) },
        )
    }

    fn requeue<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<(), BackendError>> {
        self.reject(delivery, Duration::ZERO)
    }

    fn reject<'a>(
        &'a self,
        delivery: &'a Delivery,
        delay: Duration,
    ) -> BoxFuture<'a, Result<(), BackendError>> {
        self.tell(delivery.place, Some(delivery.generation), Outcome::SeekBack(delay))
    }

    fn dead_letter<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<(), BackendError>> {
        Box::pin(async move {
            self.check_connected()?;
            let (name, payload) = (dead_letters_name(&self.group.name), payload(&delivery.message)?);
            let record = FutureRecord::to(&name).key(&*delivery.message.key).payload(&payload);
            self.produce(record.headers(dead_letters::headers(delivery.place))).await?;
            self.acknowledge(delivery).await.map(drop)
        })
    }

    fn dead_letters(&self) -> Vec<DeadLetter> {
        self.dead_letters.list()
    }

    fn remove_dead_letter(&self, place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>> {
        self.dead_letters.remove(place);
        Box::pin(ready(Ok(())))
    }

    fn crash(&self, delivery: &Delivery) {
        drop(self.tell(delivery.place, Some(delivery.generation), Outcome::Crash));
    }

    /// Only starts the countdown. The member stops its heartbeats when it has not polled in time, and its session ends.
    fn stall(&self, consumer: u64, _: &Delivery) {
        self.group.expect_reassignment(consumer, self.group.poll_interval_max + self.group.session);
    }

    fn set_cut(&self, is_cut: bool) {
        self.group.set_cut(is_cut);
        self.producer.lock().take_if(|_| is_cut);
    }

    fn share(&self, is_shared: bool) -> BoxFuture<'_, Result<(), BackendError>> {
        self.is_shared.store(is_shared, Ordering::Relaxed);
        Box::pin(ready(Ok(())))
    }

    /// Each change rebalances the whole group.
    fn set_consumers(&self, consumers: u64) {
        self.group.set_members(consumers);
    }

    fn keep(&self, delivery: &Delivery) {
        self.group.keep(delivery.generation);
    }

    fn lag(&self) -> BoxFuture<'_, Result<Vec<u64>, BackendError>> {
        Box::pin(async move {
            self.check_connected()?;
            let lag = self.read_offsets().await?.into_iter().map(Offsets::lag).collect();
            self.group.refusal().map_or(Ok(lag), |refusal| Err(BackendError::Lost(refusal)))
        })
    }

    fn partitions(&self) -> u64 {
        self.group.partition_count() as u64
    }

    fn add_partition(&self) -> BoxFuture<'_, Result<u64, BackendError>> {
        Box::pin(async move {
            let partitions = one_more(self.partitions())?;
            self.check_connected()?;
            self.grow(usize::try_from(partitions).unwrap_or(usize::MAX)).await?;
            Ok(partitions)
        })
    }

    fn broker_state(&self) -> BrokerState {
        let offsets = self.offsets.lock().clone();
        let mut state = BrokerState { name: Some(self.group.name.clone()), ..BrokerState::default() };
        // A new partition is empty until its offsets have been read.
        let offsets = offsets.into_iter().chain(std::iter::repeat(Offsets::default()));
        for ((partition, offsets), number) in self.group.partitions().into_iter().zip(offsets).zip(0..) {
            let left = partition.reassigned_at.map(|at| at.saturating_duration_since(Instant::now()));
            let lane = Lane {
                partition: Some(number),
                owner: partition.owner.and_then(|owner| u8::try_from(owner).ok()),
                reassigned_in_ms: left.and_then(|left| u64::try_from(left.as_millis()).ok()),
                end_offset: Some(offsets.end),
                committed_offset: Some(offsets.committed),
                ..Lane::default()
            };
            state.lanes.push(lane);
        }
        state
    }

    fn check_connected(&self) -> Result<(), BackendError> {
        self.outage.lock().clone().map_or(Ok(()), |cause| Err(BackendError::Lost(cause)))
    }

    fn wait_until_consumed(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.read_offsets().await?;
            sleep(LATE_PUBLISH_MAX).await;
            let then = self.read_offsets().await?;
            while self.read_offsets().await?.iter().zip(&then).any(|(now, then)| now.committed < then.end) {
                sleep(LOOK_EVERY).await;
            }
            Ok(())
        })
    }

    /// Notices the end of an outage.
    fn drive(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            loop {
                sleep(LOOK_EVERY).await;
                if self.check_connected().is_err() {
                    let _ = self.read_offsets().await;
                }
            }
        })
    }

    /// A group that cannot be deleted in time loses its offsets with the topic, and Kafka then expires it.
    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            let _in_use = self.in_use.lock().take();
            self.group.close();
            self.threads.close();
            self.producer.lock().take();
            let admin = Admin::new(&self.cluster)?;
            let groups = async {
                self.threads.wait().await;
                while !admin.delete_groups(&self.group.name).await.unwrap_or(false) {
                    sleep(LOOK_EVERY).await;
                }
            };
            let _ = timeout(LEAVING_MAX, groups).await;
            admin.delete_topics(&self.group.name).await
        })
    }
}
