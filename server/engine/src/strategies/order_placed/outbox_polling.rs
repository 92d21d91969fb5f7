//! Outbox, polling: the message is a row, written with the order; a relay sends it later.
//!
//! Idea: in one transaction, write the order and a row in the outbox. A relay reads the oldest rows that wait,
//! publishes them and marks them as sent. Either the order and its message are both there or neither is.
//! What it promises: no event is lost and none is announced in vain, through crashes of service and relay and while the
//! broker is down; then the outbox grows, and drains afterwards.
//! How it still fails: whoever dies between publishing and marking publishes again. Delivery is at least once, and the
//! consumer needs an inbox. Numbers are handed out before the commit: only a lock that is taken before the number keeps the
//! events of one order in their order. And nothing makes a writer use the outbox: one old script is enough.

use lab::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, Cell, EVENT_BESIDE_CHANGE, EVERY_STORE, INBOX, LOCKED_LATE, NOTHING_BESIDE,
    NUMBERED_BEFORE_LOCKED, OVERTAKES_A_PARKED_ROW, PARKED_ALONE, POSTGRES, WRITES_ALONE,
};
use crate::bench::{Bench, Halt, Isolation, Sent, event_of};
use crate::strategies::Relay;

/// The relay of this strategy.
pub const RELAY: Option<Relay> = Some(|bench| Box::pin(relay(bench)));

/// How long the relay waits before it looks again, in microseconds of run time.
const POLL_US: u64 = 10_000;

const PREMISES: &str = "the orders and the outbox are in one database; the relay restarts after a crash; \
    the broker retains what it accepted";

/// The broker has the message, and nobody has written that down.
const SENT_TWICE: &[&str] = &["keeps_inbox=0", "crash relay/mark#1"];

/// The broker has the message, and its word of that is lost on its way to the relay.
const NOT_CONFIRMED: &[&str] = &["keeps_inbox=0", "lost-confirm relay/publish#1"];

/// What it says of itself.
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
    promises: &[
        Cell::holds("no-event-lost", EVERY_STORE, EVENT_BESIDE_CHANGE),
        Cell::breaks("no-event-lost", EVERY_STORE, NOTHING_BESIDE, WRITES_ALONE),
        Cell::holds("no-phantom", EVERY_STORE, PREMISES),
        Cell::holds("outbox-drained", EVERY_STORE, "the broker and the relay recover"),
        Cell::holds(
            "order-kept-per-key",
            EVERY_STORE,
            "one relay; the order's row is written, and so locked, before the outbox row; no connection \
             preallocates outbox IDs (cache 1); an unreadable row blocks its order; the consumer has an \
             inbox or checks versions",
        ),
        Cell::breaks("order-kept-per-key", POSTGRES, LOCKED_LATE, NUMBERED_BEFORE_LOCKED),
        Cell::breaks("order-kept-per-key", EVERY_STORE, PARKED_ALONE, OVERTAKES_A_PARKED_ROW),
        Cell::holds("no-double-effect", EVERY_STORE, INBOX),
        Cell::breaks(
            "no-double-effect",
            EVERY_STORE,
            "no inbox, and a relay crashes after the broker confirms and before it marks the row",
            SENT_TWICE,
        ),
        Cell::breaks(
            "no-double-effect",
            EVERY_STORE,
            "no inbox, and the broker's confirmation never reaches the relay",
            NOT_CONFIRMED,
        ),
        Cell::holds("every-event-acted-upon", EVERY_STORE, ACTED_UPON),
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

/// Sends what waits, oldest first, until nobody is left who could add to it.
async fn relay(bench: &mut Bench) -> Result<(), Halt> {
    let batch = bench.relay_batch();
    let mut is_last_look = false;
    loop {
        let rows = bench.unsent(batch).await?;
        if rows.is_empty() && is_last_look {
            return Ok(());
        }
        let mut has_more = rows.len() as u64 == batch;
        for event in rows.iter().map(event_of) {
            match bench.send(&event).await? {
                Sent::Taken => bench.mark_sent_or_later(&event).await?,
                Sent::Parked | Sent::Held => {}
                Sent::NotReached => {
                    has_more = false;
                    break;
                }
            }
        }
        bench.mark_together().await?;
        // As many as were asked for: more may lie behind them.
        if has_more {
            continue;
        }
        is_last_look = bench.poll(POLL_US).await?;
    }
}
