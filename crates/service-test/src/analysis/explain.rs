//! Explains a run that broke a test, without I/O: its possible causes, and its short report.
//!
//! - A cause names only what the steps show. Its test is a rerun, which the caller makes.
//! - Putting off almost any early read ends a race, so a rerun proves little by itself. A read is a candidate only if its
//!   result is visibly stale, and candidates are ranked by the tables and cells that are wrong.
//! - A user's text is masked before it is shortened. A cause's sentence has whole values or none, so it can be masked later.

mod arrivals;
mod attempts;
mod brokers;
mod cells;
mod clues;
mod copies;
mod damage;
mod effects;
mod faults;
mod fixes;
mod history;
mod keys;
mod lateness;
mod lines;
mod locks;
mod marks;
mod messages;
mod order;
mod outages;
mod patterns;
mod poison;
mod races;
mod reads;
mod relevance;
mod retries;
mod sagas;
mod sql;
mod stuck;
mod summary;
mod surprises;
#[cfg(test)]
mod tests;
mod transcript;

use std::cmp::Reverse;

pub(crate) use attempts::{EndOfAttempt, end_of_attempt, repeats_the_same};
pub(crate) use cells::changed_cells;
pub(crate) use fixes::FIXES;
use history::History;
pub(crate) use lateness::may_be_late;
pub(crate) use marks::Marks;
pub(crate) use order::has_overlap;
pub(crate) use outages::has_no_success_after_outage;
use patterns::Pattern;
use sql_check::{Cause, Ending, InvariantValue};
pub(crate) use stuck::Blocker;
pub(crate) use summary::summarize;
pub(crate) use transcript::crashed_service;
pub(crate) use transcript::transcript;
use typed_index_collections::TiSlice;

use crate::analysis::access::Meeting;
use crate::report::Output;
use crate::step::ids::{ActorId, StepId};
use crate::step::rows::TableDifference;
use crate::step::{Actor, Steps};

/// The most explanations proposed for one invariant violation. Each may need a rerun to confirm it.
const CANDIDATES_MAX: usize = 4;

/// Replaces the secrets in a text.
type Mask<'a> = &'a dyn Fn(&mut String);

/// The input for explaining a run that broke a test.
#[derive(Clone, Copy)]
pub(crate) struct Evidence<'a> {
    pub actors: &'a TiSlice<ActorId, Actor>,
    pub steps: &'a Steps,
    /// A serial run without faults; empty if there is none.
    pub serial_steps: &'a Steps,
    pub ending: &'a Ending,
    /// The queries of the broken invariants.
    pub invariants: &'a [String],
    pub values: &'a [InvariantValue],
    pub differences: &'a [TableDifference],
    /// The final table differences of the serial run. None if there is none, or it breaks the test too.
    pub serial_differences: Option<&'a [TableDifference]>,
    /// Sentences like "stock, id 1: allocated is 1; a serial order gives 2". Empty if there are invariants.
    pub cells: &'a [String],
    /// Pairs of steps that do not commute.
    pub conflicts: &'a [(StepId, StepId)],
    /// Pairs of a read and another actor's write that may match it, but whose commit the read did not see.
    pub missed: &'a [MissedWrite],
    pub meetings: &'a [Meeting],
    pub blocker: Option<&'a Blocker>,
    /// Whether the run had no fault, and its requests and jobs ran one after another.
    pub is_serial: bool,
    /// Whether the fault `expire` lasted until a poll's deadline, and not until a lease ended.
    pub has_plain_pause: bool,
    pub output: &'a [Output],
    /// The output of the serial run. Empty if there is none, or it breaks the test too.
    pub passing_output: &'a [Output],
}

/// A possible cause, which is confirmed if the violation disappears in the rerun that `test` describes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Candidate {
    /// The proposed cause. Secrets in its sentence are not masked yet.
    pub cause: Cause,
    pub test: CauseTest,
}

/// A read, and a write that committed too late for the read to see it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MissedWrite {
    pub read: StepId,
    pub write: StepId,
}

/// How much a cause has to do with the finding. Of two candidates, the heavier one is tested first.
type Weight = u32;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CauseTest {
    /// Hold `step` back until the step `until` has run.
    Delay {
        step: StepId,
        until: StepId,
    },
    WithoutFault,
    /// Verifies that half-done work is the cause: a rerun must pass if the crash comes before `step`.
    CrashBefore {
        step: StepId,
    },
    /// Verifies that a retry is harmless: a rerun must pass if the fault follows all work of the attempt with `step`.
    FaultAfter {
        step: StepId,
        /// The rerun counts only if its retry repeats the same operations.
        must_repeat: bool,
        /// The rerun must break no other invariant either.
        checks_all: bool,
    },
    /// Verifies a cause by reruns: one without the outage, which must pass, and if crashes are allowed, one
    /// with a crash instead, whose result must match `ends_well`. A crash skips error handling and clears
    /// memory, but keeps earlier commits.
    CrashInstead {
        ends_well: bool,
    },
    /// Verifies that message order is the cause: a rerun must pass if `step` waits for `until`, and still
    /// fail if `older` waits for `newer_end`, which keeps the wrong order but rules out a race.
    Reorder {
        step: StepId,
        until: StepId,
        older: StepId,
        newer_end: StepId,
    },
    /// No rerun is needed: the recorded steps prove the cause.
    None,
}

