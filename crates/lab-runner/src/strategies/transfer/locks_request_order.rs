//! Lock rows in request order: correct, but opposite transfers deadlock.
//!
//! Idea: `select .. for update` locks the rows as the request lists them: the source, the payer's other
//! account, then the destination.
//! Guarantee: the reads stay valid until the commit, so every rule holds.
//! Limits: two opposite transfers each lock one row and wait for the other. PostgreSQL detects the deadlock
//! after `deadlock_timeout` and aborts one with 40P01, which retries. On SQLite, `begin immediate` takes the
//! only write lock before any read, so no deadlock can form. (A SQLite transaction that reads first and then
//! finds the database locked gets a busy error at once.)

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Transfer};

/// Two customers pay each other. Each teller locks one row and then requests the other, which deadlocks.
const CROSSING: &[&str] = &[
    "orders=3",
    "teller-1/begin#1",
    "teller-2/begin#1",
    "teller-1/read#1",
    "teller-2/read#1",
    "teller-1/read#2",
    "teller-2/read#2",
];
/// The same two transfers. The second teller waits before it has locked anything.
const CROSSING_ON_SQLITE: &[&str] = &["orders=3", "teller-1/begin#1", "teller-2/begin#1", "teller-1/read#1"];

const PREMISES: &str = "every writer locks before it reads; a deadlock victim (40P01, PostgreSQL only) \
    retries";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "locks-request-order",
    title: "Lock rows in request order",
    idea: "Lock the rows as the request lists them: the source, the payer's other account, then the \
           destination.",
    costs: "Tellers wait for each other's row locks. Each deadlock costs a timeout and the aborted \
            transaction's work.",
    fails: "Two opposite transfers each lock one row and wait for the other. The engine ends this deadlock \
            by aborting one. It cannot happen on SQLite.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::holds("money-conserved", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-account-below-zero", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("joint-limit-kept", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds(
            "every-request-answered",
            POSTGRES,
            "a deadlock victim retries; giving up counts as a response",
        )
        .shown_by(CROSSING),
        GuaranteeDecl::holds(
            "every-request-answered",
            SQLITE,
            "one writer at a time: the second waits, so no deadlock can form",
        )
        .shown_by(CROSSING_ON_SQLITE),
    ],
    ..About::PLAIN
};

/// Executes one transfer.
pub async fn carry_out(ctx: &mut ActorContext, order: &Transfer) -> Result<Outcome, Halt> {
    loop {
        match attempt(ctx, order).await {
            // The transaction was aborted, so its reads are invalid too. Retry all of it.
            Err(Halt::Refused(_)) => ctx.rollback().await?,
            ended => return ended,
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(ctx: &mut ActorContext, order: &Transfer) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::ToWrite).await?;
    // Another request may list the same rows in the opposite order.
    let seen = ctx.lock_all(&order.all_read()).await?;
    if !order.is_covered(&seen) {
        ctx.commit().await?;
        return Ok(Outcome::Refused(Reason::NotCovered));
    }
    ctx.think().await?;
    for change in order.changes(order.moved()) {
        ctx.change(&change, &seen).await?;
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}
