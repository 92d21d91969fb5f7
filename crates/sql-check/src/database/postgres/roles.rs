//! The roles that a script or a migration created. They live outside its database, so they are dropped one by one.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use super::reach::{self, Effect, Name};

/// All connections of a scratch database share one.
#[derive(Debug, Default, Clone)]
pub(super) struct Roles(Arc<Mutex<Names>>);

#[derive(Debug, Default)]
struct Names {
    /// Named by a CREATE ROLE of the script, and absent when it started.
    expected: BTreeSet<String>,
    /// Those of them whose CREATE ROLE has succeeded, and that were not dropped since. Any other may be a stranger's.
    created: BTreeSet<String>,
}

impl Roles {
    fn names(&self) -> MutexGuard<'_, Names> {
        self.0.lock()
    }

    /// Notes absent roles that a later statement may create.
    pub(super) fn expect(&self, roles: impl IntoIterator<Item = String>) {
        self.names().expected.extend(roles);
    }

    /// Notes absent roles whose CREATE ROLE is being sent, where its result cannot be seen.
    pub(super) fn claim(&self, roles: impl IntoIterator<Item = String>) {
        self.names().created.extend(roles);
    }

    pub(super) fn forget(&self, role: &str) {
        self.names().created.remove(role);
    }

    pub(super) fn created(&self) -> BTreeSet<String> {
        self.names().created.clone()
    }

    /// Takes note of a query string that has succeeded.
    pub(super) fn record(&self, sql: &str) {
        let mut names = self.names();
        if names.expected.is_empty() {
            return;
        }
        for effect in reach::of(sql).into_iter().flat_map(|reach| reach.effects) {
            match effect {
                Effect::CreatesRole(name) if names.expected.contains(&name) => names.created.insert(name),
                Effect::DropsRole(Name::Known(name)) => names.created.remove(&name),
                _ => continue,
            };
        }
    }
}

/// The roles that this SQL may create.
pub(crate) fn created_by(sql: &str) -> impl Iterator<Item = String> + use<> {
    reach::of(sql).into_iter().flat_map(|reach| reach.effects).filter_map(|effect| match effect {
        Effect::CreatesRole(name) => Some(name),
        _ => None,
    })
}
