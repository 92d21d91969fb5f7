//! Advisory lock in the SELECT: the snapshot is taken before the lock.
//!
//! Idea: `select quantity, pg_advisory_xact_lock(..) from stock` locks and reads in one statement.
//! Guarantee: buyers take turns and each gets a response, but updates can be lost.
//! Limits: a statement sees rows as they were when it began. A buyer that waits for the lock gets the value
//! from before the wait, and overwrites newer data. The fix is a separate lock statement: `advisory-lock`.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const NOT_HERE: &str = "SQLite has no advisory locks. See row-lock for its database-wide write lock.";

/// The second buyer's statement begins before the first buyer commits.
const WAITS_INSIDE: &[&str] = &[
    "buyer-1/begin#1",
    "buyer-1/read#1",
    "buyer-2/begin#1",
    "buyer-2/read#1",
    "buyer-1/write#1",
    "buyer-1/commit#1",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "advisory-lock-with-read",
    title: "Advisory lock in the SELECT",
    idea: "Take the advisory lock and read the row in one statement.",
    costs: "The same waiting as with a separate lock statement.",
    fails: "Whenever the statement waits for the lock: it returns the row as it was before the wait.",
    mistake: true,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-lost-update",
            POSTGRES,
            "two concurrent buyers of one product",
            WAITS_INSIDE,
        ),
        GuaranteeDecl::breaks(
            "no-oversell",
            POSTGRES,
            "two concurrent buyers of the last unit",
            WAITS_INSIDE,
        ),
        GuaranteeDecl::holds(
            "no-wrong-refusal",
            POSTGRES,
            "stock only decreases, so a stale read is never too low",
        ),
        GuaranteeDecl::holds(
            "every-request-answered",
            POSTGRES,
            "the database responds, and every holder releases its lock",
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
    ctx.begin(Isolation::Standard).await?;
    // This statement takes its snapshot first, then waits for the lock.
    let seen = ctx.read_with_lock(&buy.row).await?;
    if seen.amount < buy.quantity {
        ctx.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}
