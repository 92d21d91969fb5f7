//! Relative update: say "three less" instead of "seven".
//!
//! Idea: `set quantity = quantity - n`. The engine reads and writes in one statement, so no write in between can be
//! replaced unseen.
//! What it promises: no update is lost.
//! How it still fails: nothing asks whether enough is left. The counter goes below zero, and every buyer is served.

use lab::event::Outcome;

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Purchase};

/// What it says of itself.
pub const ABOUT: About = About {
    name: "relative-update",
    title: "Relative update",
    idea: "The UPDATE subtracts from the stock without checking that enough is left.",
    costs: "Writers of one row run one at a time. READ COMMITTED needs no retries; at higher levels, \
            PostgreSQL may abort the statement (40001).",
    fails: "It oversells: without a condition, the last unit can be sold any number of times.",
    promises: &[
        Cell::holds("no-lost-update", EVERY_STORE, "every writer subtracts in the UPDATE"),
        Cell::breaks(
            "no-oversell",
            EVERY_STORE,
            "demand exceeds the stock",
            &["buyer-1/write#1", "buyer-2/write#1"],
        ),
        Cell::holds("no-wrong-refusal", EVERY_STORE, "no buyer is ever refused"),
        Cell::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    bench.think().await?;
    bench.take(buy).await?;
    // Sold, whatever the amount is now. It may be far below zero.
    Ok(Outcome::Done)
}
