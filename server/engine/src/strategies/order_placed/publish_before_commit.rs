//! Publish before commit: the message goes out inside the transaction.
//!
//! Idea: write the order, tell the broker, and commit only when it has taken the message.
//! What it promises: no committed order without its message.
//! How it still fails: the message cannot be taken back. Whoever dies before the commit has announced an order that
//! does not exist, and somebody ships it. Nobody need die for that: whoever never learns that the broker has the message
//! gives up, and rolls the order back. And the messages of one order keep their order only because the order's row is
//! locked before the publish.

use lab::event::{Message, Outcome, Reason};

use super::{ACTED_UPON, About, Cell, EVERY_STORE, INBOX, POSTGRES, WRITES_ALONE};
use crate::bench::{Bench, Halt, Isolation};
use crate::strategies::Relay;

/// No relay: what is not published at once is never published.
pub const RELAY: Option<Relay> = None;

/// The message is out, and the process dies before the commit.
const DIES_BEFORE_COMMIT: &[&str] = &["crash service-1/commit#1", "service-1/begin#1"];

/// The broker has the message, and the service does not learn that. It has no attempt left, and rolls the order back.
const GIVES_UP: &[&str] = &["retry.attempts_max=1", "lost-confirm service-1/publish#1"];

/// It has attempts left, and publishes once more.
const NOT_CONFIRMED: &[&str] = &["keeps_inbox=0", "lost-confirm service-1/publish#1"];

/// Two services change the first order. The second to publish is the first to write its row.
const UNLOCKED: &[&str] = &[
    "services=2",
    "changes=2",
    "row_last=1",
    "service-1/begin#1",
    "service-1/publish#1",
    "service-1/order#1",
    "service-1/commit#1",
    "service-2/begin#1",
    "service-2/publish#1",
    "service-2/order#1",
    "service-2/commit#1",
    "service-2/begin#2",
    "service-2/look#1",
    "service-2/publish#2",
    "service-1/begin#2",
    "service-1/look#1",
    "service-1/publish#2",
    "service-1/change#1",
    "service-1/commit#2",
    "service-1/begin#3",
    "service-1/look#2",
    "service-1/publish#3",
    "service-1/change#2",
    "service-1/commit#3",
];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "publish-before-commit",
    title: "Publish before commit",
    idea: "Publish inside the transaction, and commit once the broker confirms.",
    costs: "The transaction stays open while the service waits for the broker.",
    fails: "A crash before the commit, or a lost confirmation, leaves an event for an order that does not \
            exist.",
    retries: true,
    by_key: true,
    trial: &[
        "services=2",
        "lost_acks=20",
        "lost_confirms=20",
        "orders=2",
        "changes=2",
        "crashes=8",
        "outage_ms=20",
    ],
    promises: &[
        Cell::breaks("no-phantom", EVERY_STORE, "a crash between publish and commit", DIES_BEFORE_COMMIT),
        Cell::breaks(
            "no-phantom",
            EVERY_STORE,
            "the broker stores the event, its confirmation is lost, and the service gives up; no crash is \
             needed",
            GIVES_UP,
        ),
        Cell::holds(
            "no-event-lost",
            EVERY_STORE,
            "every writer publishes its changes; the broker retains what it accepted",
        ),
        Cell::breaks(
            "no-event-lost",
            EVERY_STORE,
            "one writer bypasses the strategy: it changes an order and publishes nothing",
            WRITES_ALONE,
        ),
        Cell::holds("outbox-drained", EVERY_STORE, "there is no outbox"),
        Cell::holds(
            "order-kept-per-key",
            EVERY_STORE,
            "the order's row is written, and so locked, before the publish",
        ),
        Cell::breaks(
            "order-kept-per-key",
            POSTGRES,
            "the row is written after the publish: no lock orders the two services' publishes",
            UNLOCKED,
        ),
        Cell::holds("no-double-effect", EVERY_STORE, INBOX),
        Cell::breaks(
            "no-double-effect",
            EVERY_STORE,
            "no inbox, and the broker's confirmation never reaches the service",
            NOT_CONFIRMED,
        ),
        Cell::holds("every-event-acted-upon", EVERY_STORE, ACTED_UPON),
    ],
    ..About::PLAIN
};

/// Places or changes one order.
pub async fn place(bench: &mut Bench, event: &Message) -> Result<Outcome, Halt> {
    bench.begin(Isolation::Standard).await?;
    let is_row_last = bench.writes_row_last();
    let numbered =
        if is_row_last { bench.number_order(event).await? } else { bench.write_order(event).await? };
    let Some(event) = numbered else { return Ok(Outcome::Refused(Reason::NotThere)) };
    while !bench.publish(&event).await? {
        if !bench.retry().await? {
            bench.rollback().await?;
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
    if is_row_last {
        bench.write_order(&event).await?;
    }
    bench.commit().await?;
    Ok(Outcome::Done)
}
