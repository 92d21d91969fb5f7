//! Single writer: buyers send commands, and one consumer per partition executes them.
//!
//! Idea: the product's key selects the partition, and each partition has one consumer. Each row then has a
//! single writer, which needs no lock.
//! Guarantee: commands run one at a time, while no partition is reassigned and nothing is redelivered.
//! Limits: after a rebalance, a paused old owner can write alongside the new one. A consumer that crashes
//! between its write and its ack executes the command again.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, TAKES_NO_PART};
use crate::context::{ActorContext, Command, Halt};

/// The owner pauses between its read and its write. The partition moves to the other consumer, which executes
/// the command. Then the old owner writes.
const OLD_OWNER: &[&str] = &[
    "partitions=1",
    "rebalance=1",
    "pause consumer-1/write#1",
    "buyer-1/publish#1",
    "buyer-2/publish#1",
    "consumer-1/receive#1",
    "consumer-1/read#1",
];
/// The consumer records the sale and crashes before the ack.
const DIES_BEFORE_ACK: &[&str] = &[
    "partitions=1",
    "quantity=3",
    "crash consumer-1/ack#1",
    "buyer-1/publish#1",
    "buyer-2/publish#1",
    "consumer-1/receive#1",
];
/// The unprotected writer reads before the row's owner and writes after it.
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

/// The strategy's description and guarantees.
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
    guarantees: &[
        GuaranteeDecl::breaks("no-lost-update", EVERY_STORE, REBALANCED, OLD_OWNER),
        GuaranteeDecl::breaks("no-oversell", EVERY_STORE, REBALANCED, OLD_OWNER),
        GuaranteeDecl::breaks("no-lost-update", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_OWNER),
        GuaranteeDecl::breaks("no-oversell", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_OWNER),
        GuaranteeDecl::holds(
            "no-wrong-refusal",
            EVERY_STORE,
            "stock only decreases, so a stale read is never too low",
        ),
        GuaranteeDecl::breaks(
            "every-request-answered",
            EVERY_STORE,
            "a crash before the ack: one request is recorded twice",
            DIES_BEFORE_ACK,
        ),
        GuaranteeDecl::breaks("every-request-answered", EVERY_STORE, REBALANCED, OLD_OWNER),
    ],
    ..About::PLAIN
};

/// Executes one command.
pub async fn carry(ctx: &mut ActorContext, command: &Command) -> Result<(), Halt> {
    let buy = &command.purchase;
    let seen = ctx.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        return ctx.answer(command, Outcome::Refused(Reason::SoldOut)).await;
    }
    ctx.think().await?;
    // This is the row's only writer, as long as it still owns the partition.
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.answer(command, Outcome::Done).await
}
