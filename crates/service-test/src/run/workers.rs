//! Determines when each worker has work, and when its job has ended.
//!
//! A poll becomes a move when a dry run of it finds work, so moves depend on the data and not on timers. The
//! resulting job lasts until the worker polls again. This module never releases an operation.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;
use typed_index_collections::TiVec;

use super::job::{Job, Retry};
use super::known_tries::Try;
use super::repeated_jobs::RepeatedJobs;
use super::statements::Completed;
use super::waiting::Watch;
use super::{Action, Choice, Halt, RunState};
use crate::limits::CACHED_MAX;
use crate::limits::waits::{self, DISMISS_PAUSE, DISMISS_PAUSE_MAX, Moment};
use crate::report::doubt::{Doubt, Reason, Stall};
use crate::step::ids::{ActorId, ChannelId, ProcessId, RoundId, StepId};
use crate::step::{TransactionEnd, hash};
use crate::transport::postgres::Trial;
use crate::transport::{Effect, OperationKind};
use crate::world::router::Line;
use crate::world::{Phase, Testbed};

/// The placeholder result hash for a poll without a dry run, such as a periodic task that is due.
const DUE: u64 = 0;
/// The most times that a timer task fires per run, since one that writes each time would never let it end.
const TICKS_MAX: u32 = 6;

#[derive(Default)]
struct Worker {
    job: Option<Job>,
    /// The cached result hash of each poll that would find work. `None` when the cache is stale.
    findings: Option<BTreeMap<RoundId, u64>>,
    /// The poll results that the worker ignored in this run, and when to try each again.
    fruitless: BTreeMap<(RoundId, u64), Retry>,
    /// The latest job that found something and had no effect, until any actor has one.
    last_try: Option<Try>,
    /// The periodic tasks whose tables another actor has used since they last ran.
    due: BTreeSet<RoundId>,
    has_run: BTreeSet<RoundId>,
    /// The error of a job that ended without effect, and that the worker would take again.
    failure: Option<String>,
    /// Whether no poll found a job in the latest dry runs, as when another copy has done the one that failed.
    has_empty_polls: bool,
    /// The polls that have had no work at some time since the worker's last job began.
    have_been_empty: BTreeSet<RoundId>,
    /// The worker's last SQL error, cleared by its next committed write or call.
    sql_error: Option<Doubt>,
}

#[derive(Default)]
pub(super) struct Workers {
    all: TiVec<ActorId, Worker>,
    /// The number of events that may have changed poll results. `last_change` is the latest one's time.
    changes: u64,
    last_change: Moment,
    /// Whether a commit may have sent a `NOTIFY` since notifications were last fetched.
    may_have_notified: bool,
    /// The timer tasks that have run since the last change, and so need not run again yet.
    fresh_ticks: BTreeSet<RoundId>,
    /// Set while we force a poll that should find nothing. Holds the worker's last job error, to restore it.
    forced_poll: Option<Option<String>>,
    repeated: RepeatedJobs,
    /// Whether this run repeats a try. A worker may then have given up, so what it ignores is not remembered.
    pub is_probing: bool,
}

impl Workers {
    pub(super) fn new(actors: usize) -> Self {
        Self { all: (0..actors).map(|_| Worker::default()).collect(), ..Self::default() }
    }

    /// A version counter: dry-run poll results remain valid until it changes.
    pub(super) fn changes(&self) -> u64 {
        self.changes
    }

    /// The polling loop that started the worker's current job.
    pub(crate) fn round_of(&self, actor: ActorId) -> Option<RoundId> {
        self.all[actor].job.as_ref()?.round()
    }

    /// Whether any poll returns work that its worker has ignored.
    pub(crate) fn have_work_in_sight(&self) -> bool {
        // Skip forced polls, which have only a placeholder result.
        self.all.iter().flat_map(|worker| worker.fruitless.keys()).any(|(_, answer)| *answer != DUE)
    }

    /// Returns a move that fires a timer task. Each fires once, then again after any effect or fault.
    pub(crate) fn tick_choice(&self, state: &RunState) -> Option<Choice> {
        let mut ticks =
            state.testbed.background().rounds.iter_enumerated().filter(|(_, round)| round.is_tick);
        let (id, round) = ticks.find(|(id, _)| !self.fresh_ticks.contains(id))?;
        let ticker = state.testbed.cast.worker_in(*round.senders.keys().next()?);
        (state.lane(ticker).jobs < TICKS_MAX)
            .then(|| Choice::durable(ticker, Action::Poll(id), hash(("tick", round.shape))))
    }

