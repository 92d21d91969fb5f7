//! Holds the page's state of its system, and applies the feed's frames to it.

use std::collections::VecDeque;

use lab::shop::load::Throttle;
use lab::shop::{
    ActionResult, AuditSummary, BrokerState, Down, EngineNames, Frame, FrameDetails, KAFKA, Link, Metric,
    Notice, NoticeKind, Protection, Protections, Race, RowFilter, Sale, Sample, ScenePlay, Status, Trigger,
};
use leptos::prelude::*;

use super::commands::Command;
use super::history::{History, Series};
use super::notices::Notices;
use super::offer::Offer;
use super::scenes::Scenes;
use super::setup::{Request, Setup};
use super::tour::Tour;
pub use crate::parts::shop_stage::change;
use crate::platform::reactive::{Live, flag};
use crate::state::following;

/// Screen readers hear of the audit's findings at most this often.
const ANNOUNCE_MS: u64 = 10_000;
/// The results of this many triggers are kept, to find the counterpart of the latest.
const RESULTS_MAX: usize = 100;

/// The state of the page's connection to its system.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Phase {
    Starting,
    /// The teacher has no system to watch yet.
    Waiting,
    Live,
    Reconnecting,
    /// There is no system, for this reason.
    Gone(String),
}

impl Phase {
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Starting => "starting",
            Self::Waiting => "waiting",
            Self::Live => "live",
            Self::Reconnecting => "reconnecting",
            Self::Gone(_) => "gone",
        }
    }
}

/// The page's state. Copies share it.
#[derive(Clone, Copy)]
pub struct Shop {
    pub phase: RwSignal<Phase>,
    pub id: RwSignal<Option<String>>,
    /// The system that this tab has started. Only that one takes the settings of an address.
    pub started: StoredValue<Option<String>>,
    /// The system that the address names, if it names one.
    pub named_system: RwSignal<Option<String>>,
    /// Incremented when the page switches to another system. Tasks of an earlier generation then end.
    pub generation: StoredValue<u64>,
    pub is_owner: RwSignal<bool>,
    pub is_follower: bool,
    /// Whether this is a guest's browser, and the teacher had a system when the page last looked.
    pub has_teacher: RwSignal<bool>,
    /// The current settings; before there is a system, those of the URL.
    pub setup: RwSignal<Setup>,
    pub throttle: RwSignal<Option<Throttle>>,
    pub is_overloaded: RwSignal<bool>,
    pub versions: RwSignal<EngineNames>,
    pub down: RwSignal<Down>,
    /// The broker's own numbers, which are frozen during a pause.
    pub broker: RwSignal<BrokerState>,
    pub sale: RwSignal<Option<Sale>>,
    /// The tickets that the sale's stock row shows.
    pub tickets_left: RwSignal<Option<u64>>,
    /// The system's clock, which keeps running during a pause.
    pub clock_ms: RwSignal<u64>,
    /// The numbers on the screen, which are frozen during a pause.
    pub sample: RwSignal<Sample>,
    pub history: StoredValue<History>,
    pub notices: RwSignal<Notices>,
    /// The results of recent triggers, oldest first.
    pub results: RwSignal<Vec<ActionResult>>,
    pub audit: RwSignal<AuditSummary>,
    /// The next announcement for screen readers.
    pub announcement: RwSignal<String>,
    announce_from_ms: StoredValue<u64>,
    pub commands: StoredValue<VecDeque<Command>>,
    /// The error of the last command, or the errors in the URL.
    pub problem: RwSignal<Option<String>>,
    /// The trigger that waits for the user to accept a setting.
    pub offer: RwSignal<Option<Offer>>,
    /// The metric in the large chart. It follows the triggers until the user picks a tile.
    pub metric: RwSignal<Metric>,
    pub has_picked_metric: StoredValue<bool>,
    pub is_paused: RwSignal<bool>,
    pub is_presenting: RwSignal<bool>,
    pub wants_sale: RwSignal<bool>,
    /// The anomaly whose evidence was last asked for.
    pub why: RwSignal<Option<u64>>,
    /// The table whose rows were last asked for.
    pub table: RwSignal<Option<&'static str>>,
    pub filter: RwSignal<RowFilter>,
    pub scenes: Scenes,
    /// Whether the page shows one scene at a time, on a shop that it may reset.
    pub is_for_scenes: bool,
    pub race: RwSignal<Option<Race>>,
    /// The scene that the shop has open.
    pub play: RwSignal<Option<ScenePlay>>,
    /// The order whose steps were last asked for.
    pub selected_order: RwSignal<Option<u64>>,
    pub tour: StoredValue<Option<Tour>>,
    pub is_touring: RwSignal<bool>,
    /// The number of the tour's scenes that have been played to their end.
    pub toured: RwSignal<usize>,
}

