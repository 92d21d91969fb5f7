//! The temporary folder of a SQLite scratch database. A file lock shows that its process is alive.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use crate::database::name;

const LOCK: &str = "in-use";
/// Entries of the system's temporary folder that a sweep looks at.
const ENTRIES_MAX: usize = 10_000;

pub(super) struct Folder {
    pub path: PathBuf,
    /// None on a file system without locks. The folder is then never swept.
    lock: Option<File>,
}

impl Folder {
    pub(super) fn create(path: &Path) -> io::Result<Self> {
        let mut builder = std::fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(false).create(path)?;
        Ok(Self { path: path.to_owned(), lock: lock(path).ok() })
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if let Some(lock) = self.lock.take() {
            drop(std::fs::remove_file(self.path.join(LOCK)));
            drop(lock);
        }
        if let Err(error) = std::fs::remove_dir_all(&self.path) {
            tracing::warn!("{} cannot be removed: {error}", self.path.display());
        }
    }
}

/// The file gets its name only once it is locked, so a sweep never finds it free too early.
fn lock(folder: &Path) -> io::Result<File> {
    let new = folder.join("new");
    let file = File::create_new(&new)?;
    file.try_lock()?;
    std::fs::rename(new, folder.join(LOCK))?;
    Ok(file)
}

/// Removes the folders of checks that were killed.
pub(super) fn sweep(parent: &Path) {
    let entries = std::fs::read_dir(parent).into_iter().flatten().take(ENTRIES_MAX).flatten();
    let ours = entries.filter(|entry| {
        entry.file_name().to_str().is_some_and(name::is_ours)
            && entry.file_type().is_ok_and(|kind| kind.is_dir())
    });
    let is_unused = |path: &PathBuf| File::open(path.join(LOCK)).is_ok_and(|file| file.try_lock().is_ok());
    for path in ours.map(|entry| entry.path()).filter(is_unused).take(name::SWEPT_MAX) {
        // Another sweep may be removing it too.
        drop(std::fs::remove_dir_all(path));
    }
}
