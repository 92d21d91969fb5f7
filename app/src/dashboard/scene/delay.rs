//! Says so when a play is slow because the server or an engine is busy.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::PlayState;

use super::playback::Playback;
use crate::platform::browser::sleep;
use crate::platform::reactive::{effect, piece_when};

/// Explains why a scene is delayed.
const SCENE_DELAYED: &str = "The server or an engine is busy, so this scene is slow. It goes on by itself.";

/// On an idle server, a play's first step comes well within this time.
const LATE_AFTER_MS: u32 = 2_500;

/// Renders a banner while a late play has no step yet, or the server reports an overload.
pub fn banner(Playback { shop, play, .. }: Playback) -> AnyView {
    let is_playing = Memo::new(move |_| play.with(|play| play.state == PlayState::Playing));
    let (is_late, changes) = (RwSignal::new(false), StoredValue::new(0_u64));
    effect(move || {
        let change = changes.get_value() + 1;
        changes.set_value(change);
        is_late.set(false);
        if is_playing.get() {
            spawn_local(async move {
                sleep(LATE_AFTER_MS).await;
                if changes.try_get_value() == Some(change) {
                    is_late.set(true);
                }
            });
        }
    });
    let is_delayed = move || {
        is_late.get() && (shop.status.is_overloaded.get() || play.with(|play| play.traces.is_empty()))
    };
    let banner = || view! { <div class="dash-banner" role="status" data-testid="scene-delay"><p>{SCENE_DELAYED}</p></div> };
    piece_when(is_delayed, banner).into_any()
}
