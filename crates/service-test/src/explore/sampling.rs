//! Falls back to sampled real-time runs when the search cannot schedule a worker.
//!
//! - Sampling starts if the search waits too long for a run, or ends with a scheduling doubt.
//! - A first, serial run must pass. Each further run delays one of its steps or injects one fault.
//! - A violation counts if the same plan reproduces it, and nothing excuses or repairs it.
//! - Sampling never reports `holds`. If it finds nothing, a search that was cut short restarts.
//!
//! A 5xx or an exit is only a doubt, because a delayed step may have caused it. The database is saved before
//! workers can consume the setup's jobs, unless they create tables at startup. Further instances start after
//! the fault, because libraries mostly recover abandoned jobs at startup.

use std::time::Duration;

use sql_check::{Failure, Progress, Verdict};
use tokio::time::Instant;
use tracing::info;

use super::findings::{Finding, Findings};
use super::{Attempt, Explorer, evidence};
use crate::analysis::explain::Marks;
use crate::analysis::explain::causes;
use crate::file::FaultKind;
use crate::judge::Judged;
use crate::judge::verdict::{Ending, Violation};
use crate::limits::waits::sampling;
use crate::report::doubt::{Doubt, Doubts, Reason, span};
use crate::run::record::{Abort, Record};
use crate::run::sampling::{Guide, Plan, Sample, find_repair};
use crate::run::{Halt, Timing};
use crate::step::ids::{LineNumber, StepId};
use crate::world::{Testbed, World};

/// The maximum number of reruns made to reproduce a sampled violation.
const REPEATS_MAX: usize = 2;

/// How many of the most promising real-time runs are made before the systematic search is retried.
const LIKELIEST_PLANS: usize = 4;

#[derive(Default)]
pub(super) struct Sampled {
    /// The reasons why the search has no verdict.
    reasons: Doubts,
    /// The first real-time run, which has no concurrency and no fault, if it passed.
    serial: Option<Record>,
    /// The sampling results and run count, saved while the search is retried.
    put_aside: Option<(Attempt, u64)>,
}

impl Sampled {
    pub(crate) fn serial_run(&self) -> Option<&Record> {
        self.serial.as_ref()
    }

    /// Reports a known timer that did not fire in this run, but might repair the invariants' tables.
    fn missed_timer(&self, testbed: &Testbed, guide: &Guide, record: &Record) -> Option<Doubt> {
        self.reasons.iter().find_map(|doubt| {
            let (Reason::SlowTimer { statement } | Reason::NotScheduled { statement: Some(statement), .. }) =
                &doubt.reason
            else {
                return None;
            };
            let has_fired = record.steps().iter().any(|step| step.body.outline().trim() == statement.trim());
            (!has_fired && guide.is_about(testbed, statement))
                .then(|| Reason::SlowTimer { statement: statement.clone() }.at(doubt.line))
        })
    }

    /// Builds the report's notes for a result that comes from sampling.
    pub(super) fn notes(&self, world: &World, findings: &Findings, verdict: Verdict) -> Vec<String> {
        let mut notes = world.notes();
        let is_blocked = findings.has_blocked_queue();
        notes.push(match self.reasons.iter().find(|doubt| calls_for_sampling(doubt)) {
            _ if is_blocked => "The worker ran free, and stayed stuck when the row was made older. If a slower timer sets the \
                                row aside, raise settle_ms."
                .into(),
            Some(Doubt { line, .. }) if verdict == Verdict::Broken => format!(
                "Sampling found this, after the search had left a doubt about line {line}. It happened twice, and \
                 was still wrong after {} at rest and a restart. If a slower timer repairs it, raise settle_ms.",
                span(world.testbed.grace.length.max(sampling::REST))
            ),
            _ => "Each sampled run had new processes in real time, and at most one held step or one fault.".into(),
        });
        notes
    }
}

fn calls_for_sampling(doubt: &Doubt) -> bool {
    doubt.reason.calls_for_sampling()
}

