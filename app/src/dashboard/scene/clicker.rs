//! Offers a scene to a clicker: its animation, or else the race, the delivery or the ideas that stand in its place.

use leptos::prelude::*;

use super::manual::Manual;
use super::playback::{Pace, Playback};
use super::route::Stop;
use super::what_if::WhatIf;
use super::{delivery, repairs};
use crate::dashboard::stage::head;
use crate::dashboard::state::{Phase, ShopConnection};
use crate::frame::clicker::{self, Control, Offer};

/// Offers the steps of a page that needs its shop. A shop that has gone, or is another's, does not hold up the talk.
pub fn offer_on_shop(connection: ShopConnection, read: impl Fn() -> Offer + 'static) {
    clicker::offer(move || match connection.phase.get() {
        Phase::Live if connection.can_control() => read(),
        Phase::Live | Phase::Gone(_) => Offer { sentence: read().sentence, ..Offer::default() },
        Phase::Starting | Phase::Waiting | Phase::Reconnecting => {
            Offer { next: clicker::Step::Wait, sentence: read().sentence, ..Offer::default() }
        }
    });
}

/// The scene's offer at this moment.
pub(super) fn current(playback: Playback, manual: Manual, what_if: WhatIf) -> Offer {
    if manual.is_on() {
        return manual.race_offer();
    }
    if manual.delivery.is_shown() {
        return delivery::steps(manual.delivery);
    }
    what_if.offer().unwrap_or_else(|| animation(playback))
}

fn animation(playback: Playback) -> Offer {
    let Stop { scene, index } = playback.stop.get();
    let turn = move |index| playback.start(Stop { scene, index }, Pace::Reading);
    Offer {
        next: playback.next_step(),
        previous: playback.previous_step(),
        sentence: head::sentence(playback.player, repairs::verdict(playback)),
        position: playback.position(),
        controls: Control::sides(scene.sides.iter().map(|side| side.label), index, turn),
    }
}
