//! Counts conflicts, retries and dropped duplicates from a shop's journal entries.

use std::collections::{BTreeSet, HashMap, HashSet};

use model::journal::event::{Effect, Entry, Event, Outcome, Reason, Text};
use model::shop::{BUFFER, COMPENSATIONS, Counters, NoticeKind};
use model::spec::names::{INBOX, VIEW};

use crate::state::marks::Mark;
use crate::state::schema::order_of;

/// Two notices about one counter are at least this far apart, in microseconds.
const NOTICES_APART_US: u64 = 400_000;
/// The notices about random faults, which strike all the time, are this far apart for each counter.
const RANDOM_NOTICES_APART_US: u64 = 10_000_000;
/// This many events that reached the view are remembered, to tell a duplicate from a late event.
const APPLIED_MAX: usize = 8_192;

/// A notice that the feed has yet to send.
pub(crate) struct NoticeDraft {
    pub kind: NoticeKind,
    /// The name of the counter that the notice is about.
    pub name: &'static str,
    pub text: String,
}

#[derive(Clone, Default)]
pub(crate) struct Meter {
    pub counters: Counters,
    /// Requests that are asking for a lease again; their wait counts once.
    waiting: HashSet<Text>,
    /// The newest events that reached the view, by order and id.
    applied: BTreeSet<(u64, Text)>,
    last_notice_us: HashMap<&'static str, u64>,
    last_random_notice_us: HashMap<&'static str, u64>,
}

impl Meter {
    /// Counts an entry, and returns a notice if it deserves one. `is_random` says whether only random faults strike an
    /// order. Such an order gets a notice less often.
    pub(crate) fn see(&mut self, entry: &Entry, is_random: impl Fn(u64) -> bool) -> Option<NoticeDraft> {
        let name = self.count(entry)?;
        let order = order_of(entry.operation.as_ref()?)?;
        let is_random = is_random(order);
        let apart_us = if is_random { RANDOM_NOTICES_APART_US } else { NOTICES_APART_US };
        let last_notice_us =
            if is_random { &mut self.last_random_notice_us } else { &mut self.last_notice_us };
        if last_notice_us.get(name).is_some_and(|last| entry.at_us < last + apart_us) {
            return None;
        }
        last_notice_us.insert(name, entry.at_us);

        let text = notice_text(&entry.event, order)?;
        let is_dead_letter = matches!(entry.event, Event::DeadLettered(_));
        let kind = if is_dead_letter { NoticeKind::Fault } else { NoticeKind::Prevented };
        Some(NoticeDraft { kind, name, text })
    }

    /// Raises the counter that the entry belongs to. Returns its name if it is worth a notice.
    pub(crate) fn count(&mut self, entry: &Entry) -> Option<&'static str> {
        let counters = &mut self.counters;
        let operation = entry.operation.clone().unwrap_or_default();
        let (counter, name) = match &entry.event {
            Event::Published { .. } => (&mut counters.published, None),
            Event::Acked { .. } => {
                self.waiting.remove(&operation);
                (&mut counters.handled, None)
            }
            Event::RetryPlanned { .. } => (&mut counters.retries, None),
            Event::EngineRefused { .. } => (&mut counters.conflicts, None),
            Event::Fenced { .. } => {
                counters.conflicts += 1;
                (&mut counters.writes_fenced, Some("writes_fenced"))
            }
            Event::Note { .. } if matches!(Mark::of(entry), Some(Mark::MutexAwaited { .. })) => {
                (&mut counters.lock_waits, None)
            }
            Event::Stored { row, effect: Effect::Inserted, .. } if row.table == BUFFER => {
                (&mut counters.events_buffered, Some("events_buffered"))
            }
            Event::Stored { row, .. } if row.table == COMPENSATIONS => {
                (&mut counters.compensations, Some("compensations"))
            }
            Event::Conflict { .. } => (&mut counters.conflicts, Some("conflicts")),
            // On SQLite every writer waits for the one lock; only a buyer's wait says something about a protection.
            Event::Blocked { .. } => {
                let label = entry.step.as_deref().unwrap_or_default();
                let is_for_stock = label.starts_with("begin") || label.starts_with("read");
                (&mut counters.lock_waits, is_for_stock.then_some("lock_waits"))
            }
            Event::LeaseRefused { .. } if self.waiting.insert(operation.clone()) => {
                (&mut counters.lock_waits, Some("lock_waits"))
            }
            Event::CallAnswered { replayed: true, .. } => {
                (&mut counters.requests_replayed, Some("requests_replayed"))
            }
            Event::Stored { row, effect: Effect::Unchanged, .. } if row.table == INBOX => {
                (&mut counters.duplicates_dropped, Some("duplicates_dropped"))
            }
            Event::Stored { row, effect, .. } if row.table == VIEW => {
                let is_first_delivery = self.applied.insert((order_of(&operation)?, operation));
                if self.applied.len() > APPLIED_MAX {
                    self.applied.pop_first();
                }
                if !is_first_delivery || *effect != Effect::Unchanged {
                    return None;
                }
                (&mut counters.stale_events_ignored, Some("stale_events_ignored"))
            }
            Event::DeadLettered(_) => return Some("dead_letters"),
            Event::OperationEnded { outcome } => {
                self.waiting.remove(&operation);
                counters.refused += u64::from(*outcome != Outcome::Done);
                counters.gave_up += u64::from(*outcome == Outcome::Refused(Reason::GaveUp));
                return None;
            }
            _ => return None,
        };
        *counter += 1;
        name
    }
}

/// The sentence of the notice about an event that [`Meter::count`] has found worth one.
fn notice_text(event: &Event, order: u64) -> Option<String> {
    let text = match event {
        Event::Conflict { row, .. } => {
            format!("Version conflict on {}: an attempt of order {order} was rolled back.", row.key)
        }
        Event::Fenced { row, .. } => format!("The fence on {} refused the write of order {order}.", row.key),
        Event::Blocked { lock, .. } => format!("Order {order} waited for {lock}."),
        Event::LeaseRefused { lease, .. } => format!("Order {order} waited for the lease on {lease}."),
        Event::CallAnswered { body, .. } => {
            let first = body.get("order")?;
            format!("The idempotency key matched: the retry got order {first} again.")
        }
        Event::Stored { row, .. } if row.table == INBOX => {
            format!("The inbox dropped a duplicate event of order {order}.")
        }
        Event::Stored { row, .. } if row.table == BUFFER => {
            format!("An early event of order {order} waits in the buffer.")
        }
        Event::Stored { row, .. } if row.table == COMPENSATIONS => {
            format!("A compensation returned the unit of order {order}.")
        }
        Event::Stored { .. } => {
            format!("The version check kept a late event out of the view of order {order}.")
        }
        Event::DeadLettered(letter) => {
            let times = match letter.deliveries {
                1 => "once".to_owned(),
                deliveries => format!("{deliveries} times"),
            };
            format!("An event of order {order} failed {times} and is a dead letter.")
        }
        _ => return None,
    };
    Some(text)
}
