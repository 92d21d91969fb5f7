//! Passes the available steps of an active run to the user, and the user's choices back.

use std::collections::VecDeque;

use model::journal::hand::{ManualMove, Offer};
use tokio::sync::watch;

use super::Lab;
use crate::schedule::listener::{ManualControl, MoveRefusal};

/// The controls of this many finished runs are kept, so that the move that ended a run can be resent. A client does
/// that at once or not at all.
const OVER_MAX: usize = 64;

/// The controls of finished runs, by run id, oldest first.
#[derive(Debug, Default)]
pub(super) struct FinishedControls(VecDeque<(String, ManualControl)>);

impl FinishedControls {
    pub(super) fn keep(&mut self, id: &str, hand: ManualControl) {
        if self.0.len() >= OVER_MAX {
            self.0.pop_front();
        }
        self.0.push_back((id.to_owned(), hand));
    }

    fn of(&self, id: &str) -> Option<ManualControl> {
        self.0.iter().find(|(over, _)| over == id).map(|(_, hand)| hand.clone())
    }
}

impl Lab {
    /// The most actors of all concurrent manual runs: enough for a class in which each student takes their time.
    pub const BY_HAND_ACTORS_MAX: u32 = 128;
    /// The longest that a manual run may take, in seconds.
    pub const BY_HAND_S_MAX: u64 = crate::runs::runner::BY_HAND_MAX.as_secs();

    /// Makes the user's move in a run, and returns the next offer.
    ///
    /// # Errors
    /// When the run cannot be controlled, or the move is refused.
    pub async fn move_by_hand(&self, id: &str, asked: ManualMove) -> Result<Offer, MoveRefusal> {
        let over = self.inner.over.lock().of(id);
        if let Some(hand) = over {
            return hand.make(asked).await;
        }
        self.hand(id).await?.make(asked).await
    }

    /// Returns the moves that the user may make in a run now.
    ///
    /// # Errors
    /// When the run cannot be controlled.
    pub async fn offer(&self, id: &str) -> Result<Offer, MoveRefusal> {
        self.hand(id).await?.offer().ok_or(MoveRefusal::Over)
    }

    /// Returns a receiver for a run's latest offer, or `None` if the run is over or unknown.
    pub fn offers(&self, id: &str) -> Option<watch::Receiver<Option<Offer>>> {
        self.lock_open().get(id).map(|open| open.hand.offers())
    }

    async fn hand(&self, id: &str) -> Result<ManualControl, MoveRefusal> {
        let hand = self.lock_open().get(id).map(|open| open.hand.clone()).ok_or(MoveRefusal::Over)?;
        let no_hand = |why: &str| Err(MoveRefusal::NoHand(why.to_owned()));
        match self.run(id).await {
            Ok(Some(_)) if hand.offer().is_none() => {
                no_hand("The run has not started yet: it is queued or being set up.")
            }
            Ok(Some(_)) => Ok(hand),
            _ => Err(MoveRefusal::Over),
        }
    }
}
