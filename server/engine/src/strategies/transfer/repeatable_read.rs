//! Repeatable read: one snapshot for the whole transaction.
//!
//! Idea: PostgreSQL's REPEATABLE READ is snapshot isolation: everything is read as it was at the first statement, and
//! whoever writes a row that changed since is refused with 40001.
//! What it promises: no update is lost and no account goes below zero by itself, if the whole transaction is tried
//! again.
//! How it still fails: only rows that both write are compared. Two transfers that read both accounts of a person and
//! write one each both commit: write skew, the anomaly that snapshot isolation allows.

use lab::event::{Outcome, Reason};

use super::{About, Cell, POSTGRES, SQLITE};
use crate::bench::{Bench, Halt, Isolation, Transfer, in_key_order};

const REFUSED: &str = "every writer uses this level or a higher one; the later writer of a row is aborted \
    with 40001 and retries the whole transaction";
const NOT_HERE: &str = "SQLite has no such level: every transaction on its own connection is serializable, \
    so write skew cannot occur between two of them. See serializable.";

/// Both read before either writes, and they write different rows.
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

/// What it says of itself.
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
    promises: &[
        Cell::breaks(
            "joint-limit-kept",
            POSTGRES,
            "one transfer from each of a customer's two accounts, with funds for only one",
            BOTH_READ_THE_PAIR,
        ),
        Cell::refused("money-conserved", POSTGRES, REFUSED),
        Cell::refused("no-account-below-zero", POSTGRES, REFUSED),
        Cell::holds("every-request-answered", POSTGRES, "the database responds; giving up counts as a response"),
        Cell::not_on("money-conserved", SQLITE, NOT_HERE),
        Cell::not_on("no-account-below-zero", SQLITE, NOT_HERE),
        Cell::not_on("joint-limit-kept", SQLITE, NOT_HERE),
        Cell::not_on("every-request-answered", SQLITE, NOT_HERE),
    ],
    ..About::PLAIN
};

/// Carries out one transfer.
pub async fn carry_out(bench: &mut Bench, order: &Transfer) -> Result<Outcome, Halt> {
    loop {
        match attempt(bench, order).await {
            // Refused: nothing of this transaction counts, its reads neither. The whole of it begins again.
            Err(Halt::Refused(_)) => bench.rollback().await?,
            ended => return ended,
        }
        if !bench.retry().await? {
            return Ok(Outcome::Refused(Reason::GaveUp));
        }
    }
}

async fn attempt(bench: &mut Bench, order: &Transfer) -> Result<Outcome, Halt> {
    bench.begin(Isolation::RepeatableRead).await?;
    let seen = bench.read_all(&order.all_read()).await?;
    if !order.is_covered(&seen) {
        bench.commit().await?;
        return Ok(Outcome::Refused(Reason::NotCovered));
    }
    bench.think().await?;
    for change in order.changes(in_key_order(order.moved())) {
        bench.change(&change, &seen).await?;
    }
    bench.commit().await?;
    Ok(Outcome::Done)
}
