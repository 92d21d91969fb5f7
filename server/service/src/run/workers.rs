//! Workers, pollers and listeners: when one has work, and when its job has ended.
//!
//! A poll is a move when its trial finds something. The job that it begins lasts until the worker polls again.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use script::Failure;
use script::external::Role;
use tokio::time::Instant;

use super::{Action, Choice, Halt, Run};
use crate::file::FaultKind;
use crate::limits::JOBS_MAX;
use crate::limits::waits::{self, DISMISS_PAUSE, DISMISS_PAUSE_MAX};
use crate::report::doubt::{Doubt, Reason, Stall};
use crate::step::{ActorId, Step, StepBody, TransactionEnd, hash};
use crate::transport::postgres::Trial;
use crate::transport::{ChannelId, Effect, Operation, OperationKind, Stage};
use crate::world::background::RoundId;
use crate::world::{Phase, Rig};

/// The answer that stands for "its tables were used since it last ran".
const DUE: u64 = 0;

#[derive(Default)]
pub struct WorkerState {
    pub jobs: u32,
    job: Option<Job>,
    /// What each of its rounds would find; none if a step may have changed that.
    findings: Option<BTreeMap<RoundId, u64>>,
    /// Answers on which it has done nothing in this run.
    fruitless: BTreeMap<(RoundId, u64), Retry>,
    /// Its periodic rounds whose tables another actor has used since they last ran.
    due: BTreeSet<RoundId>,
    has_run: BTreeSet<RoundId>,
    /// The error of a job that ended without effect, and that it would take again.
    pub failure: Option<String>,
    /// An error in its SQL, if it has had no effect since.
    pub sql_error: Option<Doubt>,
}

/// When a worker polls again for an answer on which it has done nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Retry {
    /// It looked at nothing else.
    Never,
    /// It read other rows, which a commit or time may change.
    AfterChange,
    /// Besides, another actor was paused, and may have held a lock.
    AfterRelease,
}

struct Job {
    /// None if a notification began it.
    round: Option<RoundId>,
    /// The answer of the trial, or the key of the notification.
    cause: u64,
    has_effect: bool,
    has_commit: bool,
    /// It has changed other rows than those of its heartbeat.
    has_changes: bool,
    /// It has sent more than an idle round does.
    has_done_more: bool,
    /// Another actor has moved meanwhile.
    was_interrupted: bool,
    /// It began while another job of the same worker was under way.
    is_second: bool,
    failure: Option<String>,
}

impl WorkerState {
    pub fn note_interruption(&mut self) {
        self.job.iter_mut().for_each(|job| job.was_interrupted = true);
    }

    /// Its process has crashed.
    pub fn forget_job(&mut self) {
        self.job = None;
        self.fruitless.clear();
    }
}

