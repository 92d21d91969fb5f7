//! Copies the project's SQLite files aside, so that a command that falls back to one of them destroys nothing.
//!
//! The guard cannot stop such a command, because it makes no connection. A copy is kept only if its original changes.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use sql_check::Failure;
use tempfile::TempDir;
use text::one_line;
use walkdir::{DirEntry, WalkDir};

use crate::file::{Parts, failure_at};
use crate::limits::{SQLITE_FILE_BYTES_MAX, SQLITE_FILES_MAX, SQLITE_SEARCH_PATHS_MAX};
use crate::process::environment::dotenv::project_of;
use crate::step::ids::LineNumber;

const HEADER: &[u8; 16] = b"SQLite format 3\0";
/// SQLite's smallest page size. The size of every database file is a multiple of it.
const PAGE_BYTES_MIN: u64 = 512;
/// What follows a database's name in the names of its files. The two logs may hold committed or original pages.
const FILE_ENDINGS: [&str; 3] = ["", "-wal", "-journal"];
const DEPENDENCY_FOLDERS: [&str; 5] = ["node_modules", "vendor", "site-packages", "deps", "__pycache__"];
/// Files that mark their folder as a virtual environment of Python, or as a cache such as Cargo's `target`.
const DEPENDENCY_MARKERS: [&str; 2] = ["pyvenv.cfg", "CACHEDIR.TAG"];

#[derive(Default)]
pub(super) struct SqliteCopies(Vec<SqliteCopy>);

/// The size and the time of the last change of each of a database's files, in the order of [`FILE_ENDINGS`].
type Stamps = [Option<(u64, i64, i64)>; FILE_ENDINGS.len()];

struct SqliteCopy {
    original: PathBuf,
    /// A private folder that holds only this copy.
    folder: TempDir,
    stamps: Stamps,
    /// Whether a message has named this copy. It is then kept, even if the original changes back.
    is_named: Cell<bool>,
}

impl SqliteCopies {
    /// Copies the SQLite files of the projects in which the test's commands run.
    pub(super) fn make(file: &Parts) -> Result<Self, Failure> {
        let of_processes = file.launches().map(|launch| &launch.folder);
        let of_setups = file.setups().map(|(_, setup)| &setup.folder);
        let folders = of_processes.chain(of_setups).chain([&file.folder]);
        let folders: BTreeSet<_> = folders.filter_map(|folder| folder.canonicalize().ok()).collect();
        let projects: BTreeSet<_> = folders.iter().map(|folder| project_of(folder)).collect();
        let originals: BTreeSet<_> = projects.into_iter().flat_map(databases_in).collect();
        let copies = originals.into_iter().take(SQLITE_FILES_MAX).map(|original| {
            SqliteCopy::of(&original).map_err(|error| {
                let cause = format!(
                    "the SQLite file {} could not be copied aside before the test ({error}). Make room in the \
                     temporary folder, or set TMPDIR to another.",
                    shown(&original)
                );
                failure_at(LineNumber::FIRST, cause)
            })
        });
        copies.collect::<Result<_, _>>().map(Self)
    }

    /// The originals that have changed so far.
    pub(super) fn changed(&self) -> Vec<PathBuf> {
        self.0.iter().filter(|copy| copy.has_changed()).map(|copy| copy.original.clone()).collect()
    }

    /// The cause of an error, if a command of the setup has changed a file. `before` had changed before it began.
    pub(super) fn damage_by_setup(&self, before: &[PathBuf]) -> Option<String> {
        let damaged = self.0.iter().filter(|copy| !before.contains(&copy.original) && copy.has_changed());
        let sentences: Vec<_> = damaged.map(SqliteCopy::describe).collect();
        (!sentences.is_empty()).then(|| {
            format!(
                "a SQLite file changed while this command ran, so the test was stopped. {} To restore a file, stop \
                 the programs that use it, delete its -wal file, and copy everything in the copy's folder back. The \
                 command must take its database from DATABASE_URL, or from a variable that env sets to \
                 {{{{database_url}}}}. If it should write that file, let it write to a hidden or temporary folder.",
                sentences.join(" ")
            )
        })
    }

