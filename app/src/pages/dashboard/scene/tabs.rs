//! Offers the tabs Find it and Repair beside a scene's code, for the kinds of damage that its triggers can do.

use std::sync::Arc;

use lab::shop::scenes::SceneSpec;
use lab::shop::{AnomalyKind, PlayState};
use leptos::prelude::*;

use super::playback::Playback;
use crate::pages::dashboard::dialogs::why::afterwards;
use crate::parts::switch;
use crate::platform::reactive::{Each, effect, piece, piece_when, press, text};
use crate::state::address;
use crate::words::dashboard::{afterwards as words, scenes};

/// Names the tab on which the page opens.
const TAB_KEY: &str = "tab";
const NAMES: [&str; 3] = ["code", "find", "repair"];
const LABELS: [&str; 3] = [scenes::CODE, words::FIND, words::REPAIR];
const CODE: usize = 0;
const FIND: usize = 1;

/// Renders the tabs and the chosen panel. `code` draws the first.
pub fn show(playback: Playback, code: fn(Playback) -> AnyView) -> AnyView {
    let first =
        address::initial_value(TAB_KEY).and_then(|name| NAMES.iter().position(|known| *known == name));
    let chosen = RwSignal::new(first.unwrap_or(CODE));
    // Another side or scene begins with its code, which has the fix.
    let mut last = playback.stop.get_untracked();
    effect(move || {
        let stop = playback.stop.get();
        if std::mem::replace(&mut last, stop) != stop {
            chosen.set(CODE);
        }
    });
    let has_tabs = Memo::new(move |_| {
        !playback.shop.layout.is_presenting.get() && !kinds_of(playback.stop.get().scene).is_empty()
    });
    let tab = Memo::new(move |_| if has_tabs.get() { chosen.get() } else { CODE });
    let tabs = piece_when(
        move || has_tabs.get(),
        move || {
            let turn = Callback::new(move |index| chosen.set(index));
            switch::of_labels("scene-tab", words::TABS, &LABELS, Arc::new(move || tab.get()), turn)
        },
    );
    let play = Memo::new(move |_| playback.play.with(|play| (play.number, play.state)));
    let panel = piece(move || match tab.get() {
        CODE => untrack(|| code(playback)),
        other => {
            // Each play has a new shop, so the rows of the last one must go.
            let (_, state) = play.get();
            untrack(|| damage(playback, other == FIND, state == PlayState::Ended))
        }
    });
    view! { {tabs}{panel} }.into_any()
}

/// The kinds of damage that a scene is about; none if it only shows a cost.
fn kinds_of(scene: &SceneSpec) -> Vec<AnomalyKind> {
    let presses = scene.sides.iter().find(|side| side.breaks()).map_or(&[][..], |side| side.presses);
    let mut kinds: Vec<AnomalyKind> =
        presses.iter().flat_map(|press| press.description().anomalies).copied().collect();
    kinds.dedup();
    kinds
}

/// Renders a check or a repair. It opens on the kind that the play has caused.
fn damage(playback: Playback, is_check: bool, has_ended: bool) -> AnyView {
    let (shop, kinds) = (playback.shop, kinds_of(playback.stop.get().scene));
    let found =
        playback.play.with(|play| play.results.last().map(|result| result.anomalies)).unwrap_or_default();
    let Some(first) = kinds.iter().find(|kind| found.of(**kind) > 0).or(kinds.first()) else {
        return ().into_any();
    };
    let chosen = RwSignal::new(*first);
    let option = |&kind: &AnomalyKind| {
        let pressed = text(move || (chosen.get() == kind).to_string());
        view! { <button type="button" aria-pressed=pressed on:click=press(move || chosen.set(kind))>{words::kind_name(kind)}</button> }
    };
    let options = (kinds.len() > 1).then(|| {
        let options = kinds.iter().map(option).each();
        view! { <div class="after-kinds" role="group" aria-label=words::KINDS>{options}</div> }
    });
    let panel = piece(move || {
        let kind = chosen.get();
        untrack(|| {
            if is_check {
                afterwards::find(shop.connection, kind)
            } else {
                afterwards::repair(shop.connection, shop.results, kind, has_ended)
            }
        })
    });
    view! { {options}{panel} }.into_any()
}
