//! Shows the traffic slider and the buttons that inject faults.

use lab::system::{Action, GroupAction, Link, Process, Protection, TrafficPatch};
use leptos::prelude::*;
use wasm_bindgen::JsCast;

use super::state::Shop;
use super::{manual, testids, tour};
use crate::parts::widgets::Button;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, text};
use crate::words::dashboard::{brokers, triggers as words};

/// The slider's positions, in orders a second.
const RATES: [u64; 12] = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000];
/// The triggers that are always visible. The keys 1 to 7 press them.
const MAIN: [Action; 7] = [
    Action::Burst { clients: None },
    Action::Reorder {},
    Action::Duplicate {},
    Action::LoseResponse {},
    Action::Crash { target: Process::Service },
    Action::SlowConsumer {},
    Action::Cut { target: Link::Broker },
];
/// The triggers in the menu.
const MORE: [Action; 6] = [
    Action::Crash { target: Process::Relay },
    Action::Crash { target: Process::Consumer },
    Action::Cut { target: Link::Database },
    Action::Poison {},
    Action::Redrive {},
    Action::Restock { amount: None, product: None },
];
const MENU: &str = "trigger-menu";

/// Renders the tour's button, the triggers and their menu.
pub fn toolbar(shop: Shop) -> AnyView {
    let main = MAIN.into_iter().zip(1_u8..).map(|(action, key)| {
        let asked = action.clone();
        let help = move || brokers::help(&asked, &shop.broker_name());
        let title = text(move || crate::words::dashboard::with_key(help(), &key.to_string()));
        view! {
            <span class="dash-trigger" title=title>
                {trigger(shop, action)}
            </span>
        }
    });
    let more = MORE.map(|action| {
        let asked = action.clone();
        let help =
            move || obstacle(shop, &asked).unwrap_or_else(|| brokers::help(&asked, &shop.broker_name()));
        view! { <li>{trigger(shop, action)}<p>{text(help)}</p></li> }
    });
    let rebalance = Button::new("trigger-rebalance", brokers::REBALANCE)
        .enabled(shop.control_flag())
        .on_press(move || {
            shop.act(GroupAction::Rebalance {});
            close_menu();
        });
    close_menu_on_outside_press();
    view! {
        <section class="dash-toolbar" aria-label=words::TITLE>
            <div class="dash-triggers">
                {tour::button(shop)}
                {manual::button(shop)}
                {main.each()}
                <details class="dash-menu" id=MENU>
                    <summary class="button" id=testids::MORE data-testid=testids::MORE>{words::MORE}</summary>
                    <ul>
                        <li><span class="dash-action">{rebalance}</span><p>{brokers::REBALANCE_HELP}</p></li>
                        {more.each()}
                    </ul>
                </details>
            </div>
            {traffic(shop)}
        </section>
    }
    .into_any()
}

/// Presses the trigger that has this key; false if none has.
pub fn press_key(shop: Shop, key: &str) -> bool {
    let action = key.parse::<usize>().ok().and_then(|number| MAIN.get(number.checked_sub(1)?).cloned());
    action.map(|action| shop.act(untrack(|| in_force(shop, &action)))).is_some()
}

/// The action that a trigger's button sends now: while a link is cut, it restores it.
fn in_force(shop: Shop, action: &Action) -> Action {
    match *action {
        Action::Cut { target } if shop.down.with(|down| down.cut.contains(&target)) => {
            Action::Restore { target }
        }
        _ => action.clone(),
    }
}

/// Why a trigger cannot be used with the current settings.
fn obstacle(shop: Shop, action: &Action) -> Option<&'static str> {
    match action {
        Action::Crash { target: Process::Relay } if !shop.is_on(Protection::Publishing) => {
            Some(words::NEEDS_OUTBOX)
        }
        Action::Cut { target: Link::Database } if shop.is_on_sqlite() => Some(words::NEEDS_POSTGRES),
        _ => None,
    }
}

/// Renders a trigger's button.
fn trigger(shop: Shop, action: Action) -> AnyView {
    let testid = match &action {
        Action::Crash { target } => format!("trigger-crash-{}", target.name()),
        Action::Cut { target } => format!("trigger-cut-{}", target.name()),
        other => format!("trigger-{}", other.kind()),
    };
    let current = Memo::new(move |_| in_force(shop, &action));
    let button = Button::changing(&testid, text(move || current.with(words::label)))
        .enabled(flag(move || shop.can_control() && obstacle(shop, &current.get()).is_none()))
        .on_press(move || {
            shop.act(current.get_untracked());
            close_menu();
        });
    let is_restore = flag(move || current.with(|action| matches!(action, Action::Restore { .. })));
    view! { <span class="dash-action" class:is-restore=is_restore>{button}</span> }.into_any()
}

/// Closes the menu, and says whether it was open.
pub fn close_menu() -> bool {
    let Some(menu) = browser::element::<web_sys::Element>(MENU).filter(|menu| menu.has_attribute("open"))
    else {
        return false;
    };
    if menu.matches(":focus-within").unwrap_or(false) {
        browser::focus(testids::MORE);
    }
    menu.remove_attribute("open").is_ok()
}

fn close_menu_on_outside_press() {
    effect(|| {
        let handle = window_event_listener(leptos::ev::click, |event| {
            let target = event.target().and_then(|target| target.dyn_into::<web_sys::Element>().ok());
            if target.and_then(|target| target.closest(".dash-menu").ok()?).is_none() {
                close_menu();
            }
        });
        on_cleanup(move || handle.remove());
    });
}

fn traffic(shop: Shop) -> AnyView {
    // While the slider is dragged it shows its own value; the server gets the one at which it is released.
    let shown = RwSignal::new(shop.setup.with_untracked(|setup| setup.traffic.orders_per_s));
    effect(move || shown.set(shop.setup.with(|setup| setup.traffic.orders_per_s)));
    let position = move || RATES.partition_point(|rate| *rate < shown.get()).to_string();
    let rate = |event: &web_sys::Event| RATES.get(event_target_value(event).parse::<usize>().ok()?).copied();
    view! {
        <div class="dash-traffic">
            <label for=testids::TRAFFIC>{words::TRAFFIC}</label>
            <input
                type="range"
                id=testids::TRAFFIC
                data-testid=testids::TRAFFIC
                min="0"
                max=(RATES.len() - 1).to_string()
                value=untrack(position)
                prop:value=text(position)
                aria-valuetext=text(move || words::rate(shown.get()))
                disabled=flag(move || !shop.can_control())
                on:input=move |event| shown.set(rate(&event).unwrap_or_default())
                on:change=move |event| shop.set_traffic(TrafficPatch { orders_per_s: rate(&event), ..TrafficPatch::default() })
            />
            <span aria-hidden="true">{text(move || words::rate(shown.get()))}</span>
        </div>
    }
    .into_any()
}