    /// Invalidates the cached dry-run results of all polls.
    pub(crate) fn outdate_trials(&mut self) {
        for worker in &mut self.all {
            worker.findings = None;
        }
        self.changes += 1;
        self.last_change = Moment::default();
    }

    /// Makes pending notifications and blocking Redis pops available as moves, and renews heartbeats.
    pub(crate) async fn wake_listeners(&mut self, testbed: &mut Testbed) -> Result<(), Failure> {
        if std::mem::take(&mut self.may_have_notified) {
            testbed.fetch_notifications().await?;
        }
        testbed.offer_pops()?;
        testbed.refresh_heartbeats(false).await
    }

    /// Dry-runs the workers' polls to determine which of them have work.
    pub(crate) async fn try_polls(&mut self, state: &mut RunState<'_>) -> Result<(), Failure> {
        for actor in state.testbed.cast.workers() {
            self.watch_for_handover(state, actor).await?;
            let is_ready = state.router().phase(state.process_of(actor)) == Phase::Ready;
            if is_ready && self.all[actor].findings.is_none() && self.may_poll(state, actor) {
                self.try_rounds(state, actor).await?;
            }
            for round in self.rounds_with_work(state, actor) {
                watch_for_second_poll(state, actor, round).await?;
            }
        }
        Ok(())
    }

    /// Detects a worker that hands jobs to another thread or task, by pausing its first job for one polling
    /// interval to see whether it polls again.
    async fn watch_for_handover(&self, state: &mut RunState<'_>, actor: ActorId) -> Result<(), Failure> {
        let job = self.all[actor].job.as_ref().filter(|_| !state.held_work(actor).is_empty());
        let Some((round, is_taken)) = job.and_then(|job| Some((job.round()?, job.has_commit()))) else {
            return Ok(());
        };
        let process = state.process_of(actor);
        let has_polled = |testbed: &Testbed| testbed.router().parked(process, round).is_some();
        let known = &mut state.testbed.background_mut().rounds[round];
        if is_taken && !known.is_periodic && !std::mem::replace(&mut known.was_watched_in_a_job, true) {
            let limit = waits::for_handover(known.interval);
            state.testbed.wait_until(limit, has_polled).await?;
            state.testbed.await_idle(process).await?;
        }
        if has_polled(state.testbed) {
            state.testbed.background_mut().note_handover(round);
        }
        Ok(())
    }

    /// The hash of a poll's dry-run result, or `None` if the worker is known to do nothing with it.
    pub(crate) fn work_in(
        &self,
        state: &RunState,
        actor: ActorId,
        round: RoundId,
        trial: Trial,
    ) -> Option<u64> {
        let answer = state.round(round).work_in(trial);
        answer.filter(|answer| !self.all[actor].fruitless.contains_key(&(round, *answer)))
    }

    /// Dry-runs each of a worker's polls, and caches which would find work.
    async fn try_rounds(&mut self, state: &mut RunState<'_>, actor: ActorId) -> Result<(), Failure> {
        let (process, mut findings) = (state.process_of(actor), BTreeMap::new());
        let mut has_empty_polls = true;
        for round in rounds_of(state, actor) {
            let known = state.round(round);
            let answer = if known.is_heartbeat && state.router().heartbeats.stands_in_for(process) {
                None
            } else if known.is_periodic {
                self.all[actor].due.contains(&round).then_some(DUE)
            } else {
                let trial = state.testbed.trial(process, round, &[]).await?;
                let is_empty = state.round(round).work_in(trial).is_none();
                has_empty_polls &= is_empty;
                self.all[actor].have_been_empty.extend(is_empty.then_some(round));
                self.work_in(state, actor, round, trial)
            };
            findings.extend(answer.map(|answer| (round, answer)));
        }
        self.all[actor].findings = Some(findings);
        self.all[actor].has_empty_polls = has_empty_polls;
        Ok(())
    }

