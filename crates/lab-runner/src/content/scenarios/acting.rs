//! Runs the loops of consumers and relays that all scenarios share, and restarts them after a crash.

mod in_flight;

use futures::future::BoxFuture;
use model::journal::event::Message;
use model::spec::Spec;
use model::spec::catalog::Setting;

use super::{Actor, Role, knob, named};
use crate::Error;
use crate::backends::broker::forwarder;
use crate::bench::{ACKNOWLEDGED_KNOB, Bench, Delivery, Halt, Precheck, SECOND_HOP_KNOB};
use crate::strategies::Relay;
pub(super) use in_flight::InFlight;

/// The parameter that adds an operator who redrives dead letters.
const REDRIVE_KNOB: &str = model::spec::knobs::REDRIVE;

/// The parameter that makes the last consumer ignore the strategy.
pub(super) const OUTSIDER_KNOB: &str = model::spec::knobs::OUTSIDER;

/// The parameter for when consumers acknowledge.
pub(super) fn acknowledged() -> Setting {
    named(
        ACKNOWLEDGED_KNOB,
        "Ack timing",
        "Whether a consumer acknowledges a message after handling it, or on receipt. Once the broker has \
         the ack, it does not redeliver, even if the consumer crashes. A lost ack causes a redelivery. Here \
         a failed or unreadable message is rejected before the early ack; a real auto-ack client would lose \
         it.",
        &[("after", "After handling"), ("before", "Before handling")],
    )
}

/// The parameter for the broker's ack timeout. Its maximum is the default of SQS and NATS.
pub(super) fn ack_timeout() -> Setting {
    knob(
        model::spec::knobs::ACK_TIMEOUT_MS,
        "Ack timeout",
        "How long the broker waits for an ack before it redelivers: the visibility timeout in SQS, ack wait in \
         NATS, and max.poll.interval.ms in Kafka.",
        "ms",
        [100, 30_000, model::spec::knobs::ACK_TIMEOUT_MS_DEFAULT],
    )
}

/// One publisher and the spec's consumers, plus a forwarder and an operator if enabled.
pub(super) fn publisher_and_consumers(spec: &Spec) -> Vec<Actor> {
    let publisher = Actor { name: "publisher".into(), role: Role::Publisher };
    let is_unprotected = |number: u64| spec.knob(OUTSIDER_KNOB) == 1 && number + 1 == spec.knob("consumers");
    let role = |number| match usize::try_from(number) {
        Ok(index) if is_unprotected(number) => Role::Outsider(index),
        _ => Role::Consumer(number),
    };
    let consumer = |number| Actor { name: format!("consumer-{}", number + 1).into(), role: role(number) };
    let forwarder = Actor { name: "forwarder".into(), role: Role::Forwarder };
    let forwarder = (spec.knob(SECOND_HOP_KNOB) > 0).then_some(forwarder);
    let consumers = (0..spec.knob("consumers")).map(consumer);
    std::iter::once(publisher).chain(forwarder).chain(consumers).chain(operator(spec)).collect()
}

/// The operator who redrives dead letters, if enabled.
pub(super) fn operator(spec: &Spec) -> Option<Actor> {
    (spec.knob(REDRIVE_KNOB) > 0).then(|| Actor { name: "operator".into(), role: Role::Operator })
}

/// Runs a consumer until no more messages can arrive.
pub(super) async fn consume(mut bench: Bench, consumer: u64, handle: impl Handle) -> Result<(), Error> {
    bench.start().await?;
    loop {
        match bench.receive(consumer).await {
            Ok(Some(delivery)) => {
                let handled = if bench.takes_several() {
                    handle_together(&mut bench, delivery, &handle).await
                } else {
                    handle_one(&mut bench, &delivery, &handle).await.map(drop)
                };
                recover(&mut bench, handled).await?;
            }
            Ok(None) => break,
            Err(halt) => recover(&mut bench, Err(halt)).await?,
        }
    }
    bench.finish().await
}

/// Runs a consumer that commits offsets. Its strategy decides what to do with a message that fails.
pub(super) async fn consume_log(mut bench: Bench, consumer: u64, handle: impl Handle) -> Result<(), Error> {
    bench.start().await?;
    loop {
        let handled = match bench.receive(consumer).await {
            Ok(Some(delivery)) => handle(&mut bench, &delivery).await,
            Ok(None) => return bench.finish().await,
            Err(halt) => Err(halt),
        };
        let has_crashed = matches!(handled, Err(Halt::Crashed));
        recover(&mut bench, handled).await?;
        if has_crashed {
            bench.resume_from_committed(consumer)?;
        }
    }
}

