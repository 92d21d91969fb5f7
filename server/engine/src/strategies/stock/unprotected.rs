//! Unprotected: read, compute, write, each on its own.
//!
//! Idea: none; this is what code looks like when nobody thought of a second buyer.
//! What it promises: nothing. Each statement is correct alone, and the engine reports no error.
//! How it fails: two buyers read the same amount, both compute from it, and the later write replaces the earlier
//! one unseen. One update is lost, and more is sold than there was.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Purchase};

/// The order that breaks it: both read before either writes.
const BOTH_READ_FIRST: &[&str] = &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "unprotected",
    title: "Unprotected",
    idea: "Read the stock, compute the new value, and write it back, with no lock or check.",
    costs: "None.",
    fails: "When two buyers read before either writes. No error is reported.",
    promises: &[
        Cell::breaks(
            "no-lost-update",
            EVERY_STORE,
            "two concurrent buyers of one product",
            BOTH_READ_FIRST,
        ),
        Cell::breaks(
            "no-oversell",
            EVERY_STORE,
            "two concurrent buyers of the last unit",
            BOTH_READ_FIRST,
        ),
        Cell::holds(
            "no-wrong-refusal",
            EVERY_STORE,
            "stock only decreases, so a stale read is never too low",
        ),
        Cell::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    let seen = bench.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    bench.think().await?;
    // What was read may be long out of date. Nothing here notices.
    bench.write(buy, seen.amount - buy.quantity).await?;
    Ok(Outcome::Done)
}
