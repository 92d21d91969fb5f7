//! Judges a finished run by its invariants, or else by the serial orders.

pub(crate) mod activity;
mod backlog;
pub(crate) mod baseline;
mod calls;
mod chance;
mod held_ids;
mod horizon;
pub(crate) mod serial;
pub(crate) mod takeovers;
pub(crate) mod untested;
pub(crate) mod verdict;
mod work;

use serial::Serial;
use sql_check::{Ending, Failure};
use text::clip;

use crate::analysis::access::Meeting;
use crate::file::failure_at;
use crate::run::record::Record;
use crate::run::{Halt, Reading, Runner};
use crate::world::World;

pub(crate) struct Judge {
    /// The comparison with serial runs, which is used only if the test file has no invariants.
    pub serial: Option<Serial>,
}

pub(crate) struct Judged {
    pub record: Record,
    pub ending: Ending,
    /// Sentences on how the final rows differ from the nearest serial order. Empty if there are invariants.
    pub cells: Vec<String>,
    /// The writes of other actors that each statement met. Empty unless the run broke the test.
    pub meetings: Vec<Meeting>,
}

impl Judge {
    pub(crate) async fn new(runner: &mut Runner<'_>) -> Result<Self, Halt> {
        check_ignored(runner.world)?;
        let has_invariants = !runner.world.file.invariants.is_empty();
        Ok(Self { serial: if has_invariants { None } else { Some(Serial::new(runner).await?) } })
    }

    /// How much final state to read after a run: the invariants, or the changed rows if there are none.
    pub(crate) fn reading(&self) -> Reading {
        if self.serial.is_some() { Reading::Changes } else { Reading::Invariants }
    }

    /// Judges a finished run. Without invariants, this may execute serial orders to compare it with.
    pub(crate) async fn judge(
        &mut self,
        runner: &mut Runner<'_>,
        mut record: Record,
    ) -> Result<Judged, Halt> {
        let (serial, cells) = match self.serial.as_mut().filter(|_| !record.is_aborted()) {
            Some(serial) => {
                serial.compare(runner, &mut record).await.map(|(orders, cells)| (Some(orders), cells))?
            }
            None => (None, Vec::new()),
        };
        let ending =
            Ending { invariants: record.invariants().to_vec(), tables: record.take_tables(), serial };
        let (analysis, is_broken) = (&mut runner.world.testbed.analysis, !ending.broken().is_empty());
        let meetings = if is_broken { analysis.meetings(record.steps()) } else { Vec::new() };
        Ok(Judged { record, ending, cells, meetings })
    }
}

impl Judged {
    /// Judges a run without comparing it to the serial orders.
    pub(crate) fn by_invariants(mut record: Record) -> Self {
        let ending =
            Ending { invariants: record.invariants().to_vec(), tables: record.take_tables(), serial: None };
        Self { record, ending, cells: Vec::new(), meetings: Vec::new() }
    }

    pub(crate) fn breaks_any(&self, names: &[String]) -> bool {
        self.ending.broken().iter().any(|name| names.contains(name))
    }
}

/// Fails if an entry of `ignore` names no table or column.
fn check_ignored(world: &World) -> Result<(), Failure> {
    let tables = world.testbed.database.tables();
    let mut known = Vec::new();
    for table in tables.all() {
        known.push(table.name.clone());
        known.extend(table.columns.iter().map(|column| format!("{}.{}", table.name, column.name)));
    }
    let Some(unknown) = world.file.ignore.iter().find(|entry| !known.contains(&entry.text)) else {
        return Ok(());
    };
    let nearest = known.iter().min_by_key(|name| strsim::damerau_levenshtein(name, &unknown.text));
    let advice = nearest.map(|name| format!("; the nearest is {name}")).unwrap_or_default();
    let cause = format!(
        "ignore names {:?}, which is no table or column after the setup{advice}",
        clip(&unknown.text)
    );
    Err(failure_at(unknown.line, cause))
}
