//! Keeps the runs that broke the test, and chooses the one that the report shows.

use sql_check::{Cause, SERIAL_INVARIANT};
use tokio::time::Instant;

use super::arrivals::OtherOrders;
use super::causes::CauseSearch;
use super::conflicts::missed_writes;
use crate::analysis::explain::MissedWrite;
use crate::analysis::explain::{Evidence, has_overlap};
use crate::file::Parts;
use crate::judge::Judged;
use crate::judge::verdict::Violation;
use crate::limits::waits;
use crate::run::Action;
use crate::run::record::Record;
use crate::step::ids::StepId;
use crate::step::rows::TableDifference;
use crate::world::World;

/// How many more runs the search spends looking for a race after a violation in a serial run.
const RUNS_AFTER_SERIAL_FINDING: u64 = 300;

pub(super) struct Finding {
    pub judged: Judged,
    pub violation: Violation,
    /// The number of the run that first showed the violation.
    pub run: u64,
    found: Instant,
    pub cause: Option<Cause>,
    /// A serial run in place of the baseline's, which may have more sessions or lack work after a response.
    pub own_serial: Option<Box<Record>>,
    /// The queries of the broken invariants.
    invariants: Vec<String>,
    pub other_orders: OtherOrders,
    /// The pairs of conflicting steps.
    conflicts: Vec<(StepId, StepId)>,
    missed: Vec<MissedWrite>,
}

impl Finding {
    pub(super) fn new(judged: Judged, violation: Violation, run: u64) -> Self {
        let found = Instant::now();
        Self {
            judged,
            violation,
            run,
            found,
            cause: None,
            own_serial: None,
            invariants: Vec::new(),
            other_orders: OtherOrders::Unknown,
            conflicts: Vec::new(),
            missed: Vec::new(),
        }
    }

    /// Computes the run's conflicting steps and stale reads, which are needed to explain it.
    pub(crate) fn find_conflicts(&mut self, world: &mut World) {
        self.invariants = self.judged.record.broken_of(&world.file).map(|one| one.sql.text.clone()).collect();
        self.conflicts = world.testbed.analysis.conflicts(self.judged.record.steps());
        self.missed = missed_writes(world, &self.judged.record, &self.conflicts);
    }

    pub(super) fn evidence<'a>(&'a self, serial: Option<&'a Record>) -> Evidence<'a> {
        let serial = match &self.other_orders {
            OtherOrders::OnePasses(passing) => Some(&**passing),
            _ => self.own_serial.as_deref().or(serial),
        };
        Evidence {
            invariants: &self.invariants,
            conflicts: &self.conflicts,
            missed: &self.missed,
            ..self.judged.evidence(serial)
        }
    }
}

impl Judged {
    /// Collects the data needed to explain the run, without conflict analysis.
    pub(super) fn evidence<'a>(&'a self, serial: Option<&'a Record>) -> Evidence<'a> {
        let record = &self.record;
        // The serial run is comparable only if it skipped the same requests.
        let serial = serial.filter(|serial| serial.variation().skipped == record.variation().skipped);
        let passing = serial.filter(|serial| !serial.breaks_an_invariant());
        Evidence {
            actors: record.actors(),
            steps: record.steps(),
            serial_steps: serial.map(Record::steps).unwrap_or_default(),
            ending: &self.ending,
            values: record.values(),
            differences: differences(record),
            serial_differences: passing.map(differences),
            cells: &self.cells,
            invariants: &[],
            conflicts: &[],
            missed: &[],
            meetings: &self.meetings,
            blocker: record.blocker(),
            is_serial: record.is_serial() && !record.has_swapped_own_steps() && !has_overlap(record.steps()),
            has_plain_pause: record.moves().iter().any(|choice| matches!(choice.action, Action::Pause(_))),
            output: record.output(),
            passing_output: passing.map_or(&[], Record::output),
        }
    }
}

fn differences(record: &Record) -> &[TableDifference] {
    record.ended().map_or(&[], |ended| &ended.differences)
}

#[derive(Default)]
pub(super) struct Findings {
    /// The proven finding that ends the search.
    main: Option<Finding>,
    /// A confirmed violation that needs no race and no fault. The search goes on to look for races.
    serial: Option<Finding>,
    /// The first violation that could not be confirmed.
    unconfirmed: Option<Finding>,
    /// The violation being confirmed, kept here so that an interrupted test can report it.
    pub pending: Option<Finding>,
}

impl Findings {
    /// Stores a finding. If `may_go_on`, a first serial finding does not end the search for races.
    pub(super) fn add(&mut self, finding: Finding, may_go_on: bool) {
        if !finding.violation.is_proven() {
            self.unconfirmed.get_or_insert(finding);
        } else if may_go_on && finding.judged.record.is_serial() && self.serial.is_none() {
            self.serial = Some(finding);
        } else {
            self.main = Some(finding);
        }
    }

    pub(crate) fn has_main(&self) -> bool {
        self.main.is_some()
    }

    pub(crate) fn has_unconfirmed(&self) -> bool {
        self.unconfirmed.is_some()
    }

    pub(crate) fn has_blocked_queue(&self) -> bool {
        self.main.as_ref().is_some_and(|finding| finding.judged.record.blocker().is_some())
    }

    pub(super) fn serial(&self) -> Option<&Finding> {
        self.serial.as_ref()
    }

    pub(crate) fn take_serial(&mut self) -> Option<Finding> {
        self.serial.take()
    }

    pub(super) fn confirmed(&self) -> Option<&Finding> {
        self.main.as_ref().or(self.serial())
    }

    /// The finding to report: a confirmed one if possible, otherwise an unconfirmed one.
    pub(super) fn shown(&self) -> Option<&Finding> {
        self.confirmed().or(self.pending.as_ref()).or(self.unconfirmed.as_ref())
    }

    /// The invariants that this run violates, except those already confirmed to fail in a serial run.
    pub(crate) fn newly_broken(&self, judged: &Judged) -> Vec<String> {
        let known = self.serial().map(|finding| finding.judged.ending.broken()).unwrap_or_default();
        judged.ending.broken().into_iter().filter(|name| !known.contains(name)).collect()
    }

    /// Whether the findings so far justify ending the search after `runs` runs.
    pub(crate) fn are_enough(&self, file: &Parts, runs: u64) -> bool {
        let is_last = |serial: &Finding| {
            runs >= serial.run + RUNS_AFTER_SERIAL_FINDING
                || serial.found.elapsed() > waits::AFTER_SERIAL_FINDING
                || !may_find_more(file, &serial.judged)
        };
        self.has_main() || self.serial().is_some_and(is_last)
    }

    /// Prepares root cause analysis of the confirmed violation. `None` if there is no replayable one that ends.
    pub(crate) fn cause_search(&mut self) -> Option<CauseSearch<'_>> {
        let is_whole = |record: &Record| !record.is_burst() && record.endless().is_none();
        let judged = &self.confirmed().filter(|finding| is_whole(&finding.judged.record))?.judged;
        let broken = if self.has_main() { self.newly_broken(judged) } else { judged.ending.broken() };
        Some(CauseSearch::new(self.main.as_mut().or(self.serial.as_mut())?, broken))
    }
}

/// Whether a race could break something that this serial run does not.
fn may_find_more(file: &Parts, serial: &Judged) -> bool {
    let broken = serial.ending.broken();
    let declared = file.invariants.iter().map(|invariant| invariant.name.as_str());
    let mut names = declared.chain(file.invariants.is_empty().then_some(SERIAL_INVARIANT));
    !serial.record.is_aborted() && names.any(|name| !broken.iter().any(|known| known == name))
}