/// Whether real-time runs may show more than the search did. After a crash, the search has already restarted
/// the worker and let time pass, so only a timer could still take its job over.
fn may_be_settled_by_sampling(testbed: &Testbed, doubt: &Doubt) -> bool {
    match doubt.reason {
        Reason::JobNotTakenOver { fault: FaultKind::Crash, .. } => testbed.may_have_unscheduled_timers(),
        _ => calls_for_sampling(doubt),
    }
}

/// Converts a sampled run's halt into a failure. Only `Halt::Failed` is expected during sampling.
pub(super) fn failure_of(halt: Halt) -> Failure {
    match halt {
        Halt::Failed(failure) => failure,
        Halt::Surprised(_) | Halt::Learned => Failure::Engine("A sampled run was halted.".into()),
    }
}

impl Explorer<'_> {
    pub(super) async fn search_or_sample(
        &mut self,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<(), Failure> {
        let result = self.run(progress).await;
        self.excuse_by_obstacle(result)?;
        let end = Instant::now() + self.options.max_time.saturating_sub(self.budget.time_used());
        let ((verdict, reasons), world) = (self.decide().into_verdict(), &mut *self.evaluator.runner.world);
        let (was_cut_short, error) =
            (world.testbed.fallback.was_cut_short(), world.testbed.fallback.take_error());
        let has_own_error = self.attempt.has_failing_request
            || reasons.iter().any(|doubt| matches!(doubt.reason, Reason::JobAlwaysFails { .. }));
        let is_wanted = verdict == Verdict::Undecided
            && reasons.iter().any(|doubt| may_be_settled_by_sampling(&world.testbed, doubt))
            && !has_own_error
            && !self.attempt.has_late_work();
        if !is_wanted || !self.options.may_sample || !world.testbed.can_be_sampled() || Instant::now() >= end
        {
            let may_be_stuck = verdict != Verdict::Holds && self.suspects_blocked_queue(&reasons);
            let is_stuck = may_be_stuck && Instant::now() < end && self.look_for_blocked_queue().await?;
            return error.filter(|_| !is_stuck).map_or(Ok(()), Err);
        }
        world.testbed.fallback.stop_watching();
        let endless =
            self.attempt.findings.shown().filter(|finding| finding.judged.record.endless().is_some());
        let is_loop_serial = endless.map(|finding| {
            self.announcer.announce(&finding.judged, None, None);
            finding.judged.record.is_serial()
        });
        let searched = (self.replace_attempt(Attempt::default()), self.budget.runs());
        self.notify("The search gave no verdict, so runs are now sampled in real time.");
        self.budget.start_clock();
        self.switch_to(Attempt::default(), 0);
        self.attempt.doubts.extend(reasons.to_vec());
        self.sampled = Some(Sampled { reasons, ..Sampled::default() });
        let until = if was_cut_short { end.min(Instant::now() + sampling::INTERLUDE) } else { end };
        let result = self.sample(until, end, progress).await.map_err(failure_of);
        self.attempt.is_over = true;
        if self.attempt.findings.has_blocked_queue() || self.attempt.has_late_work() {
            return Ok(());
        }
        let has_right_run = self.sampled.as_ref().is_some_and(|sampled| sampled.serial.is_some());
        // A right run shows that a worker which is always busy may only be a timer.
        if is_loop_serial.is_some_and(|is_serial| !is_serial || !has_right_run)
            && !self.attempt.findings.has_main()
            && matches!(result, Ok(_) | Err(Failure::Script(_)))
        {
            self.sampled = None;
            self.switch_to(searched.0, searched.1);
            return Ok(());
        } else if !has_right_run {
            self.announce_failed_sample();
        }
        match (result, error) {
            // Prefer the search's error, which includes the worker's output and may explain both failures.
            (Ok(false) | Err(Failure::Script(_)), Some(error)) => Err(error),
            // Retry the search, which may avoid what made sampling fail, such as restarting a process.
            (Ok(_) | Err(Failure::Script(_)), _)
                if was_cut_short && !self.attempt.findings.has_main() && Instant::now() < end =>
            {
                self.search_again(end, progress).await?;
                self.evaluator
                    .runner
                    .world
                    .testbed
                    .fallback
                    .take_error()
                    .filter(|_| !has_right_run)
                    .map_or(Ok(()), Err)
            }
            (Err(Failure::Script(error)), _) => {
                self.attempt.doubts.add(Reason::Unsupported(error.message).at(LineNumber(error.line)));
                Ok(())
            }
            (result, _) => result.map(drop),
        }
    }

    /// Discards the search's state, and makes `attempt` with its `runs` runs the current result.
    fn switch_to(&mut self, attempt: Attempt, runs: u64) {
        self.replace_attempt(attempt);
        self.budget.recount(runs, 0);
        self.evaluator.forget_baseline();
        self.evaluator.runner.timing = Timing::default();
    }

    fn announce_failed_sample(&self) {
        let doubt = self.attempt.doubts.iter().find(|doubt| !calls_for_sampling(doubt));
        if let Some((notify, doubt)) = self.options.on_notice.as_ref().zip(doubt) {
            let mut notice = format!("Sampling gave no verdict either: {}.", doubt.reason);
            let world = self.evaluator.world();
            let workers = world.cast.declared_processes();
            for process in workers.filter(|process| world.cast.first_twin(*process) == *process) {
                let title = format!("That run included {}.", world.cast.title(process));
                notice += &format!("\n{}", world.testbed.fleet.explain(process, &title));
            }
            world.secrets.mask(&mut notice);
            notify(&notice);
        }
    }

    async fn search_again(
        &mut self,
        end: Instant,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<(), Failure> {
        info!("sampling has found nothing, and the search begins again");
        let put_aside = (self.replace_attempt(Attempt::default()), self.budget.runs());
        self.sampled.get_or_insert_default().put_aside = Some(put_aside);
        (self.has_begun, self.evaluator.runner.timing) = (false, Timing::default());
        let result = match self.evaluator.runner.world.set_up_for_search(end).await {
            Ok(()) => self.run(progress).await,
            failed => failed,
        };
        match self.excuse_by_obstacle(result) {
            Err(Failure::Script(error)) => {
                self.attempt.doubts.add(Reason::Unsupported(error.message).at(LineNumber(error.line)))
            }
            result => result?,
        }
        Ok(())
    }

    /// Chooses which results to report if the search was retried after sampling: the search's if it reached a
    /// verdict or finished without scheduling problems, and otherwise those of sampling.
    pub(super) fn choose_method(&mut self) {
        let Some((attempt, runs)) = self.sampled.as_mut().and_then(|sampled| sampled.put_aside.take()) else {
            return;
        };
        let (verdict, doubts) = self.decide().into_verdict();
        if verdict != Verdict::Undecided
            || self.budget.runs() > runs && self.attempt.is_over && !doubts.iter().any(calls_for_sampling)
        {
            self.sampled = None;
        } else {
            self.switch_to(attempt, runs);
            self.evaluator.runner.world.doubts = Doubts::default();
        }
    }

    /// Makes a serial real-time run, then runs with one delay or fault each until `until`. The most promising
    /// may go on until `end`. Returns whether the serial run passed.
    async fn sample(
        &mut self,
        until: Instant,
        end: Instant,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<bool, Halt> {
        let first = self.first_sample().await?;
        if first.record.blocker().is_some() {
            return self.keep_blocked_queue(first.record).await.map(|()| false);
        }
        if self.keep_late_row(&first.record) {
            return Ok(false);
        }
        let (guide, line) = (first.guide, self.evaluator.runner.world.cast.line_of_system());
        if first.record.breaks_an_invariant()
            || !first.record.excuses().is_empty()
            || first.record.is_aborted()
        {
            self.note_unjudged(&first.record);
            if guide.has_effects() && !first.record.is_aborted() && first.record.excuses().is_empty() {
                self.attempt.doubts.add(Reason::FirstSampleWrong.at(line));
                let judged = self.evaluator.judge(first.record).await?;
                self.keep_sampled(judged, Violation::default());
            }
            return Ok(false);
        }
        self.sampled.get_or_insert_default().serial = Some(first.record);
        let plans = guide.plans(&self.evaluator.runner.world.testbed);
        for (index, plan) in plans.iter().enumerate() {
            progress(self.budget.progress(plans.len() - index));
            let is_late = Instant::now() >= if index < LIKELIEST_PLANS { end } else { until };
            if self.attempt.findings.has_main() || is_late || self.budget.is_out_of_runs() {
                break;
            }
            self.try_plan(*plan, &guide).await?;
        }
        Ok(true)
    }

    /// Makes the first, serial real-time run. After an error, retries with the database snapshot taken after
    /// the processes have started, since they may create tables at startup.
    pub(super) async fn first_sample(&mut self) -> Result<Sample, Halt> {
        let attempt = async {
            self.evaluator.runner.world.set_up_for_sampling(false).await?;
            let first = self.make(Plan::Serial, &Guide::default(), false).await?;
            self.evaluator.runner.world.restore().await?;
            Ok(first)
        };
        match attempt.await {
            Err(Halt::Failed(Failure::Script(error))) => {
                info!(error.message, "the processes start before the state is saved");
                self.evaluator.runner.world.set_up_for_sampling(true).await?;
                self.make(Plan::Serial, &Guide::default(), false).await
            }
            result => result,
        }
    }

    async fn make(&mut self, plan: Plan, guide: &Guide, rests: bool) -> Result<Sample, Halt> {
        let began = Instant::now();
        let mut sample = self.evaluator.runner.sample(plan, guide, rests).await?;
        self.budget.count_run();
        self.budget.add_run_time(began.elapsed());
        if !sample.suspects.is_empty() {
            sample.record = self.examine_suspects(sample.record, &sample.suspects).await?;
        }
        let excuses: Vec<_> = sample.record.excuses().iter().map(|doubt| &doubt.reason).collect();
        info!(?plan, is_broken = sample.record.breaks_an_invariant(), ?excuses, took = ?began.elapsed(), "run sampled");
        Ok(sample)
    }

    /// The user's invariants that a run violates. Empty after a 5xx or an abort, which count as inconclusive.
    fn broken_by(&mut self, record: &Record) -> Vec<String> {
        let broken = record.invariants().iter().filter(|result| !result.holds());
        let is_own = |name: &str| {
            self.evaluator.runner.world.file.invariants.iter().any(|invariant| invariant.name == name)
        };
        if record.is_aborted() || broken.clone().any(|result| !is_own(&result.name)) {
            self.note_unjudged(record);
            return Vec::new();
        }
        broken.map(|result| result.name.clone()).collect()
    }

    fn note_unjudged(&mut self, record: &Record) {
        let world = self.evaluator.world();
        let is_own = |name: &str| world.file.invariants.iter().any(|invariant| invariant.name == name);
        let failure = record.invariants().iter().find(|result| !result.holds() && !is_own(&result.name));
        let failure = match record.abort() {
            Some(Abort::Exit(exit)) => Some(exit.clone()),
            _ => failure.and_then(|result| Some(result.returned.split(" in step ").next()?.to_owned())),
        };
        self.attempt
            .doubts
            .extend(failure.map(|failure| Reason::SampleFailed { failure }.at(world.cast.line_of_system())));
        self.attempt.doubts.extend(record.stall().into_iter().chain(record.excuses().iter()).cloned());
    }

    async fn try_plan(&mut self, plan: Plan, guide: &Guide) -> Result<(), Halt> {
        let seen = self.make(plan, guide, false).await?.record;
        let (broken, excuses) = (self.broken_by(&seen), evidence::excuses(&self.evaluator, &seen));
        if broken.is_empty() {
            let is_unfinished =
                |doubt: &&Doubt| matches!(doubt.reason, Reason::SampleUnfinished { place: Some(_) });
            self.attempt.doubts.extend(seen.excuses().iter().filter(is_unfinished).cloned());
            return Ok(());
        }
        // Rerun despite an unplanned lease expiry, which may be a one-off on a busy machine.
        let may_repeat = excuses.iter().all(|doubt| matches!(doubt.reason, Reason::LeaseRanOut { .. }));
        let mut is_repeated = excuses.is_empty();
        let seen = self.evaluator.judge(seen).await?;
        if may_repeat {
            self.announcer.announce(&seen, self.sampled.as_ref().and_then(Sampled::serial_run), None);
        }
        for repeats_left in (0..REPEATS_MAX).rev().filter(|_| may_repeat) {
            let record = self.make(plan, guide, true).await?.record;
            if !self.broken_by(&record).iter().any(|name| broken.contains(name)) {
                continue;
            }
            let mut violation = Violation {
                is_repeatable: is_repeated,
                ending: Ending::AtRest,
                waited: None,
                excuses: evidence::excuses(&self.evaluator, &record),
            };
            if !violation.is_proven() && repeats_left > 0 {
                is_repeated |= violation.excuses.is_empty();
                continue;
            }
            let (sampled, testbed) = (self.sampled.as_ref(), &self.evaluator.world().testbed);
            violation
                .excuses
                .extend(sampled.and_then(|sampled| sampled.missed_timer(testbed, guide, &record)));
            if violation.is_proven() {
                let repair = self.possible_repair(&record).await?;
                violation.excuses.extend(
                    repair.map(|reason| reason.at(self.evaluator.runner.world.cast.line_of_system())),
                );
            }
            self.evaluator.runner.world.testbed.kill_processes().await?;
            let judged = self.evaluator.judge(record).await?;
            self.keep_sampled(judged, violation);
            return Ok(());
        }
        self.evaluator.runner.world.testbed.kill_processes().await?;
        if excuses.is_empty() {
            self.doubt(Reason::SampleNotRepeated { invariants: broken });
        }
        self.keep_sampled(seen, Violation { excuses, ..Violation::default() });
        Ok(())
    }

    /// Checks whether a timer or a process restart repairs the violation, and returns which one did.
    async fn possible_repair(&mut self, record: &Record) -> Result<Option<Reason>, Failure> {
        if self.evaluator.runner.world.file.settle.is_some() {
            return find_repair(&mut self.evaluator.runner.world.testbed, record, Duration::ZERO).await;
        }
        let grace = self.evaluator.world().testbed.grace.length;
        self.notify(&format!(
            "A sampled run broke an invariant twice. Your timers now get {} to repair it; settle_ms sets that time.",
            span(grace)
        ));
        find_repair(&mut self.evaluator.runner.world.testbed, record, grace).await
    }

    /// Stores a sampled violation as a finding, and infers its cause by comparison with the serial run.
    fn keep_sampled(&mut self, mut judged: Judged, violation: Violation) {
        // A sampled run has no schedule that could be saved for replay.
        judged.record.note_unscheduled();
        let mut finding = Finding::new(judged, violation, self.budget.runs());
        if finding.violation.is_proven() {
            finding.find_conflicts(self.evaluator.runner.world);
            // Prefer a database cause: without control runs, a queue's Redis keys look like a cache.
            let is_command = |step: &StepId| finding.judged.record.steps()[*step].command().is_some();
            let serial = self.sampled.as_ref().and_then(Sampled::serial_run);
            let found = causes(&finding.evidence(serial))
                .into_iter()
                .filter(|found| !found.test.moves_the_fault())
                .map(|found| found.cause);
            finding.cause = found.min_by_key(|cause| cause.marked().iter().any(is_command));
            self.attempt.doubts = Doubts::default();
        }
        self.attempt.keep(finding);
    }
}
