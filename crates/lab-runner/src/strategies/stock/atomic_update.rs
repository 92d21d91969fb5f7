//! Atomic update: check and subtract in the statement that writes.
//!
//! Idea: `set quantity = quantity - n where quantity >= n` reads, checks and writes in one statement. The
//! database runs updates of one row one at a time.
//! Guarantee: no lost update and no oversell, if every writer does the same.
//! Limits: the rule must concern only this row. It cannot cover another row, another service or a user's
//! decision.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Purchase, Written};

const PREMISES: &str = "every writer uses this statement to take units";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "atomic-update",
    title: "Atomic update",
    idea: "One statement checks that enough stock is left and subtracts from it.",
    costs: "Writers of one row run one at a time. READ COMMITTED needs no retries; at higher levels, \
            PostgreSQL may abort the statement (40001).",
    fails: "When the rule involves more than this row, or another writer updates the row differently.",
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-oversell", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    // Think time comes first, because there is no read that could become stale.
    ctx.think().await?;
    match ctx.take_if_enough(buy).await? {
        Written::Applied(_) => Ok(Outcome::Done),
        // The statement checked the current stock, so this result is not stale.
        Written::TooFew | Written::Conflict | Written::Fenced => Ok(Outcome::Refused(Reason::SoldOut)),
    }
}
