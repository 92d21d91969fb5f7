//! Decides what the stage plays: the latest trigger, else the held events, else one background order at a time.

use lab::shop::{Action, ActionResult, Link, Protection, Protections, Sample, Status, Trace, TraceFrame};
use leptos::prelude::*;

use super::history::has_backlog;
use super::{LiveStatus, Results, TourProgress};
use crate::parts::shop_stage::{Player, Scene, Subject, change, has_held_events};
use crate::words::dashboard::stage::{Caption, openings};

/// A trigger's last picture and its verdict stay this long before a background order replaces them, in milliseconds.
const LINGER_MS: u64 = 60_000;
/// The shorter stay under random faults, whose outages need the stage.
const LINGER_WITH_FAULTS_MS: u64 = 12_000;
/// The stay before held events come back.
const LINGER_BEFORE_HELD_MS: u64 = 2_500;
/// The steps of an ongoing trigger follow a snapshot within this time.
const CATCH_UP_MS: u64 = 1_000;
/// The most frames between two samples. The server sends far fewer.
const PENDING_MAX: usize = 512;

/// The stage's player, and what is needed to choose its scenes. Copies share it.
#[derive(Clone, Copy)]
pub struct Playlist {
    pub player: Player,
    /// Whether the scene is a trigger's, played for the first time.
    is_premiere: RwSignal<bool>,
    pub has_held: RwSignal<bool>,
    state: StoredValue<State>,
    status: LiveStatus,
    sample: RwSignal<Sample>,
    results: Results,
    tour: TourProgress,
}

#[derive(Default)]
struct State {
    /// Frames wait for the next sample, which has their trigger.
    pending: Vec<TraceFrame>,
    newest_action: u64,
    /// The orders that have held events.
    held: Vec<Trace>,
    /// The scene of the latest trigger, once another has replaced it.
    replaced: Option<Scene>,
    /// When a trigger's scene was last seen playing, on the system's clock.
    played_ms: u64,
    /// Steps that arrive up to this time happened before the page connected, and are shown without being played.
    catches_up_until_ms: u64,
    /// The switches when a trigger's scene was last seen playing.
    played_with: Option<Protections>,
    /// The sentence about a random outage that the stage shows.
    told_outage: Option<Caption>,
}

fn is_manual(frame: &TraceFrame) -> bool {
    let kinds = [Action::Hold {}, Action::Release {}].map(|action| action.kind());
    frame.trigger.as_deref().is_some_and(|kind| kinds.contains(&kind))
}

/// Gives a scene the broker's partitions, if it has more than at its start.
fn count_partitions(scene: &mut Scene, sample: &Sample) {
    scene.partitions = scene.partitions.max(u8::try_from(sample.gauges.partition_lag.len()).unwrap_or(0));
}

impl Playlist {
    pub(super) fn new(
        status: LiveStatus,
        sample: RwSignal<Sample>,
        results: Results,
        tour: TourProgress,
    ) -> Self {
        let protections = untrack(|| status.protections());
        Self {
            player: Player::new(Scene::idle(protections)),
            is_premiere: RwSignal::new(false),
            has_held: RwSignal::new(false),
            state: StoredValue::default(),
            status,
            sample,
            results,
            tour,
        }
    }

    /// Whether the chips of the latest trigger are still on their way (tracked).
    pub fn is_unfinished(self) -> bool {
        self.is_premiere.get() && !self.player.has_ended.get()
    }

    /// The number of the newest trigger that the page has heard of.
    pub fn newest_action(self) -> u64 {
        self.state.with_value(|state| state.newest_action)
    }

    /// Clears the stage. The triggers of a snapshot are in the past: only an ongoing outage or sale is shown.
    pub fn restart(self, results: &[ActionResult], status: &Status) {
        let newest_action = results.last().map_or(0, |result| result.action);
        let mut state = State { newest_action, ..State::default() };
        let mut scene = Scene::idle(status.protections);
        if let Some(result) =
            results.iter().rfind(|result| result.ongoing && !result.trigger.description().is_manual)
        {
            scene = Scene::of(result.action, &result.trigger, result.protections);
            scene.take_findings(result);
            state.catches_up_until_ms = status.sample.at_ms + CATCH_UP_MS;
        }
        scene.is_always_partitioned = status.engine.broker == lab::shop::KAFKA;
        scene.is_broker_cut = status.down.cut.contains(&Link::Broker);
        count_partitions(&mut scene, &status.sample);
        self.state.set_value(state);
        change(self.is_premiere, false);
        self.player.play(scene);
    }

    /// Takes a frame of the feed.
    pub fn receive(self, frame: TraceFrame) {
        self.state.update_value(|state| {
            if state.pending.len() < PENDING_MAX {
                state.pending.push(frame);
            }
        });
    }