    /// Whether the worker can start a job: it is idle, or can run a second job concurrently.
    fn may_poll(&self, state: &RunState, actor: ActorId) -> bool {
        let can_add_a_job = |job: &Job| {
            let mut rounds = rounds_of(state, actor).into_iter();
            rounds
                .any(|round| races_with_itself(state, actor, round) && job.allows_second(state.round(round)))
        };
        !state.is_under_way(actor) || self.all[actor].job.as_ref().is_some_and(can_add_a_job)
    }

    /// The polling loops that could start a job for the worker now.
    fn rounds_with_work(&self, state: &RunState, actor: ActorId) -> Vec<RoundId> {
        let rounds = self.all[actor].findings.iter().flat_map(BTreeMap::keys);
        let is_idle = !state.is_under_way(actor);
        let may_send = |round: &&RoundId| is_idle || races_with_itself(state, actor, **round);
        rounds.filter(|_| self.may_poll(state, actor)).filter(may_send).copied().collect()
    }

    pub(crate) fn poll_choices(&self, state: &RunState, actor: ActorId) -> Vec<Choice> {
        let waits_for_job = |round: RoundId| {
            let known = state.round(round);
            state.is_under_way(actor)
                && !known.overlaps
                && known.polls_in_state.get(&state_of_job(state, actor)) == Some(&false)
        };
        let rounds = self.rounds_with_work(state, actor).into_iter();
        let offered = rounds.filter(|round| !waits_for_job(*round) && !self.repeated.is_postponed(*round));
        offered.map(|round| poll_choice(state, actor, round)).collect()
    }

    /// The move for a poll that has work although it is postponed. Several workers take turns.
    pub(crate) fn postponed_poll(&self, state: &RunState) -> Option<Choice> {
        let poll_of = |actor| Some(poll_choice(state, actor, *self.rounds_with_work(state, actor).first()?));
        let polls = state.testbed.cast.workers().filter_map(poll_of);
        let poll = polls.min_by_key(|poll| state.lane(poll.actor()).jobs);
        poll.filter(|_| self.stranded_worker(state).is_none())
    }

    /// A worker whose endless job is still there at the limit on jobs, after a race or a fault. The run then ends
    /// without a stall, so that the report can show how it came to that.
    pub(crate) fn stranded_worker(&self, state: &RunState) -> Option<ActorId> {
        let is_stranded = |actor: &ActorId| {
            self.rounds_with_work(state, *actor).into_iter().any(|round| {
                self.repeated.is_postponed(round)
                    && self.repeated.is_used_up(state.lane(*actor).jobs, Some(round))
            })
        };
        state.testbed.cast.workers().find(is_stranded).filter(|_| !state.record.is_serial())
    }

    pub(crate) fn last_try(&self, actor: ActorId) -> Option<&Try> {
        self.all[actor].last_try.as_ref()
    }

    /// Lets a worker poll again for the jobs that it could not process, although nothing has changed.
    pub(crate) fn allow_retry(&mut self, actor: ActorId) {
        self.all[actor].fruitless.clear();
        self.all[actor].findings = None;
    }

    /// Takes the worker that may be repeating a job without end.
    pub(crate) fn take_suspect(&mut self) -> Option<ActorId> {
        self.repeated.suspect.take()
    }

    /// Whether the run has just shown that a poller repeats a job without end. The search must then restart.
    pub(crate) fn learn_endless_jobs(&mut self, state: &mut RunState) -> bool {
        let is_new = self.repeated.learn(state);
        if is_new {
            // The bound may change the serial run too.
            state.timing.is_warm = false;
            state.testbed.fallback.note_progress();
        }
        is_new
    }

    /// Starts a job. `round` is the polling loop that found it, if any. `cause` is a hash of the poll result,
    /// message or notification that triggered it.
    pub(crate) fn begin_job(
        &mut self,
        state: &mut RunState,
        actor: ActorId,
        round: Option<RoundId>,
        cause: u64,
    ) {
        let (worker, mut kind) = (&mut self.all[actor], cause);
        if let Some(round) = round {
            check_skipped_polls(state, actor, round, &std::mem::take(&mut worker.have_been_empty));
            let shape = state.round(round).shape;
            // Give an overlapping job a distinct state hash, so the two jobs' steps are not confused.
            kind = if state.is_under_way(actor) { hash((shape, state.lane(actor).history)) } else { shape };
            worker.due.remove(&round);
            worker.has_run.insert(round);
            self.fresh_ticks.insert(round);
        }
        state.begin_work(actor, kind);
        if worker.job.is_some() {
            state.record.note_overlap();
        }
        worker.job = Some(Job::new(round, cause, worker.job.is_some()));
        if self.repeated.is_used_up(state.lane(actor).jobs.saturating_sub(1), round) {
            state.testbed.fallback.has_endless_jobs |= round.is_some() && state.record.is_serial();
            state.stall(actor, Stall::TooManyJobs);
        }
    }

