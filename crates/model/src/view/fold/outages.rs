//! Tracks the periods in which a database, broker or lock node was unreachable.

use super::FoldedRun;
use crate::journal::event::{Entry, Event, OutageMode, OutageTarget};

/// A moment of a run: the entry and its run time in microseconds.
pub type Moment = (u64, u64);

/// One outage, from the entry that began it to the one that ended it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Outage {
    /// The service that was unreachable.
    pub port: OutageTarget,
    /// The way in which the service failed.
    pub manner: OutageMode,
    /// When it began.
    pub from: Moment,
    /// When it ended; `None` while it goes on.
    pub until: Option<Moment>,
}

impl FoldedRun {
    /// Returns the current outage of a service, if any.
    pub fn outage(&self, port: OutageTarget) -> Option<&Outage> {
        self.outages.iter().rfind(|outage| outage.port == port).filter(|outage| outage.until.is_none())
    }
}

/// Records an entry that begins or ends an outage, and ignores any other.
pub(super) fn see(outages: &mut Vec<Outage>, entry: &Entry) {
    let moment = (entry.seq, entry.at_us);
    match &entry.event {
        Event::OutageBegan(began) => {
            outages.push(Outage { port: began.port, manner: began.manner, from: moment, until: None });
        }
        Event::OutageEnded(ended) => {
            let open = outages.iter_mut().rev().find(|open| open.port == ended.port && open.until.is_none());
            if let Some(open) = open {
                open.until = Some(moment);
            }
        }
        _ => {}
    }
}
