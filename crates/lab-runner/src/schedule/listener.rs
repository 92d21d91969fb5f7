//! Carries offers from the scheduler to the user, and the user's choices back.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use model::journal::manual::{IDLE_S_MAX, ManualMove, Mover, Offer, PAUSED_S_MAX};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};

/// The most moves that may wait for the scheduler; further ones are refused. People make one at a time.
const MOVES_MAX: usize = 16;
/// The number of answers that are cached, so that a move that is sent again gets the same answer.
const REMEMBERED_MAX: usize = 64;

/// The limits on how long a run waits for the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UserWaitLimits {
    /// A manual run without a move for this long is interrupted.
    pub idle: Duration,
    /// A paused run that is not manual resumes by itself after this long.
    pub paused: Duration,
}

impl Default for UserWaitLimits {
    fn default() -> Self {
        Self { idle: Duration::from_secs(IDLE_S_MAX), paused: Duration::from_secs(PAUSED_S_MAX) }
    }
}

/// The reason why a move was refused, as one sentence with the remedy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MoveRefusal {
    /// The run cannot be controlled, or not yet.
    #[error("{0}")]
    NotManual(String),
    /// The move answers an offer that is no longer the latest.
    #[error("The move answers offer {expect}, but the run has moved on to offer {number}; look again.")]
    Passed {
        /// The offer that the client saw.
        expect: u64,
        /// The latest offer.
        number: u64,
    },
    /// The client's last entry does not match the journal.
    #[error("The move answers entry {expect_seq}, but the run stands at entry {seq}; look again.")]
    SeqPassed {
        /// The last entry that the client saw.
        expect_seq: u64,
        /// The last entry before the latest offer.
        seq: u64,
    },
    /// There is no such actor.
    #[error("{0}")]
    NoSuchActor(String),
    /// No such message is in flight.
    #[error("{0}")]
    NoSuchCard(String),
    /// The actor cannot move now, or the run is not paused.
    #[error("{0}")]
    NotNow(String),
    /// Another move was sent under the same id.
    #[error("The move_id {0} was used for another move of this run; use a new one for each move.")]
    IdTaken(String),
    /// The run is over.
    #[error("The run is over; take over from one of its moments to go on.")]
    Over,
}

/// The result of a move: the next offer, or a refusal.
pub(crate) type MoveResult = Result<Offer, MoveRefusal>;

/// A move on its way to the scheduler.
#[derive(Debug)]
pub(super) struct MoveRequest {
    /// The move.
    pub asked: ManualMove,
    /// The channel for the move's result.
    pub reply: oneshot::Sender<MoveResult>,
}

/// The results of recent moves. Both ends share them, so they outlive the run.
#[derive(Debug, Clone, Default)]
struct AnswerCache(Arc<Mutex<VecDeque<(ManualMove, MoveResult)>>>);

impl AnswerCache {
    fn insert(&self, asked: ManualMove, answer: MoveResult) {
        let mut answered = self.0.lock();
        if answered.len() >= REMEMBERED_MAX {
            answered.pop_front();
        }
        answered.push_back((asked, answer));
    }

    /// Returns the cached answer to a move that is sent again, or `None` for a new move.
    fn get(&self, asked: &ManualMove) -> Option<MoveResult> {
        let answered = self.0.lock();
        let (made, answer) = answered.iter().find(|(made, _)| made.move_id == asked.move_id)?;
        Some(if made == asked { answer.clone() } else { Err(MoveRefusal::IdTaken(asked.move_id.clone())) })
    }
}

/// The user's controls of a run. Clones control the same run.
#[derive(Debug, Clone)]
pub(crate) struct ManualControl {
    answered: AnswerCache,
    moves: mpsc::Sender<MoveRequest>,
    offers: watch::Receiver<Option<Offer>>,
    idle_consumers: watch::Receiver<Vec<usize>>,
}

impl ManualControl {
    /// Creates both ends of a control channel.
    pub(crate) fn new(patience: UserWaitLimits) -> (Self, ControlReceiver) {
        let (moves, asked) = mpsc::channel(MOVES_MAX);
        let (offer_sender, offers) = watch::channel(None);
        let (idle_sender, idle_consumers) = watch::channel(Vec::new());
        let answered = AnswerCache::default();
        let listener = ControlReceiver {
            asked,
            offers: offer_sender,
            idle_consumers: idle_sender,
            patience,
            number: 0,
            pending: None,
            answered: answered.clone(),
            is_open: true,
        };
        (Self { answered, moves, offers, idle_consumers }, listener)
    }

    /// Returns the latest offer, or `None` before the first one.
    pub(crate) fn offer(&self) -> Option<Offer> {
        self.offers.borrow().clone()
    }

    /// Returns a receiver that holds the latest offer and can wait for the next.
    pub(crate) fn offers(&self) -> watch::Receiver<Option<Offer>> {
        self.offers.clone()
    }

