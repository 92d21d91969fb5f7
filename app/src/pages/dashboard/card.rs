//! Shows what the latest trigger did to its orders, with the protection off beside on.

mod comparison;
mod excerpt;

use lab::system::{ActionResult, ManualAction, Protections};
use leptos::prelude::*;

use self::comparison::{Comparison, Step, guards, is_fixed};
use super::state::Shop;
use super::{testids, why};
use crate::parts::result_side::{self, ResultSide};
use crate::parts::widgets::Button;
use crate::platform::reactive::{Each, text};
use crate::words::dashboard::integrity::WHY;
use crate::words::dashboard::result::{self as words, Outcome};
use crate::words::dashboard::stage;

/// The key that presses the card's button.
pub const KEY: &str = "f";

/// Renders the result card.
#[component]
pub fn ResultCard(
    /// The page's state.
    shop: Shop,
) -> impl IntoView {
    let comparison = Memo::new(move |_| {
        let comparison = shop.results.with(|results| Comparison::of(results));
        if shop.scenes.is_unfinished() { comparison.map(Comparison::without_ending) } else { comparison }
    });
    let of_latest =
        move |read: fn(&ActionResult) -> String| comparison.with(|it| it.as_ref().map(|it| read(&it.latest)));
    let label =
        text(move || comparison.with(|it| it.as_ref().map(|it| step_label(shop, it)).unwrap_or_default()));
    view! {
        <section
            class="dash-card panel"
            aria-labelledby="result-title"
            data-testid=testids::RESULT
            data-action=move || of_latest(|latest| latest.action.to_string())
            data-settled=move || of_latest(|latest| (!latest.is_open()).to_string())
        >
            <div class="dash-panel-head">
                <h2 id="result-title">{move || of_latest(words::title).unwrap_or_else(|| words::TITLE.to_owned())}</h2>
                <Show when=move || comparison.with(Option::is_some)>
                    {Button::changing(testids::RESULT_NEXT, label.clone())
                        .primary()
                        .enabled(shop.control_flag())
                        .on_press(move || take_step(shop))}
                </Show>
            </div>
            {move || comparison.with(|it| it.as_ref().map_or_else(invitation, |it| sides(shop, it)))}
        </section>
    }
}

/// Takes the step that the card offers.
pub fn take_step(shop: Shop) {
    let Some(comparison) = shop.results.with_untracked(|results| Comparison::of(results)) else { return };
    match comparison.next_step() {
        Step::Send(trigger) => shop.act(trigger),
        Step::Release => shop.act(ManualAction::Release {}),
        Step::Switch(protections, is_on) => {
            // One that is on stays as it is: the stock has several protections.
            let moved = protections.into_iter().filter(|it| untrack(|| shop.is_on(*it)) != is_on);
            shop.switch_all(moved, if is_on { Protections::ON } else { Protections::OFF });
            shop.act(comparison.latest.sent);
        }
    }
}

fn step_label(shop: Shop, comparison: &Comparison) -> String {
    match comparison.next_step() {
        Step::Send(trigger) => words::send(&trigger).to_owned(),
        Step::Release => stage::RELEASE.to_owned(),
        Step::Switch(protections, is_on) => {
            let is_switched = protections.iter().all(|it| shop.is_on(*it) == is_on);
            words::switch_and_repeat(&protections, is_on, is_switched)
        }
    }
}

fn invitation() -> AnyView {
    let experiment = |(trigger, without, with): (&'static str, &'static str, &'static str)| {
        view! { <li><b>{trigger}</b><p data-outcome="broken">{without}</p><p data-outcome="intact">{with}</p></li> }
    };
    view! {
        <p class="quiet">{words::AWAITING}" "<span class="dash-keys">{words::KEYS}</span></p>
        <ul class="dash-experiments">{words::EXPERIMENTS.map(experiment).each()}</ul>
    }
    .into_any()
}

fn sides(shop: Shop, comparison: &Comparison) -> AnyView {
    let Comparison { latest, other } = comparison;
    let is_latest_fixed = is_fixed(latest);
    let newest = side(shop, latest, true);
    let second = comparison.has_two_sides().then(|| match other {
        Some(other) => side(shop, other, false),
        None => untried(latest, !is_latest_fixed),
    });
    let (left, right) = if is_latest_fixed { (second, Some(newest)) } else { (Some(newest), second) };
    view! { <div class="dash-sides">{left}{right}</div> }.into_any()
}

const fn side_id(is_fixed: bool) -> &'static str {
    if is_fixed { testids::RESULT_ON } else { testids::RESULT_OFF }
}

fn untried(latest: &ActionResult, is_fixed: bool) -> AnyView {
    let protections = if is_fixed { Protections::ON } else { Protections::OFF };
    view! {
        <div class="dash-side" data-testid=side_id(is_fixed) data-outcome="untried">
            <h3>{words::side(&latest.trigger, guards(latest), protections, is_fixed)}</h3>
            <p class="quiet">{words::UNTRIED}</p>
        </div>
    }
    .into_any()
}

fn side(shop: Shop, result: &ActionResult, is_latest: bool) -> AnyView {
    let (guards, is_fixed) = (guards(result), is_fixed(result));
    let (outcome, verdict) = words::verdict(result);
    let outcome = match outcome {
        Outcome::Broken => result_side::Outcome::Broken,
        Outcome::Intact => result_side::Outcome::Intact,
        Outcome::Waiting => result_side::Outcome::Waiting,
    };
    let why = |id| Button::new(testids::RESULT_WHY, WHY).on_press(move || why::open(shop, id)).into_any();
    let button = result.evidence.first().copied().map(why);
    let switched = guards.iter().find(|guard| result.switched.contains(guard));
    let evidence = view! {
        {switched.map(|guard| view! { <p class="quiet">{words::switched(*guard)}</p> })}
        {excerpt::excerpt(shop, result)}
    };
    let title = words::side(&result.trigger, guards, result.protections, is_fixed);
    view! {
        <ResultSide testid=side_id(is_fixed) title outcome is_latest verdict=verdict.into_any() button evidence=evidence.into_any() />
    }
    .into_any()
}
