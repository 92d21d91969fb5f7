//! Lists the watched files, and has the operating system report their next change.
//!
//! A folder is subscribed to before it is read, so each change is in the list or is reported.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use notify::{Event, RecommendedWatcher, RecursiveMode, Watcher};
use tokio::sync::Notify;

/// The most files and folders that one scan looks at, the nearest first.
pub(crate) const ENTRIES_MAX: usize = 20_000;
/// Hidden folders and Python's virtual environments are skipped too.
const SKIPPED_FOLDERS: [&str; 10] =
    ["node_modules", "__pycache__", "target", "vendor", "_build", "deps", "coverage", "log", "logs", "tmp"];
const SKIPPED_ENDINGS: [&str; 7] = [".log", ".pid", ".pyc", ".swp", ".tmp", ".out", "~"];
/// macOS reports on a whole tree at no extra cost. Linux needs one of a limited number of watches for each folder, so
/// there the skipped folders are left out.
const SUBSCRIBES_TO_TREE: bool = cfg!(target_os = "macos");

/// The properties of a file that an edit changes.
#[derive(PartialEq, Eq)]
pub(super) struct Stamp {
    modified: Option<SystemTime>,
    bytes: u64,
}

/// The watched files at one moment.
#[derive(Default)]
pub(super) struct Scan {
    pub files: BTreeMap<PathBuf, Stamp>,
    /// Whether the folder has more than [`ENTRIES_MAX`] entries.
    pub is_partial: bool,
    watcher: Option<RecommendedWatcher>,
    change: Arc<Notify>,
}

impl Scan {
    /// Reads the folder and the test files. Follows links to files, but not to folders.
    pub(super) fn read(folder: PathBuf, test_files: Vec<PathBuf>) -> Self {
        let change = Arc::new(Notify::new());
        let signal = Arc::clone(&change);
        let watcher = notify::recommended_watcher(move |event: notify::Result<Event>| {
            if event.ok().is_none_or(|event| may_be_edit(&event)) {
                signal.notify_one();
            }
        });
        let mut scan = Self { watcher: watcher.ok(), change, ..Self::default() };
        if SUBSCRIBES_TO_TREE {
            scan.subscribe(&folder, RecursiveMode::Recursive);
        }
        for file in test_files {
            scan.subscribe(&file, RecursiveMode::NonRecursive);
            scan.add_file(file);
        }
        scan.add_tree(folder);
        scan
    }

    /// Waits until a change since this scan is reported.
    pub(crate) async fn outdated(&self) {
        self.change.notified().await;
    }

    fn add_tree(&mut self, root: PathBuf) {
        let mut folders = VecDeque::from([root]);
        let mut entries = 0;
        while let Some(folder) = folders.pop_front() {
            if !SUBSCRIBES_TO_TREE {
                self.subscribe(&folder, RecursiveMode::NonRecursive);
            }
            for entry in folder.read_dir().into_iter().flatten().flatten() {
                entries += 1;
                if entries > ENTRIES_MAX {
                    self.is_partial = true;
                    return;
                }
                let path = entry.path();
                let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
                if is_folder && !is_skipped_folder(&path) {
                    folders.push_back(path);
                } else if !is_folder && !is_skipped_file(&path) {
                    self.add_file(path);
                }
            }
        }
    }

    fn add_file(&mut self, path: PathBuf) {
        if let Ok(metadata) = path.metadata()
            && metadata.is_file()
        {
            self.files.insert(path, Stamp { modified: metadata.modified().ok(), bytes: metadata.len() });
        }
    }

    /// A failed subscription is no error, because the next scan finds the changes that were not reported.
    fn subscribe(&mut self, path: &Path, mode: RecursiveMode) {
        if let Some(watcher) = &mut self.watcher
            && let Err(error) = watcher.watch(path, mode)
        {
            tracing::debug!("changes of {} will not be reported: {error}", path.display());
        }
    }
}

fn may_be_edit(event: &Event) -> bool {
    event.need_rescan() || (!event.kind.is_access() && !event.paths.iter().all(|path| is_skipped_file(path)))
}

fn is_skipped_folder(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    is_hidden(&name) || SKIPPED_FOLDERS.contains(&&*name) || path.join("pyvenv.cfg").exists()
}

fn is_skipped_file(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    is_hidden(&name) || SKIPPED_ENDINGS.iter().any(|ending| name.ends_with(ending))
}

fn is_hidden(name: &str) -> bool {
    name.starts_with('.') && !name.starts_with(".env")
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::Duration;

    use notify::EventKind;
    use notify::event::{AccessKind, ModifyKind};

    use super::*;

    #[tokio::test]
    async fn save_by_renaming_in_a_subfolder_is_reported() {
        let folder = tempfile::tempdir().unwrap();
        let source = folder.path().join("src/orders");
        fs::create_dir_all(&source).unwrap();
        fs::write(source.join("shop.js.tmp"), "edited").unwrap();
        let scan = Scan::read(folder.path().to_owned(), Vec::new());
        assert!(scan.files.is_empty());
        fs::rename(source.join("shop.js.tmp"), source.join("shop.js")).unwrap();
        assert!(tokio::time::timeout(Duration::from_secs(60), scan.outdated()).await.is_ok());
    }

    #[test]
    fn reads_and_logs_cause_no_scan() {
        let event = |kind, name: &str| Event::new(kind).add_path(name.into());
        assert!(may_be_edit(&event(EventKind::Modify(ModifyKind::Any), "shop.js")));
        assert!(!may_be_edit(&event(EventKind::Modify(ModifyKind::Any), "shop.log")));
        assert!(!may_be_edit(&event(EventKind::Access(AccessKind::Any), "shop.js")));
    }
}
