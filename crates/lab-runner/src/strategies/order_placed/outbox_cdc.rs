//! Outbox with change data capture (CDC): the relay reads the write-ahead log (WAL).
//!
//! Idea: the WAL records every commit, in commit order. A replication slot is a position in it, and the
//! database retains everything after that position. The relay reads from the slot, publishes new outbox rows,
//! and advances the slot. It claims and marks no rows.
//! Guarantee: the same as outbox-polling, in commit order, regardless of row IDs.
//! Limits: commits before the slot exists are missed, and dropping the slot loses unread events. A crash
//! before the slot advances causes duplicates. An unreadable row blocks all orders. An unread slot retains
//! WAL until the disk is full. The relay reads only outbox changes, so it misses writers that bypass the
//! outbox.

use model::journal::event::{Message, Outcome, Reason, Record, Refusal};

use super::{ACTED_UPON, About, GuaranteeDecl, INBOX, POSTGRES, SQLITE, WRITES_ALONE};
use crate::context::{ActorContext, Halt, Isolation, Sent, event_of, is_parked, is_readable};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// WAL records per order: begin, insert and commit.
const LINES_OF_ORDER: u64 = 3;
/// The polling interval, in microseconds of run time.
const POLL_US: u64 = 10_000;
/// The polling interval when idle. Polls are expensive: the server decodes the whole cluster's WAL, starting
/// from a point before the slot.
const IDLE_POLL_US: u64 = 40_000;
/// Consecutive empty polls after which the relay is idle.
const IDLE_AFTER: u32 = 8;

const PREMISES: &str = "the slot is created before the first order, and no operator, size limit or failover \
    removes it; the relay restarts after a crash";
/// The assumptions for events, which the relay finds only in outbox rows.
const HEARD: &str = "every writer saves its event in the same transaction as its change; the slot is \
    created before the first order, and no operator, size limit or failover removes it; the relay restarts \
    after a crash";
const NOT_IN_THIS_TABLE: &str = "one writer bypasses the strategy: its change to the order is in the WAL, \
    but this relay reads only outbox changes";
const NOT_HERE: &str = "SQLite has no log that other processes can read in commit order. See outbox-polling.";

/// The order commits before the relay's first poll creates the slot.
const MADE_LATE: &[&str] =
    &["slot_late=1", "service-1/begin#1", "service-1/order#1", "service-1/outbox#1", "service-1/commit#1"];
const LATE: &str = "the slot is created after the first order: it covers only later commits";

/// An administrator drops the slot between the commit and the relay's poll.
const DROPPED: &[&str] = &[
    "slot_dropped_at_ms=1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "administrator/drop#1",
];

/// The broker has the event, but the slot has not advanced.
const SENT_TWICE: &[&str] = &["keeps_inbox=0", "crash relay/advance#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-cdc",
    title: "Outbox, change data capture",
    idea: "The relay reads new outbox rows from the write-ahead log (WAL), in commit order.",
    costs: "A replication slot. The database retains all WAL after the slot's position.",
    fails: "Events committed before the slot exists, or unread when it is dropped, are never published. An \
            unreadable row blocks all orders. Delivery is at least once.",
    by_key: true,
    trial: &[
        "services=2",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=2",
        "changes=2",
        "row_last=1",
        "crashes=8",
        "outage_ms=40",
        "poison=1",
    ],
    guarantees: &[
        GuaranteeDecl::holds("no-event-lost", POSTGRES, HEARD),
        GuaranteeDecl::breaks("no-event-lost", POSTGRES, LATE, MADE_LATE),
        GuaranteeDecl::breaks(
            "no-event-lost",
            POSTGRES,
            "the slot is dropped while an order is still unread in the WAL",
            DROPPED,
        ),
        GuaranteeDecl::breaks("no-event-lost", POSTGRES, NOT_IN_THIS_TABLE, WRITES_ALONE),
        GuaranteeDecl::holds("no-phantom", POSTGRES, "logical decoding returns only committed changes"),
        GuaranteeDecl::holds("outbox-drained", POSTGRES, PREMISES),
        GuaranteeDecl::breaks("outbox-drained", POSTGRES, LATE, MADE_LATE),
        GuaranteeDecl::holds(
            "order-kept-per-key",
            POSTGRES,
            "one relay; events follow commit order, regardless of row IDs and lock order; the consumer has \
             an inbox or checks versions",
        ),
        GuaranteeDecl::holds("no-double-effect", POSTGRES, INBOX),
        GuaranteeDecl::breaks(
            "no-double-effect",
            POSTGRES,
            "no inbox, and a relay crashes after the broker confirms and before it advances the slot",
            SENT_TWICE,
        ),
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
    ctx.commit().await?;
    Ok(Outcome::Done)
}

/// Publishes events from the slot until all writers have finished.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    let batch = ctx.relay_batch();
    let (mut is_last_look, mut looks_in_vain) = (false, 0_u32);
    loop {
        let rows = match ctx.peek_log(batch * LINES_OF_ORDER).await {
            Ok(rows) => rows,
            Err(Halt::Refused(Refusal::SlotGone)) => make_slot(ctx).await?,
            // Another relay is reading the slot.
            Err(Halt::Refused(Refusal::Busy)) => Vec::new(),
            Err(halt) => return Err(halt),
        };
        let (last, is_stuck) = send(ctx, &rows).await?;
        if let Some(last) = &last {
            ctx.advance_slot(last).await?;
        }
        if is_last_look && last.is_none() && (rows.is_empty() || is_stuck) {
            return Ok(());
        }
        looks_in_vain = if rows.is_empty() { looks_in_vain.saturating_add(1) } else { 0 };
        let poll_us = if looks_in_vain < IDLE_AFTER { POLL_US } else { IDLE_POLL_US };
        is_last_look = ctx.poll(poll_us).await?;
    }
}

/// Creates the slot. It covers only commits from now on.
async fn make_slot(ctx: &mut ActorContext) -> Result<Vec<Record>, Halt> {
    match ctx.make_slot().await {
        // Another relay created it first, or open transactions delay it. The next poll checks again.
        Ok(()) | Err(Halt::Refused(Refusal::SlotThere | Refusal::TimedOut)) => Ok(Vec::new()),
        Err(halt) => Err(halt),
    }
}

/// Publishes rows in order until one fails. Returns the last event sent, and whether the next row is
/// unreadable. The WAL holds a row as it was inserted; a later repair is visible only in the table.
async fn send(ctx: &mut ActorContext, rows: &[Record]) -> Result<(Option<Message>, bool), Halt> {
    let mut last = None;
    for row in rows {
        let mut event = event_of(row);
        if !is_readable(&event) {
            match ctx.row_now(&event).await? {
                Some(now) if is_parked(&now) => return Ok((last, true)),
                Some(now) => event = event_of(&now),
                None => {}
            }
        }
        match ctx.send(&event).await? {
            Sent::Taken => last = Some(event),
            Sent::Parked | Sent::Held => return Ok((last, true)),
            Sent::NotReached => return Ok((last, false)),
        }
    }
    Ok((last, false))
}
