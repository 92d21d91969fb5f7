//! Unprotected: read the accounts, compute, and write each in a separate step.
//!
//! Idea: the code assumes one teller at a time and no crashes.
//! Guarantee: none. Each statement is correct alone, and the database reports no error.
//! Limits: two tellers compute from the same balances, and the later write overwrites the earlier one. A
//! crash between the two writes debits one account without crediting the other.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl};
use crate::context::{ActorContext, Halt, Transfer};

/// Two transfers from one account both read before either writes.
const BOTH_READ_FIRST: &[&str] =
    &["orders=2", "teller-1/read#1", "teller-1/read#2", "teller-2/read#1", "teller-2/read#2"];
/// Transfers from a customer's two accounts both read before either writes.
const BOTH_READ_THE_PAIR: &[&str] = &[
    "teller-1/read#1",
    "teller-1/read#2",
    "teller-1/read#3",
    "teller-2/read#1",
    "teller-2/read#2",
    "teller-2/read#3",
];
/// The teller crashes between the debit and the credit.
const DIES_HALF_WAY: &[&str] = &["orders=2", "tellers=1", "crash teller-1/write#2"];

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "unprotected",
    title: "Unprotected",
    idea: "Read the accounts, check the rule, and write each account back, with no transaction or lock.",
    costs: "None.",
    fails: "When two tellers read before either writes, or one crashes between its two writes. No error is \
            reported.",
    guarantees: &[
        GuaranteeDecl::breaks(
            "money-conserved",
            EVERY_STORE,
            "two concurrent transfers that change one account",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::breaks(
            "money-conserved",
            EVERY_STORE,
            "a crash between the two writes",
            DIES_HALF_WAY,
        ),
        GuaranteeDecl::breaks(
            "no-account-below-zero",
            EVERY_STORE,
            "two transfers from one account, with funds for only one",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::breaks(
            "joint-limit-kept",
            EVERY_STORE,
            "one transfer from each of a customer's two accounts, with funds for only one",
            BOTH_READ_THE_PAIR,
        ),
        GuaranteeDecl::holds(
            "every-request-answered",
            EVERY_STORE,
            "the database responds; after a crash, the outcome is unknown",
        ),
    ],
    ..About::PLAIN
};

/// Executes one transfer.
pub async fn carry_out(ctx: &mut ActorContext, order: &Transfer) -> Result<Outcome, Halt> {
    let seen = ctx.read_all(&order.all_read()).await?;
    if !order.is_covered(&seen) {
        return Ok(Outcome::Refused(Reason::NotCovered));
    }
    ctx.think().await?;
    // The reads may be stale, and between these two writes the money is in neither account.
    for change in order.changes(order.moved()) {
        ctx.change(&change, &seen).await?;
    }
    Ok(Outcome::Done)
}
