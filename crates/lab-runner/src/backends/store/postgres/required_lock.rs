//! Predicts which lock a statement needs on PostgreSQL.

use model::journal::event::{Lock, RowRef};
use smol_str::format_smolstr;

use crate::backends::store::table::OnExisting;
use crate::backends::store::{LockNeed, Locking, Put, SlotOp, Statement};

pub(super) fn of(statement: &Statement) -> Option<LockNeed> {
    match statement {
        Statement::Insert { row, .. }
        | Statement::Put(Put { row, when_there: OnExisting::Leave | OnExisting::Refuse, .. }) => {
            Some(LockNeed { inserts: true, ..of_row(row) })
        }
        Statement::Write { row, .. }
        | Statement::Take { row, .. }
        | Statement::RaiseFence { row, .. }
        | Statement::Put(Put { row, .. })
        | Statement::Remove { row } => Some(of_row(row)),
        Statement::Read { row, locking } => of_read(row, *locking),
        // The unit is not known in advance, so all waiters for a product count as one queue.
        Statement::Find { product, locking: Locking::Wait, .. } => {
            Some(LockNeed::awaited(Lock::Unit { of: product.clone() }))
        }
        Statement::Slot(SlotOp::Make) => Some(LockNeed::awaited(Lock::OpenTransactions)),
        Statement::TakeLock { name } => Some(LockNeed::awaited(Lock::Advisory { name: name.clone() })),
        Statement::Custom(custom) => custom.locks.as_ref().map(of_row),
        _ => None,
    }
}

fn of_read(row: &RowRef, locking: Locking) -> Option<LockNeed> {
    match locking {
        Locking::None => None,
        Locking::Wait => Some(of_row(row)),
        Locking::Within(ms) => Some(LockNeed { timeout_us: Some(ms * 1_000), ..of_row(row) }),
        Locking::NoWait | Locking::SkipLocked => Some(LockNeed { waits: false, ..of_row(row) }),
        Locking::ByName => Some(LockNeed::awaited(Lock::Advisory { name: format_smolstr!("{row}") })),
    }
}

fn of_row(row: &RowRef) -> LockNeed {
    LockNeed::awaited(Lock::Row { row: row.clone() })
}
