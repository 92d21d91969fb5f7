//! Holds the play that the page shows, and moves through its steps, the sides and the scenes.
//!
//! The picture, the verdict and the code all come from one [`ScenePlay`], so none can outlast its scene.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::shop::{PlayState, ScenePlay, SceneRequest};

use super::requests::Requests;
use super::route::Stop;
use super::talk;
use crate::dashboard::stage::{Player, Scene, VerdictCaption, triggers};
use crate::dashboard::state::{Phase, Shop};
use crate::dashboard::text::scenes;
use crate::dashboard::text::verdicts::OrdersState;
use crate::frame::clicker::Step;
use crate::learn::path::{links, progress};
use crate::platform::browser;
use crate::platform::reactive::effect;

/// The number of a play that the shop has not confirmed yet.
pub const UNCONFIRMED: u64 = 0;
/// The label of a clicker's step to the next sentence.
pub const CONTINUE: &str = "Continue";
pub const TRY_AGAIN: &str = "Try again";
/// The id of the scene's picture.
pub const PICTURE: &str = "scene-picture";

/// The way in which a play's animation is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pace {
    Reading,
    /// The animation waits at a sentence, or beyond the last one at its end.
    At(usize),
}

impl Pace {
    pub const END: Self = Self::At(usize::MAX);
}

/// The page's play and its player. Copies share them.
#[derive(Clone, Copy)]
pub struct Playback {
    pub shop: Shop,
    pub player: Player,
    pub play: ReadSignal<ScenePlay>,
    set_play: WriteSignal<ScenePlay>,
    pub stop: Memo<Stop>,
    pace: StoredValue<Pace>,
    requests: Requests,
    is_on_path: bool,
}

impl Playback {
    /// Shows a side unplayed. If `resumes` accepts what the shop has open, the shop is left as it is.
    pub fn new(shop: Shop, first: Stop, resumes: impl Fn(Option<Stop>) -> bool + 'static) -> Self {
        let (play, set_play) =
            signal(ScenePlay::new(UNCONFIRMED, first.scene.name, first.index, PlayState::Ready));
        let playback = Self {
            shop,
            player: Player::new(Scene::of_side(first.scene, first.index, &[], &[])),
            play,
            set_play,
            stop: Memo::new(move |_| play.with(Stop::of).unwrap_or(first)),
            pace: StoredValue::new(Pace::Reading),
            is_on_path: links::is_scene_on_path(),
            requests: Requests::new(shop.connection, shop.results),
        };
        effect(move || {
            // Once the animation runs again, a later pause must not return to the sentence at which it waited.
            if !playback.player.is_paused() {
                playback.pace.set_value(Pace::Reading);
            }
        });
        let mut joined = None;
        effect(move || {
            let (report, generation) = (playback.requests.report(), shop.connection.generation());
            let is_new_shop =
                shop.connection.phase.get() == Phase::Live && joined.replace(generation) != Some(generation);
            untrack(|| {
                if is_new_shop
                    && shop.connection.can_control()
                    && !resumes(report.as_ref().and_then(Stop::of))
                {
                    playback.request(playback.stop.get(), PlayState::Ready, Pace::Reading);
                } else if let Some(report) = report {
                    playback.show(report);
                }
            });
        });
        playback
    }

    pub fn state(self) -> PlayState {
        self.play.with(|play| play.state)
    }

    /// The audit's verdict, once the play and its animation have ended (tracked).
    pub fn verdict(self) -> Option<VerdictCaption> {
        if !self.player.has_ended() || self.state() != PlayState::Ended {
            return None;
        }
        let (outcome, headline) = self.play.with(|play| play.results.last().map(triggers::headline))?;
        Some(VerdictCaption { sentence: format!("{headline}."), is_broken: outcome == OrdersState::Broken })
    }

    /// Shows a scene unplayed.
    pub fn open(self, scene: &'static SceneSpec) {
        self.request(Stop::opening(scene), PlayState::Ready, Pace::Reading);
    }

    /// Shows a side unplayed.
    pub fn open_side(self, stop: Stop) {
        self.request(stop, PlayState::Ready, Pace::Reading);
    }

    /// The number of plays that this page has asked for.
    pub fn request_count(self) -> u64 {
        self.requests.count()
    }

    /// The address and the label of the path's next step, if the learner came along the path.
    fn next_on_path(self) -> Option<(String, String)> {
        self.is_on_path.then(|| links::after_scene(self.stop.get_untracked().scene.name))?
    }

    /// The label of a button that calls [`Self::finish`].
    pub fn finish_label(self, next: &SceneSpec) -> String {
        if talk::is_on() {
            return "Next stop".to_owned();
        }
        self.next_on_path().map_or_else(|| next_text(next.title), |(_, label)| label)
    }

    /// Leaves a scene whose fix has been shown: for a talk's next stop, along the learning path, or else for the next scene.
    pub fn finish(self, next: &'static SceneSpec) {
        if talk::is_on() {
            return talk::next_stop();
        }
        let Some((address, _)) = self.next_on_path() else { return self.open(next) };
        progress::finish_scene(self.stop.get_untracked().scene.name);
        browser::navigate(&address);
    }