impl Run<'_> {
    pub(super) fn workers(&self) -> std::ops::Range<ActorId> {
        self.rig.cast.sessions..self.rig.cast.after()
    }

    /// Says that what the polls would find may have changed.
    pub(super) fn outdate_trials(&mut self) {
        self.actors.iter_mut().for_each(|state| state.worker.findings = None);
        self.clock.poll_deadline = None;
        self.last_change = Instant::now();
    }

    /// Finds out which idle workers have work.
    pub(super) async fn try_polls(&mut self) -> Result<(), Failure> {
        if std::mem::take(&mut self.may_have_notified) {
            self.rig.fetch_notifications().await?;
        }
        self.rig.offer_pops()?;
        self.rig.refresh_heartbeats(false).await?;
        self.end_short_delays().await?;
        self.look_for_poll_deadline().await?;
        for actor in self.workers() {
            self.notice_concurrent_jobs(actor).await?;
            let is_ready = self.rig.router().phase(self.process_of(actor)) == Phase::Ready;
            if is_ready && self.actors[actor].worker.findings.is_none() && self.may_poll(actor) {
                self.actors[actor].worker.findings = Some(self.findings_of(actor).await?);
            }
            for round in self.rounds_with_work(actor) {
                self.watch_for_second_poll(actor, round).await?;
            }
        }
        Ok(())
    }

    /// A worker that polls again in the middle of a job has handed that job to another thread or task. The first job that
    /// it has taken waits for one interval to show that.
    async fn notice_concurrent_jobs(&mut self, actor: ActorId) -> Result<(), Failure> {
        let job = self.actors[actor].worker.job.as_ref().filter(|_| !self.held_work(actor).is_empty());
        let Some((round, is_taken)) = job.and_then(|job| Some((job.round?, job.has_commit))) else {
            return Ok(());
        };
        let process = self.process_of(actor);
        let has_polled = |rig: &Rig| rig.router().parked(process, round).is_some();
        let known = &mut self.rig.background_mut().rounds[round];
        if is_taken && !known.is_periodic && !std::mem::replace(&mut known.was_watched_in_a_job, true) {
            let limit = waits::for_handover(known.interval);
            self.rig.wait_until(limit, has_polled).await?;
            self.rig.await_idle(process).await?;
        }
        if has_polled(self.rig) {
            self.rig.background_mut().note_handover(round);
        }
        Ok(())
    }

    /// Finds out, once for each state of a job, whether the worker can take a second job there.
    async fn watch_for_second_poll(&mut self, actor: ActorId, round: RoundId) -> Result<(), Failure> {
        let known = &self.rig.background().rounds[round];
        if known.overlaps || !self.is_under_way(actor) {
            return Ok(());
        }
        let (process, state) = (self.process_of(actor), self.state_of_job(actor));
        let has_polled = |rig: &Rig| rig.router().parked(process, round).is_some();
        let is_new = !known.polls_in_state.contains_key(&state);
        if is_new {
            let deadline = Instant::now() + waits::for_next_round(known.interval);
            while !self.rig.wait_until(DISMISS_PAUSE, has_polled).await? && Instant::now() < deadline {
                // Another parked poll may keep this one from its connection.
                self.rig.gate().dismiss_polls(process);
            }
            self.rig.await_idle(process).await?;
        }
        let has_polled = has_polled(self.rig);
        if is_new || has_polled {
            self.rig.background_mut().note_poll_in_state(round, state, has_polled);
        }
        Ok(())
    }

    /// A hash of what the worker's job has done, and of what it waits for.
    fn state_of_job(&self, actor: ActorId) -> u64 {
        let held = BTreeSet::from_iter(self.held_work(actor).iter().map(|(_, operation)| operation.shape));
        hash((self.actors[actor].history, held))
    }

    /// The rounds that a worker sends. A standby sends none.
    pub(super) fn rounds_of(&self, actor: ActorId) -> Vec<RoundId> {
        let (router, process) = (self.rig.router(), self.process_of(actor));
        let rounds = router.background.rounds_of(process).filter(|_| !router.standbys.contains(process));
        rounds.map(|(id, _)| id).collect()
    }

    /// The answer of a trial, unless the worker is known to do nothing on it.
    pub(super) fn work_in(&self, actor: ActorId, round: RoundId, trial: Trial) -> Option<u64> {
        let answer = self.rig.background().rounds[round].work_in(trial);
        answer.filter(|answer| !self.actors[actor].worker.fruitless.contains_key(&(round, *answer)))
    }

    /// What a worker's rounds would find.
    async fn findings_of(&mut self, actor: ActorId) -> Result<BTreeMap<RoundId, u64>, Failure> {
        let (process, mut findings) = (self.process_of(actor), BTreeMap::new());
        for round in self.rounds_of(actor) {
            let known = &self.rig.background().rounds[round];
            let answer = if known.is_heartbeat && self.rig.router().heartbeats.stands_in_for(process) {
                None
            } else if known.is_periodic {
                self.actors[actor].worker.due.contains(&round).then_some(DUE)
            } else {
                let trial = self.rig.trial(process, round, &[]).await?;
                self.work_in(actor, round, trial)
            };
            findings.extend(answer.map(|answer| (round, answer)));
        }
        Ok(findings)
    }

    /// Whether a worker may send a poll during a job. Its copies show the same races, except those within one process. So
    /// that is tried as long as no copy has worked, which gives every run that a single copy would have.
    fn races_with_itself(&self, actor: ActorId, round: RoundId) -> bool {
        let mut copies =
            self.workers().filter(|other| *other != actor && self.class_of(*other) == self.class_of(actor));
        self.rig.background().rounds[round].races_with_itself()
            && copies.all(|copy| self.actors[copy].worker.jobs == 0)
    }

    /// A worker takes one job at a time, or two if it races with itself.
    fn may_poll(&self, actor: ActorId) -> bool {
        let can_add_a_job = |job: &Job| {
            let is_taken = job.has_commit || job.has_done_more;
            let can_send = |round: RoundId| {
                self.races_with_itself(actor, round)
                    && (self.rig.background().rounds[round].overlaps || is_taken)
            };
            !job.is_second && self.rounds_of(actor).into_iter().any(can_send)
        };
        !self.is_under_way(actor) || self.actors[actor].worker.job.as_ref().is_some_and(can_add_a_job)
    }

    /// The text of a round's poll, for a user to choose.
    pub fn poll_text(&self, round: RoundId) -> String {
        let mut text = self.rig.background().rounds[round].text.clone();
        self.record.secrets.mask(&mut text);
        text
    }

    /// Those that would give the worker a job, or a second one.
    fn rounds_with_work(&self, actor: ActorId) -> Vec<RoundId> {
        let rounds = self.actors[actor].worker.findings.iter().flat_map(BTreeMap::keys);
        let is_idle = !self.is_under_way(actor);
        let may_send = |round: &&RoundId| is_idle || self.races_with_itself(actor, **round);
        rounds.filter(|_| self.may_poll(actor)).filter(may_send).copied().collect()
    }

    pub(super) fn poll_choices(&self, actor: ActorId) -> Vec<Choice> {
        let waits_for_job = |round: RoundId| {
            let known = &self.rig.background().rounds[round];
            self.is_under_way(actor)
                && !known.overlaps
                && known.polls_in_state.get(&self.state_of_job(actor)) == Some(&false)
        };
        let choice = |round: &RoundId| {
            let entry = self.rig.background().rounds[*round].replies.first().map(|(key, _)| *key);
            let mut choice = Choice::step(actor, Action::Poll(*round), hash(("poll", entry)));
            choice.offered.is_durable = true;
            choice
        };
        self.rounds_with_work(actor).iter().filter(|round| !waits_for_job(**round)).map(choice).collect()
    }

    pub(super) async fn can_a_worker_move(&mut self) -> Result<bool, Failure> {
        self.try_polls().await?;
        let can_move = |actor: ActorId| {
            !self.held(actor).is_empty()
                || !self.poll_choices(actor).is_empty()
                || !self.delivery_choices(actor).is_empty()
        };
        Ok(self.workers().any(can_move))
    }

    /// Whether neither has worked yet, and it makes no difference which takes the next job.
    pub(super) fn are_workers_alike(&self, one: ActorId, other: ActorId) -> bool {
        let can_crash = self.rig.file.faults.contains(&FaultKind::Crash) && !self.record.has_fault;
        let is_new = |actor: ActorId| {
            let mut sessions = (0..self.rig.cast.sessions)
                .filter(|session| self.process_of(*session) == self.process_of(actor));
            // A crash would strike its process's request too.
            self.actors[actor].worker.jobs == 0
                && !(can_crash && sessions.any(|session| self.is_under_way(session)))
        };
        let moves = |actor: ActorId| {
            let work = self.poll_choices(actor).into_iter().chain(self.delivery_choices(actor));
            let polls = work.map(|choice| choice.offered.shape);
            Vec::from_iter(self.held(actor).into_iter().map(|(_, operation)| operation.shape).chain(polls))
        };
        is_new(one) && is_new(other) && moves(one) == moves(other)
    }

    pub(super) fn begin_job(&mut self, actor: ActorId, round: Option<RoundId>, cause: u64) {
        let mut entry = round.map_or(cause, |round| self.rig.background().rounds[round].shape);
        if round.is_some() && self.is_under_way(actor) {
            // Otherwise a step that the first job has held would pass for one of the second.
            entry = hash((entry, self.actors[actor].history));
        }
        self.begin_work(actor, entry);
        self.leases.begin_job(actor);
        let worker = &mut self.actors[actor].worker;
        worker.jobs += 1;
        let is_second = worker.job.is_some();
        worker.job = Some(Job {
            round,
            cause,
            has_effect: false,
            has_commit: false,
            has_changes: false,
            has_done_more: false,
            was_interrupted: is_second,
            is_second,
            failure: None,
        });
        self.record.is_concurrent |= is_second;
        if let Some(round) = round {
            worker.due.remove(&round);
            worker.has_run.insert(round);
        }
        if worker.jobs > JOBS_MAX {
            self.stall(actor, Stall::TooManyJobs);
        }
    }

    /// Releases a worker's poll.
    pub(super) async fn poll(&mut self, actor: ActorId, round: RoundId) -> Result<(), Halt> {
        let answer =
            self.actors[actor].worker.findings.as_ref().and_then(|findings| findings.get(&round).copied());
        let Some(channel) = self.await_poll(actor, round).await? else { return Ok(()) };
        self.begin_job(actor, Some(round), answer.unwrap_or(DUE));
        self.rig.gate().unpark(channel, actor);
        self.start(actor, channel).await;
        Ok(())
    }

    /// Waits until the worker's poll is parked, and is as it would be if the worker sent it now.
    async fn await_poll(&mut self, actor: ActorId, round: RoundId) -> Result<Option<ChannelId>, Failure> {
        let process = self.process_of(actor);
        let limit = 3 * self.rig.background().rounds[round].interval + self.stall_limit();
        let deadline = Instant::now() + limit;
        let parked = |rig: &Rig| {
            rig.router().parked(process, round).filter(|id| rig.router().stage(*id) == Stage::Held)
        };
        let mut is_refreshed = false;
        while Instant::now() < deadline && !self.notice_exit() {
            self.rig.wait_until(DISMISS_PAUSE, |rig| parked(rig).is_some()).await?;
            let Some(line) = parked(self.rig).and_then(|id| Some((id, self.rig.router().line(id)?))) else {
                if self.rig.router().parked(process, round).is_none() {
                    self.rig.gate().dismiss_polls(process);
                }
                continue;
            };
            let (channel, line) = line;
            if line.arrived > self.last_change || std::mem::replace(&mut is_refreshed, true) {
                return Ok(Some(channel));
            }
            self.rig.gate().refresh_poll(channel);
        }
        let poll = self.rig.background().rounds[round].text.clone();
        self.stall(actor, Stall::NoPoll { poll, waited: limit });
        Ok(None)
    }

    /// A worker that has nothing held may only be sleeping in the middle of its job, so it must poll again or go on. Once a
    /// run has seen it poll in this state, later runs do not wait for its interval.
    pub(super) async fn await_end_of_job(
        &mut self,
        actor: ActorId,
        before: (u64, bool),
        is_new_state: bool,
    ) -> Result<(), Failure> {
        let process = self.process_of(actor);
        let round = self.actors[actor].worker.job.as_ref().and_then(|job| job.round);
        let known = round.map(|round| &self.rig.background().rounds[round]);
        let must_poll = round.filter(|_| is_new_state || known.is_some_and(|round| round.has_cursor));
        let limit = known.map_or(Duration::ZERO, |round| 2 * round.interval) + self.rig.file.timeout;
        let has_ended = |rig: &Rig| {
            let has_polled = must_poll.is_none_or(|round| rig.router().parked(process, round).is_some());
            has_polled && !rig.fleet.owes_a_pop(process) && !rig.router().has_open_transaction(actor)
        };
        let (since, mut pause) = (Instant::now(), DISMISS_PAUSE);
        while !self.await_progress_or(actor, before, pause, has_ended).await? {
            if since.elapsed() > limit {
                self.stall(actor, Stall::SilentJob(limit));
                break;
            }
            self.rig.gate().dismiss_polls(process);
            pause = (2 * pause).min(DISMISS_PAUSE_MAX);
        }
        Ok(())
    }

    /// Whether a worker has done nothing so far on an answer that seemed to be work.
    pub(super) fn seems_idle(&self, actor: ActorId) -> bool {
        let is_idle = |job: &Job| {
            let round = job.round.map(|round| &self.rig.background().rounds[round]);
            !job.has_effect
                && !job.has_done_more
                && round.is_some_and(|round| !round.is_periodic && round.heartbeats.is_empty())
        };
        !self.is_checking_trials && self.actors[actor].worker.job.as_ref().is_some_and(is_idle)
    }

    pub(super) fn end_job(&mut self, actor: ActorId) -> Result<(), Halt> {
        let process = self.process_of(actor);
        let is_another_paused = (0..self.actors.len()).any(|other| self.is_under_way(other));
        let was_a_delivery = self.end_delivery(actor);
        self.rig.heartbeats_mut().resume(process);
        self.note_end_of_work(actor);
        let worker = &mut self.actors[actor].worker;
        let Some(job) = worker.job.take().filter(|_| !was_a_delivery) else { return Ok(()) };
        let background = self.rig.background_mut();
        let Some(round) = job.round else {
            let only_wakes = !job.has_done_more && background.rounds_of(process).next().is_some();
            if only_wakes {
                background.learn_wake_up(job.cause);
                return Err(Halt::Learned);
            }
            return Ok(());
        };
        let known = &mut background.rounds[round];
        known.has_worked |= job.has_effect;
        worker.findings = None;
        if job.has_effect || job.was_interrupted || known.is_periodic {
            worker.failure = None;
            return Ok(());
        }
        let retry = match (job.has_done_more || job.failure.is_some(), is_another_paused) {
            (false, _) => Retry::Never,
            (true, false) => Retry::AfterChange,
            (true, true) => Retry::AfterRelease,
        };
        worker.fruitless.insert((round, job.cause), retry);
        worker.failure = job.failure;
        let is_idle = !job.has_done_more && worker.failure.is_none() && !self.is_checking_trials;
        let is_news = is_idle && known.heartbeats.is_empty() && known.learn_quiet_answer(job.cause);
        if is_news { Err(Halt::Learned) } else { Ok(()) }
    }

    /// Takes in a step that has finished.
    pub(super) fn note_for_workers(
        &mut self,
        actor: ActorId,
        operation: Operation,
        step: usize,
        mut has_effect: bool,
    ) {
        let statement = self.record.steps[step].statement();
        let mut is_periodic = false;
        if let Some(job) = &mut self.actors[actor].worker.job {
            let round = job.round.map(|round| &self.rig.background().rounds[round]);
            let is_usual =
                round.is_some_and(|round| round.replies.iter().any(|(key, _)| *key == operation.key));
            let is_commit = statement.is_some_and(|statement| statement.role == Role::Commit);
            let is_end = is_commit
                || operation.effect == Effect::Releases
                || operation.kind == OperationKind::Notification;
            is_periodic = round.is_some_and(|round| round.is_periodic);
            let heartbeats = round.map_or(&[][..], |round| &round.heartbeats);
            let is_heartbeat = heartbeats.contains(&operation.key);
            job.has_changes |=
                !is_heartbeat && statement.is_some_and(|statement| !statement.changes.is_empty());
            has_effect &= job.has_changes || heartbeats.is_empty() || statement.is_none();
            // It goes on after a commit, so that commit may have claimed the job.
            self.record.has_claim |= job.has_commit && has_effect;
            job.has_commit |= has_effect && statement.is_some();
            job.has_effect |= has_effect;
            job.has_done_more |= !is_usual && !is_end;
            let error =
                statement.and_then(|statement| statement.error.as_ref()).map(|error| error.message.clone());
            let rolls_back =
                statement.is_some_and(|statement| statement.end == Some(TransactionEnd::RolledBack));
            let gives_up = rolls_back && (job.has_done_more || round.is_some_and(|round| !round.rolls_back));
            job.failure = job.failure.take().or(error).or(gives_up.then(|| "it rolls its work back".into()));
        }
        self.may_have_notified |=
            statement.is_some_and(|statement| statement.end == Some(TransactionEnd::Committed));
        if !is_periodic {
            self.note_for_periodic_rounds(step);
        }
        let is_plain_read = operation.effect == Effect::Reads && !self.may_take_a_lock(step);
        if !is_plain_read && !matches!(operation.kind, OperationKind::Call | OperationKind::Broker) {
            self.outdate_trials();
            self.allow_retries(
                if has_effect { Retry::AfterChange } else { Retry::AfterRelease },
                Some(actor).filter(|_| !has_effect),
            );
        }
    }

    /// Lets workers try again what waits for this event, or for a lesser one.
    pub(super) fn allow_retries(&mut self, least: Retry, except: Option<ActorId>) {
        for worker in self.workers().filter(|worker| Some(*worker) != except) {
            self.actors[worker].worker.fruitless.retain(|_, retry| *retry < least);
        }
    }

    /// A worker that has work in sight, and has found that it cannot do it yet.
    pub(super) fn waiting_worker(&self) -> Option<ActorId> {
        self.workers()
            .find(|worker| self.actors[*worker].worker.fruitless.values().any(|retry| *retry > Retry::Never))
            .or_else(|| self.deferred_delivery().map(|delivery| delivery.actor()))
    }

    /// An advisory lock looks like a read of no table.
    fn may_take_a_lock(&mut self, step: usize) -> bool {
        let has_polls = !self.rig.background().rounds.is_empty();
        let Some(statement) = self.record.steps[step].statement().filter(|_| has_polls) else { return false };
        statement.source.contains("advisory")
            || self.rig.analysis.tables_read(statement.database, &statement.source).is_none()
    }

    fn note_for_periodic_rounds(&mut self, step: usize) {
        let has_one = self.rig.background().rounds.iter().any(|round| round.is_periodic);
        if let Some(statement) = self.record.steps[step].statement().filter(|_| has_one) {
            let read =
                self.rig.analysis.tables_read(statement.database, &statement.source).unwrap_or_default();
            self.mark_periodic_rounds(&self.leases.committed_by(step), &read);
        }
    }

    /// A periodic round runs after its tables have changed, and once if they were only read.
    pub(super) fn mark_periodic_rounds(&mut self, changed: &BTreeSet<u32>, read: &BTreeSet<u32>) {
        let rounds = self.rig.background().rounds.iter().enumerate();
        for (id, round) in rounds.filter(|(_, round)| round.is_periodic) {
            let is_changed = changed.iter().any(|table| round.may_touch(*table));
            let is_read = read.iter().any(|table| round.may_touch(*table));
            for process in round.senders.keys() {
                let worker = &mut self.actors[self.rig.cast.worker_in(*process)].worker;
                if (is_changed || is_read && !worker.has_run.contains(&id)) && worker.due.insert(id) {
                    worker.findings = None;
                }
            }
        }
    }

    /// Lets every worker poll although its trial finds nothing, and doubts the trials if one then works.
    pub async fn check_trials(&mut self) -> Result<(), Halt> {
        for actor in self.workers() {
            for round in self.rounds_of(actor) {
                let known = &self.rig.background().rounds[round];
                if known.is_periodic || !known.heartbeats.is_empty() {
                    continue;
                }
                let first = self.record.steps.len();
                let failure = self.actors[actor].worker.failure.clone();
                self.is_checking_trials = true;
                self.take(Choice::step(actor, Action::Poll(round), 0)).await?;
                self.complete().await?;
                self.is_checking_trials = false;
                self.actors[actor].worker.failure = failure;
                let has_worked = |step: &Step| match &step.body {
                    StepBody::Statement(statement) => !statement.changes.is_empty(),
                    body => body.is_outgoing(),
                };
                if self.record.steps[first..].iter().any(has_worked)
                    && self.actors[actor].worker.failure.is_none()
                {
                    let poll = self.rig.background().rounds[round].text.clone();
                    self.doubt(actor, Reason::PollFoundMore { poll });
                } else {
                    self.record.truncate(first);
                }
            }
        }
        Ok(())
    }
}