/// How a consumer handles a delivery.
pub(super) trait Handle:
    for<'a> Fn(&'a mut Bench, &'a Delivery) -> BoxFuture<'a, Result<(), Halt>> + Send + Sync
{
}

impl<F> Handle for F where
    F: for<'a> Fn(&'a mut Bench, &'a Delivery) -> BoxFuture<'a, Result<(), Halt>> + Send + Sync
{
}

/// Handles a batch in order, stopping at the first message that is returned to the broker.
async fn handle_together(bench: &mut Bench, first: Delivery, handle: &impl Handle) -> Result<(), Halt> {
    let batch = bench.open_batch(first).await?;
    let mut rest = batch.iter();
    for delivery in rest.by_ref() {
        bench.set_operation(&delivery.message.id);
        if handle_one(bench, delivery, handle).await? == Precheck::GivenBack {
            break;
        }
    }
    bench.close_batch(rest.as_slice()).await
}

async fn handle_one(bench: &mut Bench, delivery: &Delivery, handle: &impl Handle) -> Result<Precheck, Halt> {
    let found = bench.precheck(delivery).await?;
    if found == Precheck::Fine {
        bench.ack_first(delivery).await?;
        handle(bench, delivery).await?;
    }
    Ok(found)
}

/// Runs a forwarder, which republishes each message from the first topic in order.
pub(super) async fn forward(mut bench: Bench) -> Result<(), Error> {
    bench.start().await?;
    let number = forwarder(bench.spec().knob("consumers"));
    loop {
        match bench.receive(number).await {
            Ok(Some(delivery)) => {
                let forwarded = bench.forward(&delivery).await;
                recover(&mut bench, forwarded).await?;
            }
            Ok(None) => break,
            Err(halt) => recover(&mut bench, Err(halt)).await?,
        }
    }
    bench.finish().await
}

/// How often the operator checks whether all actors are idle, in microseconds of run time.
const OPERATOR_POLL_US: u64 = 20_000;

/// Runs an operator. Whenever all other actors are idle, it redrives the next dead letter, in source order
/// and once each. By then the consumers can read poison messages.
pub(super) async fn redrive(mut bench: Bench) -> Result<(), Error> {
    bench.start().await?;
    loop {
        let redriven = redrive_next(&mut bench).await;
        match redriven {
            Ok(false) => return bench.finish().await,
            other => recover(&mut bench, other.map(drop)).await?,
        }
    }
}

/// Returns false when all actors are idle, no dead letter is left, and nothing more will be published.
async fn redrive_next(bench: &mut Bench) -> Result<bool, Halt> {
    // Check before and after the poll: in a live run, a relay may start or stop in between.
    let had_publishers = bench.has_publishers();
    if !bench.poll(OPERATOR_POLL_US).await? {
        return Ok(true);
    }
    let Some(letter) = bench.next_dead_letter().await? else {
        return Ok(had_publishers || bench.has_publishers());
    };
    bench.redrive(&letter).await.map(|()| true)
}

/// Runs a relay until all writers have finished.
pub(super) async fn run_relay(mut bench: Bench, relay: Relay) -> Result<(), Error> {
    let may_publish = bench.may_publish();
    bench.start().await?;
    loop {
        let sent = relay(&mut bench).await;
        if sent.is_ok() {
            drop(may_publish);
            return bench.finish().await;
        }
        recover(&mut bench, sent).await?;
    }
}

/// A publisher's retry delay during a broker outage, in microseconds of run time.
const PUBLISH_RETRY_US: u64 = 10_000;

/// Publishes a message, retrying through crashes and outages until the broker confirms it.
pub(super) async fn publish(bench: &mut Bench, message: &Message) -> Result<(), Error> {
    let _may_publish = bench.may_publish();
    loop {
        bench.set_operation(&message.id);
        let published = match bench.publish(message).await {
            Ok(true) => return Ok(()),
            Ok(false) => bench.poll(PUBLISH_RETRY_US).await.map(drop),
            Err(halt) => Err(halt),
        };
        recover(bench, published).await?;
    }
}

/// Recovers from a failed step: restarts after a crash, rolls back after a database error, and reconnects
/// after an outage. The broker redelivers any unacknowledged message.
pub(super) async fn recover(bench: &mut Bench, result: Result<(), Halt>) -> Result<(), Error> {
    let result = match result {
        Err(Halt::Refused(_)) => bench.rollback().await,
        other => other,
    };
    match result {
        Ok(()) => Ok(()),
        Err(Halt::Crashed) => bench.restart().await,
        Err(Halt::Lost(_)) if bench.may_be_cut_off() => bench.reconnect().await,
        Err(halt) => Err(halt.into_error()),
    }
}
