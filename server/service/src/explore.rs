//! Makes the runs that the search asks for, and decides what may be claimed from them.
//!
//! - A finding is replayed before it counts. One that does not replay is shown as unconfirmed.
//! - A finding that needs no race and no fault is kept, and the search goes on for others.
//! - When a run teaches us of a poller or a timer, the search begins again.
//! - `holds` needs an exhausted search, some bursts, a last serial run like the first, and no doubt.

mod aged_values;
mod blocked;
mod bursts;
mod causes;
mod conflicts;
mod evidence;
mod findings;
mod listeners;
pub mod live;
mod long_leases;
mod metrics;
mod report;
mod sampling;
pub mod saved;
mod schedule;
mod shown;
pub mod stepper;
#[cfg(test)]
mod tests;
pub mod triggers;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use broker::Act;
use findings::Finding;
use live::Desk;
use saved::SavedRun;
use script::external::run_on_thread;
use script::text::{clip_to, one_line};
use script::{ErrorCount, Failure, Progress};
use search::{End, Limits, Outcome, Plan, Search};
use tokio::sync::watch;
use tokio::task::LocalSet;
use tokio::time::Instant;
use tracing::{debug, info};

use crate::Options;
use crate::file::{Assumption, FaultKind, TestFile};
use crate::judge::activity::Activity;
use crate::judge::baseline::Baseline;
use crate::judge::takeovers::Takeovers;
use crate::judge::{Judge, Judged};
use crate::limits::{SETUP_TIMEOUT, waits};
use crate::report::doubt::{Doubt, Doubts, Reason};
use crate::report::{Replayed, Tested};
use crate::run::record::Record;
use crate::run::{Halt, Reading, Runner, Variation};
use crate::step::Step;
use crate::world::World;

/// How often the search begins again with what a run has taught.
const RESTARTS_MAX: usize = 40;
/// Kinds of error that are counted.
const ERRORS_MAX: usize = 20;
/// How far the search goes on for a race after a finding in a serial order.
const RUNS_AFTER_SERIAL_FINDING: u64 = 300;

pub struct Explorer<'w> {
    runner: Runner<'w>,
    options: &'w Options,
    baseline: Option<Baseline>,
    /// How many rounds of pollers were known when the baseline was taken.
    baseline_rounds: usize,
    has_begun: bool,
    /// A run has paused the consumers of Kafka for long enough to see their timers.
    knows_auto_commits: bool,
    started: Instant,
    /// When the first run of the search began. Everything before that counts as setup, and not for the time limit.
    first_run: watch::Sender<Option<Instant>>,
    /// How long the runs of the search have taken.
    busy: Duration,
    runs: u64,
    bursts: u64,
    attempt: Attempt,
    /// The invariants of the last finding that the user was told of before it was confirmed.
    announced: Option<Vec<String>>,
    /// Present in a live system.
    desk: Option<Desk>,
    /// Present once the search has been given up for sampling.
    sampled: Option<sampling::Sampled>,
}

/// What is known since the search last began.
#[derive(Default)]
struct Attempt {
    activity: Activity,
    judge: Option<Judge>,
    search: Option<Search>,
    finding: Option<Finding>,
    serial_finding: Option<Finding>,
    /// A violation that was seen, and cannot be claimed.
    unconfirmed: Option<Finding>,
    doubts: Doubts,
    /// Those of the runs that did not end, each with the number of such runs.
    stalls: Vec<(Doubt, usize)>,
    takeovers: Takeovers,
    /// Work that a run has left for after the horizon.
    postponed: Option<String>,
    errors: Vec<ErrorCount>,
    /// A statement ran several steps, between which no other actor could move.
    has_hidden_steps: bool,
    /// A job committed a write, and then did more.
    has_claim: bool,
    /// A finding in a serial order was dropped, whose worker did nothing with a row that its poll returned.
    has_ignored_row: bool,
    /// Hashes of the names of the faults that have struck.
    struck: BTreeSet<u64>,
    lease_trials: long_leases::Trials,
    listener_trials: listeners::Trials,
    metric_trials: metrics::Trials,
    /// The title of the step at which a replay last left its path.
    divergence: Option<String>,
    replayed: Option<Replayed>,
    /// The triggers of a live system fit the moves that runs offer.
    is_surveyed: bool,
    /// Everything was done that the verdict needs.
    is_over: bool,
    /// It was ended in the middle of a run, long after the time limit.
    was_cut_off: bool,
}

