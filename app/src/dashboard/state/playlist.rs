//! Decides what the stage shows: the latest trigger or race, else the held events, else the flow or an order that the user follows.
//!
//! Whatever has replaced the flow gives the stage back once it is finished, and has been seen for long enough.

use leptos::prelude::*;
use model::shop::{
    Action, ActionResult, Link, Protections, Race, Sample, Setting, Status, Trace, TraceFrame, Traffic,
    Trigger,
};

use super::{LiveStatus, ReadOnly, Results, TourProgress};
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::stage::{Player, Scene, Subject, change, has_held_events};
use crate::platform::browser;

/// A trigger's last picture and its verdict stay this long before the flow returns, in milliseconds.
const LINGER_MS: u64 = 30_000;
/// The shorter stay under random faults, for a repair, and for an order that was followed.
const LINGER_BRIEFLY_MS: u64 = 8_000;
/// The stay before held events come back.
const LINGER_BEFORE_HELD_MS: u64 = 2_500;
/// The steps of an ongoing trigger follow a snapshot within this time.
const CATCH_UP_MS: u64 = 1_000;
/// The most frames between two samples. The server sends far fewer.
const PENDING_MAX: usize = 512;

/// The one thing that the stage shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Showing {
    /// The player has an empty scene, which names an outage's trigger.
    Flow,
    /// The player's scene: a trigger, held events, or an order that the user follows.
    Scene,
    /// A race by hand. The player has an empty scene.
    Race,
}

/// The stage's player, and what is needed to choose its scenes. Copies share it.
#[derive(Clone, Copy)]
pub struct Playlist {
    pub player: Player,
    showing: RwSignal<Showing>,
    /// Whether the scene is a trigger's, played for the first time.
    is_premiere: RwSignal<bool>,
    pub has_held: ReadOnly<bool>,
    state: StoredValue<State>,
    status: LiveStatus,
    sample: ReadOnly<Sample>,
    results: Results,
    tour: TourProgress,
}

#[derive(Default)]
struct State {
    /// Frames wait for the next sample, which has their trigger.
    pending: Vec<TraceFrame>,
    newest_action: u64,
    /// The number of the newest race that has had the stage, or that had ended before the page came.
    newest_race: u64,
    /// The orders that have held events.
    held: Vec<Trace>,
    /// When a trigger's scene was last seen playing, on the shop's clock.
    played_ms: u64,
    /// Steps that arrive up to this time happened before the page connected, and are shown without being played.
    catches_up_until_ms: u64,
    /// The switches when a trigger's scene was last seen playing.
    played_with: Option<Protections>,
    /// The settings at the last sample.
    traffic: Option<Traffic>,
}

fn is_manual(frame: &TraceFrame) -> bool {
    let kinds = [Action::Hold {}, Action::Release {}].map(|action| action.kind());
    frame.trigger.as_deref().is_some_and(|kind| kinds.contains(&kind))
}

fn plays_in_flow(action: &Action) -> bool {
    matches!(action.trigger(), Trigger::CutBroker | Trigger::RestoreBroker)
}

/// Gives a scene the broker's partitions, if it has more than at its start.
fn count_partitions(scene: &mut Scene, sample: &Sample) {
    scene.partitions = scene.partitions.max(u8::try_from(sample.gauges.partition_lag.len()).unwrap_or(0));
}

impl Playlist {
    pub(super) fn new(
        status: LiveStatus,
        sample: ReadOnly<Sample>,
        results: Results,
        tour: TourProgress,
    ) -> Self {
        let protections = untrack(|| status.protections());
        Self {
            player: Player::new(Scene::idle(protections)),
            showing: RwSignal::new(Showing::Flow),
            is_premiere: RwSignal::new(false),
            has_held: ReadOnly::new(false),
            state: StoredValue::default(),
            status,
            sample,
            results,
            tour,
        }
    }

    /// Whether the stage shows the flow (tracked).
    pub fn shows_flow(self) -> bool {
        self.showing.get() == Showing::Flow
    }

    /// Whether the stage shows the player's scene (tracked).
    pub fn shows_scene(self) -> bool {
        self.showing.get() == Showing::Scene
    }

    /// Whether the stage shows a race by hand (tracked).
    pub fn shows_race(self) -> bool {
        self.showing.get() == Showing::Race
    }

