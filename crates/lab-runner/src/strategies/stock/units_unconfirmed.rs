//! Row per unit with SKIP LOCKED and no recheck: a locked unit counts as sold.
//!
//! Idea: `select .. for update skip locked` skips locked units, so no buyer waits. A buyer that finds too few
//! reports "sold out".
//! Guarantee: no unit is sold twice, because it is locked before it is sold.
//! Limits: the holder of a unit may roll back or buy nothing, so other buyers can be refused while stock is
//! left. On a counter row it is worse: one lock hides the whole product.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Locking, Purchase};

const PREMISES: &str = "every buyer locks a unit before it sells it";
const NOT_HERE: &str = "SQLite has no row locks to skip. See row-lock for its database-wide write lock.";

/// The second buyer reads while the first holds the last unit.
const ONE_HOLDS_THE_LAST: &[&str] =
    &["buyer-1/begin#1", "buyer-1/read#1", "buyer-2/begin#1", "buyer-2/read#1"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "units-unconfirmed",
    title: "Row per unit, SKIP LOCKED, no recheck",
    idea: "Store one row per unit and lock the first free one. Treat an empty result as sold out.",
    costs: "One row per unit. No waiting.",
    fails: "A locked unit counts as sold, so buyers are refused although its holder may not buy it.",
    mistake: true,
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-oversell", POSTGRES, PREMISES),
        GuaranteeDecl::breaks(
            "no-wrong-refusal",
            POSTGRES,
            "two concurrent buyers of the last unit",
            ONE_HOLDS_THE_LAST,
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
    let Some(units) = ctx.find_units(buy, Locking::SkipLocked).await? else {
        // No unit was free, but the locked ones may not be sold.
        ctx.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    };
    ctx.think().await?;
    for unit in &units {
        ctx.write(unit, 0).await?;
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}
