//! Manages one run's NATS stream, with the ledger that decides in run time which message is due.
//!
//! The ledger decides which message is due for which consumer, as in the embedded broker. NATS stores and redelivers
//! the messages. One that NATS delivers before it is due is set aside: the simulated network delays some, and a NATS
//! ack timeout may expire while the run's clock is stopped.

use std::future::Future;
use std::time::Duration;

use async_nats::jetstream::message::PublishMessage;
use async_nats::jetstream::publish::PublishAck;
use async_nats::jetstream::stream::{Config, ConsumerErrorKind, Stream};
use async_nats::jetstream::{AckKind, Message as NatsMessage};
use model::journal::event::Message;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Mutex as AsyncMutex;
use tokio::time::Instant;

use super::partition::Partition;
use super::tracking::Tracker;
use super::{Nats, PREFIX};
use crate::backends::broker::{
    BrokerSettings, DeadLetter, Delivery, DeliveryCount, MESSAGES_MAX, MessagePosition, PollResult,
    PublishError,
};
use crate::backends::store::BackendError;

/// The longest outage of NATS that a run survives. It is several times the client's request timeout of five seconds, so
/// that a request in flight when NATS went down is repeated when it is back.
const OUTAGE_MAX: Duration = Duration::from_secs(20);
/// The duplicate window that covers our own retries of a publish: [`OUTAGE_MAX`] and the last attempt.
const RETRY_WINDOW: Duration = Duration::from_secs(30);
/// The wait before a retry, and between two polls.
const RETRY_WAIT: Duration = Duration::from_millis(20);

/// One run's JetStream stream and consumers.
pub struct NatsRun {
    pub(super) nats: Nats,
    pub(super) stream: Stream,
    subject: String,
    ack_wait: Duration,
    /// The partitions, indexed by their numbers.
    partitions: Vec<Partition>,
    /// Held during a publish, so that the ledger and the stream have the same order.
    publishing: AsyncMutex<()>,
    tracker: Mutex<Tracker>,
}

impl NatsRun {
    pub(super) async fn open(
        nats: Nats,
        run: &str,
        terms: BrokerSettings,
        ack_wait: Duration,
        time_limit: Duration,
    ) -> Result<Self, BackendError> {
        let (subject, name) = (format!("interleave.run.{run}"), format!("{PREFIX}{run}"));
        let config = Config {
            name: name.clone(),
            subjects: vec![format!("{subject}.>")],
            description: Some(nats.stream_description()),
            max_messages: i64::try_from(2 * MESSAGES_MAX).unwrap_or(i64::MAX),
            // A strategy's own window is measured in run time, which can be paused until the run's time limit.
            duplicate_window: if terms.window_us.is_some() { time_limit } else { RETRY_WINDOW },
            ..Config::default()
        };
        let stream = nats.create(config).await?;
        let mut partitions = Vec::new();
        for partition in 0..terms.topology.partitions_max() {
            let filter = format!("{subject}.partition.{partition}");
            match Partition::open(&stream, partition, filter, terms, ack_wait).await {
                Ok(opened) => partitions.push(opened),
                Err(error) => {
                    // No sweep removes it while this process lives. If this fails too, the first error is the more
                    // useful one.
                    let _ = nats.remove(&name).await;
                    let has_answered = matches!(error.kind(), ConsumerErrorKind::JetStream(_));
                    return Err(if has_answered { nats.refuses(error) } else { nats.lost(error) });
                }
            }
        }
        Ok(Self {
            nats,
            stream,
            subject,
            ack_wait,
            partitions,
            publishing: AsyncMutex::new(()),
            tracker: Mutex::new(Tracker::new(terms)),
        })
    }

