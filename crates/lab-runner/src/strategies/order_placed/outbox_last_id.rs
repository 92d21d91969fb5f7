//! Outbox with a last-ID cursor: the relay fetches rows after the last ID that it sent.
//!
//! Idea: the order and its event are written in one transaction. The relay keeps the ID of the last row that
//! it published and selects higher IDs. It marks nothing.
//! Guarantee: SQLite has one writer at a time, so IDs follow commit order and no row is skipped.
//! Limits: PostgreSQL assigns IDs before the commit. A row with a lower ID can commit after the cursor has
//! passed it, and is then never published. On SQLite, a table without AUTOINCREMENT reuses deleted IDs, with
//! the same result.

use model::journal::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, EVERY_STORE, GuaranteeDecl, INBOX, LOCKED_LATE, NOTHING_BESIDE,
    NUMBERED_BEFORE_LOCKED, POSTGRES, SQLITE, WRITES_ALONE,
};
use crate::context::{ActorContext, Halt, Isolation, Sent, event_of, place_of};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// Rows that the relay fetches at once.
const BATCH: u64 = 10;
/// The polling interval, in microseconds of run time.
const POLL_US: u64 = 10_000;

/// The first service takes ID 1 and commits after ID 2 has been published.
const COMMITS_LATE: &[&str] = &[
    "services=2",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-2/begin#1",
    "service-2/order#1",
    "service-2/outbox#1",
    "service-2/commit#1",
    "relay/claim#1",
    "relay/publish#1",
    "service-1/commit#1",
];

/// The first row is published and deleted, and the second row reuses its ID.
const GIVEN_AGAIN: &[&str] = &[
    "orders=2",
    "removes_sent=1",
    "numbers_again=1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "relay/claim#1",
    "relay/publish#1",
    "relay/remove#1",
];

const SECOND_HAND: &str = "the table has no AUTOINCREMENT, and a new row reuses the ID of a deleted one";

const ONE_WRITER: &str = "one writer at a time, so IDs follow commit order; no ID is reused \
    (AUTOINCREMENT); every row is readable";

const IN_ORDER: &str = "one writer at a time, so IDs follow commit order; no ID is reused (AUTOINCREMENT); \
    every row is readable; one relay; the consumer has an inbox or checks versions";

const LATE: &str = "two services, and the one with the lower ID commits later";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-last-id",
    title: "Outbox, last-ID cursor",
    idea: "The relay publishes rows with a higher ID than the last one it sent. It marks nothing.",
    costs: "A poll every few milliseconds. A restarted relay republishes every row still in the table.",
    fails: "On PostgreSQL, a row that commits late is silently skipped forever. Unreadable rows are skipped \
            on every engine. On SQLite without AUTOINCREMENT, so are rows that reuse a deleted row's ID.",
    by_key: true,
    by_number: true,
    mistake: true,
    trial: &[
        "services=2",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=2",
        "changes=2",
        "crashes=8",
        "outage_ms=40",
    ],
    guarantees: &[
        GuaranteeDecl::breaks("no-event-lost", POSTGRES, LATE, COMMITS_LATE),
        GuaranteeDecl::holds(
            "no-event-lost",
            SQLITE,
            "every writer saves its event with its change; one writer at a time, so IDs follow commit \
             order; no ID is reused (AUTOINCREMENT); every row is readable",
        ),
        GuaranteeDecl::breaks("no-event-lost", SQLITE, SECOND_HAND, GIVEN_AGAIN),
        GuaranteeDecl::breaks("no-event-lost", EVERY_STORE, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::breaks("outbox-drained", POSTGRES, LATE, COMMITS_LATE),
        GuaranteeDecl::holds("outbox-drained", SQLITE, ONE_WRITER),
        GuaranteeDecl::breaks("outbox-drained", SQLITE, SECOND_HAND, GIVEN_AGAIN),
        GuaranteeDecl::holds("no-phantom", EVERY_STORE, "the orders and the outbox are in one database"),
        GuaranteeDecl::breaks("order-kept-per-key", POSTGRES, LOCKED_LATE, NUMBERED_BEFORE_LOCKED),
        GuaranteeDecl::holds("order-kept-per-key", SQLITE, IN_ORDER),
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

/// Publishes rows after the cursor until all writers have finished. The cursor is in memory, so a restarted
/// relay begins at the first row, and the consumer's inbox skips the duplicates. An unreadable row is parked
/// and never read again.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    let (mut last, mut is_last_look) = (0, false);
    loop {
        let rows = ctx.numbered_after(last, BATCH).await?;
        if rows.is_empty() && is_last_look {
            return Ok(());
        }
        for row in &rows {
            let event = event_of(row);
            match ctx.send(&event).await? {
                Sent::Taken => ctx.clear_away(&event).await?,
                Sent::NotReached => break,
                Sent::Parked | Sent::Held => {}
            }
            last = place_of(row);
        }
        is_last_look = ctx.poll(POLL_US).await?;
    }
}
