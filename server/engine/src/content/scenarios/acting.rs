//! Runs the loops of consumers and relays that all scenarios share, and restarts them after a crash.

mod in_flight;

use futures::future::BoxFuture;
use lab::catalog::Knob;
use lab::event::Message;
use lab::spec::Spec;

use super::{Actor, Role, named};
use crate::Error;
use crate::backends::broker::forwarder;
use crate::bench::{ACKNOWLEDGED_KNOB, Bench, Delivery, Halt, LookedOver, SECOND_HOP_KNOB};
use crate::strategies::Relay;
pub(super) use in_flight::InFlight;

/// The knob for an operator who redrives dead letters.
const REDRIVE_KNOB: &str = lab::knobs::REDRIVE;

/// The knob for somebody who takes no part in the strategy: here the last consumer.
pub(super) const OUTSIDER_KNOB: &str = lab::knobs::OUTSIDER;

/// When consumers acknowledge.
pub(super) fn acknowledged() -> Knob {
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

/// One publisher, as many consumers as the spec asks for, and a forwarder and an operator if it asks for them.
pub(super) fn publisher_and_consumers(spec: &Spec) -> Vec<Actor> {
    let publisher = Actor { name: "publisher".into(), role: Role::Publisher };
    let is_old = |number: u64| spec.knob(OUTSIDER_KNOB) == 1 && number + 1 == spec.knob("consumers");
    let role = |number| match usize::try_from(number) {
        Ok(place) if is_old(number) => Role::Outsider(place),
        _ => Role::Consumer(number),
    };
    let consumer = |number| Actor { name: format!("consumer-{}", number + 1).into(), role: role(number) };
    let forwarder = Actor { name: "forwarder".into(), role: Role::Forwarder };
    let forwarder = (spec.knob(SECOND_HOP_KNOB) > 0).then_some(forwarder);
    let consumers = (0..spec.knob("consumers")).map(consumer);
    std::iter::once(publisher).chain(forwarder).chain(consumers).chain(operator(spec)).collect()
}

/// Who redrives dead letters, if the spec asks for that.
pub(super) fn operator(spec: &Spec) -> Option<Actor> {
    (spec.knob(REDRIVE_KNOB) > 0).then(|| Actor { name: "operator".into(), role: Role::Operator })
}

/// A consumer's life: until no message will come any more.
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
                go_on(&mut bench, handled).await?;
            }
            Ok(None) => break,
            Err(halt) => go_on(&mut bench, Err(halt)).await?,
        }
    }
    bench.finish().await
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

/// Handles a message and whatever the consumer takes with it, in order, up to one that comes again.
async fn handle_together(bench: &mut Bench, first: Delivery, handle: &impl Handle) -> Result<(), Halt> {
    let batch = bench.open_batch(first).await?;
    let mut rest = batch.iter();
    for delivery in rest.by_ref() {
        bench.take_up(&delivery.message.id);
        if handle_one(bench, delivery, handle).await? == LookedOver::GivenBack {
            break;
        }
    }
    bench.close_batch(rest.as_slice()).await
}

async fn handle_one(
    bench: &mut Bench,
    delivery: &Delivery,
    handle: &impl Handle,
) -> Result<LookedOver, Halt> {
    let found = bench.look_over(delivery).await?;
    if found == LookedOver::Fine {
        bench.ack_first(delivery).await?;
        handle(bench, delivery).await?;
    }
    Ok(found)
}

/// A forwarder's life: takes everything from the first topic, one after the other, and publishes it on.
pub(super) async fn forward(mut bench: Bench) -> Result<(), Error> {
    bench.start().await?;
    let number = forwarder(bench.spec().knob("consumers"));
    loop {
        match bench.receive(number).await {
            Ok(Some(delivery)) => {
                let forwarded = bench.forward(&delivery).await;
                go_on(&mut bench, forwarded).await?;
            }
            Ok(None) => break,
            Err(halt) => go_on(&mut bench, Err(halt)).await?,
        }
    }
    bench.finish().await
}

/// How often the operator looks whether everything is quiet, in microseconds of run time.
const LOOK_AGAIN_US: u64 = 20_000;

/// An operator's life: whenever nobody else can do anything any more, it redrives the next dead letter, in the order of
/// the source, each once. The consumers that could not read a message have been mended by then.
pub(super) async fn redrive(mut bench: Bench) -> Result<(), Error> {
    bench.start().await?;
    loop {
        let looked = redrive_next(&mut bench).await;
        match looked {
            Ok(false) => return bench.finish().await,
            other => go_on(&mut bench, other.map(drop)).await?,
        }
    }
}

/// False when everything is quiet, there is nothing to redrive, and nothing more will be published.
async fn redrive_next(bench: &mut Bench) -> Result<bool, Halt> {
    // Before and after: in a live run a relay may have come or gone in between.
    let had_publishers = bench.has_publishers();
    if !bench.poll(LOOK_AGAIN_US).await? {
        return Ok(true);
    }
    let Some(letter) = bench.next_dead_letter().await? else {
        return Ok(had_publishers || bench.has_publishers());
    };
    bench.redrive(&letter).await.map(|()| true)
}

/// A relay's life: it sends until nobody is left who could add to the outbox.
pub(super) async fn keep_sending(mut bench: Bench, relay: Relay) -> Result<(), Error> {
    let may_publish = bench.may_publish();
    bench.start().await?;
    loop {
        let sent = relay(&mut bench).await;
        if sent.is_ok() {
            drop(may_publish);
            return bench.finish().await;
        }
        go_on(&mut bench, sent).await?;
    }
}

/// How long a publisher waits before it tries a broker again that was down, in microseconds of run time.
const TRY_AGAIN_US: u64 = 10_000;

/// Publishes a message, again and again until the broker has taken it: after a crash and through an outage.
pub(super) async fn publish(bench: &mut Bench, message: &Message) -> Result<(), Error> {
    let _may_publish = bench.may_publish();
    loop {
        bench.take_up(&message.id);
        let published = match bench.publish(message).await {
            Ok(true) => return Ok(()),
            Ok(false) => bench.poll(TRY_AGAIN_US).await.map(drop),
            Err(halt) => Err(halt),
        };
        go_on(bench, published).await?;
    }
}

/// Goes on after whatever happened: a crash is a new beginning; what was refused is rolled back, and a message that
/// was not acknowledged comes again.
pub(super) async fn go_on(bench: &mut Bench, result: Result<(), Halt>) -> Result<(), Error> {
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
