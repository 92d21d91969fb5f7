//! Read uncommitted: the weakest level in the SQL standard.
//!
//! Idea: the standard allows dirty reads at this level. PostgreSQL accepts the name but runs READ COMMITTED
//! (<https://www.postgresql.org/docs/15/transaction-iso.html>). SQLite allows dirty reads on connections that
//! share a cache and ask for them (<https://sqlite.org/sharedcache.html>).
//! Guarantee: on PostgreSQL, the same as read committed. SQLite still allows only one writer at a time.
//! Limits: those of read committed. On SQLite, a transaction can also read data that is later rolled back.

use model::spec::catalog::GuaranteeValue::{Breaks, Holds};

use super::{
    About, G_SINGLE, G0, G1A, G1B, G1C, G2, G2_ITEM, HAPPENS, OTV, OTV_DIRTY, P4, PMP, POSTGRES, SNAPSHOT,
    SQLITE, WAITS, cell,
};
use crate::context::{ActorContext, Halt, Isolation};

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "read-uncommitted",
    title: "Read uncommitted",
    idea: "PostgreSQL treats this level as READ COMMITTED. SQLite shows uncommitted data to connections \
           that share a cache.",
    costs: "On PostgreSQL, the same as READ COMMITTED. On SQLite, reads are unreliable, and a lock in the \
            shared cache causes an immediate error (262); the lab waits for the lock and retries.",
    fails: "In the same ways as READ COMMITTED. SQLite also allows dirty reads of data that may be rolled \
            back.",
    shares_cache: true,
    guarantees: &[
        cell(POSTGRES, "no-dirty-write", Holds, WAITS, G0),
        cell(POSTGRES, "no-aborted-read", Holds, SNAPSHOT, G1A),
        cell(POSTGRES, "no-intermediate-read", Holds, SNAPSHOT, G1B),
        cell(POSTGRES, "no-circular-flow", Holds, SNAPSHOT, G1C),
        cell(POSTGRES, "no-vanishing-transaction", Holds, WAITS, OTV),
        cell(POSTGRES, "no-predicate-phantom", Breaks, HAPPENS, PMP),
        cell(POSTGRES, "no-lost-write", Breaks, HAPPENS, P4),
        cell(POSTGRES, "no-read-skew", Breaks, HAPPENS, G_SINGLE),
        cell(POSTGRES, "no-write-skew", Breaks, HAPPENS, G2_ITEM),
        cell(POSTGRES, "no-anti-dependency-cycle", Breaks, HAPPENS, G2),
        cell(SQLITE, "no-dirty-write", Holds, WAITS, G0),
        cell(SQLITE, "no-aborted-read", Breaks, HAPPENS, G1A),
        cell(SQLITE, "no-intermediate-read", Breaks, HAPPENS, G1B),
        cell(SQLITE, "no-circular-flow", Holds, WAITS, G1C),
        cell(SQLITE, "no-vanishing-transaction", Breaks, HAPPENS, OTV_DIRTY),
        cell(SQLITE, "no-predicate-phantom", Breaks, HAPPENS, PMP),
        cell(SQLITE, "no-lost-write", Breaks, HAPPENS, P4),
        cell(SQLITE, "no-read-skew", Breaks, HAPPENS, G_SINGLE),
        cell(SQLITE, "no-write-skew", Breaks, HAPPENS, G2_ITEM),
        cell(SQLITE, "no-anti-dependency-cycle", Breaks, HAPPENS, G2),
    ],
    ..About::PLAIN
};

/// Begins a transaction.
pub async fn open(ctx: &mut ActorContext) -> Result<(), Halt> {
    ctx.begin(Isolation::ReadUncommitted).await
}
