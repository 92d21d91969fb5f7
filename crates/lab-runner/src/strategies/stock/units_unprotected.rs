//! Row per unit, unprotected: one row for each unit, and no locks.
//!
//! Idea: store a row per unit instead of a counter, and let each buyer take the first unsold one.
//! Guarantee: none, because all buyers see the same first unit.
//! Limits: two buyers read the same free unit and both sell it, even when other units are free.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Locking, Purchase};

/// Both buyers read before either writes.
const BOTH_READ_FIRST: &[&str] = &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "units-unprotected",
    title: "Row per unit, unprotected",
    idea: "Store one row per unit. Read the first unsold one and mark it as sold.",
    costs: "One row per unit.",
    fails: "When two buyers read the same unit before either marks it. No error is reported.",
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
            "two concurrent buyers of one product, however many units are left",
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
    let Some(units) = ctx.find_units(buy, Locking::None).await? else {
        return Ok(Outcome::Refused(Reason::SoldOut));
    };
    ctx.think().await?;
    for unit in &units {
        // Another buyer may have taken this unit since the read. Nothing checks that.
        ctx.write(unit, 0).await?;
    }
    Ok(Outcome::Done)
}
