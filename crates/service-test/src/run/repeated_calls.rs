//! Ends a run in which one request or job repeats a call for ever, as it may when a stub always fails.

use std::collections::HashMap;

use tokio::time::Instant;

use super::{Action, RunState};
use crate::limits::waits;
use crate::report::doubt::Stall;
use crate::step::ids::ActorId;
use crate::step::{StepBody, hash};

/// A call counts as endless once it exceeds this many attempts and has also outlasted an outage.
const REPEATS_MAX: u32 = 20;

/// The time of the first attempt and the number of attempts for each distinct outgoing call, by hash.
#[derive(Default)]
pub(super) struct RepeatedCalls(HashMap<u64, (Instant, u32)>);

impl RepeatedCalls {
    /// Counts the outgoing call that `action` releases. Returns a reason to abort if it is retried endlessly.
    pub(super) fn check(&mut self, state: &RunState, actor: ActorId, action: Action) -> Option<Stall> {
        let Action::Release(channel) = action else { return None };
        let step = state.router().step(channel)?;
        let (StepBody::Call(call) | StepBody::ServiceCall(call)) = &step else { return None };
        let key = hash((actor, state.lane(actor).work(), &call.target, &call.body));
        let (first, tries) = self.0.entry(key).or_insert((Instant::now(), 0));
        *tries += 1;
        (*tries > REPEATS_MAX && first.elapsed() > waits::OUTAGE).then(|| Stall::EndlessCall(step.outline()))
    }
}
