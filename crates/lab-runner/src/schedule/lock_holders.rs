//! Tracks which actor holds which lock, as far as that is known without asking the database.
//!
//! A search for any unit of a product names the product, because the unit is not known in advance. It may be one that
//! another actor awaits by name.

use std::collections::BTreeMap;

use model::journal::event::{Lock, RowRef};

/// The actor that holds each declared lock until its transaction ends.
#[derive(Debug, Default)]
pub(super) struct LockHolders(BTreeMap<Lock, usize>);

impl LockHolders {
    /// Records that an actor has taken a lock.
    pub(super) fn take(&mut self, lock: Lock, actor: usize) {
        self.0.insert(lock, actor);
    }

    /// Releases an actor's locks when its transaction ends.
    pub(crate) fn release_all(&mut self, actor: usize) {
        self.0.retain(|_, holder| *holder != actor);
    }

    /// Releases all locks of all actors.
    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns the actor that holds a lock.
    pub(super) fn of(&self, lock: &Lock) -> Option<usize> {
        self.0.get(lock).copied()
    }

    /// Whether an actor that needs `needed` would queue behind an actor that waits for `waited_for`.
    pub(super) fn conflict(&self, needed: &Lock, waited_for: &Lock) -> bool {
        needed == waited_for
            || is_part(waited_for, needed)
            || is_part(needed, waited_for) && self.of(needed).is_some()
    }
}

fn is_part(unit: &Lock, product: &Lock) -> bool {
    matches!((unit, product), (Lock::Row { row: unit }, Lock::Unit { of: product }) if is_unit_of(unit, product))
}

/// Whether a row is one of a product's units.
pub(crate) fn is_unit_of(unit: &RowRef, product: &RowRef) -> bool {
    let suffix = unit.key.strip_prefix(product.key.as_str()).unwrap_or_default();
    unit.table == product.table && suffix.starts_with('.')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(key: &str) -> Lock {
        Lock::Row { row: RowRef { table: "stock".into(), key: key.into() } }
    }

    fn unit_of(key: &str) -> Lock {
        Lock::Unit { of: RowRef { table: "stock".into(), key: key.into() } }
    }

    #[test]
    fn any_unit_conflicts_with_a_named_unit() {
        let mut holders = LockHolders::default();
        holders.take(row("sku-001.002"), 3);
        assert!(holders.conflict(&unit_of("sku-001"), &row("sku-001.001")));
        assert!(holders.conflict(&row("sku-001.002"), &unit_of("sku-001")));
        // No actor holds this unit, so taking it needs no wait.
        assert!(!holders.conflict(&row("sku-001.001"), &unit_of("sku-001")));
        assert!(!holders.conflict(&unit_of("sku-002"), &row("sku-001.001")));
    }
}
