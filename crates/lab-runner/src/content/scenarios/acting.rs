//! Runs the loops of consumers and relays that all scenarios share, and restarts them after a crash.

mod in_flight;

use futures::future::BoxFuture;
use model::journal::event::Message;
use model::spec::Spec;
use model::spec::catalog::Setting;

use super::{Actor, Role, setting};
use crate::Error;
use crate::backends::broker::forwarder;
use crate::context::{ACKNOWLEDGED_SETTING, ActorContext, Delivery, Halt, Precheck, SECOND_HOP_SETTING};
use crate::strategies::Relay;
pub(super) use in_flight::InFlight;

/// The parameter that adds an operator who redrives dead letters.
const REDRIVE_SETTING: &str = model::spec::settings::REDRIVE;

/// The parameter that makes the last consumer ignore the strategy.
pub(super) const OUTSIDER_SETTING: &str = model::spec::settings::OUTSIDER;

/// The parameter for when consumers acknowledge.
pub(super) fn acknowledged() -> Setting {
    setting(ACKNOWLEDGED_SETTING, "Ack timing")
        .help(
            "Whether a consumer acknowledges a message after handling it, or on receipt. Once the broker has \
             the ack, it does not redeliver, even if the consumer crashes. A lost ack causes a redelivery. \
             Here a failed or unreadable message is rejected before the early ack; a real auto-ack client \
             would lose it.",
        )
        .options(&[("after", "After handling"), ("before", "Before handling")])
}

/// The parameter for the broker's ack timeout. Its maximum is the default of SQS and NATS.
pub(super) fn ack_timeout() -> Setting {
    setting(model::spec::settings::ACK_TIMEOUT_MS, "Ack timeout")
        .help(
            "How long the broker waits for an ack before it redelivers: the visibility timeout in SQS, ack \
             wait in NATS, and max.poll.interval.ms in Kafka.",
        )
        .range(100..=30_000, "ms")
        .default(model::spec::settings::ACK_TIMEOUT_MS_DEFAULT)
}

/// One publisher and the spec's consumers, plus a forwarder and an operator if enabled.
pub(super) fn publisher_and_consumers(spec: &Spec) -> Vec<Actor> {
    let publisher = Actor { name: "publisher".into(), role: Role::Publisher };
    let is_unprotected =
        |number: u64| spec.setting(OUTSIDER_SETTING) == 1 && number + 1 == spec.setting("consumers");
    let role = |number| match usize::try_from(number) {
        Ok(index) if is_unprotected(number) => Role::Outsider(index),
        _ => Role::Consumer(number),
    };
    let consumer = |number| Actor { name: format!("consumer-{}", number + 1).into(), role: role(number) };
    let forwarder = Actor { name: "forwarder".into(), role: Role::Forwarder };
    let forwarder = (spec.setting(SECOND_HOP_SETTING) > 0).then_some(forwarder);
    let consumers = (0..spec.setting("consumers")).map(consumer);
    std::iter::once(publisher).chain(forwarder).chain(consumers).chain(operator(spec)).collect()
}

/// The operator who redrives dead letters, if enabled.
pub(super) fn operator(spec: &Spec) -> Option<Actor> {
    (spec.setting(REDRIVE_SETTING) > 0).then(|| Actor { name: "operator".into(), role: Role::Operator })
}

/// Runs a consumer until no more messages can arrive.
pub(super) async fn consume(mut ctx: ActorContext, consumer: u64, handle: impl Handle) -> Result<(), Error> {
    ctx.start().await?;
    loop {
        match ctx.receive(consumer).await {
            Ok(Some(delivery)) => {
                let handled = if ctx.takes_several() {
                    handle_together(&mut ctx, delivery, &handle).await
                } else {
                    handle_one(&mut ctx, &delivery, &handle).await.map(drop)
                };
                recover(&mut ctx, handled).await?;
            }
            Ok(None) => break,
            Err(halt) => recover(&mut ctx, Err(halt)).await?,
        }
    }
    ctx.finish().await
}

/// Runs a consumer that commits offsets. Its strategy decides what to do with a message that fails.
pub(super) async fn consume_log(
    mut ctx: ActorContext,
    consumer: u64,
    handle: impl Handle,
) -> Result<(), Error> {
    ctx.start().await?;
    loop {
        let handled = match ctx.receive(consumer).await {
            Ok(Some(delivery)) => handle(&mut ctx, &delivery).await,
            Ok(None) => return ctx.finish().await,
            Err(halt) => Err(halt),
        };
        let has_crashed = matches!(handled, Err(Halt::Crashed));
        recover(&mut ctx, handled).await?;
        if has_crashed {
            ctx.resume_from_committed(consumer)?;
        }
    }
}