    /// Returns the numbers of the actors that would find no message at the latest offer.
    pub(crate) fn idle_consumers(&self) -> Vec<usize> {
        self.idle_consumers.borrow().clone()
    }

    /// Makes a move, and returns the offer that follows it once the database has settled. A move that is sent again
    /// gets the same answer, even if it ended the run.
    ///
    /// # Errors
    /// When the move is refused.
    pub(crate) async fn make(&self, asked: ManualMove) -> MoveResult {
        match self.send(asked.clone()).await {
            Err(MoveRefusal::Over) => self.answered.get(&asked).unwrap_or(Err(MoveRefusal::Over)),
            answer => answer,
        }
    }

    async fn send(&self, asked: ManualMove) -> MoveResult {
        let (reply, answer) = oneshot::channel();
        self.moves.try_send(MoveRequest { asked, reply }).map_err(|error| match error {
            mpsc::error::TrySendError::Full(_) => {
                MoveRefusal::NotNow(format!("{MOVES_MAX} moves are already pending; wait for their answers."))
            }
            mpsc::error::TrySendError::Closed(_) => MoveRefusal::Over,
        })?;
        answer.await.map_err(|_| MoveRefusal::Over)?
    }
}

/// The scheduler's end of the control channel.
#[derive(Debug)]
pub(crate) struct ControlReceiver {
    asked: mpsc::Receiver<MoveRequest>,
    offers: watch::Sender<Option<Offer>>,
    /// Set before each offer; see [`ManualControl::idle_consumers`].
    pub(super) idle_consumers: watch::Sender<Vec<usize>>,
    pub(super) patience: UserWaitLimits,
    number: u64,
    /// The move in progress, which is answered with the next offer.
    pending: Option<MoveRequest>,
    answered: AnswerCache,
    /// Whether moves can still arrive.
    is_open: bool,
}

impl ControlReceiver {
    /// Returns the next new move that answers the latest offer, or `None` when no more can arrive. Repeated and
    /// outdated moves are answered here. It is safe to cancel.
    pub(crate) async fn next(&mut self) -> Option<ManualMove> {
        loop {
            let asked = self.asked.recv().await;
            self.is_open = asked.is_some();
            if let Some(new) = self.accept_if_current(asked?) {
                return Some(new);
            }
        }
    }

    /// Returns how long a run that is not manual may stay paused.
    pub(crate) fn longest_pause(&self) -> Duration {
        self.patience.paused
    }

    /// Whether moves can still arrive.
    pub(super) fn is_open(&self) -> bool {
        self.is_open
    }

    /// Like `next`, but returns `None` at once if no move is waiting.
    pub(super) fn next_now(&mut self) -> Option<ManualMove> {
        while let Ok(asked) = self.asked.try_recv() {
            if let Some(new) = self.accept_if_current(asked) {
                return Some(new);
            }
        }
        None
    }

    fn accept_if_current(&mut self, MoveRequest { asked, reply }: MoveRequest) -> Option<ManualMove> {
        if let Some(answer) = self.answered.get(&asked) {
            let _ = reply.send(answer);
            return None;
        }
        self.pending = Some(MoveRequest { asked: asked.clone(), reply });
        if let Some(outdated) = self.outdated(&asked) {
            self.answer(Err(outdated));
            return None;
        }
        Some(asked)
    }

    /// Returns a refusal if the client had not seen the run's latest state.
    fn outdated(&self, asked: &ManualMove) -> Option<MoveRefusal> {
        let number = self.number;
        let (seq, is_waiting) = self
            .offers
            .borrow()
            .as_ref()
            .map_or((0, false), |offer| (offer.seq, offer.mover == Mover::Manual));
        match (asked.expect, asked.expect_seq) {
            (Some(expect), _) if expect != number => Some(MoveRefusal::Passed { expect, number }),
            // While the run continues by itself, its journal is ahead of the offer.
            (_, Some(expect_seq)) if expect_seq < seq || is_waiting && expect_seq > seq => {
                Some(MoveRefusal::SeqPassed { expect_seq, seq })
            }
            _ => None,
        }
    }

    /// Publishes an offer and answers the move that led to it.
    pub(crate) fn publish(&mut self, mut offer: Offer) {
        self.number += 1;
        offer.number = self.number;
        self.offers.send_replace(Some(offer.clone()));
        self.answer(Ok(offer));
    }

    /// Answers the move in progress, if there is one.
    pub(crate) fn answer(&mut self, answer: MoveResult) {
        let Some(MoveRequest { asked, reply }) = self.pending.take() else { return };
        self.answered.insert(asked, answer.clone());
        let _ = reply.send(answer);
    }

    /// Returns the latest offer, which answers a move that changes nothing.
    pub(super) fn latest(&self) -> Option<Offer> {
        self.offers.borrow().clone()
    }
}
