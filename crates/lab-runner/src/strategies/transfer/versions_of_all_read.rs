//! Optimistic locking on all rows read: rows that are only read also get a new version.
//!
//! Idea: also write the payer's other account, with the same balance and the next version. Any transfer that
//! relied on that account then gets a conflict.
//! Guarantee: a transfer commits only if all its reads are still valid, so every rule holds.
//! Limits: the reads share no snapshot and declining checks no version, so a transfer can be declined
//! although it was always covered. Rows that are only read become contended. Rows that do not exist yet have
//! no version.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{Accounts, ActorContext, Halt, Isolation, Transfer, in_key_order};

const PREMISES: &str = "every writer checks and increments the version of each row that its rule reads";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "versions-of-all-read",
    title: "Optimistic locking on all rows read",
    idea: "Check and increment the version of every row that the rule reads, including rows that do not \
           change.",
    costs: "Each conflict wastes an attempt, and rows that are only read also conflict.",
    fails: "The reads share no snapshot, and declining checks no version, so a transfer can be declined \
            although it was always covered. Rows that do not exist yet have no version.",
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
        let seen = ctx.read_all(&order.all_read()).await?;
        if !order.is_covered(&seen) {
            return Ok(Outcome::Refused(Reason::NotCovered));
        }
        ctx.think().await?;
        if write_all(ctx, order, &seen).await? {
            return Ok(Outcome::Done);
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

/// Writes all rows or none, and returns false if one has changed since it was read. Writing in key order
/// prevents deadlocks.
async fn write_all(ctx: &mut ActorContext, order: &Transfer, seen: &Accounts) -> Result<bool, Halt> {
    ctx.begin(Isolation::Standard).await?;
    // The payer's other account keeps its balance but gets a new version.
    for change in order.changes(in_key_order(order.all_read())) {
        if !ctx.change_if_version(&change, seen).await? {
            ctx.rollback().await?;
            return Ok(false);
        }
    }
    ctx.commit().await?;
    Ok(true)
}
