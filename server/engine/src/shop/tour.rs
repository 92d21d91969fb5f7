//! Records the tour on shops of its own, so that the home page can play it without a running system.

use std::time::Duration;

use futures::future::try_join_all;
use lab::event::Value;
use lab::names::ORDERS;
use lab::shop::{
    Action, ActionResult, Link, OrderRequest, Settings, StepKind, TOUR, TourRecording, TourStop, Trace,
};
use tokio::time::{sleep, timeout};

use super::schema::LAST_VERSION;
use super::tracer::without_sql;
use super::{System, SystemError, Systems};
use crate::runs::{Lab, Priority};

/// A recording takes about a second on an idle machine.
const RECORDING_MAX: Duration = Duration::from_mins(1);
const LOOK_EVERY: Duration = Duration::from_millis(10);

/// Runs the tour's triggers on SQLite and the embedded broker, and returns their traces.
///
/// # Errors
/// When a shop cannot start, or does not settle in time.
pub async fn record_tour(lab: Lab) -> Result<TourRecording, SystemError> {
    let systems = Systems::new(lab);
    let recorded =
        timeout(RECORDING_MAX, try_join_all(TOUR.map(|stops| record_stops(&systems, stops)))).await;
    systems.close().await;
    let too_slow = |_| SystemError::Unavailable("The tour's shops did not settle in time.".into());
    let mut recording = TourRecording::default();
    recording.stops = recorded.map_err(too_slow)??.into_iter().flatten().collect();
    Ok(recording)
}

async fn record_stops(systems: &Systems, stops: &[TourStop]) -> Result<Vec<Vec<Trace>>, SystemError> {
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
        recorded.push(loop {
            let result = system.action_result(action).ok_or(SystemError::Stopped)?;
            let traces = traces_of(&system, &result);
            if has_ended(stop, &result, &traces) {
                break traces;
            }
            sleep(LOOK_EVERY).await;
        });
    }
    Ok(recorded)
}

fn traces_of(system: &System, result: &ActionResult) -> Vec<Trace> {
    let short = |trace: Trace| Trace::new(trace.order_id, trace.steps.into_iter().map(without_sql).collect());
    result.orders.iter().filter_map(|order| system.trace(*order)).map(short).collect()
}

/// Orders whose events wait in the outbox do not settle, so that scene ends with their last commits.
fn has_ended(stop: &TourStop, result: &ActionResult, traces: &[Trace]) -> bool {
    if stop.trigger != (Action::Cut { target: Link::Broker }) || result.settled {
        return result.settled;
    }
    let is_in_outbox = |trace: &Trace| {
        let commits = trace.steps.iter().filter(|step| step.kind == StepKind::Committed && step.in_outbox);
        commits.count() as u64 == LAST_VERSION
    };
    traces.len() > usize::from(stop.adds_order) && traces.iter().all(is_in_outbox)
}