    /// Plays the latest trigger's scene again, or else the current one.
    pub fn replay(self) {
        let replaced = self.state.try_update_value(|state| state.replaced.take()).flatten();
        let scene = replaced.unwrap_or_else(|| self.player.with_scene(Scene::clone));
        change(self.is_premiere, false);
        self.player.play(scene);
    }

    /// Plays a trigger of the past from its whole traces, unless a newer one has been pressed.
    pub fn resume(self, result: &ActionResult, frames: Vec<TraceFrame>) {
        if result.action == self.newest_action() {
            self.begin(result);
            self.player.update(|scene| {
                scene.take_findings(result);
                frames.into_iter().for_each(|frame| scene.add(frame));
            });
        }
    }

    /// Takes the results of a sample, and the frames that came before it.
    pub fn advance(self, results: &[ActionResult]) {
        for result in results {
            self.see_result(result);
        }
        let frames =
            self.state.try_update_value(|state| std::mem::take(&mut state.pending)).unwrap_or_default();
        self.keep_held(&frames);
        let (action, subject, background) = self.player.with_scene(|scene| {
            (scene.action, scene.subject(), scene.traces.first().map(|trace| trace.order_id))
        });
        let (own, others): (Vec<_>, Vec<_>) = frames.into_iter().partition(|frame| match subject {
            Subject::Manual => is_manual(frame),
            Subject::Background => Some(frame.trace.order_id) == background,
            _ => frame.action == action,
        });
        if !own.is_empty() {
            let is_catching_up = self
                .state
                .with_value(|state| self.status.clock_ms.get_untracked() < state.catches_up_until_ms);
            self.player.update(|scene| {
                own.into_iter().for_each(|frame| scene.add(frame));
                if is_catching_up {
                    scene.resume(scene.traces.clone());
                }
            });
        }
        self.follow_switches();
        self.interrupt_background();
        change(self.has_held, self.state.with_value(|state| !state.held.is_empty()));
        self.fill_pause(others.into_iter().rfind(|frame| frame.action.is_none() && frame.from == 0));
    }

    fn see_result(self, result: &ActionResult) {
        if result.action > self.newest_action() {
            self.state.update_value(|state| state.newest_action = result.action);
            self.begin(result);
        }
        if self.player.with_scene(|scene| scene.action == Some(result.action)) {
            self.player.update(|scene| scene.take_findings(result));
        }
    }

    fn begin(self, result: &ActionResult) {
        let is_release = result.trigger == (Action::Release {});
        let goes_on = is_release && self.player.with_scene(|scene| scene.subject() == Subject::Manual);
        if goes_on || !result.trigger.description().has_film {
            return;
        }
        let mut scene = Scene::of(result.action, &result.trigger, result.protections);
        scene.is_brief = self.tour.is_running.get_untracked();
        self.set_up(&mut scene);
        if scene.subject() == Subject::Manual {
            scene.resume(self.state.with_value(|state| state.held.clone()));
        }
        self.state.update_value(|state| {
            state.replaced = None;
            state.told_outage = None;
            state.catches_up_until_ms = 0;
            state.played_ms = self.status.clock_ms.get_untracked();
        });
        change(self.is_premiere, true);
        self.player.play(scene);
    }

    /// Gives a new scene the state of the broker, and what the current scene leaves on the stage.
    fn set_up(self, scene: &mut Scene) {
        scene.is_always_partitioned = untrack(|| self.status.is_on_kafka());
        scene.is_broker_cut =
            scene.subject() != Subject::Recovery && untrack(|| self.status.is_down(Link::Broker));
        self.sample.with_untracked(|sample| count_partitions(scene, sample));
        let has_traffic = self.status.setup.with_untracked(|setup| setup.traffic.orders_per_s > 0);
        if has_traffic && matches!(scene.subject(), Subject::Outage | Subject::Recovery) {
            // Further chips would hide the outbox's level.
            scene.script.drawn_max = 1;
        }
        scene.earlier = self.player.last_rows();
        self.player.with_scene(|before| scene.follow(before));
    }

    /// Keeps the traces of held orders, whose frames are always whole.
    fn keep_held(self, frames: &[TraceFrame]) {
        self.state.update_value(|state| {
            for frame in frames.iter().filter(|frame| is_manual(frame)) {
                state.held.retain(|trace| trace.order_id != frame.trace.order_id);
                state.held.extend(Some(frame.trace.clone()).filter(has_held_events));
            }
            state.held.sort_by_key(|trace| trace.order_id);
        });
    }

