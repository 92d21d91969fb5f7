//! Distributed lock, fenced late: the row checks the token, but only when somebody writes.
//!
//! Idea: the lock service numbers its leases. Each write carries its lease's number, the fencing token, and the row
//! refuses a write whose token is lower than that of an earlier one.
//! What it promises: once a newer holder has written, an older one cannot.
//! How it still fails: before the newer holder has written, the row does not know of it. If that one has read
//! already, the old holder's write goes in between its read and its write, and is lost.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_LEASE};
use crate::bench::{Bench, Halt, Purchase, Written};

/// The first holder stands still before its write, and the next one too, so that the first one wakes in between.
const BOTH_STAND_STILL: &[&str] = &["pause buyer-1/write#1", "pause buyer-2/write#1"];
const READ_NOT_WRITTEN: &str = "an old holder resumes after the next holder has read and before it writes";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "distributed-lock-fenced-late",
    title: "Distributed lock, token on write only",
    idea: "Each lease has an increasing token. The row rejects a write whose token is lower than that of \
           the last write.",
    costs: "The costs of the lease, plus a column for the highest token.",
    fails: "When the next holder has read but not yet written, the row still accepts the old token. It also \
            fails when a writer skips the lock.",
    retries: true,
    leases: true,
    mistake: true,
    promises: &[
        Cell::breaks("no-lost-update", EVERY_STORE, READ_NOT_WRITTEN, BOTH_STAND_STILL),
        Cell::breaks("no-oversell", EVERY_STORE, READ_NOT_WRITTEN, BOTH_STAND_STILL),
        Cell::breaks("no-lost-update", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_LEASE),
        Cell::breaks("no-oversell", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_LEASE),
        Cell::holds(
            "no-wrong-refusal",
            EVERY_STORE,
            "stock only decreases, so a stale read is never too low",
        ),
        Cell::holds(
            "every-request-answered",
            EVERY_STORE,
            "the database and the lock service respond; giving up counts as a response",
        ),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    loop {
        let Some(lease) = bench.acquire(&buy.row).await? else {
            return Ok(Outcome::Refused(Reason::GaveUp));
        };
        let seen = bench.read(&buy.row).await?;
        if seen.amount < buy.quantity {
            bench.release(&lease).await?;
            return Ok(Outcome::Refused(Reason::SoldOut));
        }
        bench.think().await?;
        // The row learns of the token only here. That is too late for whoever has read before.
        let written = bench.write_if_fence_passes(buy, seen.amount - buy.quantity, &lease).await?;
        bench.release(&lease).await?;
        if written != Written::Fenced {
            return Ok(Outcome::Done);
        }
        if !bench.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}
