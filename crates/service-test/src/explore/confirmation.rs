//! Confirms a violation: it must reproduce, persist, and not be caused by the tester itself.
//!
//! Duplicates and lost updates get a short wait for timers. Other violations get the full grace period.

use std::time::Duration;

use sql_check::InvariantResult;

use super::aged_values;
use super::breakers;
use super::evaluator::RunEvaluator;
use super::evidence::excuses;
use super::findings::Finding;
use super::listeners::activate_listeners;
use super::schedule::Schedule;
use crate::analysis::explain;
use crate::file::FaultKind;
use crate::judge::Judged;
use crate::judge::verdict::{Ending, Violation};
use crate::limits::waits;
use crate::report::doubt::{Doubt, Doubts, Reason};
use crate::report::{EXIT_INVARIANT, STATUS_INVARIANT, STUCK_INVARIANT};
use crate::run::record::Record;
use crate::run::{Halt, Reading};

/// The maximum number of replays made to reproduce a violation.
const REPLAYS_MAX: usize = 4;

pub(super) struct Confirmation<'f> {
    seen: &'f mut Finding,
    /// The violated invariants. A replay reproduces the finding if it breaks any of them.
    broken: Vec<String>,
}

impl<'f> Confirmation<'f> {
    pub(super) fn new(evaluator: &RunEvaluator<'_>, seen: &'f mut Finding, broken: Vec<String>) -> Self {
        seen.violation = violation_of(evaluator, &seen.judged.record, &broken);
        // Once late repairs have used a third of the grace period, assume that this work is late too.
        let late_work =
            evaluator.runner.timing.rests.late_work_beyond(evaluator.world().testbed.grace.length / 3);
        let would_wait =
            || may_be_late(evaluator, &seen.judged, &broken) || breakers::keeps_refusing(&seen.judged.record);
        seen.violation.excuses.extend(late_work.filter(|_| would_wait()));
        Self { seen, broken }
    }

    pub(crate) fn first_run(&self) -> &Judged {
        &self.seen.judged
    }

    pub(crate) fn has_excuse(&self) -> bool {
        self.seen.violation.doubts().next().is_some()
    }

    /// Checks whether our backdating of timestamps caused the violation. Restarts the search if it did, and
    /// marks the violation as inconclusive if it may have.
    pub(crate) async fn check_aged_values(&mut self, evaluator: &mut RunEvaluator<'_>) -> Result<(), Halt> {
        let excuse = aged_values::check(evaluator, &self.seen.judged.record, &self.broken).await?;
        self.seen.violation.excuses.extend(excuse);
        Ok(())
    }

    /// Whether replaying is worthwhile: nothing suggests a false positive, except perhaps that the proxy
    /// faked an empty reply to a poll, which a replay may avoid.
    pub(crate) fn may_succeed(&self) -> bool {
        self.seen.violation.doubts().all(|doubt| doubt.reason == Reason::MadeUpReply)
    }

    /// Replays the failing run until the violation is confirmed, and keeps that replay as the finding.
    /// Reasons for an inconclusive verdict go into `doubts` at once, so that they survive a cancellation.
    pub(super) async fn replay(
        self,
        evaluator: &mut RunEvaluator<'_>,
        doubts: &mut Doubts,
    ) -> Result<(), Halt> {
        let Self { seen, broken } = self;
        if let Some(excuse) = breakers::check(evaluator, &seen.judged.record, &broken).await? {
            seen.violation.excuses.add(excuse);
            return Ok(());
        }
        // The circuit breaker check above has already waited a grace period for rejected work.
        let has_waited =
            breakers::keeps_refusing(&seen.judged.record) && !seen.judged.record.has_work_in_sight();
        let is_late = !has_waited && may_be_late(evaluator, &seen.judged, &broken);
        prefer_fresh_processes(evaluator);
        let (schedule, mut excused) = (Schedule::of(&seen.judged.record), None);
        for _ in 0..REPLAYS_MAX {
            evaluator.warm_up().await?;
            let (mut record, _) =
                schedule.play_with_rebalances(&mut evaluator.runner, Reading::Tables).await?;
            if evaluator.runner.timing.has_seen_late_work() && !record.is_aborted() {
                // Some of this replay's steps may have come from the timers of earlier runs.
                evaluator.runner.await_leftover_timers().await?;
                prefer_fresh_processes(evaluator);
                evaluator.warm_up().await?;
                (record, _) = schedule.play_with_rebalances(&mut evaluator.runner, Reading::Tables).await?;
            }
            // Without invariants, judging makes other runs, so wait for repairs before the result is known.
            let may_be_broken = record.breaks_an_invariant() || evaluator.serial_orders().is_some();
            let violation = rest(evaluator, &record, &broken, is_late && may_be_broken).await?;
            let again = evaluator.judge(record).await?;
            doubts.extend(again.record.doubts().to_vec());
            if again.breaks_any(&broken) && (violation.is_proven() || violation.waited.is_some()) {
                let waited =
                    violation.waited.or(has_waited.then_some(evaluator.world().testbed.grace.length));
                *seen = Finding::new(again, Violation { waited, ..violation }, seen.run);
                return Ok(());
            } else if again.breaks_any(&broken) {
                excused = Some(Finding::new(again, violation, seen.run));
            } else {
                // The replay used real rebalances, so a rebalance listener may have prevented the violation.
                activate_listeners(
                    &mut evaluator.runner,
                    seen.judged.record.silent_takeovers().keys().copied(),
                )?;
            }
        }
        if let Some(excused) = excused {
            *seen = excused;
        } else {
            let has_invariants = seen.judged.ending.serial.is_none();
            let reason = Reason::NotReproduced { invariants: broken, has_invariants };
            doubts.add(reason.at(evaluator.world().cast.line_of_system()));
        }
        Ok(())
    }
}

