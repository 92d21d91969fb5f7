//! Finds out whether a poller that leaves its job as it was counts its tries in memory, and gives up.
//!
//! A job without effect is usually repeated only after a change. One run repeats it at once, while the others
//! stand still. If the worker then does something else, later runs may use up the tries, in a single move.
//!
//! The repeats take real time, in which a lease or a delay may end. Where the worker may be waiting for that, a
//! second run lets as much simulated time pass in place of the repeats.

use std::time::Duration;

use tokio::time::Instant;

use super::known_tries::{Outcome, Repeats, Try};
use super::leases::{Aging, Holder};
use super::record::Abort;
use super::retries::HeldWork;
use super::{Action, Choice, Halt, Run, Variation};
use crate::limits::{STEPS_MAX, TRIES_MAX};
use crate::report::doubt::Reason;
use crate::step::hash;
use crate::step::ids::{ActorId, RoundId};

impl Run<'_> {
    /// If a worker has just made a try that no run has repeated, repeats it and restarts the search. `choices` are
    /// the moves that are possible instead.
    pub(super) async fn probe_tries(&mut self, choices: &[Choice]) -> Result<(), Halt> {
        let Some(worker) = self.last.filter(|last| !self.state.is_under_way(*last)) else { return Ok(()) };
        let Some(job) = self.workers.last_try(worker).cloned() else { return Ok(()) };
        if self.workers.is_probing || self.state.record.is_aborted() || self.state.timing.tries.is_known(&job)
        {
            return Ok(());
        }
        self.workers.is_probing = true;
        if self.state.testbed.file.setup.requests.is_empty() {
            // The process may count these tries.
            self.state.testbed.restarts.request();
        }
        let state = &self.state;
        let is_awaited = |choice: &Choice| {
            state.class_of(choice.actor()) != state.class_of(worker) && choice.action != Action::PassTime
        };
        let can_others_move = choices.iter().any(is_awaited);
        let outcome = match self.state.timing.tries.unexplained.remove(&job.path) {
            Some(repeats) => Some(self.compare_with_time(worker, &job, &repeats).await?),
            None => self.repeat_try(worker, &job, can_others_move).await?,
        };
        if let Some(outcome) = outcome {
            if matches!(outcome, Outcome::GivesUp) {
                // The tries may change the serial run too.
                self.state.timing.is_warm = false;
            }
            self.state.timing.tries.learn(&job, outcome);
        }
        self.state.testbed.fallback.note_progress();
        Err(Halt::Learned)
    }

    /// Repeats a try until the worker does something else. Returns `None` if time may have been the reason.
    async fn repeat_try(
        &mut self,
        worker: ActorId,
        job: &Try,
        can_others_move: bool,
    ) -> Result<Option<Outcome>, Halt> {
        let (began, paused) = (Instant::now(), HeldWork::of_others(&self.state, |other| other != worker));
        let mut tries = 1;
        while tries < TRIES_MAX && !self.has_left_its_try(worker) {
            let since = Instant::now();
            let is_repeated = self.repeat_job(worker, job.round).await?;
            self.state.testbed.exempt_from_time_limits(since.elapsed());
            if !is_repeated || self.state.record.is_aborted() {
                break;
            }
            self.state.uncount_job(worker);
            tries += 1;
        }
        let title = self.state.testbed.cast.title(self.state.process_of(worker));
        if paused.has_timed_out(&self.state) {
            // The end of that connection may have released a lock, for which the job was waiting.
            return Ok(Some(Outcome::NoEffect { worker: title, tries: tries - 1 }));
        } else if !self.has_left_its_try(worker) {
            if can_others_move {
                self.check_for_dropped_job(worker, tries).await?;
            }
            return Ok(Some(Outcome::NoEffect { worker: title, tries }));
        }
        let may_wait_for_time = !can_others_move || job.is_only_a_poll || self.state.record.has_fault();
        // The comparison needs a second try, so it cannot clear a worker that allows only two.
        if !may_wait_for_time || tries <= 2 {
            return Ok(Some(Outcome::GivesUp));
        }
        let repeats =
            Repeats { tries, duration: began.elapsed(), next_path: hash(&self.state.lane(worker).path) };
        self.state.timing.tries.unexplained.insert(job.path, repeats);
        Ok(None)
    }

    /// Whether the worker's latest job was no further try: it had an effect, waits for a lock, or ended a process.
    fn has_left_its_try(&self, worker: ActorId) -> bool {
        match self.state.record.abort() {
            Some(Abort::Stall { .. }) => false,
            Some(Abort::Exit(_) | Abort::Deadlock(_)) => true,
            None => self.workers.last_try(worker).is_none() || self.state.is_under_way(worker),
        }
    }

    /// Lets as much time pass as the `repeats` of an earlier run took, and gives the worker one more try.
    async fn compare_with_time(
        &mut self,
        worker: ActorId,
        job: &Try,
        repeats: &Repeats,
    ) -> Result<Outcome, Halt> {
        // Stored times move by whole seconds.
        let by = Duration::from_secs(repeats.duration.as_secs() + 1);
        self.age(worker, Aging { by, holder: Holder::AnyStruck, is_shared: true }).await?;
        self.repeat_job(worker, job.round).await?;
        if !self.has_left_its_try(worker) {
            return Ok(Outcome::GivesUp);
        }
        let state = &mut self.state;
        if hash(&state.lane(worker).path) != repeats.next_path {
            let title = state.testbed.cast.title(state.process_of(worker));
            let doubt = Reason::TriesOrTime { worker: title, tries: repeats.tries }.at(state.line_of(worker));
            state.timing.tries.doubts.add(doubt);
        }
        Ok(Outcome::WaitsForTime)
    }

    /// Completes the run after `tries` without effect, to see whether the worker has given up without a write.
    async fn check_for_dropped_job(&mut self, worker: ActorId, tries: u32) -> Result<(), Halt> {
        Box::pin(self.complete()).await?;
        let record = &self.state.record;
        // A deadline, a server error or a variation can break an invariant whatever the worker does.
        let is_ordinary = record.passages().is_empty()
            && !record.has_server_error()
            && *record.variation() == Variation::default();
        if is_ordinary
            && self.workers.have_work_in_sight()
            && let Some(doubt) = self.judge_repeats(worker, tries).await?
        {
            self.state.timing.tries.doubts.add(doubt);
        }
        Ok(())
    }

    /// Lets the worker do one whole job of the poll `round`. Returns false if it cannot.
    async fn repeat_job(&mut self, worker: ActorId, round: RoundId) -> Result<bool, Halt> {
        self.workers.allow_retry(worker);
        self.keys.forget_tries();
        loop {
            let (choices, _) = self.offer().await?;
            let is_next = |choice: &Choice| {
                let is_under_way = self.state.is_under_way(worker);
                let goes_on = is_under_way && matches!(choice.action, Action::Release(_));
                choice.actor() == worker && (goes_on || !is_under_way && choice.action == Action::Poll(round))
            };
            let Some(next) = choices.into_iter().find(is_next) else { return Ok(false) };
            self.take(next).await?;
            if !self.state.is_under_way(worker) {
                return Ok(true);
            }
        }
    }

    /// Starts a job of the poll `round`. If that repeats a try which the worker counts, goes on until the worker
    /// sends something else, because the tries in between change nothing.
    pub(super) async fn poll_or_use_up_tries(&mut self, worker: ActorId, round: RoundId) -> Result<(), Halt> {
        let counted = self.workers.last_try(worker).filter(|job| {
            job.round == round && self.state.timing.tries.gives_up(job) && !self.state.is_under_way(worker)
        });
        let (keys, mut cause) = (counted.map(|job| job.keys.clone()), self.state.record.steps().next_key());
        self.poll(worker, round).await?;
        let Some(keys) = keys else { return Ok(()) };
        let paused = HeldWork::of_others(&self.state, |other| other != worker);
        for _ in 0..STEPS_MAX {
            self.collect(cause).await?;
            cause = self.state.record.steps().next_key();
            if self.state.record.is_aborted() || self.workers.last_try(worker).is_none() {
                break;
            } else if self.state.is_under_way(worker) {
                match self.state.held_work(worker)[..] {
                    [(channel, next)] if keys.contains(&next.key) => self.start(worker, channel).await,
                    _ => break,
                }
            } else {
                self.workers.try_polls(&mut self.state).await?;
                let polls = self.workers.poll_choices(&self.state, worker);
                if polls.iter().all(|poll| poll.action != Action::Poll(round)) {
                    break;
                }
                self.keys.forget_tries();
                self.poll(worker, round).await?;
            }
        }
        paused.excuse_timeouts(&mut self.state);
        Ok(())
    }
}