impl CauseTest {
    /// Whether the test moves the fault. The steps alone do not show a cause that needs such a test.
    pub(crate) fn moves_the_fault(self) -> bool {
        matches!(self, Self::CrashBefore { .. } | Self::FaultAfter { .. })
    }
}

/// The possible causes, the likeliest first.
pub(crate) fn causes(evidence: &Evidence) -> Vec<Candidate> {
    diagnoses(&History::new(evidence)).into_iter().map(|(_, candidate)| candidate).collect()
}

/// The cause of a run without a race in which a message came before the row that it needs.
pub(crate) fn early_message(evidence: &Evidence) -> Option<Cause> {
    arrivals::early_message(&History::new(evidence)).map(|(_, candidate)| candidate.cause)
}

/// The cause of a run that never ended because a consumer kept failing on one message.
pub(crate) fn poison_message(evidence: &Evidence) -> Option<Cause> {
    poison::poison_message(&History::new(evidence)).map(|(_, candidate)| candidate.cause)
}

/// The possible causes, likeliest first, each with the known mistake that it matches, if any.
fn diagnoses(history: &History) -> Vec<(Option<Pattern>, Candidate)> {
    let mut races = reads::stale_reads(history);
    let mut overwrite = messages::stale_overwrite(history);
    // Rank an overwrite after a rebalance above the duplicate handling that comes with it.
    let after_fault =
        overwrite.take_if(|(_, found)| found.test == CauseTest::WithoutFault && races.is_empty());
    races.extend(overwrite);
    races.sort_by_key(|(weight, _)| Reverse(*weight));

    let refined = |candidate: Candidate| match patterns::refine(history, &candidate) {
        Some((pattern, cause)) => (Some(pattern), Candidate { cause, ..candidate }),
        None => (None, candidate),
    };
    let named = |(pattern, candidate)| (Some(pattern), candidate);
    let reordered = |candidate| (Some(Pattern::Reordered), candidate);
    let mut key = patterns::changing_key(history).map(named);
    let mut kept_lock = keys::kept_lock(history).map(named);
    // An attempt that did damage by itself ranks above its retry.
    let first_damage = damage::of_fault(history).filter(|_| key.is_none()).unwrap_or_default();
    let mut rollback = damage::of_rollback(history);
    let mut early = arrivals::early_message(history);
    // One queue could keep the order, so whatever reordered its messages is the better cause.
    let early_in_queue = early.take_if(|(pattern, _)| *pattern == Pattern::EarlyInQueue);
    let all = (stuck::blocked_queue(history).map(named).into_iter())
        .chain(poison::poison_message(history).map(named))
        .chain(stuck::deadlock(history).map(named))
        .chain(copies::handled_twice(history).map(named))
        .chain(first_damage.into_iter().map(named))
        .chain(rollback.take_if(|(_, follows_races)| !*follows_races).map(|(found, _)| named(found)))
        .chain(outages::causes(history).into_iter().map(named))
        .chain(retries::ran_out(history).map(named))
        .chain(locks::upgrade(history).or_else(|| locks::refused_lock(history)).map(named))
        .chain(locks::aborts(history).into_iter().map(refined))
        .chain(kept_lock.take_if(|(_, found)| found.test == CauseTest::WithoutFault))
        .chain(key.take_if(|(_, found)| found.test == CauseTest::WithoutFault))
        .chain(keys::lost_lock(history).map(refined))
        .chain(after_fault.map(|(_, candidate)| refined(candidate)))
        .chain(faults::cause(history).or_else(|| damage::repeated_enqueue(history)).map(refined))
        .chain(damage::early_enqueue(history).map(named))
        .chain(keys::stale_cache(history).map(refined))
        .chain(early.map(named))
        .chain(order::came_early(history).map(reordered))
        .chain(races.into_iter().map(|(_, candidate)| refined(candidate)))
        .chain(patterns::dropped_update(history).map(named))
        .chain(locks::fatal_conflict(history).map(named))
        .chain(order::overtaken(history).map(reordered))
        .chain(messages::out_of_sequence(history).map(named))
        .chain(reads::lagging_view(history).map(named))
        .chain(early_in_queue.map(named));
    let mut found: Vec<(Option<Pattern>, Candidate)> = Vec::new();
    for (pattern, candidate) in all {
        if found.len() < CANDIDATES_MAX && found.iter().all(|(_, other)| other.test != candidate.test) {
            found.push((pattern, candidate));
        }
    }
    // No rerun can refute the following causes, so they come last.
    let last = key
        .or(kept_lock)
        .or_else(|| patterns::call_before_commit(history).map(named))
        .or_else(|| messages::duplicate(history).map(refined))
        .or(rollback.map(|(found, _)| named(found)))
        .or_else(|| sagas::missing_compensation(history).map(named))
        .or_else(|| order::delivered_out_of_order(history).map(reordered));
    let is_fault_explained = found.iter().any(|(_, candidate)| candidate.test == CauseTest::WithoutFault);
    let last = last.or_else(|| faults::fault_alone(history).filter(|_| !is_fault_explained).map(refined));
    if let Some(last) = last {
        found.truncate(CANDIDATES_MAX - 1);
        found.push(last);
    }
    for (_, candidate) in &mut found {
        surprises::reword_refused_calls(history, &mut candidate.cause);
    }
    found
}
