//! Reads the values that the drawn steps commit, and marks the one that the audit has found wrong.

use model::shop::{AnomalyKind, StepKind, TraceStep};
use model::spec::names::{ORDERS, SHIPMENTS, STOCK, VIEW};

use super::{Drawn, Topic};
use crate::dashboard::stage::picture::LAST_VERSION;
use crate::dashboard::stage::sentences::EventName;
use crate::dashboard::text::integrity::anomaly_label;
use crate::dashboard::text::many;
use crate::pictures::timeline::Level;

pub(super) fn of(drawn: &Drawn<'_>) -> Vec<Level> {
    let has_step = |is_meant: fn(&TraceStep) -> bool| drawn.steps.iter().any(|played| is_meant(played.step));
    let is_commit = |step: &TraceStep| step.kind == StepKind::Committed;
    match drawn.topic {
        Topic::Buyers if drawn.has_several_products() => Vec::new(),
        Topic::Buyers => {
            vec![count(drawn, "sold", "units", is_commit), stock(drawn, AnomalyKind::LostUpdates)]
        }
        Topic::Retry => vec![marked(
            count(drawn, ORDERS, "with this key", is_commit),
            drawn,
            &[AnomalyKind::DuplicateOrders],
        )],
        Topic::Events if has_step(|step| step.cancelled) => vec![stock(drawn, AnomalyKind::StrandedUnits)],
        Topic::Events => {
            let view = (drawn.orders.len() == 1).then(|| view(drawn));
            let shipments = has_step(|step| step.version == Some(LAST_VERSION)).then(|| shipments(drawn));
            view.into_iter().chain(shipments).collect()
        }
    }
}

/// A level that rises by one with each of these steps.
fn count(drawn: &Drawn<'_>, name: &str, column: &str, is_counted: fn(&TraceStep) -> bool) -> Level {
    let counted = drawn.steps.iter().enumerate().filter(|(_, played)| is_counted(played.step));
    let changes = counted.zip(1_u64..).map(|((index, _), total)| (index, total.to_string())).collect();
    Level { changes, ..Level::new(name.to_owned(), column.to_owned(), Some(0.to_string())) }
}

fn shipments(drawn: &Drawn<'_>) -> Level {
    let orders = format!("of {}", many(drawn.orders.len() as u64, "order", "orders"));
    let level = count(drawn, SHIPMENTS, &orders, |step| step.shipment.is_some());
    marked(level, drawn, &[AnomalyKind::DoubleShipments, AnomalyKind::LostEvents])
}

fn stock(drawn: &Drawn<'_>, kind: AnomalyKind) -> Level {
    let first_read = drawn.all.iter().find(|played| played.step.kind == StepKind::Read);
    let start = first_read.and_then(|played| played.step.stock).map(|row| row.amount.to_string());
    let mut level =
        Level::new(STOCK.to_owned(), "amount".to_owned(), Some(start.unwrap_or_else(|| "?".to_owned())));
    for (index, played) in drawn.steps.iter().enumerate() {
        if let (StepKind::Committed | StepKind::Compensated, Some(row)) =
            (played.step.kind, played.step.stock)
        {
            level.changes.push((index, row.amount.to_string()));
        }
    }
    marked(level, drawn, &[kind])
}

fn view(drawn: &Drawn<'_>) -> Level {
    let mut level = Level { heights: vec![0], ..Level::new(VIEW.to_owned(), "status".to_owned(), None) };
    for (index, played) in drawn.steps.iter().enumerate() {
        if let Some(change) = played.step.view {
            level.changes.push((index, EventName::of(played.order, played.step).status().to_owned()));
            level.heights.push(change.to.into());
        }
    }
    marked(level, drawn, &[AnomalyKind::StaleViews])
}

/// Marks a level as wrong from the first step that caused one of these kinds of wrong rows.
fn marked(mut level: Level, drawn: &Drawn<'_>, kinds: &[AnomalyKind]) -> Level {
    let mut causes = (0..drawn.steps.len()).filter_map(|index| Some((index, drawn.damage(index)?)));
    let Some((cause, kind)) = causes.find(|(_, kind)| kinds.contains(kind)) else { return level };
    let before = level.changes.partition_point(|(index, _)| *index < cause);
    if before == level.changes.len() {
        // The value is wrong because it stays as it is.
        level.changes.push((cause, level.latest().unwrap_or_default().to_owned()));
    }
    Level { anomaly: Some(anomaly_label(kind).to_owned()), first_wrong: Some(before), ..level }
}
