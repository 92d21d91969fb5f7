//! Makes the runs that the search asks for, and decides what may be claimed from them.
//!
//! - A finding is replayed before it counts. One that does not replay is shown as unconfirmed.
//! - A finding that needs no race and no fault is kept, and the search goes on for others.
//! - When a run teaches us of a poller or a timer, the search begins again.
//! - `holds` needs an exhausted search, some bursts, a last serial run like the first, and no doubt.

mod aged_values;
mod announcer;
mod blocked;
mod breakers;
mod budget;
mod bursts;
mod causes;
mod confirmation;
mod conflicts;
mod evidence;
mod findings;
mod listeners;
pub mod live;
mod long_leases;
mod metrics;
mod notes;
mod observations;
mod player;
mod report;
mod sampling;
pub mod saved;
mod schedule;
mod shown;
pub mod stepper;
#[cfg(test)]
mod tests;
pub mod triggers;

use std::sync::Arc;

use announcer::Announcer;
use broker::Act;
use budget::Budget;
use confirmation::Confirmation;
use findings::{Finding, Findings};
use live::Desk;
use observations::Observations;
use player::Player;
use report::Report;
use sampling::Sampled;
use saved::SavedRun;
use script::external::run_on_thread;
use script::{Failure, Progress};
use search::{End, Limits, Outcome, Plan, Search};
use tokio::task::LocalSet;
use tokio::time::Instant;
use tracing::{debug, info};

use crate::Options;
use crate::file::TestFile;
use crate::judge::Judged;
use crate::judge::activity::Activity;
use crate::judge::verdict::Violation;
use crate::limits::waits;
use crate::report::doubt::{Doubts, Reason};
use crate::report::{Replayed, STATUS_INVARIANT, Tested};
use crate::run::record::Record;
use crate::run::{Halt, Variation};
use crate::step::Step;
use crate::world::World;

/// How often the search begins again with what a run has taught.
const RESTARTS_MAX: usize = 40;

/// Decides which runs are made next: those of the search, bursts, samples, a replay, or those that a user asks for.
pub struct Explorer<'w> {
    player: Player<'w>,
    options: &'w Options,
    budget: Budget,
    has_begun: bool,
    attempt: Attempt,
    announcer: Announcer,
    /// The user's requests, in a live system.
    desk: Option<Desk>,
    /// The state of sampling, once the search has been given up for sampling.
    sampled: Option<Sampled>,
}

/// The results since the search last began.
#[derive(Default)]
struct Attempt {
    activity: Activity,
    observations: Observations,
    search: Option<Search>,
    findings: Findings,
    doubts: Doubts,
    /// A finding in a serial order was dropped, whose worker did nothing with a row that its poll returned.
    has_ignored_row: bool,
    /// A request fails even in a serial order, and leaves the workers without work.
    has_failing_request: bool,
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
        matches!(self.end(), Some(End::Stopped(search::Reason::Diverged(_))))
    }

    fn has_stalled(&self) -> bool {
        matches!(self.end(), Some(End::Stopped(search::Reason::Stalled(_))))
    }

    fn has_late_work(&self) -> bool {
        self.doubts.iter().any(|doubt| doubt.reason.is_late_work())
    }

    /// Keeps a finding, and its excuses as doubts. A replay and samples have no search that could go on.
    fn keep(&mut self, finding: Finding) {
        self.doubts.extend(finding.violation.doubts().cloned());
        self.findings.add(finding, self.search.is_some());
    }

    /// Adds the doubts that only all the runs together show.
    fn add_last_doubts(&mut self, player: &Player<'_>) {
        let (world, activity) = (player.world(), &self.activity);
        // Neither says anything about the code under test.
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
            self.doubts.extend(player.baseline().and_then(|baseline| baseline.doubt.clone()));
            if !self.findings.has_main() {
                self.doubts.extend(activity.turned_away(&world.file));
                self.doubts.extend(activity.idle_workers(world));
            }
            return;
        }
        // Late work is done outside the runs, which then seem to have tested nothing.
        if !self.has_stalled() && !self.has_late_work() {
            self.doubts.extend(activity.doubts(world));
        }
        self.doubts.extend(evidence::doubts_about_world(player));
        if self.end() == Some(End::Exhausted) {
            self.doubts.extend(self.observations.doubts_about_leases(&player.runner));
        }
    }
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
            explorer.attempt.search.iter_mut().for_each(|search| search.stop(search::Reason::Time));
        }
        None if explorer.budget.runs() == 0 => return Err(Failure::Cancelled),
        None => explorer.attempt.search.iter_mut().for_each(|search| search.stop(search::Reason::Cancelled)),
    }
    explorer.choose_method();
    Ok(explorer.report())
}

