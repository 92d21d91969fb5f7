//! Advisory lock: a lock by a name that everybody agrees on.
//!
//! Idea: the engine keeps a lock for any number that the application chooses, and knows nothing of what it protects.
//! Each buyer takes the product's lock in a statement of its own, and only then reads.
//! What it promises: no update is lost and nothing is oversold, as long as every writer takes the lock first.
//! How it still fails: the engine does not mind a writer who takes no lock. And if lock and read are one statement,
//! the read may see the value from before the wait, because a statement's snapshot is older than the lock.

use lab::event::{Outcome, Reason};

use super::{About, Cell, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Purchase};

const PREMISES: &str = "every writer takes the lock in a separate statement before it reads, at READ \
    COMMITTED, and holds it until the commit";
const NOT_HERE: &str = "SQLite has no advisory locks. See row-lock for its database-wide write lock.";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "advisory-lock",
    title: "Advisory lock",
    idea: "Take an application-defined lock before reading. The engine manages the lock but does not tie it \
           to the row.",
    costs: "All buyers wait for the slowest holder. One extra statement per purchase.",
    fails: "When a writer skips the lock, or takes it in the same statement as the read.",
    promises: &[
        Cell::holds("no-lost-update", POSTGRES, PREMISES),
        Cell::holds("no-oversell", POSTGRES, PREMISES),
        Cell::holds("no-wrong-refusal", POSTGRES, PREMISES),
        Cell::holds("every-request-answered", POSTGRES, "the database responds, and every holder releases its lock"),
        Cell::not_on("no-lost-update", SQLITE, NOT_HERE),
        Cell::not_on("no-oversell", SQLITE, NOT_HERE),
        Cell::not_on("no-wrong-refusal", SQLITE, NOT_HERE),
        Cell::not_on("every-request-answered", SQLITE, NOT_HERE),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    bench.begin(Isolation::Standard).await?;
    // A statement of its own: at READ COMMITTED the next one's snapshot is taken after the lock is held. At higher levels
    // this very statement would take the snapshot, before the wait.
    bench.take_lock(&buy.row).await?;
    let seen = bench.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        bench.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    bench.think().await?;
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.commit().await?;
    Ok(Outcome::Done)
}
