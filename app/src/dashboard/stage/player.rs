//! Plays a scene's animation beat by beat, while its traces may still grow.

use std::time::Duration;

use leptos::prelude::*;
use model::shop::{Process, Protection, Protections};

use super::frames::{Frames, reading_ms};
use super::layout::Plan;
use super::picture::{Place, Tables};
use super::scene::Scene;
use super::script::Subject;
use super::sentences::{self, Caption};
use super::sprite::Sprite;
use crate::dashboard::text::{number, protections};

/// A chip's move takes at least and at most this long, in milliseconds.
const MOVE_MS_MIN: u32 = 180;
const MOVE_MS_MAX: u32 = 420;

/// The time to read a verdict, in milliseconds.
const VERDICT_MS: u32 = 3_000;

/// What the stage shows besides its sprites.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shown {
    /// The number of the scene's trigger.
    pub action: Option<u64>,
    pub subject: Subject,
    pub caption: Caption,
    /// The journal entry of the last step that the picture shows; 0 before the first.
    pub seq: u64,
    /// The order that the sentence is about, or else the scene's main order.
    pub order: Option<u64>,
    pub plan: Plan,
    /// The protection that the scene is about, in words, and whether it is on.
    pub guard: Option<(String, bool)>,
    /// Says how many orders are drawn, if not all are.
    pub count: Option<String>,
    pub protections: Protections,
    /// Whether a switch moved while its orders were on their way.
    pub is_switched: bool,
    pub crashed: Option<Process>,
    pub has_held: bool,
    /// The number of drawn orders.
    pub orders: usize,
    /// The drawn events in the outbox.
    pub unsent: usize,
}

/// The scene and the position in its animation.
struct Playback {
    scene: Scene,
    frames: Frames,
    index: usize,
    /// The furthest beat that was shown.
    reached: usize,
    /// How long the current sentence has been played, in milliseconds.
    read_ms: u32,
    /// Rises when a timer that is set must no longer count.
    timer: u64,
}

impl Playback {
    fn sentences(&self) -> Vec<Caption> {
        self.frames.sentences[..=self.frames.beat(self.reached).sentence].to_vec()
    }

    fn sentence(&self) -> usize {
        self.frames.beat(self.index).sentence
    }

    fn sprites(&self) -> Vec<Sprite> {
        self.scene.sprites(&self.frames.beat(self.index).picture)
    }

    fn move_to(&mut self, index: usize) {
        if self.frames.beat(index).sentence != self.sentence() {
            self.read_ms = 0;
        }
        self.index = index.min(self.frames.last_index());
        self.reached = self.reached.max(self.index);
    }

    /// The time that the current sentence still needs before the next beat may replace it.
    fn unread_ms(&self) -> u32 {
        if self.frames.beat(self.index + 1).sentence == self.sentence() {
            return 0;
        }
        reading_ms(&self.scene, self.frames.caption(self.index)).saturating_sub(self.read_ms)
    }
}

/// Plays one scene at a time. Copies share it.
#[derive(Clone, Copy)]
pub struct Player {
    playback: StoredValue<Playback>,
    pub(super) sprites: RwSignal<Vec<Sprite>>,
    pub(super) shown: RwSignal<Shown>,
    /// The scene's sentences so far. They stay when the user steps back.
    pub(super) sentences: RwSignal<Vec<Caption>>,
    pub(super) sentence: RwSignal<usize>,
    sentence_count: RwSignal<usize>,
    pub(super) move_ms: RwSignal<u32>,
    pub(super) is_paused: RwSignal<bool>,
    pub(super) has_ended: RwSignal<bool>,
}

