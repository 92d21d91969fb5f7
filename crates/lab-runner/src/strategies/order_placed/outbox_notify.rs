//! Outbox with LISTEN/NOTIFY: the commit wakes the relay, and polling is the fallback.
//!
//! Idea: the order's transaction calls `notify`, which PostgreSQL delivers on commit. The relay listens,
//! polls once, and then sleeps until it is notified or a longer interval has passed.
//! Guarantee: the same as outbox-polling, with lower latency and fewer empty polls.
//! Limits: notifications are not stored, so a relay that is down misses them. Without the poll after LISTEN
//! and the fallback poll, such a row would never be published.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, GuaranteeDecl, INBOX, LOCKED_LATE, NOTHING_BESIDE, NUMBERED_BEFORE_LOCKED,
    OVERTAKES_A_PARKED_ROW, PARKED_ALONE, POSTGRES, SQLITE, WRITES_ALONE,
};
use crate::context::{ALSO_POLLS_SETTING, ActorContext, Halt, Isolation, Sent, event_of};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// The fallback polling interval, in microseconds of run time.
const SAFETY_NET_US: u64 = 100_000;

const PREMISES: &str = "the orders and the outbox are in one database; the relay listens before its first \
    read, and also polls periodically";
const ONLY_WOKEN: &str = "the relay reads only when notified, and a commit happens before it listens";
/// The order commits before the relay listens, and no later commit wakes it.
const COMMITTED_UNHEARD: &[&str] = &["looks_unasked=0", "service-1/commit#1", "relay/listen#1"];
const NOT_HERE: &str = "SQLite has no notifications between connections. See outbox-polling.";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-notify",
    title: "Outbox, LISTEN/NOTIFY",
    idea: "The commit notifies the relay. A slow poll serves as a fallback.",
    costs: "One extra connection for LISTEN. Commits that notify queue on one server-wide lock.",
    fails: "A notification is lost if the relay is not listening. The relay must poll after LISTEN to find \
            such rows.",
    by_key: true,
    batches: true,
    trial: &[
        "services=2",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=3",
        "changes=1",
        "crashes=8",
        "outage_ms=40",
        "poison=1",
    ],
    guarantees: &[
        GuaranteeDecl::holds(
            "no-event-lost",
            POSTGRES,
            "every writer saves its event in the same transaction as its change; the relay listens before \
             its first read, and also polls periodically",
        ),
        GuaranteeDecl::breaks("no-event-lost", POSTGRES, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::breaks("no-event-lost", POSTGRES, ONLY_WOKEN, COMMITTED_UNHEARD),
        GuaranteeDecl::holds("no-phantom", POSTGRES, PREMISES),
        GuaranteeDecl::holds(
            "outbox-drained",
            POSTGRES,
            "the broker and the relay recover; the relay also polls periodically",
        ),
        GuaranteeDecl::breaks("outbox-drained", POSTGRES, ONLY_WOKEN, COMMITTED_UNHEARD),
        GuaranteeDecl::holds(
            "order-kept-per-key",
            POSTGRES,
            "one relay; the order's row is written, and so locked, before the outbox row; no connection \
             preallocates outbox IDs (cache 1); an unreadable row blocks its order; the consumer has an \
             inbox or checks versions",
        ),
        GuaranteeDecl::breaks("order-kept-per-key", POSTGRES, LOCKED_LATE, NUMBERED_BEFORE_LOCKED),
        GuaranteeDecl::breaks("order-kept-per-key", POSTGRES, PARKED_ALONE, OVERTAKES_A_PARKED_ROW),
        GuaranteeDecl::holds("no-double-effect", POSTGRES, INBOX),
        GuaranteeDecl::not_on("no-event-lost", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-phantom", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("outbox-drained", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("order-kept-per-key", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-double-effect", SQLITE, NOT_HERE),
        GuaranteeDecl::holds("every-event-acted-upon", POSTGRES, ACTED_UPON),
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
    ctx.notify().await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}

/// Publishes pending rows, oldest first, on each wake-up until all writers have finished.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    // Listen before the first poll, so that every commit is caught by one or the other.
    ctx.listen().await?;
    let looks_unasked = ctx.spec().setting(ALSO_POLLS_SETTING) == 1;
    if !looks_unasked && !ctx.hear().await? {
        return Ok(());
    }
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
        if looks_unasked {
            is_last_look = ctx.poll_or_hear(SAFETY_NET_US).await?;
        } else if !ctx.hear().await? {
            return Ok(());
        }
    }
}