/// Calls `work` on a thread of its own with the world set up, and with the time at which that began. It must end soon after
/// the options are cancelled. Also returns the warnings.
pub async fn with_world<T: Send + 'static>(
    file: &TestFile,
    options: &Options,
    work: impl AsyncFnOnce(&mut World, &Options, Instant) -> Result<T, Failure> + Send + 'static,
) -> Result<(T, Vec<String>), Failure> {
    let (file, options) = (Arc::clone(&file.0), options.clone());
    let thread = script::Options { cancel: options.cancel.clone(), ..script::Options::default() };
    run_on_thread(&thread, async move |thread| {
        let (options, started) = (Options { cancel: thread.cancel, ..options }, Instant::now());
        let test = async {
            let mut world = World::open(file, &options).await?;
            let result = match options.cancel.run_until_cancelled(world.set_up()).await {
                Some(Err(failure)) if world.rig.obstacle().is_none() => Err(failure),
                Some(_) => work(&mut world, &options, started).await,
                None => Err(Failure::Cancelled),
            };
            let result = result.map_err(|failure| world.mask(failure));
            let warnings = world.close().await;
            result.map(|value| (value, warnings))
        };
        // Dropping the set ends every task, and so closes every socket.
        LocalSet::new().run_until(test).await
    })
    .await
}

/// `started` is when the setup began.
pub async fn explore(
    world: &mut World,
    options: &Options,
    started: Instant,
    progress: &mut dyn FnMut(Progress),
) -> Result<Tested, Failure> {
    let mut explorer = Explorer::new(world, options, started);
    let mut first_run = explorer.first_run.subscribe();
    let time_is_up = async {
        drop(tokio::time::timeout(SETUP_TIMEOUT, first_run.wait_for(Option::is_some)).await);
        tokio::time::sleep(waits::longest_search(options.max_time)).await;
    };
    let search = async {
        tokio::select! {
            result = explorer.search_or_sample(progress) => Some(result),
            () = time_is_up => None,
        }
    };
    match options.cancel.run_until_cancelled(search).await {
        Some(Some(result)) => result?,
        Some(None) => {
            explorer.attempt.was_cut_off = true;
            explorer.attempt.search.iter_mut().for_each(|search| search.stop(search::Reason::Time));
        }
        None if explorer.runs == 0 => return Err(Failure::Cancelled),
        None => explorer.attempt.search.iter_mut().for_each(|search| search.stop(search::Reason::Cancelled)),
    }
    explorer.choose_method();
    Ok(explorer.report())
}

impl<'w> Explorer<'w> {
    fn new(world: &'w mut World, options: &'w Options, started: Instant) -> Self {
        Self {
            runner: Runner::new(world),
            options,
            baseline: None,
            baseline_rounds: 0,
            has_begun: false,
            knows_auto_commits: false,
            started,
            first_run: watch::Sender::new(None),
            announced: None,
            busy: Duration::ZERO,
            runs: 0,
            bursts: 0,
            attempt: Attempt::default(),
            desk: None,
            sampled: None,
        }
    }

    /// Shows the user a text at once, without its secrets.
    fn notify(&self, text: &str) {
        let Some(notify) = &self.options.on_notice else { return };
        let mut text = text.to_owned();
        self.runner.world.secrets.mask(&mut text);
        notify(&text);
    }

    /// Notes a doubt that belongs to no process in particular.
    fn doubt(&mut self, reason: Reason) {
        self.attempt.doubts.add(reason.at(self.runner.world.cast.line_of_system()));
    }

    /// A search that fails in a world that cannot be tested is undecided, and no fault of the user's.
    fn excuse_by_obstacle(&mut self, result: Result<(), Failure>) -> Result<(), Failure> {
        let Some(obstacle) = self.runner.world.rig.obstacle().filter(|_| result.is_err()) else {
            return result;
        };
        self.attempt = Attempt::default();
        self.attempt.doubts.add(obstacle);
        Ok(())
    }

    /// The time that counts for the limit.
    fn time_used(&self) -> Duration {
        self.first_run.borrow().map(|began| began.elapsed()).unwrap_or_default()
    }

    /// Starts the clock of the time limit, unless it runs.
    fn note_first_run(&self) {
        self.first_run.send_modify(|began| _ = began.get_or_insert_with(Instant::now));
    }

    fn is_stop_asked(&self) -> bool {
        self.desk.as_ref().is_some_and(|desk| desk.stops_search)
    }

    fn preemptions(&self) -> usize {
        let of_file = self.runner.world.file.preemptions.filter(|_| !self.options.overrides_file);
        of_file.unwrap_or(self.options.preemptions)
    }

