//! Indexes the facts about each message and operation by id, so that one lookup finds them all.

use hashbrown::HashMap;

use super::{Mail, Published, Stored};
use crate::journal::event::Text;
use crate::spec::names::VIEW;

/// What became of messages, by their ids. Operations that write records have ids, too.
#[derive(Debug, Default)]
pub struct Traces {
    by_id: HashMap<Text, Trace>,
    /// How many deliveries were redeliveries on the same topic.
    pub handed_again: u64,
    /// From the publication of a message to its first acknowledgement, in microseconds of run time.
    pub waited_us: Vec<u64>,
    /// How many published messages have changed the view, and how many ids more than once. Most runs hold, and then this says
    /// so without a look at each message.
    pub shown: usize,
    pub shown_again: usize,
}

/// Where the traces of one id lie. Places count from 1, and are 0 where there is none.
#[derive(Debug, Default)]
struct Trace {
    /// Its place among the published.
    published: usize,
    /// The places of the first and of the last write for it. Each write knows the next.
    written: [usize; 2],
    published_us: u64,
    /// Whether it was published and not acknowledged since then.
    is_awaited: bool,
    /// Whether it was delivered, on the first topic and on the second.
    is_handed: [bool; 2],
    /// Whether anything that was written for it has changed the view.
    is_shown: bool,
}

impl Traces {
    /// A message was delivered, on the second topic or on the first.
    pub(super) fn handed(&mut self, id: &Text, is_second: bool) {
        let is_handed = &mut self.of(id).is_handed[usize::from(is_second)];
        let is_again = std::mem::replace(is_handed, true);
        self.handed_again += u64::from(is_again);
    }

    /// A message was acknowledged.
    pub(super) fn acked(&mut self, id: &Text, at_us: u64) {
        let Some(trace) = self.by_id.get_mut(id).filter(|trace| trace.is_awaited) else { return };
        trace.is_awaited = false;
        self.waited_us.push(at_us.saturating_sub(trace.published_us));
    }

    /// The place at which a message was published first, from 0: this one, unless it was published before.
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

    /// Something was written, at this place, from 0. The place of the write before it for the same id, if there is one.
    fn written(&mut self, stored: &Stored, place: usize) -> Option<usize> {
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

    fn of(&mut self, id: &Text) -> &mut Trace {
        self.by_id.entry(id.clone()).or_default()
    }
}

impl Mail {
    /// The first publication of a message.
    pub fn publication(&self, id: &str) -> Option<&Published> {
        let place = self.traces.by_id.get(id)?.published.checked_sub(1)?;
        self.published.get(place)
    }

    /// Committed writes for this message or operation to this table that changed something.
    pub fn applied<'a>(&'a self, operation: &'a str, table: &'a str) -> impl Iterator<Item = &'a Stored> {
        let at = |place: usize| self.stored.get(place.checked_sub(1)?);
        let first = self.traces.by_id.get(operation).and_then(|trace| at(trace.written[0]));
        let written = std::iter::successors(first, move |stored| at(stored.next));
        written.filter(move |stored| stored.has_changed(table))
    }

    /// Keeps a write that was committed.
    pub(super) fn keep(&mut self, stored: Stored) {
        let place = self.stored.len();
        if let Some(before) = self.traces.written(&stored, place) {
            self.stored[before].next = place + 1;
        }
        self.stored.push(stored);
    }
}
