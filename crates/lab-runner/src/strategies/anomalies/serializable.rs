//! Serializable: transactions behave as if they ran one at a time.
//!
//! Idea: PostgreSQL tracks read/write dependencies between snapshots (serializable snapshot isolation) and
//! aborts a transaction that could complete a cycle. SQLite's ordinary transaction reads one snapshot, allows
//! one writer, and never writes from a stale snapshot.
//! Guarantee: none of the ten anomalies.
//! Limits: every transaction must use this level and retry when aborted. Some aborts are false positives.

use model::spec::catalog::GuaranteeValue::{Holds, Refused};

use super::{
    About, ERROR, G_SINGLE, G0, G1A, G1B, G1C, G2, G2_ITEM, OTV, P4, PMP, POSTGRES, SNAPSHOT, SQLITE, WAITS,
    cell,
};
use crate::context::{ActorContext, Halt, Isolation};

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "serializable",
    title: "Serializable",
    idea: "The engine aborts a transaction if it cannot guarantee a serial order. SQLite's ordinary \
           transactions already work this way.",
    costs: "Aborted transactions must be retried, and some aborts are false positives.",
    fails: "When one transaction uses a lower level. The application must also retry aborted transactions.",
    guarantees: &[
        cell(POSTGRES, "no-dirty-write", Refused, ERROR, G0),
        cell(POSTGRES, "no-aborted-read", Holds, SNAPSHOT, G1A),
        cell(POSTGRES, "no-intermediate-read", Holds, SNAPSHOT, G1B),
        cell(POSTGRES, "no-circular-flow", Refused, ERROR, G1C),
        cell(POSTGRES, "no-vanishing-transaction", Refused, ERROR, OTV),
        cell(POSTGRES, "no-predicate-phantom", Holds, SNAPSHOT, PMP),
        cell(POSTGRES, "no-lost-write", Refused, ERROR, P4),
        cell(POSTGRES, "no-read-skew", Holds, SNAPSHOT, G_SINGLE),
        cell(POSTGRES, "no-write-skew", Refused, ERROR, G2_ITEM),
        cell(POSTGRES, "no-anti-dependency-cycle", Refused, ERROR, G2),
        cell(SQLITE, "no-dirty-write", Holds, WAITS, G0),
        cell(SQLITE, "no-aborted-read", Holds, SNAPSHOT, G1A),
        cell(SQLITE, "no-intermediate-read", Holds, SNAPSHOT, G1B),
        cell(SQLITE, "no-circular-flow", Holds, WAITS, G1C),
        cell(SQLITE, "no-vanishing-transaction", Holds, WAITS, OTV),
        cell(SQLITE, "no-predicate-phantom", Holds, SNAPSHOT, PMP),
        cell(SQLITE, "no-lost-write", Refused, ERROR, P4),
        cell(SQLITE, "no-read-skew", Holds, SNAPSHOT, G_SINGLE),
        cell(SQLITE, "no-write-skew", Refused, ERROR, G2_ITEM),
        cell(SQLITE, "no-anti-dependency-cycle", Refused, ERROR, G2),
    ],
    ..About::PLAIN
};

/// Begins a transaction.
pub async fn open(ctx: &mut ActorContext) -> Result<(), Halt> {
    ctx.begin(Isolation::Serializable).await
}
