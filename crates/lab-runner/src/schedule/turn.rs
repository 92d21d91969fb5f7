//! Gives an actor its turn: at once in a live run, and through the scheduler otherwise.
//!
//! A strategy never sees this; a new kind of schedule needs no change to any strategy.

use model::journal::event::{Lock, Text};
use model::spec::Pace;
use tokio::sync::{mpsc, oneshot};

use crate::Error;
use crate::backends::store::{BackendError, Listener, LockNeed};
use crate::journal::recorder::{Draft, Recorder};
use crate::schedule::live::{LockWaitSampler, Throttle, Work};
use crate::schedule::message::{LockEffect, Message, Woken};
use crate::schedule::quiet::IdleDetector;

/// The means by which one actor gets its turns.
#[derive(Debug)]
pub enum Turn {
    /// Turns are granted at once; waits are real and stretched by the pace.
    Live {
        /// The actor's number.
        actor: usize,
        /// Records the actor's entries.
        recorder: Recorder,
        /// The statements that the database is executing.
        flights: LockWaitSampler,
        /// The pace at which the run started. The clock has the current pace.
        pace: Pace,
        /// Detects when all actors are idle.
        quiet: IdleDetector,
        /// The actor's throttle, if the user may set its load.
        duty: Option<Throttle>,
    },
    /// Turns are granted by the scheduler; waits are virtual.
    Scheduled {
        /// The actor's number.
        actor: usize,
        /// The channel to the scheduler.
        scheduler: mpsc::Sender<Message>,
    },
}

impl Turn {
    /// Waits until the actor may begin.
    pub async fn start(&self) -> Result<(), Error> {
        match self {
            Self::Live { .. } => Ok(()),
            Self::Scheduled { actor, scheduler } => {
                request(scheduler, |reply| Message::Start { actor: *actor, reply }).await
            }
        }
    }

    /// Asks for the turn to take a step. Returns the run time at which it was granted.
    pub async fn ask(
        &self,
        step: &str,
        line: Option<u32>,
        about: Option<Text>,
        need: Option<LockNeed>,
        asks_database: bool,
    ) -> Result<u64, Error> {
        match self {
            Self::Live { recorder, .. } => {
                recorder.clock().keep_pace().await;
                Ok(recorder.elapsed_us())
            }
            Self::Scheduled { actor, scheduler } => {
                let step = step.into();
                let actor = *actor;
                let gate = |reply| Message::Gate { actor, step, line, about, need, asks_database, reply };
                request(scheduler, gate).await
            }
        }
    }

    /// Reports that a statement that may wait for this lock is being sent. The scheduler knows that already.
    pub fn sent(&self, draft: impl FnOnce() -> Draft, lock: Option<Lock>) {
        if let (Self::Live { actor, flights, .. }, Some(lock)) = (self, lock) {
            flights.take_off(*actor, draft(), lock);
        }
    }

    /// Reports that the step found its lock taken, and waits until a retry may succeed.
    pub(crate) async fn wait_for_lock(&self) -> Result<(), Error> {
        match self {
            Self::Live { .. } => Err(Error::new("a live statement has waited when it is answered")),
            Self::Scheduled { actor, scheduler } => {
                request(scheduler, |reply| Message::Blocked { actor: *actor, reply }).await
            }
        }
    }

    /// Submits the entry of a step that has returned, and returns its sequence number once it is recorded.
    pub async fn answered(&self, draft: Draft, held: LockEffect) -> Result<u64, Error> {
        match self {
            Self::Live { actor, recorder, flights, .. } => {
                flights.land(*actor);
                recorder.write(draft).await
            }
            Self::Scheduled { actor, scheduler } => {
                let draft = Box::new(draft);
                request(scheduler, |reply| Message::Answered { actor: *actor, draft, held, reply }).await
            }
        }
    }

    /// Records an entry that is not a step.
    pub async fn note(&self, draft: Draft) -> Result<u64, Error> {
        match self {
            Self::Live { recorder, .. } => recorder.write(draft).await,
            Self::Scheduled { scheduler, .. } => {
                let draft = Box::new(draft);
                request(scheduler, |reply| Message::Note { draft, reply }).await
            }
        }
    }

    /// Whether the scheduler picks the actors, and time is virtual.
    pub(crate) fn is_scheduled(&self) -> bool {
        matches!(self, Self::Scheduled { .. })
    }

    /// Returns the run time of a live run, in microseconds. Virtual time is known only from the scheduler's replies.
    pub(crate) fn live_us(&self) -> Option<u64> {
        let Self::Live { recorder, .. } = self else { return None };
        Some(recorder.elapsed_us())
    }

    /// Returns the factor by which waits are stretched: the pace of a live run, or 1 in virtual time.
    pub(crate) fn stretch(&self) -> u64 {
        match self {
            Self::Live { pace, .. } => pace.stretch(),
            Self::Scheduled { .. } => 1,
        }
    }

    /// Sleeps for this much run time. Returns the run time at which the sleep began.
    pub async fn sleep(&self, for_us: u64) -> Result<u64, Error> {
        self.sleep_or_pause(for_us, false).await
    }

    /// Like [`Self::sleep`], for an injected process pause, which is shown as one.
    pub(crate) async fn be_silent(&self, for_us: u64) -> Result<u64, Error> {
        self.sleep_or_pause(for_us, true).await
    }