    /// Takes a finished scene off the stage when a switch moves, since its chips met other gates. A switch in
    /// mid-scene leaves the scene its ending.
    fn follow_switches(self) {
        let (player, protections) = (self.player, untrack(|| self.status.protections()));
        let is_of_trigger =
            player.with_scene(|scene| !matches!(scene.subject(), Subject::Manual | Subject::Background));
        if !player.has_ended.get_untracked() {
            self.state.update_value(|state| state.played_with = Some(protections));
        }
        let keeps_ending =
            is_of_trigger && self.state.with_value(|state| state.played_with == Some(protections));
        let is_outdated = !keeps_ending && player.with_scene(|scene| scene.protections != protections);
        if !is_outdated || !player.has_ended.get_untracked() || self.tour.is_running.get_untracked() {
            return;
        }
        let scene = player.with_scene(Scene::clone);
        let is_open = |result: &ActionResult| Some(result.action) == scene.action && result.is_open();
        let mut next = Scene::idle(protections);
        if scene.subject() == Subject::Manual && self.has_held.get_untracked() {
            next = Scene { protections, ..scene.clone() };
            next.script.opening = openings::switched();
            next.resume(scene.traces);
        } else if self.results.recent.with_untracked(|results| results.iter().any(is_open)) {
            return;
        } else {
            self.set_up(&mut next);
            if scene.subject() != Subject::Background {
                self.state.update_value(|state| state.replaced = Some(scene));
            }
        }
        change(self.is_premiere, false);
        player.play(next);
    }

    /// The sentence about a random outage, while it lasts or its backlog drains.
    fn random_outage(self) -> Option<Caption> {
        untrack(|| {
            if self.status.is_random_cut.get() {
                return Some(openings::random_cut(self.status.is_on(Protection::Publishing)));
            }
            let has_told = self.state.with_value(|state| state.told_outage.is_some());
            let is_draining = !self.status.is_down(Link::Broker) && self.sample.with(has_backlog);
            (has_told && is_draining).then(openings::random_recovery)
        })
    }

    /// Drops a background order whose slow replay would contradict the live shop: it must not pass a broker that is
    /// cut, or a gate that has been switched off.
    fn interrupt_background(self) {
        if self.player.is_paused.get_untracked()
            || self.player.with_scene(Scene::subject) != Subject::Background
        {
            return;
        }
        let (outage, protections) = (self.random_outage(), untrack(|| self.status.protections()));
        let is_told = self.state.with_value(|state| state.told_outage == outage);
        if is_told && self.player.with_scene(|scene| scene.protections == protections) {
            return;
        }
        let mut next = Scene::idle(protections);
        self.set_up(&mut next);
        let hint = untrack(|| self.status.has_random_faults()).then(openings::random_faults);
        if let Some(sentence) = outage.clone().or(hint) {
            next.script.opening = sentence;
        }
        self.state.update_value(|state| state.told_outage = outage);
        self.player.play(next);
    }

    /// Once a scene has ended and its last picture was seen, shows the held events or a background order.
    fn fill_pause(self, background: Option<TraceFrame>) {
        let (player, now_ms) = (self.player, self.status.clock_ms.get_untracked());
        let subject = player.with_scene(|scene| scene.subject());
        let is_busy = !player.has_ended.get_untracked() || player.is_paused.get_untracked();
        if is_busy && subject != Subject::Background {
            self.state.update_value(|state| state.played_ms = now_ms);
        }
        let (held, rested_ms) =
            self.state.with_value(|state| (state.held.clone(), now_ms.saturating_sub(state.played_ms)));
        let has_rested = |ms| subject == Subject::Background || rested_ms >= ms;
        let is_cut = self.status.down.with_untracked(|down| !down.cut.is_empty());
        let is_ongoing = match subject {
            Subject::Outage => is_cut,
            Subject::Race => self.status.sale.with_untracked(Option::is_some),
            Subject::Manual => !held.is_empty(),
            Subject::Background => self.state.with_value(|state| state.told_outage.is_some()),
            _ => false,
        };
        if is_busy || is_ongoing || self.tour.is_running.get_untracked() {
            return;
        }
        let protections = untrack(|| self.status.protections());
        let has_faults = untrack(|| self.status.has_random_faults());
        let linger_ms = if has_faults { LINGER_WITH_FAULTS_MS } else { LINGER_MS };
        let mut next = match background {
            _ if !held.is_empty() && has_rested(LINGER_BEFORE_HELD_MS) => {
                let mut scene = Scene::of(self.newest_action(), &(Action::Hold {}), protections);
                scene.resume(held);
                scene
            }
            // In an outage, no order travels to the tables.
            Some(frame) if !is_cut && has_rested(linger_ms) => Scene::background(frame.trace, protections),
            _ => return,
        };
        self.set_up(&mut next);
        if subject != Subject::Background {
            self.state.update_value(|state| state.replaced = Some(player.with_scene(Scene::clone)));
        }
        change(self.is_premiere, false);
        player.play(next);
    }
}
