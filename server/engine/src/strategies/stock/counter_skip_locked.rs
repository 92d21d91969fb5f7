//! Skip locked on a counter: the queue's trick, where there is only one row to take.
//!
//! Idea: `select .. for update skip locked` lets workers take rows of a queue without waiting for each other. Here it is
//! asked of the one row that counts a product's units.
//! What it promises: whoever gets the row has it alone, so no update is lost and nothing is oversold.
//! How it still fails: while one buyer holds the row, it is not there for anybody else. They are told "sold out", however
//! many units are left. Rows that are units of their own can be skipped, one counter cannot.

use lab::event::{Outcome, Reason};

use super::{About, Cell, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Purchase};

const PREMISES: &str = "every buyer locks the row before it sells";
const NOT_HERE: &str =
    "SQLite has no row locks to skip. See row-lock for its database-wide write lock.";

/// The order that breaks it: the second buyer looks while the first one holds the row.
const ONE_HOLDS_THE_ROW: &[&str] =
    &["buyer-1/begin#1", "buyer-1/read#1", "buyer-2/begin#1", "buyer-2/read#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "counter-skip-locked",
    title: "SKIP LOCKED on a counter",
    idea: "Lock the product's row with SKIP LOCKED, and treat an empty result as sold out.",
    costs: "No waiting, but most concurrent buyers get nothing.",
    fails: "Whenever two buyers overlap: the second is told \"sold out\", however much stock is left.",
    mistake: true,
    promises: &[
        Cell::holds("no-lost-update", POSTGRES, PREMISES),
        Cell::holds("no-oversell", POSTGRES, PREMISES),
        Cell::breaks(
            "no-wrong-refusal",
            POSTGRES,
            "two concurrent buyers of one product",
            ONE_HOLDS_THE_ROW,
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
    // A row that somebody else has locked is passed over, and this product has no other.
    let seen = bench.read_skip_locked(&buy.row).await?.filter(|seen| seen.amount >= buy.quantity);
    let Some(seen) = seen else {
        bench.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    };
    bench.think().await?;
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.commit().await?;
    Ok(Outcome::Done)
}
