//! Offers a lesson's scene to a talk's clicker, which plays it as it is, and then with each other setting.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;

use crate::frame::clicker::{self, Control, Offer, Sentence, Step};

/// Plays the sides of a scene, and knows which have been played. Copies share that.
#[derive(Clone, Copy)]
pub struct Sides {
    scene: &'static SceneSpec,
    shown: RwSignal<usize>,
    play_shown: Callback<()>,
    /// The indexes of the sides that have been played, the latest last.
    played: StoredValue<Vec<usize>>,
}

impl Sides {
    pub fn new(scene: &'static SceneSpec, shown: RwSignal<usize>, play_shown: Callback<()>) -> Self {
        Self { scene, shown, play_shown, played: StoredValue::default() }
    }

    pub fn play(self, index: usize) {
        self.played.update_value(|played| {
            played.retain(|earlier| *earlier != index);
            played.push(index);
        });
        if self.shown.get_untracked() != index {
            self.shown.set(index);
        }
        self.play_shown.run(());
    }

    /// Offers the scene's steps. `sentence` reads what stands above the picture.
    pub fn offer(self, sentence: impl Fn() -> Sentence + 'static) {
        clicker::offer(move || {
            let labels = self.scene.lesson_sides().iter().map(|side| side.label);
            Offer {
                next: self.next_step(),
                previous: self.previous_step(),
                sentence: sentence(),
                controls: Control::sides(labels, self.shown.get(), move |index| self.play(index)),
                ..Offer::default()
            }
        });
    }

    fn next_step(self) -> Step {
        let played = self.played.get_value();
        if played.is_empty() {
            return Step::own(self.scene.button, move || self.play(self.shown.get()));
        }
        let mut sides = self.scene.lesson_sides().iter().enumerate();
        match sides.find(|(index, _)| !played.contains(index)) {
            Some((index, side)) => Step::own(side.label, move || self.play(index)),
            None => Step::Leave,
        }
    }

    fn previous_step(self) -> Step {
        let [.., before, _] = self.played.get_value()[..] else { return Step::Leave };
        Step::back(move || {
            self.played.update_value(|played| _ = played.pop());
            self.play(before);
        })
    }
}

/// Holds the clicker back while the scene is being recorded.
pub fn offer_wait() {
    clicker::offer(|| Offer { next: Step::Wait, ..Offer::default() });
}
