//! SKIP LOCKED on a counter: a queue technique applied to a single row.
//!
//! Idea: `select .. for update skip locked` lets workers take queue rows without waiting for each other. Here
//! it is used on the one row that holds a product's stock.
//! Guarantee: no lost update and no oversell, because a buyer locks the row before it sells.
//! Limits: while one buyer holds the row, the others get an empty result and report "sold out", however much
//! stock is left. SKIP LOCKED needs one row per unit.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const PREMISES: &str = "every buyer locks the row before it sells";
const NOT_HERE: &str = "SQLite has no row locks to skip. See row-lock for its database-wide write lock.";

/// The second buyer reads while the first holds the row.
const ONE_HOLDS_THE_ROW: &[&str] =
    &["buyer-1/begin#1", "buyer-1/read#1", "buyer-2/begin#1", "buyer-2/read#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "counter-skip-locked",
    title: "SKIP LOCKED on a counter",
    idea: "Lock the product's row with SKIP LOCKED, and treat an empty result as sold out.",
    costs: "No waiting, but most concurrent buyers get nothing.",
    fails: "Whenever two buyers overlap: the second is told \"sold out\", however much stock is left.",
    mistake: true,
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-oversell", POSTGRES, PREMISES),
        GuaranteeDecl::breaks(
            "no-wrong-refusal",
            POSTGRES,
            "two concurrent buyers of one product",
            ONE_HOLDS_THE_ROW,
        ),
        GuaranteeDecl::holds("every-request-answered", POSTGRES, "the database responds"),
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
    // A locked row is skipped, and this product has no other row.
    let seen = ctx.read_skip_locked(&buy.row).await?.filter(|seen| seen.amount >= buy.quantity);
    let Some(seen) = seen else {
        ctx.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    };
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}
