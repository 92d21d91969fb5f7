//! Outbox with a transaction-ID cursor: the relay reads only rows that no late commit can precede.
//!
//! Idea: each outbox row stores `pg_current_xact_id()`. The relay reads rows whose transaction ID is below
//! its snapshot's xmin, the oldest transaction that is still running. It sorts them by transaction ID and row
//! ID, and keeps the last one as its cursor. It does not mark rows as sent.
//! Guarantee: no row is skipped, because every transaction below xmin has committed or rolled back.
//! Limits: one open transaction that has written, in any database of the server, delays all newer rows. A
//! transaction gets its ID at its first write, before it waits for a row lock. So ID order is not commit
//! order, and two events of one order can be swapped.

use model::journal::event::{Message, Outcome, Reason, Record};

use super::{
    ACTED_UPON, About, GuaranteeDecl, INBOX, LEFT_ASIDE, MINDS_VERSIONS, NOTHING_BESIDE, POSTGRES, SQLITE,
    WRITES_ALONE,
};
use crate::context::{ActorContext, Halt, Isolation, Sent, event_of, is_parked};
use crate::strategies::Relay;

/// This strategy's relay.
pub const RELAY: Option<Relay> = Some(|ctx| Box::pin(relay(ctx)));

/// Rows that the relay fetches at once.
const BATCH: u64 = 10;
/// The polling interval, in microseconds of run time.
const POLL_US: u64 = 10_000;

const NOT_HERE: &str = "SQLite exposes no transaction IDs, and needs none: it has one writer at a time, so \
    row IDs follow commit order. See outbox-last-id.";

const NONE_SKIPPED: &str = "every writer saves its event in the same transaction as its change; every \
    transaction on the server ends; unreadable rows are repaired; relays restart after a crash; the broker \
    retains what it accepted";

const DRAINED: &str =
    "every transaction on the server ends; unreadable rows are repaired; the broker and the relay recover";

const ID_BEFORE_LOCK: &str = "two transactions change one order, and the one with the lower ID locks its row \
    last: an ID is assigned at the first write";

/// The first service writes its outbox row first, but changes the order after the second one has committed.
/// In a live run, two updates that wait for the same row lock are enough.
const LOCKS_LAST: &[&str] = &[
    "services=2",
    "changes=2",
    "row_last=1",
    "service-1/commit#1",
    "service-2/commit#1",
    "service-1/commit#2",
    "service-1/outbox#3",
    "service-2/outbox#2",
    "service-2/change#1",
    "service-2/commit#2",
    "service-1/change#2",
    "service-1/commit#3",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "outbox-transaction-id",
    title: "Outbox, transaction-ID cursor",
    idea: "The relay publishes rows in transaction-ID order, and only those older than every running \
           transaction. It does not mark rows as sent.",
    costs: "A row waits until every older transaction on the server has ended, even one that never uses the \
            outbox. A restarted relay republishes every row, because this one keeps its cursor in memory.",
    fails: "Transaction IDs do not follow commit order, so two events of one order can be swapped. A \
            transaction that stays open, or an unreadable row, stops the relay.",
    by_key: true,
    by_transaction: true,
    ignores: &["park_row_only"],
    trial: &[
        "services=3",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=2",
        "changes=1",
        "crashes=8",
        "pauses=4",
        "outage_ms=40",
        "poison=1",
    ],
    guarantees: &[
        GuaranteeDecl::holds("no-event-lost", POSTGRES, NONE_SKIPPED),
        GuaranteeDecl::holds("outbox-drained", POSTGRES, DRAINED),
        GuaranteeDecl::holds("no-phantom", POSTGRES, "the orders and the outbox are in one database"),
        GuaranteeDecl::breaks("order-kept-per-key", POSTGRES, ID_BEFORE_LOCK, LOCKS_LAST),
        GuaranteeDecl::breaks("no-event-lost", POSTGRES, NOTHING_BESIDE, WRITES_ALONE),
        GuaranteeDecl::holds("no-double-effect", POSTGRES, INBOX),
        GuaranteeDecl::holds("every-event-acted-upon", POSTGRES, ACTED_UPON),
        GuaranteeDecl::breaks("every-event-acted-upon", POSTGRES, LEFT_ASIDE, LOCKS_LAST)
            .besides(MINDS_VERSIONS),
        GuaranteeDecl::not_on("no-event-lost", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("outbox-drained", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-phantom", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("order-kept-per-key", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-double-effect", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("every-event-acted-upon", SQLITE, NOT_HERE),
    ],
    ..About::PLAIN
};

/// Places or changes one order. The database sets the outbox row's transaction ID.
pub async fn place(ctx: &mut ActorContext, event: &Message) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    if !ctx.write_order_with_outbox(event).await? {
        return Ok(Outcome::Refused(Reason::NotThere));
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}

/// Publishes rows after the cursor until all writers have finished. The cursor is in memory, so a restarted
/// relay begins at the first row, and the consumer's inbox skips the duplicates.
async fn relay(ctx: &mut ActorContext) -> Result<(), Halt> {
    let (mut last, mut is_last_look): (Option<Record>, _) = (None, false);
    loop {
        let rows = ctx.below_xmin_after(last.as_ref(), BATCH).await?;
        if is_last_look && rows.first().is_none_or(is_parked) {
            return Ok(());
        }
        for row in rows {
            // The cursor never passes an unsent row, so an unreadable one blocks the rest until it is
            // repaired.
            if is_parked(&row) || ctx.send(&event_of(&row)).await? != Sent::Taken {
                break;
            }
            last = Some(row);
        }
        is_last_look = ctx.poll(POLL_US).await?;
    }
}
