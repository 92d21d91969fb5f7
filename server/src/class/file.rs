//! Keeps a shared server's class in the data folder, so that it goes on after a restart.
//!
//! It has a file of its own, which earlier releases ignore. The journal's format does not change.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

use super::activity::{Activity, Kind};
use super::roster::SavedRoom;
use super::talk::{SavedStop, Stop, involve_guests};
use super::{clock, vote};
use crate::http::share::{Keys, Share};
use crate::state::AppState;

const NAME: &str = "class.json";
/// The format. A change that this release could not read raises it, and converts the earlier one in [`read`].
const VERSION: u32 = 1;
/// More than a full room with the longest attempts.
const BYTES_MAX: u64 = 256 * 1024 * 1024;
/// An older class is over, and so are its guests' cookies.
const AGE_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// The shortest time between two writes. A killed server loses at most the changes of this time.
const WRITE_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Deserialize)]
struct Header {
    version: u32,
}

#[derive(Serialize, Deserialize)]
struct SavedClass {
    version: u32,
    keys: Keys,
    /// The title of the talk, and the number of its current stop.
    talk: Option<(String, usize)>,
    /// The title of that stop, which finds it again after the talk was edited. Older files lack it.
    stop_title: Option<String>,
    /// The link of a question that the teacher has asked outside the talk's stops. Older files lack it.
    question: Option<String>,
    room: SavedRoom,
}

/// The file of a class.
pub struct ClassFile {
    path: PathBuf,
    /// The class of the last start, until it is restored.
    earlier: Option<SavedClass>,
}

impl ClassFile {
    /// A new class, which replaces the one in the data folder.
    pub fn new(data: &Path) -> Self {
        Self { path: data.join(NAME), earlier: None }
    }

    /// The class in the data folder, or a new one if there is none of the last day.
    ///
    /// # Errors
    /// A sentence, if the file cannot be read.
    pub fn open(data: &Path) -> Result<Self, String> {
        let path = data.join(NAME);
        let earlier = read(&path).map_err(|cause| {
            format!(
                "The class in {} cannot be continued: {cause}. Add --new-class to replace it.",
                path.display()
            )
        })?;
        Ok(Self { path, earlier })
    }

    pub(crate) fn is_continued(&self) -> bool {
        self.earlier.is_some()
    }

    /// The class's credentials.
    pub fn share(&self, origins: Vec<String>) -> Share {
        match &self.earlier {
            Some(earlier) => Share::with_keys(earlier.keys.clone(), origins),
            None => Share::new(origins),
        }
    }

    /// Brings back the guests and, unless the talk is another, its stop. An open question starts without votes.
    pub fn restore(&mut self, state: &AppState) {
        let Some(SavedClass { talk, stop_title, question, room, .. }) = self.earlier.take() else { return };
        state.room.restore(room);
        let is_same_talk =
            talk.as_ref().map(|(title, _)| title) == state.talk.as_ref().map(|talk| &talk.title);
        if let Some((_, number)) = talk.filter(|_| is_same_talk) {
            let activity = state.room.activity().title;
            restore_stop(state, SavedStop { number, title: stop_title.as_deref(), activity: &activity });
        }
        let activity = state.room.activity();
        let stop = clock::current_stop(state);
        let goes_on = match activity.kind {
            _ if !is_same_talk => false,
            Kind::Vote => restore_vote(state, question, stop),
            Kind::Exercise | Kind::Challenge | Kind::Incident => {
                Activity::task(state, activity.path()).is_some()
            }
            Kind::Buy => {
                // A sale that had begun is gone with its shop, so its stop waits for the countdown again.
                let at_stop = stop.map(|stop| Activity::of_stop(state, &stop.title, &stop.link));
                if let Some(sale) = at_stop.filter(|activity| activity.awaits_sale) {
                    state.room.set_activity(sale);
                }
                true
            }
            Kind::Wait | Kind::Watch => true,
        };
        if !goes_on {
            state.room.set_activity(Activity::default());
        }
    }

    /// Writes the class now, after each change, and once more when `served` is cancelled.
    pub(crate) async fn keep_current(self, state: AppState, served: CancellationToken) {
        let (mut changes, mut has_failed) = (state.room.changes(), false);
        loop {
            let is_last = served.is_cancelled();
            changes.mark_unchanged();
            let Some(class) = snapshot(&state) else { return };
            let path = self.path.clone();
            let written = tokio::task::spawn_blocking(move || write(&path, &class)).await;
            let error = written.map_err(io::Error::other).flatten().err();
            if let Some(error) = error.as_ref().filter(|_| !has_failed) {
                tracing::warn!("the class would not survive a restart: {}: {error}", self.path.display());
            }
            has_failed = error.is_some();
            if is_last {
                return;
            }
            let next_change = async {
                tokio::time::sleep(WRITE_INTERVAL).await;
                changes.changed().await
            };
            served.run_until_cancelled(next_change).await;
        }
    }
}

/// Asks the teacher's own question again, or else that of the stop. Returns whether a vote is open.
fn restore_vote(state: &AppState, question: Option<String>, stop: Option<&Stop>) -> bool {
    let link = question.as_ref().or(stop.filter(|stop| stop.ask).map(|stop| &stop.link));
    let is_open = link.is_some_and(|link| vote::put_to_the_room(state, link, true).is_ok());
    if is_open {
        state.room.remote.set_question(question);
    }
    is_open
}

/// Returns to the saved stop. If the talk no longer has it, the next one begins.
fn restore_stop(state: &AppState, saved: SavedStop<'_>) {
    let Some(talk) = state.talk.as_deref() else { return };
    let number = saved.number_in(talk);
    state.talk_stop.store(number, Ordering::Relaxed);
    let Some(stop) = clock::current_stop(state) else { return };
    if saved.title_in(talk).is_some_and(|title| title != stop.title) {
        state.room.begin_stop(number);
        involve_guests(state, stop, true);
    }
    if number != saved.number {
        state.room.mark_renumbered();
    }
}

fn snapshot(state: &AppState) -> Option<SavedClass> {
    Some(SavedClass {
        version: VERSION,
        keys: state.share.as_ref()?.keys(),
        talk: state.talk.as_ref().map(|talk| (talk.title.clone(), state.talk_stop.load(Ordering::Relaxed))),
        stop_title: clock::current_stop(state).map(|stop| stop.title.clone()),
        question: state.room.remote.question(),
        room: state.room.saved(),
    })
}

fn read(path: &Path) -> Result<Option<SavedClass>, Box<dyn std::error::Error>> {
    let file = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    if file.metadata()?.modified()?.elapsed().is_ok_and(|age| age > AGE_MAX) {
        return Ok(None);
    }
    let mut json = Vec::new();
    file.take(BYTES_MAX).read_to_end(&mut json)?;
    let Header { version } = serde_json::from_slice(&json)?;
    if version > VERSION {
        return Err("a newer Interleave wrote it".into());
    }
    let class: SavedClass = serde_json::from_slice(&json)?;
    if !class.keys.are_valid() {
        return Err("its join code or its teacher's key is damaged".into());
    }
    Ok(Some(class))
}

/// Replaces the file in one step. Only its owner can read it, because it has the teacher's key.
fn write(path: &Path, class: &SavedClass) -> io::Result<()> {
    let unfinished = path.with_extension("json.new");
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.open(&unfinished)?;
    file.write_all(&serde_json::to_vec(class)?)?;
    file.sync_all()?;
    fs::rename(unfinished, path)
}
