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
use super::timing::Sequel;
use super::{Halt, Run};
use crate::step::{ActorId, Reply, StepBody, hash};
use crate::world::World;
use crate::world::router::Owner;

/// The wait for a short timer at the end of a new path.
const AFTER_NEW_PATH: Duration = Duration::from_millis(15);
/// The same with Kafka, whose producers collect records before they send them.
const PRODUCER_LINGER: Duration = Duration::from_millis(200);
/// The least wait for something that has come in the same state before.
const EXPECTED: Duration = Duration::from_millis(400);
/// After this much silence, a parked poll may be what keeps an actor from its connection.
pub(super) const DISMISS_PAUSE: Duration = Duration::from_millis(50);
/// What comes this soon after a dismissal was waiting for it.
const PROMPT: Duration = Duration::from_millis(10);
/// How long a process gets to end after it has dropped a request.
const EXIT_PAUSE: Duration = Duration::from_millis(500);
/// What comes this soon after an actor seemed quiet is taken to be that actor's.
const JUST_MISSED: Duration = Duration::from_millis(100);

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
        let limit = self.world.file.timeout;
        if self.timing.is_warm {
            (5 * self.timing.longest_silence).clamp(limit * 3 / 10, limit)
        } else {
            limit
        }
    }

    /// Waits until the actor, which has just been released, has sent what it will.
    pub(super) async fn await_actor(&mut self, actor: ActorId) -> Result<(), Halt> {
        let released = Instant::now();
        while !self.has_ended_by_eviction(actor)
            && !self.notice_exit()
            && self.record.abort.is_none()
            && self.await_more(actor).await?
        {}
        self.world.router.awaited = None;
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

    /// Tells whether the actor has sent something more.
    async fn await_more(&mut self, actor: ActorId) -> Result<bool, Halt> {
        let mut held = Vec::from_iter(self.held_work(actor).iter().map(|(_, operation)| operation.shape));
        let is_at_end = held.is_empty() && !self.is_blocked(actor);
        held.extend(self.response_choice(actor).map(|response| response.offered.shape));
        held.sort_unstable();
        let state =
            hash((self.actors[actor].history, &held, self.is_blocked(actor), self.is_in_flight(actor)));
        let known = self.timing.sequel(state);
        if is_at_end && self.is_in_flight(actor) && !self.has_response(actor) {
            return self.await_owed(actor, state).await;
        }
        let (since, before) = (Instant::now(), self.progress_of(actor));
        match known {
            Some(Sequel::More(delay)) => {
                self.await_progress(actor, before, EXPECTED.max(3 * delay)).await?;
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
        self.timing.note(state, if has_more { Sequel::More(since.elapsed()) } else { Sequel::Nothing });
        self.actors[actor].quiet = Some(Quiet { state, since });
        Ok(has_more)
    }

    /// Waits in a state that no run has been in. `path` is present if the work seems to have ended.
    async fn look_for_more(
        &mut self,
        actor: ActorId,
        before: (u64, bool),
        path: Option<u64>,
    ) -> Result<(), Failure> {
        self.world.await_idle(self.process_of(actor)).await?;
        let Some(path) = path.filter(|_| self.progress_of(actor) == before) else { return Ok(()) };
        let least = if self.world.has_kafka() { PRODUCER_LINGER } else { AFTER_NEW_PATH };
        // Another way to the same end sets the same timers.
        let wait = match self.timing.sequel(path) {
            _ if self.timing.note_path(path) => least.max(self.timing.patience),
            Some(Sequel::More(delay)) => EXPECTED.max(3 * delay),
            _ => return Ok(()),
        };
        let since = Instant::now();
        if !self.await_progress(actor, before, wait).await? {
            // The timer may have fired, and its work may still wait for a core or for a connection.
            self.world.await_idle(self.process_of(actor)).await?;
        }
        if self.progress_of(actor) != before {
            self.timing.note(path, Sequel::More(since.elapsed()));
        }
        Ok(())
    }

    /// It changes when the actor sends an operation or answers.
    pub(super) fn progress_of(&self, actor: ActorId) -> (u64, bool) {
        (self.world.router.arrivals(actor), self.has_response(actor))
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
        is_reached: impl Fn(&World) -> bool,
    ) -> Result<bool, Failure> {
        let (process, pending) = (self.process_of(actor), self.actors[actor].client.pending.clone());
        let has_come = |world: &World| {
            let progress =
                (world.router.arrivals(actor), pending.as_ref().is_some_and(|pending| pending.has_come()));
            progress != before || world.exit_of(process).is_some() || is_reached(world)
        };
        self.world.pump_until(Instant::now() + wait, has_come).await
    }

    /// Waits for a request that has nothing held, so that something must come.
    async fn await_owed(&mut self, actor: ActorId, state: u64) -> Result<bool, Halt> {
        let (process, before, since) = (self.process_of(actor), self.progress_of(actor), Instant::now());
        if self.timing.sequel(state) == Some(Sequel::AwaitsWorker) {
            self.world.await_idle(process).await?;
            self.actors[actor].client.waits_for_worker = self.progress_of(actor) == before;
            return Ok(self.progress_of(actor) != before);
        }
        let (limit, mut pause) = (self.stall_limit(), DISMISS_PAUSE);
        while since.elapsed() < limit {
            if self
                .await_progress_or(actor, before, pause.min(limit - since.elapsed().min(limit)), |_| false)
                .await?
            {
                self.timing.longest_silence = self.timing.longest_silence.max(since.elapsed());
                return Ok(true);
            }
            // On a busy machine it may only be slow.
            self.world.await_idle(process).await?;
            if self.progress_of(actor) != before {
                continue;
            }
            let has_its_statement = self.world.router.dismiss_all(process).contains(&Some(actor));
            if has_its_statement
                && self.await_progress(actor, before, PROMPT).await?
                && self.timing.note_dismissal(state)
            {
                let cause = "this request sends the same statement as a poller in its process, so the two cannot be told \
                             apart; run the poller as a [[worker]], and switch it off in the service";
                self.doubt(actor, cause.into());
            }
            pause *= 2;
        }
        self.actors[actor].client.waits_for_worker = self.can_a_worker_move().await?;
        if self.actors[actor].client.waits_for_worker {
            self.timing.note(state, Sequel::AwaitsWorker);
        } else {
            self.stall(actor, &format!("was silent for {limit:.1?}. {}", self.likely_wait(actor)));
        }
        Ok(false)
    }

    fn likely_wait(&self, actor: ActorId) -> &'static str {
        let mut paused =
            (0..self.actors.len()).filter(|other| *other != actor && self.is_under_way(*other)).peekable();
        if paused.peek().is_none() {
            "It hangs, or waits for something that the test does not provide; if it is only slow, raise timeout_ms"
        } else if paused.any(|other| self.process_of(other) == self.process_of(actor)) {
            "It probably waits for paused work in the same process: for a mutex, a pool of one connection, or a connection \
             that all requests share. A mutex protects nothing once there is a second process, and on a shared connection \
             transactions mix. Give each request a connection from a pool, and lock in the database"
        } else {
            "It probably waits for paused work through something that the test cannot see, such as a lock in a file; if it \
             only pauses, raise timeout_ms"
        }
    }

    /// Ends a run in which an actor is under way and none can move.
    pub(super) fn stall_waiting(&mut self, actor: ActorId) {
        let cause = match self.is_blocked(actor) {
            true => "waits for a lock that nothing will release, such as one that was kept after a request",
            false => {
                "waits for something that no worker has left to do; if it is only slow, raise timeout_ms"
            }
        };
        self.stall(actor, cause);
    }

    /// Halts the run if something has come unexpectedly, since its choices were then made too early.
    pub(super) fn check_for_surprise(&mut self) -> Result<(), Halt> {
        if std::mem::take(&mut self.world.router.background.has_news) || self.world.take_broker_news() {
            return Err(Halt::Learned);
        }
        let Some(mut surprise) = self.world.take_surprise() else { return Ok(()) };
        let in_process = (0..self.actors.len()).filter(|actor| self.process_of(*actor) == surprise.process);
        let quiet = |actor: ActorId| Some((actor, self.actors[actor].quiet?));
        let latest = surprise
            .owner
            .and_then(quiet)
            .or_else(|| in_process.filter_map(quiet).max_by_key(|(_, quiet)| quiet.since));
        let has_come_before = self.timing.surprises.contains_key(&surprise.key);
        if let Some((actor, Quiet { state, since })) = latest
            && (surprise.owner.is_some()
                || has_come_before && since.elapsed() < JUST_MISSED.max(self.timing.patience))
        {
            self.timing.note(state, Sequel::More(since.elapsed()));
            surprise.owner = Some(actor);
        }
        Err(Halt::Surprised(surprise))
    }

    /// Whether an operation of the actor's transaction must still come.
    pub(super) fn has_open_transaction(world: &World, actor: ActorId) -> bool {
        world
            .router
            .lines()
            .any(|(_, line)| line.owner == Some(Owner::Actor(actor)) && line.is_in_transaction())
    }

    /// Gives the actor's process a moment to end, after it has dropped a request.
    pub(super) async fn await_exit(&mut self, actor: ActorId) -> Result<(), Failure> {
        let process = self.process_of(actor);
        self.world.pump_until(Instant::now() + EXIT_PAUSE, |world| world.exit_of(process).is_some()).await?;
        self.notice_exit();
        Ok(())
    }

    /// Ends the run if a process has ended by itself, and tells whether one has.
    pub(super) fn notice_exit(&mut self) -> bool {
        let Some((process, status)) = self.world.first_exit() else { return false };
        if self.record.abort.is_none() {
            let last = self
                .record
                .steps
                .iter()
                .map(|step| step.actor)
                .rfind(|actor| self.process_of(*actor) == process);
            let actor = last.unwrap_or(self.world.cast.worker_in(process));
            self.add_step(actor, StepBody::Response(Reply::Exited(status.to_string())));
            self.record.abort =
                Some(Abort::Exit(format!("the process of {} ended ({status})", self.actor(actor).name)));
        }
        true
    }
}
