//! Optimistic locking: write only if the row has not changed since it was read.
//!
//! Idea: every write increments the row's version. A buyer reads the stock and the version, then writes with
//! `where version = $1`. If another buyer wrote first, no row matches, and the buyer backs off and reads
//! again.
//! Guarantee: no lost update and no oversell, if every writer checks the version.
//! Limits: one writer that ignores the version breaks it. Under high contention, most attempts are wasted. A
//! buyer with no attempts left gives up without buying.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Purchase, Written};

const PREMISES: &str = "every writer checks and increments the version";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "optimistic",
    title: "Optimistic locking",
    idea: "Write only if the row still has the version that was read. Otherwise read again and retry.",
    costs: "Each conflict wastes an attempt, and conflicts grow with contention.",
    fails: "When a writer ignores the version. A buyer with no attempts left gives up without buying.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::holds("no-lost-update", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-oversell", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds(
            "every-request-answered",
            EVERY_STORE,
            "the database responds; giving up counts as a response",
        ),
    ],
    ..About::PLAIN
};

/// Makes one purchase.
pub async fn buy(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    loop {
        let seen = ctx.read(&buy.row).await?;
        if seen.amount < buy.quantity {
            return Ok(Outcome::Refused(Reason::SoldOut));
        }
        ctx.think().await?;
        let written = ctx.write_if_version(buy, seen.amount - buy.quantity, seen.version).await?;
        if let Written::Applied(_) = written {
            return Ok(Outcome::Done);
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}
