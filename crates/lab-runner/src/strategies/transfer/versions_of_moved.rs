//! Optimistic locking on changed rows only: the rule also reads a row that is not checked.
//!
//! Idea: read all accounts, then write the two that change only if their versions are unchanged. Otherwise
//! retry.
//! Guarantee: no lost update, and no single account is overdrawn.
//! Limits: the version of the payer's other account is not checked. Two transfers from a customer's two
//! accounts write different rows, so neither gets a conflict (write skew). The reads are outside the
//! transaction, so this happens on every engine.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{Accounts, ActorContext, Halt, Isolation, Transfer, in_key_order};

const PREMISES: &str = "every writer checks and increments the version of each row that it changes";

/// Both tellers read before either writes.
const BOTH_READ_FIRST: &[&str] = &[
    "teller-1/read#1",
    "teller-1/read#2",
    "teller-1/read#3",
    "teller-2/read#1",
    "teller-2/read#2",
    "teller-2/read#3",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "versions-of-moved",
    title: "Optimistic locking on changed rows only",
    idea: "Write the source and destination only if their versions are unchanged. The payer's other account \
           is read without a version check.",
    costs: "Each conflict wastes an attempt.",
    fails: "The rule reads a row whose version is not checked. Two transfers from a customer's two accounts \
            each pass the check, but together overdraw (write skew).",
    retries: true,
    mistake: true,
    guarantees: &[
        GuaranteeDecl::breaks(
            "joint-limit-kept",
            EVERY_STORE,
            "one transfer from each of a customer's two accounts, with funds for only one",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::holds("money-conserved", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-account-below-zero", EVERY_STORE, PREMISES),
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
    for change in order.changes(in_key_order(order.moved())) {
        if !ctx.change_if_version(&change, seen).await? {
            ctx.rollback().await?;
            return Ok(false);
        }
    }
    ctx.commit().await?;
    Ok(true)
}