impl<'w> Explorer<'w> {
    fn new(world: &'w mut World, options: &'w Options, started: Instant) -> Self {
        Self {
            budget: Budget::new(options, started, world.rig.grace.spent.clone()),
            player: Player::new(world),
            options,
            has_begun: false,
            announcer: Announcer::new(options),
            attempt: Attempt::default(),
            desk: None,
            sampled: None,
        }
    }

    /// Shows the user a text at once, without its secrets.
    fn notify(&self, text: &str) {
        let Some(notify) = &self.options.on_notice else { return };
        let mut text = text.to_owned();
        self.player.runner.world.secrets.mask(&mut text);
        notify(&text);
    }

    /// Notes a doubt that belongs to no process in particular.
    fn doubt(&mut self, reason: Reason) {
        self.attempt.doubts.add(reason.at(self.player.runner.world.cast.line_of_system()));
    }

    /// A search that fails in a world that cannot be tested is undecided, and no fault of the user's.
    fn excuse_by_obstacle(&mut self, result: Result<(), Failure>) -> Result<(), Failure> {
        let Some(obstacle) = self.player.runner.world.rig.obstacle().filter(|_| result.is_err()) else {
            return result;
        };
        self.replace_attempt(Attempt::default());
        self.attempt.doubts.add(obstacle);
        Ok(())
    }

    fn replace_attempt(&mut self, attempt: Attempt) -> Attempt {
        self.player.forget_judge();
        std::mem::replace(&mut self.attempt, attempt)
    }

