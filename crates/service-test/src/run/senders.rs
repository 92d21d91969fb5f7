//! Offers the crash of a `[[message]]`'s sender, which then publishes its message again.
//!
//! The file's messages are published before the run's first move, so only that move can be this fault. The
//! sender is no actor, so the move belongs to a consumer of the message.

use fake_brokers::{Broker, Repeat};

use super::inbox::Inbox;
use super::{Action, Choice, RunState};
use crate::file::FaultKind;
use crate::step::ids::ActorId;

/// The crashes that are possible beside the moves `offered`.
pub(super) fn crashes(state: &RunState, offered: &[Choice]) -> Vec<Choice> {
    let mut crashes = Vec::new();
    if !state.record.moves().is_empty() || !state.testbed.file.faults.contains(&FaultKind::Crash) {
        return crashes;
    }
    for (repeat, places) in state.testbed.brokers.ask(Broker::repeats) {
        let Some(actor) = consumer_of(state, &places) else { continue };
        let mut crash = Choice::fault(actor, Action::CrashSender(repeat), ("crash of a sender", repeat));
        // A report numbers this move by its rank, so no other move of the actor may have the same.
        crash.rank = offered.iter().chain(&crashes).filter(|other| other.actor() == actor).count();
        // A consumer's own crash shows most duplicates in fewer steps, so the search tries that first.
        crash.offered.urgency = u8::MAX;
        crashes.push(crash);
    }
    crashes
}

/// The first worker that reads one of these queues or partitions. Any consumer will do for a delay queue.
fn consumer_of(state: &RunState, places: &[String]) -> Option<ActorId> {
    let reads_a_place = |worker: &ActorId| {
        let inbox = Inbox::of(state, *worker);
        inbox.messages().iter().flat_map(|next| &next.step.places).any(|place| places.contains(place))
    };
    let consumes = |worker: &ActorId| state.testbed.brokers.consumes(state.process_of(*worker));
    let cast = &state.testbed.cast;
    cast.workers().find(reads_a_place).or_else(|| cast.workers().find(consumes))
}

pub(super) fn crash(state: &mut RunState, actor: ActorId, repeat: Repeat) {
    let step = state.testbed.brokers.change(|broker| broker.repeat(repeat));
    state.add_step(actor, step);
}