    /// Whether the scene is that of a repair, from which no step leads on (tracked).
    pub fn shows_repair(self) -> bool {
        self.repair().is_some()
    }

    /// The result of the repair whose scene this is (tracked).
    pub fn repair(self) -> Option<ActionResult> {
        let action = self.player.with_shown(|shown| shown.action)?;
        self.results.recent.with(|all| {
            all.iter().rfind(|it| it.action == action && it.trigger.trigger() == Trigger::Repair).cloned()
        })
    }

    fn is_race_running(self) -> bool {
        self.results.race.with_untracked(|race| race.as_ref().is_some_and(Race::is_running))
    }

    /// Whether the user may leave the scene for the flow (tracked). Held events must be delivered first.
    pub fn can_leave_scene(self) -> bool {
        self.shows_scene() && !self.has_held.get()
    }

    /// Takes the scene and its verdict off the stage. An outage that still lasts gets its place back.
    pub fn return_to_flow(self) {
        let outage = self.results.recent.with_untracked(|results| {
            let cut = results.last().filter(|result| result.ongoing && plays_in_flow(&result.trigger))?;
            Some(Scene::of(cut.action, &cut.trigger, cut.protections))
        });
        self.show_flow(outage.unwrap_or_else(|| Scene::idle(untrack(|| self.status.protections()))));
    }

    fn show_flow(self, mut scene: Scene) {
        scene.script.drawn_max = 0;
        change(self.is_premiere, false);
        change(self.showing, Showing::Flow);
        self.player.rest_at(scene);
    }

    fn show_scene(self, scene: Scene) {
        self.state.update_value(|state| state.played_ms = self.status.clock_ms.get_untracked());
        change(self.is_premiere, false);
        change(self.showing, Showing::Scene);
        self.player.play(scene);
    }

    /// Plays one order of the flow, with the gates that it met.
    pub fn follow(self, traces: Vec<Trace>, protections: Protections) {
        let mut scene = Scene::background(traces, protections);
        self.set_up(&mut scene);
        self.show_scene(scene);
    }

    pub fn is_following(self, order: u64) -> bool {
        self.player.with_scene(|scene| {
            scene.action.is_none() && scene.traces.last().is_some_and(|it| it.order_id == order)
        })
    }

    /// Adds the later steps of the followed order.
    pub fn follow_further(self, trace: Trace) {
        if self.is_following(trace.order_id) {
            self.player.update(|scene| scene.add(TraceFrame::new(trace)));
        }
    }

    /// Whether the stage shows a trigger, whose verdict and button then belong on it (tracked).
    pub fn shows_trigger(self) -> bool {
        self.player.with_shown(|shown| shown.action.is_some())
    }

    /// Whether the chips of the latest trigger are still on their way (tracked).
    pub fn is_unfinished(self) -> bool {
        self.is_premiere.get() && !self.player.has_ended()
    }

    /// The number of the newest trigger that the page has heard of.
    pub fn newest_action(self) -> u64 {
        self.state.with_value(|state| state.newest_action)
    }

    /// Clears the stage. The triggers of a snapshot are in the past: only an ongoing outage or sale is shown.
    pub fn restart(self, results: &[ActionResult], status: &Status) {
        let newest_action = results.last().map_or(0, |result| result.action);
        let mut state = State { newest_action, traffic: Some(status.traffic), ..State::default() };
        state.newest_race =
            self.results.race.get_untracked().filter(|race| !race.is_running()).map_or(0, |race| race.action);
        let mut scene = Scene::idle(status.protections);
        let ongoing =
            results.iter().rfind(|result| result.ongoing && !result.trigger.description().is_manual);
        if let Some(result) = ongoing {
            scene = Scene::of(result.action, &result.trigger, result.protections);
            scene.take_findings(result);
            state.catches_up_until_ms = status.sample.at_ms + CATCH_UP_MS;
        }
        scene.is_always_partitioned = status.engine.broker == model::shop::KAFKA;
        scene.is_broker_cut = status.down.cut.contains(&Link::Broker);
        count_partitions(&mut scene, &status.sample);
        self.state.set_value(state);
        if ongoing.is_none_or(|result| plays_in_flow(&result.trigger)) {
            self.show_flow(scene);
        } else {
            self.show_scene(scene);
        }
        self.follow_race();
    }

