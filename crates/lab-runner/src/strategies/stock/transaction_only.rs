//! Transaction only: a transaction at the default isolation level, with no lock or check.
//!
//! Idea: put the unprotected read and write between `begin` and `commit`.
//! Guarantee: SQLite rejects a write from a stale snapshot, so the buyer retries and no update is lost.
//! PostgreSQL's default, READ COMMITTED, gives no such guarantee.
//! Limits: at READ COMMITTED, the second writer waits for the first to commit, then overwrites it with a
//! value computed earlier. A transaction makes writes atomic, but does not keep a read valid.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

/// Both buyers read. The second waits, then writes its stale value once the first commits.
const BOTH_READ_FIRST: &[&str] = &[
    "buyer-1/begin#1",
    "buyer-2/begin#1",
    "buyer-1/read#1",
    "buyer-2/read#1",
    "buyer-1/write#1",
    "buyer-2/write#1",
    "buyer-1/commit#1",
    "buyer-2/commit#1",
];

const REFUSED: &str = "in WAL mode, a write fails while another writer is active (5), or from a stale \
    snapshot after that writer commits (517); the transaction is retried";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "transaction-only",
    title: "Transaction only",
    idea: "Wrap the unprotected read and write in a transaction, at the engine's default isolation level.",
    costs: "Locks are held until the commit. On SQLite, whole transactions are retried.",
    fails: "At READ COMMITTED, a row can change after it is read, so updates are lost without an error.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::breaks(
            "no-lost-update",
            POSTGRES,
            "READ COMMITTED, two buyers of one product",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::refused("no-lost-update", SQLITE, REFUSED),
        GuaranteeDecl::breaks(
            "no-oversell",
            POSTGRES,
            "READ COMMITTED, two buyers of the last unit",
            BOTH_READ_FIRST,
        ),
        GuaranteeDecl::refused("no-oversell", SQLITE, REFUSED),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, "a stale read is never too low"),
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
        match attempt(ctx, buy).await {
            // The transaction was aborted, so its reads are invalid too. Retry all of it.
            Err(Halt::Refused(_)) => ctx.rollback().await?,
            ended => return ended,
        }
        if !ctx.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(ctx: &mut ActorContext, buy: &Purchase) -> Result<Outcome, Halt> {
    ctx.begin(Isolation::Standard).await?;
    let seen = ctx.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        ctx.commit().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    ctx.think().await?;
    ctx.write(buy, seen.amount - buy.quantity).await?;
    ctx.commit().await?;
    Ok(Outcome::Done)
}
