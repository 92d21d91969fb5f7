//! Row lock, no waiting: whoever finds the row locked is refused, and tries again.
//!
//! Idea: `select .. for update nowait` locks the row with the read, as a row lock does, but nobody stands in line: a
//! locked row is an error at once, and the buyer's retry policy says when to ask again.
//! What it promises: no update is lost and nothing is oversold, as with the lock that is waited for.
//! How it still fails: one writer who does not lock breaks it. Whoever always comes at the wrong moment gives up,
//! though there were units; a lock that is waited for serves everybody in the end, though not always as they came.

use lab::event::{Outcome, Reason};

use super::{About, Cell, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Purchase};

const PREMISES: &str =
    "every writer locks before it reads, and uses the value from the locking read";
const NOT_HERE: &str =
    "SQLite has no row locks. See transaction-only for errors from its database-wide write lock.";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "row-lock-nowait",
    title: "Row lock with NOWAIT",
    idea: "Lock the row when reading it. If it is already locked, fail at once and retry.",
    costs: "Wasted attempts, which grow with the time that others hold the lock.",
    fails: "When a writer skips the lock. A buyer with no attempts left gives up.",
    retries: true,
    promises: &[
        Cell::holds("no-lost-update", POSTGRES, PREMISES),
        Cell::holds("no-oversell", POSTGRES, PREMISES),
        Cell::holds("no-wrong-refusal", POSTGRES, PREMISES),
        Cell::holds("every-request-answered", POSTGRES, "the database responds; giving up counts as a response"),
        Cell::not_on("no-lost-update", SQLITE, NOT_HERE),
        Cell::not_on("no-oversell", SQLITE, NOT_HERE),
        Cell::not_on("no-wrong-refusal", SQLITE, NOT_HERE),
        Cell::not_on("every-request-answered", SQLITE, NOT_HERE),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    loop {
        match attempt(bench, buy).await {
            // Somebody else holds the row. A refused statement has ended the transaction for all but the rollback.
            Err(Halt::Refused(_)) => bench.rollback().await?,
            ended => return ended,
        }
        if !bench.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    bench.begin(Isolation::Standard).await?;
    let seen = bench.read_for_update_or_refuse(&buy.row).await?;
    if seen.amount < buy.quantity {
        bench.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    bench.think().await?;
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.commit().await?;
    Ok(Outcome::Done)
}
