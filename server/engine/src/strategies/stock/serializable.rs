//! Serializable: as if the transactions had run one after the other.
//!
//! Idea: ask the engine for the strongest isolation and let it refuse what it cannot vouch for. PostgreSQL watches what
//! each transaction read and wrote and refuses one with 40001, now and then one too many; SQLite's ordinary transaction
//! is serializable already, and refuses a write once anybody has committed since its first read.
//! What it promises: whatever holds for one transaction alone holds for all, if refused ones are tried again.
//! How it still fails: it covers only those who take part. A writer at a lower level, or outside a transaction,
//! overwrites what was read here, and nobody is refused. Refusals grow with contention.

use lab::event::{Outcome, Reason};

use super::{About, Cell, EVERY_STORE, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Purchase};

const REFUSED: &str = "every writer reads and writes in one serializable transaction; if PostgreSQL cannot \
    guarantee a serial order, it aborts one with 40001, which is retried in full";
const ORDINARY: &str = "SQLite's ordinary transaction, identical to transaction-only: in WAL mode, a write \
    fails while another writer is active (5), or from a stale snapshot after that writer commits (517); the \
    transaction is retried";

/// What it says of itself.
pub const ABOUT: About = About {
    name: "serializable",
    title: "Serializable",
    idea: "The engine makes transactions behave as if they ran one at a time, or aborts one. On SQLite, \
           every transaction works this way.",
    costs: "Under contention, whole transactions are aborted and retried.",
    fails: "When a writer reads or writes outside a serializable transaction. A buyer with no attempts left \
            gives up.",
    retries: true,
    promises: &[
        Cell::refused("no-lost-update", POSTGRES, REFUSED),
        Cell::refused("no-lost-update", SQLITE, ORDINARY),
        Cell::refused("no-oversell", POSTGRES, REFUSED),
        Cell::refused("no-oversell", SQLITE, ORDINARY),
        Cell::holds("no-wrong-refusal", EVERY_STORE, "stock only decreases"),
        Cell::holds("every-request-answered", EVERY_STORE, "the database responds; giving up counts as a response"),
    ],
    ..About::PLAIN
};

/// Buys.
pub async fn buy(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    loop {
        match attempt(bench, buy).await {
            // Refused: nothing of this transaction counts, its reads neither. The whole of it begins again.
            Err(Halt::Refused(_)) => bench.rollback().await?,
            ended => return ended,
        }
        if !bench.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(bench: &mut Bench, buy: &Purchase) -> Result<Outcome, Halt> {
    bench.begin(Isolation::Serializable).await?;
    let seen = bench.read(&buy.row).await?;
    if seen.amount < buy.quantity {
        bench.commit().await?;
        return Ok(Outcome::Refused(Reason::SoldOut));
    }
    bench.think().await?;
    bench.write(buy, seen.amount - buy.quantity).await?;
    bench.commit().await?;
    Ok(Outcome::Done)
}
