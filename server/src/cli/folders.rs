//! Finds the user's data folder, and creates temporary folders for single commands.

use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::exit::Failure;

/// The folder's name inside the user's data folder.
const NAME: &str = "interleave";
/// What is written to find out whether a folder can be written to.
const PROBE: &str = ".interleave-probe";

/// The data folder: as told, else in the user's own place for such things.
pub(super) fn data(told: Option<PathBuf>) -> Result<PathBuf, Failure> {
    let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    told.or_else(|| set("XDG_DATA_HOME").map(|home| home.join(NAME)))
        .or_else(|| set("HOME").map(|home| home.join(".local/share").join(NAME)))
        .ok_or_else(|| {
            Failure::usage("There is no home folder to keep journals in; name one with --data DIR.")
        })
}

/// Makes the folder if it is missing, and finds out whether it can be written to.
pub(super) fn check_writable(folder: &Path) -> Result<(), Failure> {
    let refused = |why: &dyn Display| {
        let shown = folder.display();
        Failure::machine(format!(
            "Journals cannot be kept in {shown}: {why}; name another folder with --data DIR."
        ))
    };
    if folder.exists() && !folder.is_dir() {
        return Err(refused(&"it is a file and no folder"));
    }
    let probe = folder.join(PROBE);
    let written = fs::create_dir_all(folder)
        .and_then(|()| fs::write(&probe, ""))
        .and_then(|()| fs::remove_file(&probe));
    written.map_err(|error| refused(&error))
}

/// Whoever was killed has left its folder. One that is younger may not have been taken yet by whoever made it.
const LEFT_AFTER: Duration = Duration::from_secs(60);

/// A folder for a lab that keeps nothing: a server may be at work in the data folder, and its runs are its own.
pub(super) struct Scratch(PathBuf);

impl Scratch {
    /// Makes it.
    pub(super) fn new() -> Result<Self, Failure> {
        let place = std::env::temp_dir();
        // What cannot be looked through or removed is the system's to sweep.
        let folders = fs::read_dir(&place).into_iter().flatten().flatten().map(|entry| entry.path());
        folders.filter(|folder| is_left(folder)).for_each(|folder| drop(fs::remove_dir_all(folder)));
        let folder = place.join(format!("{NAME}-{}", uuid::Uuid::new_v4().simple()));
        let made = fs::create_dir(&folder);
        made.map_err(|error| Failure::machine(format!("{} cannot be made: {error}.", folder.display())))?;
        Ok(Self(folder))
    }

    /// Where it is.
    pub(super) fn folder(&self) -> &Path {
        &self.0
    }
}

/// Whether this is such a folder, and nobody is at work in it any more.
fn is_left(folder: &Path) -> bool {
    let name = folder.file_name().and_then(|name| name.to_str()).and_then(|name| name.strip_prefix(NAME));
    let is_ours =
        name.and_then(|name| name.strip_prefix('-')).is_some_and(|id| uuid::Uuid::parse_str(id).is_ok());
    let lock = folder.join(engine::LOCK_FILE);
    let age = || lock.metadata().and_then(|lock| lock.modified()).ok()?.elapsed().ok();
    let is_free = || fs::File::open(&lock).is_ok_and(|lock| lock.try_lock().is_ok());
    is_ours && age().is_some_and(|age| age > LEFT_AFTER) && is_free()
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // What cannot be removed is the system's to sweep: it lies in the folder for such things.
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[cfg(test)]
mod tests {
    use std::fs::{File, FileTimes};
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn only_a_folder_that_somebody_left_some_time_ago_is_swept() {
        let place = std::env::temp_dir();
        let [ours, other] = [NAME, "elsewhere"].map(|name| {
            let folder = place.join(format!("{name}-{}", uuid::Uuid::new_v4().simple()));
            fs::create_dir(&folder).expect("made");
            File::create(folder.join(engine::LOCK_FILE)).expect("a lock");
            folder
        });
        assert!(!is_left(&ours), "whoever made it may not have taken it yet");
        let long_ago = FileTimes::new().set_modified(SystemTime::now() - 2 * LEFT_AFTER);
        let locks = [&ours, &other].map(|folder| {
            let lock = File::options().write(true).open(folder.join(engine::LOCK_FILE)).expect("a lock");
            lock.set_times(long_ago).expect("it is older");
            lock
        });
        assert!(is_left(&ours) && !is_left(&other), "the other one has another name");
        locks[0].lock().expect("locked");
        assert!(!is_left(&ours), "somebody is at work in it");
        drop(locks);
        for folder in [ours, other] {
            fs::remove_dir_all(folder).expect("removed");
        }
    }
}
