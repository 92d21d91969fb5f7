//! Finds a poison row that blocks a worker's queue, such as an event that is too large for its broker.
//!
//! A *suspect* is a row that a worker kept fetching until the end of the first sampled run. Such a row may
//! just be a setting, or not yet due, so three experiments follow on the running processes:
//!
//! 1. Wait for the grace period. If the worker makes progress, it was not stuck.
//! 2. Backdate the row and exhaust its attempt counters. If the worker makes progress, it was not stuck.
//! 3. Delete the row. If the worker only now makes progress, the row was blocking the others.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use sql_check::Failure;
use text::clip;
use tokio::time::Instant;
use typed_index_collections::ti_vec;

use super::repair::pass_on;
use super::trail::is_renewal;
use crate::analysis::explain::Blocker;
use crate::limits::waits::{for_next_round, sampling};
use crate::run::record::Record;
use crate::step::edits::{Cells, Edit, condition};
use crate::step::ids::{ColumnId, StepId, TransactionId};
use crate::step::queues::is_library_table;
use crate::step::rows::{Row, TableInfo};
use crate::step::{ActorKind, Statement, Step, StepBody, TransactionEnd, hash, times};
use crate::transport::is_steady;
use crate::world::Testbed;
use crate::world::fallback::IdleClock;
use crate::world::router::Mode;

/// How many consecutive times a worker must fetch the same row for it to be suspected of blocking.
const TAKES_MIN: usize = 3;
const SUSPECTS_MAX: usize = 3;
/// How many leading rows of a fetched batch are tested as possible blockers.
const ROWS_MAX: usize = 5;
/// The value written to an attempt counter to exhaust any retry limit. It fits in a `smallint`.
const MANY_ATTEMPTS: &str = "30000";
/// The value to write to a remaining-attempts counter, so that the next failure exhausts it.
const LAST_ATTEMPT: &str = "1";
/// How often we try to update or delete a row that the worker keeps locking.
const EDIT_TRIES_MAX: usize = 40;

pub(crate) struct Suspect {
    table: Rc<TableInfo>,
    /// The rows that the worker last fetched, with only their key columns filled.
    rows: Vec<Row>,
    /// The steps that fetched `rows[0]`.
    steps: Vec<StepId>,
    /// The average idle time between two fetches of the row.
    pub interval: Duration,
}

/// The results of the experiments on a row that may block its queue.
pub(super) enum Finding {
    Blocks(Blocker),
    /// The worker eventually moved past the row.
    GivenUp(Blocker),
    /// The worker never finishes this row, but no other row was seen to wait for it.
    NeverFinished(Blocker),
}

/// Returns the table and keys of the rows that a statement fetched, if its result includes a full key.
pub(crate) fn taken_rows(testbed: &mut Testbed, statement: &Statement) -> Option<(Rc<TableInfo>, Vec<Row>)> {
    statement.rows.first()?;
    let mut used = testbed.analysis.tables_read(statement.database, &statement.source).unwrap_or_default();
    used.extend(statement.changes.iter().map(|change| change.table.oid));
    let tables = testbed.database.tables();
    let mut candidates =
        tables.all().iter().filter(|table| used.contains(&table.oid) && !is_library_table(table));
    candidates.find_map(|table| {
        // An ORM may alias a column as `table_column`.
        let place_of = |column: &ColumnId| {
            let name = &table.columns[*column].name;
            let exact = statement.columns.position(|returned| returned == name);
            exact.or_else(|| statement.columns.position(|returned| returned.ends_with(&format!("_{name}"))))
        };
        let places =
            table.key.iter().map(place_of).collect::<Option<Vec<_>>>().filter(|places| !places.is_empty())?;
        let key_of = |returned: &Row| {
            let mut row: Row = ti_vec![None; table.columns.len()];
            for (column, place) in table.key.iter().zip(&places) {
                row[*column] = returned.get(*place).cloned().flatten();
            }
            row
        };
        Some((Rc::clone(table), statement.rows.iter().take(ROWS_MAX).map(key_of).collect()))
    })
}

/// Finds rows that a worker fetched repeatedly during a sampled run. `time` is the run's idle time.
pub(crate) fn suspects(testbed: &mut Testbed, record: &Record, time: Duration) -> Vec<Suspect> {
    let mut by_statement: BTreeMap<u64, Suspect> = BTreeMap::new();
    for (index, step) in record.steps().iter_enumerated() {
        let Some(statement) =
            step.statement().filter(|_| record.actors()[step.actor].kind == ActorKind::Worker)
        else {
            continue;
        };
        let Some((table, rows)) = taken_rows(testbed, statement) else { continue };
        let name = hash((step.process, without_values(&step.body)));
        let earlier = by_statement.remove(&name).filter(|earlier| earlier.rows.first() == rows.first());
        let mut steps = earlier.map(|earlier| earlier.steps).unwrap_or_default();
        steps.push(index);
        let interval = time / u32::try_from(steps.len()).unwrap_or(u32::MAX);
        by_statement.insert(name, Suspect { table, rows, steps, interval });
    }
    let mut suspects: Vec<_> =
        by_statement.into_values().filter(|suspect| suspect.steps.len() >= TAKES_MIN).collect();
    suspects.sort_by_key(|suspect| suspect.steps[0]);
    suspects.truncate(SUSPECTS_MAX);
    suspects
}

