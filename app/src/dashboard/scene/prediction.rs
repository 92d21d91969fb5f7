//! Asks a learner on the essentials to predict a scene's outcome. An answer plays the scene, and Play works without one.

use leptos::prelude::*;
use model::shop::PlayState;

use super::playback::{Pace, Playback};
use super::route::Stop;
use crate::learn::path::Track;
use crate::learn::path::content::predictions::{self, PREDICTIONS, Prediction};
use crate::platform::reactive::{Each, piece};
use crate::ui::widgets::Button;

/// Renders the question above the side on which the scene opens, unless the learner steps that side manually.
pub fn banner(playback: Playback, is_manual: impl Fn() -> bool + Send + Sync + 'static) -> AnyView {
    let is_asking = Track::in_address() == Some(Track::Essentials);
    let due = Memo::new(move |_| {
        let stop = playback.stop.get();
        let is_due = is_asking && stop == Stop::opening(stop.scene) && !is_manual();
        PREDICTIONS.iter().find(|prediction| is_due && prediction.scene == stop.scene.name)
    });
    piece(move || due.get().map(|prediction| question(playback, prediction))).into_any()
}

fn question(playback: Playback, prediction: &'static Prediction) -> AnyView {
    let chosen = RwSignal::new(None::<&'static str>);
    let is_unplayed = Memo::new(move |_| playback.state() == PlayState::Ready);
    // A play whose fault missed its moment does not show the answer.
    let is_shown = Memo::new(move |_| {
        playback.verdict().is_some_and(|verdict| verdict.is_broken == playback.stop.get().side().breaks())
    });
    let button = move |(index, answer): (usize, &'static str)| {
        let button = Button::new(&format!("scene-predict-{index}"), answer);
        button.enabled(playback.shop.connection.control_flag()).on_press(move || {
            chosen.set(Some(answer));
            playback.start(playback.stop.get_untracked(), Pace::Reading);
        })
    };
    let answers = piece(move || {
        let is_open = is_unplayed.get() && chosen.get().is_none();
        is_open.then(|| prediction.answers.iter().copied().enumerate().map(button).each())
    });
    let feedback = piece(move || {
        let (chosen, right) = (chosen.get()?, is_shown.get().then_some(prediction.right));
        let is_right = right.map(|right| (right == chosen).to_string());
        Some(view! { <b data-right=is_right>{predictions::feedback(chosen, right)}</b> })
    });
    view! {
        <div class="scene-prediction" data-testid="scene-prediction">
            <p><b>"Predict: "</b>{prediction.question}</p>
            {answers}
            <span role="status">{feedback}</span>
        </div>
    }
    .into_any()
}
