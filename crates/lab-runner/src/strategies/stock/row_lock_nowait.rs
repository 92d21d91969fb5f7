//! Row lock with NOWAIT: fail at once if the row is locked, and retry.
//!
//! Idea: `select .. for update nowait` returns an error instead of waiting. The retry policy decides when the
//! buyer tries again.
//! Guarantee: no lost update and no oversell, as with a blocking row lock.
//! Limits: one writer that skips the lock breaks it. A buyer can use up its attempts while stock is left. A
//! blocking lock serves every buyer eventually, though not always in arrival order.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const PREMISES: &str = "every writer locks before it reads, and uses the value from the locking read";
const NOT_HERE: &str =
    "SQLite has no row locks. See transaction-only for errors from its database-wide write lock.";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "row-lock-nowait",
    title: "Row lock with NOWAIT",
    idea: "Lock the row when reading it. If it is already locked, fail at once and retry.",
    costs: "Wasted attempts, which grow with the time that others hold the lock.",
    fails: "When a writer skips the lock. A buyer with no attempts left gives up.",
    retries: true,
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
            // Another buyer holds the lock. The error aborted the transaction, so roll it back.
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
    let seen = ctx.read_for_update_or_refuse(&buy.row).await?;
    if seen.amount < buy.quantity {
        ctx.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}
