//! Manages one run's NATS stream, with the ledger that decides in run time which message is due.
//!
//! The ledger decides which message is due for which consumer, as in the embedded broker. NATS stores and redelivers
//! the messages. One that NATS delivers before it is due is set aside: the simulated network delays some, and a NATS
//! ack timeout may expire while the run's clock is stopped.

use std::future::Future;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_nats::jetstream::message::PublishMessage;
use async_nats::jetstream::publish::PublishAck;
use async_nats::jetstream::stream::{Config, ConsumerErrorKind, Stream};
use async_nats::jetstream::{AckKind, Message as Handed};
use lab::event::Message;
use tokio::sync::Mutex as Turns;
use tokio::time::Instant;

use super::partition::Partition;
use super::tracking::Tracker;
use super::{Nats, PREFIX};
use crate::backends::broker::{
    DeadLetter, Delivery, DeliveryCount, MESSAGES_MAX, Place, Refused, Taken, Terms,
};
use crate::backends::store::PortError;

/// How long NATS may be away in the middle of a run before the run is broken off: some times as long as the client waits
/// for one answer (five seconds), so that what was under way when it went is asked again when it is back.
const AWAY_MAX: Duration = Duration::from_secs(20);
/// The duplicate window that covers our own retries of a publish: [`AWAY_MAX`] and the last attempt.
const RETRY_WINDOW: Duration = Duration::from_secs(30);
/// How long to wait before what failed is tried again, or looked at again.
const AGAIN: Duration = Duration::from_millis(20);

/// One run's place in NATS.
pub struct NatsRun {
    pub(super) nats: Nats,
    pub(super) stream: Stream,
    subject: String,
    ack_wait: Duration,
    /// By the partition's number.
    partitions: Vec<Partition>,
    /// The ledger's order must be the stream's, so one is published at a time.
    publishing: Turns<()>,
    tracker: Mutex<Tracker>,
}

