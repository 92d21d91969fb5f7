//! Single writer: buyers send commands, and one consumer for each partition carries them out.
//!
//! Idea: the product's key decides the partition, and a partition has one consumer. So each product has one writer, who
//! needs no lock: nobody else reads and writes its row.
//! What it promises: what a partition promises. While no partition changes hands and nothing is delivered twice, the
//! writer takes one command after the other.
//! How it still fails: an owner that stands still keeps writing after its partition was given to somebody else, who
//! reads and writes the same row. And a broker that loses nothing delivers again what was not acknowledged: a writer
//! that dies between its write and its acknowledgement carries the command out twice.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE, TAKES_NO_PART};
use crate::bench::{Bench, Command, Halt};

/// The owner stands still between its read and its write; the partition goes to the other consumer, who carries the
/// command out. Then the old owner writes.
const OLD_OWNER: &[&str] = &[
    "partitions=1",
    "rebalance=1",
    "pause consumer-1/write#1",
    "buyer-1/publish#1",
    "buyer-2/publish#1",
    "consumer-1/receive#1",
    "consumer-1/read#1",
];
/// The writer has sold and dies before it can say so.
const DIES_BEFORE_ACK: &[&str] = &[
    "partitions=1",
    "quantity=3",
    "crash consumer-1/ack#1",
    "buyer-1/publish#1",
    "buyer-2/publish#1",
    "consumer-1/receive#1",
];
/// Somebody reads before the row's owner does, and writes after it.
const WRITES_PAST_THE_OWNER: &[&str] = &[
    "partitions=1",
    "outsider=1",
    "outsider/read#1",
    "buyer-1/publish#1",
    "consumer-1/receive#1",
    "consumer-1/read#1",
    "consumer-1/write#1",
];
const REBALANCED: &str = "a rebalance while the old owner is only paused";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "single-writer",
    title: "Single writer",
    idea: "Buyers send commands, partitioned by product. Each partition has one consumer, the only writer \
           of its rows.",
    costs: "A message and a reply per purchase. One slow command blocks its whole partition.",
    fails: "After a rebalance, a paused old owner becomes a second writer. A redelivered command runs \
            again. It also fails when a writer bypasses the queue.",
    by_key: true,
    trial: &["pauses=10", "rebalance=1"],
    promises: &[
        Cell::breaks("no-lost-update", EVERY_STORE, REBALANCED, OLD_OWNER),
        Cell::breaks("no-oversell", EVERY_STORE, REBALANCED, OLD_OWNER),
        Cell::breaks("no-lost-update", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_OWNER),
        Cell::breaks("no-oversell", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_OWNER),
        Cell::holds(
            "no-wrong-refusal",
            EVERY_STORE,
            "stock only decreases, so a stale read is never too low",
        ),
        Cell::breaks(
            "every-request-answered",
            EVERY_STORE,
            "a crash before the ack: one request is recorded twice",
            DIES_BEFORE_ACK,
        ),
        Cell::breaks("every-request-answered", EVERY_STORE, REBALANCED, OLD_OWNER),
    ],
    ..About::PLAIN
};

/// Carries out a command.
pub async fn carry(bench: &mut Bench, command: &Command) -> Result<(), Halt> {
    let buy = &command.purchase;
    let seen = bench.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        return bench.answer(command, Outcome::Refused(Reason::SoldOut)).await;
    }
    bench.think().await?;
    // Nobody else writes this row, as long as the partition is still this consumer's.
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.answer(command, Outcome::Done).await
}
