//! Outbox with leases by key: a relay claims a whole order before publishing its events.
//!
//! Idea: a relay takes a lease on an order, reads that order's pending rows, and publishes them in sequence.
//! Other relays take other orders.
//! Guarantee: an order's events are published in order. A relay that pauses past its lease only repeats
//! events that another relay has published, and the consumer's inbox skips those.
//! Limits: without an inbox, a repeated event arrives after newer ones and overwrites them. The consumer then
//! needs a version check.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, EVENT_BESIDE_CHANGE, EVERY_STORE, GuaranteeDecl, INBOX, LOCKED_LATE, NOTHING_BESIDE,
    NUMBERED_BEFORE_LOCKED, OVERTAKES_A_PARKED_ROW, PARKED_ALONE, POSTGRES, WRITES_ALONE,
};
use crate::context::{ActorContext, Halt, Isolation, Sent, event_of, order_of};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// Rows that a relay fetches at once.
const BATCH: u64 = 10;
/// The polling interval, in microseconds of run time.
const POLL_US: u64 = 10_000;

const PREMISES: &str = "the orders and the outbox are in one database; relays restart after a crash";

/// The first relay pauses while it holds the first event. Another relay publishes both events meanwhile.
const OUTLIVES_ITS_LEASE: &[&str] = &[
    "changes=1",
    "relays=2",
    "keeps_inbox=0",
    "pause relay-1/publish#1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "relay-1/claim#1",
    "relay-1/acquire#1",
    "relay-1/claim#2",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-competing-by-key",
    title: "Outbox, leases by key",
    idea: "Several relays share the outbox. Each takes a lease on an order before it publishes that order's \
           events.",
    costs: "Two extra writes and one extra read per order. After a crash, the order waits until the lease \
            expires.",
    fails: "A relay that outlives its lease republishes old events after newer ones.",
    by_key: true,
    leases: true,
    trial: &[
        "lost_acks=20",
        "lost_confirms=20",
        "services=2",
        "orders=2",
        "changes=1",
        "relays=2",
        "crashes=8",
        "pauses=4",
        "lease_ms=40",
        "outage_ms=40",
        "poison=1",
    ],
    guarantees: &[
        GuaranteeDecl::breaks(
            "order-kept-per-key",
            EVERY_STORE,
            "the consumer has no inbox and no version check, and a relay pauses past its lease",
            OUTLIVES_ITS_LEASE,
        ),
        GuaranteeDecl::holds(
            "order-kept-per-key",
            EVERY_STORE,
            "the order's row is written, and so locked, before the outbox row; an unreadable row blocks its \
             order; the consumer has an inbox or checks versions; relays may outlive their leases",
        ),
        GuaranteeDecl::breaks("order-kept-per-key", POSTGRES, LOCKED_LATE, NUMBERED_BEFORE_LOCKED),
        GuaranteeDecl::breaks("order-kept-per-key", EVERY_STORE, PARKED_ALONE, OVERTAKES_A_PARKED_ROW),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, EVENT_BESIDE_CHANGE),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, "the broker and the relay recover"),
        GuaranteeDecl::holds("no-double-effect", EVERY_STORE, INBOX),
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

/// Publishes pending events, one order at a time, until all writers have finished.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    let mut is_last_look = false;
    loop {
        let waiting = ctx.unsent(BATCH).await?;
        if waiting.is_empty() && is_last_look {
            return Ok(());
        }
        for (place, order) in waiting.iter().map(order_of).enumerate() {
            let is_tried = waiting[..place].iter().any(|before| order_of(before) == order);
            if is_tried {
                continue;
            }
            if let Some(lease) = ctx.try_acquire(&order).await? {
                send_all_of(ctx, &order.key).await?;
                ctx.release(&lease).await?;
            }
        }
        is_last_look = ctx.poll(POLL_US).await?;
    }
}

/// Publishes one order's pending rows. They are read again under the lease, because another relay may have
/// sent them.
async fn send_all_of(ctx: &mut ActorContext, key: &str) -> Result<(), Halt> {
    for event in ctx.unsent_of(key, BATCH).await?.iter().map(event_of) {
        match ctx.send(&event).await? {
            Sent::Taken => ctx.mark_sent(&event).await?,
            Sent::Parked | Sent::Held => {}
            Sent::NotReached => break,
        }
    }
    Ok(())
}
