//! Units, skip locked, unconfirmed: whatever is locked counts as sold.
//!
//! Idea: one row for each unit. `select .. for update skip locked` gives every buyer a unit of its own: what somebody
//! else has locked is passed over, so nobody waits. Whoever finds too few says "sold out".
//! What it promises: no unit is sold twice, because whoever sells it has locked it first.
//! How it still fails: locked is not sold. Its holder may think for long, roll back, or buy nothing; whoever was sent
//! away meanwhile was told "sold out" while a unit was left.
//! On a counter row it is worse: one buyer locks the row, and everybody else reads that the product does not exist.

use lab::event::{Outcome, Reason};

use super::{About, Cell, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Locking, Purchase};

const PREMISES: &str = "every buyer locks a unit before it sells it";
const NOT_HERE: &str =
    "SQLite has no row locks to skip. See row-lock for its database-wide write lock.";

/// The order that breaks it: the second buyer looks while the first one holds the last unit.
const ONE_HOLDS_THE_LAST: &[&str] =
    &["buyer-1/begin#1", "buyer-1/read#1", "buyer-2/begin#1", "buyer-2/read#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "units-unconfirmed",
    title: "Row per unit, SKIP LOCKED, no recheck",
    idea: "Store one row per unit and lock the first free one. Treat an empty result as sold out.",
    costs: "One row per unit. No waiting.",
    fails: "A locked unit counts as sold, so buyers are refused although its holder may not buy it.",
    mistake: true,
    promises: &[
        Cell::holds("no-lost-update", POSTGRES, PREMISES),
        Cell::holds("no-oversell", POSTGRES, PREMISES),
        Cell::breaks(
            "no-wrong-refusal",
            POSTGRES,
            "two concurrent buyers of the last unit",
            ONE_HOLDS_THE_LAST,
        ),
        Cell::holds("every-request-answered", POSTGRES, "the database responds"),
        Cell::not_on("no-lost-update", SQLITE, NOT_HERE),
        Cell::not_on("no-oversell", SQLITE, NOT_HERE),
        Cell::not_on("no-wrong-refusal", SQLITE, NOT_HERE),
        Cell::not_on("every-request-answered", SQLITE, NOT_HERE),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    bench.begin(Isolation::Standard).await?;
    let Some(units) = bench.find_units(buy, Locking::SkipLocked).await? else {
        // Nothing was free. Whether it is sold, nobody has asked.
        bench.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    };
    bench.think().await?;
    for unit in &units {
        bench.write(unit, 0).await?;
    }
    bench.commit().await?;
    Ok(Outcome::Done)
}
