//! Pessimistic locking: lock the row before reading it.
//!
//! Idea: `select .. for update` locks the row that it reads. Other transactions that lock or write the row
//! wait until this one ends. SQLite has no row locks, so `begin immediate` takes its database-wide write lock
//! before the read.
//! Guarantee: no lost update and no oversell, because the row cannot change between the read and the write.
//! Limits: a value read before the lock is not protected. Locking two rows in different orders can deadlock.
//! A wait longer than the lock timeout fails.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const PREMISES: &str = "every writer locks before it reads, and uses the value from the locking read";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "row-lock",
    title: "Pessimistic locking (row lock)",
    idea: "Lock the row when reading it. Other transactions that lock or write it wait until this one ends.",
    costs: "All buyers wait for the slowest holder, including its think time.",
    fails: "When the value was read before the lock was taken, or a writer skips the lock. SQLite ends a \
            wait at the busy timeout; PostgreSQL waits forever unless lock_timeout is set.",
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-oversell", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds(
            "every-request-answered",
            EVERY_STORE,
            "the database responds, and every holder releases its lock",
        ),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::ToWrite).await?;
    // No other transaction can write the row until this one ends.
    let seen = ctx.read_for_update(&buy.row).await?;
    if seen.amount < buy.quantity {
        ctx.rollback().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}
