//! Relative update: subtract in the statement instead of writing a computed value.
//!
//! Idea: `set quantity = quantity - n` reads and writes in one statement, so it cannot overwrite another
//! update.
//! Guarantee: no lost update.
//! Limits: nothing checks the stock. Every purchase succeeds, and the stock goes negative.

use model::journal::event::Outcome;

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Purchase};

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "relative-update",
    title: "Relative update",
    idea: "The UPDATE subtracts from the stock without checking that enough is left.",
    costs: "Writers of one row run one at a time. READ COMMITTED needs no retries; at higher levels, \
            PostgreSQL may abort the statement (40001).",
    fails: "It oversells: without a condition, the last unit can be sold any number of times.",
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", EVERY_STORE, "every writer subtracts in the UPDATE"),
        GuaranteeDecl::breaks(
            "no-oversell",
            EVERY_STORE,
            "demand exceeds the stock",
            &["buyer-1/write#1", "buyer-2/write#1"],
        ),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, "no buyer is ever refused"),
        GuaranteeDecl::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    ctx.think().await?;
    ctx.take(buy).await?;
    // The sale succeeds even if the stock is now negative.
    Ok(Outcome::Done)
}
