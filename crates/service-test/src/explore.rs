//! Makes the runs that the search asks for, and decides what may be claimed from them.
//!
//! - A finding is replayed before it counts. One that does not replay is shown as unconfirmed.
//! - A finding that needs no race and no fault is kept, and the search goes on for others.
//! - When a run teaches us of a poller or a timer, the search begins again.
//! - `holds` needs an exhausted search, some bursts, a last serial run like the first, pollers that stay idle,
//!   a wait for slow timers, and no doubt.

mod aged_values;
mod announcer;
mod arrivals;
mod blocked;
mod breakers;
mod budget;
mod bursts;
mod causes;
mod confirmation;
mod conflicts;
mod evaluator;
mod evidence;
mod fault_trials;
mod findings;
mod listeners;
pub(crate) mod live;
mod long_leases;
mod metrics;
mod moved_faults;
mod notes;
mod observations;
mod report;
mod requeues;
mod sampling;
pub(crate) mod saved;
mod schedule;
mod shown;
mod slow_timers;
pub(crate) mod stepper;
#[cfg(test)]
mod tests;
pub(crate) mod triggers;

use std::sync::Arc;

use announcer::Announcer;
use budget::Budget;
use confirmation::Confirmation;
use evaluator::RunEvaluator;
use fake_brokers::{Act, Broker};
use findings::{Finding, Findings};
use live::Desk;
use observations::Observations;
use report::Report;
use sampling::Sampled;
use saved::SavedRun;
use schedule_search::{End, Limits, Outcome, Plan, Search};
use sql_check::external::run_on_thread;
use sql_check::{Failure, Progress};
use tokio::task::LocalSet;
use tokio::time::Instant;
use tracing::{debug, info};

use crate::Options;
use crate::analysis::explain::poison_message;
use crate::file::{FaultKind, TestFile};
use crate::judge::Judged;
use crate::judge::activity::Activity;
use crate::judge::verdict::Violation;
use crate::limits::waits;
use crate::report::doubt::{Doubts, Reason};
use crate::report::{Replayed, STATUS_INVARIANT, Tested};
use crate::run::record::Record;
use crate::run::{Halt, Variation};
use crate::step::Step;
use crate::step::ids::MoveId;
use crate::world::World;

/// The maximum number of search restarts caused by newly discovered timers and pollers.
const RESTARTS_MAX: usize = 40;

/// Drives a test: the search, stress runs, sampled runs, replays and interactive runs.
pub(crate) struct Explorer<'w> {
    evaluator: RunEvaluator<'w>,
    options: &'w Options,
    budget: Budget,
    has_begun: bool,
    /// Whether the user has been told which wait of their code slows the search.
    has_named_wait: bool,
    attempt: Attempt,
    announcer: Announcer,
    /// Serves the runs that a user requests from the dashboard or steps through. `None` in a plain test.
    desk: Option<Desk>,
    /// Set once the test has fallen back from the systematic search to real-time (sampled) runs.
    sampled: Option<Sampled>,
}

/// The results collected since the search last restarted.
#[derive(Default)]
struct Attempt {
    activity: Activity,
    observations: Observations,
    search: Option<Search>,
    findings: Findings,
    doubts: Doubts,
    /// Whether a worker fetched a row and did nothing with it, in a failing serial run that was discarded
    /// because no work was done. That row may be blocking the worker's queue.
    has_ignored_row: bool,
    /// Whether a request fails (5xx) even without concurrency, while a worker never gets any work.
    has_failing_request: bool,
    lease_trials: long_leases::Trials,
    listener_trials: listeners::Trials,
    metric_trials: metrics::Trials,
    fault_trials: fault_trials::Trials,
    quick_retries: requeues::Tried,
    /// The queue or topic of a message that succeeded only after the search had held it back.
    queue_of_held_message: Option<String>,
    /// A summary of the step at which a run last diverged from its planned schedule.
    divergence: Option<String>,
    replayed: Option<Replayed>,
    /// The verdict's sentence on the wait in which no timer changed the result.
    timer_caveat: Option<String>,
    /// Whether the dashboard's list of fault scenarios has been built since the search last restarted.
    is_surveyed: bool,
    /// Whether all runs and checks needed for the verdict have completed.
    is_over: bool,
    /// The search was ended in the middle of a run, long after the time limit.
    was_cut_off: bool,
}

