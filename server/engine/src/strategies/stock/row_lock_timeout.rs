//! Row lock with a time-out: wait in line, but not for ever.
//!
//! Idea: `set local lock_timeout` before `select .. for update`. A short wait is served as under a row lock; after a long one
//! the buyer is refused, and its retry policy says whether to ask again.
//! What it promises: no update is lost and nothing is oversold, and a holder that never lets go keeps nobody from an answer.
//! How it still fails: one writer who does not lock breaks it. The time-out ends the wait and not the lock: the holder keeps
//! the row. Whoever is refused loses its place in the line, and may give up though there were units. Nor does it bound the
//! whole wait: the time begins anew with each holder.

use lab::event::{Outcome, Reason};

use super::{About, Cell, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Purchase};

const PREMISES: &str =
    "every writer locks before it reads, and uses the value from the locking read";
const NOT_HERE: &str = "SQLite has no row locks. See row-lock, which waits for its database-wide write lock \
    up to the busy timeout.";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "row-lock-timeout",
    title: "Row lock with timeout",
    idea: "Lock the row when reading it. If the wait takes too long, fail and retry.",
    costs: "Wasted waits: a buyer that times out goes to the back of the queue.",
    fails: "When a writer skips the lock. The timeout does not free the row, so buyers behind a paused \
            holder use up their attempts and give up.",
    retries: true,
    times_out: true,
    // Short enough that some waits of a trial end by it, and others do not.
    trial: &["lock_timeout_ms=4"],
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
            // The wait took too long. A refused statement has ended the transaction for all but the rollback.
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
    let seen = bench.read_for_update_or_time_out(&buy.row).await?;
    if seen.amount < buy.quantity {
        bench.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    bench.think().await?;
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.commit().await?;
    Ok(Outcome::Done)
}
