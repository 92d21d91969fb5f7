//! The files of the setup's cache, in the user's cache folder.
//!
//! A file has a line each for the format, a checksum and the database's name, and then the dump.

use std::cmp::Reverse;
use std::fs::{self, DirBuilder, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::PathBuf;
use std::time::SystemTime;

use super::dump::Dump;
use super::key::hash;
use crate::limits::{CACHE_FOLDER_BYTES_MAX, DUMP_BYTES_MAX};

const FORMAT: &str = "interleave setup cache 1";
const EXTENSION: &str = ".dump";
const MARK_EXTENSION: &str = "builds";
const HEADER_BYTES_MAX: usize = 1024;
const WRITABLE_BY_OTHERS: u32 = 0o022;

#[derive(Clone)]
pub(super) struct Folder {
    pub path: PathBuf,
    pub bytes_max: u64,
}

impl Folder {
    pub(crate) fn of_user() -> Option<Self> {
        let folder =
            |variable| std::env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
        let caches = folder("XDG_CACHE_HOME").or_else(|| Some(folder("HOME")?.join(".cache")))?;
        Some(Self { path: caches.join("interleave/setups"), bytes_max: CACHE_FOLDER_BYTES_MAX })
    }

    fn file(&self, name: &str) -> PathBuf {
        self.path.join(format!("{name}{EXTENSION}"))
    }

    /// Reads the cached dump called `name`, if there is one. The error says why the file is unusable.
    pub(super) fn read(&self, name: &str) -> Result<Option<Dump>, String> {
        let path = self.file(name);
        if !path.is_file() {
            return Ok(None);
        }
        let dump = File::open(&path).and_then(|file| read(&file, name));
        dump.map(Some).map_err(|error| format!("{} cannot be used: {error}", path.display()))
    }

    pub(super) fn write(&self, name: &str, dump: &Dump) -> Result<(), String> {
        let write = || -> io::Result<()> {
            DirBuilder::new().recursive(true).mode(0o700).create(&self.path)?;
            // A temporary file is private. With this suffix, one left by a crash is evicted like any dump.
            let mut file = tempfile::Builder::new().suffix(EXTENSION).tempfile_in(&self.path)?;
            write!(file, "{FORMAT}\n{}\n{}\n{}", checksum(name, dump), dump.database, dump.sql)?;
            file.persist(self.file(name))?;
            self.evict()
        };
        write().map_err(|error| format!("{} cannot be written: {error}", self.path.display()))
    }

    /// Writes an empty marker file, which records that the setup called `name` must not be cached.
    pub(super) fn mark(&self, name: &str) -> Result<(), String> {
        let folder = DirBuilder::new().recursive(true).mode(0o700).create(&self.path);
        let marked = folder.and_then(|()| fs::write(self.path.join(name).with_extension(MARK_EXTENSION), ""));
        marked.map_err(|error| format!("{} cannot be written: {error}", self.path.display()))
    }

    pub(crate) fn mark_of(&self, name: &str) -> Option<PathBuf> {
        Some(self.path.join(name).with_extension(MARK_EXTENSION)).filter(|path| path.exists())
    }

    pub(super) fn remove(&self, name: &str) {
        // Ignore errors: a damaged file that remains is rejected again next time.
        fs::remove_file(self.file(name)).ok();
    }

    /// Deletes the least recently used dumps until the folder is within its size limit.
    fn evict(&self) -> io::Result<()> {
        let entries = fs::read_dir(&self.path)?.flatten();
        let dumps = entries.filter(|entry| entry.file_name().to_string_lossy().ends_with(EXTENSION));
        let mut dumps: Vec<_> =
            dumps.filter_map(|entry| Some((entry.path(), entry.metadata().ok()?))).collect();
        dumps.sort_by_key(|(_, metadata)| Reverse(metadata.modified().ok()));
        let mut bytes = 0;
        for (path, metadata) in dumps {
            bytes += metadata.len();
            if bytes > self.bytes_max {
                // Ignore errors: a concurrent invocation may have removed the file already.
                fs::remove_file(path).ok();
            }
        }
        Ok(())
    }
}

fn read(file: &File, name: &str) -> io::Result<Dump> {
    // Trust only a file that no other user can change, because its SQL runs under our database login.
    let metadata = file.metadata()?;
    if metadata.uid() != rustix::process::geteuid().as_raw() || metadata.mode() & WRITABLE_BY_OTHERS != 0 {
        return Err(io::Error::other("other users can change it"));
    }
    let mut text = String::new();
    file.take((HEADER_BYTES_MAX + DUMP_BYTES_MAX) as u64).read_to_string(&mut text)?;
    let [FORMAT, saved_checksum, database, sql] = text.splitn(4, '\n').collect::<Vec<_>>()[..] else {
        return Err(io::Error::other("it has an unknown format"));
    };
    let dump = Dump { database: database.to_owned(), sql: sql.to_owned() };
    if checksum(name, &dump) != saved_checksum {
        return Err(io::Error::other("its checksum is wrong"));
    }
    // Mark the file as recently used. A failure only affects the eviction order.
    file.set_modified(SystemTime::now()).ok();
    Ok(dump)
}

/// Hashes a dump together with its entry's name, so that a file copied from another entry is rejected.
fn checksum(name: &str, dump: &Dump) -> String {
    hash([name, &dump.database, &dump.sql].map(str::as_bytes))
}
