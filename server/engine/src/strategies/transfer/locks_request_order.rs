//! Row locks, in the order of the request: right, until two requests name the same rows the other way round.
//!
//! Idea: `select .. for update` locks every row that the rule reads or the transfer changes, as the request names them:
//! first the account that the money leaves, its partner, then the one that it comes to.
//! What it promises: whatever was read stays true until the commit, so every rule holds.
//! How it still fails: it does wrong to nobody, but two transfers between the same accounts in opposite directions each
//! lock one row and wait for the other: a deadlock. PostgreSQL finds the circle after `deadlock_timeout` and refuses one
//! with 40P01, who starts again. SQLite has one write lock for everything, taken here at `begin immediate`: whoever comes
//! second waits for it before it has read anything, so nobody can close a circle. (A transaction that has read first and
//! then wants to write is answered busy at once instead.)

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Transfer};

/// Two people pay each other: each teller locks one row, and then wants the other's. The second one closes the circle.
const CROSSING: &[&str] = &[
    "orders=3",
    "teller-1/begin#1",
    "teller-2/begin#1",
    "teller-1/read#1",
    "teller-2/read#1",
    "teller-1/read#2",
    "teller-2/read#2",
];
/// The same two transfers: the second one waits before it has locked anything.
const CROSSING_ON_SQLITE: &[&str] = &["orders=3", "teller-1/begin#1", "teller-2/begin#1", "teller-1/read#1"];

const PREMISES: &str = "every writer locks before it reads; a deadlock victim (40P01, PostgreSQL only) \
    retries";

/// What it says of itself.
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
    promises: &[
        Cell::holds("money-conserved", EVERY_STORE, PREMISES),
        Cell::holds("no-account-below-zero", EVERY_STORE, PREMISES),
        Cell::holds("joint-limit-kept", EVERY_STORE, PREMISES),
        Cell::holds(
            "every-request-answered",
            POSTGRES,
            "a deadlock victim retries; giving up counts as a response",
        )
        .shown_by(CROSSING),
        Cell::holds(
            "every-request-answered",
            SQLITE,
            "one writer at a time: the second waits, so no deadlock can form",
        )
        .shown_by(CROSSING_ON_SQLITE),
    ],
    ..About::PLAIN
};

/// Carries out one transfer.
pub async fn carry_out(bench: &mut Bench, order: &Transfer) -> Result<Outcome, Halt> {
    loop {
        match attempt(bench, order).await {
            // Refused: nothing of this transaction counts, its reads neither. The whole of it begins again.
            Err(Halt::Refused(_)) => bench.rollback().await?,
            ended => return ended,
        }
        if !bench.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(bench: &mut Bench, order: &Transfer) -> Result<Outcome, Halt> {
    bench.begin(Isolation::ToWrite).await?;
    // As named: two requests may name the same rows the other way round.
    let seen = bench.lock_all(&order.all_read()).await?;
    if !order.is_covered(&seen) {
        bench.commit().await?;
        return Ok(Outcome::Refused(Reason::NotCovered));
    }
    bench.think().await?;
    for change in order.changes(order.moved()) {
        bench.change(&change, &seen).await?;
    }
    bench.commit().await?;
    Ok(Outcome::Done)
}