impl NatsRun {
    pub(super) async fn open(
        nats: Nats,
        run: &str,
        terms: Terms,
        ack_wait: Duration,
        time_limit: Duration,
    ) -> Result<Self, PortError> {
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
            publishing: Turns::new(()),
            tracker: Mutex::new(Tracker::new(terms)),
        })
    }

    pub(super) fn tracker(&self) -> MutexGuard<'_, Tracker> {
        self.tracker.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tries again until it succeeds, or NATS has been away for too long.
    async fn insist<T, E: std::fmt::Display, F: Future<Output = Result<T, E>>>(
        &self,
        mut attempt: impl FnMut() -> F,
    ) -> Result<T, PortError> {
        let until = Instant::now() + AWAY_MAX;
        loop {
            match attempt().await {
                Ok(value) => return Ok(value),
                Err(error) if Instant::now() > until => return Err(self.nats.lost(error)),
                Err(_) => tokio::time::sleep(AGAIN).await,
            }
        }
    }

    /// Publishes, under an id by which NATS knows a second attempt as the same.
    async fn send(&self, subject: &str, id: &str, message: &Message) -> Result<PublishAck, PortError> {
        let payload = serde_json::to_vec(message).map_err(|error| PortError::Broken(error.to_string()))?;
        let sent = || async {
            let outgoing = PublishMessage::build().payload(payload.clone().into()).message_id(id);
            self.nats.context.send_publish(subject.to_owned(), outgoing).await?.await
        };
        self.insist(sent).await
    }

    pub(super) async fn keep(
        &self,
        message: &Message,
        partition: u64,
        now_us: u64,
        from_us: u64,
    ) -> Result<Place, Refused> {
        let _turn = self.publishing.lock().await;
        let place = self.tracker().ledger.next_place(partition).ok_or(Refused::Full)?;
        // Within the window it goes out under its first id, and NATS drops it. When the window is over, run time decides,
        // which the clock of NATS knows nothing of.
        let known = self.tracker().known_at(&message.id, now_us);
        let kept = self.send_to(place, known.unwrap_or(place), message).await.map_err(Refused::Lost)?;
        if known.is_some() && kept.duplicate {
            return Err(Refused::Known);
        }
        self.tracker().keep(message, place, kept.sequence, now_us, from_us);
        Ok(place)
    }

    /// Publishes to a place, under the id that belongs to this one.
    async fn send_to(&self, place: Place, named: Place, message: &Message) -> Result<PublishAck, PortError> {
        let subject = |partition| format!("{}.partition.{partition}", self.subject);
        let id = format!("{}.{}", subject(named.partition), named.offset);
        self.send(&subject(place.partition), &id, message).await
    }

    pub(super) async fn hand_out(&self, consumer: u64, now_us: u64) -> Result<Option<Taken>, PortError> {
        let due = self.tracker().ledger.take(consumer, now_us);
        match due {
            Some(Taken::Delivery(delivery)) => {
                self.hand_over(delivery).await.map(|handed| handed.map(Taken::Delivery))
            }
            Some(Taken::Dead(letter)) => {
                self.bury(&letter).await?;
                Ok(Some(Taken::Dead(letter)))
            }
            other => Ok(other),
        }
    }

    /// The due delivery, with the message as NATS delivers it. `None` if the partition's previous owner has
    /// acknowledged it meanwhile.
    async fn hand_over(&self, mut delivery: Delivery) -> Result<Option<Delivery>, PortError> {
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

    pub(super) async fn hand_out_behind(
        &self,
        first: &Delivery,
        now_us: u64,
        at_most: u64,
    ) -> Result<Vec<Delivery>, PortError> {
        let due = self.tracker().ledger.take_behind(first.place, now_us, at_most);
        let mut deliveries = Vec::with_capacity(due.len());
        for delivery in due {
            deliveries.extend(self.hand_over(delivery).await?);
        }
        Ok(deliveries)
    }

    /// Waits until NATS delivers the due message; for a redelivery, that takes its ack timeout. `None` once the
    /// message is no longer awaited.
    async fn fetch(&self, place: Place, is_awaited: impl Fn() -> bool) -> Result<Option<Handed>, PortError> {
        let partition = usize::try_from(place.partition)
            .ok()
            .and_then(|partition| self.partitions.get(partition))
            .ok_or_else(|| PortError::Broken("there is no such partition".into()))?;
        let until = Instant::now() + AWAY_MAX + self.ack_wait;
        let mut reason = "it did not answer".to_owned();
        loop {
            // Others who wait for this consumer may have been handed what is due here.
            let mut turn = partition.handed.lock().await;
            if let Some(handed) = self.tracker().aside.remove(&place) {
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
                    let done = self.tracker().lay_aside(handed)?;
                    if let Some(done) = done {
                        // A server that was killed may have lost the ack, and delivers nothing else until it gets one.
                        // If this ack is lost too, the message comes again.
                        drop(done.ack().await);
                    }
                }
                Ok(None) => {}
                Err(error) => {
                    reason = error.to_string();
                    tokio::time::sleep(AGAIN).await;
                }
            }
        }
    }

    /// Acknowledges or rejects one consumer's messages, each by its latest delivery. NATS processes them in order, so
    /// its answer to the last one covers all.
    pub(super) async fn settle(&self, places: &[Place], kind: AckKind) -> Result<(), PortError> {
        // Two who acknowledge the same message at the same time are one too many.
        let is_ack = matches!(kind, AckKind::Ack);
        let mut replies = Vec::with_capacity(places.len());
        for place in places {
            let latest = self.tracker().give_up(place);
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
            let unanswerable = || PortError::Broken("a NATS message has no reply subject".into());
            replies.push(handed.message.reply.ok_or_else(unanswerable)?);
        }
        let Some((last, others)) = replies.split_last() else { return Ok(()) };
        // The client's own way to wait for the answer subscribes anew for each message.
        let client = self.nats.client();
        let told = || async {
            for reply in others {
                client.publish(reply.clone(), kind.into()).await.map_err(|error| error.to_string())?;
            }
            client.request(last.clone(), kind.into()).await.map_err(|error| error.to_string())
        };
        self.insist(told).await.map(drop)
    }

    /// Tells NATS that a consumer is still working on a message, which restarts its ack wait.
    pub(super) async fn report_progress(&self, place: Place) -> Result<(), PortError> {
        let reply = self.tracker().in_hand.get(&place).and_then(|handed| handed.reply.clone());
        let (Some(reply), client) = (reply, self.nats.client()) else { return Ok(()) };
        self.insist(|| client.request(reply.clone(), AckKind::Progress.into())).await.map(drop)
    }

    /// Asks NATS how many deliveries it made, and fetches those that are still on their way.
    pub(super) async fn count(&self) -> Result<DeliveryCount, PortError> {
        let mut made = 0;
        for partition in &self.partitions {
            let last = self.insist(|| partition.consumer.get_info()).await?.delivered.consumer_sequence;
            made += last;
            let mut turn = partition.handed.lock().await;
            while turn.as_ref().is_some_and(|asked| asked.sequence < last) {
                let Ok(Some(handed)) = partition.next(&mut turn).await else { break };
                self.tracker().lay_aside(handed)?;
            }
        }
        let mut tracker = self.tracker();
        tracker.tally.close();
        Ok(DeliveryCount { made, set_aside: made.saturating_sub(tracker.tally.received) })
    }

    pub(super) async fn bury(&self, letter: &DeadLetter) -> Result<(), PortError> {
        let subject = format!("{}.dead", self.subject);
        let id = format!("{subject}.{}.{}", letter.place.partition, letter.place.offset);
        let kept = self.send(&subject, &id, &letter.message).await?;
        self.tracker().dead.insert(letter.place, kept.sequence);
        self.settle(&[letter.place], AckKind::Term).await
    }

    /// The dead letters as NATS keeps them.
    pub(super) async fn read_dead_letters(&self) -> Result<Vec<DeadLetter>, PortError> {
        let mut letters = self.tracker().ledger.dead_letters();
        for letter in &mut letters {
            let sequence = self.tracker().dead.get(&letter.place).copied().unwrap_or_default();
            let kept = self.insist(|| self.stream.get_raw_message(sequence)).await?;
            letter.message = read(&kept.payload)?;
        }
        Ok(letters)
    }

    pub(super) async fn publish_anew(&self, letter: &DeadLetter, now_us: u64) -> Result<Place, PortError> {
        let _turn = self.publishing.lock().await;
        let full = || PortError::Broken("the broker is full".into());
        let place = self.tracker().ledger.next_place(letter.place.partition).ok_or_else(full)?;
        let kept = self.send_to(place, place, &letter.message).await?;
        let buried = self.tracker().dead.remove(&letter.place);
        if let Some(buried) = buried {
            self.insist(|| self.stream.delete_message(buried)).await?;
        }
        let mut tracker = self.tracker();
        tracker.places.insert(kept.sequence, place);
        tracker.ledger.redrive(letter, place, now_us);
        Ok(place)
    }

    /// How many messages NATS has not handed out, or waits for an acknowledgement of.
    async fn unfinished(&self) -> Result<u64, PortError> {
        let mut unfinished = 0;
        for Partition { consumer, .. } in &self.partitions {
            let info = self.insist(|| consumer.get_info()).await?;
            unfinished += info.num_pending + info.num_ack_pending as u64;
        }
        Ok(unfinished)
    }

    pub(super) async fn agree(&self) -> Result<(), PortError> {
        let until = Instant::now() + AWAY_MAX;
        loop {
            let (told, known) = (self.unfinished().await?, self.tracker().ledger.unfinished());
            if told == known {
                return Ok(());
            }
            if Instant::now() > until {
                let sentence = format!(
                    "NATS at {} reports {told} unfinished messages, but the run has {known}",
                    self.nats.address
                );
                return Err(PortError::Lost(sentence));
            }
            tokio::time::sleep(AGAIN).await;
        }
    }
}

fn read(payload: &[u8]) -> Result<Message, PortError> {
    serde_json::from_slice(payload)
        .map_err(|error| PortError::Broken(format!("NATS returned an unreadable message: {error}")))
}
