//! Outbox with a polling relay: save the event with the order, and publish it later.
//!
//! Idea: write the order and an outbox row in one transaction. A relay reads the oldest pending rows,
//! publishes them and marks them as sent.
//! Guarantee: no lost or phantom events, despite service and relay crashes. In a broker outage, the outbox
//! grows and then drains.
//! Limits: a crash between publishing and marking causes a duplicate, so the consumer needs an inbox. IDs are
//! assigned before the commit, so an order's events stay in order only if its row is locked first. Nothing
//! stops a writer from bypassing the outbox.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, EVENT_BESIDE_CHANGE, EVERY_STORE, GuaranteeDecl, INBOX, LOCKED_LATE, NOTHING_BESIDE,
    NUMBERED_BEFORE_LOCKED, OVERTAKES_A_PARKED_ROW, PARKED_ALONE, POSTGRES, WRITES_ALONE,
};
use crate::context::{ActorContext, Halt, Isolation, Sent, event_of};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// The polling interval, in microseconds of run time.
const POLL_US: u64 = 10_000;

const PREMISES: &str = "the orders and the outbox are in one database; the relay restarts after a crash; \
    the broker retains what it accepted";

/// The broker has the event, but the row is not marked yet.
const SENT_TWICE: &[&str] = &["keeps_inbox=0", "crash relay/mark#1"];

/// The broker has the event, but its confirmation is lost.
const NOT_CONFIRMED: &[&str] = &["keeps_inbox=0", "lost-confirm relay/publish#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-polling",
    title: "Outbox, polling relay",
    idea: "Write the event to an outbox table in the order's transaction. A relay publishes it and marks it \
           as sent.",
    costs: "One extra write per event, and a poll every few milliseconds.",
    fails: "Delivery is at least once, so the consumer needs an inbox. A writer that bypasses the outbox \
            publishes no event.",
    by_key: true,
    batches: true,
    trial: &[
        "services=2",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=2",
        "changes=2",
        "crashes=8",
        "outage_ms=40",
        "poison=1",
    ],
    guarantees: &[
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, EVENT_BESIDE_CHANGE),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, "the broker and the relay recover"),
        GuaranteeDecl::holds(
            "order-kept-per-key",
            EVERY_STORE,
            "one relay; the order's row is written, and so locked, before the outbox row; no connection \
             preallocates outbox IDs (cache 1); an unreadable row blocks its order; the consumer has an \
             inbox or checks versions",
        ),
        GuaranteeDecl::breaks("order-kept-per-key", POSTGRES, LOCKED_LATE, NUMBERED_BEFORE_LOCKED),
        GuaranteeDecl::breaks("order-kept-per-key", EVERY_STORE, PARKED_ALONE, OVERTAKES_A_PARKED_ROW),
        GuaranteeDecl::holds("no-double-effect", EVERY_STORE, INBOX),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "no inbox, and a relay crashes after the broker confirms and before it marks the row",
            SENT_TWICE,
        ),
        GuaranteeDecl::breaks(
            "no-double-effect",
            EVERY_STORE,
            "no inbox, and the broker's confirmation never reaches the relay",
            NOT_CONFIRMED,
        ),
        GuaranteeDecl::holds("every-event-acted-upon", EVERY_STORE, ACTED_UPON),
    ],
    ..About::PLAIN
};

/// Places or changes one order.
pub async fn place(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    if !ctx.write_order_with_outbox(event).await? {
        return Ok(Outcome::Refused(Reason::NotThere));
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}

/// Publishes pending rows, oldest first, until all writers have finished.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    let batch = ctx.relay_batch();
    let mut is_last_look = false;
    loop {
        let rows = ctx.unsent(batch).await?;
        if rows.is_empty() && is_last_look {
            return Ok(());
        }
        let mut has_more = rows.len() as u64 == batch;
        for event in rows.iter().map(event_of) {
            match ctx.send(&event).await? {
                Sent::Taken => ctx.mark_sent_or_later(&event).await?,
                Sent::Parked | Sent::Held => {}
                Sent::NotReached => {
                    has_more = false;
                    break;
                }
            }
        }
        ctx.mark_together().await?;
        // The batch was full, so more rows may be pending.
        if has_more {
            continue;
        }
        is_last_look = ctx.poll(POLL_US).await?;
    }
}
