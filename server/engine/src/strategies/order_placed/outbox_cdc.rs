//! Outbox, change data capture: the relay asks no table; it reads the database's own log.
//!
//! Idea: every commit is in the log that the database keeps for its own recovery, in the order of the commits. A slot
//! is a place in that log: what comes after it is kept. The relay reads on from the slot, publishes the new rows of the
//! outbox, and then moves the slot. No row is claimed, marked, or asked for by its number.
//! What it promises: what outbox-polling promises, in the order of the commits, whoever took the lower number.
//! How it still fails: what was committed before the slot was made is not in it, and a slot that is dropped takes along
//! what nobody has read. Whoever dies between publishing and moving the slot publishes again. The log has one order: a
//! row that cannot be read holds up every order. And a slot that nobody reads keeps the log until the disk is full.
//! The log has every change of an order, too, whoever made it; but this relay reads the outbox out of it and nothing else,
//! so that a writer who puts nothing there is not heard here either.

use lab::event::{Message, Outcome, Reason, Record, Refusal};

use super::{ACTED_UPON, About, Cell, INBOX, POSTGRES, SQLITE, WRITES_ALONE};
use crate::bench::{Bench, Halt, Isolation, Sent, event_of, is_parked, is_readable};
use crate::strategies::Relay;

/// The relay of this strategy.
pub const RELAY: Option<Relay> = Some(|bench| Box::pin(relay(bench)));

/// How many lines of the log an order has: its transaction begins, inserts, commits.
const LINES_OF_ORDER: u64 = 3;
/// How long the relay waits before it reads on, in microseconds of run time.
const POLL_US: u64 = 10_000;
/// How long it waits once it has long found nothing: a look is dear, since the server reads the log of the whole cluster
/// for it, from some place before the slot on.
const IDLE_POLL_US: u64 = 40_000;
/// How many looks in a row that find nothing count as long.
const IDLE_AFTER: u32 = 8;

const PREMISES: &str = "the slot is created before the first order, and no operator, size limit or failover \
    removes it; the relay restarts after a crash";
/// The same, for events: the log tells of the rows of the outbox, and of no others.
const HEARD: &str = "every writer saves its event in the same transaction as its change; the slot is \
    created before the first order, and no operator, size limit or failover removes it; the relay restarts \
    after a crash";
const NOT_IN_THIS_TABLE: &str = "one writer bypasses the strategy: its change to the order is in the WAL, \
    but this relay reads only outbox changes";
const NOT_HERE: &str =
    "SQLite has no log that other processes can read in commit order. See outbox-polling.";

/// The order is placed before the relay looks for the first time, finds no slot, and makes one.
const MADE_LATE: &[&str] =
    &["slot_late=1", "service-1/begin#1", "service-1/order#1", "service-1/outbox#1", "service-1/commit#1"];
const LATE: &str = "the slot is created after the first order: it covers only later commits";

/// Somebody tidies up between the commit and the relay's look.
const DROPPED: &[&str] = &[
    "slot_dropped_at_ms=1",
    "service-1/begin#1",
    "service-1/order#1",
    "service-1/outbox#1",
    "service-1/commit#1",
    "administrator/drop#1",
];

/// The broker has the message, and the slot still stands before it.
const SENT_TWICE: &[&str] = &["keeps_inbox=0", "crash relay/advance#1"];