    /// Waits for an up-to-date poll from the worker. Returns its channel and its dry-run result hash.
    pub(crate) async fn await_poll(
        &self,
        state: &mut RunState<'_>,
        actor: ActorId,
        round: RoundId,
    ) -> Result<Option<(ChannelId, u64)>, Failure> {
        let answer = self.all[actor].findings.as_ref().and_then(|findings| findings.get(&round));
        let (process, since) = (state.process_of(actor), Instant::now());
        let limit = 3 * state.round(round).interval + state.stall_limit();
        let parked = |testbed: &Testbed| testbed.router().parked(process, round);
        let is_held = |testbed: &Testbed| testbed.router().is_poll_held(process, round);
        let mut is_refreshed = false;
        while since.elapsed() < limit && !state.notice_exit() {
            let is_at_a_poll =
                |testbed: &Testbed| is_held(testbed) || is_at_faster_poll(testbed, process, round);
            state.testbed.wait_until(DISMISS_PAUSE, is_at_a_poll).await?;
            let is_held = is_held(state.testbed);
            // `now()` is fixed at BEGIN, so a poll in an already open transaction may see a stale time.
            let has_old_clock = |line: &Line| {
                state.round(round).may_read_clock && line.backend().is_some_and(|backend| backend.has_begun)
            };
            let is_fresh = |id| {
                state
                    .router()
                    .line(id)
                    .is_some_and(|line| line.arrived > self.last_change.0 && !has_old_clock(line))
            };
            match parked(state.testbed) {
                None => state.testbed.gate().dismiss_polls(process),
                Some(_) if !is_held => {}
                Some(id) if is_refreshed || is_fresh(id) => return Ok(Some((id, *answer.unwrap_or(&DUE)))),
                Some(id) => {
                    state.testbed.gate().refresh_poll(id);
                    is_refreshed = true;
                }
            }
        }
        // On a busy machine, a job may only have seemed to end. Its next operation is then held as a surprise,
        // and that is why the worker does not poll.
        if state.router().surprise.is_none() || state.record.is_aborted() {
            state.stall(actor, Stall::NoPoll { poll: state.round(round).text.clone(), waited: limit });
        }
        Ok(None)
    }

    /// Waits until a silent worker finishes its job or sends another operation, since it may just be
    /// sleeping. In a state not seen before (`is_new`), also waits for its next poll.
    pub(crate) async fn await_end(
        &self,
        state: &mut RunState<'_>,
        watch: &Watch,
        is_new: bool,
    ) -> Result<(), Halt> {
        let (actor, process) = (watch.actor(), state.process_of(watch.actor()));
        let round = self.all[actor].job.as_ref().and_then(|job| job.round());
        let known = round.map(|round| state.round(round));
        let must_poll = round.filter(|_| is_new || known.is_some_and(|round| round.has_cursor));
        let limit = known.map_or(Duration::ZERO, |round| 2 * round.interval) + state.timeout();
        let has_ended = |testbed: &Testbed| {
            let has_polled = must_poll.is_none_or(|round| {
                testbed.router().parked(process, round).is_some()
                    || is_at_faster_poll(testbed, process, round)
            });
            has_polled && !testbed.fleet.owes_a_pop(process) && !testbed.router().has_open_transaction(actor)
        };
        let (since, mut pause) = (Instant::now(), DISMISS_PAUSE);
        while !watch.wait_or(state.testbed, pause, has_ended).await? {
            if since.elapsed() > limit {
                state.stall(actor, Stall::SilentJob(limit));
                break;
            }
            state.testbed.gate().dismiss_polls(process);
            pause = (2 * pause).min(DISMISS_PAUSE_MAX);
        }
        Ok(())
    }

    /// Whether the worker has so far done nothing with a poll result that looked like work.
    pub(crate) fn seems_idle(&self, state: &RunState, actor: ActorId) -> bool {
        let is_idle = |job: &Job| job.round().is_some_and(|round| job.seems_idle(state.round(round)));
        self.forced_poll.is_none() && self.all[actor].job.as_ref().is_some_and(is_idle)
    }

