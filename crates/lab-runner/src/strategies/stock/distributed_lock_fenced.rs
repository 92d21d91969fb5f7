//! Distributed lock with a fencing token: the holder stores its token in the row before reading.
//!
//! Idea: each lease has a token that increases with every grant. The holder stores it in every row that its
//! rule reads, and reads in the same statement. Its write says `where fence = token`.
//! Guarantee: no lost update and no oversell, however long a holder pauses, because the next holder's token
//! rejects the late write. The lease only avoids wasted work.
//! Limits: tokens are comparable only within one lock service. A writer that ignores the token is not
//! stopped.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Purchase, Written};

const PREMISES: &str = "every writer stores and checks its fencing token, and all tokens come from one lock \
    service";

/// The strategy's description and guarantees.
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
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-oversell", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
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
        // Older holders can no longer write the row. The read stays valid until a newer holder arrives.
        if let Some(seen) = ctx.raise_fence(&buy.row, &lease).await? {
            if seen.amount < buy.quantity {
                ctx.release(&lease).await?;
                return Ok(Outcome::Refused(Reason::SoldOut));
            }
            ctx.think().await?;
            let written = ctx.write_if_fence(buy, seen.amount - buy.quantity, &lease).await?;
            ctx.release(&lease).await?;
            if written != Written::Fenced {
                return Ok(Outcome::Done);
            }
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}
