//! Holds new requests and jobs back after a fault, in real time, since a process may keep a pause in its memory.

use script::Failure;
use tokio::time::Instant;

use super::{Action, Choice, Scene};
use crate::limits::waits;
use crate::step::ActorId;

#[derive(Default)]
pub struct Backoff {
    /// The actor that the fault has struck, until it begins new work.
    struck: Option<ActorId>,
    /// The end of the latest move of the struck work.
    since: Option<Instant>,
}

impl Backoff {
    /// Waits for the pause that earlier runs have taught, if this move begins new work.
    pub async fn before(&mut self, scene: &mut Scene<'_>, choice: &Choice) -> Result<(), Failure> {
        let begins_work = matches!(
            choice.action,
            Action::Send
                | Action::Poll(_)
                | Action::Deliver(_)
                | Action::DeliverBatch(..)
                | Action::DeliverWithNext(_)
        );
        let Some(since) = self.since.filter(|_| begins_work) else { return Ok(()) };
        self.struck.take_if(|struck| *struck == choice.actor());
        let pause = scene.timing.pause_after_fault;
        let left = pause.saturating_sub(since.elapsed());
        // A longer pause is the grace period of one finding, and no part of the search.
        match pause > waits::longest_timer(None) {
            true => scene.rig.wait_in_grace(left, |_| false).await.map(drop),
            false => scene.rig.wait_patiently(left, |_| false).await.map(drop),
        }
    }

    pub fn after(&mut self, choice: &Choice) {
        if choice.is_fault() || self.struck == Some(choice.actor()) {
            *self = Self { struck: Some(choice.actor()), since: Some(Instant::now()) };
        }
    }
}
