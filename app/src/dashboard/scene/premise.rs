//! Shows a scene's situation on a projector, in the place that the code takes once the play has ended.
//!
//! The style is `style/pages/scene-premise.css`.

use leptos::prelude::*;
use model::shop::PlayState;

use super::playback::Playback;
use crate::platform::reactive::piece;

pub fn show(playback: Playback) -> AnyView {
    let premise = Memo::new(move |_| {
        let is_due = playback.shop.layout.is_presenting.get() && playback.state() != PlayState::Ended;
        is_due.then(|| playback.stop.get().scene.about)
    });
    piece(move || premise.get().map(|premise| view! { <p class="scene-premise">{premise}</p> })).into_any()
}
