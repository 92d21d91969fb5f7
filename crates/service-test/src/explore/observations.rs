//! Aggregates statistics over a search's runs: stalls, SQL errors, job claims and injected faults.

use std::collections::BTreeSet;

use sql_check::ErrorCount;
use text::{clip_to, one_line};

use crate::file::{Assumption, FaultKind};
use crate::judge::takeovers::Takeovers;
use crate::report::doubt::{Doubt, Doubts, Reason, Stall};
use crate::run::Runner;
use crate::run::record::Record;
use crate::step::hash;
use crate::world::World;

/// The maximum number of distinct SQL error codes, and of distinct stalls, that are counted.
const ERRORS_MAX: usize = 20;

#[derive(Default)]
pub(super) struct Observations {
    /// Each reason for which runs stalled, with the number of such runs.
    stalls: Vec<(Doubt, usize)>,
    takeovers: Takeovers,
    postponed: Option<String>,
    errors: Vec<ErrorCount>,
    has_hidden_steps: bool,
    /// Whether any job had further effects after a commit, which suggests that it held a lease.
    has_claim: bool,
    /// Hashes of the names of the faults injected so far.
    struck: BTreeSet<u64>,
}

impl Observations {
    /// Adds a run to the statistics. Reports in `doubts` any SQL whose inner steps we cannot interleave.
    pub(super) fn add(&mut self, world: &mut World, record: &Record, doubts: &mut Doubts) {
        self.takeovers.add(record);
        if let Some(postponed) = record.postponed() {
            self.postponed.get_or_insert_with(|| postponed.subject.clone());
        }
        if let Some(stall) = record.stall() {
            let stalls = &mut self.stalls;
            match stalls.iter().position(|(known, _)| known == stall) {
                Some(known) => stalls[known].1 += 1,
                None if stalls.len() < ERRORS_MAX => stalls.push((stall.clone(), 1)),
                None => {}
            }
        }
        self.has_claim |= record.has_claim();
        let faults = record.moves().iter().filter(|choice| choice.is_fault());
        self.struck.extend(faults.map(|choice| choice.offered.shape));
        let is_atomic = world.file.assume.contains(&Assumption::AtomicRoutines);
        for (index, step) in record.steps().iter_enumerated() {
            let Some(statement) = step.statement() else { continue };
            let batch = || {
                let is_batch = record.is_batch(index);
                is_batch.then(|| "it is a whole transaction in one query string".to_owned())
            };
            if let Some(clause) = world.testbed.analysis.hides_steps(statement).or_else(batch) {
                self.has_hidden_steps = true;
                let statement = clip_to(&one_line(&statement.source), 80);
                let doubt = Reason::StepsInsideStatement { statement, clause }.at(step.line);
                // Deduplicate by line, because inlined values change the statement's text in every run.
                let is_known = |known: &Doubt| {
                    known.line == step.line && matches!(known.reason, Reason::StepsInsideStatement { .. })
                };
                if !is_atomic && !doubts.iter().any(is_known) {
                    doubts.add(doubt);
                }
            }
            let Some(error) = &statement.error else { continue };
            let errors = &mut self.errors;
            if let Some(known) = errors.iter_mut().find(|known| known.code == error.code) {
                known.count += 1;
            } else if errors.len() < ERRORS_MAX {
                let mut message = error.message.clone();
                record.secrets().mask(&mut message);
                errors.push(ErrorCount { code: error.code.clone(), message, count: 1 });
            }
        }
    }

    pub(crate) fn most_frequent_stall(&self) -> Option<&Doubt> {
        self.stalls.iter().rev().max_by_key(|(_, count)| *count).map(|(stall, _)| stall)
    }

    pub(crate) fn has_endless_retries(&self) -> bool {
        self.stalls
            .iter()
            .any(|(doubt, _)| matches!(doubt.reason, Reason::Stall { stall: Stall::EndlessRetries, .. }))
    }

    /// A description of delayed work that some run left pending at the simulated time limit.
    pub(crate) fn postponed(&self) -> Option<&str> {
        self.postponed.as_deref()
    }

    pub(super) fn errors(&self) -> &[ErrorCount] {
        &self.errors
    }

    /// Whether one statement ran several SQL steps that we cannot interleave, as a stored procedure does.
    pub(crate) fn has_hidden_steps(&self) -> bool {
        self.has_hidden_steps
    }

    pub(crate) fn has_struck(&self, fault: FaultKind) -> bool {
        self.struck.contains(&hash(fault.name()))
    }

    /// Reports the leases that a complete search left untested: jobs that seem to hold a lease which `expire`
    /// never recognized, and interrupted jobs that no worker took over.
    pub(crate) fn doubts_about_leases(&self, runner: &Runner<'_>) -> Vec<Doubt> {
        let may_expire = runner.world.file.faults.contains(&FaultKind::Expire);
        let is_blind = may_expire && !self.has_struck(FaultKind::Expire) && self.has_claim;
        let missed = is_blind.then(|| Reason::NoLeaseFound.at(runner.world.cast.line_of_system()));
        missed.into_iter().chain(self.takeovers.doubt(runner)).collect()
    }
}