    pub(super) fn tracker(&self) -> MutexGuard<'_, Tracker> {
        self.tracker.lock()
    }

    /// Repeats a request until it succeeds, or until [`OUTAGE_MAX`] has passed.
    async fn with_retries<T, E: std::fmt::Display, F: Future<Output = Result<T, E>>>(
        &self,
        mut attempt: impl FnMut() -> F,
    ) -> Result<T, BackendError> {
        let until = Instant::now() + OUTAGE_MAX;
        loop {
            match attempt().await {
                Ok(value) => return Ok(value),
                Err(error) if Instant::now() > until => return Err(self.nats.lost(error)),
                Err(_) => tokio::time::sleep(RETRY_WAIT).await,
            }
        }
    }

    /// Publishes with a message id, by which NATS recognises a retry as a duplicate.
    async fn send(&self, subject: &str, id: &str, message: &Message) -> Result<PublishAck, BackendError> {
        let payload = serde_json::to_vec(message).map_err(|error| BackendError::Broken(error.to_string()))?;
        let sent = || async {
            let outgoing = PublishMessage::build().payload(payload.clone().into()).message_id(id);
            self.nats.context.send_publish(subject.to_owned(), outgoing).await?.await
        };
        self.with_retries(sent).await
    }

    pub(super) async fn store(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> Result<MessagePosition, PublishError> {
        let _turn = self.publishing.lock().await;
        let place = self.tracker().ledger.next_place(partition).ok_or(PublishError::Full)?;
        // Within the duplicate window, a repeated message gets its first id, and NATS drops it. The window is measured
        // in run time, which NATS does not know, so a later repeat gets a new id.
        let known = self.tracker().known_at(&message.id, now_us);
        let stored =
            self.send_to(place, known.unwrap_or(place), message).await.map_err(PublishError::Lost)?;
        if known.is_some() && stored.duplicate {
            return Err(PublishError::Known);
        }
        self.tracker().record_stored(message, place, stored.sequence, now_us, from_us);
        Ok(place)
    }

    /// Publishes to the partition of `place`, with the message id of `id_of`.
    async fn send_to(
        &self,
        place: MessagePosition,
        id_of: MessagePosition,
        message: &Message,
    ) -> Result<PublishAck, BackendError> {
        let subject = |partition| format!("{}.partition.{partition}", self.subject);
        let id = format!("{}.{}", subject(id_of.partition), id_of.offset);
        self.send(&subject(place.partition), &id, message).await
    }

    pub(super) async fn deliver_next(
        &self,
        consumer: u64,
        now_us: u64,
    ) -> Result<Option<PollResult>, BackendError> {
        let due = self.tracker().ledger.take(consumer, now_us);
        match due {
            Some(PollResult::Delivery(delivery)) => {
                self.fetch_delivery(delivery).await.map(|handed| handed.map(PollResult::Delivery))
            }
            Some(PollResult::Dead(letter)) => {
                self.store_dead_letter(&letter).await?;
                Ok(Some(PollResult::Dead(letter)))
            }
            other => Ok(other),
        }
    }

    /// The due delivery, with the message as NATS delivers it. `None` if the partition's previous owner has
    /// acknowledged it meanwhile.
    async fn fetch_delivery(&self, mut delivery: Delivery) -> Result<Option<Delivery>, BackendError> {
        if delivery.copy {
            return Ok(Some(delivery));
        }
        let is_open = || self.tracker().ledger.ends_with_ack(delivery.place);
        // A delivery that the user dropped is fetched and discarded, so that NATS itself redelivers it.
        let dropped = self.tracker().dropped.remove(&delivery.place).unwrap_or_default();
        for _ in 0..dropped {
            self.fetch(delivery.place, is_open).await?;
        }
        let Some(handed) = self.fetch(delivery.place, is_open).await? else { return Ok(None) };
        delivery.message = read(&handed.payload)?;
        self.tracker().receive(delivery.place, handed);
        Ok(Some(delivery))
    }

    pub(super) async fn deliver_behind(
        &self,
        first: &Delivery,
        now_us: u64,
        at_most: u64,
    ) -> Result<Vec<Delivery>, BackendError> {
        let due = self.tracker().ledger.take_behind(first.place, now_us, at_most);
        let mut deliveries = Vec::with_capacity(due.len());
        for delivery in due {
            deliveries.extend(self.fetch_delivery(delivery).await?);
        }
        Ok(deliveries)
    }

    /// Waits until NATS delivers the due message; for a redelivery, that takes its ack timeout. `None` once the
    /// message is no longer awaited.
    async fn fetch(
        &self,
        place: MessagePosition,
        is_awaited: impl Fn() -> bool,
    ) -> Result<Option<NatsMessage>, BackendError> {
        let partition = usize::try_from(place.partition)
            .ok()
            .and_then(|partition| self.partitions.get(partition))
            .ok_or_else(|| BackendError::Broken("there is no such partition".into()))?;
        let until = Instant::now() + OUTAGE_MAX + self.ack_wait;
        let mut reason = "it did not answer".to_owned();
        loop {
            // Another actor that pulls from this partition may have fetched the due message.
            let mut turn = partition.pending.lock().await;
            if let Some(handed) = self.tracker().early.remove(&place) {
                return Ok(Some(handed));
            }
            if !is_awaited() {
                return Ok(None);
            }
            if Instant::now() > until {
                return Err(self.nats.lost(format!("a stored message was not delivered: {reason}")));
            }
            match partition.next(&mut turn).await {
                Ok(Some(handed)) => {
                    let done = self.tracker().hold_until_due(handed)?;
                    if let Some(done) = done {
                        // A server that was killed may have lost the ack, and delivers nothing else until it gets one.
                        // If this ack is lost too, the message comes again.
                        drop(done.ack().await);
                    }
                }
                Ok(None) => {}
                Err(error) => {
                    reason = error.to_string();
                    tokio::time::sleep(RETRY_WAIT).await;
                }
            }
        }
    }

    /// Acknowledges or rejects one consumer's messages, each by its latest delivery. NATS processes them in order, so
    /// its answer to the last one covers all.
    pub(super) async fn send_acks(
        &self,
        places: &[MessagePosition],
        kind: AckKind,
    ) -> Result<(), BackendError> {
        // If two consumers acknowledge one message at once, only the first ack is sent.
        let is_ack = matches!(kind, AckKind::Ack);
        let mut replies = Vec::with_capacity(places.len());
        for place in places {
            let latest = self.tracker().take_latest(place);
            let handed = match latest {
                Some(handed) => handed,
                None if matches!(kind, AckKind::Nak(_)) => continue,
                // Another consumer rejected it meanwhile, so NATS would redeliver it forever.
                None => {
                    match self
                        .fetch(*place, || !is_ack || self.tracker().ledger.ends_with_ack(*place))
                        .await?
                    {
                        Some(handed) => handed,
                        None => continue,
                    }
                }
            };
            let unanswerable = || BackendError::Broken("a NATS message has no reply subject".into());
            replies.push(handed.message.reply.ok_or_else(unanswerable)?);
        }
        let Some((last, others)) = replies.split_last() else { return Ok(()) };
        // The client's `double_ack` would make a new subscription for each message.
        let client = self.nats.client();
        let send_all = || async {
            for reply in others {
                client.publish(reply.clone(), kind.into()).await.map_err(|error| error.to_string())?;
            }
            client.request(last.clone(), kind.into()).await.map_err(|error| error.to_string())
        };
        self.with_retries(send_all).await.map(drop)
    }

    /// Tells NATS that a consumer is still working on a message, which restarts its ack wait.
    pub(super) async fn report_progress(&self, place: MessagePosition) -> Result<(), BackendError> {
        let reply = self.tracker().in_progress.get(&place).and_then(|handed| handed.reply.clone());
        let (Some(reply), client) = (reply, self.nats.client()) else { return Ok(()) };
        self.with_retries(|| client.request(reply.clone(), AckKind::Progress.into())).await.map(drop)
    }

    /// Asks NATS how many deliveries it made, and fetches those that are still on their way.
    pub(super) async fn count(&self) -> Result<DeliveryCount, BackendError> {
        let mut made = 0;
        for partition in &self.partitions {
            let last = self.with_retries(|| partition.consumer.get_info()).await?.delivered.consumer_sequence;
            made += last;
            let mut turn = partition.pending.lock().await;
            while turn.as_ref().is_some_and(|request| request.sequence < last) {
                let Ok(Some(handed)) = partition.next(&mut turn).await else { break };
                self.tracker().hold_until_due(handed)?;
            }
        }
        let mut tracker = self.tracker();
        tracker.tally.close();
        Ok(DeliveryCount { made, set_aside: made.saturating_sub(tracker.tally.received) })
    }

    pub(super) async fn store_dead_letter(&self, letter: &DeadLetter) -> Result<(), BackendError> {
        let subject = format!("{}.dead", self.subject);
        let id = format!("{subject}.{}.{}", letter.place.partition, letter.place.offset);
        let stored = self.send(&subject, &id, &letter.message).await?;
        self.tracker().dead_letter_sequences.insert(letter.place, stored.sequence);
        self.send_acks(&[letter.place], AckKind::Term).await
    }

    /// Reads the dead letters back from NATS.
    pub(super) async fn read_dead_letters(&self) -> Result<Vec<DeadLetter>, BackendError> {
        let mut letters = self.tracker().ledger.dead_letters();
        for letter in &mut letters {
            let sequence =
                self.tracker().dead_letter_sequences.get(&letter.place).copied().unwrap_or_default();
            let stored = self.with_retries(|| self.stream.get_raw_message(sequence)).await?;
            letter.message = read(&stored.payload)?;
        }
        Ok(letters)
    }

    pub(super) async fn republish(
        &self,
        letter: &DeadLetter,
        now_us: u64,
    ) -> Result<MessagePosition, BackendError> {
        let _turn = self.publishing.lock().await;
        let full = || BackendError::Broken("the broker is full".into());
        let place = self.tracker().ledger.next_place(letter.place.partition).ok_or_else(full)?;
        let stored = self.send_to(place, place, &letter.message).await?;
        let sequence = self.tracker().dead_letter_sequences.remove(&letter.place);
        if let Some(sequence) = sequence {
            self.with_retries(|| self.stream.delete_message(sequence)).await?;
        }
        let mut tracker = self.tracker();
        tracker.places.insert(stored.sequence, place);
        tracker.ledger.redrive(letter, place, now_us);
        Ok(place)
    }

    /// The number of messages that NATS has not delivered, or that are not acknowledged.
    async fn unfinished(&self) -> Result<u64, BackendError> {
        let mut unfinished = 0;
        for Partition { consumer, .. } in &self.partitions {
            let info = self.with_retries(|| consumer.get_info()).await?;
            unfinished += info.num_pending + info.num_ack_pending as u64;
        }
        Ok(unfinished)
    }

    pub(super) async fn check_unfinished(&self) -> Result<(), BackendError> {
        let until = Instant::now() + OUTAGE_MAX;
        loop {
            let (reported, known) = (self.unfinished().await?, self.tracker().ledger.unfinished());
            if reported == known {
                return Ok(());
            }
            if Instant::now() > until {
                let sentence = format!(
                    "NATS at {} reports {reported} unfinished messages, but the run has {known}",
                    self.nats.address
                );
                return Err(BackendError::Lost(sentence));
            }
            tokio::time::sleep(RETRY_WAIT).await;
        }
    }
}

fn read(payload: &[u8]) -> Result<Message, BackendError> {
    serde_json::from_slice(payload)
        .map_err(|error| BackendError::Broken(format!("NATS returned an unreadable message: {error}")))
}
