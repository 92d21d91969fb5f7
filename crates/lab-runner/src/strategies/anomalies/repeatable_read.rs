//! Repeatable read: snapshot isolation in PostgreSQL.
//!
//! Idea: the transaction reads one snapshot, taken at its first statement. Writing a row that has changed
//! since fails with 40001.
//! Guarantee: no phantoms, lost updates or read skew, which is more than the standard requires.
//! Limits: reads are not checked, so write skew is possible on rows (G2-item) and on predicates (G2). InnoDB
//! loses updates at this level, unless MariaDB's `innodb_snapshot_isolation` is on.

use model::spec::catalog::GuaranteeValue::{Breaks, Holds, Refused};

use super::{
    About, ERROR, G_SINGLE, G0, G1A, G1B, G1C, G2, G2_ITEM, HAPPENS, OTV, P4, PMP, POSTGRES, SNAPSHOT, cell,
    no_such_level,
};
use crate::context::{ActorContext, Halt, Isolation};

const NOT_HERE: &str = "no such level: in WAL mode, every transaction on its own connection reads one \
    snapshot and is serializable";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "repeatable-read",
    title: "Repeatable read",
    idea: "The transaction reads one snapshot. PostgreSQL aborts it if it writes a row that has changed \
           since.",
    costs: "Aborted transactions must be retried.",
    fails: "Write skew: rows that are only read are not checked. InnoDB also loses updates at this level, \
            in MySQL and in MariaDB with innodb_snapshot_isolation off: see \
            /sql?example=lost-update-repeatable-read-mysql",
    guarantees: &[
        cell(POSTGRES, "no-dirty-write", Refused, ERROR, G0),
        cell(POSTGRES, "no-aborted-read", Holds, SNAPSHOT, G1A),
        cell(POSTGRES, "no-intermediate-read", Holds, SNAPSHOT, G1B),
        cell(POSTGRES, "no-circular-flow", Holds, SNAPSHOT, G1C),
        cell(POSTGRES, "no-vanishing-transaction", Refused, ERROR, OTV),
        cell(POSTGRES, "no-predicate-phantom", Holds, SNAPSHOT, PMP),
        cell(POSTGRES, "no-lost-write", Refused, ERROR, P4),
        cell(POSTGRES, "no-read-skew", Holds, SNAPSHOT, G_SINGLE),
        cell(POSTGRES, "no-write-skew", Breaks, HAPPENS, G2_ITEM),
        cell(POSTGRES, "no-anti-dependency-cycle", Breaks, HAPPENS, G2),
        no_such_level("no-dirty-write", NOT_HERE),
        no_such_level("no-aborted-read", NOT_HERE),
        no_such_level("no-intermediate-read", NOT_HERE),
        no_such_level("no-circular-flow", NOT_HERE),
        no_such_level("no-vanishing-transaction", NOT_HERE),
        no_such_level("no-predicate-phantom", NOT_HERE),
        no_such_level("no-lost-write", NOT_HERE),
        no_such_level("no-read-skew", NOT_HERE),
        no_such_level("no-write-skew", NOT_HERE),
        no_such_level("no-anti-dependency-cycle", NOT_HERE),
    ],
    ..About::PLAIN
};

/// Begins a transaction.
pub async fn open(ctx: &mut ActorContext) -> Result<(), Halt> {
    ctx.begin(Isolation::RepeatableRead).await
}
