//! Indexes the facts about each message and operation by id, so that one lookup finds them all.

use hashbrown::HashMap;

use super::{MessageHistory, Published, RecordWrite};
use crate::journal::event::Text;
use crate::spec::names::VIEW;

/// An index of publications, deliveries and writes by message id. Operations that write records have ids, too.
#[derive(Debug, Default)]
pub struct MessageIndex {
    by_id: HashMap<Text, IndexEntry>,
    /// The number of redeliveries on the same topic.
    pub handed_again: u64,
    /// The time from each message's publication to its first acknowledgement, in microseconds of run time.
    pub waited_us: Vec<u64>,
    /// The number of published messages that changed the view, and of repeated changes. Most runs hold, and these
    /// counts show that without a look at each message.
    pub shown: usize,
    pub shown_again: usize,
}

/// The indexes for one id. They count from 1; 0 means none.
#[derive(Debug, Default)]
struct IndexEntry {
    /// Its index in `published`.
    published: usize,
    /// The indexes of its first and last write. Each write links to the next.
    written: [usize; 2],
    published_us: u64,
    /// Whether it was published and not acknowledged since then.
    is_awaited: bool,
    /// Whether it was delivered, on the first topic and on the second.
    is_delivered: [bool; 2],
    /// Whether a write for it has changed the view.
    is_shown: bool,
}

impl MessageIndex {
    /// Records a delivery on the first or the second topic.
    pub(super) fn handed(&mut self, id: &Text, is_second: bool) {
        let is_delivered = &mut self.of(id).is_delivered[usize::from(is_second)];
        let is_again = std::mem::replace(is_delivered, true);
        self.handed_again += u64::from(is_again);
    }

    /// Records an acknowledgement.
    pub(super) fn acked(&mut self, id: &Text, at_us: u64) {
        let Some(trace) = self.by_id.get_mut(id).filter(|trace| trace.is_awaited) else { return };
        trace.is_awaited = false;
        self.waited_us.push(at_us.saturating_sub(trace.published_us));
    }

    /// Records a publication, and returns the index (from 0) of the message's first one: `place`, unless it was
    /// published before.
    pub(super) fn published(&mut self, id: &Text, at_us: u64, place: usize) -> usize {
        let trace = self.of(id);
        if !trace.is_awaited {
            (trace.is_awaited, trace.published_us) = (true, at_us);
        }
        if trace.published > 0 {
            return trace.published - 1;
        }
        trace.published = place + 1;
        let is_shown = trace.is_shown;
        self.shown += usize::from(is_shown);
        place
    }

    /// Records a write at an index (from 0), and returns the index of the previous write for the same id.
    fn written(&mut self, stored: &RecordWrite, place: usize) -> Option<usize> {
        let trace = self.of(&stored.operation);
        let [first, last] = &mut trace.written;
        if *first == 0 {
            *first = place + 1;
        }
        let before = std::mem::replace(last, place + 1).checked_sub(1);
        if stored.has_changed(VIEW) {
            let is_again = std::mem::replace(&mut trace.is_shown, true);
            let is_published = trace.published > 0;
            self.shown_again += usize::from(is_again);
            self.shown += usize::from(is_published && !is_again);
        }
        before
    }

    fn of(&mut self, id: &Text) -> &mut IndexEntry {
        self.by_id.entry(id.clone()).or_default()
    }
}

impl MessageHistory {
    /// The first publication of a message.
    pub fn publication(&self, id: &str) -> Option<&Published> {
        let place = self.traces.by_id.get(id)?.published.checked_sub(1)?;
        self.published.get(place)
    }

    /// Committed writes for this message or operation to this table that changed something.
    pub fn applied<'a>(
        &'a self,
        operation: &'a str,
        table: &'a str,
    ) -> impl Iterator<Item = &'a RecordWrite> {
        let at = |place: usize| self.stored.get(place.checked_sub(1)?);
        let first = self.traces.by_id.get(operation).and_then(|trace| at(trace.written[0]));
        let written = std::iter::successors(first, move |stored| at(stored.next));
        written.filter(move |stored| stored.has_changed(table))
    }

    /// Keeps a write that was committed.
    pub(super) fn keep(&mut self, stored: RecordWrite) {
        let place = self.stored.len();
        if let Some(before) = self.traces.written(&stored, place) {
            self.stored[before].next = place + 1;
        }
        self.stored.push(stored);
    }
}