    async fn sleep_or_pause(&self, for_us: u64, is_silent: bool) -> Result<u64, Error> {
        match self {
            Self::Live { recorder, .. } => {
                let began_us = recorder.elapsed_us();
                recorder.clock().sleep(for_us).await;
                Ok(began_us)
            }
            Self::Scheduled { actor, scheduler } => {
                request(scheduler, |reply| Message::Sleep { actor: *actor, for_us, is_silent, reply }).await
            }
        }
    }

    /// Rests before a unit of work, as the actor's load requires. Returns the run time afterwards, if the actor has a
    /// load.
    pub(crate) async fn rest_before(&mut self, work: Work) -> Option<u64> {
        let Self::Live { duty: Some(duty), .. } = self else { return None };
        duty.rest_before(work).await
    }

    /// Waits until another actor has done something, or until this run time. `now_us` is the actor's current time;
    /// `has_work` says whether work has arrived meanwhile.
    pub async fn wait(
        &mut self,
        now_us: u64,
        until_us: Option<u64>,
        has_work: impl Fn() -> bool + Send,
    ) -> Result<Woken, Error> {
        match self {
            Self::Live { actor, recorder, quiet, duty, .. } => {
                let since_us = recorder.elapsed_us();
                let clock = recorder.clock();
                let alone = match until_us.map(|until_us| until_us.saturating_sub(now_us).max(1)) {
                    None => Some(quiet.wait(*actor, None, has_work).await),
                    Some(left_us) => {
                        clock.within(left_us, |left| quiet.wait(*actor, Some(left), has_work)).await
                    }
                };
                clock.goes_on().await;
                duty.iter_mut().for_each(|duty| duty.has_waited(since_us));
                let alone = alone.unwrap_or_else(|| quiet.is_disturbed(*actor));
                Ok(Woken { at_us: recorder.elapsed_us(), alone })
            }
            Self::Scheduled { actor, scheduler } => {
                let actor = *actor;
                let rest = |reply| Message::Rest { actor, until_us, polls: false, listens: false, reply };
                request(scheduler, rest).await
            }
        }
    }

    /// Waits for one polling interval of run time.
    pub async fn poll(&mut self, now_us: u64, every_us: u64) -> Result<Woken, Error> {
        match self {
            Self::Live { actor, recorder, quiet, duty, .. } => {
                let since_us = recorder.elapsed_us();
                let clock = recorder.clock();
                let alone = clock.within(every_us, |every| quiet.poll(*actor, every)).await;
                clock.goes_on().await;
                duty.iter_mut().for_each(|duty| duty.has_waited(since_us));
                let alone = alone.unwrap_or_else(|| quiet.is_disturbed(*actor));
                Ok(Woken { at_us: recorder.elapsed_us(), alone })
            }
            Self::Scheduled { actor, scheduler } => {
                let (actor, until_us) = (*actor, Some(now_us + every_us));
                let rest = |reply| Message::Rest { actor, until_us, polls: true, listens: false, reply };
                request(scheduler, rest).await
            }
        }
    }

    /// Waits until this run time, or until a notification may have arrived. In a live run, also returns whether one did
    /// arrive or the listener's connection broke, because the listener no longer knows that afterwards.
    pub(crate) async fn poll_or_hear(
        &mut self,
        now_us: u64,
        until_us: u64,
        listener: &mut dyn Listener,
    ) -> Result<(Woken, Result<bool, BackendError>), Error> {
        match self {
            Self::Live { actor, recorder, quiet, duty, .. } => {
                let since_us = recorder.elapsed_us();
                let (clock, every_us) = (recorder.clock(), until_us.saturating_sub(now_us));
                let polled =
                    clock.within(every_us, |every| quiet.poll_or(*actor, every, listener.wait())).await;
                clock.goes_on().await;
                duty.iter_mut().for_each(|duty| duty.has_waited(since_us));
                let (alone, was_heard) = match polled {
                    Some(Ok((alone, was_heard))) => (alone, Ok(was_heard)),
                    Some(Err(lost)) => (false, Err(lost)),
                    None => (quiet.is_disturbed(*actor), Ok(false)),
                };
                Ok((Woken { at_us: recorder.elapsed_us(), alone }, was_heard))
            }
            Self::Scheduled { actor, scheduler } => {
                let (actor, until_us) = (*actor, Some(until_us));
                let rest = |reply| Message::Rest { actor, until_us, polls: true, listens: true, reply };
                Ok((request(scheduler, rest).await?, Ok(false)))
            }
        }
    }

    /// Wakes the idle actors of a live run. The scheduler does that by itself.
    pub fn changed(&self) {
        if let Self::Live { quiet, .. } = self {
            quiet.changed();
        }
    }

    /// Reports that the actor is done.
    pub async fn finish(&self) -> Result<(), Error> {
        match self {
            Self::Live { actor, quiet, .. } => {
                quiet.finish(*actor);
                quiet.changed();
                Ok(())
            }
            Self::Scheduled { actor, scheduler } => {
                scheduler.send(Message::Finished { actor: *actor }).await.map_err(|_| gone())
            }
        }
    }
}

async fn request<T>(
    scheduler: &mpsc::Sender<Message>,
    message: impl FnOnce(oneshot::Sender<T>) -> Message,
) -> Result<T, Error> {
    let (reply, answer) = oneshot::channel();
    scheduler.send(message(reply)).await.map_err(|_| gone())?;
    answer.await.map_err(|_| gone())
}

fn gone() -> Error {
    Error::new("the run is over")
}
