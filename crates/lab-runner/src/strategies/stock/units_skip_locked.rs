//! Row per unit with SKIP LOCKED: each buyer locks a different unit.
//!
//! Idea: `select .. for update skip locked` skips locked units, so buyers of one product do not wait for each
//! other. A buyer that finds too few reads again, waiting for the locks, before it reports "sold out".
//! Guarantee: no unit is sold twice, and no buyer is refused while a unit may still be released.
//! Limits: one buyer that sells without locking breaks it. When stock runs low, the last buyers wait, as with
//! a plain row lock.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Locking, Purchase};

const PREMISES: &str = "every buyer locks a unit before it sells it";
const CONFIRMED: &str = "an empty result is confirmed by a read that waits for locked units";
const NOT_HERE: &str = "SQLite has no row locks to skip. See row-lock for its database-wide write lock.";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "units-skip-locked",
    title: "Row per unit, SKIP LOCKED",
    idea: "Store one row per unit and lock the first free one. Wait for locked units only before reporting \
           \"sold out\".",
    costs: "One row per unit. A buyer that finds no free unit waits for the current holders.",
    fails: "When a buyer sells a unit without locking it.",
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-oversell", POSTGRES, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", POSTGRES, CONFIRMED),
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
    let mut units = ctx.find_units(buy, Locking::SkipLocked).await?;
    if units.is_none() {
        // Too few units were free. Release any that are held before waiting, or two buyers could deadlock.
        ctx.rollback().await?;
        ctx.begin(Isolation::Standard).await?;
        units = ctx.find_units(buy, Locking::Wait).await?;
    }
    let Some(units) = units else {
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