    /// The clicker's step that does the same.
    pub fn finish_step(self, next: &'static SceneSpec) -> Step {
        if talk::is_on() {
            Step::Leave
        } else {
            Step::own(self.finish_label(next), move || self.finish(next))
        }
    }

    /// The label of a button that calls [`Self::proceed`] (tracked).
    pub fn proceed_label(self, next: Stop) -> String {
        let stop = self.stop.get();
        if next.scene != stop.scene {
            self.finish_label(next.scene)
        } else if stop.side().breaks() && !next.side().breaks() {
            format!("Fix it: {}", next.side().label)
        } else {
            format!("Compare: {}", next.side().label)
        }
    }

    /// Plays a side. On a phone, the pressed button can be a whole screen away from the picture.
    pub fn start(self, stop: Stop, pace: Pace) {
        self.request(stop, PlayState::Playing, pace);
        browser::scroll_soon(PICTURE, false);
    }

    /// Goes on to a stop: another side plays at once, and another scene opens unplayed.
    pub fn proceed(self, next: Stop, pace: Pace) {
        if next.scene == self.stop.get_untracked().scene {
            self.start(next, pace)
        } else {
            self.finish(next.scene)
        }
    }

    /// Sets the pace, which also holds for the steps that are still to arrive.
    pub fn set_pace(self, pace: Pace) {
        self.pace.set_value(pace);
        match pace {
            Pace::Reading => self.player.pause(false),
            Pace::At(sentence) => self.player.go_to(sentence),
        }
    }

    /// The position of the shown sentence, once the play has ended and all its sentences are known (tracked).
    pub fn position(self) -> String {
        match self.state() {
            PlayState::Ended => scenes::position(self.player.sentence() + 1, self.player.sentence_count()),
            _ => String::new(),
        }
    }

    /// A clicker's step to the next sentence, side or scene.
    pub fn next_step(self) -> Step {
        let stop = self.stop.get();
        let sentence = self.player.sentence() + 1;
        let play = move || self.start(stop, Pace::At(0));
        match self.state() {
            PlayState::Ready => Step::own(stop.scene.button, play),
            PlayState::Failed => Step::own(TRY_AGAIN, play),
            _ if self.verdict().is_some() => match stop.next() {
                Some(next) if next.scene == stop.scene => {
                    Step::own(self.proceed_label(next), move || self.start(next, Pace::At(0)))
                }
                Some(next) => self.finish_step(next.scene),
                None => Step::Leave,
            },
            PlayState::Ended if sentence + 1 >= self.player.sentence_count() => {
                Step::own(CONTINUE, move || self.set_pace(Pace::END))
            }
            _ => Step::own(CONTINUE, move || self.set_pace(Pace::At(sentence))),
        }
    }

    /// A clicker's step back to the sentence before, or to the end of the side before.
    pub fn previous_step(self) -> Step {
        let stop = self.stop.get();
        let previous = stop.previous().filter(|previous| previous.scene == stop.scene || !talk::is_on());
        match (self.player.sentence().checked_sub(1), previous) {
            (Some(sentence), _) => Step::back(move || self.set_pace(Pace::At(sentence))),
            (None, Some(previous)) => Step::back(move || self.start(previous, Pace::END)),
            (None, None) if self.state() == PlayState::Ready => Step::Leave,
            (None, None) => Step::back(move || self.open(stop.scene)),
        }
    }

    fn request(self, Stop { scene, index }: Stop, state: PlayState, pace: Pace) {
        if !untrack(|| self.shop.connection.can_control()) {
            return;
        }
        self.requests.submit(SceneRequest::new(scene.name, index, state == PlayState::Playing));
        self.set_play.set(ScenePlay::new(UNCONFIRMED, scene.name, index, state));
        self.player.play(Scene::of_side(scene, index, &[], &[]));
        self.set_pace(pace);
    }

    /// Shows a report: a later one of the same play lengthens the animation, and any other replaces it.
    fn show(self, report: ScenePlay) {
        let Some(stop) = Stop::of(&report).filter(|_| self.play.with(|play| *play != report)) else { return };
        let mut scene = Scene::of_side(stop.scene, stop.index, &report.results, &report.traces);
        scene.is_always_partitioned = self.shop.status.is_on_kafka();
        let is_same = stop == self.stop.get()
            && self.play.with(|play| [UNCONFIRMED, report.number].contains(&play.number));
        self.set_play.set(report);
        if is_same {
            self.player.update(|shown| *shown = scene);
        } else {
            self.pace.set_value(Pace::Reading);
            self.player.play(scene);
        }
        if let (Pace::At(sentence), true) = (self.pace.get_value(), self.player.is_paused()) {
            self.player.go_to(sentence);
        }
    }
}

fn next_text(title: &str) -> String {
    format!("Next: {title}")
}
