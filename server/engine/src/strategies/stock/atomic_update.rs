//! Atomic update: let the database compute, in the statement that writes.
//!
//! Idea: `set quantity = quantity - n where quantity >= n`. Read, rule and write are one statement, and the engine
//! runs the statements on one row one after the other.
//! What it promises: no update is lost and nothing is oversold, as long as every writer does the same.
//! How it still fails: it does not; but it only works where the rule is about this one row. A rule about
//! another row, another service or a person's decision needs more.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Purchase, Written};

const PREMISES: &str = "every writer uses this statement to take units";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "atomic-update",
    title: "Atomic update",
    idea: "One statement checks that enough stock is left and subtracts from it.",
    costs: "Writers of one row run one at a time. READ COMMITTED needs no retries; at higher levels, \
            PostgreSQL may abort the statement (40001).",
    fails: "When the rule involves more than this row, or another writer updates the row differently.",
    promises: &[
        Cell::holds("no-lost-update", EVERY_STORE, PREMISES),
        Cell::holds("no-oversell", EVERY_STORE, PREMISES),
        Cell::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        Cell::holds("every-request-answered", EVERY_STORE, "the database responds"),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    // Thinking comes first here: there is no read that could grow old meanwhile.
    bench.think().await?;
    match bench.take_if_enough(buy).await? {
        Written::Applied(_) => Ok(Outcome::Done),
        // The statement itself saw the amount, so this answer rests on nothing old.
        Written::TooFew | Written::Conflict | Written::Fenced => Ok(Outcome::Refused(Reason::SoldOut)),
    }
}