    async fn run(&mut self, progress: &mut dyn FnMut(Progress)) -> Result<(), Failure> {
        let replay = self.options.replay.as_deref();
        let saved = replay.map(|text| SavedRun::read(text, &self.runner.world.file)).transpose()?;
        for restart in 0..RESTARTS_MAX {
            let result = match &saved {
                Some(saved) => self.replay(saved).await,
                None => self.search(progress).await,
            };
            let Err(halt) = result else {
                self.attempt.is_over = true;
                return Ok(());
            };
            self.recover(halt).await?;
            info!(restart, "the search begins again");
        }
        self.doubt(Reason::TimersKeptComing { restarts: RESTARTS_MAX });
        Ok(())
    }

    /// Tells whether the runs so far can no longer be replayed.
    async fn recover(&mut self, halt: Halt) -> Result<bool, Failure> {
        match halt {
            Halt::Failed(failure) => Err(failure),
            Halt::Surprised(surprise) => self.runner.recover(Some(surprise)).await,
            Halt::Learned => self.runner.recover(None).await,
        }
    }

    /// Begins an attempt: takes the baseline unless it still holds, and finds the generated values.
    async fn prepare(&mut self) -> Result<(), Halt> {
        if let Some(obstacle) = self.runner.world.rig.obstacle() {
            return Err(Failure::from(obstacle.to_error()).into());
        }
        let is_retaken = std::mem::replace(&mut self.has_begun, true);
        if self.runner.timing.has_been_surprised() {
            self.runner.await_suspected_metrics().await?;
        }
        self.attempt = Attempt::default();
        let rounds = self.runner.world.rig.background().rounds.len();
        if self.baseline.is_none() || rounds != self.baseline_rounds || !self.runner.timing.is_warm {
            self.baseline = None;
            // The first run must meet new processes. What the setup's requests left in memory would not survive that.
            if is_retaken && self.runner.world.rig.restarts.has_had_work {
                self.runner.world.prefer_restart();
            }
            self.baseline = Some(Baseline::take(&mut self.runner, &mut self.attempt.activity).await?);
            self.baseline_rounds = rounds;
        } else if let Some(baseline) = &self.baseline {
            self.attempt.activity.add(self.runner.world, &baseline.record);
        }
        self.attempt.judge = Some(Judge::new(&mut self.runner).await?);
        Ok(())
    }

    async fn search(&mut self, progress: &mut dyn FnMut(Progress)) -> Result<(), Halt> {
        self.prepare().await?;
        if self.first_run.borrow().is_none() {
            self.runner.world.announce_sql_error();
        }
        let (file, activity) = (self.runner.world.file.clone(), &self.attempt.activity);
        if activity.is_all_turned_away(&file) && !activity.has_changed && file.programs.len() == 1 {
            self.attempt.doubts.extend(activity.turned_away(&file));
            return Ok(());
        }
        let commits = |step: &Step| step.broker().is_some_and(|step| step.act == Act::Commit);
        if !self.baseline.as_ref().is_some_and(|baseline| baseline.record.steps.iter().any(commits)) {
            self.watch_for_auto_commits().await?;
        }
        self.serve_requests().await?;
        self.note_first_run();
        progress(Progress { runs: self.runs, pending: 1, stress_runs: self.bursts });
        self.attempt.search = Some(Search::new(Limits::new(self.preemptions(), self.options.reduce)));
        while let Some(mut plan) = self.next_plan() {
            let outcome = match self.explore(&mut plan).await {
                Ok(outcome) => outcome,
                Err(Halt::Surprised(surprise)) => match self.runner.recover(Some(surprise)).await? {
                    true => return Err(Halt::Learned),
                    false => Outcome::Disturbed,
                },
                Err(halt) => return Err(halt),
            };
            if plan.has_diverged() {
                self.runner.await_suspected_metrics().await?;
            }
            let Some(search) = &mut self.attempt.search else { break };
            search.record(plan, outcome);
            progress(Progress {
                runs: self.runs,
                pending: search.pending() as u64,
                stress_runs: self.bursts,
            });
            self.serve_requests().await?;
        }
        // A burst would only show again what is in doubt in a serial order.
        let is_in_doubt =
            self.attempt.unconfirmed.as_ref().is_some_and(|finding| finding.judged.record.is_serial());
        let has_finding = self.attempt.finding.is_some() || self.attempt.serial_finding.is_some();
        if !has_finding && self.has_diverged() {
            self.runner.await_suspected_metrics().await?;
        }
        if !has_finding && self.has_diverged() && self.runner.world.renews_tokens() {
            // A cache that expires in the middle of some runs does not in new processes.
            return Err(self.runner.give_up_renewal().await);
        }
        if !has_finding && !is_in_doubt && !self.is_stop_asked() {
            self.burst().await?;
        }
        self.conclude().await
    }