fn shown(Playback { scene, frames, index, .. }: &Playback) -> Shown {
    let beat = frames.beat(*index);
    let is_outage = matches!(scene.subject(), Subject::Outage | Subject::Recovery);
    let drawn = frames.orders.len();
    Shown {
        action: scene.action,
        subject: if scene.is_broker_back(&beat.picture) { Subject::Recovery } else { scene.subject() },
        seq: beat.seq,
        order: frames.caption(*index).order.or(frames.orders.first().copied()),
        plan: scene.plan(&beat.picture),
        caption: frames.caption(*index).clone(),
        guard: scene.script.guard.map(|guard| {
            if scene.findings.switched.contains(&guard) {
                return (switched(guard), false);
            }
            if let Some(keeps_s) =
                scene.inbox_keeps_s.filter(|_| guard == Protection::Dedup && scene.protections.is_on(guard))
            {
                return (format!("Inbox keeps ids {keeps_s} s"), scene.findings.damage.is_none());
            }
            (
                sentences::protection(guard, scene.protections, scene.replicas),
                scene.protections.is_safe(guard, scene.replicas),
            )
        }),
        count: (drawn > 0 && scene.order_count() > drawn as u64)
            .then(|| drawn_text(drawn, scene.order_count())),
        protections: scene.protections,
        is_switched: !scene.findings.switched.is_empty(),
        crashed: beat.picture.crashed.map(|crash| crash.process),
        orders: drawn,
        has_held: beat.picture.count(Place::Held) > 0,
        unsent: if scene.is_close_up() && !is_outage { 0 } else { beat.picture.count(Place::Outbox) },
    }
}

/// Sets a signal only if the value differs, so that nothing is redrawn needlessly.
pub fn change<T: PartialEq + Send + Sync + 'static>(signal: RwSignal<T>, value: T) {
    if signal.with_untracked(|current| *current != value) {
        signal.set(value);
    }
}

impl Player {
    /// A player that shows the end of a scene.
    pub fn new(scene: Scene) -> Self {
        let frames = Frames::of(&scene);
        let playback = Playback {
            index: frames.last_index(),
            reached: frames.last_index(),
            scene,
            frames,
            read_ms: 0,
            timer: 0,
        };
        Self {
            sprites: RwSignal::new(playback.sprites()),
            shown: RwSignal::new(shown(&playback)),
            sentences: RwSignal::new(playback.sentences()),
            sentence: RwSignal::new(playback.sentence()),
            sentence_count: RwSignal::new(playback.frames.sentences.len()),
            move_ms: RwSignal::new(MOVE_MS_MIN),
            is_paused: RwSignal::new(false),
            has_ended: RwSignal::new(true),
            playback: StoredValue::new(playback),
        }
    }

    pub fn with_scene<T>(self, read: impl FnOnce(&Scene) -> T) -> T {
        self.playback.with_value(|playback| read(&playback.scene))
    }

    /// Reads what the stage shows besides its sprites (tracked).
    pub fn with_shown<T>(self, read: impl FnOnce(&Shown) -> T) -> T {
        self.shown.with(read)
    }

    /// The position of the current sentence (tracked).
    pub fn sentence(self) -> usize {
        self.sentence.get()
    }

    pub fn is_paused(self) -> bool {
        self.is_paused.get()
    }

    /// Whether every step that has arrived was played (tracked).
    pub fn has_ended(self) -> bool {
        self.has_ended.get()
    }

    /// The number of sentences in the whole animation so far, played or not (tracked).
    pub fn sentence_count(self) -> usize {
        self.sentence_count.get()
    }

    /// How long the tour shows the scene's last picture with its verdict, in milliseconds.
    pub const fn tour_pause_ms(self) -> u32 {
        VERDICT_MS
    }

    /// The rows with which the scene ends, for the next one.
    pub fn last_rows(self) -> Tables {
        self.playback.with_value(|playback| playback.frames.beat(usize::MAX).picture.settled_rows())
    }

    /// Cuts the current scene short, and plays this one.
    pub fn play(self, scene: Scene) {
        self.playback.update_value(|playback| {
            (playback.frames, playback.index, playback.reached) = (Frames::of(&scene), 0, 0);
            (playback.scene, playback.read_ms) = (scene, 0);
        });
        change(self.is_paused, false);
        self.show_beat();
    }

    /// Cuts the current scene short, and rests at the end of this one.
    pub fn rest_at(self, scene: Scene) {
        self.play(scene);
        self.go_to(usize::MAX);
        self.pause(false);
    }

