//! Decides what the stage shows next. It uses no signal, no timer and no browser.
//!
//! The latest trigger or race takes the stage at once. When it is over and has been seen for long enough, the stage
//! goes to the held events if there are any, and else back to the flow.
//!
//! ```text
//! any state ── a trigger is pressed ───────────▶ Trigger, Outage or HeldEvents
//! any state ── a race begins ──────────────────▶ Race
//! the flow ─── the user picks an order ────────▶ FollowedOrder
//! any state ── it is over, and events are held ▶ HeldEvents
//! any state ── it is over, or the user leaves ─▶ Flow, or Outage while the broker is still cut
//! ```

use model::shop::{Action, ActionResult, Setting, Trace, TraceFrame, Traffic, Trigger};

use super::messages::{Broker, Direction, Facts, Input, Pacing};
use super::showing::{Gates, HeldScene, Picture, Showing, TriggerScene};
use crate::dashboard::stage::{Subject, has_held_events};

/// A trigger's last picture and its verdict stay this long before the flow returns, in milliseconds.
const LINGER_MS: u64 = 30_000;
/// The shorter stay under random faults, for a repair, and for an order that was followed.
const LINGER_BRIEFLY_MS: u64 = 8_000;
/// The stay before held events come back.
const LINGER_BEFORE_HELD_MS: u64 = 2_500;
/// The steps of an ongoing trigger follow a snapshot within this time.
const CATCH_UP_MS: u64 = 1_000;

/// The stage's current state, and the data that it keeps from one state to the next.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Stage {
    showing: Showing,
    /// When the stage last had something going on, on the shop's clock. A finished scene lingers from then on.
    last_busy_ms: u64,
    /// The orders that have held events. They wait here while another scene has the stage.
    held: Vec<Trace>,
    seen: Seen,
}

/// The updates that the stage has already reacted to. The feed repeats itself, and only news may take the stage.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Seen {
    /// The number of the newest trigger.
    action: u64,
    /// The number of the newest race that has had the stage, or that had ended before the page connected.
    race: u64,
    /// The settings at the last sample.
    traffic: Option<Traffic>,
}

impl Stage {
    pub const fn showing(&self) -> Showing {
        self.showing
    }

    pub const fn newest_action(&self) -> u64 {
        self.seen.action
    }

    pub const fn has_held_events(&self) -> bool {
        !self.held.is_empty()
    }

