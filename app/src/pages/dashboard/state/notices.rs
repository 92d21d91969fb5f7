//! Sorts a system's notices into activity and chart markers, each with a limit.

use std::collections::VecDeque;

use lab::shop::{Notice, NoticeKind};

use crate::words::dashboard as words;

const ACTIVITY_MAX: usize = 40;
const MARKERS_MAX: usize = 100;
/// Switches or anomalies that are closer together share a marker.
const MERGE_MS: u64 = 1_000;

/// A moment to mark on the chart.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Marker {
    pub at_ms: u64,
    pub kind: NoticeKind,
    pub label: String,
    merged: u64,
}

/// The recent notices, newest first.
#[derive(Debug, Clone, Default)]
pub struct Notices {
    /// All but the anomalies, which the audit lists itself.
    pub activity: VecDeque<Notice>,
    pub markers: VecDeque<Marker>,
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
            at_ms,
            kind: NoticeKind::Trigger,
            label: words::stage::TOUR.to_owned(),
            merged: 1,
        });
        self.markers.truncate(MARKERS_MAX);
    }

    /// Adds a notice without a marker.
    pub fn list(&mut self, notice: Notice) {
        if notice.kind != NoticeKind::Anomaly {
            self.activity.push_front(notice);
            self.activity.truncate(ACTIVITY_MAX);
        }
    }

    fn mark(&mut self, notice: &Notice) {
        let Notice { at_ms, kind, .. } = *notice;
        let markers = match kind {
            NoticeKind::Trigger | NoticeKind::Switch => &mut self.markers,
            NoticeKind::Anomaly => &mut self.anomaly_markers,
            NoticeKind::Prevented | NoticeKind::Fault => return,
        };
        match markers.front_mut() {
            Some(last)
                if last.kind == kind && kind != NoticeKind::Trigger && at_ms < last.at_ms + MERGE_MS =>
            {
                last.merged += 1;
                last.label = words::merged_markers(kind, last.merged);
            }
            _ => markers.push_front(Marker { at_ms, kind, label: words::marker(notice), merged: 1 }),
        }
        markers.truncate(MARKERS_MAX);
    }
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
        assert_eq!(notices.markers.iter().map(|marker| marker.merged).collect::<Vec<_>>(), [1, 6]);
    }
}