    fn has_diverged(&self) -> bool {
        let end = self.attempt.search.as_ref().map(Search::end);
        matches!(end, Some(End::Stopped(search::Reason::Diverged(_))))
    }

    /// Finds out whether a timer commits a record while its handler works. That takes seconds, so for a consumer that
    /// commits by itself it is put off until all else holds.
    async fn watch_for_auto_commits(&mut self) -> Result<(), Halt> {
        let world = &self.runner.world;
        if !self.knows_auto_commits
            && world.rig.brokers.has_kafka()
            && world.file.faults.contains(&FaultKind::Crash)
        {
            let mut run = self.runner.begin(&Variation::default()).await?;
            run.watch_for_auto_commits().await?;
            run.finish(Reading::Invariants).await?;
            self.knows_auto_commits = true;
        }
        Ok(())
    }

    /// None when the search is over.
    fn next_plan(&mut self) -> Option<Plan> {
        let serial = self.attempt.serial_finding.as_ref();
        let has_gone_on = serial.is_some_and(|finding| {
            self.runs >= finding.run + RUNS_AFTER_SERIAL_FINDING
                || finding.found.elapsed() > waits::AFTER_SERIAL_FINDING
        });
        let is_found =
            self.attempt.finding.is_some() || has_gone_on || serial.is_some() && !self.may_find_more();
        let is_stop_asked = self.is_stop_asked();
        let is_late = self.runs > 0 && self.time_used() >= self.options.max_time;
        let search = self.attempt.search.as_mut()?;
        if is_found {
            search.found();
        } else if is_stop_asked {
            search.stop(search::Reason::Cancelled);
        } else if search.pending() > 0 && self.runs >= self.options.max_runs {
            search.stop(search::Reason::Runs);
        } else if search.pending() > 0 && is_late {
            search.stop(search::Reason::Time);
        }
        search.next_run()
    }

    /// Makes and judges one run of the search.
    async fn explore(&mut self, plan: &mut Plan) -> Result<Outcome, Halt> {
        self.warm_up().await?;
        let (began, reading) = (Instant::now(), self.reading());
        let mut had_choice = false;
        let mut run = self.runner.begin(&Variation::default()).await?;
        run.follow(|choices, offer| {
            had_choice |= choices.len() > 1;
            plan.choose(offer)
        })
        .await?;
        let record = run.finish(reading).await?;
        if let Some(baseline) = &mut self.baseline {
            baseline.check_ids(&mut self.runner, &record)?;
        }
        self.runs += 1;
        if self.runs.is_power_of_two() {
            self.runner.world.rig.fleet.check_connections()?;
        }
        self.busy += began.elapsed();
        debug!(run = self.runs, cost = plan.cost(), steps = record.steps.len(), diverged = plan.has_diverged(), took = ?began.elapsed(), "run made");
        self.attempt.activity.had_choice |= had_choice;
        if plan.has_diverged() {
            let step = record.move_of_step.iter().position(|taken| *taken >= plan.followed());
            self.attempt.divergence = step.map(|step| record.steps[step].body.outline());
        }
        let outcome = match record.stall() {
            Some(stall) => Outcome::Stalled(stall.reason.to_string()),
            None => Outcome::Completed {
                conflicts: conflicts::between_moves(self.runner.world, &record),
                was_contended: record.was_contended,
                was_unusual: record.was_unusual,
            },
        };
        self.note(&record);
        self.note_metrics(&record).await?;
        let judged = self.judge(record).await?;
        self.consider(judged).await?;
        Ok(outcome)
    }

    async fn warm_up(&mut self) -> Result<(), Halt> {
        match &self.baseline {
            Some(baseline) => baseline.warm_up(&mut self.runner).await,
            None => Ok(()),
        }
    }

    fn reading(&self) -> Reading {
        self.attempt.judge.as_ref().map_or(Reading::Changes, Judge::reading)
    }

    async fn judge(&mut self, record: Record) -> Result<Judged, Halt> {
        if record.stall().is_none() {
            self.runner.world.rig.fallback.note_progress();
        }
        self.attempt.judge.get_or_insert(Judge { serial: None }).judge(&mut self.runner, record).await
    }

