//! Connects the stage's state machine to the page.
//!
//! `showing` has the states, `messages` the inputs and outputs, and `machine` the transitions. This file decides
//! nothing: it turns the feed and the user's presses into inputs, lets views read the state, and directs the player.

mod machine;
mod messages;
mod showing;

use leptos::prelude::*;
use model::shop::{ActionResult, KAFKA, Link, Protections, Sample, Status, Trace, TraceFrame};

use self::machine::Stage;
use self::messages::{Broker, Direction, Facts, Input, Pacing};
use self::showing::{Picture, Showing};
use super::{LiveStatus, ReadOnly, Results, TourProgress};
use crate::dashboard::stage::sentences::Tone;
use crate::dashboard::stage::{Player, Scene, Subject};
use crate::platform::browser;

/// The most frames between two samples. The server sends far fewer.
const PENDING_MAX: usize = 512;

/// The stage's state machine with its player. Copies share them.
#[derive(Clone, Copy)]
pub struct Playlist {
    pub player: Player,
    stage: StoredValue<Stage>,
    /// The machine's state, for views to track.
    showing: ReadOnly<Showing>,
    /// A copy of `showing.picture()`. Views that build a whole picture track only this, so that one scene can follow
    /// another in the same elements.
    picture: ReadOnly<Picture>,
    /// Whether events are held, as of the last sample. It does not flicker when a snapshot restarts the machine.
    pub has_held: ReadOnly<bool>,
    /// Frames wait here for the next sample, which has their trigger.
    pending: StoredValue<Vec<TraceFrame>>,
    status: LiveStatus,
    sample: ReadOnly<Sample>,
    results: Results,
    tour: TourProgress,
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
            stage: StoredValue::default(),
            showing: ReadOnly::new(Showing::Flow),
            picture: ReadOnly::new(Picture::Flow),
            has_held: ReadOnly::new(false),
            pending: StoredValue::default(),
            status,
            sample,
            results,
            tour,
        }
    }

    /// Whether the stage shows the flow (tracked).
    pub fn shows_flow(self) -> bool {
        self.picture.get() == Picture::Flow
    }

    /// Whether the stage shows the player's scene (tracked).
    pub fn shows_scene(self) -> bool {
        self.picture.get() == Picture::Scene
    }

    /// Whether the stage shows a race by hand (tracked).
    pub fn shows_race(self) -> bool {
        self.picture.get() == Picture::Race
    }

    /// Whether the stage shows a trigger, whose verdict and button then belong on it (tracked).
    pub fn shows_trigger(self) -> bool {
        self.showing.get().action().is_some()
    }

    /// Whether the scene is that of a repair, from which no step leads on (tracked).
    pub fn shows_repair(self) -> bool {
        self.repair().is_some()
    }

    /// The result of the repair whose scene this is (tracked).
    pub fn repair(self) -> Option<ActionResult> {
        let showing = self.showing.get();
        self.results.recent.with(|results| showing.repair(results).cloned())
    }

    /// Whether the user may leave the scene for the flow (tracked). Held events must be delivered first.
    pub fn can_leave_scene(self) -> bool {
        self.shows_scene() && !self.has_held.get()
    }

    /// Whether the chips of the latest trigger are still on their way (tracked).
    pub fn is_unfinished(self) -> bool {
        self.showing.get().is_premiere() && !self.player.has_ended()
    }

    pub fn is_following(self, order: u64) -> bool {
        self.showing.get_untracked() == Showing::FollowedOrder { order }
    }

    /// The number of the newest trigger that the page has heard of.
    pub fn newest_action(self) -> u64 {
        self.stage.with_value(Stage::newest_action)
    }

    /// Takes the scene and its verdict off the stage. An outage that still lasts gets its place back.
    pub fn return_to_flow(self) {
        self.send(Input::Leave);
    }

    /// Plays one order of the flow, with the gates that it met.
    pub fn follow(self, order: u64, traces: Vec<Trace>, protections: Protections) {
        self.send(Input::Follow { order, traces, protections });
    }

    /// Adds the later steps of the followed order.
    pub fn follow_further(self, trace: Trace) {
        self.send(Input::FollowFurther(trace));
    }

    pub fn play_again(self) {
        self.send(Input::PlayAgain);
    }

    /// Plays a trigger of the past from its whole traces, unless a newer one has been pressed.
    pub fn resume(self, result: &ActionResult, frames: Vec<TraceFrame>) {
        self.send(Input::Resume { result, frames });
    }

    /// Takes a frame of the feed.
    pub fn receive(self, frame: TraceFrame) {
        self.pending.update_value(|pending| {
            if frame.action.is_some() && pending.len() < PENDING_MAX {
                pending.push(frame);
            }
        });
    }

    /// Takes a snapshot. Its triggers are in the past: only an ongoing outage, sale or race is shown.
    pub(super) fn restart(self, results: &[ActionResult], status: &Status) {
        self.pending.set_value(Vec::new());
        let broker = Broker {
            is_always_partitioned: status.engine.broker == KAFKA,
            is_cut: status.down.cut.contains(&Link::Broker),
            partitions: partitions(&status.sample),
        };
        self.send(Input::Snapshot { results, traffic: status.traffic, broker, at_ms: status.sample.at_ms });
        self.send(Input::CheckRace);
    }

    /// Takes the results of a sample, and the frames that came before it.
    pub(super) fn advance(self, results: &[ActionResult]) {
        for result in results {
            self.send(Input::Result(result));
        }
        let frames = self.pending.try_update_value(std::mem::take).unwrap_or_default();
        self.send(Input::Steps(frames));
        self.has_held.change(self.stage.with_value(Stage::has_held_events));
        // Each check is an input of its own, because the one before it may have started or stopped the player.
        self.send(Input::CheckRace);
        self.send(Input::CheckSwitches);
        self.send(Input::CheckSettings);
        self.send(Input::CheckClock { has_open_dialog: browser::has_open_dialog() });
    }

    /// Takes the machine through one transition.
    fn send(self, input: Input<'_>) {
        untrack(|| {
            let results = self.results.recent.read();
            let race = self.results.race.read();
            let facts = Facts {
                now_ms: self.status.clock_ms.get(),
                protections: self.status.protections(),
                traffic: self.status.traffic(),
                results: &results,
                race: race.as_ref(),
                has_sale: self.status.sale.with(Option::is_some),
                has_played_all: self.player.has_ended(),
                is_paused: self.player.is_paused(),
                pacing: if self.tour.is_running() { Pacing::Guided } else { Pacing::Free },
            };
            let before = std::mem::take(&mut *self.stage.write_value());
            let (after, directions) = before.next(input, &facts);
            self.showing.change(after.showing());
            self.picture.change(after.showing().picture());
            self.stage.set_value(after);
            for direction in directions {
                self.direct(direction);
            }
        });
    }

    fn direct(self, direction: Direction<'_>) {
        let player = self.player;
        match direction {
            Direction::Stop => player.rest_at(Scene::idle(self.status.protections())),
            Direction::StopAtOutage(result) => player.rest_at(scene_of(result)),
            Direction::PlayTrigger { result, is_brief } => {
                self.play_in_live_shop(Scene { is_brief, ..scene_of(result) });
            }
            Direction::JoinTrigger { result, broker } => {
                let mut scene = scene_of(result);
                scene.take_findings(result);
                set_broker(&mut scene, broker);
                player.play(scene);
            }
            Direction::ShowHeld { action, trigger, protections, held } => {
                let mut scene = Scene::of(action, trigger, protections);
                scene.resume(held);
                self.play_in_live_shop(scene);
            }
            Direction::SwitchGates(protections) => {
                let mut scene = Scene { protections, ..player.with_scene(Scene::clone) };
                scene.script.opening =
                    Tone::Plain.says("Switch set", "The switch is set. Deliver the next event.");
                scene.resume(scene.traces.clone());
                player.play(scene);
            }
            Direction::PlayOrder { traces, protections } => {
                self.play_in_live_shop(Scene::background(traces, protections));
            }
            Direction::PlayAgain => player.play(player.with_scene(Scene::clone)),
            Direction::TakeFindings(result) => player.update(|scene| scene.take_findings(result)),
            Direction::PlaySteps(frames) => player.update(|scene| add_frames(scene, frames)),
            Direction::SkipSteps(frames) => player.update(|scene| {
                add_frames(scene, frames);
                scene.resume(scene.traces.clone());
            }),
        }
    }

    /// Plays a new scene with the shop's broker and consumers, and with what the scene before leaves on the stage.
    fn play_in_live_shop(self, mut scene: Scene) {
        let broker = Broker {
            is_always_partitioned: self.status.is_on_kafka(),
            is_cut: scene.subject() != Subject::Recovery && self.status.is_down(Link::Broker),
            partitions: self.sample.with(partitions),
        };
        set_broker(&mut scene, broker);
        if let Ok(consumers) = u8::try_from(self.status.traffic().consumers) {
            scene.consumers = consumers;
        }
        scene.earlier = self.player.last_rows();
        self.player.with_scene(|before| scene.follow(before));
        self.player.play(scene);
    }
}

fn scene_of(result: &ActionResult) -> Scene {
    Scene::of(result.action, &result.trigger, result.protections)
}

fn partitions(sample: &Sample) -> u8 {
    u8::try_from(sample.gauges.partition_lag.len()).unwrap_or(0)
}

fn set_broker(scene: &mut Scene, broker: Broker) {
    scene.is_always_partitioned = broker.is_always_partitioned;
    scene.is_broker_cut = broker.is_cut;
    // A scene starts with the partitions of a new topic, and a topic only ever gets more.
    scene.partitions = scene.partitions.max(broker.partitions);
}

fn add_frames(scene: &mut Scene, frames: Vec<TraceFrame>) {
    for frame in frames {
        scene.add(frame);
    }
}
