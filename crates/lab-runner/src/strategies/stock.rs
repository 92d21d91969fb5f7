//! Lists the strategies for a purchase.

use super::{About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, POSTGRES, Play, SQLITE, Strategy};

registry! {
    "stock" in "stock", buy:
    unprotected,
    relative_update,
    check_constraint,
    atomic_update,
    transaction_only,
    repeatable_read,
    serializable,
    row_lock,
    row_lock_nowait,
    row_lock_timeout,
    counter_skip_locked,
    advisory_lock,
    advisory_lock_with_read,
    optimistic,
    distributed_lock,
    distributed_lock_no_owner_check,
    distributed_lock_fenced_late,
    distributed_lock_fenced,
    ; buy_as_chosen:
    your_own,
    ; carry:
    single_writer,
    single_writer_fenced,
    ; buy_units:
    units_unprotected,
    units_unconfirmed,
    units_skip_locked,
}

/// The assumption that one writer uses neither leases nor partitions.
const TAKES_NO_PART: &str = "one writer bypasses the strategy: it writes without any coordination";
/// The unprotected writer reads before the first lease holder and writes after it.
const WRITES_PAST_THE_LEASE: &[&str] =
    &["outsider=1", "outsider/read#1", "buyer-1/acquire#1", "buyer-1/read#1", "buyer-1/write#1"];
/// The first holder sells in time, and pauses before its release. The second polls until that lease has
/// expired, and is between its read and its write when the release arrives. The third then asks for the
/// lease.
const RELEASES_LATE: &[&str] = &[
    "buyers=3",
    "quantity=2",
    "think_ms=0",
    "pause buyer-1/release#1",
    "buyer-1/acquire#1",
    "buyer-1/read#1",
    "buyer-1/write#1",
    "buyer-2/acquire#1",
    "buyer-2/acquire#2",
    "buyer-2/acquire#3",
    "buyer-2/acquire#4",
    "buyer-2/acquire#5",
    "buyer-2/acquire#6",
    "buyer-2/acquire#7",
    "buyer-2/read#1",
    "buyer-1/release#1",
    "buyer-3/acquire#1",
    "buyer-3/read#1",
    "buyer-2/write#1",
];
