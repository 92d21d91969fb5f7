//! Distributed lock with the token on writes only: the row learns of a new holder too late.
//!
//! Idea: each write carries its lease's fencing token, and the row rejects a token lower than that of an
//! earlier write.
//! Guarantee: once a newer holder has written, an older holder cannot.
//! Limits: until the newer holder writes, the row accepts the old token. A late write between the newer
//! holder's read and its write is lost.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, TAKES_NO_PART, WRITES_PAST_THE_LEASE};
use crate::context::{ActorContext, Halt, Purchase, Written};

/// Both holders pause before their writes, and the first resumes first.
const BOTH_STAND_STILL: &[&str] = &["pause buyer-1/write#1", "pause buyer-2/write#1"];
const READ_NOT_WRITTEN: &str = "an old holder resumes after the next holder has read and before it writes";

/// The strategy's description and guarantees.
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
    guarantees: &[
        GuaranteeDecl::breaks("no-lost-update", EVERY_STORE, READ_NOT_WRITTEN, BOTH_STAND_STILL),
        GuaranteeDecl::breaks("no-oversell", EVERY_STORE, READ_NOT_WRITTEN, BOTH_STAND_STILL),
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
    loop {
        let Some(lease) = ctx.acquire(&buy.row).await? else {
            return Ok(Outcome::Refused(Reason::GaveUp));
        };
        let seen = ctx.read(&buy.row).await?;
        if seen.amount < buy.quantity {
            ctx.release(&lease).await?;
            return Ok(Outcome::Refused(Reason::SoldOut));
        }
        ctx.think().await?;
        // The row sees the token only now, which is too late to protect the earlier read.
        let written = ctx.write_if_fence_passes(buy, seen.amount - buy.quantity, &lease).await?;
        ctx.release(&lease).await?;
        if written != Written::Fenced {
            return Ok(Outcome::Done);
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}
