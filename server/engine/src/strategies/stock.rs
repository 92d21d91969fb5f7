//! Lists the strategies for a purchase.

use super::{About, Cell, EVERY_STORE, POSTGRES, Play, SQLITE, Setting, Strategy};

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