fn without_values(body: &StepBody) -> String {
    let outline = match body {
        StepBody::Broker(step) => step.subject.clone(),
        other => other.outline(),
    };
    outline.replace(|letter: char| letter.is_ascii_digit(), "")
}

/// The distinct kinds of write and call seen, hashed by operation and by the status values written.
#[derive(Default)]
struct Effects {
    committed: BTreeSet<u64>,
    open: BTreeMap<TransactionId, BTreeSet<u64>>,
}

impl Effects {
    fn add(&mut self, body: &StepBody, queue: &TableInfo) {
        let Some(statement) = body.statement() else {
            if body.is_outgoing() {
                self.committed.insert(hash(without_values(body)));
            }
            return;
        };
        let open = self.open.entry(statement.transaction).or_default();
        for change in &statement.changes {
            let cells = change.changed_columns().filter_map(|column| change.new.as_ref()?[column].as_deref());
            let states =
                cells.filter(|cell| change.table.oid == queue.oid && is_steady(cell) && !cell.contains(' '));
            open.insert(hash((without_values(body), states.collect::<Vec<_>>())));
        }
        let ended = statement.end.and_then(|_| self.open.remove(&statement.transaction));
        self.committed
            .extend(ended.filter(|_| statement.end == Some(TransactionEnd::Committed)).into_iter().flatten());
    }
}

/// Tests on the running processes whether one suspect row blocks its queue.
struct Experiment<'a> {
    testbed: &'a mut Testbed,
    record: &'a Record,
    suspect: &'a Suspect,
    /// The kinds of write and call seen since the worker got stuck. A new kind means progress.
    effects: Effects,
    /// How much idle time to wait for progress: enough for two polls.
    window: Duration,
}

/// Tests each suspect row for blocking its queue, using the processes left running by a sampled run.
pub(crate) async fn examine(
    testbed: &mut Testbed,
    record: &Record,
    suspects: &[Suspect],
) -> Result<Option<Finding>, Failure> {
    testbed.gate().set_mode(Mode::Free);
    let mut unfinished = None;
    for suspect in suspects {
        let mut effects = Effects::default();
        for step in record.steps()[suspect.steps[1]..].iter() {
            effects.add(&step.body, &suspect.table);
        }
        let window = for_next_round(suspect.interval);
        let mut experiment = Experiment { testbed, record, suspect, effects, window };
        match experiment.run().await? {
            Some(finding @ (Finding::Blocks(_) | Finding::GivenUp(_))) => return Ok(Some(finding)),
            finding => unfinished = unfinished.or(finding),
        }
    }
    Ok(unfinished)
}

