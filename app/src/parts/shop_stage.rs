//! Draws the stage, on which real orders and events move through the shop as chips.
//!
//! A [`Scene`] has the traces of one trigger. `film` turns it into pictures, `sprites` gives their chips coordinates, and
//! the [`Player`] shows them one after another. Only the last two modules below need a browser. The style is
//! `style/parts/shop-stage.css`.

mod backdrop;
mod film;
mod layout;
mod moments;
mod picture;
mod scene;
mod sprites;

mod layer;
mod player;

use std::sync::Arc;

use leptos::prelude::*;

pub use self::backdrop::Surroundings;
pub use self::film::Caption;
pub use self::layer::LAYER;
pub use self::layout::Zone;
pub use self::player::{Player, change};
pub use self::scene::{Scene, Subject, has_held_events};
use super::widgets::Button;
use crate::platform::reactive::{attribute, flag, text};
use crate::words::dashboard::stage::{self as words, Tone};

/// The class of the stage's small buttons.
pub const TOOL: &str = "button quiet-button shop-tool";

/// Renders the sentence, the picture, and a button that pauses it. `tools` follow that button.
pub fn stage(player: Player, around: Memo<Surroundings>, tools: AnyView) -> AnyView {
    let shown = player.shown;
    let tone = move || match shown.with(|shown| shown.caption.tone) {
        Tone::Plain => "plain",
        Tone::Good => "good",
        Tone::Bad => "bad",
    };
    let guard = Memo::new(move |_| shown.with(|shown| shown.guard.clone()));
    // Background orders would keep a screen reader talking.
    let politeness =
        move || if shown.with(|shown| shown.subject == Subject::Background) { "off" } else { "polite" };
    let sentence = Memo::new(move |_| shown.with(|shown| shown.caption.text.clone()));
    let pause = text(move || if player.is_paused.get() { words::PLAY } else { words::PAUSE });
    view! {
        <div
            class="shop-stage"
            data-testid="stage"
            data-playing=text(move || (!player.has_ended.get()).to_string())
            class:is-paused=flag(move || player.is_paused.get())
        >
            <div class="shop-head" data-tone=text(tone)>
                <p class="shop-sentence" aria-live=text(politeness) aria-atomic="true">
                    <span class="shop-guard" data-on=attribute(move || guard.get().map(|(_, is_on)| is_on.to_string()))>
                        {text(move || guard.get().map(|(name, _)| name).unwrap_or_default())}
                    </span>
                    " "
                    <span data-testid="stage-caption">{text(move || sentence.get())}</span>
                </p>
                <div class="shop-tools">
                    <span class="quiet">
                        {words::SLOWED}
                        <span>{text(move || shown.with(|shown| shown.count.clone().unwrap_or_default()))}</span>
                    </span>
                    {Button::changing("stage-pause", pause).class(TOOL).on_press(move || player.pause(!player.is_paused.get_untracked()))}
                    {tools}
                </div>
            </div>
            <div class="shop-frame">
                <div
                    class="shop-picture"
                    class:is-cut=flag(move || around.with(|around| around.is_broker_cut))
                    class:has-traffic=flag(move || around.with(|around| around.has_traffic))
                    class:has-held=flag(move || shown.with(|shown| shown.has_held))
                    style=text(move || format!("--orders:{}", shown.with(|shown| shown.orders)))
                >
                    {backdrop::backdrop(around)}
                    <div style=text(move || format!("--move:{}ms", player.move_ms.get()))>
                        {layer::layer(Arc::new(move || player.sprites.get()))}
                    </div>
                </div>
            </div>
        </div>
    }
    .into_any()
}
