//! Outbox with leased rows: several relays, each claiming rows until an expiry time.
//!
//! Idea: one statement claims the oldest pending rows for this relay and returns them. The relay publishes
//! each row and marks it as sent. If it crashes, its claims expire and another relay takes the rows.
//! Guarantee: no lost or phantom events. Locks are held only while a statement claims or marks rows, and no
//! transaction stays open during a publish.
//! Limits: two relays can publish events of the same order out of order. Even a single relay skips rows that
//! it has claimed but not sent. A relay that pauses past its lease publishes duplicates.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, EVENT_BESIDE_CHANGE, EVERY_STORE, GuaranteeDecl, INBOX, LEFT_ASIDE, MINDS_VERSIONS,
    NOTHING_BESIDE, WRITES_ALONE,
};
use crate::context::{ActorContext, Halt, Isolation, Sent, event_of};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// Rows that a relay fetches at once.
const BATCH: u64 = 10;
/// The polling interval, in microseconds of run time.
const POLL_US: u64 = 10_000;

const PREMISES: &str = "the orders and the outbox are in one database; relays restart after a crash";

/// Two relays each take one event of the order, and the second relay is faster.
const OVERTAKEN: &[&str] = &[
    "changes=1",
    "relays=2",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "relay-1/claim#1",
    "service-1/begin#2",
    "service-1/change#1",
    "service-1/outbox#2",
    "service-1/commit#2",
    "relay-2/claim#1",
    "relay-2/publish#1",
];

/// The only relay crashes with the first event claimed, and restarts before the claim expires.
const LEFT_CLAIMED: &[&str] = &[
    "changes=1",
    "crash relay/publish#1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "relay/claim#1",
    "relay/publish#1",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-competing-leases",
    title: "Outbox, leased rows",
    idea: "Several relays each claim the oldest pending rows by writing their name and an expiry time, then \
           publish them.",
    costs: "One extra write per row. After a crash, the claimed rows wait until the lease expires.",
    fails: "Two relays can publish events of the same order out of order. Even a single relay skips rows \
            that it has claimed but not published.",
    by_key: true,
    claims: true,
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
            "two relays, and two events of one order",
            OVERTAKEN,
        ),
        GuaranteeDecl::breaks(
            "order-kept-per-key",
            EVERY_STORE,
            "a single relay crashes with a row claimed",
            LEFT_CLAIMED,
        ),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, EVENT_BESIDE_CHANGE),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("outbox-drained", EVERY_STORE, "the broker and the relay recover"),
        GuaranteeDecl::holds("no-double-effect", EVERY_STORE, INBOX),
        GuaranteeDecl::holds("every-event-acted-upon", EVERY_STORE, ACTED_UPON),
        GuaranteeDecl::breaks("every-event-acted-upon", EVERY_STORE, LEFT_ASIDE, OVERTAKEN)
            .besides(MINDS_VERSIONS),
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

/// Claims and publishes rows, oldest first, until all writers have finished. An unsent row stays claimed
/// until its lease expires.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    let mut is_last_look = false;
    loop {
        let rows = ctx.claim_unsent(BATCH).await?;
        if rows.is_empty() && is_last_look && ctx.unsent(1).await?.is_empty() {
            return Ok(());
        }
        for event in rows.iter().map(event_of) {
            match ctx.send(&event).await? {
                Sent::Taken => ctx.mark_sent(&event).await?,
                Sent::Parked | Sent::Held => {}
                Sent::NotReached => break,
            }
        }
        is_last_look = ctx.poll(POLL_US).await?;
    }
}
