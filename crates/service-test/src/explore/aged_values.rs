//! Detects false violations caused by backdating timestamps to simulate time.
//!
//! Backdating is sound only for timestamps that are compared with a clock, not for those used as data, as in
//! a key or payload. So the run is repeated with a column left unchanged. If it takes the same steps, or
//! first differs in a statement that reads no clock, the column is not a deadline.

use std::collections::BTreeMap;
use std::mem::discriminant;
use std::rc::Rc;

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use crate::report::doubt::{Doubt, Reason};
use crate::run::Halt;
use crate::run::record::Record;
use crate::step::rows::{TableColumn, TableInfo};
use crate::step::times::{self, Found};
use crate::step::tokens::{names_the_clock, words};
use crate::step::{Fault, Statement, Step, StepBody, outline_of};

/// The most timestamp columns to test, one rerun each, for whether backdating them caused a violation.
const COLUMNS_MAX: usize = 8;
/// The longest value compared between two runs. Longer values may be ids that differ in every run.
const STEADY_CHARACTERS_MAX: usize = 9;

/// A statement with none of these keywords is assumed to call a function, which may read the clock.
const CLAUSES: [&str; 4] = ["where", "order", "insert", "update"];

/// How the service uses a backdated timestamp column.
#[derive(PartialEq, Eq)]
enum Use {
    AsValue,
    AsDeadline,
    /// The timestamp may be a deadline or data: a consumer compared it with a time of unknown origin.
    Unknown,
}

/// The columns that the run backdated, each with its table and the backdated values.
fn aged_columns(record: &Record) -> BTreeMap<TableColumn, (Rc<TableInfo>, Vec<Found>)> {
    let mut columns = BTreeMap::<_, (_, Vec<_>)>::new();
    for step in record.steps() {
        let StepBody::Fault(Fault::Expire(changes) | Fault::TimePasses(changes, _)) = &step.body else {
            continue;
        };
        for (change, row) in changes.iter().filter_map(|change| Some((change, change.new.as_ref()?))) {
            for column in change.changed_columns() {
                let (table, times) = (&change.table, change.table.times_in(row, column));
                if !times.is_empty() {
                    let known = columns.entry((table.id(), column));
                    let (_, all_times) = known.or_insert_with(|| (Rc::clone(table), Vec::new()));
                    all_times.extend(times);
                }
            }
        }
    }
    columns
}

fn is_work(step: &&Step) -> bool {
    !matches!(step.body, StepBody::Fault(_))
}

/// A statement's row count, error flag and short values, which omits most timestamps and random ids.
fn result_of(statement: &Statement) -> (Option<u64>, bool, Vec<&String>) {
    let cells = statement.rows.iter().flatten().flatten().filter(|cell| cell.len() <= STEADY_CHARACTERS_MAX);
    (statement.row_count, statement.error.is_some(), cells.collect())
}

/// The strings in a step that may contain a timestamp: SQL, URL, body and idempotency key.
fn texts_of(step: &Step) -> Vec<&str> {
    match &step.body {
        StepBody::Statement(statement) => vec![&statement.sql],
        StepBody::Request(http)
        | StepBody::Call(http)
        | StepBody::ServiceCall(http)
        | StepBody::Fault(Fault::LostCall(http)) => {
            vec![&http.target, &http.body, http.idempotency_key.as_deref().unwrap_or_default()]
        }
        StepBody::Broker(step) => vec![&step.title],
        _ => Vec::new(),
    }
}

fn is_among(found: &Found, all: &[Found], precision: time::Duration) -> bool {
    all.iter().any(|other| (other.time - found.time).abs() < precision)
}

