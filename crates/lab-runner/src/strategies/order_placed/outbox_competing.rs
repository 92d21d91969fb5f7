//! Outbox with SKIP LOCKED: several relays, each skipping the rows that another has locked.
//!
//! Idea: a relay begins a transaction and locks the oldest pending rows with `for update skip locked`. It
//! publishes them, marks them and commits. Meanwhile, another relay takes the next rows.
//! Guarantee: no lost or phantom events. A crashed relay's locks are released once the database notices.
//! Limits: two relays can hold events of the same order and publish them out of order. Delivery is at least
//! once: a relay that crashes before its commit may have published rows without marking them.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, EVENT_BESIDE_CHANGE, GuaranteeDecl, INBOX, LEFT_ASIDE, MINDS_VERSIONS, NOTHING_BESIDE,
    POSTGRES, SQLITE, WRITES_ALONE,
};
use crate::context::{ActorContext, Halt, Isolation, Sent, event_of};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// The polling interval, in microseconds of run time.
const POLL_US: u64 = 10_000;

const PREMISES: &str = "the orders and the outbox are in one database; relays restart after a crash";
const NOT_HERE: &str =
    "SQLite has no row locks to skip. See outbox-competing-leases, which stores claims in columns.";

/// Two relays each take one event of the order, and the second relay is faster.
const OVERTAKEN: &[&str] = &[
    "changes=1",
    "relays=2",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "relay-1/begin#1",
    "relay-1/claim#1",
    "service-1/begin#2",
    "service-1/change#1",
    "service-1/outbox#2",
    "service-1/commit#2",
    "relay-2/begin#1",
    "relay-2/claim#1",
    "relay-2/publish#1",
    "relay-2/mark#1",
    "relay-2/commit#1",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-competing",
    title: "Outbox, SKIP LOCKED",
    idea: "Several relays each lock the oldest unlocked pending rows, publish them, and commit.",
    costs: "A transaction stays open while the relay waits for the broker.",
    fails: "Two relays can hold events of the same order and publish them out of order.",
    by_key: true,
    batches: true,
    trial: &[
        "services=2",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=2",
        "changes=1",
        "relays=2",
        "crashes=8",
        "outage_ms=40",
        "poison=1",
    ],
    guarantees: &[
        GuaranteeDecl::breaks(
            "order-kept-per-key",
            POSTGRES,
            "two relays, and two events of one order",
            OVERTAKEN,
        ),
        GuaranteeDecl::holds("no-event-lost", POSTGRES, EVENT_BESIDE_CHANGE),
        GuaranteeDecl::breaks("no-event-lost", POSTGRES, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::holds("no-phantom", POSTGRES, PREMISES),
        GuaranteeDecl::holds("outbox-drained", POSTGRES, "the broker and a relay recover"),
        GuaranteeDecl::holds("no-double-effect", POSTGRES, INBOX),
        GuaranteeDecl::not_on("order-kept-per-key", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-event-lost", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-phantom", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("outbox-drained", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-double-effect", SQLITE, NOT_HERE),
        GuaranteeDecl::holds("every-event-acted-upon", POSTGRES, ACTED_UPON),
        GuaranteeDecl::breaks("every-event-acted-upon", POSTGRES, LEFT_ASIDE, OVERTAKEN)
            .besides(MINDS_VERSIONS),
        GuaranteeDecl::not_on("every-event-acted-upon", SQLITE, NOT_HERE),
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

/// Publishes pending, unlocked rows, oldest first, until all writers have finished.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    let batch = ctx.relay_batch();
    let mut is_last_look = false;
    loop {
        ctx.begin(Isolation::Standard).await?;
        let rows = ctx.unsent_skip_locked(batch).await?;
        if rows.is_empty() && is_last_look {
            return ctx.rollback().await;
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
        // The commit makes the marks visible and releases the unsent rows.
        ctx.commit().await?;
        // The batch was full, so more rows may be pending.
        if has_more {
            continue;
        }
        is_last_look = ctx.poll(POLL_US).await?;
    }
}
