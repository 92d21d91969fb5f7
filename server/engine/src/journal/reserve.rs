//! Reserves disk space, so that runs can still be deleted when the disk is full.
//!
//! To forget takes room before it gives any: SQLite writes in its log what it removes, and a log that is full begins anew
//! only after it was brought into the journal's file, which may have to grow for that. So another file lies beside it, which
//! holds nothing, and is given up then.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

/// The name of the file, beside the journal's.
pub(super) const FILE: &str = "journal.reserve";
/// How much is held back, in bytes: twice the length at which SQLite brings its log into the file.
const BYTES: u64 = 8 * 1024 * 1024;
/// What must be free besides, in bytes: without a log of the usual length nothing could be written.
const LOG_BYTES: u64 = 4 * 1024 * 1024;
/// With less than this free, in bytes, the journal grows no more.
pub const FREE_BYTES_MIN: u64 = BYTES + LOG_BYTES;

/// Holds the room back, unless that was done before.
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

/// Gives the room up.
pub(super) fn give_up(journal: &Path) {
    // Where there is no such file, nothing was held back.
    let _ = fs::remove_file(journal.with_file_name(FILE));
}

fn fill(path: &Path) -> io::Result<()> {
    // Whoever fills the disk to find that out takes the room of the runs that go on.
    #[cfg(unix)]
    {
        let disk = rustix::fs::statvfs(path.parent().unwrap_or(path))?;
        if disk.f_bavail.saturating_mul(disk.f_frsize) < FREE_BYTES_MIN {
            return Err(io::ErrorKind::StorageFull.into());
        }
    }
    let mut file = File::create(path)?;
    // Only what is written takes room: a file that is made longer has a hole.
    io::copy(&mut io::repeat(1).take(FREE_BYTES_MIN), &mut file)?;
    file.set_len(BYTES)
}
