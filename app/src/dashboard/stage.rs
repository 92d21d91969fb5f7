//! Draws the stage, on which real orders and events move through the shop as chips.
//!
//! A [`Scene`] has the traces of one trigger, and that trigger's script from `triggers`. `frames` turns it into pictures and
//! sentences, `overview` or `close_up` draws each picture as sprites, and the [`Player`] shows them one after another.
//! `flow` shows all orders of a live shop instead, and `timeline` draws a scene for Share.
//! Only the last four modules below need a browser.
//! The style is in `style/parts/shop-*.css`.

mod backdrop;
mod close_up;
pub(crate) mod flow;
mod frames;
pub(crate) mod head;
pub(crate) mod labels;
mod layer;
mod layout;
mod moments;
mod overview;
mod picture;
mod player;
mod scene;
mod script;
pub(crate) mod sentences;
mod sprite;
mod surroundings;
pub(crate) mod timeline;
pub(crate) mod triggers;

use std::sync::Arc;

use leptos::prelude::*;
use model::shop::Race;

pub use self::frames::last_sentence;
pub use self::head::{Extras, VerdictCaption, head};
pub use self::layer::LAYER;
pub use self::layout::Zone;
pub use self::player::{Player, change};
pub use self::scene::{Scene, has_held_events};
pub use self::script::Subject;
pub use self::surroundings::Surroundings;
use crate::platform::reactive::{attribute, flag, text};

/// The class of the stage's small buttons.
pub const TOOL: &str = "button quiet-button shop-tool";

/// Renders the head and the picture.
pub fn stage(player: Player, around: Memo<Surroundings>, extras: Option<Extras>) -> AnyView {
    frame(player, (head(player, extras), scene_picture(player, around)).into_any())
}

/// Renders the stage's element, which tells what the player is doing.
pub fn frame(player: Player, content: AnyView) -> AnyView {
    let shown = player.shown;
    view! {
        <div
            class="shop-stage"
            data-testid="stage"
            data-action=attribute(move || shown.with(|shown| Some(shown.action?.to_string())))
            data-playing=text(move || (!player.has_ended.get()).to_string())
            class:is-paused=flag(move || player.is_paused.get())
        >
            {content}
        </div>
    }
    .into_any()
}

/// Renders the picture of the player's scene.
pub fn scene_picture(player: Player, around: Memo<Surroundings>) -> AnyView {
    let shown = player.shown;
    view! {
        <div class="shop-frame">
            <div
                class="shop-picture"
                data-focus=text(move || shown.with(|shown| shown.plan.focus.name()))
                class:is-cut=flag(move || around.with(|around| around.is_broker_cut))
                class:has-held=flag(move || shown.with(|shown| shown.has_held))
                style=text(move || format!("--orders:{}", shown.with(|shown| shown.orders)))
            >
                {backdrop::backdrop(around, shown)}
                {sprites(player)}
            </div>
        </div>
    }
    .into_any()
}

/// Renders only a scene's close-up. It fills its parent, which needs a definite size; on a phone it sets its own height.
pub fn picture_alone(player: Player) -> AnyView {
    view! { <div class="shop-alone" data-focus="close-up">{sprites(player)}</div> }.into_any()
}

/// Renders the close-up of a race by hand, which fills its parent like that of a scene.
pub fn race_picture(race: Memo<Option<Race>>) -> AnyView {
    let sprites = move || race.with(|race| race.as_ref().map(close_up::buyers::draw).unwrap_or_default());
    view! { <div class="shop-alone" data-focus="close-up">{layer::layer("race-sprites", Arc::new(sprites))}</div> }.into_any()
}

fn sprites(player: Player) -> AnyView {
    view! {
        <div style=text(move || format!("--move:{}ms", player.move_ms.get()))>
            {layer::layer(LAYER, Arc::new(move || player.sprites.get()))}
        </div>
    }
    .into_any()
}
