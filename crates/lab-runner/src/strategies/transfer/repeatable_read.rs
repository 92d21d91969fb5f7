//! Repeatable read: one snapshot for the whole transaction.
//!
//! Idea: PostgreSQL's REPEATABLE READ is snapshot isolation. All reads see the data as of the first
//! statement, and writing a row that has changed since fails with 40001.
//! Guarantee: no lost update, and no single account is overdrawn, if the whole transaction is retried.
//! Limits: only write conflicts are detected. Two transfers that read both accounts and each write one both
//! commit (write skew). InnoDB also loses updates at this level, unless MariaDB's `innodb_snapshot_isolation`
//! is on.

use model::journal::event::{Outcome, Reason};

use super::{About, GuaranteeDecl, POSTGRES, SQLITE};
use crate::context::{ActorContext, Halt, Isolation, Transfer, in_key_order};

const REFUSED: &str = "every writer uses this level or a higher one; the later writer of a row is aborted \
    with 40001 and retries the whole transaction";
const NOT_HERE: &str = "SQLite has no such level: every transaction on its own connection is serializable, \
    so write skew cannot occur between two of them. See serializable.";

/// Both tellers read before either writes, and they write different rows.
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
    name: "repeatable-read",
    title: "Repeatable read",
    idea: "The transaction reads one snapshot. PostgreSQL aborts it if it writes a row that has changed \
           since.",
    costs: "Under contention, whole transactions are aborted and retried.",
    fails: "Write skew, when a rule reads rows that it does not write. InnoDB also loses updates at this \
            level, in MySQL and in MariaDB with innodb_snapshot_isolation off: see \
            /sql?example=lost-update-repeatable-read-mysql",
    retries: true,
    guarantees: &[
        GuaranteeDecl::breaks(
            "joint-limit-kept",
            POSTGRES,
            "one transfer from each of a customer's two accounts, with funds for only one",
            BOTH_READ_THE_PAIR,
        ),
        GuaranteeDecl::refused("money-conserved", POSTGRES, REFUSED),
        GuaranteeDecl::refused("no-account-below-zero", POSTGRES, REFUSED),
        GuaranteeDecl::holds(
            "every-request-answered",
            POSTGRES,
            "the database responds; giving up counts as a response",
        ),
        GuaranteeDecl::not_on("money-conserved", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("no-account-below-zero", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("joint-limit-kept", SQLITE, NOT_HERE),
        GuaranteeDecl::not_on("every-request-answered", SQLITE, NOT_HERE),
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
    ctx.begin(Isolation::RepeatableRead).await?;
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
