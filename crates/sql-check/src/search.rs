//! Enumerates interleavings, those with few preemptions first.
//!
//! The interleavings form a tree. Each run replays a prefix, follows the first choice from there on, and queues the other
//! choices as branches. These rules prune it:
//!
//! - **Sleep sets.** After a branch for session A, the sibling branches do not move A until a step conflicts with A's.
//! - **Persistent steps.** A step that commutes with everything that the other sessions can do is taken without siblings.
//! - **Symmetry.** Of the copies of a session that have not started, only the first may start.
//! - **Pure waits.** A step that would only wait, and then do what it would do if it started later, is no move.
//! - **Visited states.** A move is not repeated from an equal state, unless more sessions were asleep the first time.
//!
//! PostgreSQL mostly wakes waiters in the order of their arrival, and aborts the session that closes a deadlock. The tree
//! has only such runs: one that goes otherwise is judged, is not counted, and runs again.
//!
//! A run depends only on its branch, and [`frontier`] takes the results in a fixed order. That is why [`jobs`] can run
//! branches ahead on other databases without changing the report.

pub(crate) mod given;
pub(crate) mod point;

mod descent;
mod frontier;
mod jobs;

mod state;

use std::sync::Arc;
use std::time::Instant;

use self::descent::{Descent, Divergence};
use self::frontier::{Branch, Frontier};
use self::jobs::Jobs;
use self::state::States;
use super::findings::{Findings, Finished, Observed, Origin, Wanted};
use super::harness::Harness;
use super::limits::{STRESS_RUNS_DEFAULT, STRESS_TIME_DEFAULT};
use super::run::{Mode, Run};
use super::{Checked, Failure, Options, Progress, Script};

/// How often a prefix is replayed before its branch is given up.
const REPLAYS_MAX: u8 = 3;
/// The same if it diverged where the database's timing decides: which waiter wakes first, or which one finds a deadlock.
const TIMING_REPLAYS_MAX: u8 = 200;

pub(crate) async fn search(
    script: &Script,
    harness: &mut Harness<'_>,
    progress: &mut dyn FnMut(Progress),
) -> Result<Checked, Failure> {
    let options = harness.options;
    let mut findings = Findings::new(harness, options.fail_on_error).await?;
    findings.fail_on_deadlock(options.fail_on_deadlock);
    findings.allow_unmatched_updates(options.allow_unmatched_updates);
    let mut search = Search { script, options, findings, progress, fewest_open: None };
    match search.run(harness).await {
        Ok(()) => search.findings.check_invariants(harness)?,
        Err(Failure::Cancelled) => search.findings.interrupt(),
        Err(failure) => return Err(failure),
    }
    let preemptions_covered = search.fewest_open.and_then(|fewest| fewest.checked_sub(1));
    Ok(search.findings.report(harness, preemptions_covered).await)
}

struct Search<'a> {
    script: &'a Script,
    options: &'a Options,
    findings: Findings,
    progress: &'a mut dyn FnMut(Progress),
    /// The fewest preemptions of an interleaving that was left out.
    fewest_open: Option<usize>,
}

