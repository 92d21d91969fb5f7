//! Draws a delivery by hand as a labelled timeline, with the order's view and its shipments below.

use model::shop::{StepKind, TraceStep};
use model::spec::names::{SHIPMENTS, VIEW};

use super::record::{Ending, Record, SHIPPED};
use super::sentences;
use crate::pictures::sql::{Weight, essential};
use crate::pictures::step_view::Line;
use crate::pictures::timeline::{Action, Level, MARKED, Moment, Timeline};

const HELD: &str = "No consumer has seen the order's events yet. Each delivery shows its statements here.";
const LANES: [&str; 2] = ["broker (you)", "consumer"];

const BROKER: usize = 0;
const CONSUMER: usize = 1;

/// The timeline so far. An `ending` names its anomalies.
pub fn timeline(record: &Record, ending: Option<Ending>) -> Timeline {
    let opening = Line { sentence: Some(HELD.to_owned()), number: 1.to_string(), ..Line::default() };
    let mut moments = vec![Moment::new(BROKER, Action::Other("holds\nthe events".to_owned()), opening)];
    let mut view = Level::new(VIEW.to_owned(), "status".to_owned(), None);
    let mut shipments = Level::new(SHIPMENTS.to_owned(), "rows".to_owned(), Some(0.to_string()));
    view.heights.push(0);
    // The version and the moment of each delivery so far.
    let mut deliveries: Vec<(Option<u8>, usize)> = Vec::new();
    for step in record.steps() {
        let index = moments.len();
        let copies =
            Vec::from_iter(deliveries.iter().copied().filter(|(version, _)| *version == step.version));
        let mut moment = moment(&step, index + 1, !copies.is_empty());
        if step.kind == StepKind::Delivered {
            deliveries.push((step.version, index));
        } else if !step.from_buffer {
            (moment.source, moment.is_repeat) = (copies.last().map(|(_, at)| *at), copies.len() > 1);
        }
        if let Some(change) = step.view {
            if change.from == SHIPPED && change.to < SHIPPED {
                view.first_wrong = Some(view.changes.len());
            }
            view.changes.push((index, sentences::event(change.to)));
            view.heights.push(change.to.into());
            moment.line.is_cause = change.to < change.from;
        }
        if step.shipment.is_some() {
            let count = shipments.changes.len() + 1;
            shipments.changes.push((index, count.to_string()));
            moment.line.is_cause |= count > 1;
        }
        moments.push(moment);
    }
    view.anomaly = ending.filter(|ending| ending.view != SHIPPED).map(|_| "stale view".to_owned());
    shipments.anomaly = ending.filter(|ending| ending.shipments > 1).map(|_| "duplicate".to_owned());
    shipments.first_wrong = Some(1);
    Timeline {
        level: Some(view),
        more_levels: vec![shipments],
        is_unfinished: !ending.is_some_and(Ending::is_broken),
        ..Timeline::new(LANES.map(str::to_owned).to_vec(), moments)
    }
}

fn moment(step: &TraceStep, number: usize, was_delivered: bool) -> Moment {
    let label = chip(step, was_delivered);
    let (lane, action) = match step.kind {
        StepKind::Delivered => (BROKER, Action::Message(label)),
        StepKind::Applied => (CONSUMER, Action::Other(label)),
        StepKind::Buffered => (CONSUMER, Action::Wait(label)),
        _ => (CONSUMER, Action::Failure(label)),
    };
    let line = Line {
        number: number.to_string(),
        sentence: Some(sentences::sentence(step)),
        code: statements(step, matches!(action, Action::Failure(_))),
        ..Line::default()
    };
    Moment::new(lane, action, line)
}

/// A step's statements. If its event `was_stopped`, the last guard is the one that stopped it, and is marked.
fn statements(step: &TraceStep, was_stopped: bool) -> Vec<Vec<(&'static str, String)>> {
    let all = essential(&step.sql);
    let guard = all.iter().flatten().rfind(|(weight, _)| was_stopped && *weight == Weight::Decides);
    let styled =
        |fragment: &(Weight, String)| (if Some(fragment) == guard { MARKED } else { "" }, fragment.1.clone());
    all.iter().map(|statement| statement.iter().map(styled).collect()).collect()
}

/// A step's label on the timeline. `was_delivered` says whether its event has come before.
fn chip(step: &TraceStep, was_delivered: bool) -> String {
    let version = step.version.unwrap_or_default();
    let ships = if step.shipment.is_some() { ", ships" } else { "" };
    match step.kind {
        StepKind::Delivered if was_delivered => format!("redelivers\n{}", sentences::event(version)),
        StepKind::Delivered => format!("delivers\n{}", sentences::event(version)),
        StepKind::Buffered => format!("buffers v{version},\nawaits v{}", step.missing.unwrap_or_default()),
        StepKind::DuplicateDropped => "knows ID:\nskips".to_owned(),
        StepKind::LateIgnored | StepKind::RepeatIgnored => format!("not newer:\nskips v{version}"),
        _ if step.view.is_none() => "ships\nagain".to_owned(),
        _ if step.from_buffer => format!("from buffer:\nwrites v{version}{ships}"),
        _ => format!("writes\nv{version}{ships}"),
    }
}
