//! Holds the shop's numbers, their history, its notices and the audit's findings, and can freeze them.

use leptos::prelude::*;
use model::shop::{AuditSummary, BrokerState, Lane, Notice, NoticeKind, Protections, Sample, Status};

use super::damage::Damage;
use super::history::{History, Series};
use super::notices::{Notices, is_random_outage};
use super::{ReadOnly, surroundings};
use crate::dashboard::stage::Surroundings;

/// Screen readers hear of the audit's findings at most this often.
const ANNOUNCE_MS: u64 = 10_000;

/// The data behind the figures, the curves and the audit. Copies share it.
#[derive(Clone, Copy)]
pub struct Measurements {
    /// The numbers on the screen.
    pub sample: ReadOnly<Sample>,
    /// The broker's own numbers.
    pub broker: ReadOnly<BrokerState>,
    /// The shop's measurements, in the form that the stage displays.
    pub around: ReadOnly<Surroundings>,
    history: StoredValue<History>,
    pub notices: ReadOnly<Notices>,
    pub damage: ReadOnly<Damage>,
    pub audit: ReadOnly<AuditSummary>,
    /// The next announcement for screen readers.
    pub announcement: ReadOnly<String>,
    /// No anomaly is announced before this time. It is 0 from a trigger until that trigger's first outcome.
    announce_from_ms: StoredValue<u64>,
    pub is_frozen: ReadOnly<bool>,
}

impl Measurements {
    pub(super) fn new(protections: Protections) -> Self {
        Self {
            sample: ReadOnly::default(),
            broker: ReadOnly::default(),
            around: ReadOnly::new(Surroundings::quiet(protections)),
            history: StoredValue::default(),
            notices: ReadOnly::default(),
            damage: ReadOnly::default(),
            audit: ReadOnly::default(),
            announcement: ReadOnly::default(),
            announce_from_ms: StoredValue::default(),
            is_frozen: ReadOnly::default(),
        }
    }

    /// Reads the history as of the moment on the screen.
    pub fn with_history<T>(self, read: impl FnOnce(&History, u64) -> T) -> T {
        let now_ms = self.sample.with(|sample| sample.at_ms);
        self.history.with_value(|history| read(history, now_ms))
    }

    /// A memo that changes once in each period, and when the numbers freeze or catch up. Drawing every curve for every
    /// sample would take most of a slow browser's time.
    pub fn every(self, period_ms: u64) -> Memo<(u64, bool)> {
        Memo::new(move |_| {
            let period = self.sample.with(|sample| sample.at_ms / period_ms);
            (period, self.is_frozen.get())
        })
    }

    /// A series' value at the moment on the screen.
    pub fn value(self, series: Series) -> f64 {
        self.with_history(|history, now_ms| history.value(series, now_ms))
    }

    /// Freezes the numbers on the screen, or lets them catch up.
    pub fn freeze(self, is_frozen: bool) {
        if self.is_frozen.get_untracked() != is_frozen {
            self.is_frozen.set(is_frozen);
            // While the numbers are frozen, these two change without telling their views.
            self.notices.notify();
            self.audit.notify();
        }
    }

    /// Adds the one marker that stands for all triggers and switches of a tour.
    pub fn mark_tour(self, at_ms: u64) {
        self.notices.update(|notices| notices.mark_tour(at_ms));
    }

    /// Replaces the history and the notices with those of a snapshot.
    pub(super) fn restart(self, samples: Vec<Sample>, events: Vec<Notice>) {
        let mut history = History::default();
        for sample in samples {
            history.push(sample);
        }
        let mut notices = Notices::default();
        for notice in events {
            notices.push(notice);
        }
        self.history.set_value(history);
        self.notices.set(notices);
        self.freeze(false);
    }

    /// Returns the shop's state for the stage, even while the numbers are frozen.
    pub(super) fn add_sample(self, status: &Status, lanes: Vec<Lane>) -> Surroundings {
        self.history.update_value(|history| history.push(status.sample.clone()));
        let around = self.history.with_value(|history| surroundings::of(status, lanes, history));
        if !self.is_frozen.get_untracked() {
            self.damage.change(Damage::of(status));
            self.around.change(around.clone());
            self.sample.set(status.sample.clone());
        }
        around
    }

    pub(super) fn add_details(self, audit: Option<AuditSummary>, broker: Option<BrokerState>) {
        if self.is_frozen.get_untracked() {
            // The feed sends the audit only when it changes, so it must be kept for the moment of unfreezing.
            if let Some(audit) = audit {
                self.audit.update_untracked(|kept| *kept = audit);
            }
            return;
        }
        if let Some(broker) = broker {
            self.broker.change(broker);
        }
        if let Some(audit) = audit {
            self.audit.change(audit);
        }
    }

    pub(super) fn add_notice(self, notice: Notice, is_touring: bool) {
        if self.is_frozen.get_untracked() {
            self.notices.update_untracked(|notices| notices.push(notice));
            return;
        }
        self.announce(&notice);
        if is_touring && notice.kind != NoticeKind::Anomaly {
            // The tour has one marker for all its triggers and switches.
            self.notices.update(|notices| notices.push_without_marker(notice));
        } else {
            self.notices.update(|notices| notices.push(notice));
        }
    }

    /// Announces every trigger and its first outcome, and otherwise an anomaly now and then.
    fn announce(self, notice: &Notice) {
        let from_ms = self.announce_from_ms.get_value();
        let next_ms = match notice.kind {
            NoticeKind::Trigger => 0,
            NoticeKind::Fault if !is_random_outage(notice) => from_ms,
            NoticeKind::Prevented if from_ms == 0 => notice.at_ms,
            NoticeKind::Anomaly if notice.at_ms >= from_ms => notice.at_ms + ANNOUNCE_MS,
            _ => return,
        };
        self.announce_from_ms.set_value(next_ms);
        self.announcement.set(notice.text.clone());
    }
}