    /// Takes a frame of the feed.
    pub fn receive(self, frame: TraceFrame) {
        self.state.update_value(|state| {
            if frame.action.is_some() && state.pending.len() < PENDING_MAX {
                state.pending.push(frame);
            }
        });
    }

    /// Plays the scene again.
    pub fn replay(self) {
        self.show_scene(self.player.with_scene(Scene::clone));
    }

    /// Plays a trigger of the past from its whole traces, unless a newer one has been pressed.
    pub fn resume(self, result: &ActionResult, frames: Vec<TraceFrame>) {
        if result.action == self.newest_action() && !plays_in_flow(&result.trigger) {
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
        let mut frames =
            self.state.try_update_value(|state| std::mem::take(&mut state.pending)).unwrap_or_default();
        self.keep_held(&frames);
        let (action, subject) = self.player.with_scene(|scene| (scene.action, scene.subject()));
        frames.retain(
            |frame| if subject == Subject::Manual { is_manual(frame) } else { frame.action == action },
        );
        if !frames.is_empty() && untrack(|| self.shows_scene()) {
            let is_catching_up = self
                .state
                .with_value(|state| self.status.clock_ms.get_untracked() < state.catches_up_until_ms);
            self.player.update(|scene| {
                frames.into_iter().for_each(|frame| scene.add(frame));
                if is_catching_up {
                    scene.resume(scene.traces.clone());
                }
            });
        }
        self.follow_race();
        self.follow_switches();
        self.follow_settings();
        self.has_held.change(self.state.with_value(|state| !state.held.is_empty()));
        self.fill_pause();
    }

    fn see_result(self, result: &ActionResult) {
        if result.action > self.newest_action() {
            self.state.update_value(|state| state.newest_action = result.action);
            self.begin(result);
        }
        if untrack(|| self.shows_scene())
            && self.player.with_scene(|scene| scene.action == Some(result.action))
        {
            self.player.update(|scene| scene.take_findings(result));
        }
    }

    fn begin(self, result: &ActionResult) {
        let is_release = result.trigger == (Action::Release {});
        let goes_on = is_release && self.player.with_scene(|scene| scene.subject() == Subject::Manual);
        if goes_on {
            return;
        }
        if !result.trigger.description().has_frames {
            // A race may have the stage before its result has come.
            if !untrack(|| self.shows_race()) {
                self.return_to_flow();
            }
            return;
        }
        let mut scene = Scene::of(result.action, &result.trigger, result.protections);
        scene.is_brief = self.tour.is_running.get_untracked();
        // The tour has no other orders, so it keeps the outage's close-up.
        if plays_in_flow(&result.trigger) && !scene.is_brief {
            self.state.update_value(|state| {
                state.played_ms = self.status.clock_ms.get_untracked();
                state.played_with = Some(untrack(|| self.status.protections()));
            });
            return self.show_flow(scene);
        }
        self.set_up(&mut scene);
        if scene.subject() == Subject::Manual {
            scene.resume(self.state.with_value(|state| state.held.clone()));
        }
        self.state.update_value(|state| state.catches_up_until_ms = 0);
        self.show_scene(scene);
        change(self.is_premiere, true);
    }

    /// Gives a new scene the state of the broker, and what the current scene leaves on the stage.
    fn set_up(self, scene: &mut Scene) {
        scene.is_always_partitioned = untrack(|| self.status.is_on_kafka());
        scene.is_broker_cut =
            scene.subject() != Subject::Recovery && untrack(|| self.status.is_down(Link::Broker));
        self.sample.with_untracked(|sample| count_partitions(scene, sample));
        scene.consumers =
            u8::try_from(untrack(|| self.status.traffic().consumers)).unwrap_or(scene.consumers);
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
        if player.with_scene(|scene| scene.action.is_none()) {
            return;
        }
        let is_of_trigger = player.with_scene(|scene| scene.subject() != Subject::Manual);
        if !untrack(|| player.has_ended()) {
            self.state.update_value(|state| state.played_with = Some(protections));
        }
        let keeps_ending =
            is_of_trigger && self.state.with_value(|state| state.played_with == Some(protections));
        let is_outdated = !keeps_ending && player.with_scene(|scene| scene.protections != protections);
        if !is_outdated || !untrack(|| player.has_ended()) || self.tour.is_running.get_untracked() {
            return;
        }
        let scene = player.with_scene(Scene::clone);
        if scene.subject() == Subject::Manual && self.has_held.get_untracked() {
            let mut next = Scene { protections, ..scene.clone() };
            next.script.opening = switched();
            next.resume(scene.traces);
            self.show_scene(next);
        } else if !self.awaits_result() {
            self.return_to_flow();
        }
    }

    /// Whether the result of the scene's trigger can still change.
    fn awaits_result(self) -> bool {
        let action = self.player.with_scene(|scene| scene.action);
        self.results
            .recent
            .with_untracked(|all| all.iter().any(|it| Some(it.action) == action && it.is_open()))
    }

    /// Gives the stage to a new race, and takes it from one that another trigger has ended.
    fn follow_race(self) {
        match self.results.race.with_untracked(|race| race.as_ref().map(|race| race.action)) {
            Some(action) if action > self.state.with_value(|state| state.newest_race) => {
                self.state.update_value(|state| state.newest_race = action);
                self.return_to_flow();
                self.showing.set(Showing::Race);
            }
            None if untrack(|| self.shows_race()) => self.return_to_flow(),
            _ => {}
        }
    }

    /// Returns to the flow, which shows their effect, when random faults start or a setting changes after a scene.
    fn follow_settings(self) {
        let now = untrack(|| self.status.traffic());
        let Some(before) = self.state.write_value().traffic.replace(now) else { return };
        let is_finished = untrack(|| self.shows_scene() && self.player.has_ended()) && !self.awaits_result();
        let is_tuned =
            now.differences(before).any(|setting| setting != Setting::Replicas) && now.orders_per_s > 0;
        let is_wanted = now.random_faults && !before.random_faults
            || is_tuned && is_finished && !self.tour.is_running.get_untracked();
        if is_wanted && !self.has_held.get_untracked() && !self.is_race_running() {
            self.return_to_flow();
        }
    }

    /// Once a scene or a race has ended and its last picture was seen, shows the held events or the flow.
    fn fill_pause(self) {
        let (player, now_ms) = (self.player, self.status.clock_ms.get_untracked());
        let (subject, showing) = (player.with_scene(Scene::subject), self.showing.get_untracked());
        let held = self.state.with_value(|state| state.held.clone());
        let is_ongoing = match subject {
            _ if showing == Showing::Race => self.is_race_running(),
            Subject::Outage | Subject::Recovery => self.awaits_result(),
            Subject::Race => self.status.sale.with_untracked(Option::is_some),
            Subject::Manual => !held.is_empty(),
            _ => false,
        };
        let is_busy = untrack(|| !player.has_ended() || player.is_paused()) || browser::has_open_dialog();
        if is_busy || is_ongoing || self.tour.is_running.get_untracked() {
            return self.state.update_value(|state| state.played_ms = now_ms);
        }
        let is_idle = showing == Showing::Flow && subject == Subject::Background;
        let rested_ms = now_ms.saturating_sub(self.state.with_value(|state| state.played_ms));
        let traffic = self.status.setup.with_untracked(|setup| setup.traffic);
        let is_repair = untrack(|| self.shows_repair());
        let is_followed = showing == Showing::Scene && subject == Subject::Background;
        let is_brief = traffic.random_faults || is_followed || is_repair;
        let has_lingered = rested_ms >= if is_brief { LINGER_BRIEFLY_MS } else { LINGER_MS };
        if !held.is_empty() && (is_idle || rested_ms >= LINGER_BEFORE_HELD_MS) {
            let protections = untrack(|| self.status.protections());
            let mut scene = Scene::of(self.newest_action(), &(Action::Hold {}), protections);
            scene.resume(held);
            self.set_up(&mut scene);
            self.show_scene(scene);
        } else if !is_idle && has_lingered && (traffic.orders_per_s > 0 || is_repair) {
            self.return_to_flow();
        }
    }
}

fn switched() -> Caption {
    Tone::Plain.says("Switch set", "The switch is set. Deliver the next event.")
}
