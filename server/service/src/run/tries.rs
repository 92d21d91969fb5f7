//! Finds out whether a poller that leaves its job as it was counts its tries in memory, and gives up.
//!
//! A job without effect is usually repeated only after a change. One run repeats it at once, while others could
//! move. If that leads to an effect, later runs may use up the tries, in a single move.

use std::collections::{BTreeMap, BTreeSet};

use super::{Action, Choice, Halt, Run};
use crate::limits::{STEPS_MAX, TRIES_MAX};
use crate::step::ids::{ActorId, RoundId};

/// A polled job that looked at its work and had no effect.
#[derive(Clone)]
pub struct Try {
    pub round: RoundId,
    /// A hash of the job's code path.
    pub path: u64,
    /// The keys of the job's operations.
    pub keys: BTreeSet<u64>,
}

/// What came of repeating a job without effect.
enum Outcome {
    GivesUp,
    NoEffect { worker: String, tries: u32 },
}

/// The outcomes that earlier runs have shown, by the hash of the job's code path.
#[derive(Default)]
pub struct KnownTries(BTreeMap<u64, Outcome>);

impl KnownTries {
    pub fn gives_up(&self, job: &Try) -> bool {
        matches!(self.0.get(&job.path), Some(Outcome::GivesUp))
    }

    /// States the bounds for a verdict of `holds`.
    pub fn caveats(&self) -> BTreeSet<String> {
        let caveat = |outcome: &Outcome| match outcome {
            Outcome::NoEffect { worker, tries } if *tries > 1 => Some(format!(
                "A job of {worker} changed nothing in {tries} tries in a row. Later runs repeated that job only \
                 after another actor had moved."
            )),
            _ => None,
        };
        self.0.values().filter_map(caveat).collect()
    }
}

impl Run<'_> {
    /// If a worker has just made a try that no run has repeated, and `choices` has a step of another program,
    /// repeats that try and restarts the search.
    pub(super) async fn probe_tries(&mut self, choices: &[Choice]) -> Result<(), Halt> {
        let Some(worker) = self.last.filter(|last| !self.state.is_under_way(*last)) else { return Ok(()) };
        let Some(job) = self.workers.last_try(worker).cloned() else { return Ok(()) };
        let state = &self.state;
        let is_awaited = |choice: &Choice| {
            state.class_of(choice.actor()) != state.class_of(worker) && choice.action != Action::PassTime
        };
        // A fault or an open transaction may have left a lease or a lock, for which the job waits.
        let is_undisturbed = !state.record.has_fault()
            && !state.actors().any(|actor| state.router().has_open_transaction(actor));
        if state.timing.tries.0.contains_key(&job.path) || !is_undisturbed || !choices.iter().any(is_awaited)
        {
            return Ok(());
        }
        let mut tries = 1;
        while self.workers.last_try(worker).is_some()
            && tries < TRIES_MAX
            && self.repeat_job(worker, job.round).await?
        {
            tries += 1;
            self.state.rig.fallback.note_progress();
        }
        let state = &mut self.state;
        let outcome = if self.workers.last_try(worker).is_some() {
            Outcome::NoEffect { worker: state.rig.cast.title(state.process_of(worker)), tries }
        } else {
            // The tries may change the serial run too.
            state.timing.is_warm = false;
            Outcome::GivesUp
        };
        state.timing.tries.0.insert(job.path, outcome);
        state.rig.fallback.note_progress();
        if state.rig.file.setup.requests.is_empty() {
            // The process may have counted these tries.
            state.rig.restarts.request();
        }
        Err(Halt::Learned)
    }

    /// Lets the worker do one whole job of the poll `round`. Returns false if it cannot.
    async fn repeat_job(&mut self, worker: ActorId, round: RoundId) -> Result<bool, Halt> {
        self.workers.allow_retry(worker);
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
                self.poll(worker, round).await?;
            }
        }
        Ok(())
    }
}