    /// Ends the worker's job. Restarts the search on learning that the job's trigger causes no work.
    pub(crate) fn end_job(
        &mut self,
        state: &mut RunState,
        actor: ActorId,
        was_a_delivery: bool,
    ) -> Result<(), Halt> {
        let (process, has_rival) = (state.process_of(actor), !state.rivals(actor).is_empty());
        let may_learn = self.forced_poll.is_none() && !state.has_met_outage(actor);
        state.testbed.heartbeats_mut().resume(process);
        if let Some(job) = self.all[actor].job.as_ref().filter(|job| job.has_effect())
            && let Some(round) = job.round().filter(|round| !state.round(*round).is_periodic)
        {
            self.repeated.note_job(state, actor, round, job);
        }
        let path = hash(&state.lane(actor).path);
        let may_count = self.round_of(actor).is_some_and(|round| !state.testbed.is_of_a_job_library(round));
        let (worker, background) = (&mut self.all[actor], state.testbed.background_mut());
        let Some(job) = worker.job.take().filter(|_| !was_a_delivery) else { return Ok(()) };
        let Some(id) = job.round() else {
            return if job.end_of_notification(background, process) { Err(Halt::Learned) } else { Ok(()) };
        };
        let round = &mut background.rounds[id];
        worker.findings = None;
        worker.failure = None;
        let Some(fruitless) = job.end_of_poll(round, has_rival) else { return Ok(()) };
        worker.failure = fruitless.failure;
        let is_only_a_poll = fruitless.retry == Retry::Never;
        let mut is_idle = is_only_a_poll && may_learn && !self.is_probing;
        if let Some(keys) = fruitless.keys.filter(|_| may_learn && may_count) {
            let job = worker.last_try.insert(Try {
                round: id,
                path,
                results: fruitless.results,
                keys,
                is_only_a_poll,
            });
            if state.timing.tries.gives_up(job) {
                return Ok(());
            }
            is_idle &= state.timing.tries.is_known(job);
        }
        worker.fruitless.insert((id, fruitless.answer), fruitless.retry);
        let is_news = is_idle && round.heartbeats.is_empty() && round.learn_quiet_answer(fruitless.answer);
        if is_news { Err(Halt::Learned) } else { Ok(()) }
    }

    /// Records that another actor's move or a fault has interrupted the worker's job.
    pub(crate) fn note_interruption(&mut self, actor: ActorId) {
        self.fresh_ticks.clear();
        if let Some(job) = &mut self.all[actor].job {
            job.note_interruption();
        }
    }

    pub(crate) fn note_crash(&mut self, actor: ActorId) {
        self.repeated.note_change();
        self.fresh_ticks.clear();
        if let Some(worker) = self.all.get_mut(actor) {
            worker.job = None;
            worker.last_try = None;
            worker.fruitless.clear();
            worker.have_been_empty.clear();
        }
    }

    /// Updates the workers after any actor's step. `committed` lists the tables that it committed to.
    pub(crate) fn note_step(&mut self, state: &mut RunState, done: Completed, committed: &BTreeSet<u32>) {
        let Completed { actor, operation, step, mut has_effect, .. } = done;
        let mut is_periodic = false;
        self.all[actor].sql_error.take_if(|_| has_effect);
        if let Some(job) = &mut self.all[actor].job {
            if state.timing.job_shapes.len() < CACHED_MAX {
                state.timing.job_shapes.insert(operation.shape);
            }
            let (round, had_commit) = (job.round().map(|round| state.round(round)), job.has_commit());
            is_periodic = round.is_some_and(|round| round.is_periodic);
            has_effect = job.note_step(round, operation, state.record.steps()[step].statement(), has_effect);
            // A job that goes on after a commit may have claimed its work with that commit.
            if had_commit && has_effect {
                state.record.note_claim();
            }
        }
        if let Some(statement) = state.record.steps()[step].statement() {
            self.may_have_notified |= statement.end == Some(TransactionEnd::Committed);
            if !is_periodic && state.testbed.background().rounds.iter().any(|round| round.is_periodic) {
                let read = state.testbed.analysis.tables_read(statement.database, &statement.source);
                self.mark_periodic_rounds(state.testbed, committed, &read.unwrap_or_default());
            }
        }
        let is_plain_read = operation.effect == Effect::Reads && !may_take_a_lock(state, step);
        if !is_plain_read && !matches!(operation.kind, OperationKind::Call | OperationKind::Broker) {
            let may_be_endless = self
                .round_of(actor)
                .is_some_and(|round| state.timing.endless_jobs.come_from(state.round(round)));
            if !may_be_endless && (has_effect || operation.effect == Effect::Releases) {
                self.repeated.note_change();
            }
            if has_effect {
                self.allow_retries(Retry::AfterChange, None)
            } else {
                self.allow_retries(Retry::AfterRelease, Some(actor))
            }
        }
    }

