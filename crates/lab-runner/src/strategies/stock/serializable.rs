//! Serializable: transactions behave as if they ran one at a time.
//!
//! Idea: PostgreSQL tracks each transaction's reads and writes, and aborts one with 40001 if it cannot
//! guarantee a serial order. SQLite's ordinary transaction is already serializable: its write fails if
//! another transaction has committed since its first read.
//! Guarantee: a rule that each transaction preserves alone also holds concurrently, if aborts are retried.
//! Limits: a writer at a lower level, or outside a transaction, can still overwrite data without an error.
//! Aborts grow with contention, and some are false positives.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const REFUSED: &str = "every writer reads and writes in one serializable transaction; if PostgreSQL cannot \
    guarantee a serial order, it aborts one with 40001, which is retried in full";
const ORDINARY: &str = "SQLite's ordinary transaction, identical to transaction-only: in WAL mode, a write \
    fails while another writer is active (5), or from a stale snapshot after that writer commits (517); the \
    transaction is retried";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "serializable",
    title: "Serializable",
    idea: "The engine makes transactions behave as if they ran one at a time, or aborts one. On SQLite, \
           every transaction works this way.",
    costs: "Under contention, whole transactions are aborted and retried.",
    fails: "When a writer reads or writes outside a serializable transaction. A buyer with no attempts left \
            gives up.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::refused("no-lost-update", POSTGRES, REFUSED),
        GuaranteeDecl::refused("no-lost-update", SQLITE, ORDINARY),
        GuaranteeDecl::refused("no-oversell", POSTGRES, REFUSED),
        GuaranteeDecl::refused("no-oversell", SQLITE, ORDINARY),
        GuaranteeDecl::holds("no-wrong-refusal", EVERY_STORE, "stock only decreases"),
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
    ctx.begin(Isolation::Serializable).await?;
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
