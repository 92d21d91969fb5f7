//! Shows the repairs that follow a play in its picture and in its verdict.

use leptos::prelude::*;
use model::shop::{ActionResult, PlayState};

use super::playback::{Pace, Playback};
use crate::dashboard::stage::{VerdictCaption, triggers};
use crate::dashboard::text::verdicts::OrdersState;
use crate::platform::reactive::effect;

/// Adds each repair to the animation, and returns the [`verdict`].
pub fn follow(playback: Playback) -> Memo<Option<VerdictCaption>> {
    let repairs = Memo::new(move |_| since_play(playback).unwrap_or_default());
    effect(move || {
        let repairs = repairs.get();
        if !repairs.is_empty() {
            untrack(|| {
                playback.player.update(|scene| scene.take_repairs(&repairs));
                playback.set_pace(Pace::END);
            });
        }
    });
    Memo::new(move |_| verdict(playback))
}

/// The verdict on the last picture: that of the play, or of its latest repair (tracked).
pub fn verdict(playback: Playback) -> Option<VerdictCaption> {
    let of_play = playback.verdict()?;
    Some(match since_play(playback).unwrap_or_default().last().map(triggers::headline) {
        Some((outcome, headline)) => {
            VerdictCaption { sentence: format!("{headline}."), is_broken: outcome == OrdersState::Broken }
        }
        None => of_play,
    })
}

/// The repairs that have changed a row since the play ended, oldest first (tracked).
fn since_play(playback: Playback) -> Option<Vec<ActionResult>> {
    let last_press = playback.play.with(|play| {
        play.results.last().filter(|_| play.state == PlayState::Ended).map(|result| result.action)
    })?;
    let has_repaired = |result: &&ActionResult| {
        result.action > last_press
            && result.settled
            && result.repair.as_ref().is_some_and(|repair| repair.changed > 0)
    };
    Some(playback.shop.results.recent.with(|results| results.iter().filter(has_repaired).cloned().collect()))
}
