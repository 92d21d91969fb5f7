//! Serializable: transactions behave as if they ran one at a time.
//!
//! Idea: PostgreSQL tracks read/write dependencies and aborts a transaction with 40001, at a statement or at
//! the commit. SQLite's ordinary transaction is already serializable: its write fails if another transaction
//! has committed since its first read.
//! Guarantee: a rule that each transaction preserves alone also holds concurrently, whichever rows it reads,
//! if aborts are retried.
//! Limits: one writer at a lower level can break the rule without an error. Aborts grow with contention, and
//! some are false positives.

use model::journal::event::{Outcome, Reason};

use super::{About, EVERY_STORE, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Transfer, in_key_order};

const REFUSED: &str = "every writer reads and writes in one serializable transaction; if PostgreSQL cannot \
    guarantee a serial order, it aborts one with 40001, which is retried in full";
const ORDINARY: &str = "SQLite's ordinary transaction, identical to transaction-only: a write fails while \
    another writer is active (5), or from a stale snapshot after that writer commits (517); the transaction \
    is retried";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "serializable",
    title: "Serializable",
    idea: "The engine makes transactions behave as if they ran one at a time, or aborts one. On SQLite, \
           every transaction works this way.",
    costs: "Under contention, whole transactions are aborted and retried.",
    fails: "When a writer reads or writes outside a serializable transaction. A teller with no attempts \
            left gives up.",
    retries: true,
    guarantees: &[
        GuaranteeDecl::refused("money-conserved", POSTGRES, REFUSED),
        GuaranteeDecl::refused("no-account-below-zero", POSTGRES, REFUSED),
        GuaranteeDecl::refused("joint-limit-kept", POSTGRES, REFUSED),
        GuaranteeDecl::refused("money-conserved", SQLITE, ORDINARY),
        GuaranteeDecl::refused("no-account-below-zero", SQLITE, ORDINARY),
        GuaranteeDecl::refused("joint-limit-kept", SQLITE, ORDINARY),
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
    ctx.begin(Isolation::Serializable).await?;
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
