//! Row lock: nobody else can change it until I am done.
//!
//! Idea: pessimistic control. `select .. for update` locks the row with the read; everybody who wants to lock or write
//! the same row waits until the transaction ends. SQLite has no row locks: there `begin immediate` takes the write lock of the
//! whole database before the read.
//! What it promises: no update is lost and nothing is oversold, because the value that the locking read returned
//! cannot change before the write.
//! How it still fails: if the value used is one that was read before the lock was held; with two rows locked in
//! different orders, by deadlock; and whoever waits longer than the lock time-out is turned away.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Isolation, Purchase};

const PREMISES: &str =
    "every writer locks before it reads, and uses the value from the locking read";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "row-lock",
    title: "Pessimistic locking (row lock)",
    idea: "Lock the row when reading it. Other transactions that lock or write it wait until this one ends.",
    costs: "All buyers wait for the slowest holder, including its think time.",
    fails: "When the value was read before the lock was taken, or a writer skips the lock. SQLite ends a \
            wait at the busy timeout; PostgreSQL waits forever unless lock_timeout is set.",
    promises: &[
        Cell::holds("no-lost-update", EVERY_STORE, PREMISES),
        Cell::holds("no-oversell", EVERY_STORE, PREMISES),
        Cell::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        Cell::holds("every-request-answered", EVERY_STORE, "the database responds, and every holder releases its lock"),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    bench.begin(Isolation::ToWrite).await?;
    // From here on nobody else can write the row: what is read stays true.
    let seen = bench.read_for_update(&buy.row).await?;
    if seen.amount < buy.quantity {
        bench.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    bench.think().await?;
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.commit().await?;
    Ok(Outcome::Done)
}