impl Shop {
    pub fn new(request: &Request) -> Self {
        Self {
            phase: RwSignal::new(Phase::Starting),
            id: RwSignal::default(),
            started: StoredValue::default(),
            named_system: RwSignal::new(request.system.clone()),
            generation: StoredValue::default(),
            is_owner: RwSignal::new(true),
            has_teacher: RwSignal::default(),
            is_follower: following::is_follower(),
            setup: RwSignal::new(request.setup.clone()),
            throttle: RwSignal::default(),
            is_overloaded: RwSignal::default(),
            versions: RwSignal::default(),
            down: RwSignal::default(),
            broker: RwSignal::default(),
            sale: RwSignal::default(),
            tickets_left: RwSignal::default(),
            clock_ms: RwSignal::default(),
            sample: RwSignal::default(),
            history: StoredValue::default(),
            notices: RwSignal::default(),
            results: RwSignal::default(),
            audit: RwSignal::default(),
            announcement: RwSignal::default(),
            announce_from_ms: StoredValue::default(),
            commands: StoredValue::default(),
            problem: RwSignal::new((!request.faults.is_empty()).then(|| request.faults.join(" "))),
            offer: RwSignal::default(),
            metric: RwSignal::new(Metric::Orders),
            has_picked_metric: StoredValue::default(),
            is_paused: RwSignal::default(),
            is_presenting: RwSignal::new(request.is_presenting),
            wants_sale: RwSignal::new(request.wants_sale),
            why: RwSignal::default(),
            table: RwSignal::default(),
            filter: RwSignal::default(),
            scenes: Scenes::new(request.setup.protections),
            is_for_scenes: request.scene.is_some(),
            race: RwSignal::default(),
            play: RwSignal::default(),
            selected_order: RwSignal::default(),
            tour: StoredValue::default(),
            is_touring: RwSignal::default(),
            toured: RwSignal::default(),
        }
    }

    /// Whether there is a system that may take a request.
    pub fn is_running(self) -> bool {
        self.phase.with(|phase| matches!(phase, Phase::Live | Phase::Reconnecting))
    }

    /// Whether triggers and switches work.
    pub fn can_control(self) -> bool {
        self.is_running() && self.is_owner.get() && !self.is_follower
    }

    /// Returns a flag that enables a widget only for the system's owner.
    pub fn control_flag(self) -> Live<bool> {
        flag(move || self.can_control())
    }

    pub fn protections(self) -> Protections {
        self.setup.with(|setup| setup.protections)
    }

    pub fn is_on(self, protection: Protection) -> bool {
        self.protections().is_on(protection)
    }

    pub fn replicas(self) -> u64 {
        self.setup.with(|setup| setup.traffic.replicas)
    }

    /// Whether a switch is on, and in a position that no trigger defeats.
    pub fn is_safe(self, protection: Protection) -> bool {
        self.protections().is_safe(protection, self.replicas())
    }

    /// Whether the results of all triggers after this one are final.
    pub fn has_settled_after(self, action: u64) -> bool {
        self.results.with_untracked(|results| {
            results.iter().all(|result| result.action <= action || !result.is_open())
        })
    }

    pub fn is_on_sqlite(self) -> bool {
        self.setup.with(|setup| setup.engine.store == "sqlite")
    }

    /// The broker's name in `engine.broker`.
    pub fn broker_name(self) -> String {
        self.setup.with(|setup| setup.engine.broker.clone())
    }

    pub fn is_on_kafka(self) -> bool {
        self.setup.with(|setup| setup.engine.broker == KAFKA)
    }

    /// Whether a trigger has cut a link, or its engine does not answer.
    pub fn is_down(self, link: Link) -> bool {
        self.down.with(|down| down.cut.contains(&link) || down.unreachable.contains_key(link.name()))
    }

    /// Reads the history as of the moment on the screen.
    pub fn with_history<T>(self, read: impl FnOnce(&History, u64) -> T) -> T {
        let now_ms = self.sample.with(|sample| sample.at_ms);
        self.history.with_value(|history| read(history, now_ms))
    }

    /// A series' value at the moment on the screen.
    pub fn value(self, series: Series) -> f64 {
        self.with_history(|history, now_ms| history.value(series, now_ms))
    }

    /// Freezes the numbers on the screen, or lets them catch up.
    pub fn pause(self, is_paused: bool) {
        if self.is_paused.get_untracked() != is_paused {
            self.is_paused.set(is_paused);
            self.notices.notify();
            self.audit.notify();
        }
    }

