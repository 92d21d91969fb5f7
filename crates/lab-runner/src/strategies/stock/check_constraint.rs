//! Check constraint: the table enforces the rule.
//!
//! Idea: use a relative update on a table with `check (quantity >= 0)`. The database rejects a statement that
//! would violate the constraint.
//! Guarantee: stock is never negative, whichever program writes. With a relative update, there is also no
//! oversell and no lost update.
//! Limits: a writer that stores a stale value passes the constraint and can still oversell. A check
//! constraint covers only one row.

use model::journal::event::{Outcome, Reason, Refusal};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Purchase};

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "check-constraint",
    title: "Check constraint",
    idea: "A CHECK constraint forbids negative stock, so the engine rejects a sale that would oversell.",
    costs: "One error to handle. READ COMMITTED needs no retries; at higher levels, PostgreSQL may abort \
            the statement (40001).",
    fails: "When the rule spans several rows. It also misses a lost update that leaves the stock at zero or \
            above.",
    never_below_zero: true,
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", EVERY_STORE, "every writer subtracts in the UPDATE"),
        GuaranteeDecl::holds(
            "no-oversell",
            EVERY_STORE,
            "the table has the constraint, and every writer subtracts in the UPDATE",
        ),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, "every writer subtracts in the UPDATE"),
        GuaranteeDecl::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    ctx.think().await?;
    match ctx.take(buy).await {
        Err(Halt::Refused(Refusal::Constraint)) => Ok(Outcome::Refused(Reason::SoldOut)),
        written => written.map(|_| Outcome::Done),
    }
}
