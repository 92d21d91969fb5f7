//! Reserves disk space, so that runs can still be deleted when the disk is full.
//!
//! A deletion needs space before it frees any: SQLite writes it to the log, and a full log restarts only after a
//! checkpoint, for which the journal's file may have to grow. So a filler file lies beside the journal, and is deleted
//! when that space is needed.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

/// The name of the filler file.
pub(super) const FILE: &str = "journal.reserve";
/// The reserved space in bytes: twice the log length at which SQLite checkpoints.
const BYTES: u64 = 8 * 1024 * 1024;
/// The space that must be free besides, in bytes: nothing can be written without a log of the usual length.
const LOG_BYTES: u64 = 4 * 1024 * 1024;
/// With fewer free bytes than this, the journal stops growing.
pub(crate) const FREE_BYTES_MIN: u64 = BYTES + LOG_BYTES;

/// Reserves the space, unless it is already reserved.
pub(super) fn hold(journal: &Path) -> io::Result<()> {
    let path = journal.with_file_name(FILE);
    if path.metadata().is_ok_and(|found| found.is_file() && found.len() == BYTES) {
        return Ok(());
    }
    let held = fill(&path);
    if held.is_err() {
        give_up(journal);
    }
    held
}

/// Frees the reserved space.
pub(super) fn give_up(journal: &Path) {
    // If there is no such file, nothing was reserved.
    let _ = fs::remove_file(journal.with_file_name(FILE));
}

fn fill(path: &Path) -> io::Result<()> {
    // Check first, because filling the disk to find out would take the space that active runs need.
    #[cfg(unix)]
    {
        let disk = rustix::fs::statvfs(path.parent().unwrap_or(path))?;
        if disk.f_bavail.saturating_mul(disk.f_frsize) < FREE_BYTES_MIN {
            return Err(io::ErrorKind::StorageFull.into());
        }
    }
    let mut file = File::create(path)?;
    // Only written bytes take space: a file that is merely extended is sparse.
    io::copy(&mut io::repeat(1).take(FREE_BYTES_MIN), &mut file)?;
    file.set_len(BYTES)
}