/// Decides whether a timestamp column is a deadline or plain data, by comparing `record` with `control`, the
/// same run without backdating that column.
fn use_of_column(record: &Record, control: &Record) -> Use {
    let mut others = control.steps().iter().filter(is_work);
    for step in record.steps().iter().filter(is_work) {
        let is_same = |other: &&Step| {
            other.actor == step.actor && discriminant(&other.body) == discriminant(&step.body)
        };
        let Some(other) = others.next().filter(is_same) else { return Use::AsDeadline };
        match step.statement().zip(other.statement()) {
            Some((one, other)) if shape_of(one) != shape_of(other) => return Use::AsDeadline,
            Some((one, other)) if result_of(one) != result_of(other) => {
                return use_in_statement(record, step, one);
            }
            _ => {}
        }
    }
    if others.next().is_none() { Use::AsValue } else { Use::AsDeadline }
}

fn shape_of(statement: &Statement) -> String {
    outline_of(&statement.source).replace(|letter: char| letter.is_ascii_digit(), "")
}

/// Takes a backdated column for a deadline if `statement` uses the current time, and for plain data if it
/// uses only timestamps seen earlier in the run.
fn use_in_statement(record: &Record, step: &Step, statement: &Statement) -> Use {
    let before = &record.steps()[..record.first_aging().unwrap_or_default()];
    let known: Vec<_> = before.iter().flat_map(texts_of).flat_map(times::find).collect();
    let mut given = times::find(&statement.sql).filter(|time| time.is_within(times::NEAR));
    let is_consumer =
        record.steps().iter().any(|other| other.actor == step.actor && other.broker().is_some());
    if names_the_clock(&statement.source)
        || !words(&statement.source).any(|word| CLAUSES.contains(&word.as_str()))
    {
        Use::AsDeadline
    } else if given.all(|time| is_among(&time, &known, time::Duration::MILLISECOND)) {
        Use::AsValue
    } else if is_consumer {
        Use::Unknown
    } else {
        Use::AsDeadline
    }
}

/// Checks whether we caused the violation by backdating a timestamp that is data, not a deadline. If so,
/// stops backdating it and restarts the search. Returns a reason for distrust if it may be both.
pub(super) async fn check(
    evaluator: &mut RunEvaluator<'_>,
    record: &Record,
    broken: &[String],
) -> Result<Option<Doubt>, Halt> {
    let known = evaluator.runner.fixed_columns.clone();
    let result = try_fixed_columns(evaluator, record, broken).await;
    match result {
        Ok(Trial::Repaired) => {
            evaluator.forget_baseline();
            Err(Halt::Learned)
        }
        _ => {
            evaluator.runner.fixed_columns = known;
            let Trial::StillBroken { suspect } = result? else { return Ok(None) };
            Ok(suspect.map(|column| {
                Reason::OlderTimeUsed { column }.at(evaluator.runner.world.cast.line_of_system())
            }))
        }
    }
}

async fn try_fixed_columns(
    evaluator: &mut RunEvaluator<'_>,
    record: &Record,
    broken: &[String],
) -> Result<Trial, Halt> {
    let (schedule, mut suspect) = (Schedule::of(record), None);
    let outgoing = record.steps().iter().filter(|step| step.body.is_outgoing());
    let sent: Vec<_> = outgoing.flat_map(texts_of).flat_map(times::find).collect();
    for (column, (table, times)) in aged_columns(record).into_iter().take(COLUMNS_MAX) {
        evaluator.runner.fixed_columns.insert(column.clone());
        let control = evaluator.play(&schedule).await?;
        let is_repaired = !control.record.is_aborted() && !control.breaks_any(broken);
        match use_of_column(record, &control.record) {
            Use::AsValue if is_repaired => return Ok(Trial::Repaired),
            Use::AsValue => {}
            usage => {
                evaluator.runner.fixed_columns.remove(&column);
                let was_sent = times.iter().any(|time| is_among(time, &sent, time::Duration::SECOND));
                if was_sent || usage == Use::Unknown && is_repaired {
                    suspect = Some(format!("{}.{}", table.name, table.columns[column.1].name));
                }
            }
        }
    }
    Ok(Trial::StillBroken { suspect })
}

enum Trial {
    Repaired,
    StillBroken { suspect: Option<String> },
}