/// How a consumer handles a delivery.
pub(super) trait Handle:
    for<'a> Fn(&'a mut ActorContext, &'a Delivery) -> BoxFuture<'a, Result<(), Halt>> + Send + Sync
{
}

impl<F> Handle for F where
    F: for<'a> Fn(&'a mut ActorContext, &'a Delivery) -> BoxFuture<'a, Result<(), Halt>> + Send + Sync
{
}

/// Handles a batch in order, stopping at the first message that is returned to the broker.
async fn handle_together(ctx: &mut ActorContext, first: Delivery, handle: &impl Handle) -> Result<(), Halt> {
    let batch = ctx.open_batch(first).await?;
    let mut rest = batch.iter();
    for delivery in rest.by_ref() {
        ctx.set_operation(&delivery.message.id);
        if handle_one(ctx, delivery, handle).await? == Precheck::GivenBack {
            break;
        }
    }
    ctx.close_batch(rest.as_slice()).await
}

async fn handle_one(
    ctx: &mut ActorContext,
    delivery: &Delivery,
    handle: &impl Handle,
) -> Result<Precheck, Halt> {
    let found = ctx.precheck(delivery).await?;
    if found == Precheck::Fine {
        ctx.ack_first(delivery).await?;
        handle(ctx, delivery).await?;
    }
    Ok(found)
}

/// Runs a forwarder, which republishes each message from the first topic in order.
pub(super) async fn forward(mut ctx: ActorContext) -> Result<(), Error> {
    ctx.start().await?;
    let number = forwarder(ctx.spec().setting("consumers"));
    loop {
        match ctx.receive(number).await {
            Ok(Some(delivery)) => {
                let forwarded = ctx.forward(&delivery).await;
                recover(&mut ctx, forwarded).await?;
            }
            Ok(None) => break,
            Err(halt) => recover(&mut ctx, Err(halt)).await?,
        }
    }
    ctx.finish().await
}

/// How often the operator checks whether all actors are idle, in microseconds of run time.
const OPERATOR_POLL_US: u64 = 20_000;

/// Runs an operator. Whenever all other actors are idle, it redrives the next dead letter, in source order
/// and once each. By then the consumers can read poison messages.
pub(super) async fn redrive(mut ctx: ActorContext) -> Result<(), Error> {
    ctx.start().await?;
    loop {
        let redriven = redrive_next(&mut ctx).await;
        match redriven {
            Ok(false) => return ctx.finish().await,
            other => recover(&mut ctx, other.map(drop)).await?,
        }
    }
}

/// Returns false when all actors are idle, no dead letter is left, and nothing more will be published.
async fn redrive_next(ctx: &mut ActorContext) -> Result<bool, Halt> {
    // Check before and after the poll: in a live run, a relay may start or stop in between.
    let had_publishers = ctx.has_publishers();
    if !ctx.poll(OPERATOR_POLL_US).await? {
        return Ok(true);
    }
    let Some(letter) = ctx.next_dead_letter().await? else {
        return Ok(had_publishers || ctx.has_publishers());
    };
    ctx.redrive(&letter).await.map(|()| true)
}

/// Runs a relay until all writers have finished.
pub(super) async fn run_relay(mut ctx: ActorContext, relay: Relay) -> Result<(), Error> {
    let may_publish = ctx.may_publish();
    ctx.start().await?;
    loop {
        let sent = relay(&mut ctx).await;
        if sent.is_ok() {
            drop(may_publish);
            return ctx.finish().await;
        }
        recover(&mut ctx, sent).await?;
    }
}

/// A publisher's retry delay during a broker outage, in microseconds of run time.
const PUBLISH_RETRY_US: u64 = 10_000;

/// Publishes a message, retrying through crashes and outages until the broker confirms it.
pub(super) async fn publish(ctx: &mut ActorContext, message: &Message) -> Result<(), Error> {
    let _may_publish = ctx.may_publish();
    loop {
        ctx.set_operation(&message.id);
        let published = match ctx.publish(message).await {
            Ok(true) => return Ok(()),
            Ok(false) => ctx.poll(PUBLISH_RETRY_US).await.map(drop),
            Err(halt) => Err(halt),
        };
        recover(ctx, published).await?;
    }
}

/// Recovers from a failed step: restarts after a crash, rolls back after a database error, and reconnects
/// after an outage. The broker redelivers any unacknowledged message.
pub(super) async fn recover(ctx: &mut ActorContext, result: Result<(), Halt>) -> Result<(), Error> {
    let result = match result {
        Err(Halt::Refused(_)) => ctx.rollback().await,
        other => other,
    };
    match result {
        Ok(()) => Ok(()),
        Err(Halt::Crashed) => ctx.restart().await,
        Err(Halt::Lost(_)) if ctx.may_be_cut_off() => ctx.reconnect().await,
        Err(halt) => Err(halt.into_error()),
    }
}