    /// Updates the workers after a simulated time jump has changed rows in `tables`.
    pub(crate) fn note_aging(&mut self, testbed: &Testbed, tables: &BTreeSet<u32>) {
        self.mark_periodic_rounds(testbed, tables, &BTreeSet::new());
        self.allow_retries(Retry::AfterChange, None);
        self.repeated.note_change();
        self.may_have_notified = true;
    }

    /// Lets workers poll again for jobs that they could not process, after a data change or a possible lock
    /// release, as `least` says. Skips the worker `except`.
    fn allow_retries(&mut self, least: Retry, except: Option<ActorId>) {
        if least == Retry::AfterChange {
            self.fresh_ticks.clear();
            for worker in &mut self.all {
                worker.last_try = None;
            }
        }
        self.outdate_trials();
        for (_, worker) in self.all.iter_mut_enumerated().filter(|(actor, _)| Some(*actor) != except) {
            worker.fruitless.retain(|_, retry| *retry < least);
        }
    }

    /// Marks periodic tasks as due if their tables changed, or were read before the task first ran.
    fn mark_periodic_rounds(&mut self, testbed: &Testbed, changed: &BTreeSet<u32>, read: &BTreeSet<u32>) {
        let rounds = testbed.background().rounds.iter_enumerated();
        for (id, round) in rounds.filter(|(_, round)| round.is_periodic) {
            let is_changed = changed.iter().any(|table| round.may_touch(*table));
            let is_read = read.iter().any(|table| round.may_touch(*table));
            for process in round.senders.keys() {
                let worker = &mut self.all[testbed.cast.worker_in(*process)];
                if (is_changed || is_read && !worker.has_run.contains(&id)) && worker.due.insert(id) {
                    worker.findings = None;
                }
            }
        }
    }

    /// The first worker whose poll finds a job that it cannot process yet.
    pub(crate) fn first_waiting(&self) -> Option<ActorId> {
        self.all.position(|worker| worker.fruitless.values().any(|retry| *retry > Retry::Never))
    }

    /// Records a SQL error. Returns whether it repeats the worker's last one with no progress between.
    pub(crate) fn repeats_sql_error(&mut self, actor: ActorId, error: &Doubt) -> bool {
        self.all[actor].sql_error.replace(error.clone()).as_ref() == Some(error)
    }

    /// Marks the next poll as a check that no work is left, so that its result is not cached for later runs.
    pub(crate) fn begin_forced_poll(&mut self, actor: ActorId) {
        self.forced_poll = Some(self.all[actor].failure.clone());
    }

    /// Ends a poll that checked for leftover work. Returns whether the worker had a failing job before it.
    pub(crate) fn end_forced_poll(&mut self, actor: ActorId) -> bool {
        self.all[actor].failure = self.forced_poll.take().flatten();
        self.all[actor].failure.is_some()
    }

    pub(crate) fn doubt_failing_jobs(&self, state: &mut RunState) {
        let mut doubts = Vec::new();
        for (actor, worker) in state.record.actors().iter().zip(&self.all) {
            let Some(error) = worker.failure.clone().filter(|_| !worker.has_empty_polls) else { continue };
            let reason = Reason::JobAlwaysFails { worker: actor.name.clone(), error };
            doubts.push(state.testbed.fleet.doubt_about(actor.process, reason));
        }
        state.record.add_doubts(doubts);
    }
}

fn poll_choice(state: &RunState, actor: ActorId, round: RoundId) -> Choice {
    let entry = state.round(round).replies.first().map(|(key, _)| *key);
    Choice::durable(actor, Action::Poll(round), hash(("poll", entry)))
}

