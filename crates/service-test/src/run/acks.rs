//! Reports a message that its consumer does not acknowledge.
//!
//! The run is shown, but never as `broken`: a consumer may hold a message for a batch or a countdown, and a
//! queue may have a redrive policy that the test was not given.

use std::collections::{BTreeSet, HashSet};

use fake_brokers::{Act, Address};

use super::RunState;
use super::record::Abort;
use crate::limits::REDELIVERIES_MAX;
use crate::report::doubt::{Reason, Stall};
use crate::step::ids::{ActorId, TransactionId};
use crate::step::{Step, TransactionEnd};

/// The deliveries of one SQS message that show a missing delete. One fault explains fewer.
const DELIVERIES_MIN: usize = 3;

/// Whether a consumer's last message came from SQS again and again, and was never deleted or given back.
pub(crate) fn is_never_deleted(state: &RunState, actor: ActorId) -> bool {
    let steps = state.record.steps();
    let mut own = steps.iter().filter(|step| step.actor == actor).filter_map(Step::broker);
    let Some(last) = own.rfind(|step| step.is_delivery()) else { return false };
    let count = |acts: &[Act]| {
        let chosen = steps.iter().filter_map(Step::broker).filter(|step| acts.contains(&step.act));
        chosen.filter(|step| step.messages.iter().any(|message| last.messages.contains(message))).count()
    };
    let sqs_queue = Address::Queue(last.subject.clone());
    state.testbed.brokers.ask(|broker| broker.is_consumed(&sqs_queue))
        && count(&[Act::Receive]) >= DELIVERIES_MIN
        && count(&[Act::Ack, Act::Requeue, Act::Reject]) == 0
}

/// Marks a run as inconclusive if jobs of an SQS queue committed work, but none deleted its message. A redrive
/// policy ends such a run, with every message as a dead letter.
pub(crate) fn check_deletes(state: &mut RunState) {
    let steps = state.record.steps();
    let statements = steps.iter().filter_map(Step::statement);
    let committed: HashSet<TransactionId> = statements
        .filter(|own| own.end == Some(TransactionEnd::Committed))
        .map(|own| own.transaction)
        .collect();
    let is_work = |step: &Step| {
        step.statement().is_some_and(|own| !own.changes.is_empty() && committed.contains(&own.transaction))
    };
    let is_settling =
        |step: &Step| step.broker().is_some_and(|own| matches!(own.act, Act::Ack | Act::Requeue));
    let received =
        steps.iter().filter_map(|step| Some((step, step.broker().filter(|own| own.is_delivery())?)));
    let mut queues: BTreeSet<_> =
        received.clone().map(|(step, own)| (step.line, own.subject.clone())).collect();
    queues.retain(|(_, queue)| {
        state.testbed.brokers.ask(|broker| broker.is_consumed(&Address::Queue(queue.clone())))
    });
    queues.retain(|(_, queue)| {
        let starts = received.clone().filter(|(_, own)| own.subject == *queue);
        let jobs: BTreeSet<_> = starts.map(|(step, _)| (step.actor, step.attempt)).collect();
        let own = || steps.iter().filter(|step| jobs.contains(&(step.actor, step.attempt)));
        own().any(is_work) && !own().any(is_settling)
    });
    state
        .record
        .add_doubts(queues.into_iter().map(|(line, queue)| Reason::OnlyDeadLetters { queue }.at(line)));
}

/// Whether a consumer got its last message again and again, as after each requeue or seek.
pub(crate) fn keeps_returning(state: &RunState, actor: ActorId) -> bool {
    let own = state.record.steps().iter().filter(|step| step.actor == actor).filter_map(Step::broker);
    let mut deliveries = own.filter(|step| step.is_delivery());
    let Some(last) = deliveries.next_back() else { return false };
    deliveries.filter(|step| step.messages == last.messages).count() >= REDELIVERIES_MAX
}

/// If the run stalled on a missing ack, marks it as inconclusive and returns the headline of its report.
pub(crate) fn excuse_missing_ack(state: &mut RunState) -> Option<String> {
    let Some(Abort::Stall { doubt, process }) = state.record.abort().cloned() else { return None };
    doubt.reason.is_missing_ack().then(|| {
        let failure = match doubt.reason {
            Reason::Stall { stall: Stall::EndlessRedelivery, .. } => "got one message again and again",
            _ => "did not acknowledge a message",
        };
        state.record.add_excuses([doubt]);
        format!("{} {failure}", state.testbed.cast.title(process))
    })
}
