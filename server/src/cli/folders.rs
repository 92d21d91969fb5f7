//! Finds the user's data folder, and creates temporary folders for single commands.

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::exit::Failure;

/// The folder's name inside the user's data folder.
const NAME: &str = "interleave";
/// The file that is written to test whether a folder is writable.
const PROBE: &str = ".interleave-probe";

/// The given data folder, or else the default in the user's home.
pub(super) fn data(given: Option<PathBuf>) -> Result<PathBuf, Failure> {
    let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    given
        .or_else(|| set("XDG_DATA_HOME").map(|home| home.join(NAME)))
        .or_else(|| set("HOME").map(|home| home.join(".local/share").join(NAME)))
        .ok_or_else(|| {
            Failure::usage("There is no home folder to store journals in. Name a folder with --data DIR.")
        })
}

/// Creates the folder if it is missing, and checks that it is writable. A folder of a newer version is refused first.
pub(super) fn check_writable(folder: &Path) -> Result<(), Failure> {
    let refused = |why: &dyn Display| {
        let shown = folder.display();
        Failure::machine(format!(
            "Journals cannot be stored in {shown}: {why}. Name another folder with --data DIR."
        ))
    };
    if folder.exists() && !folder.is_dir() {
        return Err(refused(&"it is a file, not a folder"));
    }
    lab_runner::journal::check_version(folder)?;
    let probe = folder.join(PROBE);
    let written = fs::create_dir_all(folder)
        .and_then(|()| fs::write(&probe, ""))
        .and_then(|()| fs::remove_file(&probe));
    written.map_err(|error| refused(&error))
}

/// The age from which an unlocked folder counts as abandoned by a killed command. A younger one may belong to a command
/// that has not locked it yet.
const ABANDONED_AFTER: Duration = Duration::from_secs(60);

/// A temporary data folder, because a server may be using the real one.
pub(super) struct Scratch(PathBuf);

impl Scratch {
    /// Creates the folder, and removes those that killed commands left behind.
    pub(super) fn new() -> Result<Self, Failure> {
        let temp_dir = std::env::temp_dir();
        // Errors are ignored: the shop cleans its temporary folder.
        let folders = fs::read_dir(&temp_dir).into_iter().flatten().flatten().map(|entry| entry.path());
        folders.filter(|folder| is_abandoned(folder)).for_each(|folder| drop(fs::remove_dir_all(folder)));
        let folder = temp_dir.join(format!("{NAME}-{}", uuid::Uuid::new_v4().simple()));
        let made = fs::create_dir(&folder);
        made.map_err(|error| Failure::machine(format!("{} cannot be created: {error}.", folder.display())))?;
        Ok(Self(folder))
    }

    /// Returns the folder's path.
    pub(super) fn folder(&self) -> &Path {
        &self.0
    }
}

/// Whether this is a temporary data folder that no process uses any more.
fn is_abandoned(folder: &Path) -> bool {
    let name = folder.file_name().and_then(|name| name.to_str()).and_then(|name| name.strip_prefix(NAME));
    let is_ours =
        name.and_then(|name| name.strip_prefix('-')).is_some_and(|id| uuid::Uuid::parse_str(id).is_ok());
    let lock = folder.join(lab_runner::LOCK_FILE);
    let age = || lock.metadata().and_then(|lock| lock.modified()).ok()?.elapsed().ok();
    let is_free = || fs::File::open(&lock).is_ok_and(|lock| lock.try_lock().is_ok());
    is_ours && age().is_some_and(|age| age > ABANDONED_AFTER) && is_free()
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Errors are ignored: the shop cleans its temporary folder.
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{File, FileTimes};
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn only_old_unlocked_folders_are_abandoned() {
        let temp_dir = tempfile::tempdir().expect("a folder");
        let [ours, other] = [NAME, "elsewhere"].map(|name| {
            let folder = temp_dir.path().join(format!("{name}-{}", uuid::Uuid::new_v4().simple()));
            fs::create_dir(&folder).expect("made");
            File::create(folder.join(lab_runner::LOCK_FILE)).expect("a lock");
            folder
        });
        assert!(!is_abandoned(&ours), "its command may not have locked it yet");
        let long_ago = FileTimes::new().set_modified(SystemTime::now() - 2 * ABANDONED_AFTER);
        let locks = [&ours, &other].map(|folder| {
            let lock = File::options().write(true).open(folder.join(lab_runner::LOCK_FILE)).expect("a lock");
            lock.set_times(long_ago).expect("the time can be set");
            lock
        });
        assert!(is_abandoned(&ours) && !is_abandoned(&other), "the other one has another name");
        locks[0].lock().expect("locked");
        assert!(!is_abandoned(&ours), "it is locked");
    }
}
