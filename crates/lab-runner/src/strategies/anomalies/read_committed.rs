//! Read committed: PostgreSQL's default level.
//!
//! Idea: each statement sees the data committed before it began. A writer waits for the row's current writer,
//! then continues from the committed row.
//! Guarantee: no dirty reads and no dirty writes.
//! Limits: two statements in one transaction can see different data. Phantoms, lost updates, read skew and
//! write skew all happen without an error.

use model::spec::catalog::GuaranteeValue::{Breaks, Holds};

use super::{
    About, G_SINGLE, G0, G1A, G1B, G1C, G2, G2_ITEM, HAPPENS, OTV, P4, PMP, POSTGRES, SNAPSHOT, WAITS, cell,
    no_such_level,
};
use crate::context::{ActorContext, Halt, Isolation};

const NOT_HERE: &str = "no such level: in WAL mode, every transaction on its own connection reads one \
    snapshot and is serializable";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "read-committed",
    title: "Read committed",
    idea: "Each statement sees the data committed before it began. A write that waited for a row continues \
           from the row's newest version.",
    costs: "Writers of the same row wait for each other.",
    fails: "Data that was read can change before the next statement.",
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
    ctx.begin(Isolation::Standard).await
}
