//! Delays new requests and jobs after a fault, so that in-memory backoffs and circuit breakers can reset.

use sql_check::Failure;
use tokio::time::Instant;

use super::{Action, Choice, RunState};
use crate::limits::waits;
use crate::step::ids::ActorId;

#[derive(Default)]
pub(super) struct Backoff {
    /// The actor hit by the fault, until it starts another request or job.
    struck: Option<ActorId>,
    /// When the request or job hit by the fault last ran. New work is delayed from then, to let backoffs end.
    since: Option<Instant>,
}

impl Backoff {
    /// Waits out the rest of the post-fault delay if `choice` starts a new request or job.
    pub(super) async fn before(&mut self, state: &mut RunState<'_>, choice: &Choice) -> Result<(), Failure> {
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
        let pause = state.timing.pause_after_fault;
        let left = pause.saturating_sub(since.elapsed());
        // Long delays occur only while confirming a finding, and do not count against the time limit.
        if pause > waits::longest_timer(None) {
            state.testbed.wait_in_grace(left, |_| false).await.map(drop)
        } else {
            state.testbed.wait_patiently(left, |_| false).await.map(drop)
        }
    }

    /// Restarts the clock of the back-off after a fault, and after each move of the actor that it struck.
    pub(super) fn after(&mut self, choice: &Choice) {
        if choice.is_fault() || self.struck == Some(choice.actor()) {
            *self = Self { struck: Some(choice.actor()), since: Some(Instant::now()) };
        }
    }
}
