//! Shows what the latest trigger did to its orders, with the protection off beside on.

mod excerpt;

use leptos::prelude::*;
use model::shop::ActionResult;

use super::verdict;
use crate::pages::dashboard::dialogs::why;
use crate::pages::dashboard::state::pair::{Pair, guards, is_fixed};
use crate::pages::dashboard::state::{Dialogs, Shop};
use crate::pages::dashboard::{scene_link, testids};
use crate::parts::result_side::{self, ResultSide};
use crate::parts::shop_stage::triggers;
use crate::parts::widgets::Button;
use crate::words::dashboard::integrity::WHY;
use crate::words::dashboard::result::{self as words, Outcome};

/// Renders the result card.
#[component]
pub fn ResultCard(
    /// The page's state.
    shop: Shop,
) -> impl IntoView {
    let pair = Memo::new(move |_| {
        let pair = shop.results.recent.with(|results| Pair::of(results));
        if shop.playlist.is_unfinished() { pair.map(Pair::without_ending) } else { pair }
    });
    let lesson = Memo::new(move |_| pair.with(|pair| scene_link::lesson_of(&pair.as_ref()?.latest)));
    let of_latest =
        move |read: fn(&ActionResult) -> String| pair.with(|it| it.as_ref().map(|it| read(&it.latest)));
    view! {
        <section
            class="dash-card panel"
            aria-labelledby="result-title"
            data-testid=testids::RESULT
            data-action=move || of_latest(|latest| latest.action.to_string())
            data-settled=move || of_latest(|latest| (!latest.is_open()).to_string())
        >
            <div class="dash-panel-head">
                <h2 id="result-title">{move || of_latest(triggers::title).unwrap_or_else(|| words::TITLE.to_owned())}</h2>
                {move || lesson.get().map(scene_link::lesson_link)}
                {verdict::next_button(shop, move || !shop.playlist.shows_trigger())}
            </div>
            {move || pair.with(|it| it.as_ref().map_or_else(invitation, |it| sides(shop.dialogs, it)))}
        </section>
    }
}

fn invitation() -> AnyView {
    view! { <p class="quiet">{words::AWAITING}" "<span class="dash-keys">{words::KEYS}</span></p> }.into_any()
}

fn sides(dialogs: Dialogs, pair: &Pair) -> AnyView {
    let Pair { latest, other } = pair;
    let is_latest_fixed = is_fixed(latest);
    let newest = side(dialogs, latest, true);
    let second = pair.has_two_sides().then(|| match other {
        Some(other) => side(dialogs, other, false),
        None => untried(&pair.untried(), !is_latest_fixed),
    });
    let (left, right) = if is_latest_fixed { (second, Some(newest)) } else { (Some(newest), second) };
    view! { <div class="dash-sides">{left}{right}</div> }.into_any()
}

const fn side_id(is_fixed: bool) -> &'static str {
    if is_fixed { testids::RESULT_ON } else { testids::RESULT_OFF }
}

fn untried(result: &ActionResult, is_fixed: bool) -> AnyView {
    view! {
        <div class="dash-side" data-testid=side_id(is_fixed) data-outcome="untried">
            <h3>{words::side(result, guards(result), is_fixed)}</h3>
            <p class="quiet">{words::UNTRIED}</p>
        </div>
    }
    .into_any()
}

fn side(dialogs: Dialogs, result: &ActionResult, is_latest: bool) -> AnyView {
    let (guards, is_fixed) = (guards(result), is_fixed(result));
    let (outcome, verdict) = triggers::verdict(result);
    let outcome = match outcome {
        Outcome::Broken => result_side::Outcome::Broken,
        Outcome::Intact => result_side::Outcome::Intact,
        Outcome::Waiting => result_side::Outcome::Waiting,
    };
    let why = |id| Button::new(testids::RESULT_WHY, WHY).on_press(move || why::open(dialogs, id)).into_any();
    let button = result.evidence.first().copied().map(why);
    let switched = guards.iter().find(|guard| result.switched.contains(guard));
    let evidence = view! {
        {switched.map(|guard| view! { <p class="quiet">{words::switched(*guard)}</p> })}
        {excerpt::excerpt(dialogs, result)}
    };
    let title = words::side(result, guards, is_fixed);
    view! {
        <ResultSide testid=side_id(is_fixed) title outcome is_latest verdict=verdict.into_any() button evidence=evidence.into_any() />
    }
    .into_any()
}
