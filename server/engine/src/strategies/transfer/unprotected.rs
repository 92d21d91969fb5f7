//! Unprotected: read the accounts, compute, write them, each on its own.
//!
//! Idea: none; this is what code looks like when nobody thought of a second teller, or of dying half way.
//! What it promises: nothing. Each statement is correct alone, and the engine reports no error.
//! How it fails: two tellers compute from the same balances, and the later write replaces the earlier one unseen. And
//! whoever dies between the two writes has taken money from one account and put it nowhere.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE};
use crate::bench::{Bench, Halt, Transfer};

/// From one account: both read before either writes.
const BOTH_READ_FIRST: &[&str] =
    &["orders=2", "teller-1/read#1", "teller-1/read#2", "teller-2/read#1", "teller-2/read#2"];
/// From both accounts of one person: both read before either writes.
const BOTH_READ_THE_PAIR: &[&str] = &[
    "teller-1/read#1",
    "teller-1/read#2",
    "teller-1/read#3",
    "teller-2/read#1",
    "teller-2/read#2",
    "teller-2/read#3",
];
/// The money has left one account and not come to the other.
const DIES_HALF_WAY: &[&str] = &["orders=2", "tellers=1", "crash teller-1/write#2"];

/// What it says of itself.
pub const ABOUT: About = About {
    name: "unprotected",
    title: "Unprotected",
    idea: "Read the accounts, check the rule, and write each account back, with no transaction or lock.",
    costs: "None.",
    fails: "When two tellers read before either writes, or one crashes between its two writes. No error is \
            reported.",
    promises: &[
        Cell::breaks(
            "money-conserved",
            EVERY_STORE,
            "two concurrent transfers that change one account",
            BOTH_READ_FIRST,
        ),
        Cell::breaks("money-conserved", EVERY_STORE, "a crash between the two writes", DIES_HALF_WAY),
        Cell::breaks(
            "no-account-below-zero",
            EVERY_STORE,
            "two transfers from one account, with funds for only one",
            BOTH_READ_FIRST,
        ),
        Cell::breaks(
            "joint-limit-kept",
            EVERY_STORE,
            "one transfer from each of a customer's two accounts, with funds for only one",
            BOTH_READ_THE_PAIR,
        ),
        Cell::holds(
            "every-request-answered",
            EVERY_STORE,
            "the database responds; after a crash, the outcome is unknown",
        ),
    ],
    ..About::PLAIN
};

/// Carries out one transfer.
pub async fn carry_out(bench: &mut Bench, order: &Transfer) -> Result<Outcome, Halt> {
    let seen = bench.read_all(&order.all_read()).await?;
    if !order.is_covered(&seen) {
        return Ok(Outcome::Refused(Reason::NotCovered));
    }
    bench.think().await?;
    // What was read may be long out of date, and between these two writes the money is nowhere.
    for change in order.changes(order.moved()) {
        bench.change(&change, &seen).await?;
    }
    Ok(Outcome::Done)
}
