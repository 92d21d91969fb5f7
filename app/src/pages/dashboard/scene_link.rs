//! Links a lesson's scene to the dashboard, and a trigger's result back to its lesson.

use lab::shop::{Action, ActionResult, Link, Process, Settings, Stock};
use leptos::prelude::*;

use super::offer::send_or_offer;
use super::setup::{ORDERS_KEY, Request};
use super::state::{Phase, Shop};
use super::{PAGE, triggers};
use crate::pages::lessons;
use crate::platform::reactive::effect;
use crate::state::address::{self, Pairs};
use crate::state::draft::encode;
use crate::words::dashboard::integrity;

/// Names a trigger that is pressed once, when the page opens.
pub(super) const TRIGGER_KEY: &str = "trigger";

/// A scene has no background orders, so that a missing protection harms only its own.
fn without_traffic(mut pairs: Pairs) -> Pairs {
    pairs.push((ORDERS_KEY.to_owned(), "0".to_owned()));
    pairs
}

/// The settings of a scene's shop.
pub fn settings(pairs: Pairs) -> Settings {
    Request::read(&without_traffic(pairs)).setup.settings()
}

/// The address that makes a scene's settings, and presses its trigger.
pub fn address(pairs: Pairs, trigger: &Action) -> String {
    let mut pairs = without_traffic(pairs);
    pairs.push((TRIGGER_KEY.to_owned(), triggers::name(trigger)));
    [PAGE, &encode(&pairs)].concat()
}

/// Presses the trigger that the address names, once this browser's shop runs.
pub(super) fn press_named_trigger(shop: Shop) {
    let mut due = address::initial_value(TRIGGER_KEY).and_then(|name| triggers::named(&name));
    effect(move || {
        if shop.phase.get() == Phase::Live
            && shop.can_control()
            && let Some(trigger) = due.take()
        {
            untrack(|| send_or_offer(shop, trigger));
        }
    });
}

/// Renders the link to a lesson.
pub(super) fn lesson_link(name: &str) -> AnyView {
    view! { <a class="dash-lesson" href=format!("{}/{name}", lessons::PAGE) data-testid="result-lesson">{integrity::lesson(name)}</a> }.into_any()
}

/// The lesson that explains a result.
pub(super) fn lesson_of(result: &ActionResult) -> Option<&'static str> {
    Some(match result.trigger {
        Action::Burst { .. } | Action::FlashSale { .. } => match result.protections.stock {
            Stock::Optimistic => "versions",
            Stock::RowLock => "wait-your-turn",
            Stock::DistributedLock | Stock::UnfencedLock => "leases",
            Stock::SingleWriter => "in-line",
            _ => "lost-update",
        },
        Action::PauseHolder {} => "leases",
        Action::DeclinePayment {} => "undo",
        Action::Reorder {} | Action::Hold {} | Action::Release {} => "out-of-order",
        Action::HotKey {} | Action::SlowConsumer {} => "in-line",
        Action::Poison {} | Action::Redrive {} => "dead-letters",
        Action::AddPartition {} => "kafka",
        Action::Duplicate {} | Action::Crash { target: Process::Consumer } => "once-more",
        Action::LoseResponse {} => "another-service",
        Action::Rebalance {} => "ack-timeout",
        Action::Crash { target: Process::Service } => "two-systems",
        Action::Crash { target: Process::Relay }
        | Action::Cut { target: Link::Broker }
        | Action::Restore { target: Link::Broker } => "relay",
        _ => return None,
    })
}
