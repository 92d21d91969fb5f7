//! Lock all rows read, in key order.
//!
//! Idea: in one transaction, lock every row that the rule reads or the transfer changes, always in key order.
//! Guarantee: the reads stay valid until the commit, so every rule holds. A single lock order prevents
//! deadlocks.
//! Limits: every writer must lock, and in the same order. Rows that do not exist yet cannot be locked, so a
//! rule over all of a customer's accounts must also block new accounts.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Isolation, Transfer, in_key_order};

const PREMISES: &str = "every writer locks all rows that its rule reads, in key order, before it reads them";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "locks-on-all-read",
    title: "Lock all rows read, in key order",
    idea: "Lock every row that the rule reads or the transfer changes, in key order.",
    costs: "Tellers wait for each other, even on rows that do not change.",
    fails: "When a writer does not lock every row that its rule reads. Rows that do not exist yet cannot be \
            locked.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::holds("money-conserved", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-account-below-zero", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("joint-limit-kept", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds(
            "every-request-answered",
            EVERY_STORE,
            "the database responds; giving up counts as a response",
        ),
    ],
    ..About::PLAIN
};

/// Executes one transfer.
pub async fn carry_out(ctx: &mut ActorContext, order: &Transfer) -> Result<Outcome, Halt> {
    loop {
        match attempt(ctx, order).await {
            // The transaction was aborted, so its reads are invalid too. Retry all of it.
            Err(Halt::Refused(_)) => ctx.rollback().await?,
            ended => return ended,
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(ctx: &mut ActorContext, order: &Transfer) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::ToWrite).await?;
    // All tellers lock in the same order, so they cannot deadlock.
    let seen = ctx.lock_all(&in_key_order(order.all_read())).await?;
    if !order.is_covered(&seen) {
        ctx.commit().await?;
        return Ok(Outcome::Refused(Reason::NotCovered));
    }
    ctx.think().await?;
    for change in order.changes(order.moved()) {
        ctx.change(&change, &seen).await?;
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}
