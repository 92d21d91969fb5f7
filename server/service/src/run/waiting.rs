//! Decides when an actor has sent everything that it will send before its next step.
//!
//! A request may send several statements at once, or go on after its response, and nothing announces either. So the first
//! time that an actor is in a state, the run waits until its process is idle, and later runs expect the same. What comes
//! after all is a surprise, from which [`super::recovery`] learns.

use std::time::Duration;

use script::Failure;
use tokio::time::Instant;

use super::record::Abort;
use super::retries::Repeats;
use super::timing::Continuation;
use super::{Halt, Run};
use crate::limits::waits::{self, DISMISS_PAUSE};
use crate::report::doubt::{Reason, Silence, Stall};
use crate::step::{ActorId, Reply, StepBody, hash};
use crate::transport::Stage;
use crate::world::Rig;
use crate::world::router::{Line, Owner};

/// How often a request may seem to wait for a poll's answer by chance.
const COINCIDENCES_MAX: u32 = 3;

/// The state in which an actor was taken to have sent everything.
#[derive(Clone, Copy)]
pub struct Quiet {
    state: u64,
    since: Instant,
}

impl Run<'_> {
    /// Begins a request or a job. `kind` is a hash of which one it is.
    pub(super) fn begin_work(&mut self, actor: ActorId, kind: u64) {
        let state = &mut self.actors[actor];
        state.history = kind;
        state.callees.clear();
        state.path = [kind].into();
        state.repeats = Repeats::default();
        state.is_last_step_undone = false;
    }

    /// Adds a step to the actor's history.
    pub(super) fn extend_history(&mut self, actor: ActorId, step: u64) {
        let state = &mut self.actors[actor];
        state.history = state.history.wrapping_add(step);
        state.path.insert(step);
    }

    /// The longest that an actor may be silent. Once the service is warm, it is a part of the file's limit.
    pub(super) fn stall_limit(&self) -> Duration {
        let limit = self.rig.file.timeout;
        if self.timing.is_warm { waits::for_silence(self.timing.longest_silence, limit) } else { limit }
    }

    /// Waits until the actor, which has just been released, has sent what it will.
    pub(super) async fn await_actor(&mut self, actor: ActorId) -> Result<(), Halt> {
        let released = Instant::now();
        self.await_silence(actor).await?;
        if self.reveal_parameters(actor).await? {
            self.await_silence(actor).await?;
        }
        self.rig.gate().end_turn();
        let is_answered = !self.is_worker(actor) && (self.has_response(actor) || !self.is_in_flight(actor));
        if is_answered && !self.held_work(actor).is_empty() {
            self.timing.longest_follow_up = self.timing.longest_follow_up.max(released.elapsed());
        }
        if self.has_ended_by_eviction(actor) {
            self.restart_evicted(actor).await?;
        } else if self.is_worker(actor) && !self.is_under_way(actor) {
            self.end_job(actor)?;
        }
        Ok(())
    }

    async fn await_silence(&mut self, actor: ActorId) -> Result<(), Halt> {
        while !self.has_ended_by_eviction(actor)
            && !self.notice_exit()
            && self.record.abort.is_none()
            && self.await_more(actor).await?
        {}
        Ok(())
    }

    /// Tells whether the actor has sent something more.
    async fn await_more(&mut self, actor: ActorId) -> Result<bool, Halt> {
        let mut held = Vec::from_iter(self.held_work(actor).iter().map(|(_, operation)| operation.shape));
        let is_at_end = held.is_empty() && !self.is_blocked(actor);
        held.extend(self.response_choice(actor).map(|response| response.offered.shape));
        held.sort_unstable();
        let state =
            hash((self.actors[actor].history, &held, self.is_blocked(actor), self.is_in_flight(actor)));
        // The state leaves out the rows of a poll, on which it depends whether a job follows.
        // Nor does it tell which of several calls has gone on.
        let known = self
            .timing
            .continuation(state)
            .filter(|known| *known != Continuation::Nothing || !self.works_in_several_calls(actor))
            .filter(|known| *known != Continuation::Nothing || !is_at_end || !self.seems_idle(actor));
        let owes_response = self.is_in_flight(actor) && !self.has_response(actor);
        if is_at_end && owes_response || self.is_waiting_for_callee(actor) {
            return self.await_owed(actor, state).await;
        }
        let (since, before) = (Instant::now(), self.progress_of(actor));
        match known {
            Some(Continuation::More(delay)) => {
                self.await_progress(actor, before, waits::for_expected(delay)).await?;
            }
            Some(_) => {}
            None => {
                self.look_for_more(actor, before, is_at_end.then(|| hash((&self.actors[actor].path, &held))))
                    .await?
            }
        }
        if is_at_end && self.progress_of(actor) == before && self.is_worker(actor) {
            match self.actors[actor].open_deliveries {
                0 => self.await_end_of_job(actor, before, known.is_none()).await?,
                _ => self.await_end_of_delivery(actor, before, known.is_none()).await?,
            }
        }
        let has_more = self.progress_of(actor) != before;
        self.timing
            .note(state, if has_more { Continuation::More(since.elapsed()) } else { Continuation::Nothing });
        self.actors[actor].quiet = Some(Quiet { state, since });
        Ok(has_more)
    }

    /// Whether the process in which the actor works owes it an answer, and has sent nothing for it. Other processes may
    /// have.
    fn is_waiting_for_callee(&self, actor: ActorId) -> bool {
        let place = self.place_of(actor);
        let mut lines = self.rig.router().lines().filter(|(_, line)| line.owner == Some(Owner::Actor(actor)));
        let is_pending = |line: &Line| {
            line.process == place
                && (line.is_waiting()
                    || line.stage() == Stage::Running
                    || line.call().is_some() && !line.is_orphan)
        };
        self.rig.router().callees_of(actor).any(|callee| callee == place)
            && !lines.any(|(_, line)| is_pending(line))
    }

    fn works_in_several_calls(&self, actor: ActorId) -> bool {
        let own = self.rig.router().lines().filter(|(_, line)| line.owner == Some(Owner::Actor(actor)));
        own.filter(|(_, line)| line.call().is_some())
            .map(|(_, line)| 1 + usize::from(line.is_orphan))
            .sum::<usize>()
            > 1
    }

    /// Waits in a state that no run has been in. `path` is present if the work seems to have ended.
    async fn look_for_more(
        &mut self,
        actor: ActorId,
        before: (u64, bool),
        path: Option<u64>,
    ) -> Result<(), Failure> {
        self.rig.await_idle(self.place_of(actor)).await?;
        let Some(path) = path.filter(|_| self.progress_of(actor) == before) else { return Ok(()) };
        let least = if self.rig.brokers.has_kafka() { waits::PRODUCER_BATCH } else { waits::AFTER_NEW_PATH };
        // Another way to the same end sets the same timers.
        let wait = match self.timing.continuation(path) {
            _ if self.timing.note_path(path) => least.max(self.timing.patience),
            Some(Continuation::More(delay)) => waits::for_expected(delay),
            _ => return Ok(()),
        };
        let since = Instant::now();
        if !self.await_progress(actor, before, wait).await? {
            // The timer may have fired, and its work may still wait for a core or for a connection.
            self.rig.await_idle(self.place_of(actor)).await?;
        }
        if self.progress_of(actor) != before {
            self.timing.note(path, Continuation::More(since.elapsed()));
        }
        Ok(())
    }

    /// It changes when the actor sends an operation or answers.
    pub(super) fn progress_of(&self, actor: ActorId) -> (u64, bool) {
        (self.rig.router().arrivals(actor), self.has_response(actor))
    }

    pub(super) async fn await_progress(
        &mut self,
        actor: ActorId,
        before: (u64, bool),
        wait: Duration,
    ) -> Result<bool, Failure> {
        self.await_progress_or(actor, before, wait, |_| false).await?;
        Ok(self.progress_of(actor) != before)
    }

    /// Tells whether the actor made progress, its process ended or `is_reached` within `wait`.
    pub(super) async fn await_progress_or(
        &mut self,
        actor: ActorId,
        before: (u64, bool),
        wait: Duration,
        is_reached: impl Fn(&Rig) -> bool,
    ) -> Result<bool, Failure> {
        let (process, pending) = (self.place_of(actor), self.actors[actor].client.pending.clone());
        let has_come = |rig: &Rig| {
            let progress =
                (rig.router().arrivals(actor), pending.as_ref().is_some_and(|pending| pending.has_come()));
            progress != before || rig.fleet.exit_of(process).is_some() || is_reached(rig)
        };
        self.rig.wait_until(wait, has_come).await
    }

    /// Tells whether a worker sends something more after the server has refused its statement, or asks for new work.
    pub(super) async fn await_progress_after_error(
        &mut self,
        actor: ActorId,
        before: (u64, bool),
    ) -> Result<bool, Failure> {
        let (process, is_delivery) = (self.process_of(actor), self.actors[actor].open_deliveries > 0);
        self.rig.await_idle(process).await?;
        let has_ended = |rig: &Rig| {
            let owes_nothing = rig.brokers.ask(|broker| broker.debt(process)).is_none();
            !is_delivery || owes_nothing || rig.router().held(Owner::Actor(actor)).next().is_some()
        };
        let has_come = self.await_progress_or(actor, before, waits::AFTER_SQL_ERROR, has_ended).await?;
        Ok(has_come && self.rig.fleet.exit_of(process).is_none())
    }

    /// Waits for a request that has nothing held, so that something must come.
    async fn await_owed(&mut self, actor: ActorId, state: u64) -> Result<bool, Halt> {
        let (process, before, since) = (self.place_of(actor), self.progress_of(actor), Instant::now());
        if self.timing.continuation(state) == Some(Continuation::AwaitsWorker) {
            self.rig.await_idle(process).await?;
            self.actors[actor].client.waits_for_worker = self.progress_of(actor) == before;
            return Ok(self.progress_of(actor) != before);
        }
        let (limit, mut pause) = (self.stall_limit(), DISMISS_PAUSE);
        let mut made_up = self.rig.router().made_up_replies(actor);
        while since.elapsed() < limit {
            let has_got_one = move |rig: &Rig| rig.router().made_up_replies(actor) > made_up;
            let wait = pause.min(limit.saturating_sub(since.elapsed()));
            let has_timed_out = !self.await_progress_or(actor, before, wait, has_got_one).await?;
            if self.progress_of(actor) == before {
                // On a busy machine it may only be slow.
                self.rig.await_idle(process).await?;
            }
            if self.progress_of(actor) != before || self.rig.fleet.exit_of(process).is_some() {
                self.timing.longest_silence = self.timing.longest_silence.max(since.elapsed());
                self.note_made_up_reply(actor, state, has_got_one(self.rig));
                return Ok(true);
            }
            made_up = self.rig.router().made_up_replies(actor);
            if has_timed_out {
                self.rig.gate().dismiss_polls(process);
                pause *= 2;
            }
        }
        if let Some(cycle) = crate::world::calls::cycle_of(
            &self.rig.file,
            &self.rig.cast,
            self.rig.router(),
            Some(Owner::Actor(actor)),
        ) {
            return Err(cycle.into());
        }
        self.actors[actor].client.waits_for_worker = self.can_a_worker_move().await?;
        if self.actors[actor].client.waits_for_worker {
            self.timing.note(state, Continuation::AwaitsWorker);
        } else {
            self.stall(actor, Stall::SilentRequest(limit, self.silence_of(actor)));
        }
        Ok(false)
    }

    /// A poll from a request's turn may be that request's own statement, if the request goes on as soon as the poll has
    /// got an idle answer of ours. It is not if the request has ever gone on from this state without one.
    fn note_made_up_reply(&mut self, actor: ActorId, state: u64, has_got_one: bool) {
        let times = self.timing.note_dismissal(state, has_got_one);
        if times > 0 {
            self.record.excuses.add(Reason::MadeUpReply.at(self.line_of(actor)));
        }
        if times >= COINCIDENCES_MAX {
            self.doubt(actor, Reason::MadeUpReply);
        }
    }

    /// A caller that hangs up may only have waited for us, while other actors moved.
    pub(super) fn excuse_abandoned_calls(&mut self) {
        for (_, line) in self.rig.router().lines().filter(|(_, line)| !line.is_orphan && line.is_abandoned())
        {
            // A call to the outside that was never held back is one whose answer its caller does not want.
            if line.call().is_some() || self.record.is_concurrent {
                let reason = Reason::CallTimedOut { caller: self.rig.cast.title(line.process) };
                self.record.excuses.add(reason.at(self.rig.cast.line_of(line.process)));
            }
        }
    }

    fn silence_of(&self, actor: ActorId) -> Silence {
        let mut paused =
            (0..self.actors.len()).filter(|other| *other != actor && self.is_under_way(*other)).peekable();
        if paused.peek().is_none() {
            Silence::Alone
        } else if paused.any(|other| self.place_of(other) == self.place_of(actor)) {
            Silence::PausedWorkInSameProcess
        } else {
            Silence::PausedWorkElsewhere
        }
    }

    /// Ends a run in which an actor is under way and none can move.
    pub(super) fn stall_waiting(&mut self, actor: ActorId) {
        self.stall(
            actor,
            if self.is_blocked(actor) { Stall::LockNeverReleased } else { Stall::NoWorkerLeft },
        );
    }

    /// Halts the run if something has come unexpectedly, since its choices were then made too early.
    pub(super) fn check_for_surprise(&mut self) -> Result<(), Halt> {
        if std::mem::take(&mut self.rig.background_mut().has_news) || self.rig.brokers.take_news() {
            return Err(Halt::Learned);
        }
        let Some(mut surprise) = self.rig.gate().take_surprise() else { return Ok(()) };
        let in_process = (0..self.actors.len()).filter(|actor| {
            self.place_of(*actor) == surprise.process
                || self.actors[*actor].callees.contains(&surprise.process)
        });
        let quiet = |actor: ActorId| Some((actor, self.actors[actor].quiet?));
        let latest = surprise
            .owner
            .and_then(quiet)
            .or_else(|| in_process.filter_map(quiet).max_by_key(|(_, quiet)| quiet.since));
        let has_come_before = self.timing.surprises.contains_key(&surprise.key);
        if let Some((actor, Quiet { state, since })) = latest
            && (surprise.owner.is_some()
                || has_come_before && since.elapsed() < waits::JUST_MISSED.max(self.timing.patience))
        {
            self.timing.note(state, Continuation::More(since.elapsed()));
            surprise.owner = Some(actor);
        }
        Err(Halt::Surprised(surprise))
    }

    /// Gives the actor's process a moment to end, after it has dropped a request.
    pub(super) async fn await_exit(&mut self, actor: ActorId) -> Result<(), Failure> {
        let process = self.process_of(actor);
        self.rig.wait_until(waits::EXIT, |rig| rig.fleet.exit_of(process).is_some()).await?;
        self.notice_exit();
        Ok(())
    }

    /// Ends the run if a process has ended by itself, and tells whether one has.
    pub(super) fn notice_exit(&mut self) -> bool {
        let Some((process, status)) = self.rig.fleet.first_exit() else { return false };
        if self.record.abort.is_none() {
            let last = self.record.steps.iter().rfind(|step| step.process == process);
            let actor = last.map_or(self.rig.cast.worker_in(process), |step| step.actor);
            self.actors[actor].place = Some(process);
            self.add_step(actor, StepBody::Response(Reply::Exited(status.to_string())));
            self.record.abort =
                Some(Abort::Exit(format!("the process of {} ended ({status})", self.actor(actor).name)));
        }
        true
    }
}
