//! Suggests three things to try on a first visit, one at a time.

use leptos::prelude::*;
use model::shop::scenes::TIPS;
use model::shop::{Action, Link, Protection};

use super::stage;
use crate::dashboard::state::{Phase, Shop, storage};
use crate::dashboard::testids;
use crate::platform::browser;
use crate::platform::reactive::{effect, piece_when, text};
use crate::ui::widgets::Button;

/// Each suggestion, before and after it was tried.
const TIPS_TEXT: [(&str, &str); 3] = [
    (
        "Ship an order twice: switch the inbox off and deliver an event twice.",
        "Watch the copy pass. The button on the stage then switches the inbox on and repeats the trigger.",
    ),
    (
        "Lose an update: switch the stock protection off and send a burst of concurrent orders.",
        "Press Why? to see the SQL. Then fix it and repeat from the stage.",
    ),
    (
        "Survive an outage: switch all protections on and cut the broker.",
        "Orders go on, and their events wait in the outbox. End the outage and watch it drain.",
    ),
];

const _: () = assert!(TIPS.len() == TIPS_TEXT.len());

/// A tip's trigger, and the one protection that it switches off.
fn experiment(index: usize) -> Option<(&'static Action, Option<Protection>)> {
    let side = TIPS.get(index)?;
    Some((side.presses.first()?, Protection::ALL.iter().copied().find(|it| !side.protections.is_on(*it))))
}

/// Renders the banner with the current suggestion.
pub fn tips(shop: Shop) -> AnyView {
    let done =
        RwSignal::new(storage::get(storage::TIPS).and_then(|done| done.parse().ok()).unwrap_or(0_usize));
    let is_tried = RwSignal::new(false);
    let go_to = move |next: usize| {
        if next >= TIPS.len() {
            browser::move_keyboard_focus(testids::TRAFFIC);
        }
        is_tried.set(false);
        done.set(next);
        storage::set(storage::TIPS, &next.to_string());
    };
    // The suggestions also follow the user's own presses: the failure counts as tried, and its fix completes the step.
    let latest = Memo::new(move |_| {
        shop.results
            .recent
            .with(|results| results.last().map(|last| (last.action, last.trigger.clone(), last.protections)))
    });
    effect(move || {
        let (Some((_, trigger, used)), index) = (latest.get(), done.get_untracked()) else { return };
        let Some((action, protection)) = experiment(index) else { return };
        if shop.tour.is_running.get_untracked() {
            return;
        }
        match protection.filter(|_| action.trigger() == trigger.trigger()) {
            Some(protection) if !used.is_on(protection) => is_tried.set(true),
            Some(_) if is_tried.get_untracked() => go_to(index + 1),
            _ => {}
        }
    });
    let proceed = move || {
        let index = done.get_untracked();
        let Some((action, off)) = experiment(index) else { return };
        if is_tried.get_untracked() {
            // Leave no outage behind.
            if shop.status.down.with_untracked(|down| down.cut.contains(&Link::Broker)) {
                shop.commands.act(Action::Restore { target: Link::Broker });
            }
            return go_to(index + 1);
        }
        let all = untrack(|| shop.status.protections().all_on(shop.status.replicas()));
        shop.commands.set_protections(off.map_or(all, |off| all.without(off)).into());
        stage::reveal_stage();
        shop.commands.act(action.clone());
        is_tried.set(true);
    };
    let sentence = move || {
        TIPS_TEXT.get(done.get()).map_or("", |(before, after)| if is_tried.get() { *after } else { *before })
    };
    let label = move || match is_tried.get() {
        false => "Try it",
        true if done.get() + 1 < TIPS.len() => "Next tip",
        true => "Done",
    };
    let is_shown = move || {
        let has_shop = shop.connection.phase.get() == Phase::Starting || shop.connection.can_control();
        done.get() < TIPS.len()
            && has_shop
            && !shop.connection.is_follower
            && !shop.tour.is_running.get()
            && !shop.layout.wants_sale.get()
            && shop.status.sale.with(Option::is_none)
    };
    let banner = move || {
        view! {
            <aside class="dash-banner dash-tip" aria-label="Suggestion" data-testid=testids::TIP>
                <p aria-live="polite"><b>{text(move || tip_number(done.get() + 1))}</b>" "{text(sentence)}</p>
                {Button::changing(testids::TIP_ACTION, text(label)).enabled(shop.connection.control_flag()).on_press(proceed)}
                {Button::new(testids::TIP_DISMISS, crate::dashboard::text::DISMISS)
                    .class("button quiet-button")
                    .on_press(move || go_to(TIPS.len()))}
            </aside>
        }
    };
    piece_when(is_shown, banner).into_any()
}

/// The position of a suggestion, counted from 1.
fn tip_number(number: usize) -> String {
    format!("{number} of {}", TIPS_TEXT.len())
}
