//! Keeps a standing topic in NATS JetStream, which decides every redelivery and reports the lag.
//!
//! The topic is a work-queue stream with one durable pull consumer for each partition. Each partition is pulled one
//! message ahead, and every message that this process holds is kept by in-progress acknowledgements.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_nats::Subject;
use async_nats::jetstream::AckKind;
use async_nats::jetstream::consumer::{AckPolicy, Consumer, pull};
use async_nats::jetstream::context::{ConsumerInfoErrorKind, PublishErrorKind};
use async_nats::jetstream::message::PublishMessage;
use async_nats::jetstream::stream::{
    Config, DiscardPolicy, LastRawMessageErrorKind, RetentionPolicy, Stream,
};
use futures::StreamExt;
use futures::future::{BoxFuture, join, join_all};
use model::journal::event::Message;
use model::shop::BrokerState;
use parking_lot::Mutex;
use tokio::sync::{Notify, SetOnce};
use tokio::time::{sleep, timeout};

use super::{Nats, PREFIX};
use crate::backends::broker::standing::{Abilities, Ack, Owners, PARTITIONS_MAX, Topic, delivery, one_more};
use crate::backends::broker::{Delivery, MESSAGES_MAX, MessagePosition};
use crate::backends::store::BackendError;

/// NATS redelivers a message that it has heard nothing about for this long.
const ACK_WAIT: Duration = Duration::from_secs(2);
/// How often in-progress acks are sent for the messages that this process holds.
const HEARTBEAT: Duration = Duration::from_millis(300);
/// How long one pull request waits at the server.
const PULL_MAX: Duration = Duration::from_secs(1);
/// The wait after a pull that failed.
const PULL_RETRY_WAIT: Duration = Duration::from_millis(200);
/// How often a partition is asked whether its older messages are consumed.
const CONSUMED_POLL: Duration = Duration::from_millis(100);
/// A sequence number that no stream reaches.
const UNREACHED_SEQUENCE: u64 = 1 << 60;
/// Unacknowledged deliveries of one partition while consumers compete.
const SHARED_IN_FLIGHT_MAX: i64 = 64;

/// One shop's stream.
pub struct NatsTopic {
    nats: Nats,
    stream: Stream,
    subject: String,
    /// A slot for each partition that the topic may get, filled from the front.
    slots: Vec<SetOnce<Partition>>,
    /// Locked while consumers are created or changed, so that a new partition misses no switch of the routing.
    configuring: tokio::sync::Mutex<()>,
    is_shared: AtomicBool,
    owners: Mutex<Owners>,
    /// Where to acknowledge each message that was pulled and is neither acknowledged nor given up.
    in_progress: Mutex<HashMap<MessagePosition, Subject>>,
    arrivals: Arc<Notify>,
}

struct Partition {
    consumer: Consumer<pull::Config>,
    /// Pulled, and not yet taken by a consumer.
    next: Mutex<Option<Delivery>>,
    taken: Notify,
}

impl Nats {
    /// Creates a standing topic, which wakes the waiters of `arrivals` when a message is ready.
    ///
    /// # Errors
    /// When the server does not answer or refuses.
    pub async fn open_topic(
        &self,
        id: &str,
        partitions: u64,
        arrivals: Arc<Notify>,
    ) -> Result<NatsTopic, BackendError> {
        let (subject, name) = (format!("interleave.run.{id}"), format!("{PREFIX}{id}"));
        let config = Config {
            name: name.clone(),
            subjects: vec![format!("{subject}.>")],
            description: Some(self.shop_description()),
            retention: RetentionPolicy::WorkQueue,
            discard: DiscardPolicy::New,
            max_messages: i64::try_from(MESSAGES_MAX).unwrap_or(i64::MAX),
            ..Config::default()
        };
        let topic = NatsTopic {
            nats: self.clone(),
            stream: self.create(config).await?,
            subject,
            slots: (0..partitions.max(PARTITIONS_MAX)).map(|_| SetOnce::new()).collect(),
            configuring: ().into(),
            is_shared: AtomicBool::new(false),
            owners: Mutex::new(Owners::new(partitions)),
            in_progress: Mutex::default(),
            arrivals,
        };
        for _ in 0..partitions {
            if let Err(error) = topic.open_partition().await {
                // The first failure says more than one of the clean-up would.
                let _ = self.remove(&name).await;
                return Err(error);
            }
        }
        Ok(topic)
    }
}

fn consumer_config(subject: &str, partition: u64, is_shared: bool) -> pull::Config {
    pull::Config {
        durable_name: Some(format!("partition-{partition}")),
        filter_subject: format!("{subject}.partition.{partition}"),
        ack_policy: AckPolicy::Explicit,
        ack_wait: ACK_WAIT,
        max_ack_pending: if is_shared { SHARED_IN_FLIGHT_MAX } else { 1 },
        ..pull::Config::default()
    }
}