    /// A note on each file that has changed.
    pub(super) fn notes(&self) -> Vec<String> {
        self.0.iter().filter(|copy| copy.has_changed()).map(SqliteCopy::describe).collect()
    }

    /// Like [`Self::notes`], but only for the files that no message has named yet.
    pub(super) fn remaining_notes(&self) -> Vec<String> {
        self.0
            .iter()
            .filter(|copy| !copy.is_named.get() && copy.has_changed())
            .map(SqliteCopy::describe)
            .collect()
    }

    /// Each way in which a variable may name a file that a message has named: its path, and the endings of that.
    pub(super) fn named_paths(&self) -> Vec<String> {
        let mut spellings = Vec::new();
        for copy in self.0.iter().filter(|copy| copy.is_named.get()) {
            let path = shown(&copy.original);
            for (slash, _) in path.match_indices('/') {
                spellings.extend([path[slash..].to_owned(), path[slash + 1..].to_owned()]);
            }
        }
        spellings
    }
}

impl SqliteCopy {
    fn of(original: &Path) -> io::Result<Self> {
        let stamps = stamps_of(original);
        let folder = private_folder()?;
        let path = folder.path().join(original.file_name().unwrap_or_default());
        for ending in FILE_ENDINGS {
            match fs::copy(with_ending(original, ending), with_ending(&path, ending)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        Ok(Self { original: original.to_owned(), folder, stamps, is_named: Cell::new(false) })
    }

    fn path(&self) -> PathBuf {
        self.folder.path().join(self.original.file_name().unwrap_or_default())
    }

    /// Compares the contents, because a program that only reads a database may touch it, and create an empty log.
    fn has_changed(&self) -> bool {
        let content = |path: &Path, ending: &str| fs::read(with_ending(path, ending)).unwrap_or_default();
        let differs = |ending: &&str| content(&self.original, ending) != content(&self.path(), ending);
        stamps_of(&self.original) != self.stamps && FILE_ENDINGS.iter().any(differs)
    }

    fn describe(&self) -> String {
        self.is_named.set(true);
        format!(
            "{} has changed; its copy from before the test is {}.",
            shown(&self.original),
            shown(&self.path())
        )
    }
}

impl Drop for SqliteCopy {
    fn drop(&mut self) {
        let is_needed = self.is_named.get() || self.has_changed();
        self.folder.disable_cleanup(is_needed);
    }
}

fn private_folder() -> io::Result<TempDir> {
    let permissions = std::os::unix::fs::PermissionsExt::from_mode(0o700);
    tempfile::Builder::new().prefix("sqlite-copy-").permissions(permissions).tempdir()
}

fn shown(path: &Path) -> String {
    one_line(&path.to_string_lossy())
}

fn with_ending(path: &Path, ending: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(ending);
    name.into()
}

fn stamps_of(database: &Path) -> Stamps {
    FILE_ENDINGS.map(|ending| {
        let metadata = fs::metadata(with_ending(database, ending)).ok()?;
        Some((metadata.len(), metadata.ctime(), metadata.ctime_nsec()))
    })
}

fn databases_in(project: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = WalkDir::new(project).into_iter().filter_entry(is_of_project);
    entries.take(SQLITE_SEARCH_PATHS_MAX).flatten().map(DirEntry::into_path).filter(|path| is_database(path))
}

fn is_of_project(entry: &DirEntry) -> bool {
    let is_hidden = entry.file_name().as_encoded_bytes().starts_with(b".");
    let is_dependency = || {
        DEPENDENCY_FOLDERS.iter().any(|name| entry.file_name() == *name)
            || DEPENDENCY_MARKERS.iter().any(|marker| entry.path().join(marker).exists())
    };
    entry.depth() == 0 || !(is_hidden || entry.file_type().is_dir() && is_dependency())
}

/// Whether a file is a SQLite database that is small enough to copy. Its header decides, and not its name.
fn is_database(path: &Path) -> bool {
    let Ok(metadata) = fs::metadata(path) else { return false };
    let has_whole_pages = metadata.len().is_multiple_of(PAGE_BYTES_MIN);
    if !metadata.is_file() || !has_whole_pages || metadata.len() > SQLITE_FILE_BYTES_MAX {
        return false;
    }
    let mut start = [0; HEADER.len()];
    File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok() && start == *HEADER
}