/// What it says of itself.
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
    promises: &[
        Cell::holds("no-event-lost", POSTGRES, HEARD),
        Cell::breaks("no-event-lost", POSTGRES, LATE, MADE_LATE),
        Cell::breaks(
            "no-event-lost",
            POSTGRES,
            "the slot is dropped while an order is still unread in the WAL",
            DROPPED,
        ),
        Cell::breaks("no-event-lost", POSTGRES, NOT_IN_THIS_TABLE, WRITES_ALONE),
        Cell::holds("no-phantom", POSTGRES, "logical decoding returns only committed changes"),
        Cell::holds("outbox-drained", POSTGRES, PREMISES),
        Cell::breaks("outbox-drained", POSTGRES, LATE, MADE_LATE),
        Cell::holds(
            "order-kept-per-key",
            POSTGRES,
            "one relay; events follow commit order, regardless of row IDs and lock order; the consumer has \
             an inbox or checks versions",
        ),
        Cell::holds("no-double-effect", POSTGRES, INBOX),
        Cell::breaks(
            "no-double-effect",
            POSTGRES,
            "no inbox, and a relay crashes after the broker confirms and before it advances the slot",
            SENT_TWICE,
        ),
        Cell::not_on("no-event-lost", SQLITE, NOT_HERE),
        Cell::not_on("no-phantom", SQLITE, NOT_HERE),
        Cell::not_on("outbox-drained", SQLITE, NOT_HERE),
        Cell::not_on("order-kept-per-key", SQLITE, NOT_HERE),
        Cell::not_on("no-double-effect", SQLITE, NOT_HERE),
        Cell::holds("every-event-acted-upon", POSTGRES, ACTED_UPON),
        Cell::not_on("every-event-acted-upon", SQLITE, NOT_HERE),
    ],
    ..About::PLAIN
};

/// Places or changes one order.
pub async fn place(bench: &mut Bench, event: &Message) -> Result<Outcome, Halt> {
    bench.begin(Isolation::Standard).await?;
    if !bench.write_order_with_outbox(event).await? {
        return Ok(Outcome::Refused(Reason::NotThere));
    }
    bench.commit().await?;
    Ok(Outcome::Done)
}

/// Reads on from the slot and sends what it finds, until nobody is left who could add to the log.
async fn relay(bench: &mut Bench) -> Result<(), Halt> {
    let batch = bench.relay_batch();
    let (mut is_last_look, mut looks_in_vain) = (false, 0_u32);
    loop {
        let rows = match bench.peek_log(batch * LINES_OF_ORDER).await {
            Ok(rows) => rows,
            Err(Halt::Refused(Refusal::SlotGone)) => make_slot(bench).await?,
            // Another relay reads at this moment.
            Err(Halt::Refused(Refusal::Busy)) => Vec::new(),
            Err(halt) => return Err(halt),
        };
        let (last, is_stuck) = send(bench, &rows).await?;
        if let Some(last) = &last {
            bench.advance_slot(last).await?;
        }
        if is_last_look && last.is_none() && (rows.is_empty() || is_stuck) {
            return Ok(());
        }
        looks_in_vain = if rows.is_empty() { looks_in_vain.saturating_add(1) } else { 0 };
        let poll_us = if looks_in_vain < IDLE_AFTER { POLL_US } else { IDLE_POLL_US };
        is_last_look = bench.poll(poll_us).await?;
    }
}

/// Without a slot the log is kept for nobody; with a new one, from now on.
async fn make_slot(bench: &mut Bench) -> Result<Vec<Record>, Halt> {
    match bench.make_slot().await {
        // Another relay was faster, or transactions stay open: the next look tells.
        Ok(()) | Err(Halt::Refused(Refusal::SlotThere | Refusal::TimedOut)) => Ok(Vec::new()),
        Err(halt) => Err(halt),
    }
}

/// Sends row after row, as far as it comes: the last one that was sent, and whether the next cannot be read. The log says
/// what a row was; whether somebody has mended it since, only the row itself can tell.
async fn send(bench: &mut Bench, rows: &[Record]) -> Result<(Option<Message>, bool), Halt> {
    let mut last = None;
    for row in rows {
        let mut event = event_of(row);
        if !is_readable(&event) {
            match bench.row_now(&event).await? {
                Some(now) if is_parked(&now) => return Ok((last, true)),
                Some(now) => event = event_of(&now),
                None => {}
            }
        }
        match bench.send(&event).await? {
            Sent::Taken => last = Some(event),
            Sent::Parked | Sent::Held => return Ok((last, true)),
            Sent::NotReached => return Ok((last, false)),
        }
    }
    Ok((last, false))
}
