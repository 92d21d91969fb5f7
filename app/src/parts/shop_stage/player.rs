//! Plays a scene's film beat by beat, while its traces may still grow.

use std::time::Duration;

use lab::shop::{Process, Protections};
use leptos::prelude::*;

use super::film::{Caption, Film};
use super::picture::{Place, Tables};
use super::scene::{Scene, Subject};
use super::sprites::{Sprite, sprites};
use crate::words::dashboard::stage::{self as words, Tone};

/// A chip's move takes at least and at most this long, in milliseconds.
const MOVE_MS: (u32, u32) = (180, 420);

/// What the stage shows besides its sprites.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shown {
    /// The number of the scene's trigger.
    pub action: Option<u64>,
    pub subject: Subject,
    pub caption: Caption,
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

/// The scene and the position in its film.
struct Playback {
    scene: Scene,
    film: Film,
    index: usize,
    /// The furthest beat that was shown.
    reached: usize,
    /// Rises when a timer that is set must no longer count.
    timer: u64,
}

impl Playback {
    fn sentences(&self) -> Vec<Caption> {
        let told = self.film.sentence_starts().take_while(|start| *start <= self.reached);
        told.map(|start| self.film.beat(start).caption.clone()).collect()
    }

    fn sentence(&self) -> usize {
        self.film.sentence_starts().skip(1).take_while(|start| *start <= self.index).count()
    }

    fn move_to(&mut self, index: usize) {
        self.index = index.min(self.film.last_index());
        self.reached = self.reached.max(self.index);
    }
}

/// Plays one scene at a time. Copies share it.
#[derive(Clone, Copy)]
pub struct Player {
    playback: StoredValue<Playback>,
    pub sprites: RwSignal<Vec<Sprite>>,
    pub shown: RwSignal<Shown>,
    /// The scene's sentences so far. They stay when the user steps back.
    pub sentences: RwSignal<Vec<Caption>>,
    /// The position of the current one among them.
    pub sentence: RwSignal<usize>,
    pub move_ms: RwSignal<u32>,
    pub is_paused: RwSignal<bool>,
    /// Whether every step that has arrived was played.
    pub has_ended: RwSignal<bool>,
}

fn shown(Playback { scene, film, index, .. }: &Playback) -> Shown {
    let beat = film.beat(*index);
    let count = |place| beat.picture.events.iter().filter(|chip| chip.place == place).count();
    let drawn = scene.traces.len();
    Shown {
        action: scene.action,
        subject: scene.subject,
        caption: beat.caption.clone(),
        guard: scene.guard.map(|guard| {
            if scene.switched.contains(&guard) {
                return (words::switched(guard), false);
            }
            (words::protection(guard, scene.protections), scene.protections.is_on(guard))
        }),
        count: (drawn > 0 && scene.order_count > drawn as u64)
            .then(|| words::drawn(drawn, scene.order_count)),
        protections: scene.protections,
        is_switched: !scene.switched.is_empty(),
        crashed: beat.picture.crashed.map(|(process, _)| process),
        orders: drawn,
        has_held: count(Place::Held) > 0,
        unsent: count(Place::Outbox),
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
        let film = Film::of(&scene);
        let playback =
            Playback { index: film.last_index(), reached: film.last_index(), scene, film, timer: 0 };
        Self {
            sprites: RwSignal::new(sprites(&playback.scene, &playback.film.beat(playback.index).picture)),
            shown: RwSignal::new(shown(&playback)),
            sentences: RwSignal::new(playback.sentences()),
            sentence: RwSignal::new(playback.sentence()),
            move_ms: RwSignal::new(MOVE_MS.0),
            is_paused: RwSignal::new(false),
            has_ended: RwSignal::new(true),
            playback: StoredValue::new(playback),
        }
    }

    pub fn with_scene<T>(self, read: impl FnOnce(&Scene) -> T) -> T {
        self.playback.with_value(|playback| read(&playback.scene))
    }

    /// How long the tour shows the scene's last picture, in milliseconds. A protection at work gets the longest look.
    pub fn tour_pause_ms(self) -> u32 {
        self.shown.with_untracked(|shown| match (shown.subject, shown.caption.tone) {
            (Subject::Outage, _) => 500,
            (Subject::Recovery, _) => 700,
            (Subject::Duplicate, Tone::Good) => 4_000,
            (_, Tone::Good) => 2_200,
            _ => 900,
        })
    }

    /// The rows with which the scene ends, for the next one.
    pub fn last_rows(self) -> Tables {
        self.playback.with_value(|playback| playback.film.beat(usize::MAX).picture.settled_rows())
    }

    /// Cuts the current scene short, and plays this one.
    pub fn play(self, scene: Scene) {
        self.playback.update_value(|playback| {
            (playback.film, playback.index, playback.reached) = (Film::of(&scene), 0, 0);
            playback.scene = scene;
        });
        change(self.is_paused, false);
        self.show_beat();
    }

    /// Changes the scene, for instance by new steps, and goes on from the same beat.
    pub fn update(self, edit: impl FnOnce(&mut Scene)) {
        let mut has_grown = false;
        self.playback.update_value(|playback| {
            edit(&mut playback.scene);
            playback.film = Film::of(&playback.scene);
            playback.index = playback.index.min(playback.film.last_index());
            has_grown = playback.index < playback.film.last_index();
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
            let index = playback.film.sentence_starts().nth(sentence).unwrap_or(usize::MAX);
            playback.move_to(index);
            is_at_end = playback.index == playback.film.last_index();
        });
        change(self.move_ms, MOVE_MS.1);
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
        let (index, last) = self.playback.with_value(|playback| (playback.index, playback.film.last_index()));
        if index >= last {
            return change(self.has_ended, true);
        }
        // A hidden page skips to the end, so that it has no backlog to play when it is shown again.
        let next = if document().hidden() { last } else { index + 1 };
        self.playback.update_value(|playback| playback.move_to(next));
        self.show_beat();
    }

    /// Draws the current beat, and advances when its time is over.
    fn show_beat(self) {
        change(self.has_ended, false);
        self.playback.update_value(|playback| playback.timer += 1);
        let (timer, duration_ms) = self
            .playback
            .with_value(|playback| (playback.timer, playback.film.beat(playback.index).duration_ms));
        change(self.move_ms, duration_ms.clamp(MOVE_MS.0, MOVE_MS.1));
        self.draw();
        let advance = move || {
            if self.playback.try_with_value(|playback| playback.timer) == Some(timer) {
                self.advance();
            }
        };
        set_timeout(advance, Duration::from_millis(duration_ms.into()));
    }

    fn draw(self) {
        let (sprites, shown) = self.playback.with_value(|playback| {
            (sprites(&playback.scene, &playback.film.beat(playback.index).picture), shown(playback))
        });
        change(self.sprites, sprites);
        change(self.shown, shown);
        change(self.sentences, self.playback.with_value(Playback::sentences));
        change(self.sentence, self.playback.with_value(Playback::sentence));
    }
}
