//! Chooses the values that a run is about, and reads them from the committed rows after each step.

use model::journal::event::{Entry, Event, RowRef};
use model::journal::verdict::Judgement;
use model::spec::catalog::Catalog;
use model::spec::counters::{self, Counters};
use model::spec::names::{LEDGER, ORDERS, OUTBOX, PAYMENTS, RESERVATIONS, SHIPMENTS, STEPS, VIEW, WAITS};
use model::view::fold::FoldedRun;
use model::view::tables::Tables;

use super::focus::Emphasis;
use super::labels::{ROWS_MAX, Run, levels, number, text};
use super::{ChipDetails, decisive};
use crate::pictures::timeline::Level;

/// These invariants are about what was read or answered. The stored values may be right, so no level is marked.
const NOT_ABOUT_STORED_VALUES: [&str; 8] = [
    "every-request-answered",
    "no-wrong-refusal",
    "no-aborted-read",
    "no-intermediate-read",
    "no-circular-flow",
    "no-vanishing-transaction",
    "no-predicate-phantom",
    "no-read-skew",
];
const NO_CYCLE: &str = "no-anti-dependency-cycle";

/// A value that is drawn as a level.
pub(super) enum Gauge<'a> {
    /// The amount in a row of stock or money.
    Counter(&'a RowRef),
    /// The sum of a customer's accounts.
    Sum,
    /// The number of a table's rows.
    Rows(&'static str),
    /// The money in a table.
    Cents(&'static str),
    /// The number of the provider's charges.
    Charges,
    /// An order in the view.
    View(&'a RowRef),
    /// The state of the only order in a service's table.
    Service(&'static str),
    /// The unacknowledged messages of a partition.
    Backlog(usize),
    Unsent,
    Holder,
    Conflicts,
}

struct Reading {
    text: String,
    height: i64,
}

impl Reading {
    fn of(number: impl TryInto<i64>) -> Self {
        let height = number.try_into().unwrap_or(i64::MAX);
        Self { text: height.to_string(), height }
    }
}

/// Returns the levels of a picture. A change by an entry without a chip is drawn at the chip before it.
pub(super) fn levels(
    run: &Run<'_>,
    gauges: &[Gauge<'_>],
    steps: &[ChipDetails],
    catalog: Option<&Catalog>,
) -> Vec<Level> {
    let mut levels = Vec::from_iter(gauges.iter().map(|gauge| gauge.level(run)));
    // The first reading is taken before the first step, and each further one before the next.
    let ends = steps.iter().map(|step| step.entries_before).chain([run.entries.len()]);
    for (next, end) in ends.enumerate() {
        let past = &run.entries[..end];
        let tables = Tables::after(past);
        for (gauge, level) in gauges.iter().zip(&mut levels) {
            let Reading { text, height } = gauge.read(run, past, &tables);
            match next.checked_sub(1) {
                None => level.start = Some(text),
                Some(_) if level.latest() == Some(text.as_str()) => continue,
                Some(step) => level.changes.push((step, text)),
            }
            level.heights.push(height);
        }
    }
    if let Some(catalog) = catalog {
        mark_anomalies(run, steps, gauges, &mut levels, catalog);
    }
    levels
}

/// Names each broken invariant on the level that shows it. A level has room for one: the one that broke last.
fn mark_anomalies(
    run: &Run<'_>,
    steps: &[ChipDetails],
    gauges: &[Gauge<'_>],
    levels: &mut [Level],
    catalog: &Catalog,
) {
    let mut broken = run.broken();
    let is_about_reads =
        |judgement: &Judgement| NOT_ABOUT_STORED_VALUES.contains(&judgement.invariant.as_str());
    // A wrong read also closes a cycle of dependencies, which then says nothing about the stored values either.
    if broken.iter().any(|judgement| is_about_reads(judgement)) {
        broken.retain(|judgement| judgement.invariant != NO_CYCLE);
    }
    broken.retain(|judgement| !is_about_reads(judgement));
    let shown_by = |judgement: &Judgement| gauges.iter().position(|gauge| gauge.shows(&judgement.invariant));
    let fallback = broken.iter().all(|judgement| shown_by(judgement).is_none()).then_some(0);
    // Of several rows, the verdict does not say which one is wrong.
    let has_several_rows = gauges.iter().filter(|gauge| gauge.is_row()).count() > 1;
    for (index, level) in levels.iter_mut().enumerate() {
        let own = broken.iter().rev().filter(|judgement| shown_by(judgement).or(fallback) == Some(index));
        let latest = own.max_by_key(|judgement| decisive(judgement, run.entries));
        let Some(judgement) = latest.filter(|_| !(has_several_rows && gauges[index].is_row())) else {
            continue;
        };
        level.anomaly = catalog.invariant(&judgement.invariant).map(|card| card.breach.clone());
        let seq = decisive(judgement, run.entries).unwrap_or(u64::MAX);
        if let Some(cause) = steps.iter().rposition(|step| (step.entries_before as u64) < seq) {
            mark_wrong_from(level, cause);
        }
    }
}

/// A value that is wrong because it stays, as in a lost update, is repeated at the step that makes it wrong.
fn mark_wrong_from(level: &mut Level, cause: usize) {
    let first = level.changes.partition_point(|(step, _)| *step < cause);
    if first == level.changes.len() {
        let value = level.latest().unwrap_or_default().to_owned();
        level.changes.push((cause, value));
        level.heights.push(level.heights[first]);
    }
    level.first_wrong = (level.changes[first].0 == cause).then_some(first);
}

/// Chooses the values that a run is about.
pub(super) fn choose<'a>(run: &Run<'a>, emphasis: Option<Emphasis>) -> Vec<Gauge<'a>> {
    let spec = &run.header.spec;
    let few = |rows: Vec<&'a RowRef>| if rows.len() <= ROWS_MAX { rows } else { Vec::new() }.into_iter();
    let amounts = few(run.rows.clone()).map(Gauge::Counter);
    let sales = Gauge::Rows(counters::STOCK.records);
    let calls_provider =
        run.entries.iter().any(|entry| matches!(entry.event, Event::Called { to: None, .. }));
    match (emphasis, spec.scenario.as_str()) {
        (Some(Emphasis::Backlogs), _) => {
            (0..spec.setting("partitions") as usize).map(Gauge::Backlog).collect()
        }
        (Some(Emphasis::Contention), _) => vec![sales, Gauge::Conflicts],
        (Some(Emphasis::Reads), _) => Vec::new(),
        (Some(Emphasis::Holder), _) => vec![sales, Gauge::Holder],
        (Some(Emphasis::Outbox), _) => vec![Gauge::Unsent, Gauge::Rows(SHIPMENTS)],
        (_, "stock") => amounts.chain([sales]).collect(),
        (_, "checkout") if run.has_one_key => vec![Gauge::Service(RESERVATIONS), Gauge::Service(PAYMENTS)],
        (_, "order-status") => few(run.stored_rows(VIEW)).map(Gauge::View).collect(),
        (_, "payments") if calls_provider => vec![Gauge::Charges],
        (_, "payments") if run.stored_rows(PAYMENTS).is_empty() => vec![Gauge::Cents(LEDGER)],
        (_, "payments") => vec![Gauge::Cents(PAYMENTS)],
        (_, "order-placed" | "shop") => vec![Gauge::Rows(ORDERS), Gauge::Rows(SHIPMENTS)],
        _ => amounts.chain(run.has_joint_accounts.then_some(Gauge::Sum)).collect(),
    }
}

impl Gauge<'_> {
    fn is_row(&self) -> bool {
        matches!(self, Self::Counter(_) | Self::View(_))
    }

    /// Whether this value shows that an invariant broke. If no value shows any, the first is marked.
    fn shows(&self, invariant: &str) -> bool {
        match self {
            Self::Counter(_) => invariant == "no-lost-update",
            Self::View(_) => ["no-event-lost", "none-applied-twice"].contains(&invariant),
            Self::Service(RESERVATIONS) => invariant == "nothing-kept-unpaid",
            Self::Sum => invariant == "joint-limit-kept",
            Self::Rows(ORDERS) => invariant == "no-double-order",
            Self::Rows(SHIPMENTS) => true,
            Self::Rows(_) => invariant != "no-lost-update",
            Self::Service(PAYMENTS) => invariant == "nobody-charged-for-nothing",
            _ => false,
        }
    }

    fn level(&self, run: &Run<'_>) -> Level {
        let (name, column) = match self {
            Self::Counter(row) => (levels::counter(run, row), Counters::of(&row.table).amount),
            Self::Sum => ("A + B".into(), ""),
            Self::Rows(table) | Self::Service(table) => (levels::table(table).into(), ""),
            Self::Cents(table) => ((*table).into(), "cents"),
            Self::Charges => ("provider".into(), "known charges"),
            Self::View(row) => {
                (levels::view(run, row), if run.has_deltas() { STEPS } else { levels::STATUS })
            }
            Self::Backlog(partition) => (levels::partition(*partition), "backlog"),
            Self::Unsent => (OUTBOX.into(), "pending"),
            Self::Holder => ("lease".into(), "granted to"),
            Self::Conflicts => ("conflicts".into(), ""),
        };
        Level::new(name, column.to_owned(), None)
    }

    /// Reads the value after the entries of `past`, which left these tables.
    fn read(&self, run: &Run<'_>, past: &[Entry], tables: &Tables) -> Reading {
        let rows = |table: &'static str| {
            tables.rows.iter().filter(move |(row, _)| row.table == table).map(|(_, fields)| fields)
        };
        let cell =
            |row: &RowRef, column: &str| tables.rows.get(row).map_or(0, |fields| number(fields, column));
        let amount = |row: &RowRef| cell(row, Counters::of(&row.table).amount);
        match self {
            Self::Counter(row) if !tables.rows.contains_key(row) => {
                Reading { text: levels::NONE.into(), height: 0 }
            }
            Self::Counter(row) => {
                let version = run.checks_versions.then(|| cell(row, "version"));
                Reading {
                    text: levels::amount(amount(row), version, fence(run, past, row)),
                    height: amount(row),
                }
            }
            Self::Sum => Reading::of(run.rows.iter().map(|row| amount(row)).sum::<i64>()),
            Self::Rows(table) => Reading::of(rows(table).count()),
            Self::Cents(table) => {
                Reading::of(rows(table).map(|fields| number(fields, "amount")).sum::<i64>())
            }
            Self::Charges => Reading::of(FoldedRun::of(past).charges()),
            Self::View(row) => {
                Reading { text: levels::order(run, tables.rows.get(row)), height: cell(row, STEPS) }
            }
            Self::Service(table) => {
                let state = rows(table).next().map_or("", |fields| text(fields, "state"));
                let was_undone = past
                    .iter()
                    .filter_map(|entry| run.undone_by(entry))
                    .any(|undone| matches!(&undone.event, Event::Stored { row, .. } if row.table == *table));
                Reading {
                    text: levels::service(table, state, was_undone),
                    height: i64::from(state == model::spec::names::TAKEN),
                }
            }
            Self::Backlog(partition) => {
                Reading::of(tables.partitions.get(*partition).map_or(0, |it| it.open.len()))
            }
            Self::Unsent => Reading::of(rows(OUTBOX).filter(|fields| text(fields, "state") == WAITS).count()),
            Self::Holder => {
                let holder = holder(past);
                Reading { text: holder.unwrap_or("free").into(), height: i64::from(holder.is_some()) }
            }
            Self::Conflicts => {
                Reading::of(past.iter().filter(|entry| matches!(entry.event, Event::Conflict { .. })).count())
            }
        }
    }
}

/// The highest token that a row has stored.
fn fence(run: &Run<'_>, past: &[Entry], of: &RowRef) -> Option<i64> {
    let stored = |entry: &Entry| match &entry.event {
        Event::FenceRaised(raised) if raised.row == *of => Some(raised.token),
        Event::Wrote { row, .. } if row == of => run.fencing_token(entry),
        _ => None,
    };
    past.iter().filter_map(stored).max()
}

/// The actor that got the lease last, unless the lease was released since.
fn holder(past: &[Entry]) -> Option<&str> {
    for entry in past.iter().rev() {
        match &entry.event {
            Event::LeaseGranted { .. } => return entry.actor.as_deref(),
            Event::LeaseReleased(released) if released.was_held || released.freed.is_some() => return None,
            _ => {}
        }
    }
    None
}