impl Search<'_> {
    async fn run(&mut self, harness: &mut Harness<'_>) -> Result<(), Failure> {
        let states = States::new(harness).await?;
        let mut explored = self.explore(harness, states, self.options.jobs).await;
        if harness.model.has_late_locks() && !self.findings.is_proved() {
            match self.reason_to_stop(harness) {
                None if explored.is_ok() => explored = self.explore_late_locks(harness).await,
                reason => {
                    reason.into_iter().for_each(|reason| self.findings.give_up(reason));
                    self.fewest_open = Some(0);
                }
            }
        }
        explored?;
        stress(harness, &mut self.findings, self.progress).await
    }

    /// Searches again, with statements that try their lock only once it is free.
    async fn explore_late_locks(&mut self, harness: &mut Harness<'_>) -> Result<(), Failure> {
        harness.delays_locks = true;
        let explored = self.explore(harness, States::default(), 1).await;
        harness.delays_locks = false;
        explored
    }

    async fn explore(
        &mut self,
        harness: &mut Harness<'_>,
        states: States,
        jobs: usize,
    ) -> Result<(), Failure> {
        let mut frontier = Frontier::default();
        // A deadlock of a late lock is no real one.
        let tries_victims = self.options.try_each_victim && !harness.delays_locks;
        let wanted = Wanted { other_victims: tries_victims, ..self.findings.wanted() };
        let mut jobs = Jobs::new(self.script, jobs, states, wanted, Arc::clone(&frontier.visited));
        let explored = self.run_branches(harness, &mut frontier, &mut jobs).await;
        self.fewest_open = self.fewest_open.into_iter().chain(frontier.fewest_open()).min();
        harness.warnings.extend(jobs.stop().await?);
        explored
    }

    async fn run_branches(
        &mut self,
        harness: &mut Harness<'_>,
        frontier: &mut Frontier,
        jobs: &mut Jobs,
    ) -> Result<(), Failure> {
        let (mut branch, earlier_runs) = (frontier.root(), self.findings.runs);
        loop {
            let Descent { observed, trail } = jobs.run(harness, &branch, frontier).await?;
            let repeats =
                trail.as_ref().is_err_and(|divergence| self.repeats(&branch, *divergence, frontier));
            let origin = if repeats { Origin::Repeated } else { Origin::Search };
            self.findings.add(observed, harness, origin).await?;
            let runs = self.findings.runs;
            let bound = self.options.preemptions.filter(|_| runs - earlier_runs >= Options::RUNS_UNBOUNDED);
            let next = match trail {
                Err(divergence) if repeats => Some(branch.again(divergence == Divergence::Overtaken)),
                trail => {
                    frontier.extend(&branch, trail.ok());
                    frontier.next(runs, harness.options.max_runs, bound)
                }
            };
            if let Some(reason) = frontier.overflow() {
                self.findings.give_up(reason);
            }
            (self.progress)(Progress { runs, pending: frontier.pending(), stress_runs: 0 });
            let Some(next) = next else { return Ok(()) };
            let beyond_bound = bound
                .filter(|bound| next.preemptions() > *bound)
                .map(|bound| format!("the search reached its bound of {bound} preemptions"));
            if let Some(reason) = self.reason_to_stop(harness).or(beyond_bound) {
                self.findings.give_up(reason);
                return Ok(());
            }
            branch = next;
        }
    }

    fn reason_to_stop(&self, harness: &Harness<'_>) -> Option<String> {
        let spent = self.options.slow_time.filter(|limit| harness.scheduler.slow_time > *limit);
        let too_slow = spent.map(|limit| format!("slow statements have used up their {} s", limit.as_secs()));
        self.findings.reason_to_stop(harness.options).or(too_slow)
    }

    /// Whether a branch runs again after a divergence. It notes if a part of the branch may be lost.
    fn repeats(&mut self, branch: &Branch, divergence: Divergence, frontier: &mut Frontier) -> bool {
        const DIVERGED: &str = "a replay diverged: the same choices led to other waits or branches";
        let (replays_max, reason) = match divergence {
            Divergence::Overtaken => return true,
            // Once a branch is lost the search cannot be complete, so the others are not worth many replays.
            Divergence::Timing if !frontier.has_lost() => (TIMING_REPLAYS_MAX, DIVERGED),
            Divergence::Timing | Divergence::Elsewhere => (REPLAYS_MAX, DIVERGED),
            Divergence::Victim => (REPLAYS_MAX, "a deadlock could not be repeated with another victim"),
        };
        let is_last = branch.replays >= replays_max;
        if is_last || divergence == Divergence::Elsewhere {
            frontier.abandon(branch);
            self.findings.give_up(reason.into());
        }
        !is_last
    }
}

async fn stress(
    harness: &mut Harness<'_>,
    findings: &mut Findings,
    progress: &mut dyn FnMut(Progress),
) -> Result<(), Failure> {
    let is_default =
        harness.options.stress == 0 && harness.options.stress_hidden_steps && harness.model.hides_steps;
    let rounds = if is_default { STRESS_RUNS_DEFAULT } else { harness.options.stress };
    let started = Instant::now();
    for round in 0..rounds {
        if is_default && (findings.is_proved() || started.elapsed() > STRESS_TIME_DEFAULT) {
            break;
        }
        let mut run = Run::begin(harness, Mode::Stress).await?;
        run.race(round).await?;
        let run = Finished::of(run);
        let observed = Observed::read(harness, run, findings.wanted()).await?;
        findings.add(observed, harness, Origin::Stress).await?;
        progress(Progress { runs: findings.runs, pending: 0, stress_runs: findings.stress_runs });
    }
    Ok(())
}