    /// Applies one frame of the feed.
    pub fn apply(self, frame: Frame, mut details: FrameDetails) {
        if details.scene.is_some() || matches!(frame, Frame::Snapshot { .. }) {
            self.play.set(details.scene.take());
        }
        if matches!(frame, Frame::Snapshot { .. } | Frame::Sample(_)) {
            change(self.tickets_left, details.tickets_left);
            change(self.race, details.race.take());
        }
        let is_sample = matches!(frame, Frame::Sample(_));
        match frame {
            Frame::Snapshot { status, samples, events } => {
                let (mut history, mut notices) = (History::default(), Notices::default());
                samples.into_iter().for_each(|sample| history.push(sample));
                events.into_iter().for_each(|notice| notices.push(notice));
                self.history.set_value(history);
                self.notices.set(notices);
                self.results.set(Vec::new());
                change(self.offer, None);
                self.clock_ms.set(0);
                self.pause(false);
                self.scenes.restart(&details.results, &status);
                self.apply_sample(*status);
                change(self.phase, Phase::Live);
            }
            Frame::Sample(status) => self.apply_sample(*status),
            Frame::Event(notice) => self.apply_notice(notice),
            Frame::Stopped { reason } => self.phase.set(Phase::Gone(reason)),
            _ => {}
        }
        let changed = (is_sample && !self.is_for_scenes).then(|| details.results.clone());
        self.apply_details(details);
        if let Some(changed) = changed {
            self.scenes.advance(self, &changed);
        }
    }

    fn apply_details(self, FrameDetails { results, audit, broker, .. }: FrameDetails) {
        if let Some(broker) = broker.filter(|_| !self.is_paused.get_untracked()) {
            change(self.broker, broker);
        }
        match audit {
            Some(audit) if self.is_paused.get_untracked() => self.audit.update_untracked(|it| *it = audit),
            Some(audit) => change(self.audit, audit),
            None => {}
        }
        for result in results {
            self.results.update(|known| {
                match known.binary_search_by_key(&result.action, |other| other.action) {
                    Ok(index) => known[index] = result,
                    Err(index) => known.insert(index, result),
                }
                known.drain(..known.len().saturating_sub(RESULTS_MAX));
            });
        }
    }

    fn apply_sample(self, status: Status) {
        self.apply_status(&status);
        self.history.update_value(|history| history.push(status.sample.clone()));
        if !self.is_paused.get_untracked() {
            self.sample.set(status.sample);
        }
    }

    /// Applies everything but the numbers from a status, unless a newer one has already arrived.
    pub fn apply_status(self, status: &Status) {
        if status.sample.at_ms < self.clock_ms.get_untracked() {
            return;
        }
        let is_new = |link: &&Link| self.down.with_untracked(|down| !down.cut.contains(link));
        match status.down.cut.iter().find(is_new) {
            Some(Link::Broker) if status.protections.is_on(Protection::Publishing) => {
                self.suggest(Metric::Outbox)
            }
            Some(_) => self.suggest(Metric::Orders),
            None => {}
        }
        self.clock_ms.set(status.sample.at_ms);
        change(self.setup, Setup::of(status));
        change(self.throttle, status.throttle);
        change(self.is_overloaded, status.overloaded);
        change(self.versions, status.versions.clone());
        change(self.down, status.down.clone());
        change(self.sale, status.sale.clone());
    }

    fn apply_notice(self, notice: Notice) {
        let protections = self.setup.with_untracked(|setup| setup.protections);
        if notice.kind == NoticeKind::Trigger
            && let Some(trigger) = Trigger::named(&notice.name)
            && let Some(metric) = (trigger.description().metric)(protections)
        {
            self.suggest(metric);
        }
        if self.is_paused.get_untracked() {
            return self.notices.update_untracked(|notices| notices.push(notice));
        }
        self.announce(&notice);
        // The tour has one marker for all its triggers and switches.
        let is_of_tour = self.is_touring.get_untracked() && notice.kind != NoticeKind::Anomaly;
        self.notices.update(|notices| if is_of_tour { notices.list(notice) } else { notices.push(notice) });
    }

    /// Announces every trigger and its first outcome, and otherwise an anomaly now and then.
    fn announce(self, notice: &Notice) {
        let from_ms = self.announce_from_ms.get_value();
        let next_ms = match notice.kind {
            NoticeKind::Trigger => 0,
            NoticeKind::Fault => from_ms,
            NoticeKind::Prevented if from_ms == 0 => notice.at_ms,
            NoticeKind::Anomaly if notice.at_ms >= from_ms => notice.at_ms + ANNOUNCE_MS,
            _ => return,
        };
        self.announce_from_ms.set_value(next_ms);
        self.announcement.set(notice.text.clone());
    }

    fn suggest(self, metric: Metric) {
        if !self.has_picked_metric.get_value() && !self.is_follower {
            change(self.metric, metric);
        }
    }
}
