//! Finds out whether a job that comes again and again counts its tries in PostgreSQL or Redis. No I/O.
//!
//! A poller that reads such a count may give up after more jobs than a run allows, so it is not merely waiting.

use std::collections::{BTreeMap, BTreeSet};

use super::RunState;
use crate::analysis::access::Analysis;
use crate::step::ids::{ActorId, ColumnId};
use crate::step::rows::RowChange;
use crate::step::tokens::words;
use crate::step::{Statement, Step, TransactionEnd};
use crate::transport::Probe;

/// A value that has grown this often in one run is a count.
const GROWTHS_MIN: usize = 8;
/// How often `set tries = tries + 1` names its column.
const MENTIONS_IN_AN_INCREMENT: usize = 2;
const REDIS_COUNTERS: [&str; 6] = ["INCR", "INCRBY", "DECR", "DECRBY", "HINCRBY", "ZINCRBY"];

/// A committed change of a row, and the statement that made it.
#[derive(Clone, Copy)]
struct Write<'a> {
    statement: &'a Statement,
    change: &'a RowChange,
}

/// Names a count that the jobs of `worker` kept raising in this run, and that a statement or a poll may read.
pub(super) fn find(state: &mut RunState, worker: ActorId) -> Option<String> {
    let RunState { testbed, record, .. } = state;
    let own: Vec<_> = record.steps().iter().filter(|step| step.actor == worker).collect();
    let statements: Vec<_> = record.steps().iter().filter_map(Step::statement).collect();
    let writes = committed_writes(&own);
    for (write, column) in growing_columns(&writes) {
        let table = &write.change.table;
        let name = &table.columns[column].name;
        let mut polls = testbed.background().rounds.iter().flat_map(|round| &round.probes);
        let is_polled = polls.any(|Probe::Sql(poll)| words(&poll.source).any(|word| word == *name));
        if is_polled || is_column_read(&mut testbed.analysis, &statements, write, column) {
            return Some(format!("{}.{name}", table.name));
        }
    }
    for Write { change, .. } in growing_tables(&writes) {
        let mut own_statements = own.iter().filter_map(|step| step.statement());
        if own_statements.any(|statement| testbed.analysis.may_read(statement, change)) {
            return Some(format!("the rows of {}", change.table.name));
        }
    }
    growing_key(&own)
}

fn committed_writes<'a>(steps: &[&'a Step]) -> Vec<Write<'a>> {
    let statements = || steps.iter().filter_map(|step| step.statement());
    let commits = statements().filter(|statement| statement.end == Some(TransactionEnd::Committed));
    let committed: BTreeSet<_> = commits.map(|commit| commit.transaction).collect();
    statements()
        .filter(|statement| committed.contains(&statement.transaction))
        .flat_map(|statement| statement.changes.iter().map(move |change| Write { statement, change }))
        .collect()
}

/// For each column that kept getting a new number or a longer value, one of those writes. A time is no count.
fn growing_columns<'a>(writes: &[Write<'a>]) -> Vec<(Write<'a>, ColumnId)> {
    let (mut values, mut growing) = (BTreeMap::<_, BTreeSet<_>>::new(), Vec::new());
    for write in writes {
        let RowChange { table, old: Some(old), new: Some(new) } = write.change else { continue };
        for column in write.change.changed_columns() {
            let Some(value) = &new[column] else { continue };
            let is_number = value.parse::<f64>().is_ok();
            let is_longer = old[column].as_ref().is_some_and(|old| old.len() < value.len());
            let is_time = table.times_in(new, column).iter().any(|time| time.is_at_start());
            if (is_number || is_longer) && !is_time {
                let seen = values.entry((table.oid, column)).or_default();
                if seen.insert(value) && seen.len() == GROWTHS_MIN {
                    growing.push((*write, column));
                }
            }
        }
    }
    growing
}

/// Whether a statement may use the column for anything but raising it.
fn is_column_read(
    analysis: &mut Analysis,
    statements: &[&Statement],
    write: Write,
    column: ColumnId,
) -> bool {
    let name = &write.change.table.columns[column].name;
    let mut only_column = write.change.clone();
    if let (Some(old), Some(new)) = (&mut only_column.old, &write.change.new) {
        let count = old[column].take();
        old.clone_from(new);
        old[column] = count;
    }
    statements.iter().any(|statement| {
        if statement.source == write.statement.source {
            let mentions = words(&statement.source).filter(|word| word == name).count();
            mentions > MENTIONS_IN_AN_INCREMENT || statement.columns.raw.contains(name)
        } else {
            analysis.may_read(statement, &only_column)
        }
    })
}

/// For each table that kept gaining rows, the last of its inserts.
fn growing_tables<'a>(writes: &[Write<'a>]) -> Vec<Write<'a>> {
    let mut inserts = BTreeMap::<_, Vec<_>>::new();
    for write in writes {
        let of_table = inserts.entry(write.change.table.oid).or_default();
        match (&write.change.old, &write.change.new) {
            (None, Some(_)) => of_table.push(*write),
            (Some(_), None) => _ = of_table.pop(),
            _ => {}
        }
    }
    inserts.into_values().filter(|all| all.len() >= GROWTHS_MIN).filter_map(|mut all| all.pop()).collect()
}

/// Names a Redis command that kept answering with a new count.
fn growing_key(steps: &[&Step]) -> Option<String> {
    let mut replies = BTreeMap::<_, BTreeSet<_>>::new();
    for command in steps.iter().filter_map(|step| step.command()) {
        if REDIS_COUNTERS.contains(&command.name.as_str()) {
            replies.entry((&command.name, &command.keys)).or_default().insert(&command.reply);
        }
    }
    let ((name, _), _) = replies.into_iter().find(|(_, replies)| replies.len() >= GROWTHS_MIN)?;
    Some(format!("the result of {name}"))
}
