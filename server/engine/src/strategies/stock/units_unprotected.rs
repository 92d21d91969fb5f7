//! Units, unprotected: one row for each unit, and nobody locks.
//!
//! Idea: instead of counting, keep a row for each unit, and let every buyer take the first one that is not sold. Two
//! buyers could take two units without touching the same row.
//! What it promises: nothing. Everybody sees the same first unit.
//! How it fails: two buyers read the same free unit, and the later write sells it again. The more units there are, the
//! sillier it looks: the others lie beside it, free.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Locking, Purchase};

/// The order that breaks it: both read before either writes.
const BOTH_READ_FIRST: &[&str] = &["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "units-unprotected",
    title: "Row per unit, unprotected",
    idea: "Store one row per unit. Read the first unsold one and mark it as sold.",
    costs: "One row per unit.",
    fails: "When two buyers read the same unit before either marks it. No error is reported.",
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
            "two concurrent buyers of one product, however many units are left",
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
    let Some(units) = bench.find_units(buy, Locking::None).await? else {
        return Ok(Outcome::Refused(Reason::SoldOut));
    };
    bench.think().await?;
    for unit in &units {
        // Somebody else may have found the same one meanwhile. Nothing here notices.
        bench.write(unit, 0).await?;
    }
    Ok(Outcome::Done)
}
