//! Notices edits of the service's files, and tells them from the files that the service writes.

mod scan;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::{Instant, sleep_until, timeout_at};

pub(super) use self::scan::ENTRIES_MAX;
use self::scan::Scan;

/// The shortest time between two scans, however many changes are reported.
const SCAN_GAP_MIN: Duration = Duration::from_millis(500);
/// The longest time between two scans. Network drives and some mounts of containers report no changes.
const SCAN_GAP_MAX: Duration = Duration::from_secs(10);
/// Build folders are watched, but users do not edit them.
const BUILD_FOLDERS: [&str; 4] = ["dist", "build", "out", "obj"];
/// A file with such an extension is the user's whenever its content changes, unless a build has written it.
const SOURCE_EXTENSIONS: [&str; 27] = [
    "ts", "tsx", "mts", "cts", "js", "jsx", "mjs", "cjs", "py", "rb", "go", "rs", "java", "kt", "scala",
    "cs", "fs", "php", "ex", "exs", "erl", "clj", "lua", "sh", "sql", "prisma", "toml",
];
/// Of a larger source, only the size is compared.
const HASHED_BYTES_MAX: u64 = 4 * 1024 * 1024;

/// A file that the service was taken to write this often is its own even while it has no work.
const WRITES_OF_A_TIMER: u32 = 2;

/// Who may have written a file that changed, from the least doubt to the most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Writer {
    /// The service does not run.
    User,
    /// The service runs, and has no work. Only a file that it keeps writing is its own.
    UserOrTimer,
    /// The service works. A new file is its own, and so is one that it wrote before, unless it is a source.
    Either,
    /// The service is being built and started. Only a source outside the build's folders may be the user's.
    Build,
    /// A source keeps changing as the service starts, so the service may generate it.
    Service,
}

pub(super) struct Watch {
    folder: PathBuf,
    test_files: Vec<PathBuf>,
    last: Scan,
    scanned_at: Instant,
    /// The files that are taken to be the service's own, each with how often it was seen to change.
    written: BTreeMap<PathBuf, u32>,
    /// A hash of each source that was seen to change. A generator often writes the same again.
    contents: BTreeMap<PathBuf, Option<u64>>,
    /// The service's files that changed since [`Self::reset`].
    passed_over: BTreeSet<PathBuf>,
}

impl Watch {
    pub(super) fn new(folder: PathBuf, test_files: &[PathBuf]) -> Self {
        Self {
            folder,
            test_files: test_files
                .iter()
                .map(|path| path.canonicalize().unwrap_or_else(|_| path.clone()))
                .collect(),
            last: Scan::default(),
            scanned_at: Instant::now(),
            written: BTreeMap::new(),
            contents: BTreeMap::new(),
            passed_over: BTreeSet::new(),
        }
    }

    /// Takes the files as they are now.
    pub(super) async fn reset(&mut self) {
        self.last = self.scan().await;
        self.contents.iter_mut().for_each(|(path, content)| *content = content_of(path));
        self.passed_over.clear();
    }

    /// Waits until [`Self::edited`] should be called. It is cancel safe.
    ///
    /// With `has_new_writer` no change is awaited, so that later changes are not put down to the earlier writer.
    pub(crate) async fn scan_due(&self, has_new_writer: bool) {
        sleep_until(self.scanned_at + SCAN_GAP_MIN).await;
        if !has_new_writer {
            _ = timeout_at(self.scanned_at + SCAN_GAP_MAX, self.last.outdated()).await;
        }
    }

    /// Returns the name of a file that was edited since the last call. It is cancel safe.
    pub(super) async fn edited(&mut self, writer: Writer) -> Option<String> {
        let now = self.scan().await;
        let before = std::mem::replace(&mut self.last, now);
        let (before, now) = (&before.files, &self.last.files);
        let removed = before.keys().filter(|path| !now.contains_key(*path));
        let changed = now.keys().filter(|path| before.get(*path) != now.get(*path)).chain(removed);
        let mut edited = None;
        for path in changed {
            let writes = self.written.get(path).copied().unwrap_or(0);
            let is_source = is_source(path);
            let content = is_source.then(|| content_of(path));
            let is_rewritten =
                content.is_some_and(|now| self.contents.insert(path.clone(), now) == Some(now));
            let is_edit = match writer {
                Writer::User => true,
                Writer::UserOrTimer => is_source || writes < WRITES_OF_A_TIMER,
                _ if is_rewritten => continue,
                Writer::Either => is_source || writes == 0 && before.contains_key(path),
                Writer::Build => is_source && !is_built(&self.name(path)),
                Writer::Service => false,
            };
            if is_edit {
                self.written.remove(path);
                edited.get_or_insert(path);
            } else {
                self.written.insert(path.clone(), writes.saturating_add(1));
                self.passed_over.insert(path.clone());
            }
        }
        // A file that is gone has to be created again, so these are as limited as a scan.
        self.written.retain(|path, _| now.contains_key(path));
        self.contents.retain(|path, _| now.contains_key(path));
        self.passed_over.retain(|path| now.contains_key(path));
        edited.map(|path| self.name(path))
    }

    /// The names of the files that changed since [`Self::reset`], and were taken to be the service's own
    /// although a user might have edited them.
    pub(crate) fn passed_over(&self) -> Vec<String> {
        self.passed_over.iter().map(|path| self.name(path)).filter(|name| !is_built(name)).collect()
    }

