//! Unprotected: read, compute and write in separate steps.
//!
//! Idea: the code assumes that there is only one buyer at a time.
//! Guarantee: none. Each statement is correct alone, and the database reports no error.
//! Limits: two buyers read the same stock, and the later write overwrites the earlier one. An update is lost,
//! and the shop oversells.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Purchase};

/// Both buyers read before either writes.
const BOTH_READ_FIRST: &[&str] = &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "unprotected",
    title: "Unprotected",
    idea: "Read the stock, compute the new value, and write it back, with no lock or check.",
    costs: "None.",
    fails: "When two buyers read before either writes. No error is reported.",
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-lost-update",
            EVERY_STORE,
            "two concurrent buyers of one product",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::breaks(
            "no-oversell",
            EVERY_STORE,
            "two concurrent buyers of the last unit",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::holds(
            "no-wrong-refusal",
            EVERY_STORE,
            "stock only decreases, so a stale read is never too low",
        ),
        GuaranteeDecl::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    let seen = ctx.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    // The read may be stale by now. Nothing checks that.
    ctx.write(buy, seen.amount - buy.quantity).await?;
    Ok(Outcome::Done)
}
