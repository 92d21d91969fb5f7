//! Transaction only: a transaction at the default isolation level, with no lock or check.
//!
//! Idea: put the unprotected reads and writes between `begin` and `commit`.
//! Guarantee: a crash leaves no partial transfer. SQLite also rejects any write from a stale snapshot, which
//! prevents write skew.
//! Limits: at PostgreSQL's READ COMMITTED, rows can change after they are read. Updates are lost and rules
//! over several rows break, without an error.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Transfer, in_key_order};

const REFUSED: &str = "in WAL mode, a write fails while another writer is active (5), or from a stale \
    snapshot after that writer commits (517); the transaction is retried";

/// Two transfers from one account both read before either writes.
const BOTH_READ_FIRST: &[&str] = &[
    "orders=2",
    "teller-1/begin#1",
    "teller-2/begin#1",
    "teller-1/read#1",
    "teller-1/read#2",
    "teller-2/read#1",
    "teller-2/read#2",
];
/// Transfers from a customer's two accounts both read before either writes.
const BOTH_READ_THE_PAIR: &[&str] = &[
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
    name: "transaction-only",
    title: "Transaction only",
    idea: "Wrap the unprotected reads and writes in a transaction, at the engine's default isolation level.",
    costs: "Locks are held until the commit. On SQLite, whole transactions are retried.",
    fails: "At READ COMMITTED, rows can change after they are read. Updates are lost, and rules over \
            several rows break.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::breaks(
            "money-conserved",
            POSTGRES,
            "READ COMMITTED, two concurrent transfers that change one account",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::breaks(
            "no-account-below-zero",
            POSTGRES,
            "READ COMMITTED, two transfers from one account, with funds for only one",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::breaks(
            "joint-limit-kept",
            POSTGRES,
            "READ COMMITTED, one transfer from each of a customer's two accounts, with funds for only one",
            BOTH_READ_THE_PAIR,
        ),
        GuaranteeDecl::refused("money-conserved", SQLITE, REFUSED),
        GuaranteeDecl::refused("no-account-below-zero", SQLITE, REFUSED),
        GuaranteeDecl::refused("joint-limit-kept", SQLITE, REFUSED),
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
    ctx.begin(Isolation::Standard).await?;
    let seen = ctx.read_all(&order.all_read()).await?;
    if !order.is_covered(&seen) {
        ctx.commit().await?;
        return Ok(Outcome::Refused(Reason::NotCovered));
    }
    ctx.think().await?;
    for change in order.changes(in_key_order(order.moved())) {
        ctx.change(&change, &seen).await?;
    }
    ctx.commit().await?;
    Ok(Outcome::Done)
}