    /// Takes in what a run shows besides its verdict.
    fn note(&mut self, record: &Record) {
        self.attempt.activity.add(self.runner.world, record);
        self.attempt.lease_trials.add(record);
        self.attempt.listener_trials.add(record);
        self.attempt.takeovers.add(record);
        // A retry that a fault has put off beyond the default horizon was not tested.
        let is_default = self.runner.world.file.horizon.is_none()
            && self.runner.horizon.limit == self.runner.world.file.horizon();
        let untested = self.postponed_repair(record).filter(|_| record.has_fault && is_default);
        self.attempt.doubts.extend(untested);
        if let Some(postponed) = &record.postponed {
            self.attempt.postponed.get_or_insert_with(|| postponed.subject.clone());
        }
        if let Some(stall) = record.stall() {
            let stalls = &mut self.attempt.stalls;
            match stalls.iter().position(|(known, _)| known == stall) {
                Some(known) => stalls[known].1 += 1,
                None => stalls.extend((stalls.len() < ERRORS_MAX).then(|| (stall.clone(), 1))),
            }
        }
        self.attempt.has_claim |= record.has_claim;
        let faults = record.moves.iter().filter(|choice| choice.is_fault());
        self.attempt.struck.extend(faults.map(|choice| choice.offered.shape));
        let is_atomic = self.runner.world.file.assume.contains(&Assumption::AtomicRoutines);
        for (index, step) in record.steps.iter().enumerate() {
            let Some(statement) = step.statement() else { continue };
            let batch = || {
                let is_batch = record.batches.contains(&index);
                is_batch.then(|| "it is a whole transaction in one query string".to_owned())
            };
            if let Some(clause) = self.runner.world.rig.analysis.hides_steps(statement).or_else(batch) {
                self.attempt.has_hidden_steps = true;
                let statement = clip_to(&one_line(&statement.source), 80);
                let doubt = Reason::StepsInsideStatement { statement, clause }.at(step.line);
                // A statement with its values in it is another one in each run.
                let is_known = |known: &Doubt| {
                    known.line == step.line && matches!(known.reason, Reason::StepsInsideStatement { .. })
                };
                if !is_atomic && !self.attempt.doubts.iter().any(is_known) {
                    self.attempt.doubts.add(doubt);
                }
            }
            let Some(error) = &statement.error else { continue };
            let errors = &mut self.attempt.errors;
            if let Some(known) = errors.iter_mut().find(|known| known.code == error.code) {
                known.count += 1;
            } else if errors.len() < ERRORS_MAX {
                let mut message = error.message.clone();
                record.secrets.mask(&mut message);
                errors.push(ErrorCount { code: error.code.clone(), message, count: 1 });
            }
        }
    }

    /// The checks between the last run of the search and the verdict.
    async fn conclude(&mut self) -> Result<(), Halt> {
        let end = self.attempt.search.as_ref().map(Search::end);
        let has_finding = self.attempt.finding.is_some() || self.attempt.serial_finding.is_some();
        if end == Some(End::Exhausted) && !has_finding {
            self.watch_for_auto_commits().await?;
            self.look_for_long_leases().await?;
            self.look_for_listeners().await?;
            self.look_for_jobs_after_metrics().await?;
            let has_backlog = self.attempt.activity.unattended_queue(self.runner.world).is_some();
            let settle = if has_backlog { waits::SETTLE_WITH_BACKLOG } else { waits::SETTLE };
            self.runner.await_timers(self.runner.world.file.settle.unwrap_or(settle)).await?;
        }
        let has_stalled = matches!(end, Some(End::Stopped(search::Reason::Stalled(_))));
        if let Some(baseline) = self.baseline.as_mut().filter(|_| !has_stalled) {
            baseline.repeat(&mut self.runner, &mut self.attempt.activity).await?;
        }
        self.runner.world.rig.fleet.check_connections()?;
        self.explain_finding().await?;
        let (world, attempt) = (&*self.runner.world, &mut self.attempt);
        // Neither says anything about the code under test.
        if attempt.activity.is_all_turned_away(&world.file)
            || !attempt.activity.idle_workers(world).is_empty() && !attempt.activity.has_changed
        {
            let dropped = attempt.serial_finding.take();
            attempt.has_ignored_row = dropped.is_some_and(|finding| finding.judged.record.has_ignored_row);
        }
        if attempt.finding.is_none() && attempt.serial_finding.is_none() {
            let doubts = self.doubts_about_search(end.as_ref());
            self.attempt.doubts.extend(doubts);
            return Ok(());
        }
        attempt.doubts.extend(self.baseline.as_ref().and_then(|baseline| baseline.doubt.clone()));
        if attempt.finding.is_none() {
            attempt.doubts.extend(attempt.activity.turned_away(&world.file));
            attempt.doubts.extend(attempt.activity.idle_workers(world));
        }
        Ok(())
    }
}