/// Asks for a replay on fresh processes if state may carry over between runs: Kafka offsets, cached id blocks or
/// circuit breakers. The restart is only a preference, since it would erase in-memory setup state.
fn prefer_fresh_processes(evaluator: &mut RunEvaluator<'_>) {
    let world = &mut *evaluator.runner.world;
    let may_remember = world.file.services.len() > 1 || world.file.faults.contains(&FaultKind::Outage);
    if world.testbed.brokers.has_kafka() || world.has_id_blocks() || may_remember {
        world.prefer_restart();
    }
}

/// Whether this is a built-in invariant that later work cannot repair: a 5xx, an exit or being stuck.
fn is_final(name: &str) -> bool {
    [STATUS_INVARIANT, EXIT_INVARIANT, STUCK_INVARIANT].contains(&name)
}

/// Creates the unconfirmed violation for a run that has just broken these invariants.
fn violation_of(evaluator: &RunEvaluator<'_>, record: &Record, broken: &[String]) -> Violation {
    let ending = if broken.iter().any(|name| is_final(name)) { Ending::Final } else { Ending::InMotion };
    Violation { is_repeatable: false, ending, excuses: excuses(evaluator, record), waited: None }
}

/// Whether later work could still make these invariants true.
pub(crate) fn may_be_late(evaluator: &RunEvaluator<'_>, judged: &Judged, broken: &[String]) -> bool {
    let is_broken = |result: &InvariantResult| !result.holds() && broken.contains(&result.name);
    let serial = evaluator.serial_run().filter(|serial| !serial.invariants().iter().any(is_broken));
    !broken.iter().any(|name| is_final(name))
        && judged.record.endless().is_none()
        && (judged.record.has_unfinished_row() || explain::may_be_late(&judged.evidence(serial)))
}

/// Gives background work time to repair a run that has just failed, and returns the resulting violation.
pub(crate) async fn bring_to_rest(
    evaluator: &mut RunEvaluator<'_>,
    judged: &Judged,
    broken: &[String],
) -> Result<Violation, Halt> {
    rest(evaluator, &judged.record, broken, may_be_late(evaluator, judged, broken)).await
}

async fn rest(
    evaluator: &mut RunEvaluator<'_>,
    record: &Record,
    broken: &[String],
    may_be_late: bool,
) -> Result<Violation, Halt> {
    let gets_grace = may_be_late && !record.is_aborted() && excuses(evaluator, record).is_empty();
    let missed_work = if record.endless().is_some() {
        None
    } else if gets_grace {
        evaluator.runner.await_late_work(record, broken).await?
    } else {
        evaluator.runner.rest(record, look_for_timers(evaluator, record, broken)).await?
    };
    evaluator.runner.world.testbed.fleet.check_connections()?;
    let waited = gets_grace.then_some(evaluator.world().testbed.grace.length);
    Ok(Violation { waited, ..rested_violation(evaluator, record, broken, missed_work) })
}

/// Describes a violation that persisted after a wait for background work. `missed_work` names work that might
/// still repair it, which makes it inconclusive.
pub(crate) fn rested_violation(
    evaluator: &RunEvaluator<'_>,
    record: &Record,
    broken: &[String],
    missed_work: Option<Doubt>,
) -> Violation {
    let mut violation = Violation { is_repeatable: true, ..violation_of(evaluator, record, broken) };
    violation.excuses.extend(missed_work);
    if violation.ending == Ending::InMotion {
        violation.ending = Ending::AtRest;
    }
    violation
}

fn look_for_timers(evaluator: &RunEvaluator<'_>, record: &Record, broken: &[String]) -> Duration {
    let world = evaluator.world();
    let is_always_broken = evaluator.baseline().is_some_and(|baseline| baseline.is_broken());
    match world.file.settle {
        _ if broken.iter().all(|name| is_final(name)) => waits::OUTPUT,
        Some(settle) => settle,
        None if world.testbed.background().metrics.has_suspects() && !record.has_done_too_much() => {
            waits::SETTLE_AFTER_STRAY_COUNT
        }
        None if is_always_broken && world.testbed.background().rounds.is_empty() => {
            waits::SETTLE_IF_ALWAYS_BROKEN
        }
        None => waits::SETTLE,
    }
}
