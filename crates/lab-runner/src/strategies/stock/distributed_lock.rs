//! Distributed lock: a lock service grants one buyer a lease on the product.
//!
//! Idea: the lock lives outside the database's transactions, in a service that all writers use. Each grant is
//! a lease that expires, so a crashed holder cannot block the others forever.
//! Guarantee: buyers take turns only while every holder finishes within its lease.
//! Limits: a paused process (garbage collection, a full disk, a suspended machine) does not notice the
//! expiry, and overwrites the next holder's write. The database also accepts writers that hold no lease.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, TAKES_NO_PART, WRITES_PAST_THE_LEASE};
use crate::context::{ActorContext, Halt, Purchase};

/// The first holder pauses between its read and its write.
const STANDSTILL: &[&str] = &["pause buyer-1/write#1"];
const PAST_LEASE: &str = "a holder is paused or disconnected past its lease, and does not notice";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "distributed-lock",
    title: "Distributed lock (lease)",
    idea: "A lock service grants one buyer a lease on the product. Only the holder reads and writes.",
    costs: "Two extra round trips per purchase. A released lease stays unused until a waiting buyer polls \
            again.",
    fails: "When a holder pauses past its lease and then writes anyway, or when a writer skips the lock.",
    leases: true,
    guarantees: &[
        GuaranteeDecl::breaks("no-lost-update", EVERY_STORE, PAST_LEASE, STANDSTILL),
        GuaranteeDecl::breaks("no-oversell", EVERY_STORE, PAST_LEASE, STANDSTILL),
        GuaranteeDecl::breaks("no-lost-update", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_LEASE),
        GuaranteeDecl::breaks("no-oversell", EVERY_STORE, TAKES_NO_PART, WRITES_PAST_THE_LEASE),
        GuaranteeDecl::holds(
            "no-wrong-refusal",
            EVERY_STORE,
            "stock only decreases, so a stale read is never too low",
        ),
        GuaranteeDecl::holds(
            "every-request-answered",
            EVERY_STORE,
            "the database and the lock service respond; giving up counts as a response",
        ),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    let Some(lease) = ctx.acquire(&buy.row).await? else {
        return Ok(Outcome::Refused(Reason::GaveUp));
    };
    let seen = ctx.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        ctx.release(&lease).await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    // The lease may have expired by now, and the database does not check it.
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.release(&lease).await?;
    Ok(Outcome::Done)
}
