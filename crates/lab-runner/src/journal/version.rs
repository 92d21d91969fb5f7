//! Detects a data folder that a newer version of the program has written.

use std::path::Path;

use rusqlite::{Connection, OpenFlags};

use super::integrity::has_log;
use crate::OpenError;

/// Checks that this program knows the format of the folder's journal. Changes no data.
///
/// # Errors
/// The journal has a newer format. A missing or damaged journal is not an error here.
pub fn check_version(folder: &Path) -> Result<(), OpenError> {
    let known = super::migrations::LATEST;
    match format_of(&folder.join(super::FILE)) {
        Ok(found) if found > known => Err(OpenError::Data(format!(
            "The data folder {} is from a newer version of Interleave: its format is {found}, and this version reads up to \
             {known}. It was left unchanged. Upgrade Interleave, or choose another folder with --data.",
            folder.display()
        ))),
        _ => Ok(()),
    }
}

/// Returns the last migration that was applied to a journal.
fn format_of(path: &Path) -> rusqlite::Result<i64> {
    let name = path.to_string_lossy().replace('%', "%25").replace('?', "%3F").replace('#', "%23");
    let authority = if path.is_absolute() { "//" } else { "" };
    // Even a read-only connection creates log files, unless it is immutable. An immutable one would ignore an existing log.
    let uri = format!("file:{authority}{name}?immutable={}", u8::from(!has_log(path)));
    let file =
        Connection::open_with_flags(uri, OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_URI)?;
    file.query_row("select max(version) from _sqlx_migrations", [], |row| row.get(0))
}
