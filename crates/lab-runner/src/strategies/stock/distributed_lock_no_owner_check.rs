//! Distributed lock without an owner check: a release frees the lock, whichever buyer holds it.
//!
//! Idea: acquire a lease, read, write, and release the lock by its name, like a plain DEL in Redis. The lease
//! table models that. With ZooKeeper and Raft, our client can release only its own lock.
//! Guarantee: buyers take turns only while every holder also releases within its lease.
//! Limits: a holder whose lease has expired releases the next holder's lock, and a third buyer gets in. The
//! owner check of `distributed-lock` prevents that. It does not stop the late holder's own write, which needs
//! a fencing token.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, RELEASES_LATE, TAKES_NO_PART, WRITES_PAST_THE_LEASE};
use crate::context::{ActorContext, Halt, Purchase};

const FREES_SUCCESSOR: &str =
    "a holder is paused past its lease, and then releases the next holder's lease in the lease table";
/// The first holder pauses between its read and its write.
const WRITES_LATE: &[&str] = &["pause buyer-1/write#1"];
const PAST_LEASE: &str = "a holder is paused or disconnected past its lease, and then writes";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "distributed-lock-no-owner-check",
    title: "Distributed lock, no owner check",
    idea: "Acquire a lease on the product, and release it by name without checking who holds it now.",
    costs: "The costs of the lease. Leaving out the check saves no round trip.",
    fails: "A holder whose lease has expired releases the next holder's lease, so a third buyer gets in \
            (lease table only). It can also write late, with or without an owner check.",
    leases: true,
    mistake: true,
    guarantees: &[
        GuaranteeDecl::breaks("no-lost-update", EVERY_STORE, FREES_SUCCESSOR, RELEASES_LATE),
        GuaranteeDecl::breaks("no-oversell", EVERY_STORE, FREES_SUCCESSOR, RELEASES_LATE),
        GuaranteeDecl::breaks("no-lost-update", EVERY_STORE, PAST_LEASE, WRITES_LATE),
        GuaranteeDecl::breaks("no-oversell", EVERY_STORE, PAST_LEASE, WRITES_LATE),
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
        ctx.release_without_owner_check(&lease).await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    // If the lease has expired by now, this ends the lease of the next holder.
    ctx.release_without_owner_check(&lease).await?;
    Ok(Outcome::Done)
}
