//! Looks up what a broker did around a step: the message of its job, who published that, and when it was given up.

use fake_brokers::{Act, BrokerStep};

use super::history::History;
use crate::step::ActorKind;
use crate::step::ids::{MessageId, StepId};

/// The delivery of a message to a consumer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Delivered {
    pub step: StepId,
    pub message: MessageId,
}

/// The delivery that started the job containing `step`.
pub(crate) fn delivery_of(history: &History, step: StepId) -> Option<Delivered> {
    let first = *history.task(step).first()?;
    let delivery = history.steps[first].broker().filter(|step| step.is_delivery())?;
    Some(Delivered { step: first, message: first_message(delivery)? })
}

/// The message that started the job containing `step`.
pub(crate) fn message_of(history: &History, step: StepId) -> Option<MessageId> {
    Some(delivery_of(history, step)?.message)
}

fn first_message(step: &BrokerStep) -> Option<MessageId> {
    step.messages.first().copied().map(MessageId::new)
}

/// Whether the step belongs to a job that was started by a poll, or by a timer's message (as in Celery beat).
pub(crate) fn is_of_poller(history: &History, step: StepId) -> bool {
    let Some(delivery) = delivery_of(history, step) else {
        return history.kind(step) == ActorKind::Worker;
    };
    let source = history.steps[delivery.step].broker().map(|own| &own.subject);
    let alike = history
        .steps
        .iter()
        .filter_map(|step| step.broker())
        .filter(|other| other.is_delivery() && Some(&other.subject) == source);
    let mut publishes = alike.filter_map(|other| publish_of(history, first_message(other)?));
    publishes.any(|publish| history.kind(publish) == ActorKind::Worker && history.task(publish).len() == 1)
}

/// The step that published a message.
pub(crate) fn publish_of(history: &History, message: MessageId) -> Option<StepId> {
    let publishes = |step: &BrokerStep| step.act == Act::Publish && step.messages.contains(&message.get());
    history.steps.position(|step| step.broker().is_some_and(publishes))
}

/// Whether the broker held a message back until a delay had passed.
pub(crate) fn was_delayed(history: &History, message: MessageId) -> bool {
    let mut steps = history.steps.iter().filter_map(|step| step.broker());
    steps.any(|step| step.act == Act::Due && step.messages.contains(&message.get()))
}

/// The step in which a job acknowledged its message before `crash`, and a clause that describes it.
pub(crate) fn acknowledgement(history: &History, crash: StepId) -> Option<(StepId, &'static str)> {
    let message = message_of(history, crash)?;
    history.task(crash).iter().filter(|step| **step < crash).find_map(|index| {
        let step = history.steps[*index].broker().filter(|step| step.messages.contains(&message.get()))?;
        let clause = match step.act {
            Act::ReceiveWithAutoAck => "got its message with auto-ack",
            Act::Ack => "acknowledged its message",
            Act::Commit => "committed its offset",
            Act::AutoCommit => "auto-committed its offset",
            _ => return None,
        };
        Some((*index, clause))
    })
}

/// Whether the broker took messages or partitions from a consumer when its lease expired at step `expiry`.
pub(crate) fn is_loss(history: &History, expiry: StepId) -> bool {
    let following = history.steps[expiry..].iter().take_while(|step| step.actor == history.actor(expiry));
    following.filter_map(|step| step.broker()).any(|step| step.act == Act::Lose)
}