/// Whether the process is waiting for the answer to a poll that `round` follows in its loop.
fn is_at_faster_poll(testbed: &Testbed, process: ProcessId, round: RoundId) -> bool {
    testbed.background().rounds[round]
        .follows
        .iter()
        .any(|poll| testbed.router().is_poll_held(process, *poll))
}

/// Distrusts a violation if the worker got to the task `round` only because a poll that had work was answered with
/// "no work". The worker may run that task only after its polls have been `empty`.
fn check_skipped_polls(state: &mut RunState, actor: ActorId, round: RoundId, empty: &BTreeSet<RoundId>) {
    let process = state.process_of(actor);
    if let Some(poll) = state.round(round).follows.difference(empty).next().copied() {
        let (task, poll) = (state.round(round).text.clone(), state.round(poll).text.clone());
        let reason = Reason::PollsSkipped { worker: state.testbed.cast.title(process), task, poll };
        state.record.add_excuses([reason.at(state.line_of(actor))]);
    }
}

/// Whether to let a worker poll during its own job. Tried only until another instance has worked: that covers
/// all single-instance runs, and separate instances expose the remaining races.
fn races_with_itself(state: &RunState, actor: ActorId, round: RoundId) -> bool {
    state.round(round).races_with_itself() && state.working_copies(actor).next().is_none()
}

/// Finds out, once for each point in a job, whether the worker polls for a second job while paused there.
async fn watch_for_second_poll(
    state: &mut RunState<'_>,
    actor: ActorId,
    round: RoundId,
) -> Result<(), Failure> {
    let known = state.round(round);
    if known.overlaps || !state.is_under_way(actor) {
        return Ok(());
    }
    let (process, state_hash) = (state.process_of(actor), state_of_job(state, actor));
    let has_polled = |testbed: &Testbed| testbed.router().parked(process, round).is_some();
    let is_new = !known.polls_in_state.contains_key(&state_hash);
    if is_new {
        let deadline = Instant::now() + waits::for_next_round(known.interval);
        while !state.testbed.wait_until(DISMISS_PAUSE, has_polled).await? && Instant::now() < deadline {
            // Answer other parked polls, which may occupy the connection that this poll needs.
            state.testbed.gate().dismiss_polls(process);
        }
        state.testbed.await_idle(process).await?;
    }
    let has_polled = has_polled(state.testbed);
    if is_new || has_polled {
        state.testbed.background_mut().note_poll_in_state(round, state_hash, has_polled);
    }
    Ok(())
}

/// A hash of what the worker's job has done, and of what it waits for.
fn state_of_job(state: &RunState, actor: ActorId) -> u64 {
    let held: BTreeSet<_> = state.held_work(actor).iter().map(|(_, operation)| operation.shape).collect();
    hash((state.lane(actor).history, held))
}

/// The worker's polling loops. Empty for a standby instance that is waiting to become leader.
pub(crate) fn rounds_of(state: &RunState, actor: ActorId) -> Vec<RoundId> {
    let (router, process) = (state.router(), state.process_of(actor));
    let rounds = router.background.rounds_of(process).filter(|_| !router.standbys.contains(process));
    rounds.map(|(id, _)| id).collect()
}

/// Whether a read-only statement may take a lock: it mentions advisory locks, or its tables are unknown.
fn may_take_a_lock(state: &mut RunState, step: StepId) -> bool {
    let has_polls = !state.testbed.background().rounds.is_empty();
    let Some(statement) = state.record.steps()[step].statement().filter(|_| has_polls) else { return false };
    statement.source.contains("advisory")
        || state.testbed.analysis.tables_read(statement.database, &statement.source).is_none()
}

#[cfg(test)]
mod tests {
    use crate::run::fixture::*;

    #[test]
    fn a_poll_is_a_move_only_while_its_trial_finds_work() {
        with_run(WITH_WORKER, job_queue(0), async |run| {
            for (actor, polls) in [(ANN, 0), (ANN, 1), (WORKER, 0), (WORKER, 0)] {
                play(run, &[actor]).await;
                run.workers.try_polls(&mut run.state).await.unwrap();
                assert_eq!(run.workers.poll_choices(&run.state, WORKER).len(), polls);
            }
            assert_eq!(run.state.lane(WORKER).jobs, 1);
        });
    }
}