impl Attempt {
    fn end(&self) -> Option<End> {
        self.search.as_ref().map(Search::end)
    }

    fn pending(&self) -> usize {
        self.search.as_ref().map_or(0, Search::pending)
    }

    fn has_diverged(&self) -> bool {
        matches!(self.end(), Some(End::Stopped(schedule_search::Reason::Diverged(_))))
    }

    fn has_stalled(&self) -> bool {
        matches!(self.end(), Some(End::Stopped(schedule_search::Reason::Stalled(_))))
    }

    fn has_late_work(&self) -> bool {
        self.doubts.iter().any(|doubt| doubt.reason.is_late_work())
    }

    /// Whether the processes have run freely, so that a slow timer could fire.
    fn has_awaited_timers(&self) -> bool {
        let has_fired = self.doubts.iter().any(|doubt| {
            matches!(doubt.reason, Reason::ChangedOnlyByTimer { .. } | Reason::ChangedAfterRun { .. })
        });
        has_fired || self.timer_caveat.is_some()
    }

    /// Stores a failing run, and adds any reasons why it may be a false positive to the report.
    fn keep(&mut self, finding: Finding) {
        self.doubts.extend(finding.violation.doubts().cloned());
        self.findings.add(finding, self.search.is_some());
    }

    /// Adds the reasons for an inconclusive verdict that span all runs, such as a worker that never got work.
    fn add_last_doubts(&mut self, evaluator: &RunEvaluator<'_>) {
        let (world, activity) = (evaluator.world(), &self.activity);
        // If all requests were rejected or no work was done, a serial violation does not show a bug.
        if activity.is_all_turned_away(&world.file)
            || !activity.idle_workers(world).is_empty() && !activity.has_changed
        {
            let dropped = self.findings.take_serial();
            self.has_ignored_row =
                dropped.as_ref().is_some_and(|finding| finding.judged.record.has_ignored_row());
            // A request that fails is probably why the workers are idle, so the report shows its error.
            let failed = dropped.filter(|finding| finding.judged.breaks_any(&[STATUS_INVARIANT.into()]));
            if let Some(mut failed) = failed.filter(|_| !activity.idle_workers(world).is_empty()) {
                failed.violation = Violation::default();
                self.has_failing_request = true;
                self.findings.add(failed, false);
            }
        }
        if self.findings.confirmed().is_some() {
            self.doubts.extend(evaluator.baseline().and_then(|baseline| baseline.doubt.clone()));
            if !self.findings.has_main() {
                self.doubts.extend(activity.turned_away(&world.file));
                self.doubts.extend(activity.idle_workers(world));
            }
            return;
        }
        // Skip the coverage checks if work stalled or ran late, since the runs then only seem empty.
        if !self.has_stalled() && !self.has_late_work() {
            self.doubts.extend(activity.doubts(world));
        }
        self.doubts.extend(evidence::doubts_about_world(evaluator));
        self.doubts.extend(evaluator.runner.timing.endless_jobs.doubts.to_vec());
        self.doubts.extend(evaluator.runner.timing.tries.doubts.to_vec());
        let held_message = self.queue_of_held_message.clone().map(|queue| Reason::RetriesMayRunOut { queue });
        self.doubts.extend(held_message.map(|reason| reason.at(world.cast.line_of_system())));
        if self.end() == Some(End::Exhausted) {
            self.doubts.extend(self.observations.doubts_about_leases(&evaluator.runner));
            let collision = world.testbed.brokers.ask(Broker::collision_doubt).map(Reason::Unsupported);
            self.doubts.extend(collision.map(|reason| reason.at(world.cast.line_of_system())));
        }
    }
}

/// Sets up the system under test on a dedicated thread, calls `work`, and tears the system down. Returns the
/// result and any warnings. `work` gets the setup's start time, and must honour cancellation.
pub(crate) async fn with_world<T: Send + 'static>(
    file: &TestFile,
    options: &Options,
    work: impl AsyncFnOnce(&mut World, &Options, Instant) -> Result<T, Failure> + Send + 'static,
) -> Result<(T, Vec<String>), Failure> {
    let (file, options) = (Arc::clone(&file.0), options.clone());
    let thread = sql_check::Options { cancel: options.cancel.clone(), ..sql_check::Options::default() };
    run_on_thread(&thread, async move |thread| {
        let (options, started) = (Options { cancel: thread.cancel, ..options }, Instant::now());
        let test = async {
            let mut world = World::open(file, &options).await?;
            let result = match options.cancel.run_until_cancelled(world.set_up()).await {
                Some(Err(failure)) if world.testbed.obstacle().is_none() => Err(failure),
                Some(_) => {
                    world.adopt_default_faults();
                    work(&mut world, &options, started).await
                }
                None => Err(Failure::Cancelled),
            };
            let result = result.map_err(|failure| world.mask(failure));
            let warnings = world.close().await;
            result.map(|value| (value, warnings))
        };
        // Dropping the `LocalSet` cancels every task, which closes every socket.
        LocalSet::new().run_until(test).await
    })
    .await
}

