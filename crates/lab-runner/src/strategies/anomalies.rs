//! Lists the isolation levels as strategies, with the interleaving that produces each anomaly.

use model::spec::catalog::GuaranteeValue;

use super::{About, GuaranteeDecl, POSTGRES, Play, SQLITE, Strategy};

registry! {
    "anomalies" in "anomalies", open:
    read_uncommitted,
    read_committed,
    repeatable_read,
    serializable,
}

/// A statement waits for the other transaction to end, then continues.
const WAITS: &str = "prevented by waiting";
/// Reads see only the data committed before their snapshot.
const SNAPSHOT: &str = "prevented by a snapshot";
/// A transaction is aborted and must be retried.
const ERROR: &str = "prevented by an error";
/// Nothing prevents the anomaly.
const HAPPENS: &str = "happens";

/// One cell of the table.
const fn cell(
    engines: &'static [&'static str],
    invariant: &'static str,
    value: GuaranteeValue,
    premises: &'static str,
    witness: &'static [&'static str],
) -> GuaranteeDecl {
    GuaranteeDecl { invariant, engines, value, premises, witness, besides: &[] }
}

/// The engine has no such level.
const fn no_such_level(invariant: &'static str, premises: &'static str) -> GuaranteeDecl {
    cell(SQLITE, invariant, GuaranteeValue::NotOnThisEngine, premises, &[])
}

const G0: &[&str] = &[
    "anomaly=1",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/write#1",
    "session-2/write#1",
    "session-1/write#2",
    "session-1/commit#1",
    "session-2/write#2",
    "session-2/commit#1",
];
const G1A: &[&str] = &[
    "anomaly=2",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/write#1",
    "session-2/read#1",
    "session-1/rollback#1",
    "session-2/read#2",
    "session-2/commit#1",
];
const G1B: &[&str] = &[
    "anomaly=3",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/write#1",
    "session-2/read#1",
    "session-1/write#2",
    "session-1/commit#1",
    "session-2/read#2",
    "session-2/commit#1",
];
const G1C: &[&str] = &[
    "anomaly=4",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/write#1",
    "session-2/write#1",
    "session-1/read#1",
    "session-2/read#1",
    "session-1/commit#1",
    "session-2/commit#1",
];
const OTV: &[&str] = &[
    "anomaly=5",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-3/begin#1",
    "session-1/write#1",
    "session-1/write#2",
    "session-2/write#1",
    "session-1/commit#1",
    "session-3/read#1",
    "session-2/write#2",
    "session-3/read#2",
    "session-2/commit#1",
    "session-3/read#3",
    "session-3/commit#1",
];
/// OTV with dirty reads: the third session reads twice before the second continues.
const OTV_DIRTY: &[&str] = &[
    "anomaly=5",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-3/begin#1",
    "session-1/write#1",
    "session-1/write#2",
    "session-2/write#1",
    "session-1/commit#1",
    "session-3/read#1",
    "session-3/read#2",
    "session-2/write#2",
    "session-2/commit#1",
    "session-3/read#3",
    "session-3/commit#1",
];
const PMP: &[&str] = &[
    "anomaly=6",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/read#1",
    "session-2/write#1",
    "session-2/commit#1",
    "session-1/read#2",
    "session-1/commit#1",
];
const P4: &[&str] = &[
    "anomaly=7",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/read#1",
    "session-2/read#1",
    "session-1/write#1",
    "session-2/write#1",
    "session-1/commit#1",
    "session-2/commit#1",
];
const G_SINGLE: &[&str] = &[
    "anomaly=8",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/read#1",
    "session-2/read#1",
    "session-2/read#2",
    "session-2/write#1",
    "session-2/write#2",
    "session-2/commit#1",
    "session-1/read#2",
    "session-1/commit#1",
];
const G2_ITEM: &[&str] = &[
    "anomaly=9",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/read#1",
    "session-1/read#2",
    "session-2/read#1",
    "session-2/read#2",
    "session-1/write#1",
    "session-2/write#1",
    "session-1/commit#1",
    "session-2/commit#1",
];
const G2: &[&str] = &[
    "anomaly=10",
    "session-1/begin#1",
    "session-2/begin#1",
    "session-1/read#1",
    "session-2/read#1",
    "session-1/write#1",
    "session-2/write#1",
    "session-1/commit#1",
    "session-2/commit#1",
];
