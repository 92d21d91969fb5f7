//! Notices when a foreign key refuses or changes rows on a connection whose script has not chosen to enforce them.
//!
//! SQLite enforces foreign keys only after `PRAGMA foreign_keys = on`. A scratch database enforces them until the script
//! chooses, because that shows whether the choice matters.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

use rusqlite::config::DbConfig;
use rusqlite::hooks::{AuthAction, AuthContext};
use rusqlite::{Connection, ErrorCode};

/// The message of a refusal. `ON DELETE RESTRICT` has a trigger's error code, so the code does not tell.
const REFUSAL: &str = "FOREIGN KEY constraint failed";

/// What the authorizer of one connection has seen.
#[derive(Default)]
pub(super) struct Watch {
    is_chosen: AtomicBool,
    /// The statement that is running has set the pragma.
    has_seen_pragma: AtomicBool,
    /// The updates and deletes in all statements that were prepared, those of triggers and cascades included.
    changes_prepared: AtomicUsize,
}

impl Watch {
    pub(super) fn new(is_chosen: bool) -> Self {
        Self { is_chosen: is_chosen.into(), ..Self::default() }
    }

    /// Whether the script has switched foreign keys on or off for this connection.
    pub(super) fn is_chosen(&self) -> bool {
        self.is_chosen.load(Relaxed)
    }

    pub(super) fn record(&self, context: &AuthContext<'_>) {
        match context.action {
            AuthAction::Pragma { pragma_name, pragma_value: Some(_) }
                if pragma_name.eq_ignore_ascii_case("foreign_keys") =>
            {
                self.has_seen_pragma.store(true, Relaxed);
            }
            AuthAction::Update { .. } | AuthAction::Delete { .. } => {
                self.changes_prepared.fetch_add(1, Relaxed);
            }
            _ => {}
        }
    }

    /// Runs `sql` through `run`. Also returns whether a foreign key acted although the script has not chosen.
    pub(super) fn observe<T>(
        &self,
        connection: &Connection,
        sql: &str,
        run: impl FnOnce() -> rusqlite::Result<T>,
    ) -> (rusqlite::Result<T>, bool) {
        if self.is_chosen() {
            return (run(), false);
        }
        let changes_before = connection.total_changes();
        let result = run();
        // SQLite ignores the pragma inside a transaction.
        if self.has_seen_pragma.swap(false, Relaxed) && connection.is_autocommit() {
            self.is_chosen.store(true, Relaxed);
        }
        let has_acted = match &result {
            Ok(_) => {
                // The total includes the rows of triggers and cascades, and the statement's own count does not.
                let changes = connection.total_changes() - changes_before;
                changes > 0 && changes != connection.changes() && self.may_cascade(connection, sql)
            }
            Err(error) if error.sqlite_error_code() == Some(ErrorCode::ConstraintViolation) => {
                error.to_string() == REFUSAL || self.may_cascade(connection, sql)
            }
            Err(_) => false,
        };
        (result, has_acted)
    }

    /// Tells a cascade from a trigger: only a cascade leaves the statement's program when foreign keys are off.
    fn may_cascade(&self, connection: &Connection, sql: &str) -> bool {
        let changes_with = |is_enforced: bool| -> rusqlite::Result<usize> {
            connection.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_FKEY, is_enforced)?;
            let before = self.changes_prepared.load(Relaxed);
            connection.prepare(sql)?;
            Ok(self.changes_prepared.load(Relaxed) - before)
        };
        let without = changes_with(false);
        let with = changes_with(true);
        // DROP TABLE cannot be prepared a second time. It fires no trigger of its own, so the rows were a cascade's.
        !matches!((without, with), (Ok(without), Ok(with)) if without == with)
    }
}