impl NatsTopic {
    fn opened(&self) -> Vec<&Partition> {
        self.slots.iter().map_while(SetOnce::get).collect()
    }

    /// Creates the consumer of the next partition. The stream already takes its subject.
    async fn open_partition(&self) -> Result<(), BackendError> {
        let _configuring = self.configuring.lock().await;
        let config =
            consumer_config(&self.subject, self.partitions(), self.is_shared.load(Ordering::Relaxed));
        let consumer = self.stream.create_consumer(config).await.map_err(|error| self.nats.refuses(error))?;
        let partition = Partition { consumer, next: Mutex::default(), taken: Notify::new() };
        let stored = self.slots.get(self.opened().len()).and_then(|slot| slot.set(partition).ok());
        stored.ok_or_else(|| BackendError::Broken("the topic has no slot for another partition".into()))
    }

    /// The partition that holds the consumer's next message.
    fn next_for(&self, consumer: u64) -> Option<&Partition> {
        let is_shared = self.is_shared.load(Ordering::Relaxed) && self.owners.lock().is_member(consumer);
        let is_mine = |number: u64| is_shared || self.owners.lock().owner(number) == Some(consumer);
        let mine = self.opened().into_iter().zip(0..).filter(|(_, number)| is_mine(*number));
        let waiting = mine.filter_map(|(it, _)| Some((it.next.lock().as_ref()?.place.offset, it)));
        waiting.min_by_key(|(offset, _)| *offset).map(|(_, partition)| partition)
    }

    async fn keep_pulling(&self, slot: &SetOnce<Partition>, number: u64) {
        let partition = slot.wait().await;
        loop {
            match timeout(2 * PULL_MAX, self.pull(partition, number)).await {
                Ok(Ok(Some(pulled))) => {
                    *partition.next.lock() = Some(pulled);
                    self.arrivals.notify_waiters();
                    partition.taken.notified().await;
                }
                Ok(Ok(None)) | Err(_) => {}
                Ok(Err(error)) => {
                    tracing::debug!(%error, "a pull from NATS failed");
                    sleep(PULL_RETRY_WAIT).await;
                }
            }
        }
    }

    async fn pull(&self, partition: &Partition, number: u64) -> Result<Option<Delivery>, async_nats::Error> {
        self.check_connected()?;
        let mut batch = partition.consumer.batch().max_messages(1).expires(PULL_MAX).messages().await?;
        let Some(pulled) = batch.next().await.transpose()? else { return Ok(None) };
        let info = pulled.info()?;
        let (place, times) =
            (MessagePosition { partition: number, offset: info.stream_sequence }, info.delivered);
        let message: Message = serde_json::from_slice(&pulled.payload)?;
        self.in_progress.lock().insert(place, pulled.reply.clone().ok_or("NATS named no reply subject")?);
        Ok(Some(delivery(message, place, times.unsigned_abs())))
    }

    /// Sends a message that the stream must reject. It takes messages in order, so the rejection comes after every
    /// earlier append has been stored; a request to the JetStream API could overtake them.
    async fn wait_for_earlier_appends(&self) -> Result<(), BackendError> {
        self.check_connected()?;
        let probe = PublishMessage::build().expected_last_sequence(UNREACHED_SEQUENCE);
        let subject = format!("{}.probe", self.subject);
        match async { self.nats.context.send_publish(subject, probe).await?.await }.await {
            Err(error) if error.kind() == PublishErrorKind::WrongLastSequence => Ok(()),
            Err(error) => Err(self.nats.lost(error)),
            Ok(_) => Err(BackendError::Broken("NATS stored a message with a wrong sequence number".into())),
        }
    }

    async fn send_heartbeats(&self) {
        loop {
            sleep(HEARTBEAT).await;
            let replies: Vec<Subject> = self.in_progress.lock().values().cloned().collect();
            for reply in replies.into_iter().filter(|_| self.check_connected().is_ok()) {
                // A lost heartbeat leads to a redelivery at worst.
                let _ = self.nats.client().publish(reply, AckKind::Progress.into()).await;
            }
        }
    }

    async fn answer(&self, place: MessagePosition, kind: AckKind) -> Result<(), BackendError> {
        self.check_connected()?;
        // Out of the map first: the redelivery that follows a nack is stored under the same place.
        let Some(reply) = self.in_progress.lock().remove(&place) else { return Ok(()) };
        let answered = self.nats.client().request(reply.clone(), kind.into()).await;
        answered.map(drop).map_err(|error| {
            self.in_progress.lock().entry(place).or_insert(reply);
            self.nats.lost(error)
        })
    }
}

impl Topic for NatsTopic {
    fn version(&self) -> String {
        self.nats.version.clone()
    }

