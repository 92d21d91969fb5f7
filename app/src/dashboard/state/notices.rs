//! Sorts a shop's notices into activity and chart markers, each with a limit.

use std::collections::{BTreeMap, VecDeque};

use model::shop::{Notice, NoticeKind, Protection, RANDOM_CUT, RANDOM_RESTORE};

use crate::dashboard::stage::sentences;

const ACTIVITY_MAX: usize = 40;
const MARKERS_MAX: usize = 100;
/// Switches or anomalies that are closer together share a marker.
const MERGE_MS: u64 = 1_000;

/// A moment to mark on the chart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    /// The id of its notice, which for a trigger is the number of its result.
    pub id: u64,
    /// The name of its notice.
    pub name: String,
    pub at_ms: u64,
    pub kind: NoticeKind,
    pub label: String,
    merged: u64,
}

impl Marker {
    /// Makes this marker stand for another too, if both are switches or anomalies of about the same time.
    fn absorb(&mut self, other: &Self) -> bool {
        let can_merge =
            self.kind == other.kind && matches!(self.kind, NoticeKind::Switch | NoticeKind::Anomaly);
        let merges = can_merge && self.at_ms.abs_diff(other.at_ms) < MERGE_MS;
        if merges {
            self.merged += 1;
            self.label = merged_markers(self.kind, self.merged);
        }
        merges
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
    /// The markers of anomalies. They are separate, so that they do not push out the triggers that caused them.
    pub anomaly_markers: VecDeque<Marker>,
}

impl Notices {
    /// Adds a notice.
    pub fn push(&mut self, notice: Notice) {
        self.mark(&notice);
        self.list(notice);
    }

    /// Marks the start of a tour.
    pub fn mark_tour(&mut self, at_ms: u64) {
        self.markers.push_front(Marker {
            id: 0,
            name: String::new(),
            at_ms,
            kind: NoticeKind::Trigger,
            label: sentences::TOUR.to_owned(),
            merged: 1,
        });
        self.markers.truncate(MARKERS_MAX);
    }

    /// Adds a notice without a marker.
    pub fn list(&mut self, notice: Notice) {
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
            if !chosen.last_mut().is_some_and(|newer| newer.absorb(marker)) {
                chosen.push(marker.clone());
            }
        }
        chosen
    }

    fn mark(&mut self, notice: &Notice) {
        let Notice { id, at_ms, kind, .. } = *notice;
        let markers = match kind {
            NoticeKind::Trigger | NoticeKind::Switch => &mut self.markers,
            NoticeKind::Fault if is_random_outage(notice) => &mut self.markers,
            NoticeKind::Anomaly => &mut self.anomaly_markers,
            NoticeKind::Prevented | NoticeKind::Fault => return,
        };
        let marker =
            Marker { id, name: notice.name.clone(), at_ms, kind, label: marker_text(notice), merged: 1 };
        if kind != NoticeKind::Anomaly || !markers.front_mut().is_some_and(|last| last.absorb(&marker)) {
            markers.push_front(marker);
            markers.truncate(MARKERS_MAX);
        }
    }
}

/// The label of a marker on the chart.
fn marker_text(notice: &Notice) -> String {
    match notice.kind {
        // For instance "Inbox off", or "Stock protection on: row lock".
        NoticeKind::Switch => notice.text.split(':').next().unwrap_or_default().to_owned(),
        _ => crate::ui::labels::capital(notice.name.replace(['-', '_'], " ")),
    }
}

/// The label of a marker that stands for several notices.
fn merged_markers(kind: NoticeKind, count: u64) -> String {
    format!("{count} {}", if kind == NoticeKind::Switch { "switches" } else { "anomalies" })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn notice(id: u64, at_ms: u64, kind: NoticeKind) -> Notice {
        Notice { id, at_ms, kind, name: "burst".into(), text: String::new() }
    }

    #[test]
    fn triggers_do_not_push_out_an_anomaly_marker() {
        let mut notices = Notices::default();
        notices.push(notice(1, 0, NoticeKind::Anomaly));
        (2..1_000).for_each(|id| notices.push(notice(id, id, NoticeKind::Trigger)));
        assert_eq!((notices.activity.len(), notices.markers.len()), (ACTIVITY_MAX, MARKERS_MAX));
        assert_eq!(notices.anomaly_markers.len(), 1);
    }

    #[test]
    fn simultaneous_switches_share_a_marker() {
        let mut notices = Notices::default();
        (1..=6).for_each(|id| notices.push(notice(id, id, NoticeKind::Switch)));
        notices.push(notice(7, 5_000, NoticeKind::Switch));
        assert_eq!(notices.markers(|_| true).iter().map(|marker| marker.merged).collect::<Vec<_>>(), [1, 6]);
    }
}
