//! Tracks consumers that fetch an order's state from the source: what they got, and whether a lock made them wait.

use std::collections::BTreeMap;

use super::phrases::{actor_of, fetched, field, message, number, operation};
use crate::journal::event::{Entry, Event, Text};
use crate::spec::names::STEPS;

/// Tracks deliveries until there is an example of each.
#[derive(Debug, Default)]
pub(super) struct Refetch {
    /// Whether any consumer has fetched an order.
    pub is_used: bool,
    /// Each consumer's current delivery.
    handling: BTreeMap<Text, Handling>,
    /// The first fetch that returned a newer state than its event's.
    newer: Option<Entry>,
    /// The first wait for a lock that a consumer of the same order held: the wait, and the fetch after it.
    waited: Option<[Entry; 2]>,
}

#[derive(Debug)]
struct Handling {
    order: Text,
    version: u64,
    wait: Option<Entry>,
    /// Whether it has fetched, and has not committed yet.
    has_fetched: bool,
    /// Whether another consumer committed a state of the same order during the wait.
    has_waited_for_write: bool,
}

impl Refetch {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        let Some(actor) = &entry.actor else { return };
        if let (Event::Delivered { .. }, Some(event)) = (&entry.event, message(entry)) {
            let (order, version) = (event.key.clone(), event.version);
            let handling =
                Handling { order, version, wait: None, has_fetched: false, has_waited_for_write: false };
            self.handling.insert(actor.clone(), handling);
        }
        let Some(own) = self.handling.get_mut(actor) else { return };
        match &entry.event {
            Event::Blocked { .. } | Event::Queued { .. } if own.wait.is_none() => {
                own.wait = Some(entry.clone())
            }
            Event::Committed if own.has_fetched => {
                let order = own.order.clone();
                let waiters =
                    self.handling.values_mut().filter(|other| other.order == order && other.wait.is_some());
                waiters.for_each(|waiter| waiter.has_waited_for_write = true);
            }
            _ => {
                let Some((_, state)) = fetched(entry) else { return };
                (self.is_used, own.has_fetched) = (true, true);
                if self.newer.is_none()
                    && number(state, STEPS).is_some_and(|steps| steps.unsigned_abs() > own.version)
                {
                    self.newer = Some(entry.clone());
                }
                if self.waited.is_none() && own.has_waited_for_write {
                    self.waited = own.wait.take().map(|wait| [wait, entry.clone()]);
                }
            }
        }
    }

    /// Describes a fetch that a lock delayed until another consumer's write was committed.
    pub(super) fn waited(&self) -> Option<String> {
        let [wait, fetch] = self.waited.as_ref()?;
        let (order, _) = fetched(fetch)?;
        Some(format!(
            "{} waited for the lock [{}], so it fetched {} [{}] only after the previous holder had committed its write.",
            actor_of(wait),
            wait.seq,
            order.key,
            fetch.seq
        ))
    }

    /// Describes an outdated event whose payload was ignored.
    pub(super) fn newer_state(&self) -> Option<String> {
        let fetch = self.newer.as_ref()?;
        let status = field(fetched(fetch)?.1, "status")?;
        Some(format!(
            "{} ignored the payload of {}, and fetched the newer state, {status} [{}].",
            actor_of(fetch),
            operation(fetch),
            fetch.seq
        ))
    }
}
