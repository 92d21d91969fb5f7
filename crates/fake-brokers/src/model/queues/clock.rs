//! What time does to queues: TTLs, delays, visibility timeouts and the window of deduplication.
//!
//! - The time is logical. It is zero when a run begins, and only the caller advances it.
//! - A message with a long delay arrives when it is due.
//! - A message with a short delay is offered at once, and later messages may still overtake it.

use std::time::Duration;

use super::{DeadLetter, Entry, Queue, QueueId, Queues, Receipt};
use crate::message::{Envelope, Message};
use crate::{Act, BrokerStep};

/// Ordinary lag can exceed a delay of this length, so it guarantees no order.
const SHORT_DELAY_MAX: Duration = Duration::from_secs(5);
/// How long a FIFO queue of SQS remembers a deduplication id.
pub(super) const DEDUPLICATION_WINDOW: Duration = Duration::from_secs(300);

/// The next moment at which time alone makes a message deliverable or dead.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deadline {
    /// From the logical now.
    pub after: Duration,
    /// Such as "a message in the queue retry.5m".
    pub subject: String,
}

impl Queues {
    pub(crate) fn now(&self) -> Duration {
        self.now
    }

    pub(crate) fn next_deadline(&self) -> Option<Deadline> {
        let deadlines = self.queues.iter().filter_map(|(id, queue)| Some((queue.next_deadline()?, id)));
        deadlines.min().map(|(due, id)| Deadline {
            after: due.saturating_sub(self.now),
            subject: format!("a message in the queue {id}"),
        })
    }

    /// Sets the time, and returns a step for each message that has become visible.
    pub(crate) fn advance_to(&mut self, now: Duration) -> Vec<BrokerStep> {
        self.now = now;
        let mut steps = Vec::new();
        for (id, queue) in &mut self.queues {
            for entry in &mut queue.contents.entries {
                if entry.hidden_until.take_if(|due| *due <= now).is_some() && !entry.is_held {
                    entry.is_deferred = false;
                    let title = format!("{} becomes visible in {id}", entry.message.label());
                    steps.push(due_step(title, &entry.message, id));
                }
            }
        }
        steps
    }

    /// Removes the messages whose TTL is over. As in RabbitMQ, a message expires only at the head of its queue.
    ///
    /// A short TTL in a queue without consumers is a short delay, so its message leaves early. Before a run, the
    /// consumers may just not have started.
    pub(crate) fn expire_messages(&mut self, is_running: bool) -> Vec<(DeadLetter, BrokerStep)> {
        let mut expired = Vec::new();
        for (id, queue) in &mut self.queues {
            let is_a_delay = is_running && !queue.was_consumed && queue.settings.dead_letters.is_some();
            let limit = self.now.saturating_add(if is_a_delay { SHORT_DELAY_MAX } else { Duration::ZERO });
            let contents = &mut queue.contents;
            while let Some(head) = contents.entries.iter().position(|entry| !entry.is_held)
                && let Some(due) = contents.entries[head].expires.filter(|due| *due <= limit)
            {
                let entry = contents.entries.remove(head);
                contents.last_expiry = contents.last_expiry.max(due).max(self.now);
                let step = due_step(format!("{} expires in {id}", entry.message.label()), &entry.message, id);
                let dead = DeadLetter {
                    message: entry.message,
                    queue: id.clone(),
                    target: queue.settings.dead_letters.clone(),
                    reason: "expired",
                    arrives: contents.last_expiry,
                };
                expired.push((dead, step));
            }
        }
        expired
    }

    /// Sets the visibility timeout of a message. It matters if the consumer then does not delete the message.
    pub(crate) fn hide(&mut self, receipt: Receipt, timeout: Duration) {
        let now = self.now;
        if let Some(entry) = self.entry_mut(receipt) {
            entry.delay(now, timeout);
        }
    }

    /// Ends that timeout.
    pub(super) fn reveal(&mut self, receipt: Receipt) {
        let now = self.now;
        if let Some(entry) = self.entry_mut(receipt) {
            entry.arrives = entry.arrives.min(now);
            entry.hidden_until = None;
        }
    }

    fn entry_mut(&mut self, receipt: Receipt) -> Option<&mut Entry> {
        let mut entries = self.queues.values_mut().flat_map(|queue| &mut queue.contents.entries);
        entries.find(|entry| entry.deliveries > 0 && entry.receipt == receipt)
    }

    /// A way in which time could lose a message, and that no run tries.
    pub(crate) fn time_doubt(&self) -> Option<String> {
        self.queues.iter().find_map(|(id, queue)| {
            let mut lives = queue.contents.entries.iter().filter_map(|entry| queue.time_to_live(&entry.message));
            if queue.was_consumed {
                let life = lives.find(|life| *life <= SHORT_DELAY_MAX)?;
                return Some(format!(
                    "a message in the queue {id} expires after {life:?}, so ordinary lag can drop it, which no run \
                     tries"
                ));
            }
            let unused = queue.settings.unused_max.filter(|_| queue.settings.dead_letters.is_some())?;
            lives.any(|life| life >= unused).then(|| {
                format!(
                    "x-expires can delete the queue {id} before its messages are due, which no run tries; raise it \
                     above their TTL"
                )
            })
        })
    }
}

impl Queue {
    /// The shorter of the queue's TTL and the message's own.
    pub(super) fn time_to_live(&self, message: &Message) -> Option<Duration> {
        let own = match &message.draft.envelope {
            Envelope::Amqp(properties) => properties.expiration().as_ref(),
            _ => None,
        };
        let own = own.and_then(|millis| millis.as_str().parse().ok()).map(Duration::from_millis);
        own.into_iter().chain(self.settings.time_to_live).min()
    }

    /// What happens in a queue that leads to no consumer is no deadline.
    fn next_deadline(&self) -> Option<Duration> {
        let waiting = || self.contents.entries.iter().filter(|entry| !entry.is_held);
        let expiry = waiting().next().and_then(|head| head.expires);
        let expiry = expiry.filter(|_| self.was_consumed || self.settings.dead_letters.is_some());
        waiting().filter_map(|entry| entry.hidden_until).filter(|_| self.was_consumed).chain(expiry).min()
    }
}

impl Entry {
    /// Delays a message of SQS.
    pub(super) fn delay(&mut self, now: Duration, delay: Duration) {
        self.arrives = now.saturating_add(delay);
        self.hidden_until = (delay > SHORT_DELAY_MAX).then_some(self.arrives);
    }
}

fn due_step(title: String, message: &Message, queue: &QueueId) -> BrokerStep {
    BrokerStep {
        messages: vec![message.number],
        subject: queue.to_string(),
        places: vec![queue.to_string()],
        ..BrokerStep::new(Act::Due, title)
    }
}