    /// The first of them that is a source. The service may be running an older version of it.
    pub(crate) fn passed_over_source(&self) -> Option<String> {
        self.passed_over().into_iter().find(|name| is_source(Path::new(name)))
    }

    /// Whether the folder has more than [`ENTRIES_MAX`] entries.
    pub(crate) fn is_partial(&self) -> bool {
        self.last.is_partial
    }

    fn name(&self, path: &Path) -> String {
        path.strip_prefix(&self.folder).unwrap_or(path).display().to_string()
    }

    async fn scan(&mut self) -> Scan {
        let (folder, test_files) = (self.folder.clone(), self.test_files.clone());
        let scan = tokio::task::spawn_blocking(move || Scan::read(folder, test_files)).await;
        self.scanned_at = Instant::now();
        scan.unwrap_or_default()
    }
}

fn is_built(name: &str) -> bool {
    name.split('/').any(|part| BUILD_FOLDERS.contains(&part))
}

fn is_source(path: &Path) -> bool {
    path.extension().is_some_and(|extension| SOURCE_EXTENSIONS.iter().any(|known| extension == *known))
}

/// None if the file cannot be read.
fn content_of(path: &Path) -> Option<u64> {
    let size = path.metadata().ok()?.len();
    let mut hasher = DefaultHasher::new();
    (size <= HASHED_BYTES_MAX).then(|| std::fs::read(path).ok()).hash(&mut hasher);
    Some(hasher.finish() ^ size)
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::time::SystemTime;

    use super::*;

    /// Appends, so that the size changes even if the time does not.
    fn touch(folder: &Path, name: &str) {
        let path = folder.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::File::options().create(true).append(true).open(path).unwrap().write_all(b"x").unwrap();
    }

    async fn watch(folder: &Path) -> Watch {
        ["src/shop.js", "state.json", "env/pyvenv.cfg"].iter().for_each(|name| touch(folder, name));
        let mut watch = Watch::new(folder.to_owned(), &[folder.join("test.toml")]);
        watch.reset().await;
        watch
    }

    #[tokio::test]
    async fn dependencies_and_logs_are_not_watched() {
        let folder = tempfile::tempdir().unwrap();
        let mut watch = watch(folder.path()).await;
        for name in ["node_modules/a/b.js", ".git/index", "src/__pycache__/a", "env/lib/a.py", "shop.log"] {
            touch(folder.path(), name);
        }
        assert_eq!(watch.edited(Writer::User).await, None);
        std::fs::remove_file(folder.path().join("src/shop.js")).unwrap();
        assert_eq!(watch.edited(Writer::User).await.as_deref(), Some("src/shop.js"));
    }

    #[tokio::test]
    async fn idle_service_owns_only_the_files_that_it_keeps_writing() {
        let folder = tempfile::tempdir().unwrap();
        let mut watch = watch(folder.path()).await;
        for names in [&["state.json", "src/shop.js"][..], &["state.json"]] {
            names.iter().for_each(|name| touch(folder.path(), name));
            assert_eq!(watch.edited(Writer::Service).await, None);
        }
        ["state.json", "src/shop.js"].iter().for_each(|name| touch(folder.path(), name));
        assert_eq!(watch.edited(Writer::UserOrTimer).await.as_deref(), Some("src/shop.js"));
        touch(folder.path(), "state.json");
        assert_eq!(watch.edited(Writer::UserOrTimer).await, None);
    }

    #[tokio::test]
    async fn each_save_during_a_build_is_an_edit_and_the_build_is_none() {
        let folder = tempfile::tempdir().unwrap();
        let mut watch = watch(folder.path()).await;
        for _ in 0..3 {
            ["dist/shop.js", "state.json"].iter().for_each(|name| touch(folder.path(), name));
            assert_eq!(watch.edited(Writer::Build).await, None);
            touch(folder.path(), "src/shop.js");
            assert_eq!(watch.edited(Writer::Build).await.as_deref(), Some("src/shop.js"));
        }
        let source = std::fs::File::options().write(true).open(folder.path().join("src/shop.js")).unwrap();
        source.set_modified(SystemTime::UNIX_EPOCH).unwrap();
        assert_eq!((watch.edited(Writer::Build).await, watch.passed_over_source()), (None, None));
        touch(folder.path(), "src/shop.js");
        assert_eq!(watch.edited(Writer::Service).await, None);
        assert_eq!(watch.passed_over_source().as_deref(), Some("src/shop.js"));
    }

    #[tokio::test]
    async fn files_of_the_service_are_no_edits() {
        let folder = tempfile::tempdir().unwrap();
        let mut watch = watch(folder.path()).await;
        touch(folder.path(), "state.json");
        assert_eq!(watch.edited(Writer::Service).await, None);
        for _ in 0..2 {
            ["state.json", "upload-1"].iter().for_each(|name| touch(folder.path(), name));
            assert_eq!(watch.edited(Writer::Either).await, None);
        }
        assert_eq!(watch.passed_over(), ["state.json", "upload-1"]);
        touch(folder.path(), "src/shop.js");
        assert_eq!(watch.edited(Writer::Either).await.as_deref(), Some("src/shop.js"));
        touch(folder.path(), "state.json");
        assert_eq!(watch.edited(Writer::User).await.as_deref(), Some("state.json"));
    }
}