    /// Changes the scene, for instance by new steps, and goes on from the same beat.
    pub fn update(self, edit: impl FnOnce(&mut Scene)) {
        let mut has_grown = false;
        self.playback.update_value(|playback| {
            edit(&mut playback.scene);
            let frames = Frames::of(&playback.scene);
            let index = playback.frames.position_in(&frames, playback.index);
            if playback.reached == playback.index {
                playback.reached = index;
            }
            (playback.frames, playback.index) = (frames, index);
            has_grown = playback.index < playback.frames.last_index();
        });
        if has_grown && self.has_ended.get_untracked() {
            change(self.has_ended, false);
            self.advance();
        } else {
            self.draw();
        }
    }

    pub fn pause(self, is_paused: bool) {
        if self.is_paused.get_untracked() != is_paused {
            self.is_paused.set(is_paused);
            self.playback.update_value(|playback| playback.timer += 1);
            self.advance();
        }
    }

    /// Pauses at the picture of a sentence. Beyond the last sentence, that is the end of the scene.
    pub fn go_to(self, sentence: usize) {
        self.pause(true);
        let mut is_at_end = false;
        self.playback.update_value(|playback| {
            let index = playback.frames.picture_of(sentence);
            playback.move_to(index);
            is_at_end = playback.index == playback.frames.last_index();
        });
        change(self.move_ms, MOVE_MS_MAX);
        change(self.has_ended, is_at_end);
        self.draw();
    }

    pub fn back(self) {
        self.go_to(self.sentence.get_untracked().saturating_sub(1));
    }

    pub fn next(self) {
        self.go_to(self.sentence.get_untracked() + 1);
    }

    fn advance(self) {
        if self.is_paused.get_untracked() {
            return;
        }
        let (index, last) =
            self.playback.with_value(|playback| (playback.index, playback.frames.last_index()));
        if index >= last {
            return change(self.has_ended, true);
        }
        let unread_ms = self.playback.with_value(Playback::unread_ms);
        if unread_ms > 0 {
            return self.advance_after(unread_ms);
        }
        // A hidden page skips to the end, so that it has no backlog to play when it is shown again.
        let next = if document().hidden() { last } else { index + 1 };
        self.playback.update_value(|playback| playback.move_to(next));
        self.show_beat();
    }

    /// Draws the current beat, and advances when its time is over.
    fn show_beat(self) {
        change(self.has_ended, false);
        let duration_ms =
            self.playback.with_value(|playback| playback.frames.beat(playback.index).duration_ms);
        change(self.move_ms, duration_ms.clamp(MOVE_MS_MIN, MOVE_MS_MAX));
        self.draw();
        self.advance_after(duration_ms);
    }

    fn advance_after(self, duration_ms: u32) {
        self.playback.update_value(|playback| {
            playback.timer += 1;
            playback.read_ms = playback.read_ms.saturating_add(duration_ms);
        });
        let timer = self.playback.with_value(|playback| playback.timer);
        let advance = move || {
            if self.playback.try_with_value(|playback| playback.timer) == Some(timer) {
                self.advance();
            }
        };
        set_timeout(advance, Duration::from_millis(duration_ms.into()));
    }

    fn draw(self) {
        let (sprites, shown) = self.playback.with_value(|playback| (playback.sprites(), shown(playback)));
        change(self.sprites, sprites);
        change(self.shown, shown);
        change(self.sentence_count, self.playback.with_value(|playback| playback.frames.sentences.len()));
        change(self.sentences, self.playback.with_value(Playback::sentences));
        change(self.sentence, self.playback.with_value(Playback::sentence));
    }
}

/// The same for one that was switched in mid-scene.
fn switched(protection: Protection) -> String {
    format!("{} was switched", protections::switch_name(protection))
}

/// Says how many of a trigger's orders are on the stage.
fn drawn_text(drawn: usize, all: u64) -> String {
    format!("{drawn} of {} orders drawn", number(all as f64))
}
