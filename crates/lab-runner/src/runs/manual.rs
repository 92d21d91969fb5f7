//! Passes the available steps of an active run to the user, and the user's choices back.

use std::collections::VecDeque;

use model::journal::manual::{ManualMove, Offer};
use tokio::sync::watch;

use super::LabRunner;
use crate::schedule::listener::{ManualControl, MoveRefusal};

/// The controls of this many finished runs are kept, so that the move that ended a run can be resent. A client does
/// that at once or not at all.
const OVER_MAX: usize = 64;

/// The controls of finished runs, by run id, oldest first.
#[derive(Debug, Default)]
pub(super) struct FinishedControls(VecDeque<(String, ManualControl)>);

impl FinishedControls {
    pub(super) fn keep(&mut self, id: &str, manual: ManualControl) {
        if self.0.len() >= OVER_MAX {
            self.0.pop_front();
        }
        self.0.push_back((id.to_owned(), manual));
    }

    fn of(&self, id: &str) -> Option<ManualControl> {
        self.0.iter().find(|(over, _)| over == id).map(|(_, manual)| manual.clone())
    }
}

impl LabRunner {
    /// The most actors of all concurrent manual runs: enough for a class in which each student takes their time.
    pub const MANUAL_ACTORS_MAX: u32 = 128;
    /// The longest that a manual run may take, in seconds.
    pub const MANUAL_S_MAX: u64 = crate::runs::runner::MANUAL_MAX.as_secs();

    /// Makes the user's move in a run, and returns the next offer.
    ///
    /// # Errors
    /// When the run cannot be controlled, or the move is refused.
    pub async fn move_manually(&self, id: &str, asked: ManualMove) -> Result<Offer, MoveRefusal> {
        let over = self.inner.over.lock().of(id);
        if let Some(manual) = over {
            return manual.make(asked).await;
        }
        self.manual(id).await?.make(asked).await
    }

    /// Returns the moves that the user may make in a run now.
    ///
    /// # Errors
    /// When the run cannot be controlled.
    pub async fn offer(&self, id: &str) -> Result<Offer, MoveRefusal> {
        self.manual(id).await?.offer().ok_or(MoveRefusal::Over)
    }

    /// Returns a receiver for a run's latest offer, or `None` if the run is over or unknown.
    pub fn offers(&self, id: &str) -> Option<watch::Receiver<Option<Offer>>> {
        self.lock_open().get(id).map(|open| open.manual.offers())
    }

    async fn manual(&self, id: &str) -> Result<ManualControl, MoveRefusal> {
        let manual = self.lock_open().get(id).map(|open| open.manual.clone()).ok_or(MoveRefusal::Over)?;
        let not_manual = |why: &str| Err(MoveRefusal::NotManual(why.to_owned()));
        match self.run(id).await {
            Ok(Some(_)) if manual.offer().is_none() => {
                not_manual("The run has not started yet: it is queued or being set up.")
            }
            Ok(Some(_)) => Ok(manual),
            _ => Err(MoveRefusal::Over),
        }
    }
}
