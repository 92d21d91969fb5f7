//! Distributed lock, fenced: the row learns of the new holder before that one reads.
//!
//! Idea: with the lease comes a token that rises with every grant. The holder first raises the fence in every row that
//! its rule reads, and reads in the same statement; its write says `where fence = token`.
//! What it promises: no update is lost and nothing is oversold, however long a holder stands still, because the fence
//! that the next holder raised turns the late write away. The lease only saves work; the fence keeps the data right.
//! How it still fails: never wrongly. Tokens compare within one lock service only, and a writer without the fence is
//! not stopped.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Purchase, Written};

const PREMISES: &str = "every writer stores and checks its fencing token, and all tokens come from one lock \
    service";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "distributed-lock-fenced",
    title: "Distributed lock with fencing token",
    idea: "Each lease has an increasing token. The holder stores it in the row before reading, and writes \
           only if it is still there.",
    costs: "The costs of the lease, plus one write per purchase to store the token.",
    fails: "When a writer ignores the token. A stale holder is rejected safely: it takes a new lease, or \
            gives up when no attempts are left.",
    retries: true,
    leases: true,
    trial: &["pauses=15"],
    promises: &[
        Cell::holds("no-lost-update", EVERY_STORE, PREMISES),
        Cell::holds("no-oversell", EVERY_STORE, PREMISES),
        Cell::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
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
        // From here on no older holder can write the row: what is read stays true until a newer one comes.
        if let Some(seen) = bench.raise_fence(&buy.row, &lease).await? {
            if seen.amount < buy.quantity {
                bench.release(&lease).await?;
                return Ok(Outcome::Refused(Reason::SoldOut));
            }
            bench.think().await?;
            let written = bench.write_if_fence(buy, seen.amount - buy.quantity, &lease).await?;
            bench.release(&lease).await?;
            if written != Written::Fenced {
                return Ok(Outcome::Done);
            }
        }
        if !bench.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}
