//! The order-status scenario: consumers build a view from the events of each order.
//!
//! One publisher sends an event for each step of each order. The broker, the network and concurrent consumers
//! can all reorder them. Runs show a view that goes back, events that are lost or applied twice, and how
//! versions and partitions help, alone and together.

mod settings;

use model::journal::event::{Message, Value};
use model::spec::names::{SOURCE_VERSION, VIEW};

use super::{About, Actor, ActorTask, Only, Role, Scenario, acting, no_rows};
use crate::Error;
use crate::backends::broker::network::ROUTE;
use crate::backends::store::{Column, Table};
use crate::context::{ACKNOWLEDGED_SETTING, ActorContext, BUFFER_TABLE, STAMP, fields, integer};
use crate::strategies::{Play, Strategy};

/// The statuses of an order, in sequence.
const STEPS: [&str; 5] = ["placed", "paid", "packed", "shipped", "delivered"];

/// Every nth order has a customer of its own. One customer places all the others.
const OTHERS_EVERY: u64 = 4;
/// The offset that a new epoch adds to versions.
const EPOCH: u64 = 1_000;
/// The countries. Their names hash to different partitions whenever there are at least two.
const COUNTRIES: [&str; 2] = ["spain", "germany"];

/// The view. The database sets `previous_version` to the version that the latest write replaced.
static VIEW_TABLE: Table = Table {
    name: VIEW,
    columns: &[
        ("status", Column::Text),
        ("version", Column::Integer),
        ("steps", Column::Integer),
        ("stamp_us", Column::Integer),
        ("previous_version", Column::Integer),
    ],
    numbered: false,
};

/// The scenario's registry entry.
pub(crate) static SCENARIO: Scenario = Scenario {
    name: "order-status",
    about,
    rows: no_rows,
    tables: &[&BUFFER_TABLE, &VIEW_TABLE],
    actors: acting::publisher_and_consumers,
    live,
    trial: &[],
};

fn about() -> About {
    About {
        lab: "messages",
        title: "Order status",
        description: "A shop publishes an event for each step of an order: placed, paid, packed, shipped, \
                delivered. Each event has a version. Consumers apply the events to the view that customers \
                see.",
        settings: settings::all(),
        invariants: vec!["final-view-correct", "view-never-goes-back", "no-event-lost", "none-applied-twice"],
        faults: &[
            ("crash", "consumer-1/receive#1"),
            ("pause", "consumer-1/apply#1"),
            ("poison", "publisher/publish#1"),
            ("lost-confirm", "publisher/publish#1"),
            ("failed-send", "publisher/publish#1"),
            ("late-message", "order-1/event#1"),
            ("double-message", "order-1/event#2"),
            ("lost-message", "order-1/event#1"),
            ("lost-ack", "order-1/event#1"),
        ],
        only: &[
            Only {
                by: Strategy::has_partitions,
                settings: &[
                    "partitions",
                    "routed_by",
                    "second_hop",
                    "wrong_key",
                    "grows_at_ms",
                    "rebalance",
                    "joins_at_ms",
                    "retry_topic",
                    "together",
                ],
            },
            Only { by: |strategy| strategy.about.by_clock, settings: &["clock_skew_ms"] },
            Only { by: |strategy| strategy.about.buffers, settings: &["buffer_span", "buffer_ms"] },
            Only { by: Strategy::may_ack_first, settings: &[ACKNOWLEDGED_SETTING] },
        ],
    }
}

fn live(ctx: ActorContext, strategy: &'static Strategy, actor: Actor) -> ActorTask {
    match (actor.role, &strategy.play) {
        (Role::Consumer(number), Play::Handle(handle)) if strategy.about.commits_offsets => {
            Box::pin(acting::consume_log(ctx, number, *handle))
        }
        (Role::Consumer(number), Play::Handle(handle)) => Box::pin(acting::consume(ctx, number, *handle)),
        (Role::Outsider(number), Play::Handle(handle)) => {
            Box::pin(acting::consume(ctx, number as u64, *handle))
        }
        (Role::Operator, _) => Box::pin(acting::redrive(ctx)),
        (Role::Forwarder, _) => Box::pin(acting::forward(ctx)),
        _ => Box::pin(publish_all(ctx, strategy)),
    }
}

/// Runs the publisher, which sends each step for every order.
async fn publish_all(mut ctx: ActorContext, strategy: &'static Strategy) -> Result<(), Error> {
    ctx.start().await?;
    if strategy.about.numbers_messages {
        ctx.number_messages();
    }
    let spec = ctx.spec();
    let (orders, steps, deltas) =
        (spec.setting("orders"), spec.setting("steps"), spec.setting("deltas") == 1);
    // Ignore parameters that the strategy does not use.
    let skew_us = if strategy.about.by_clock { spec.setting("clock_skew_ms") * 1_000 } else { 0 };
    let routed_by = if strategy.has_partitions() { spec.setting("routed_by") } else { 0 };
    let numbering = if strategy.about.fetches { 0 } else { spec.setting("numbering") };
    let in_flight_max = spec.setting("in_flight");
    let mut in_flight = acting::InFlight::default();
    for step in 1..=steps {
        for order in 1..=orders {
            // Odd-numbered events come from the machine with the fast clock.
            let ahead_us = if step % 2 == 1 { skew_us } else { 0 };
            let mut event = event(order, step, deltas, ahead_us);
            if let Some(version) = version_after_reset(step, steps, numbering) {
                event.body.insert(SOURCE_VERSION.into(), integer(version));
            }
            if let Some(route) = route(order, routed_by) {
                event.body.insert(ROUTE.into(), Value::Text(route.into()));
            }
            in_flight.publish(&mut ctx, &event, in_flight_max).await?;
        }
    }
    in_flight.flush(&mut ctx).await?;
    ctx.finish().await
}

/// Returns the version of a step after the source has reset its counter halfway.
fn version_after_reset(step: u64, steps: u64, numbering: u64) -> Option<u64> {
    let since = step.saturating_sub(steps.div_ceil(2));
    match numbering {
        1 if since > 0 => Some(since),
        2 if since > 0 => Some(EPOCH + since),
        _ => None,
    }
}

/// Returns the partition key of an order's events, if it is not the order ID.
fn route(order: u64, routed_by: u64) -> Option<String> {
    match routed_by {
        1 if order.is_multiple_of(OTHERS_EVERY) => Some(format!("customer-{}", 1 + order / OTHERS_EVERY)),
        1 => Some("customer-1".into()),
        2 => Some(COUNTRIES[usize::from(order.is_multiple_of(2))].into()),
        _ => None,
    }
}

/// Builds one step's event, as full state or as a delta. The sender's clock is `ahead_us` ahead.
fn event(order: u64, step: u64, delta: bool, ahead_us: u64) -> Message {
    let status = STEPS.get(usize::try_from(step - 1).unwrap_or_default()).copied().unwrap_or_default();
    let key = format!("order-{order}");
    let ahead_us = i64::try_from(ahead_us).unwrap_or_default();
    let mut body = fields([("status", Value::Text(status.into())), (STAMP, Value::Integer(ahead_us))]);
    if !delta {
        body.insert("steps".into(), Value::Integer(i64::try_from(step).unwrap_or_default()));
    }
    Message { id: format!("{key}.{status}").into(), key: key.into(), version: step, body }
}