/// Searches until done, out of time or cancelled, and returns the report. `started` is when setup began.
pub(crate) async fn explore(
    world: &mut World,
    options: &Options,
    started: Instant,
    progress: &mut dyn FnMut(Progress),
) -> Result<Tested, Failure> {
    let mut explorer = Explorer::new(world, options, started);
    let time_is_up = explorer.budget.cutoff();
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
            if let Some(search) = &mut explorer.attempt.search {
                search.stop(schedule_search::Reason::Time);
            }
        }
        None if explorer.budget.runs() == 0 => return Err(Failure::Cancelled),
        None => {
            if let Some(search) = &mut explorer.attempt.search {
                search.stop(schedule_search::Reason::Cancelled);
            }
        }
    }
    explorer.choose_method();
    Ok(explorer.report())
}

impl<'w> Explorer<'w> {
    fn new(world: &'w mut World, options: &'w Options, started: Instant) -> Self {
        Self {
            budget: Budget::new(options, started, world.testbed.grace.spent.clone()),
            evaluator: RunEvaluator::new(world),
            options,
            has_begun: false,
            has_named_wait: false,
            announcer: Announcer::new(options),
            attempt: Attempt::default(),
            desk: None,
            sampled: None,
        }
    }

    /// Sends the user an immediate notice, with secrets masked.
    fn notify(&self, text: &str) {
        let Some(notify) = &self.options.on_notice else { return };
        let mut text = text.to_owned();
        self.evaluator.runner.world.secrets.mask(&mut text);
        notify(&text);
    }

    /// Tells the user once, while the search goes on, if it spends its time in a wait of their code.
    fn name_slowest_wait(&mut self) {
        if !self.has_named_wait
            && self.attempt.findings.shown().is_none()
            && let Some(advice) = self.evaluator.runner.timing.delays.advice(self.budget.elapsed())
        {
            self.has_named_wait = true;
            self.notify(&advice);
        }
    }

    /// Records why the verdict is inconclusive, without blaming a particular process.
    fn doubt(&mut self, reason: Reason) {
        self.attempt.doubts.add(reason.at(self.evaluator.runner.world.cast.line_of_system()));
    }

    /// Turns an error into an undecided verdict if the system is known to do something that we cannot test.
    fn excuse_by_obstacle(&mut self, result: Result<(), Failure>) -> Result<(), Failure> {
        let Some(obstacle) = self.evaluator.runner.world.testbed.obstacle().filter(|_| result.is_err())
        else {
            return result;
        };
        self.replace_attempt(Attempt::default());
        if let Some(record) = self.evaluator.runner.unfinished_run.take() {
            self.budget.count_run();
            self.attempt.doubts.extend(record.stall().cloned());
            // The rounds of a loop have repeated its violation.
            let is_repeatable = record.round().is_some();
            let violation = confirmation::rested_violation(&self.evaluator, &record, &[], None);
            let violation = Violation { is_repeatable, ..violation };
            let mut finding = Finding::new(Judged::by_invariants(record), violation, self.budget.runs());
            finding.cause = poison_message(&finding.evidence(None));
            self.attempt.keep(finding);
        }
        if self.attempt.findings.has_main() {
            (self.attempt.doubts, self.attempt.is_over) = (Doubts::default(), true);
        } else {
            self.attempt.doubts.add(obstacle);
        }
        Ok(())
    }

    fn replace_attempt(&mut self, attempt: Attempt) -> Attempt {
        self.evaluator.forget_judge();
        std::mem::replace(&mut self.attempt, attempt)
    }

