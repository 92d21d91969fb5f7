//! Lists the migrations of the journal's tables.
//!
//! sqlx's `migrate!` would build the same list, but its macro crate compiles SQLite and every driver a second time.

use sqlx::SqlStr;
use sqlx::migrate::{Migration, MigrationType, Migrator};

/// Version, description and SQL. A data folder stores each one's checksum, so a released file must never change.
const MIGRATIONS: [(i64, &str, &str); 4] = [
    (1, "journal", include_str!("../../migrations/0001_journal.sql")),
    (2, "bytes", include_str!("../../migrations/0002_bytes.sql")),
    (3, "pinned", include_str!("../../migrations/0003_pinned.sql")),
    (4, "specs", include_str!("../../migrations/0004_specs.sql")),
];

/// The newest format that this program reads.
pub(super) const LATEST: i64 = MIGRATIONS[MIGRATIONS.len() - 1].0;

/// Applies the migrations that a journal lacks, each in a transaction.
pub(super) fn migrator() -> Migrator {
    let migration = |(version, description, sql): (i64, &'static str, &'static str)| {
        Migration::new(version, description.into(), MigrationType::Simple, SqlStr::from_static(sql), false)
    };
    Migrator::with_migrations(MIGRATIONS.map(migration).into())
}
