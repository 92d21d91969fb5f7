//! Offers the tabs beside a scene's code: What if for its ideas, and Find it and Repair for the damage that it can do.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::shop::{AnomalyKind, PlayState};

use super::playback::Playback;
use super::what_if::{self, WhatIf};
use crate::dashboard::dialogs::why::afterwards;
use crate::dashboard::ideas::TAB as WHAT_IF;
use crate::dashboard::text::{repairs, scenes};
use crate::platform::reactive::{Each, piece, press, text};
use crate::routes::address;

const TABS: &str = "Code, ideas, check or repair";

/// Names the tab on which the page opens.
pub const TAB_KEY: &str = "tab";

/// A tab. Its number is part of its test id.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Tab {
    Code = 0,
    WhatIf = 3,
    Find = 1,
    Repair = 2,
}

impl Tab {
    const ALL: [Self; 4] = [Self::Code, Self::WhatIf, Self::Find, Self::Repair];

    /// The tab that the address names, or else the code.
    pub fn of_address() -> Self {
        let name = address::initial_value(TAB_KEY).unwrap_or_default();
        Self::ALL.into_iter().find(|tab| tab.name() == name).unwrap_or(Self::Code)
    }

    /// The tab's name in an address.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Code => "code",
            Self::WhatIf => "what-if",
            Self::Find => "find",
            Self::Repair => "repair",
        }
    }

    const fn label(self) -> &'static str {
        match self {
            Self::Code => scenes::CODE,
            Self::WhatIf => WHAT_IF,
            Self::Find => repairs::FIND,
            Self::Repair => repairs::REPAIR,
        }
    }
}

/// Renders the tabs and the chosen panel. `code` draws the first.
pub fn show(playback: Playback, what_if: WhatIf, code: fn(Playback) -> AnyView) -> AnyView {
    let is_presenting = playback.shop.layout.is_presenting;
    let is_offered = move |tab: &Tab| match tab {
        Tab::Code => true,
        Tab::WhatIf => !what_if.ids().is_empty(),
        Tab::Find | Tab::Repair => !is_presenting.get() && !kinds_of(playback.stop.get().scene).is_empty(),
    };
    let shown = Memo::new(move |_| Some(what_if.tab()).filter(is_offered).unwrap_or(Tab::Code));
    let button = move |tab: Tab| {
        let (testid, pressed) =
            (format!("scene-tab-{}", tab as u8), text(move || (shown.get() == tab).to_string()));
        view! {
            <button type="button" class="button" data-testid=testid aria-pressed=pressed on:click=press(move || what_if.show_tab(tab))>
                {tab.label()}
            </button>
        }
    };
    let tabs = piece(move || {
        let offered: Vec<Tab> = Tab::ALL.into_iter().filter(is_offered).collect();
        (offered.len() > 1 && !is_presenting.get()).then(|| {
            let buttons = offered.into_iter().map(button).each();
            view! { <div class="switch" role="group" aria-label=TABS data-testid="scene-tab">{buttons}</div> }
        })
    });
    let play = Memo::new(move |_| playback.play.with(|play| (play.number, play.state)));
    let panel = piece(move || match shown.get() {
        Tab::Code => untrack(|| code(playback)),
        Tab::WhatIf => untrack(|| what_if::list::panel(what_if)),
        tab @ (Tab::Find | Tab::Repair) => {
            // Each play has a new shop, so the rows of the last one must go.
            let (_, state) = play.get();
            untrack(|| damage(playback, tab == Tab::Find, state == PlayState::Ended))
        }
    });
    view! { {tabs}{panel} }.into_any()
}

/// The kinds of damage that a scene is about; none if it only shows a cost.
pub fn kinds_of(scene: &SceneSpec) -> Vec<AnomalyKind> {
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
        view! { <button type="button" aria-pressed=pressed on:click=press(move || chosen.set(kind))>{kind_name(kind)}</button> }
    };
    let options = (kinds.len() > 1).then(|| {
        let options = kinds.iter().map(option).each();
        view! { <div class="after-kinds" role="group" aria-label="Kind of wrong rows">{options}</div> }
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

/// The name of a kind on a switch.
fn kind_name(kind: AnomalyKind) -> String {
    kind.name().replace('_', " ")
}