    fn decide(&self) -> Report<'_> {
        Report::decide(&self.player.runner, &self.attempt, &self.budget)
    }

    fn report(&self) -> Tested {
        self.decide().write(&self.player, self.sampled.as_ref(), self.preemptions())
    }

    fn is_stop_asked(&self) -> bool {
        self.desk.as_ref().is_some_and(|desk| desk.stops_search)
    }

    fn preemptions(&self) -> usize {
        let of_file = self.player.runner.world.file.preemptions.filter(|_| !self.options.overrides_file);
        of_file.unwrap_or(self.options.preemptions)
    }

    async fn run(&mut self, progress: &mut dyn FnMut(Progress)) -> Result<(), Failure> {
        let replay = self.options.replay.as_deref();
        let saved = replay.map(|text| SavedRun::read(text, &self.player.runner.world.file)).transpose()?;
        for restart in 0..RESTARTS_MAX {
            let result = match &saved {
                Some(saved) => self.replay(saved).await,
                None => self.search(progress).await,
            };
            let Err(halt) = result else {
                self.attempt.is_over = true;
                return Ok(());
            };
            self.player.recover(halt).await?;
            info!(restart, "the search begins again");
        }
        self.doubt(Reason::TimersKeptComing { restarts: RESTARTS_MAX });
        Ok(())
    }

    /// Begins an attempt.
    async fn prepare(&mut self) -> Result<(), Halt> {
        if let Some(obstacle) = self.player.runner.world.rig.obstacle() {
            return Err(Failure::from(obstacle.to_error()).into());
        }
        let is_retaken = std::mem::replace(&mut self.has_begun, true);
        if self.player.runner.timing.has_been_surprised() {
            self.player.runner.await_suspected_metrics().await?;
        }
        self.replace_attempt(Attempt::default());
        self.player.prepare(is_retaken, &mut self.attempt.activity).await
    }

    async fn search(&mut self, progress: &mut dyn FnMut(Progress)) -> Result<(), Halt> {
        self.prepare().await?;
        if !self.budget.is_clock_running() {
            self.player.runner.world.announce_sql_error();
        }
        let (file, activity) = (self.player.runner.world.file.clone(), &self.attempt.activity);
        if activity.is_all_turned_away(&file) && !activity.has_changed && file.programs.len() == 1 {
            self.attempt.doubts.extend(activity.turned_away(&file));
            return Ok(());
        }
        let commits = |step: &Step| step.broker().is_some_and(|step| step.act == Act::Commit);
        if !self.player.serial_run().is_some_and(|serial| serial.steps().iter().any(commits)) {
            self.player.watch_for_auto_commits().await?;
        }
        self.serve_requests().await?;
        self.budget.start_clock();
        progress(self.budget.progress(1));
        self.attempt.search =
            Some(Search::new(Limits::new(self.preemptions(), self.options.reduce).with_faults_first()));
        while let Some(mut plan) = self.next_plan() {
            let outcome = match self.explore(&mut plan).await {
                Ok(outcome) => outcome,
                Err(Halt::Surprised(surprise)) => match self.player.runner.recover(Some(surprise)).await? {
                    true => return Err(Halt::Learned),
                    false => Outcome::Disturbed,
                },
                Err(halt) => return Err(halt),
            };
            if plan.has_diverged() {
                self.player.runner.await_suspected_metrics().await?;
            }
            let Some(search) = &mut self.attempt.search else { break };
            search.record(plan, outcome);
            progress(self.budget.progress(search.pending()));
            self.serve_requests().await?;
        }
        // A burst would only show again what is in doubt in a serial order.
        let is_in_doubt =
            self.attempt.findings.shown().is_some_and(|finding| finding.judged.record.is_serial());
        let has_finding = self.attempt.findings.confirmed().is_some();
        if !has_finding && self.attempt.has_diverged() {
            self.player.runner.await_suspected_metrics().await?;
        }
        if !has_finding && self.attempt.has_diverged() && self.player.runner.world.renews_tokens() {
            // A cache that expires in the middle of some runs does not in new processes.
            return Err(self.player.runner.give_up_renewal().await);
        }
        if !has_finding && !is_in_doubt && !self.is_stop_asked() {
            self.burst().await?;
        }
        self.conclude().await
    }

    /// The plan of the next run; none when the search is over.
    fn next_plan(&mut self) -> Option<Plan> {
        let is_found = self.attempt.findings.are_enough(&self.player.world().file, self.budget.runs());
        let is_stop_asked = self.is_stop_asked();
        let search = self.attempt.search.as_mut()?;
        if is_found {
            search.found();
        } else if is_stop_asked {
            search.stop(search::Reason::Cancelled);
        } else if search.pending() > 0 && self.budget.is_out_of_runs() {
            search.stop(search::Reason::Runs);
        } else if search.pending() > 0 && self.budget.is_out_of_time() {
            search.stop(search::Reason::Time);
        }
        search.next_run()
    }

    /// Makes and judges one run of the search.
    async fn explore(&mut self, plan: &mut Plan) -> Result<Outcome, Halt> {
        self.player.warm_up().await?;
        let (began, reading) = (Instant::now(), self.player.reading());
        let mut had_choice = false;
        let mut run = self.player.runner.begin(&Variation::default()).await?;
        run.follow(|choices, offer| {
            had_choice |= choices.len() > 1;
            plan.choose(offer)
        })
        .await?;
        let record = run.finish(reading).await?;
        self.player.check_ids(&record)?;
        self.budget.count_run();
        if self.budget.runs().is_power_of_two() {
            self.player.runner.world.rig.fleet.check_connections()?;
        }
        self.budget.add_run_time(began.elapsed());
        debug!(run = self.budget.runs(), cost = plan.cost(), steps = record.steps().len(), diverged = plan.has_diverged(), took = ?began.elapsed(), "run made");
        self.attempt.activity.had_choice |= had_choice;
        if plan.has_diverged() {
            let step = record.move_of_step().iter().position(|taken| *taken >= plan.followed());
            self.attempt.divergence = step.map(|step| record.steps()[step].body.outline());
        }
        let outcome = match record.stall() {
            Some(stall) => Outcome::Stalled(stall.reason.to_string()),
            None => Outcome::Completed {
                conflicts: conflicts::between_moves(self.player.runner.world, &record),
                was_contended: record.was_contended(),
                was_unusual: record.was_unusual(),
            },
        };
        let is_first_stall = self.attempt.observations.most_frequent_stall().is_none();
        self.note(&record).await?;
        if is_first_stall && breakers::has_spun(&record) {
            breakers::check(&mut self.player, &record, &[]).await?;
        }
        let judged = self.player.judge(record).await?;
        self.consider(judged).await?;
        Ok(outcome)
    }

    /// Takes in what a run of the search shows besides its verdict. Call it right after the run.
    async fn note(&mut self, record: &Record) -> Result<(), Halt> {
        let (player, attempt) = (&mut self.player, &mut self.attempt);
        attempt.activity.add(player.world(), record);
        attempt.lease_trials.add(record);
        attempt.listener_trials.add(record);
        attempt.doubts.extend(evidence::untested_retry(player, record));
        attempt.observations.add(player.runner.world, record, &mut attempt.doubts);
        attempt.metric_trials.add(&mut player.runner, record).await
    }

    /// Tries to confirm what a run of the search has newly broken, and keeps the finding.
    async fn consider(&mut self, judged: Judged) -> Result<(), Halt> {
        self.attempt.doubts.extend(judged.record.doubts().to_vec());
        let broken = self.attempt.findings.newly_broken(&judged);
        if broken.is_empty() {
            return Ok(());
        }
        self.attempt.findings.pending = Some(Finding::new(judged, Violation::default(), self.budget.runs()));
        let result = self.confirm(broken).await;
        if let Some(finding) = self.attempt.findings.pending.take().filter(|_| result.is_ok()) {
            self.attempt.keep(finding);
        }
        result
    }

    /// Checks the pending finding, which breaks these invariants.
    async fn confirm(&mut self, broken: Vec<String>) -> Result<(), Halt> {
        let Self { player, attempt, announcer, .. } = self;
        let has_unconfirmed = attempt.findings.has_unconfirmed();
        let Some(seen) = &mut attempt.findings.pending else { return Ok(()) };
        let mut confirmation = Confirmation::new(player, seen, broken.clone());
        if !has_unconfirmed || !confirmation.has_excuse() {
            confirmation.check_aged_values(player).await?;
        }
        if confirmation.may_succeed() {
            let first = confirmation.first_run();
            let waits =
                confirmation::may_be_late(player, first, &broken) || breakers::keeps_refusing(&first.record);
            if self.desk.is_none() {
                announcer.announce(
                    first,
                    player.serial_run(),
                    waits.then_some(player.world().rig.grace.length),
                );
            }
            confirmation.replay(player, &mut attempt.doubts).await?;
        }
        Ok(())
    }

    /// Shrinks the finding that the report will show, and looks for its cause.
    async fn explain_finding(&mut self) -> Result<(), Halt> {
        let Some(mut search) = self.attempt.findings.cause_search() else { return Ok(()) };
        if self.attempt.replayed.is_none() {
            search.shrink(&mut self.player).await?;
        }
        search.establish(&mut self.player).await
    }

    /// The checks between the last run of the search and the verdict.
    async fn conclude(&mut self) -> Result<(), Halt> {
        let (player, attempt) = (&mut self.player, &mut self.attempt);
        if attempt.end() == Some(End::Exhausted) && attempt.findings.confirmed().is_none() {
            player.watch_for_auto_commits().await?;
            attempt.doubts.extend(attempt.lease_trials.run(player).await?);
            attempt.listener_trials.run(player).await?;
            attempt.metric_trials.run(player, &mut attempt.doubts).await?;
            let has_backlog = attempt.activity.unattended_queue(player.world()).is_some();
            let settle = if has_backlog { waits::SETTLE_WITH_BACKLOG } else { waits::SETTLE };
            player.runner.await_timers(player.world().file.settle.unwrap_or(settle)).await?;
        }
        if !attempt.has_stalled() {
            player.repeat_baseline(&mut attempt.activity).await?;
        }
        player.runner.world.rig.fleet.check_connections()?;
        self.explain_finding().await?;
        self.attempt.add_last_doubts(&self.player);
        Ok(())
    }
}
