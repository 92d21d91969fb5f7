//! Advisory lock: an application-defined lock that the database manages.
//!
//! Idea: the database locks any number that the application chooses, without knowing what it protects. Each
//! buyer takes the product's lock in a separate statement, then reads.
//! Guarantee: no lost update and no oversell, if every writer takes the lock first.
//! Limits: the database does not stop a writer that skips the lock. If one statement both locks and reads, it
//! can return the value from before the wait.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const PREMISES: &str = "every writer takes the lock in a separate statement before it reads, at READ \
    COMMITTED, and holds it until the commit";
const NOT_HERE: &str = "SQLite has no advisory locks. See row-lock for its database-wide write lock.";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "advisory-lock",
    title: "Advisory lock",
    idea: "Take an application-defined lock before reading. The engine manages the lock but does not tie it \
           to the row.",
    costs: "All buyers wait for the slowest holder. One extra statement per purchase.",
    fails: "When a writer skips the lock, or takes it in the same statement as the read.",
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-oversell", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", POSTGRES, PREMISES),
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
    // Lock in a separate statement, so that READ COMMITTED takes the read's snapshot after the wait. At
    // higher levels, this statement would take the snapshot before the wait.
    ctx.take_lock(&buy.row).await?;
    let seen = ctx.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        ctx.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}
