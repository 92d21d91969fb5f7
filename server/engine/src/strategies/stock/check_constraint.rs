//! Check constraint: let the table forbid what must never be.
//!
//! Idea: the same relative update, and the table carries `check (quantity >= 0)`. The engine refuses the statement
//! that would break the rule.
//! What it promises: the amount is never below zero, whoever writes and however carelessly, because the rule belongs
//! to the data and not to the code. With the relative update, nothing is oversold and no update is lost.
//! How it still fails: never below zero is not the same as never oversold. Whoever writes an old value back passes the
//! rule. And only rules about one row can be written so.

use lab::event::{Outcome, Reason, Refusal};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Purchase};

/// What it says of itself.
pub const ABOUT: About = About {
    name: "check-constraint",
    title: "Check constraint",
    idea: "A CHECK constraint forbids negative stock, so the engine rejects a sale that would oversell.",
    costs: "One error to handle. READ COMMITTED needs no retries; at higher levels, PostgreSQL may abort \
            the statement (40001).",
    fails: "When the rule spans several rows. It also misses a lost update that leaves the stock at zero or \
            above.",
    never_below_zero: true,
    promises: &[
        Cell::holds("no-lost-update", EVERY_STORE, "every writer subtracts in the UPDATE"),
        Cell::holds(
            "no-oversell",
            EVERY_STORE,
            "the table has the constraint, and every writer subtracts in the UPDATE",
        ),
        Cell::holds("no-wrong-refusal", EVERY_STORE, "every writer subtracts in the UPDATE"),
        Cell::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    bench.think().await?;
    match bench.take(buy).await {
        Err(Halt::Refused(Refusal::Constraint)) => Ok(Outcome::Refused(Reason::SoldOut)),
        written => written.map(|_| Outcome::Done),
    }
}
