//! Sorts a shop's notices into activity and the curves' markers, each with a limit.

use std::collections::{BTreeMap, VecDeque};

use model::shop::{Notice, NoticeKind, Protection, RANDOM_CUT, RANDOM_RESTORE};

use crate::dashboard::stage::sentences;
use crate::ui::labels::capital;

const ACTIVITY_MAX: usize = 40;
const MARKERS_MAX: usize = 100;
/// Changes that are closer together share a marker.
const MERGE_MS: u64 = 1_000;

/// A moment to mark on a curve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    /// The id of its notice, which for a trigger is the number of its result.
    pub id: u64,
    /// The name of its notice.
    pub name: String,
    pub at_ms: u64,
    pub kind: NoticeKind,
    pub label: String,
    /// The number of changes that this marker stands for.
    changes: u64,
}

impl Marker {
    /// Whether both markers are changes of about the same time.
    fn can_absorb(&self, older: &Self) -> bool {
        let are_changes = self.kind == NoticeKind::Switch && older.kind == NoticeKind::Switch;
        are_changes && self.at_ms.abs_diff(older.at_ms) < MERGE_MS
    }

    /// Makes this marker stand for an older one too.
    fn absorb(&mut self, older: &Self) {
        // A setting that moves several times, as under a dragged slider, is one change with the newest value.
        if self.name != older.name {
            self.changes += 1;
            self.label = format!("{} changes", self.changes);
        }
    }
}

/// Whether a notice is the start or the end of an outage that random faults have caused.
pub fn is_random_outage(notice: &Notice) -> bool {
    notice.kind == NoticeKind::Fault && [RANDOM_CUT, RANDOM_RESTORE].contains(&notice.name.as_str())
}

/// The recent notices, newest first.
#[derive(Debug, Clone, Default)]
pub struct Notices {
    /// All but the anomalies, which the audit lists itself.
    pub activity: VecDeque<Notice>,
    markers: VecDeque<Marker>,
    /// By the name of a switch, when it last moved.
    switched_ms: BTreeMap<String, u64>,
}

impl Notices {
    /// Adds a notice, with a marker if its kind has one.
    pub fn push(&mut self, notice: Notice) {
        self.mark(&notice);
        self.push_without_marker(notice);
    }

    /// Marks the start of a tour.
    pub fn mark_tour(&mut self, at_ms: u64) {
        self.add_marker(Marker {
            id: 0,
            name: String::new(),
            at_ms,
            kind: NoticeKind::Trigger,
            label: sentences::TOUR.to_owned(),
            changes: 1,
        });
    }

    pub fn push_without_marker(&mut self, notice: Notice) {
        if notice.kind == NoticeKind::Switch {
            self.switched_ms.insert(notice.name.clone(), notice.at_ms);
        }
        if notice.kind != NoticeKind::Anomaly {
            self.activity.push_front(notice);
            self.activity.truncate(ACTIVITY_MAX);
        }
    }

    /// The time at which a switch last moved, if the page knows it.
    pub fn switched_ms(&self, protection: Protection) -> Option<u64> {
        self.switched_ms.get(protection.name()).copied()
    }

    /// The chosen markers of presses, switches and random outages, newest first.
    pub fn markers(&self, is_wanted: impl Fn(&Marker) -> bool) -> Vec<Marker> {
        let mut chosen = Vec::<Marker>::new();
        for marker in self.markers.iter().filter(|marker| is_wanted(marker)) {
            if let Some(newer) = chosen.last_mut()
                && newer.can_absorb(marker)
            {
                newer.absorb(marker);
            } else {
                chosen.push(marker.clone());
            }
        }
        chosen
    }

    fn mark(&mut self, notice: &Notice) {
        if matches!(notice.kind, NoticeKind::Trigger | NoticeKind::Switch) || is_random_outage(notice) {
            self.add_marker(Marker {
                id: notice.id,
                name: notice.name.clone(),
                at_ms: notice.at_ms,
                kind: notice.kind,
                label: marker_text(notice),
                changes: 1,
            });
        }
    }

    fn add_marker(&mut self, marker: Marker) {
        self.markers.push_front(marker);
        self.markers.truncate(MARKERS_MAX);
    }
}

/// The label of a marker on a curve.
fn marker_text(notice: &Notice) -> String {
    if notice.kind != NoticeKind::Switch {
        return capital(notice.name.replace(['-', '_'], " "));
    }
    // "Stock protection on: row lock" becomes "Row lock".
    if notice.name == Protection::Stock.name()
        && let Some((_, lock)) = notice.text.split_once(": ")
    {
        return capital(lock.to_owned());
    }
    // "Poll: 200 ms" becomes "Poll 200 ms".
    notice.text.replace(':', "")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(at_ms: u64, name: &str, text: &str) -> Notice {
        Notice { id: at_ms, at_ms, kind: NoticeKind::Switch, name: name.into(), text: text.into() }
    }

    #[test]
    fn the_lists_have_their_limits() {
        let mut notices = Notices::default();
        for at_ms in 1..1_000 {
            notices.push(change(at_ms, "dedup", "Inbox off"));
        }
        assert_eq!(notices.activity.len(), ACTIVITY_MAX);
        assert_eq!(notices.markers.len(), MARKERS_MAX);
    }

    #[test]
    fn a_marker_has_the_new_value_or_the_number_of_changes() {
        let mut notices = Notices::default();
        notices.push(change(0, "dedup", "Inbox off"));
        notices.push(change(1, "publishing", "Outbox off"));
        notices.push(change(5_000, "relay_poll_ms", "Poll: 100 ms"));
        notices.push(change(5_400, "relay_poll_ms", "Poll: 200 ms"));
        notices.push(change(9_000, "stock", "Stock protection on: row lock"));
        let labels: Vec<String> = notices.markers(|_| true).into_iter().map(|marker| marker.label).collect();
        assert_eq!(labels, ["Row lock", "Poll 200 ms", "2 changes"]);
    }
}