impl Experiment<'_> {
    async fn run(&mut self) -> Result<Option<Finding>, Failure> {
        let Suspect { table, rows, .. } = self.suspect;
        if self.goes_on_in_time().await? {
            return Ok(Some(Finding::GivenUp(self.blocker(&rows[0]))));
        }
        for key in rows {
            let Some(row) = self.read(&condition(table, key)).await? else { return Ok(None) };
            let values = self.exhausted_values(&row);
            let cells = Cells { table: Rc::clone(table), row, values, is_optional: false };
            if !cells.values.is_empty() && !self.edit(Edit::Overwrite(cells)).await? {
                return Ok(None);
            }
        }
        if self.does_something_new().await? {
            return Ok(Some(Finding::GivenUp(self.blocker(&rows[0]))));
        }
        let may_give_up = self.records_attempts_elsewhere();
        for key in rows.iter().filter(|_| !may_give_up) {
            let has_others = self.read(&format!("not ({})", condition(table, key))).await?.is_some();
            if !has_others || !self.edit(Edit::Delete(Rc::clone(table), key.clone())).await? {
                break;
            } else if self.does_something_new().await? {
                return Ok(Some(Finding::Blocks(self.blocker(key))));
            }
        }
        let blocker = self.blocker(&rows[0]);
        Ok(blocker.error.is_some().then_some(Finding::NeverFinished(blocker)))
    }

    /// Whether the stuck worker keeps writing to another table, where it may be counting attempts.
    fn records_attempts_elsewhere(&self) -> bool {
        let Suspect { table, steps, .. } = self.suspect;
        let process = self.record.steps()[steps[0]].process;
        let later =
            self.record.steps()[steps[steps.len() / 2]..].iter().filter(|step| step.process == process);
        let statements: Vec<_> = later.filter_map(Step::statement).collect();
        let ends = statements.iter().filter(|end| end.end == Some(TransactionEnd::Committed));
        let committed: BTreeSet<_> = ends.map(|end| end.transaction).collect();
        let writes = statements.iter().filter(|write| committed.contains(&write.transaction));
        writes
            .flat_map(|write| &write.changes)
            .any(|change| change.table.oid != table.oid && !is_renewal(change))
    }

    async fn read(&mut self, condition: &str) -> Result<Option<Row>, Failure> {
        let table = &self.suspect.table;
        let sql = format!("select * from {} where {condition} limit 1", table.sql);
        let rows = self.testbed.database.query(table.database, &sql).await?.unwrap_or_default();
        Ok(rows.into_iter().find(|row| row.len() == table.columns.len()))
    }

    /// Returns column values that make a row look old and out of retry attempts.
    fn exhausted_values(&self, row: &Row) -> Vec<(ColumnId, String)> {
        let (table, file) = (&self.suspect.table, &self.testbed.file);
        let changes =
            self.record.steps().iter().filter_map(|step| step.statement()).flat_map(|own| &own.changes);
        let number =
            |row: &Option<Row>, column: ColumnId| row.as_ref()?[column].as_ref()?.parse::<i64>().ok();
        let mut values = Vec::new();
        for (column, cell) in row.iter_enumerated().filter(|(column, _)| !table.key.contains(column)) {
            let counter =
                changes.clone().filter(|change| change.table.oid == table.oid).find_map(
                    |change| match number(&change.new, column)?.checked_sub(number(&change.old, column)?)? {
                        1 => Some(MANY_ATTEMPTS),
                        -1 => Some(LAST_ATTEMPT),
                        _ => None,
                    },
                );
            let times = cell.as_deref().filter(|_| !table.times_in(row, column).is_empty());
            let older = times.and_then(|cell| {
                times::shift(cell, times::older_by(file.horizon()), |time| time.is_within(file.reach()))
            });
            values.extend(older.or(counter.map(str::to_owned)).map(|value| (column, value)));
        }
        values
    }

    /// Applies an edit, retrying while the worker locks the row. Returns whether it succeeded.
    async fn edit(&mut self, edit: Edit) -> Result<bool, Failure> {
        for _ in 0..EDIT_TRIES_MAX {
            pass_on(self.testbed).await?;
            if self.testbed.database.edit(std::slice::from_ref(&edit)).await?.is_ok() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Waits out the grace period for the stuck worker to progress. False at once if such a wait has failed.
    async fn goes_on_in_time(&mut self) -> Result<bool, Failure> {
        let deadline = Instant::now() + self.testbed.grace.length;
        while !self.testbed.grace.has_outlasted_row && Instant::now() < deadline {
            self.testbed.wait_in_grace(sampling::LOOK, |_| false).await?;
            self.testbed.offer_pops()?;
            if self.has_new_effect() {
                return Ok(true);
            }
        }
        self.testbed.grace.has_outlasted_row = true;
        Ok(false)
    }

    async fn does_something_new(&mut self) -> Result<bool, Failure> {
        let mut clock = IdleClock::default();
        while clock.now() < self.window {
            pass_on(self.testbed).await?;
            clock.advance(self.testbed);
            if self.has_new_effect() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Consumes the worker's latest steps, and returns whether any made a new kind of write or call.
    fn has_new_effect(&mut self) -> bool {
        let (known, process) =
            (self.effects.committed.len(), self.record.steps()[self.suspect.steps[0]].process);
        for (_, body) in
            self.testbed.gate().take_unscheduled().iter().filter(|(sender, _)| *sender == process)
        {
            self.effects.add(body, &self.suspect.table);
        }
        self.effects.committed.len() > known
    }

    fn blocker(&self, key: &Row) -> Blocker {
        let Suspect { table, steps, .. } = self.suspect;
        let cell = |column: &ColumnId| {
            format!("{} {}", table.columns[*column].name, clip(key[*column].as_deref().unwrap_or("null")))
        };
        let cells = table.key.iter().map(cell).collect::<Vec<_>>().join(" and ");
        let worker = &self.record.actors()[self.record.steps()[steps[0]].actor].name;
        let output =
            self.record.output().iter().find(|output| output.process.split(", ").any(|name| name == worker));
        Blocker {
            row: format!("the row of `{}` with {cells}", table.name),
            steps: steps[..2].to_vec(),
            error: output.and_then(|output| repeated_line(&output.text)),
        }
    }
}

/// Finds a recurring error: the last log line that repeats, ignoring digits and indented stack frames.
fn repeated_line(output: &str) -> Option<String> {
    let lines: Vec<_> =
        output.lines().filter(|line| line.starts_with(|first: char| !first.is_whitespace())).collect();
    let without_digits = |line: &str| line.replace(|letter: char| letter.is_ascii_digit(), "");
    let is_repeated = |line: &&&str| {
        line.contains(char::is_alphabetic)
            && lines.iter().filter(|other| without_digits(other) == without_digits(line)).count() > 1
    };
    lines.iter().rfind(is_repeated).map(|line| (*line).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_is_the_last_line_that_repeats_without_its_time_and_its_stack() {
        let output =
            "starting\n10:01 Error: too large\n    at send\n}\n10:02 Error: too large\n    at send\n}\n";
        assert_eq!(repeated_line(output).as_deref(), Some("10:02 Error: too large"));
        assert_eq!(repeated_line("starting\nready\n"), None);
    }
}
