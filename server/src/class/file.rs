//! Keeps the class in the data folder, so that it goes on after a restart.
//!
//! One task writes the file after each change. Responses and frames wait for it, so a screen confirms only what is stored.

mod archive;

use std::fs::{self, File, OpenOptions};
use std::future::pending;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use parking_lot::Mutex;
use serde::Deserialize;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use super::snapshot::{SavedClass, VERSION};
use crate::http::share::Share;

const NAME: &str = "class.json";
/// The file of a talk on a server that is not shared. A rehearsal must not replace the class.
const UNSHARED_NAME: &str = "talk-position.json";
/// More than a full class with the longest attempts.
const BYTES_MAX: u64 = 256 * 1024 * 1024;
/// An older class is over, and so are its guests' cookies.
const AGE_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// The pause before a failed write is tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The longest wait for a write. The class goes on if the disk hangs.
const WAIT_MAX: Duration = Duration::from_secs(2);

#[derive(Deserialize)]
struct Header {
    version: u32,
}

/// The last attempt to write the file.
#[derive(Default)]
struct Written {
    /// The number of the class's changes that it included.
    changes: u64,
    error: Option<String>,
}

/// The file of a class.
pub struct ClassFile {
    path: PathBuf,
    /// The class of the last start, until it is restored.
    earlier: Mutex<Option<SavedClass>>,
    /// Where the class of the last start is, if this start has ended it and it had guests.
    pub(crate) archived: Option<PathBuf>,
    written: watch::Sender<Written>,
}

impl ClassFile {
    fn new(path: PathBuf, earlier: Option<SavedClass>, archived: Option<PathBuf>) -> Self {
        Self { path, earlier: Mutex::new(earlier), archived, written: watch::Sender::default() }
    }

    /// The class in the data folder. With `is_new`, or if that class is older than a day, it is archived instead.
    ///
    /// # Errors
    /// A sentence, if the file cannot be read or archived.
    pub fn open(data: &Path, is_new: bool) -> Result<Self, String> {
        let path = data.join(NAME);
        if is_new || is_over(&path) {
            let archived = archive::keep(&path)?;
            return Ok(Self::new(path, None, archived));
        }
        let earlier = read(&path).and_then(|class| match class {
            Some(class) if !class.has_valid_keys() => {
                Err("its join code or its teacher's key is damaged".into())
            }
            class => Ok(class),
        });
        let earlier = earlier.map_err(|cause| {
            format!(
                "The class in {} cannot be continued: {cause}. Add --new-class to replace it.",
                path.display()
            )
        })?;
        Ok(Self::new(path, earlier, None))
    }

    /// The position of a talk that is given without `--share`. If that is lost, the talk starts from its beginning.
    pub(crate) fn of_unshared_talk(data: &Path) -> Self {
        let path = data.join(UNSHARED_NAME);
        let earlier = read(&path).ok().flatten().filter(|_| !is_over(&path));
        Self::new(path, earlier, None)
    }

    pub(crate) fn is_continued(&self) -> bool {
        self.earlier.lock().is_some()
    }

    /// The class's credentials.
    pub fn share(&self, origins: Vec<String>) -> Share {
        match self.earlier.lock().as_ref().and_then(|earlier| earlier.keys.clone()) {
            Some(keys) => Share::with_keys(keys, origins),
            None => Share::new(origins),
        }
    }

    pub(super) fn take_earlier(&self) -> Option<SavedClass> {
        self.earlier.lock().take()
    }

    /// Copies the class to the archive, if it has guests.
    pub(super) async fn archive(&self) -> Result<(), String> {
        let path = self.path.clone();
        spawn_blocking(move || archive::keep(&path).map(drop)).await.map_err(|error| error.to_string())?
    }

    /// Says why the file is out of date, while it is.
    pub(super) fn problem(&self) -> Option<String> {
        let error = self.written.borrow().error.clone()?;
        Some(format!("The class is not being saved, so a restart would lose its latest changes. {error}."))
    }

    /// Writes a class that includes this number of changes.
    pub(super) async fn store(&self, class: SavedClass, changes: u64) {
        let path = self.path.clone();
        let written = spawn_blocking(move || write(&path, &serde_json::to_vec(&class)?)).await;
        let error = written.map_err(io::Error::other).flatten().err();
        let error = error.map(|error| format!("{}: {error}", self.path.display()));
        let before = self.written.send_replace(Written { changes, error });
        if before.error.is_none()
            && let Some(problem) = self.problem()
        {
            tracing::warn!("{problem}");
        }
    }

    /// Waits until a failed write should be tried again. After a write that has succeeded, that is never.
    pub(super) async fn until_retry(&self) {
        if self.problem().is_some() { sleep(RETRY_INTERVAL).await } else { pending().await }
    }

    /// Waits until a write that includes this number of changes has ended.
    pub(super) async fn until_written(&self, changes: u64) {
        let mut written = self.written.subscribe();
        let _ = timeout(WAIT_MAX, written.wait_for(|written| written.changes >= changes)).await;
    }
}

fn is_over(path: &Path) -> bool {
    let modified = fs::metadata(path).and_then(|file| file.modified());
    modified.is_ok_and(|modified| modified.elapsed().is_ok_and(|age| age > AGE_MAX))
}

/// The file's bytes; none if it does not exist.
fn read_bytes(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let file = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    let mut bytes = Vec::new();
    file.take(BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(Some(bytes))
}

fn read(path: &Path) -> Result<Option<SavedClass>, Box<dyn std::error::Error>> {
    read_bytes(path)?.as_deref().map(parse).transpose()
}

fn parse(json: &[u8]) -> Result<SavedClass, Box<dyn std::error::Error>> {
    let Header { version } = serde_json::from_slice(json)?;
    if version > VERSION {
        return Err("a newer Interleave wrote it".into());
    }
    Ok(serde_json::from_slice(json)?)
}

/// Replaces a file in one step, so that a failure leaves the last good one. Only its owner can read it.
fn write(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let unfinished = path.with_extension("json.new");
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let written = options.open(&unfinished).and_then(|mut file| {
        file.write_all(bytes)?;
        file.sync_all()
    });
    written.and_then(|()| fs::rename(&unfinished, path)).inspect_err(|_| drop(fs::remove_file(&unfinished)))
}