    /// Returns the state after an input, and what the player must do about it.
    pub fn next<'a>(mut self, input: Input<'a>, facts: &Facts<'a>) -> (Self, Vec<Direction<'a>>) {
        let directions = match input {
            Input::Snapshot { results, traffic, broker, at_ms } => {
                self = Self::knowing(results, traffic, facts);
                self.join_ongoing_trigger(results, broker, at_ms)
            }
            Input::Result(result) => self.take_result(result, facts),
            Input::Steps(frames) => self.take_steps(frames, facts),
            Input::Resume { result, frames } => self.resume(result, frames, facts),
            Input::Follow { order, traces, protections } => {
                self.start(Showing::FollowedOrder { order }, facts);
                vec![Direction::PlayOrder { traces, protections }]
            }
            Input::FollowFurther(trace) => self.follow_further(trace),
            Input::PlayAgain => self.play_again(facts),
            Input::Leave => self.return_to_flow(facts),
            Input::CheckRace => self.check_race(facts),
            Input::CheckSwitches => self.check_switches(facts),
            Input::CheckSettings => self.check_settings(facts),
            Input::CheckClock { has_open_dialog } => self.check_clock(has_open_dialog, facts),
        };
        (self, directions)
    }

    /// An empty stage for which the triggers of a snapshot, and a race that has ended, are in the past.
    fn knowing(results: &[ActionResult], traffic: Traffic, facts: &Facts<'_>) -> Self {
        let action = results.last().map_or(0, |result| result.action);
        let race = match facts.race {
            Some(race) if !race.is_running() => race.action,
            _ => 0,
        };
        Self { seen: Seen { action, race, traffic: Some(traffic) }, ..Self::default() }
    }

    /// Shows an outage or a sale that began before the page connected. Held events and a race come back by themselves.
    fn join_ongoing_trigger<'a>(
        &mut self,
        results: &'a [ActionResult],
        broker: Broker,
        at_ms: u64,
    ) -> Vec<Direction<'a>> {
        let ongoing =
            results.iter().rfind(|result| result.ongoing && !result.trigger.description().is_manual);
        let Some(result) = ongoing else {
            return vec![Direction::Stop];
        };
        if is_broker_outage(result) {
            self.showing = Showing::Outage { action: result.action, gates: Gates::of(result) };
            return vec![Direction::StopAtOutage(result)];
        }
        self.showing = Showing::Trigger(TriggerScene {
            is_premiere: false,
            catches_up_until_ms: at_ms + CATCH_UP_MS,
            ..TriggerScene::premiere(result)
        });
        vec![Direction::JoinTrigger { result, broker }]
    }

    fn take_result<'a>(&mut self, result: &'a ActionResult, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        let mut directions = Vec::new();
        if result.action > self.seen.action {
            self.seen.action = result.action;
            directions = self.begin_trigger(result, facts);
        }
        if self.showing.picture() == Picture::Scene && self.showing.action() == Some(result.action) {
            if let Showing::Trigger(scene) = &mut self.showing {
                // A sale gets its protection only after it has begun.
                scene.gates.met = result.protections;
            }
            directions.push(Direction::TakeFindings(result));
        }
        directions
    }

    fn begin_trigger<'a>(&mut self, result: &'a ActionResult, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        let ActionResult { action, ref trigger, protections, .. } = *result;
        // A release only adds steps to the events that are on the stage.
        if trigger.trigger() == Trigger::Release && matches!(self.showing, Showing::HeldEvents(_)) {
            return Vec::new();
        }
        if !trigger.description().has_frames {
            // A race may have the stage before its result has come.
            if self.showing == Showing::Race {
                return Vec::new();
            }
            return self.return_to_flow(facts);
        }
        // The flow shows an outage best. Under a guide the flow is empty, so the outage gets a scene like any trigger.
        let is_guided = facts.pacing == Pacing::Guided;
        if is_broker_outage(result) && !is_guided {
            let gates = Gates { met: protections, while_playing: Some(facts.protections) };
            self.start(Showing::Outage { action, gates }, facts);
            return vec![Direction::StopAtOutage(result)];
        }
        if trigger.description().is_manual {
            self.start(Showing::HeldEvents(HeldScene { action, protections, is_premiere: true }), facts);
            return vec![Direction::ShowHeld { action, trigger, protections, held: self.held.clone() }];
        }
        self.start(Showing::Trigger(TriggerScene::premiere(result)), facts);
        vec![Direction::PlayTrigger { result, is_brief: is_guided }]
    }

    /// Passes on the steps that belong to the scene on the stage.
    fn take_steps<'a>(&mut self, mut frames: Vec<TraceFrame>, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        self.remember_held(&frames);
        match self.showing {
            Showing::Trigger(scene) => frames.retain(|frame| frame.action == Some(scene.action)),
            Showing::HeldEvents(_) => frames.retain(is_of_held_order),
            _ => frames.clear(),
        }
        if frames.is_empty() {
            return Vec::new();
        }
        if let Showing::Trigger(scene) = self.showing
            && facts.now_ms < scene.catches_up_until_ms
        {
            return vec![Direction::SkipSteps(frames)];
        }
        vec![Direction::PlaySteps(frames)]
    }

    /// The frame of a held order always has its whole trace, so it replaces what was known of that order.
    fn remember_held(&mut self, frames: &[TraceFrame]) {
        for frame in frames.iter().filter(|frame| is_of_held_order(frame)) {
            self.held.retain(|trace| trace.order_id != frame.trace.order_id);
            if has_held_events(&frame.trace) {
                self.held.push(frame.trace.clone());
            }
        }
        self.held.sort_by_key(|trace| trace.order_id);
    }

    /// Plays a trigger of the past, unless a newer one has been pressed.
    fn resume<'a>(
        &mut self,
        result: &'a ActionResult,
        frames: Vec<TraceFrame>,
        facts: &Facts<'a>,
    ) -> Vec<Direction<'a>> {
        if result.action != self.seen.action || is_broker_outage(result) {
            return Vec::new();
        }
        let mut directions = self.begin_trigger(result, facts);
        if self.showing.picture() == Picture::Scene {
            directions.push(Direction::TakeFindings(result));
            directions.push(Direction::PlaySteps(frames));
        }
        directions
    }

    fn follow_further<'a>(&self, trace: Trace) -> Vec<Direction<'a>> {
        match self.showing {
            Showing::FollowedOrder { order } if order == trace.order_id => {
                vec![Direction::PlaySteps(vec![TraceFrame::new(trace)])]
            }
            _ => Vec::new(),
        }
    }

    fn play_again<'a>(&mut self, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        let again = match self.showing {
            Showing::Trigger(scene) => Showing::Trigger(TriggerScene { is_premiere: false, ..scene }),
            Showing::HeldEvents(scene) => Showing::HeldEvents(HeldScene { is_premiere: false, ..scene }),
            Showing::FollowedOrder { .. } => self.showing,
            Showing::Flow | Showing::Outage { .. } | Showing::Race => return Vec::new(),
        };
        self.start(again, facts);
        vec![Direction::PlayAgain]
    }

    /// Gives the stage to a new race, and takes it from one that another trigger has ended.
    fn check_race<'a>(&mut self, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        match facts.race {
            Some(race) if race.action > self.seen.race => {
                self.seen.race = race.action;
                self.showing = Showing::Race;
                vec![Direction::Stop]
            }
            None if self.showing == Showing::Race => self.return_to_flow(facts),
            _ => Vec::new(),
        }
    }

    /// Takes a finished scene off the stage when a switch moves, because its chips met other gates.
    fn check_switches<'a>(&mut self, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        let protections = facts.protections;
        let is_outdated = match &mut self.showing {
            Showing::Outage { gates, .. } | Showing::Trigger(TriggerScene { gates, .. }) => {
                if !facts.has_played_all {
                    gates.while_playing = Some(protections);
                }
                gates.are_outdated(protections)
            }
            Showing::HeldEvents(scene) => scene.protections != protections,
            Showing::Flow | Showing::FollowedOrder { .. } | Showing::Race => false,
        };
        if !is_outdated || !facts.is_scene_over() {
            return Vec::new();
        }
        // Events that are still held have not met their gates yet, so they stay.
        if let Showing::HeldEvents(scene) = self.showing
            && self.has_held_events()
        {
            self.start(Showing::HeldEvents(HeldScene { protections, is_premiere: false, ..scene }), facts);
            return vec![Direction::SwitchGates(protections)];
        }
        if self.awaits_result(facts) {
            return Vec::new();
        }
        self.return_to_flow(facts)
    }

    /// Returns to the flow, which shows their effect, when random faults start or a setting changes after a scene.
    fn check_settings<'a>(&mut self, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        let now = facts.traffic;
        let Some(before) = self.seen.traffic.replace(now) else {
            return Vec::new();
        };
        // The user is in the middle of something that only they can finish.
        if self.has_held_events() || facts.is_race_running() {
            return Vec::new();
        }
        if now.random_faults && !before.random_faults {
            return self.return_to_flow(facts);
        }
        let is_tuned = now.differences(before).any(|setting| setting != Setting::Replicas);
        let is_finished =
            self.showing.picture() == Picture::Scene && facts.is_scene_over() && !self.awaits_result(facts);
        if is_tuned && is_finished && now.orders_per_s > 0 {
            return self.return_to_flow(facts);
        }
        Vec::new()
    }

    /// Once a scene or a race has ended and its last picture was seen, shows the held events or the flow.
    fn check_clock<'a>(&mut self, has_open_dialog: bool, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        let is_being_read = facts.is_paused || has_open_dialog;
        if !facts.is_scene_over() || is_being_read || self.is_ongoing(facts) {
            self.last_busy_ms = facts.now_ms;
            return Vec::new();
        }
        let rested_ms = facts.now_ms.saturating_sub(self.last_busy_ms);
        let is_idle = self.showing == Showing::Flow;
        if self.has_held_events() && (is_idle || rested_ms >= LINGER_BEFORE_HELD_MS) {
            return self.return_to_held_events(facts);
        }
        if !is_idle && self.linger_ms(facts).is_some_and(|linger_ms| rested_ms >= linger_ms) {
            return self.return_to_flow(facts);
        }
        Vec::new()
    }

    /// Whether more will happen in what the stage shows, although the player has nothing to play.
    fn is_ongoing(&self, facts: &Facts<'_>) -> bool {
        match self.showing {
            Showing::Flow | Showing::FollowedOrder { .. } => false,
            Showing::Outage { .. } => self.awaits_result(facts),
            Showing::Trigger(scene) => match scene.subject {
                Subject::Outage | Subject::Recovery => self.awaits_result(facts),
                Subject::Race => facts.has_sale,
                _ => false,
            },
            Showing::HeldEvents(_) => self.has_held_events(),
            Showing::Race => facts.is_race_running(),
        }
    }

    /// How long the last picture stays before the flow returns; `None` if it stays until the user moves on.
    fn linger_ms(&self, facts: &Facts<'_>) -> Option<u64> {
        if self.showing.repair(facts.results).is_some() {
            return Some(LINGER_BRIEFLY_MS);
        }
        // Without background orders, the flow has nothing to show.
        if facts.traffic.orders_per_s == 0 {
            return None;
        }
        if facts.traffic.random_faults || matches!(self.showing, Showing::FollowedOrder { .. }) {
            return Some(LINGER_BRIEFLY_MS);
        }
        Some(LINGER_MS)
    }

    /// Whether the result of the trigger on the stage can still change.
    fn awaits_result(&self, facts: &Facts<'_>) -> bool {
        let action = self.showing.action();
        facts.results.iter().any(|result| Some(result.action) == action && result.is_open())
    }

    /// Enters a state that the user needs time to see.
    const fn start(&mut self, showing: Showing, facts: &Facts<'_>) {
        self.showing = showing;
        self.last_busy_ms = facts.now_ms;
    }

    fn return_to_held_events<'a>(&mut self, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        let action = self.seen.action;
        let protections = facts.protections;
        self.start(Showing::HeldEvents(HeldScene { action, protections, is_premiere: false }), facts);
        vec![Direction::ShowHeld { action, trigger: &Action::Hold {}, protections, held: self.held.clone() }]
    }

    /// Takes the scene and its verdict off the stage. An outage that still lasts gets its place back.
    fn return_to_flow<'a>(&mut self, facts: &Facts<'a>) -> Vec<Direction<'a>> {
        if let Some(latest) = facts.results.last()
            && latest.ongoing
            && is_broker_outage(latest)
        {
            self.showing = Showing::Outage { action: latest.action, gates: Gates::of(latest) };
            return vec![Direction::StopAtOutage(latest)];
        }
        self.showing = Showing::Flow;
        vec![Direction::Stop]
    }
}

/// Whether a result is that of cutting the broker, or of restoring it.
fn is_broker_outage(result: &ActionResult) -> bool {
    matches!(result.trigger.trigger(), Trigger::CutBroker | Trigger::RestoreBroker)
}

fn is_of_held_order(frame: &TraceFrame) -> bool {
    let kinds = [Action::Hold {}.kind(), Action::Release {}.kind()];
    frame.trigger.as_deref().is_some_and(|kind| kinds.contains(&kind))
}

#[cfg(test)]
mod tests;
