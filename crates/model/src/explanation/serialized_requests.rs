//! Detects concurrent requests for one row that a partition's owner carried out one at a time.
//!
//! A writer that bypasses the broker is not serialized in this way.

use std::collections::BTreeMap;

use crate::journal::event::{Entry, Event, RowRef, Text};

/// Tracks requests until there is an example. Its size is bounded by the actors.
#[derive(Debug, Default)]
pub(super) struct SerializedRequests {
    /// Each actor's latest request.
    requests: BTreeMap<Text, Request>,
    /// The first two concurrent requests, in the order in which they began.
    pub met: Option<[Entry; 2]>,
}

/// A request and its progress.
#[derive(Debug)]
struct Request {
    began: Entry,
    /// The request's partition; `None` until it is published.
    partition: Option<u64>,
    ended: Option<u64>,
}

impl SerializedRequests {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        let Some(actor) = entry.actor.as_ref().filter(|_| self.met.is_none()) else { return };
        match &entry.event {
            Event::OperationBegan { .. } => {
                let request = Request { began: entry.clone(), partition: None, ended: None };
                self.requests.insert(actor.clone(), request);
            }
            Event::OperationEnded { .. } => {
                if let Some(request) = self.requests.get_mut(actor) {
                    request.ended = Some(entry.seq);
                }
            }
            Event::Published { message, partition, .. } => {
                let Some(own) = self.requests.get_mut(actor) else { return };
                if own.began.operation.as_ref() == Some(&message.id) {
                    own.partition = Some(*partition);
                    self.met = self.concurrent_pair(actor);
                }
            }
            _ => {}
        }
    }

    /// Returns an actor's request and another one in its partition that was open at the same time.
    fn concurrent_pair(&self, actor: &Text) -> Option<[Entry; 2]> {
        let own = self.requests.get(actor)?;
        let others = self.requests.iter().filter(|(other, _)| *other != actor).map(|(_, other)| other);
        let mut met = others.filter(|other| {
            let was_open = other.ended.is_none_or(|ended| ended > own.began.seq);
            was_open && other.partition == own.partition && row(&other.began) == row(&own.began)
        });
        let mut both = [met.next()?.began.clone(), own.began.clone()];
        both.sort_by_key(|began| began.seq);
        Some(both)
    }
}

/// Returns the row of a request.
fn row(began: &Entry) -> Option<&RowRef> {
    match &began.event {
        Event::OperationBegan { row, .. } => Some(row),
        _ => None,
    }
}
