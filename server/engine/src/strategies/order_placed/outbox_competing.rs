//! Outbox, competing relays: several relays, and each passes over the rows that another has locked.
//!
//! Idea: a relay opens a transaction, reads the oldest rows that wait and locks them, `for update skip locked`. It
//! publishes them, marks them and commits. Another relay takes what comes next, at the same time.
//! What it promises: no event is lost and none is announced in vain; a relay whose process dies lets go of its
//! rows as soon as the database notices.
//! How it still fails: two events of one order may be in the hands of two relays, and the second may be the faster one.
//! Delivery is at least once: a relay that dies before its commit may have published, and has marked
//! nothing.

use lab::event::{Message, Outcome, Reason};

use super::{
    ACTED_UPON, About, Cell, EVENT_BESIDE_CHANGE, INBOX, LEFT_ASIDE, MINDS_VERSIONS, NOTHING_BESIDE,
    POSTGRES, SQLITE, WRITES_ALONE,
};
use crate::bench::{Bench, Halt, Isolation, Sent, event_of};
use crate::strategies::Relay;

/// The relay of this strategy.
pub const RELAY: Option<Relay> = Some(|bench| Box::pin(relay(bench)));

/// How long a relay waits before it looks again, in microseconds of run time.
const POLL_US: u64 = 10_000;

const PREMISES: &str = "the orders and the outbox are in one database; relays restart after a crash";
const NOT_HERE: &str =
    "SQLite has no row locks to skip. See outbox-competing-leases, which stores claims in columns.";

/// The first relay has the first event in hand when the second takes the second one, and is faster.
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

/// What it says of itself.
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
    promises: &[
        Cell::breaks("order-kept-per-key", POSTGRES, "two relays, and two events of one order", OVERTAKEN),
        Cell::holds("no-event-lost", POSTGRES, EVENT_BESIDE_CHANGE),
        Cell::breaks("no-event-lost", POSTGRES, NOTHING_BESIDE, WRITES_ALONE),
        Cell::holds("no-phantom", POSTGRES, PREMISES),
        Cell::holds("outbox-drained", POSTGRES, "the broker and a relay recover"),
        Cell::holds("no-double-effect", POSTGRES, INBOX),
        Cell::not_on("order-kept-per-key", SQLITE, NOT_HERE),
        Cell::not_on("no-event-lost", SQLITE, NOT_HERE),
        Cell::not_on("no-phantom", SQLITE, NOT_HERE),
        Cell::not_on("outbox-drained", SQLITE, NOT_HERE),
        Cell::not_on("no-double-effect", SQLITE, NOT_HERE),
        Cell::holds("every-event-acted-upon", POSTGRES, ACTED_UPON),
        Cell::breaks("every-event-acted-upon", POSTGRES, LEFT_ASIDE, OVERTAKEN).besides(MINDS_VERSIONS),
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

/// Sends what waits and nobody has locked, oldest first, until nobody is left who could add to it.
async fn relay(bench: &mut Bench) -> Result<(), Halt> {
    let batch = bench.relay_batch();
    let mut is_last_look = false;
    loop {
        bench.begin(Isolation::Standard).await?;
        let rows = bench.unsent_skip_locked(batch).await?;
        if rows.is_empty() && is_last_look {
            return bench.rollback().await;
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
        // Only now do others see the marks, and only now do they get what was not sent.
        bench.commit().await?;
        // As many as were asked for: more may lie behind them.
        if has_more {
            continue;
        }
        is_last_look = bench.poll(POLL_US).await?;
    }
}
