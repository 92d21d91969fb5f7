//! Holds the state of a question: its recording, the reader's answer, and how much of the run is revealed.

use std::sync::Arc;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::spec::dice::NamedRng;
use model::teaching::lesson::LessonPart;

use crate::labs::recording::{Recording, question_key};
use crate::learn::path::progress;
use crate::platform::browser;
use crate::platform::reactive::effect;

/// The time between two steps of the playback, in milliseconds.
const STEP_MS: usize = 800;
/// A long run is played faster, so that it ends within this many milliseconds.
const PLAYBACK_MS_MAX: usize = 5_000;

/// Returns the indexes of a question's answers in the order in which they are shown.
///
/// The order is the same on every screen, and independent of which answer is right. Test ids and votes use the indexes.
pub fn answer_order(part: &LessonPart) -> Vec<usize> {
    let draw =
        |answer: &str| NamedRng::new(0).below(&[&part.spec.strategy, &part.question, answer], u64::MAX);
    let mut order = Vec::from_iter(0..part.answers.len());
    order.sort_by_key(|index| draw(&part.answers[*index].text));
    order
}

/// Copies refer to the same state.
#[derive(Clone, Copy)]
pub(super) struct Quiz {
    lesson: StoredValue<String>,
    number: usize,
    /// Whether the answer is from an earlier visit.
    pub is_restored: StoredValue<bool>,
    pub recording: RwSignal<Option<Arc<Recording>>>,
    /// Why the recording could not be loaded.
    pub problem: RwSignal<Option<String>>,
    /// The index of the reader's answer. The index after the last answer means "just run it".
    pub said: RwSignal<Option<usize>>,
    /// The number of steps that are drawn, once the playback has begun.
    pub shown: RwSignal<Option<usize>>,
    /// The index of the right answer, once the whole run is drawn.
    pub right: RwSignal<Option<usize>>,
}

impl Quiz {
    pub fn new(lesson: StoredValue<String>, number: usize) -> Self {
        let quiz = Self {
            recording: RwSignal::new(Recording::embedded(&question_key(&lesson.get_value(), number))),
            lesson,
            number,
            is_restored: StoredValue::new(false),
            problem: RwSignal::new(None),
            said: RwSignal::new(None),
            shown: RwSignal::new(None),
            right: RwSignal::new(None),
        };
        if quiz.recording.with_untracked(Option::is_none) {
            effect(move || quiz.load());
        }
        quiz
    }

    /// Fetches the recording, and plays it if the reader has answered meanwhile.
    pub fn load(self) {
        self.problem.set(None);
        spawn_local(async move {
            match Recording::fetch(&question_key(&self.lesson.get_value(), self.number)).await {
                Ok(recording) => {
                    self.recording.set(Some(Arc::new(recording)));
                    self.play().await;
                }
                Err(failure) => self.problem.set(Some(failure.detail)),
            }
        });
    }

    /// Takes the reader's first answer, and plays the rest of the run.
    pub fn submit(self, answer: usize) {
        if self.said.get_untracked().is_none() {
            progress::set_choice(&self.lesson.get_value(), self.number, Some(answer));
            self.said.set(Some(answer));
            spawn_local(self.play());
        }
    }

    /// Shows the stored answer with the end of its run, unless its index is above `index_max`.
    pub fn restore(self, index_max: usize) {
        let stored =
            progress::choice(&self.lesson.get_value(), self.number).filter(|index| *index <= index_max);
        if stored.is_some() && self.said.get_untracked().is_none() {
            self.is_restored.set_value(true);
            self.said.set(stored);
            spawn_local(self.play());
        }
    }

    /// Opens the question again if its answer is from an earlier visit. The answer stays stored.
    pub fn hide_restored(self) {
        if self.is_restored.get_value() {
            self.reopen();
        }
    }

    /// Removes the answer, also from storage.
    pub fn forget(self) {
        progress::set_choice(&self.lesson.get_value(), self.number, None);
        self.reopen();
    }

    fn reopen(self) {
        self.is_restored.set_value(false);
        self.said.set(None);
        self.shown.set(None);
        self.right.set(None);
    }

    /// Reveals the whole run and the right answer.
    pub fn finish(self) {
        self.shown.set(Some(usize::MAX));
        self.right.set(self.recording.get_untracked().and_then(|recording| recording.right));
    }

    async fn play(self) {
        let (Some(recording), Some(_)) = (self.recording.get_untracked(), self.said.get_untracked()) else {
            return;
        };
        let is_animated = !self.is_restored.get_value() && !browser::prefers_less_motion();
        if let Some(picture) = recording.picture.as_ref().filter(|_| is_animated) {
            let frames = picture.steps_before_question() + 1..picture.steps.len();
            let pause_ms = STEP_MS.min(PLAYBACK_MS_MAX / frames.len().max(1));
            for shown in frames {
                self.shown.set(Some(shown));
                browser::sleep(u32::try_from(pause_ms).unwrap_or_default()).await;
                if self.shown.get_untracked() != Some(shown) {
                    return;
                }
            }
        }
        self.finish();
    }
}
