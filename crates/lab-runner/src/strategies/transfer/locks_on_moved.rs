//! Lock changed rows only: the rule also reads a row that is not locked.
//!
//! Idea: lock the two accounts that change, in key order. Read the payer's other account without a lock.
//! Guarantee: no deadlock, and the two locked balances cannot change before the commit.
//! Limits: the other account can change after it is read. Two transfers from a customer's two accounts lock
//! different rows, and each counts on money that the other takes (write skew). SQLite's database-wide write
//! lock happens to prevent this.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Transfer, in_key_order};

const PREMISES: &str = "every writer locks the rows that it changes before it reads them";

/// Each teller locks its own rows and reads the other account before either writes.
const BOTH_LOOK_FIRST: &[&str] = &[
    "teller-1/begin#1",
    "teller-2/begin#1",
    "teller-1/read#1",
    "teller-1/read#2",
    "teller-1/read#3",
    "teller-2/read#1",
    "teller-2/read#2",
    "teller-2/read#3",
];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "locks-on-moved",
    title: "Lock changed rows only",
    idea: "Lock the two accounts that change, in key order. Read the payer's other account without a lock.",
    costs: "Tellers wait for each other's row locks.",
    fails: "The rule reads an unlocked row. Two transfers from a customer's two accounts each pass the \
            check, but together overdraw (write skew).",
    retries: true,
    mistake: true,
    guarantees: &[
        GuaranteeDecl::holds("money-conserved", EVERY_STORE, PREMISES),
        GuaranteeDecl::holds("no-account-below-zero", EVERY_STORE, PREMISES),
        GuaranteeDecl::breaks(
            "joint-limit-kept",
            POSTGRES,
            "one transfer from each of a customer's two accounts, with funds for only one",
            BOTH_LOOK_FIRST,
        ),
        GuaranteeDecl::holds(
            "joint-limit-kept",
            SQLITE,
            "begin immediate takes the database-wide write lock: rows read without a lock cannot change \
             either",
        ),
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
    let mut seen = ctx.lock_all(&in_key_order(order.moved())).await?;
    if let Some(partner) = order.partner.iter().find(|partner| **partner != order.to) {
        // This row is not locked, so it can change after the read.
        seen.add(ctx.read_all(std::slice::from_ref(partner)).await?);
    }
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
