//! Simulates elapsed time in a sampled run, for the rows and keys of one process or one delayed job.
//!
//! Data of other processes is not backdated, because their clocks and heartbeats keep running. Neither are
//! deduplication (inbox) rows, which would otherwise exceed their retention period.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use sql_check::Failure;

use super::Sampler;
use super::trail::{Mark, Place};
use crate::report::doubt::Reason;
use crate::run::leases::{Aging, Holder};
use crate::run::reapers::Reaper;
use crate::step::commands::LEASE_MAX;
use crate::step::edits::{Cells, Edit};
use crate::step::ids::{ColumnId, ProcessId};
use crate::step::queues::reaper_of;
use crate::step::rows::RowChange;
use crate::step::{Fault, StepBody, times};

/// The longest heartbeat lease. A later time in a finished row is taken for a job's next scheduled run.
const HEARTBEAT_MAX: Duration = Duration::from_secs(60);
/// How far a time jump overshoots the end of a job's delay.
const SLACK: Duration = Duration::from_secs(2);

fn older(mark: &Mark, by: Duration) -> Option<Edit> {
    let (table, row, columns) = mark.row.as_ref()?;
    let cell = |column: &ColumnId| {
        let is_near = |time: &times::Found| time.is_within(times::NEAR);
        Some((*column, times::shift(row[*column].as_deref()?, times::older_by(by), is_near)?))
    };
    let values: Vec<_> = columns.iter().filter_map(cell).collect();
    (!values.is_empty()).then(|| {
        Edit::Replace(Cells { table: Rc::clone(table), row: row.clone(), values, is_optional: false })
    })
}

impl Sampler<'_, '_> {
    /// Ends the leases of a process that has crashed or is paused. Returns the rows that this changed.
    pub(super) async fn end_leases(&mut self, process: ProcessId) -> Result<Vec<RowChange>, Failure> {
        let (file, writer) = (self.state.testbed.file.clone(), self.writer(process));
        self.trail.struck.push(writer);
        let mut edits = Vec::new();
        for (place, mark) in
            self.trail.marks.iter().filter(|(_, mark)| mark.writer == writer && !mark.is_receipt)
        {
            let is_schedule = !mark.is_unfinished(&self.guide.usual) && mark.deadline() > Some(HEARTBEAT_MAX);
            match (place, &mark.row, self.state.testbed.fleet.redis()) {
                (Place::Key(key), _, Some(server))
                    if server.time_to_live(key).is_some_and(|life| life <= LEASE_MAX) =>
                {
                    server.expire(std::slice::from_ref(key));
                }
                (Place::Key(key), _, Some(server)) => {
                    drop(server.age_times(key, file.horizon(), file.reach()))
                }
                (_, Some((table, row, _)), _) if let Some(reaper) = reaper_of(table) => {
                    edits.push(Edit::Free(Rc::clone(table), row.clone(), reaper));
                }
                _ => edits.extend(older(mark, file.horizon()).filter(|_| !is_schedule)),
            }
        }
        let mut changes = self.age_rows(edits, file.horizon()).await?;
        if let Some(reaper) = Reaper::of(&self.state, self.state.testbed.cast.worker_in(process)) {
            changes.extend(reaper.run(self.state.testbed).await?);
        }
        Ok(changes)
    }

    /// Makes one delayed job due now, such as a retry in backoff. Returns whether there was one.
    pub(super) async fn hasten_delayed_job(&mut self) -> Result<bool, Failure> {
        let file = self.state.testbed.file.clone();
        let is_in_reach = |mark: &Mark| mark.deadline().is_none_or(|ahead| ahead < file.horizon());
        let mut marks = self.trail.marks.iter_mut();
        let Some((place, mark)) =
            marks.find(|(_, mark)| mark.is_delayed && !mark.was_hastened && is_in_reach(mark))
        else {
            return Ok(false);
        };
        mark.was_hastened = true;
        let by = match (place, self.state.testbed.fleet.redis()) {
            (Place::Key(key), Some(server)) => {
                server.age_times(key, file.horizon(), file.reach());
                file.horizon()
            }
            _ if let Some(ahead) = mark.deadline() => ahead + SLACK,
            _ => return Ok(false),
        };
        let (edit, actor) = (older(mark, by), self.state.testbed.cast.worker_in(mark.writer.process));
        let changes = self.age_rows(edit.into_iter().collect::<Vec<_>>(), by).await?;
        self.state.add_step(actor, Fault::TimePasses(changes, by));
        Ok(true)
    }

    /// Applies backdating edits and returns the changes. Skips locked rows, as a sweeper would.
    async fn age_rows(&mut self, edits: Vec<Edit>, by: Duration) -> Result<Vec<RowChange>, Failure> {
        let changes = self.state.testbed.database.edit_each(edits).await?;
        self.leases.note_aged(Aging { by, holder: Holder::AnyStruck, is_shared: false }, &changes);
        self.trail.note_aged(&changes);
        Ok(changes)
    }

    /// Detects a backdated timestamp that leaked into a call or write, such as into an idempotency key.
    pub(super) fn older_time_used(&self) -> Option<Reason> {
        let mut aged = Vec::new();
        for step in self.state.record.steps() {
            let texts = match &step.body {
                StepBody::Fault(Fault::Expire(changes) | Fault::TimePasses(changes, _)) => {
                    aged.extend(changes.iter().flat_map(seconds_in));
                    continue;
                }
                StepBody::Call(call) => {
                    vec![&*call.target, &call.body, call.idempotency_key.as_deref().unwrap_or_default()]
                }
                StepBody::Broker(publish) => vec![&*publish.title],
                StepBody::Statement(write) if self.effective_transactions.contains(&write.transaction) => {
                    vec![&*write.sql]
                }
                _ => continue,
            };
            let in_texts = texts.into_iter().flat_map(times::find);
            let used: BTreeSet<_> = in_texts.map(|found| found.time.unix_timestamp()).collect();
            if let Some((_, column)) = aged.iter().find(|(second, _)| used.contains(second)) {
                return Some(Reason::OlderTimeUsed { column: column.clone() });
            }
        }
        None
    }
}

/// The timestamps that a row change wrote, as (Unix seconds, `table.column`).
fn seconds_in(change: &RowChange) -> Vec<(i64, String)> {
    let (table, mut all) = (&change.table, Vec::new());
    for (row, column) in
        change.new.iter().flat_map(|row| change.changed_columns().map(move |column| (row, column)))
    {
        let name = format!("{}.{}", table.name, table.columns[column].name);
        let in_cell = table.times_in(row, column);
        all.extend(in_cell.iter().map(|found| (found.time.unix_timestamp(), name.clone())));
    }
    all
}
