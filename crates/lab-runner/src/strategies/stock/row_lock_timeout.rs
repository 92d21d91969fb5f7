//! Row lock with a timeout: wait for the lock for a limited time.
//!
//! Idea: run `set local lock_timeout` before `select .. for update`. A long wait fails, and the retry policy
//! decides whether the buyer tries again.
//! Guarantee: no lost update and no oversell. Buyers get a response even if a holder never releases the lock.
//! Limits: one writer that skips the lock breaks it. The timeout ends the wait, but the holder keeps the
//! lock. A buyer that times out loses its place in the queue and may give up while stock is left. The timer
//! restarts with each holder, so it does not bound the total wait.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const PREMISES: &str = "every writer locks before it reads, and uses the value from the locking read";
const NOT_HERE: &str = "SQLite has no row locks. See row-lock, which waits for its database-wide write lock \
    up to the busy timeout.";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "row-lock-timeout",
    title: "Row lock with timeout",
    idea: "Lock the row when reading it. If the wait takes too long, fail and retry.",
    costs: "Wasted waits: a buyer that times out goes to the back of the queue.",
    fails: "When a writer skips the lock. The timeout does not free the row, so buyers behind a paused \
            holder use up their attempts and give up.",
    retries: true,
    times_out: true,
    // Short enough that some waits in a test run time out and others do not.
    trial: &["lock_timeout_ms=4"],
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-oversell", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", POSTGRES, PREMISES),
        GuaranteeDecl::holds(
            "every-request-answered",
            POSTGRES,
            "the database responds; giving up counts as a response",
        ),
        GuaranteeDecl::not_on("no-lost-update", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-oversell", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-wrong-refusal", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("every-request-answered", SQLITE, NOT_HERE),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    loop {
        match attempt(ctx, buy).await {
            // The wait timed out. The error aborted the transaction, so roll it back.
            Err(Halt::Refused(_)) => ctx.rollback().await?,
            ended => return ended,
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    let seen = ctx.read_for_update_or_time_out(&buy.row).await?;
    if seen.amount < buy.quantity {
        ctx.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}
