//! Finds the step that caused an anomaly, and the committed values that show it.
//!
//! An excerpt does not know whole tables, so each count is one of the drawn steps.

use model::journal::event::Event;
use model::shop::{AnomalyKind, COMPENSATIONS};
use model::spec::names::{CANCELLED, ORDERS, SHIPMENTS, STOCK, VIEW};

use super::steps::{Steps, Write};
use crate::dashboard::text::integrity::anomaly_label;
use crate::pictures::run_timeline::labels::{number, text};
use crate::pictures::timeline::{Action, Level};

// The two lines of each level's name.
const SOLD: [&str; 2] = ["sold", "in these steps"];
const ORDERS_PLACED: [&str; 2] = ["orders", "with one key"];
const SHIPMENTS_MADE: [&str; 2] = ["shipments", "of this order"];
const UNITS_TAKEN: [&str; 2] = ["taken", "units"];
const UNITS_RETURNED: [&str; 2] = ["returned", "units"];
const CHANGES: [&str; 2] = ["committed", "changes"];
const EVENTS_SENT: [&str; 2] = ["published", "changes"];

pub(super) struct Damage {
    /// The moment that caused the anomaly.
    pub cause: usize,
    /// The last level is the wrong one.
    pub levels: Vec<Level>,
}

/// Returns `None` if the steps do not show the anomaly, as when the earlier ones have left the server's memory.
pub(super) fn of(kind: AnomalyKind, steps: &Steps<'_>) -> Option<Damage> {
    let mut damage = match kind {
        _ if steps.has_unknown_commit => None,
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => lost_update(steps),
        AnomalyKind::DuplicateOrders => surplus(steps, ORDERS, ORDERS_PLACED),
        AnomalyKind::DoubleShipments => surplus(steps, SHIPMENTS, SHIPMENTS_MADE),
        AnomalyKind::DoubleCompensations => surplus(steps, COMPENSATIONS, UNITS_RETURNED),
        AnomalyKind::LostEvents => lost_events(steps),
        AnomalyKind::StaleViews => stale_view(steps),
        AnomalyKind::StrandedUnits => stranded_unit(steps),
    }?;
    damage.levels.last_mut()?.anomaly = Some(anomaly_label(kind).to_owned());
    Some(damage)
}

fn level([name, column]: [&str; 2], start: Option<String>) -> Level {
    Level::new(name.to_owned(), column.to_owned(), start)
}

/// A level that rises by one with each of these writes.
fn count(name: [&str; 2], writes: &[Write<'_>]) -> Level {
    let changes = writes.iter().zip(1_u64..).map(|(write, total)| (write.committed, total.to_string()));
    Level { changes: changes.collect(), ..level(name, Some(0.to_string())) }
}

/// A count that is wrong from this moment on, because it stays at 0.
fn missing(name: [&str; 2], from: usize) -> Level {
    Level { changes: vec![(from, 0.to_string())], ..count(name, &[]) }
}

fn writes<'a>(steps: &Steps<'a>, is_wanted: impl Fn(&Event) -> bool) -> Vec<Write<'a>> {
    steps.writes.iter().copied().filter(|write| is_wanted(write.event)).collect()
}

/// A table got a second row where it should have one.
fn surplus(steps: &Steps<'_>, table: &str, name: [&str; 2]) -> Option<Damage> {
    let rows = writes(steps, |event| matches!(event, Event::Stored { row, .. } if row.table == table));
    let level = Level { first_wrong: Some(1), ..count(name, &rows) };
    Some(Damage { cause: rows.get(1)?.written, levels: vec![level] })
}

fn lost_update(steps: &Steps<'_>) -> Option<Damage> {
    let [_, overwrite] = steps.writes[..] else { return None };
    let mut stock = level([STOCK, "amount"], None);
    let mut newest = None;
    for (moment, event) in steps.events.iter().enumerate() {
        let committed = steps.writes.iter().find(|write| write.committed == moment);
        // A read may reveal the writes of orders that are not drawn.
        let (version, amount) = match (event, committed.map(|write| write.event)) {
            (Event::Read { found: Some(row), .. }, _) | (_, Some(Event::Wrote { now: row, .. })) => {
                (row.version, row.amount)
            }
            (_, Some(Event::Stored { now, .. })) => (number(now, "version"), number(now, "amount")),
            _ => continue,
        };
        match newest {
            None => stock.start = Some(amount.to_string()),
            Some(newest) if version > newest => stock.changes.push((moment, amount.to_string())),
            Some(_) if committed.is_some() && newest > Some(version) => return None,
            Some(_) => continue,
        }
        newest = Some(version);
    }
    let sales = writes(steps, |event| matches!(event, Event::Wrote { .. }));
    Some(Damage { cause: overwrite.written, levels: vec![count(SOLD, &sales), stock] })
}

/// The first fault after a commit, which kept its event from the broker.
fn failed_publish(steps: &Steps<'_>, write: &Write<'_>) -> Option<usize> {
    if steps.events.iter().any(|event| matches!(event, Event::Published { .. })) {
        return None;
    }
    (write.committed..steps.moments.len()).find(|at| matches!(steps.moments[*at].action, Action::Fault(_)))
}

fn lost_events(steps: &Steps<'_>) -> Option<Damage> {
    let cause = failed_publish(steps, steps.writes.first()?)?;
    let levels = vec![count(CHANGES, &steps.writes), missing(EVENTS_SENT, cause)];
    Some(Damage { cause, levels })
}

fn stranded_unit(steps: &Steps<'_>) -> Option<Damage> {
    let [placed, cancelled] = steps.writes[..] else { return None };
    if !matches!(cancelled.event, Event::Stored { now, .. } if text(now, "status") == CANCELLED) {
        return None;
    }
    // The cancellation itself is right, so the cause is the step at which its event gets no further.
    let cause = failed_publish(steps, &cancelled).unwrap_or(steps.moments.len() - 1);
    let levels = vec![count(UNITS_TAKEN, &[placed]), missing(UNITS_RETURNED, cause)];
    Some(Damage { cause, levels })
}

fn stale_view(steps: &Steps<'_>) -> Option<Damage> {
    let mut view = level([VIEW, "status"], None);
    let mut cause = None;
    for write in &steps.writes {
        let Event::Stored { now, .. } = write.event else { continue };
        let (before, version) = (number(now, "previous_version"), number(now, "version"));
        if view.heights.is_empty() {
            view.start = (before > 0).then(|| version_text(before));
            view.heights.push(before);
        }
        if view.heights.iter().all(|earlier| *earlier <= version) {
            cause = None;
        } else if cause.is_none() {
            (cause, view.first_wrong) = (Some(write.written), Some(view.changes.len()));
        }
        view.changes.push((write.committed, text(now, "status").to_owned()));
        view.heights.push(version);
    }
    Some(Damage { cause: cause?, levels: vec![view] })
}

fn version_text(number: i64) -> String {
    format!("version {number}")
}
