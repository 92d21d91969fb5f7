//! Shows what the latest trigger did to its orders, with the protection off beside on.

mod excerpt;

use leptos::prelude::*;
use model::shop::{Action, ActionResult, AnomalyKind, Ordering, Protection, Stock};

use super::verdict;
use crate::dashboard::dialogs::why;
use crate::dashboard::stage::triggers;
use crate::dashboard::state::pair::{Pair, guards, is_fixed};
use crate::dashboard::state::{Dialogs, Shop};
use crate::dashboard::text::integrity::WHY;
use crate::dashboard::text::protections;
use crate::dashboard::text::verdicts::{self, OrdersState};
use crate::dashboard::{scene_link, testids};
use crate::platform::reactive::piece_when;
use crate::ui::result_side::{self, ResultSide};
use crate::ui::widgets::Button;

const TITLE: &str = "Result";

/// Renders the result card, once a trigger has a result.
pub fn show(shop: Shop) -> AnyView {
    let pair = Memo::new(move |_| {
        let pair = shop.results.recent.with(|results| Pair::of(results));
        if shop.playlist.is_unfinished() { pair.map(Pair::without_ending) } else { pair }
    });
    let lesson = Memo::new(move |_| pair.with(|pair| scene_link::lesson_of(&pair.as_ref()?.latest)));
    let of_latest =
        move |read: fn(&ActionResult) -> String| pair.with(|it| it.as_ref().map(|it| read(&it.latest)));
    let card = move || {
        view! {
            <section
                class="dash-card panel"
                aria-labelledby="result-title"
                data-testid=testids::RESULT
                data-action=move || of_latest(|latest| latest.action.to_string())
                data-settled=move || of_latest(|latest| (!latest.is_open()).to_string())
            >
                <div class="dash-panel-head">
                    <h2 id="result-title">{move || of_latest(triggers::title)}</h2>
                    {move || lesson.get().map(scene_link::lesson_link)}
                    {verdict::next_button(shop, move || !shop.playlist.shows_trigger() || shop.playlist.shows_repair())}
                </div>
                {move || pair.with(|it| it.as_ref().map(|it| sides(shop.dialogs, it)))}
            </section>
        }
    };
    piece_when(move || pair.with(Option::is_some), card).into_any()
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
            <h3>{side_text(result, guards(result), is_fixed)}</h3>
            <p class="quiet">"Not tried yet."</p>
        </div>
    }
    .into_any()
}

fn side(dialogs: Dialogs, result: &ActionResult, is_latest: bool) -> AnyView {
    let (guards, is_fixed) = (guards(result), is_fixed(result));
    let (outcome, verdict) = triggers::verdict(result);
    let outcome = match outcome {
        OrdersState::Broken => result_side::Outcome::Broken,
        OrdersState::Intact => result_side::Outcome::Intact,
        OrdersState::Waiting => result_side::Outcome::Waiting,
    };
    let why =
        |(id, &kind)| Button::new(testids::RESULT_WHY, WHY).on_press(move || why::open(dialogs, kind, id));
    let kind = AnomalyKind::ALL.iter().find(|kind| result.anomalies.of(**kind) > 0);
    let button = result.evidence.first().copied().zip(kind).map(why);
    let switched = guards.iter().find(|guard| result.switched.contains(guard));
    let evidence = view! {
        {switched.map(|guard| view! { <p class="quiet">{switched_text(*guard)}</p> })}
        {excerpt::excerpt(dialogs, result)}
    };
    let title = side_text(result, guards, is_fixed);
    view! {
        <ResultSide testid=side_id(is_fixed) title outcome is_latest verdict=verdict.into_any() button evidence=evidence.into_any() />
    }
    .into_any()
}

/// The heading of one side of the card.
fn side_text(result: &ActionResult, guards: &[Protection], is_fixed: bool) -> String {
    let ActionResult { trigger, protections, replicas, .. } = result;
    let state = |guard: &Protection| match guard {
        Protection::Ordering if protections.ordering == Ordering::Buffer => {
            format!("{} on", protections::BUFFER)
        }
        Protection::Stock if protections.stock == Stock::Mutex => {
            format!("{}, {}", protections::stock_name(Stock::Mutex), protections::replicas(*replicas))
        }
        Protection::Dedup
            if protections.is_on(*guard)
                && let Some(keeps_s) = result.inbox_keeps_s =>
        {
            format!("Inbox on, for copies up to {keeps_s} s late")
        }
        Protection::Stock => protections::stock_name(protections.stock).to_owned(),
        _ => {
            format!("{} {}", protections::switch_name(*guard), verdicts::position(protections.is_on(*guard)))
        }
    };
    match trigger {
        Action::Poison {} | Action::Redrive {} => {
            if is_fixed { "After the redrive" } else { "Before the redrive" }.to_owned()
        }
        _ if guards.is_empty() => TITLE.to_owned(),
        _ => guards.iter().map(state).collect::<Vec<_>>().join(" \u{b7} "),
    }
}

/// Warns that a result mixes both positions of a switch.
fn switched_text(protection: Protection) -> String {
    format!("{} was switched while this ran.", protections::switch_name(protection))
}
