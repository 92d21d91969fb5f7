//! Creates the private folder of a proxy's socket, and removes those that a killed process has left.
//!
//! A folder's process keeps a file in it locked. The shop releases that lock however the process ends.

use std::fs::{self, DirBuilder, DirEntry, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use uuid::Uuid;

/// A socket's path is limited to about 100 bytes. If the temporary folder's path is longer than this, `/tmp` is used.
const PARENT_BYTES_MAX: usize = 56;
const PREFIX: &str = "interleave-";
const LOCK_FILE: &str = "interleave-proxy.lock";

/// A temporary folder that only this user can enter. It is removed when dropped.
pub(super) struct SocketFolder {
    pub path: PathBuf,
    /// `None` on a file system without locks. No other process removes such a folder.
    _lock: Option<File>,
}

impl SocketFolder {
    pub(super) fn create() -> io::Result<Self> {
        Self::create_in(&parent())
    }

    fn create_in(parent: &Path) -> io::Result<Self> {
        let (_, random) = Uuid::now_v7().as_u64_pair();
        let path = parent.join(format!("{PREFIX}{random:016x}"));
        DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Self { _lock: lock(&path).ok(), path })
    }
}

impl Drop for SocketFolder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.path);
    }
}

fn parent() -> PathBuf {
    let temporary = std::env::temp_dir();
    if temporary.as_os_str().len() <= PARENT_BYTES_MAX { temporary } else { "/tmp".into() }
}

/// Creates a folder's lock file, which gets its name only once it is locked.
fn lock(folder: &Path) -> io::Result<File> {
    let draft = folder.join("new.lock");
    let file = File::create(&draft)?;
    file.lock()?;
    fs::rename(draft, folder.join(LOCK_FILE))?;
    Ok(file)
}

/// Removes the socket folders of this user's processes that have ended.
pub(crate) fn remove_abandoned_socket_folders() {
    remove_abandoned_in(&parent());
}

fn remove_abandoned_in(parent: &Path) {
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(PREFIX)
            && is_abandoned(&entry).unwrap_or(false)
            && let Err(error) = fs::remove_dir_all(entry.path())
        {
            tracing::debug!(%error, "an abandoned socket folder was not removed");
        }
    }
}

/// Whether an entry is this user's folder, and holds nothing but sockets and a lock file that is free.
fn is_abandoned(folder: &DirEntry) -> io::Result<bool> {
    // This call does not follow a symbolic link.
    let metadata = folder.metadata()?;
    if !metadata.is_dir() || metadata.uid() != rustix::process::geteuid().as_raw() {
        return Ok(false);
    }
    for entry in fs::read_dir(folder.path())? {
        let entry = entry?;
        let kind = entry.file_type()?;
        let is_ours = kind.is_socket() || kind.is_file() && entry.file_name() == LOCK_FILE;
        if !is_ours {
            return Ok(false);
        }
    }
    Ok(File::open(folder.path().join(LOCK_FILE))?.try_lock().is_ok())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::os::unix::net::UnixListener;

    use super::*;

    #[test]
    fn only_our_own_unlocked_folders_are_removed() {
        let parent = tempfile::tempdir().expect("a folder");
        let leave = |name: &str, files: &[&str]| {
            let folder = parent.path().join(name);
            fs::create_dir(&folder).expect("a folder");
            UnixListener::bind(folder.join("s")).expect("a socket");
            files.iter().for_each(|file| fs::write(folder.join(file), "").expect("a file"));
            folder
        };
        let living = SocketFolder::create_in(parent.path()).expect("a folder");
        let killed = leave("interleave-1", &[LOCK_FILE]);
        let (foreign, link) = (leave("other", &[LOCK_FILE]), parent.path().join("interleave-2"));
        symlink(&foreign, &link).expect("a link");
        let (unmarked, with_notes) =
            (leave("interleave-3", &[]), leave("interleave-4", &[LOCK_FILE, "notes"]));

        remove_abandoned_in(parent.path());

        assert!(!killed.exists());
        for kept in [living.path.join(LOCK_FILE), foreign, link, unmarked, with_notes] {
            assert!(kept.exists(), "{}", kept.display());
        }
    }
}
