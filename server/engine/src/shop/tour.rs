//! Records the tour and the lessons' scenes on shops of their own, so that pages can play them without a running system.

use std::time::Duration;

use futures::future::try_join_all;
use lab::event::Value;
use lab::names::ORDERS;
use lab::shop::{
    Action, ActionResult, Link, OrderRequest, Settings, StepKind, TourRecording, TourStop, Trace, scenes,
};
use tokio::time::{sleep, timeout};

use super::schema::LAST_VERSION;
use super::tracer::without_sql;
use super::{Limits, System, SystemError, Systems};
use crate::runs::{Lab, Priority};

/// A recording takes about a second on an idle machine.
const RECORDING_MAX: Duration = Duration::from_mins(1);
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// A paused holder outlasts its lease while the first learner waits for the recording, so the lease is short.
const SCENE_LEASE_MS: u64 = 800;

/// Sends these triggers to a new shop, one after the other, and returns the result and the traces of each.
///
/// # Errors
/// When the shop cannot start, refuses a trigger, or does not settle in time.
pub async fn record_triggers(
    lab: Lab,
    settings: Settings,
    triggers: &[Action],
) -> Result<Vec<(ActionResult, Vec<Trace>)>, SystemError> {
    let systems = Systems::with_lease(lab, Limits::default(), SCENE_LEASE_MS);
    let record = async {
        let system = systems.start(settings, Priority::InTurn).await?;
        let mut recorded = Vec::new();
        for trigger in triggers {
            let action = system.trigger(trigger.clone()).await?.action;
            recorded.push(wait_for_end(&system, action, 1).await?);
        }
        Ok(recorded)
    };
    let recorded = timeout(RECORDING_MAX, record).await;
    systems.close().await;
    recorded.map_err(|_| SystemError::Unavailable("The scene's shop did not settle in time.".into()))?
}

/// Runs the tour's triggers on SQLite and the embedded broker, and returns their traces.
///
/// # Errors
/// When a shop cannot start, or does not settle in time.
pub async fn record_tour(lab: Lab) -> Result<TourRecording, SystemError> {
    let systems = Systems::new(lab);
    let recorded = timeout(
        RECORDING_MAX,
        try_join_all(scenes::TOUR.map(|scene| record_stops(&systems, TourStop::all_of(scene)))),
    )
    .await;
    systems.close().await;
    let too_slow = |_| SystemError::Unavailable("The tour's shops did not settle in time.".into());
    let mut recording = TourRecording::default();
    recording.stops = recorded.map_err(too_slow)??.into_iter().flatten().collect();
    Ok(recording)
}

async fn record_stops(systems: &Systems, stops: Vec<TourStop>) -> Result<Vec<Vec<Trace>>, SystemError> {
    let mut settings = Settings::default();
    settings.traffic.orders_per_s = Some(0);
    let system = systems.start(settings, Priority::InTurn).await?;
    let mut recorded = Vec::new();
    for stop in stops {
        system.change(stop.protections.into()).await?;
        let action = system.trigger(stop.trigger.clone()).await?.action;
        if stop.adds_order {
            // The same product, so that one stock row accounts for both orders.
            let first =
                system.table(ORDERS, None, 1).await?.rows.pop().and_then(|mut order| order.remove("product"));
            let product = if let Some(Value::Text(name)) = first { Some(name.into()) } else { None };
            system.order(OrderRequest { product, customer: None }, None).await?;
        }
        let (_, traces) = wait_for_end(&system, action, 1 + usize::from(stop.adds_order)).await?;
        recorded.push(traces);
    }
    Ok(recorded)
}

/// Waits until the scene of a trigger has ended. An outage must have held up at least `orders_min` orders.
async fn wait_for_end(
    system: &System,
    action: u64,
    orders_min: usize,
) -> Result<(ActionResult, Vec<Trace>), SystemError> {
    loop {
        let result = system.action_result(action).ok_or(SystemError::Stopped)?;
        let traces = traces_of(system, &result);
        if has_ended(&result, &traces, orders_min) {
            return Ok((result, traces));
        }
        sleep(LOOK_EVERY).await;
    }
}

fn traces_of(system: &System, result: &ActionResult) -> Vec<Trace> {
    let short = |trace: Trace| Trace::new(trace.order_id, trace.steps.into_iter().map(without_sql).collect());
    // A retry that gets a stored response takes the next id, but becomes no order.
    let replay =
        result.orders.last().filter(|_| result.counters.requests_replayed > 0).map(|order| order + 1);
    result.orders.iter().copied().chain(replay).filter_map(|order| system.trace(order)).map(short).collect()
}

/// Orders whose events wait in the outbox do not settle, so that scene ends with their last commits.
fn has_ended(result: &ActionResult, traces: &[Trace], orders_min: usize) -> bool {
    if result.trigger != (Action::Cut { target: Link::Broker }) || result.settled {
        return result.settled;
    }
    let is_in_outbox = |trace: &Trace| {
        let commits = trace.steps.iter().filter(|step| step.kind == StepKind::Committed && step.in_outbox);
        commits.count() as u64 == LAST_VERSION
    };
    traces.len() >= orders_min && traces.iter().all(is_in_outbox)
}
