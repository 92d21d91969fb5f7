//! Distributed lock: a service grants the row to one buyer, for a time.
//!
//! Idea: the lock is kept outside the database's transactions, by a service that all writers ask. So that a dead
//! holder does not lock everybody out, each grant is a lease: it runs out by itself.
//! What it promises: nothing that a pause cannot take away. While every holder is done before its lease is over, they
//! take turns.
//! How it still fails: a process that stands still (a collection of garbage, a full disk, a suspended machine) does
//! not notice that its lease ran out. It writes over what the next holder wrote. And whoever never asks for a lease writes
//! whenever it likes: the database knows nothing of leases.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_LEASE};
use crate::bench::{Bench, Halt, Purchase};

/// The first holder stands still between its read and its write.
const STANDSTILL: &[&str] = &["pause buyer-1/write#1"];
const PAST_LEASE: &str = "a holder is paused or disconnected past its lease, and does not notice";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "distributed-lock",
    title: "Distributed lock (lease)",
    idea: "A lock service grants one buyer a lease on the product. Only the holder reads and writes.",
    costs: "Two extra round trips per purchase. A released lease stays unused until a waiting buyer polls \
            again.",
    fails: "When a holder pauses past its lease and then writes anyway, or when a writer skips the lock.",
    leases: true,
    promises: &[
        Cell::breaks("no-lost-update", EVERY_STORE, PAST_LEASE, STANDSTILL),
        Cell::breaks("no-oversell", EVERY_STORE, PAST_LEASE, STANDSTILL),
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
    let Some(lease) = bench.acquire(&buy.row).await? else {
        return Ok(Outcome::Refused(Reason::GaveUp));
    };
    let seen = bench.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        bench.release(&lease).await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    bench.think().await?;
    // The lease may be over by now. The database knows nothing of it.
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.release(&lease).await?;
    Ok(Outcome::Done)
}
