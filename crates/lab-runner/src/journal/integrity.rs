//! Checks the journal's file for damage before it is used.
//!
//! SQLite notices a truncated file only when it reads a missing page, which may be after the server has accepted runs
//! that it then cannot store. The file's header says how long it must be. If there is a write-ahead log, the rest may
//! be in it, as after a process was killed during a checkpoint.

use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};

use rusqlite::{Connection, OpenFlags};

use crate::OpenError;

/// The length of the header that is read. SQLite's file format fixes the offsets of the page size and the page count.
const HEAD_BYTES: usize = 32;
const MAGIC: &[u8] = b"SQLite format 3\0";
const PAGE_SIZE_AT: usize = 16;
const PAGES_AT: usize = 28;
/// The one page size that does not fit into its field, and is stored as 1.
const PAGE_SIZE_LARGEST: u64 = 65_536;

/// Parts of SQLite's messages for a full disk and for a corrupt page.
const FULL: &str = "is full";
const MALFORMED: &str = "malformed";

/// Checks that a folder has no journal yet, or an intact one. It reads every page.
///
/// # Errors
/// A sentence with the remedy.
pub fn check_folder(folder: &Path) -> Result<(), OpenError> {
    super::check_version(folder)?;
    let path = folder.join(super::FILE);
    check(&path).map_err(OpenError::Data)?;
    if !path.exists() {
        return Ok(());
    }
    let found = Connection::open_with_flags(&path, OpenFlags::SQLITE_OPEN_READ_WRITE)
        .and_then(|file| file.query_row("pragma quick_check(1)", [], |row| row.get::<_, String>(0)));
    match found {
        Ok(found) if found == "ok" => Ok(()),
        Ok(_) => Err(unusable(&path, MALFORMED)),
        Err(error) => Err(unusable(&path, &error.to_string())),
    }
}

/// Returns the error for a journal that could not be opened, with the remedy.
pub(super) fn unusable(path: &Path, why: &str) -> OpenError {
    let shown = path.display();
    OpenError::Data(if why.contains(FULL) {
        format!("The disk that holds the journal {shown} is full; make room, then start again.")
    } else if why.contains(MALFORMED) {
        format!("The journal {shown} is damaged. {}", remedy(path))
    } else {
        format!(
            "The journal {shown} cannot be used ({why}); choose another folder with --data or repair its rights."
        )
    })
}

fn remedy(path: &Path) -> String {
    format!(
        "Put a whole copy in its place, or move it away to begin a new one; `sqlite3 {} .recover` tells what is left in it.",
        path.display()
    )
}

/// Refuses a file that is shorter than its header says, with the remedy. A missing or empty file passes, and becomes a
/// new journal.
pub(super) fn check(path: &Path) -> Result<(), String> {
    let mut head = [0; HEAD_BYTES];
    let read = File::open(path).and_then(|mut file| {
        file.read_exact(&mut head)?;
        file.metadata()
    });
    let found = match read {
        Ok(metadata) => metadata.len(),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::UnexpectedEof) => return Ok(()),
        Err(error) => return Err(format!("The journal {} cannot be read: {error}.", path.display())),
    };
    if !head.starts_with(MAGIC) {
        return Err(format!(
            "{} is no journal of Interleave; move it away, or choose another folder with --data.",
            path.display()
        ));
    }
    let expected = page_size(&head) * pages(&head);
    if found >= expected || has_log(path) {
        return Ok(());
    }
    Err(format!(
        "The journal {} was cut: {found} of {expected} bytes are there. {}",
        path.display(),
        remedy(path)
    ))
}

/// Whether there is a write-ahead log from which SQLite completes the file when it opens it.
pub(super) fn has_log(path: &Path) -> bool {
    let mut log = path.as_os_str().to_owned();
    log.push("-wal");
    PathBuf::from(log).metadata().is_ok_and(|metadata| metadata.len() > 0)
}

fn page_size(head: &[u8; HEAD_BYTES]) -> u64 {
    match u16::from_be_bytes([head[PAGE_SIZE_AT], head[PAGE_SIZE_AT + 1]]) {
        1 => PAGE_SIZE_LARGEST,
        size => size.into(),
    }
}

fn pages(head: &[u8; HEAD_BYTES]) -> u64 {
    u32::from_be_bytes([head[PAGES_AT], head[PAGES_AT + 1], head[PAGES_AT + 2], head[PAGES_AT + 3]]).into()
}