    fn append<'a>(
        &'a self,
        message: &'a Message,
        partition: u64,
    ) -> BoxFuture<'a, Result<MessagePosition, BackendError>> {
        Box::pin(async move {
            self.check_connected()?;
            let payload =
                serde_json::to_vec(message).map_err(|error| BackendError::Broken(error.to_string()))?;
            let subject = format!("{}.partition.{partition}", self.subject);
            let stored = async { self.nats.context.publish(subject, payload.into()).await?.await }.await;
            Ok(MessagePosition { partition, offset: stored.map_err(|error| self.nats.lost(error))?.sequence })
        })
    }

    fn is_ready(&self, consumer: u64) -> bool {
        self.next_for(consumer).is_some()
    }

    fn take(&self, consumer: u64) -> Option<Delivery> {
        let partition = self.next_for(consumer)?;
        let taken = partition.next.lock().take()?;
        partition.taken.notify_one();
        Some(taken)
    }

    fn ack(&self, place: MessagePosition) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(self.answer(place, AckKind::Ack))
    }

    fn nack(&self, place: MessagePosition, delay: Duration) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(self.answer(place, AckKind::Nak(Some(delay))))
    }

    fn abandon(&self, place: MessagePosition) {
        self.in_progress.lock().remove(&place);
    }

    fn share(&self, is_shared: bool) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.check_connected()?;
            let _configuring = self.configuring.lock().await;
            for number in 0..self.partitions() {
                let updated = self.stream.create_consumer(consumer_config(&self.subject, number, is_shared));
                updated.await.map_err(|error| self.nats.lost(error))?;
            }
            self.is_shared.store(is_shared, Ordering::Relaxed);
            self.arrivals.notify_waiters();
            Ok(())
        })
    }

    fn set_consumers(&self, consumers: u64) {
        self.owners.lock().set_consumers(consumers);
    }

    fn lag(&self) -> BoxFuture<'_, Result<Vec<u64>, BackendError>> {
        Box::pin(async move {
            self.check_connected()?;
            let infos =
                join_all(self.opened().into_iter().map(|partition| partition.consumer.get_info())).await;
            let lags =
                infos.into_iter().map(|info| info.map(|it| it.num_pending + it.num_ack_pending as u64));
            lags.collect::<Result<_, _>>().map_err(|error| match error.kind() {
                ConsumerInfoErrorKind::NotFound | ConsumerInfoErrorKind::StreamNotFound => {
                    BackendError::Lost(format!(
                        "NATS at {} has lost this system's stream; reset the system.",
                        self.nats.address
                    ))
                }
                _ => self.nats.lost(error),
            })
        })
    }

    fn check_connected(&self) -> Result<(), BackendError> {
        self.nats.check_connected()
    }

    fn wait_until_consumed(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            self.wait_for_earlier_appends().await?;
            for (partition, number) in self.opened().into_iter().zip(0_u64..) {
                let subject = format!("{}.partition.{number}", self.subject);
                let last = match self.stream.get_last_raw_message_by_subject(&subject).await {
                    Ok(message) => message.sequence,
                    // A work queue removes a message when it is acknowledged.
                    Err(error) if error.kind() == LastRawMessageErrorKind::NoMessageFound => continue,
                    Err(error) => return Err(self.nats.lost(error)),
                };
                let info =
                    async || partition.consumer.get_info().await.map_err(|error| self.nats.lost(error));
                while info().await?.ack_floor.stream_sequence < last {
                    sleep(CONSUMED_POLL).await;
                }
            }
            Ok(())
        })
    }

    fn drive(&self) -> BoxFuture<'_, ()> {
        let pulls = self.slots.iter().zip(0..).map(|(slot, number)| self.keep_pulling(slot, number));
        let pulls = join_all(pulls);
        Box::pin(async move { drop(join(pulls, self.send_heartbeats()).await) })
    }

    fn acknowledge<'a>(&'a self, delivery: &'a Delivery) -> BoxFuture<'a, Result<Ack, BackendError>> {
        Box::pin(async move {
            let refusal = self.owners.lock().refusal(delivery);
            match refusal {
                Some(refusal) => Ok(refusal),
                None => self.ack(delivery.place).await.map(|()| Ack::Accepted),
            }
        })
    }

    fn stall(&self, consumer: u64, delivery: &Delivery) {
        self.owners.lock().stall(consumer, delivery, ACK_WAIT);
        self.abandon(delivery.place);
    }

    fn rejoin(&self, consumer: u64) {
        self.owners.lock().rejoin(consumer);
    }

    fn abilities(&self) -> Abilities {
        Abilities { adds_partitions: true, ..Abilities::default() }
    }

    fn partitions(&self) -> u64 {
        self.opened().len() as u64
    }

    fn add_partition(&self) -> BoxFuture<'_, Result<u64, BackendError>> {
        Box::pin(async move {
            let partitions = one_more(self.partitions())?;
            self.check_connected()?;
            self.open_partition().await?;
            Ok(partitions)
        })
    }

    fn broker_state(&self) -> BrokerState {
        self.owners.lock().state(self.partitions())
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(self.nats.remove(&self.stream.cached_info().config.name))
    }
}
