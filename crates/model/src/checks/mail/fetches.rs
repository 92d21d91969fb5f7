//! Explains writes of a state that was fetched from the source, which may be newer than the event being handled.

use super::{MessageHistory, RecordWrite};
use crate::journal::verdict::Evidence;
use crate::spec::names::VIEW;

impl MessageHistory {
    /// The fetches and writes by which a fetched state replaced a newer one. `None` for any other write.
    pub fn stale_fetch(&self, stale: &RecordWrite) -> Option<Vec<Evidence>> {
        let (replaced, written) = stale.versions;
        if stale.fetched == 0 || written >= replaced {
            return None;
        }
        let is_replaced = |other: &&RecordWrite| {
            other.has_changed(VIEW) && other.row == stale.row && other.versions.1 == replaced
        };
        let mut all = self.stored.iter().filter(is_replaced);
        // A live run may record the two writes in either order.
        let newer = all.clone().rfind(|other| other.seq < stale.seq).or_else(|| all.next())?;
        let mut pieces: Vec<Evidence> = [stale, newer].into_iter().flat_map(fetch_and_write).collect();
        pieces.sort_by_key(|piece| piece.seq);
        Some(pieces)
    }
}

fn fetch_and_write(write: &RecordWrite) -> impl Iterator<Item = Evidence> {
    let (actor, order, status) = (&write.actor, &write.row.key, write.text("status"));
    let fetch =
        Evidence { seq: write.fetched, sentence: format!("{actor} fetches {order}: it is {status}.") };
    let wrote =
        Evidence { seq: write.seq, sentence: format!("{actor} writes {order} to the view as {status}.") };
    [fetch, wrote].into_iter().filter(|piece| piece.seq > 0)
}