    fn decide(&self) -> Report<'_> {
        Report::decide(&self.evaluator.runner, &self.attempt, &self.budget)
    }

    /// Whether the search has made all its runs, and has found neither a violation nor a doubt.
    fn would_hold(&self) -> bool {
        let (_, doubts) = self.decide().into_verdict();
        self.attempt.end() == Some(End::Exhausted)
            && self.attempt.findings.shown().is_none()
            && doubts.is_empty()
    }

    fn report(&self) -> Tested {
        self.decide().write(&self.evaluator, self.sampled.as_ref(), self.preemptions())
    }

    fn is_stop_asked(&self) -> bool {
        self.desk.as_ref().is_some_and(|desk| desk.stops_search)
    }

    fn preemptions(&self) -> usize {
        let of_file = self.evaluator.runner.world.file.preemptions.filter(|_| !self.options.overrides_file);
        of_file.unwrap_or(self.options.preemptions)
    }

    async fn run(&mut self, progress: &mut dyn FnMut(Progress)) -> Result<(), Failure> {
        let replay = self.options.replay.as_deref();
        let saved = replay.map(|text| SavedRun::read(text, &self.evaluator.runner.world.file)).transpose()?;
        for restart in 0..RESTARTS_MAX {
            let result = match &saved {
                Some(saved) => self.replay(saved).await,
                None => self.search(progress).await,
            };
            let Err(halt) = result else {
                self.attempt.is_over = true;
                return Ok(());
            };
            self.evaluator.recover(halt).await?;
            info!(restart, "the search begins again");
        }
        self.doubt(Reason::TimersKeptComing { restarts: RESTARTS_MAX });
        Ok(())
    }

    /// Discards earlier results and establishes the serial baseline, before the search starts or restarts.
    async fn prepare(&mut self) -> Result<(), Halt> {
        if let Some(obstacle) = self.evaluator.runner.world.testbed.obstacle() {
            return Err(Failure::from(obstacle.to_error()).into());
        }
        let is_retaken = std::mem::replace(&mut self.has_begun, true);
        if self.evaluator.runner.timing.has_been_surprised() {
            self.evaluator.runner.await_suspected_metrics().await?;
        }
        self.replace_attempt(Attempt::default());
        self.evaluator.prepare(is_retaken, &mut self.attempt.activity).await
    }

    async fn search(&mut self, progress: &mut dyn FnMut(Progress)) -> Result<(), Halt> {
        self.prepare().await?;
        if !self.budget.is_clock_running() {
            self.evaluator.runner.world.announce_sql_error();
        }
        let (file, activity) = (self.evaluator.runner.world.file.clone(), &self.attempt.activity);
        if activity.is_all_turned_away(&file) && !activity.has_changed && file.programs.len() == 1 {
            self.attempt.doubts.extend(activity.turned_away(&file));
            return Ok(());
        }
        let commits = |step: &Step| step.broker().is_some_and(|step| step.act == Act::Commit);
        if !self.evaluator.serial_run().is_some_and(|serial| serial.steps().iter().any(commits)) {
            self.evaluator.watch_for_auto_commits().await?;
        }
        self.serve_requests().await?;
        self.budget.start_clock();
        progress(self.budget.progress(1));
        self.search_orders(&Variation::default(), progress).await?;
        for placement in 0..self.evaluator.world().testbed.brokers.ask(Broker::key_placements) {
            if self.attempt.end() != Some(End::Exhausted) || self.attempt.findings.confirmed().is_some() {
                break;
            }
            let variation = Variation { key_placement: Some(placement), ..Variation::default() };
            self.search_orders(&variation, progress).await?;
        }
        // Skip stress runs after a loop or an unconfirmed serial violation, which they would only reproduce.
        let is_in_doubt = self.attempt.observations.has_endless_retries()
            || self.attempt.findings.shown().is_some_and(|finding| finding.judged.record.is_serial());
        let has_finding = self.attempt.findings.confirmed().is_some();
        if !has_finding && self.attempt.has_diverged() {
            self.evaluator.runner.await_suspected_metrics().await?;
        }
        if !has_finding && self.attempt.has_diverged() && self.evaluator.runner.world.renews_tokens() {
            // An expiring in-memory cache may cause the divergence, so switch to fresh processes.
            return Err(self.evaluator.runner.give_up_renewal().await);
        }
        if !has_finding && !is_in_doubt && !self.is_stop_asked() {
            self.burst().await?;
        }
        self.conclude().await
    }

    /// Makes the runs of one search, until it is exhausted, has a finding or reaches a limit.
    async fn search_orders(
        &mut self,
        variation: &Variation,
        progress: &mut dyn FnMut(Progress),
    ) -> Result<(), Halt> {
        self.attempt.search =
            Some(Search::new(Limits::new(self.preemptions(), self.options.reduce).with_faults_first()));
        while let Some(mut plan) = self.next_plan() {
            let outcome = match self.explore(&mut plan, variation).await {
                Ok(outcome) => outcome,
                Err(Halt::Surprised(surprise)) => {
                    if self.evaluator.runner.recover(Some(surprise)).await? {
                        return Err(Halt::Learned);
                    } else {
                        Outcome::Disturbed
                    }
                }
                Err(halt) => return Err(halt),
            };
            if plan.has_diverged() {
                self.evaluator.runner.await_suspected_metrics().await?;
            }
            let Some(search) = &mut self.attempt.search else { break };
            search.record(plan, outcome);
            if self.attempt.observations.has_endless_retries() {
                // Each further run that meets this loop would take as long.
                search.stop(schedule_search::Reason::Stalled(String::new()));
            }
            progress(self.budget.progress(search.pending()));
            self.name_slowest_wait();
            self.serve_requests().await?;
        }
        Ok(())
    }

    fn next_plan(&mut self) -> Option<Plan> {
        let is_found = self.attempt.findings.are_enough(&self.evaluator.world().file, self.budget.runs());
        let is_stop_asked = self.is_stop_asked();
        let search = self.attempt.search.as_mut()?;
        if is_found {
            search.found();
        } else if is_stop_asked {
            search.stop(schedule_search::Reason::Cancelled);
        } else if search.pending() > 0 && self.budget.is_out_of_runs() {
            search.stop(schedule_search::Reason::Runs);
        } else if search.pending() > 0 && self.budget.is_out_of_time() {
            search.stop(schedule_search::Reason::Time);
        }
        search.next_run()
    }

    async fn explore(&mut self, plan: &mut Plan, variation: &Variation) -> Result<Outcome, Halt> {
        self.evaluator.warm_up().await?;
        let (began, reading) = (Instant::now(), self.evaluator.reading());
        let mut had_choice = false;
        let mut run = self.evaluator.runner.begin(variation).await?;
        run.follow(|choices, offer| {
            had_choice |= choices.len() > 1;
            plan.choose(offer)
        })
        .await?;
        let record = run.finish(reading).await?;
        self.evaluator.check_ids(&record)?;
        self.budget.count_run();
        if self.budget.runs().is_power_of_two() {
            self.evaluator.runner.world.testbed.fleet.check_connections()?;
        }
        self.budget.add_run_time(began.elapsed());
        debug!(run = self.budget.runs(), cost = plan.cost(), steps = record.steps().len(), diverged = plan.has_diverged(), took = ?began.elapsed(), "run made");
        self.attempt.activity.had_choice |= had_choice;
        if plan.has_diverged() {
            let step = record.move_of_step().position(|taken| *taken >= MoveId::new(plan.followed()));
            self.attempt.divergence = step.map(|step| record.steps()[step].body.outline());
        }
        let outcome = match record.stall() {
            Some(stall) => Outcome::Stalled(stall.reason.to_string()),
            None => Outcome::Completed {
                conflicts: conflicts::between_moves(self.evaluator.runner.world, &record),
                was_contended: record.was_contended(),
                was_unusual: record.was_unusual(),
            },
        };
        let quick_retries = self.plan_quick_retries(&record);
        let is_first_stall = self.attempt.observations.most_frequent_stall().is_none();
        self.note(&record).await?;
        if is_first_stall && breakers::has_spun(&record) {
            breakers::check(&mut self.evaluator, &record, &[]).await?;
        }
        let judged = self.evaluator.judge(record).await?;
        self.consider(judged).await?;
        self.try_quick_retries(quick_retries).await?;
        Ok(outcome)
    }

    /// Collects a run's statistics, and saves its schedule if a later check must replay it. Call right after
    /// the run, because this reads the database.
    async fn note(&mut self, record: &Record) -> Result<(), Halt> {
        let (evaluator, attempt) = (&mut self.evaluator, &mut self.attempt);
        attempt.activity.add(evaluator.world(), record);
        attempt.lease_trials.add(record);
        attempt.listener_trials.add(record);
        attempt.fault_trials.add_outages(record, evaluator.serial_run());
        if evaluator.world().file.faults.contains(&FaultKind::Crash) {
            attempt.fault_trials.add_crashes_between_jobs(record);
        }
        attempt.doubts.extend(evidence::untested_retry(evaluator, record));
        attempt.observations.add(evaluator.runner.world, record, &mut attempt.doubts);
        attempt.metric_trials.add(&mut evaluator.runner, record).await
    }

    /// Tries to confirm any new violation in a run, and stores it as a finding.
    async fn consider(&mut self, judged: Judged) -> Result<(), Halt> {
        self.attempt.doubts.extend(judged.record.doubts().to_vec());
        let broken = self.attempt.findings.newly_broken(&judged);
        if broken.is_empty() {
            return Ok(());
        }
        self.attempt.findings.pending = Some(Finding::new(judged, Violation::default(), self.budget.runs()));
        let result = self.confirm(broken).await;
        if let Some(mut finding) = self.attempt.findings.pending.take().filter(|_| result.is_ok()) {
            if finding.judged.record.stall().is_some() {
                finding.cause = poison_message(&finding.evidence(self.evaluator.serial_run()));
            }
            self.attempt.keep(finding);
        }
        result
    }

    /// Replays the failing run that was just found, to confirm its violation of the `broken` invariants.
    async fn confirm(&mut self, broken: Vec<String>) -> Result<(), Halt> {
        let Self { evaluator, attempt, announcer, .. } = self;
        let has_unconfirmed = attempt.findings.has_unconfirmed();
        let Some(seen) = &mut attempt.findings.pending else { return Ok(()) };
        let mut confirmation = Confirmation::new(evaluator, seen, broken.clone());
        if !has_unconfirmed || !confirmation.has_excuse() {
            confirmation.check_aged_values(evaluator).await?;
        }
        if confirmation.may_succeed() {
            let first = confirmation.first_run();
            let waits = confirmation::may_be_late(evaluator, first, &broken)
                || breakers::keeps_refusing(&first.record);
            if self.desk.is_none() {
                announcer.announce(
                    first,
                    evaluator.serial_run(),
                    waits.then_some(evaluator.world().testbed.grace.length),
                );
            }
            confirmation.replay(evaluator, &mut attempt.doubts).await?;
        }
        Ok(())
    }

    /// Shrinks the finding that the report will show, and looks for its cause.
    async fn explain_finding(&mut self) -> Result<(), Halt> {
        let Some(mut search) = self.attempt.findings.cause_search() else { return Ok(()) };
        if self.attempt.replayed.is_none() {
            search.shrink(&mut self.evaluator).await?;
        }
        search.establish(&mut self.evaluator).await
    }

    /// Ends a search: checks for missed timers and state leaked between runs, and explains any violation.
    async fn conclude(&mut self) -> Result<(), Halt> {
        if self.attempt.end() == Some(End::Exhausted) {
            self.try_other_faults().await?;
        }
        let (evaluator, attempt) = (&mut self.evaluator, &mut self.attempt);
        if attempt.end() == Some(End::Exhausted) && attempt.findings.confirmed().is_none() {
            evaluator.watch_for_auto_commits().await?;
            attempt.doubts.extend(attempt.lease_trials.run(evaluator).await?);
            attempt.listener_trials.run(evaluator).await?;
            attempt.metric_trials.run(evaluator, &mut attempt.doubts).await?;
            let has_backlog = attempt.activity.unattended_queue(evaluator.world()).is_some();
            let settle = if has_backlog { waits::SETTLE_WITH_BACKLOG } else { waits::SETTLE };
            evaluator.runner.await_timers(evaluator.world().file.settle.unwrap_or(settle)).await?;
        }
        if !attempt.has_stalled() {
            evaluator.repeat_baseline(&mut attempt.activity).await?;
        }
        if attempt.end() == Some(End::Exhausted) && attempt.findings.shown().is_none() {
            attempt.doubts.extend(evaluator.runner.watch_idle_polls().await?);
        }
        evaluator.runner.world.testbed.fleet.check_connections()?;
        self.explain_finding().await?;
        self.attempt.add_last_doubts(&self.evaluator);
        if self.would_hold() {
            self.await_slow_timers().await?;
        }
        Ok(())
    }
}
