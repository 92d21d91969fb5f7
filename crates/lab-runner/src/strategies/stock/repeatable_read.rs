//! Repeatable read: one snapshot for the whole transaction.
//!
//! Idea: PostgreSQL's REPEATABLE READ is snapshot isolation. The first transaction to update a row wins. The
//! second waits, and is aborted when the first commits.
//! Guarantee: writing a row that changed after the snapshot fails with 40001. No update is lost if the whole
//! transaction is retried.
//! Limits: only write conflicts are detected, so write skew is possible. InnoDB loses the update at this
//! level, unless MariaDB's `innodb_snapshot_isolation` is on.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Purchase};

const REFUSED: &str = "every writer uses this level or a higher one; the later writer of a row is aborted \
    with 40001 and retries the whole transaction";
const NOT_HERE: &str = "SQLite has no such level: every transaction on its own connection is serializable. \
    See serializable.";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "repeatable-read",
    title: "Repeatable read",
    idea: "The transaction reads one snapshot. PostgreSQL aborts it if it writes a row that has changed \
           since.",
    costs: "Under contention, whole transactions are aborted and retried.",
    fails: "Write skew, when a rule reads rows that it does not write; or when a writer uses a lower level. \
            InnoDB loses the update at this level, in MySQL and in MariaDB with innodb_snapshot_isolation \
            off: see /sql?example=lost-update-repeatable-read-mysql",
    retries: true,
    guarantees: &[
        GuaranteeDecl::refused("no-lost-update", POSTGRES, REFUSED),
        GuaranteeDecl::refused("no-oversell", POSTGRES, REFUSED),
        GuaranteeDecl::holds("no-wrong-refusal", POSTGRES, "stock only decreases"),
        GuaranteeDecl::holds(
            "every-request-answered",
            POSTGRES,
            "the database responds; giving up counts as a response",
        ),
        GuaranteeDecl::not_on("no-lost-update", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-oversell", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-wrong-refusal", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("every-request-answered", SQLITE, NOT_HERE),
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
    ctx.begin(Isolation::RepeatableRead).await?;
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
