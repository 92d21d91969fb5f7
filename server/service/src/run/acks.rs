//! Reports a message that its consumer does not acknowledge.
//!
//! The run is shown, but never as `broken`: a consumer may hold a message for a batch or a countdown, and a
//! queue may have a redrive policy that the test was not given.

use broker::{Act, Address};

use super::RunState;
use super::record::Abort;
use crate::limits::REDELIVERIES_MAX;
use crate::step::{ActorId, Step};

/// The deliveries of one SQS message that show a missing delete. One fault explains fewer.
const DELIVERIES_MIN: usize = 3;

/// Whether a consumer's last message came from SQS again and again, and was never deleted or given back.
pub fn is_never_deleted(state: &RunState, actor: ActorId) -> bool {
    let steps = state.record.steps();
    let mut own = steps.iter().filter(|step| step.actor == actor).filter_map(Step::broker);
    let Some(last) = own.rfind(|step| step.is_delivery()) else { return false };
    let count = |acts: &[Act]| {
        let chosen = steps.iter().filter_map(Step::broker).filter(|step| acts.contains(&step.act));
        chosen.filter(|step| step.messages.iter().any(|message| last.messages.contains(message))).count()
    };
    let sqs_queue = Address::Queue(last.subject.clone());
    state.rig.brokers.ask(|broker| broker.is_consumed(&sqs_queue))
        && count(&[Act::Receive]) >= DELIVERIES_MIN
        && count(&[Act::Ack, Act::Requeue, Act::Reject]) == 0
}

/// Whether a consumer got its last message again and again, as after each requeue or seek.
pub fn keeps_returning(state: &RunState, actor: ActorId) -> bool {
    let own = state.record.steps().iter().filter(|step| step.actor == actor).filter_map(Step::broker);
    let mut deliveries = own.filter(|step| step.is_delivery());
    let Some(last) = deliveries.next_back() else { return false };
    deliveries.filter(|step| step.messages == last.messages).count() >= REDELIVERIES_MAX
}

/// If the run stalled on a missing ack, marks it as inconclusive and returns the headline of its report.
pub fn excuse_missing_ack(state: &mut RunState) -> Option<String> {
    let Some(Abort::Stall { doubt, process }) = state.record.abort().cloned() else { return None };
    doubt.reason.is_missing_ack().then(|| {
        state.record.add_excuses([doubt]);
        format!("{} did not acknowledge a message", state.rig.cast.title(process))
    })
}
