//! Tracks the periods in which a database, broker or lock node was unreachable.

use crate::journal::event::{Entry, Event, OutageTarget};

/// One outage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Outage {
    /// The service that was unreachable.
    port: OutageTarget,
    /// The entry that began it.
    pub from: u64,
    /// The entry that ended it; `None` while it goes on.
    pub until: Option<u64>,
}

/// Records an entry that begins or ends an outage, and ignores any other.
pub(super) fn see(outages: &mut Vec<Outage>, entry: &Entry) {
    match &entry.event {
        Event::OutageBegan(began) => outages.push(Outage { port: began.port, from: entry.seq, until: None }),
        Event::OutageEnded(ended) => {
            let open = outages.iter_mut().rev().find(|open| open.port == ended.port && open.until.is_none());
            if let Some(open) = open {
                open.until = Some(entry.seq);
            }
        }
        _ => {}
    }
}
