//! Optimistic: write only if nobody wrote since I read.
//!
//! Idea: each row carries a version that every write raises. A buyer reads amount and version, thinks, and writes
//! `where version = the one I read`. If somebody was faster, no row matches, nothing is written, and the buyer starts
//! again from a fresh read, after a wait that the retry policy gives.
//! What it promises: no update is lost and nothing is oversold, as long as every writer minds the version.
//! How it still fails: one writer who does not mind the version breaks it. Under contention most attempts are wasted,
//! and when the attempts run out the buyer gives up, which is an answer and not a sale.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Purchase, Written};

const PREMISES: &str = "every writer checks and increments the version";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "optimistic",
    title: "Optimistic locking",
    idea: "Write only if the row still has the version that was read. Otherwise read again and retry.",
    costs: "Each conflict wastes an attempt, and conflicts grow with contention.",
    fails: "When a writer ignores the version. A buyer with no attempts left gives up without buying.",
    retries: true,
    promises: &[
        Cell::holds("no-lost-update", EVERY_STORE, PREMISES),
        Cell::holds("no-oversell", EVERY_STORE, PREMISES),
        Cell::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        Cell::holds("every-request-answered", EVERY_STORE, "the database responds; giving up counts as a response"),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    loop {
        let seen = bench.read(&buy.row).await?;
        if seen.amount < buy.quantity {
            return Ok(Outcome::Refused(Reason::SoldOut));
        }
        bench.think().await?;
        let written = bench.write_if_version(buy, seen.amount - buy.quantity, seen.version).await?;
        if let Written::Applied(_) = written {
            return Ok(Outcome::Done);
        }
        if !bench.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}
