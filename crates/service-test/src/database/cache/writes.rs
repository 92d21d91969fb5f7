//! Finds project files that the setup command wrote, which a cached database dump would not recreate.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use text::{clip, one_line};
use walkdir::{DirEntry, WalkDir};

use crate::limits::PROJECT_FILES_MAX;
use crate::process::environment::dotenv::project_of;

/// The tolerance for file timestamps, whose clock lags by up to one kernel tick.
const CLOCK_LAG: Duration = Duration::from_millis(10);
/// Folders of version control, editors and caches, whose changes do not count as build output.
const IGNORED_NAMES: [&str; 7] = [".git", ".hg", ".jj", ".idea", ".cache", "__pycache__", "bootsnap"];
const IGNORED_EXTENSIONS: [&str; 3] = ["log", "pid", "swp"];

fn is_ignored(entry: &DirEntry) -> bool {
    let is_named = IGNORED_NAMES.iter().any(|name| entry.file_name() == *name);
    let has_extension = |extension: &&str| entry.path().extension().is_some_and(|own| own == *extension);
    entry.depth() > 0 && (is_named || IGNORED_EXTENSIONS.iter().any(has_extension))
}

/// Whether a file changed at or after the Unix time `since`. Uses ctime, because a copy may preserve mtime.
fn has_changed(entry: &DirEntry, since: Duration) -> bool {
    let changed = |metadata: std::fs::Metadata| {
        Duration::new(metadata.ctime().try_into().unwrap_or_default(), metadata.ctime_nsec() as u32)
    };
    !entry.file_type().is_dir()
        && entry.path().symlink_metadata().is_ok_and(|metadata| changed(metadata) >= since)
}

/// Finds a file changed after `since` in the project that contains `folder`. Fails on too many files.
pub(crate) fn written_file(folder: &Path, since: SystemTime) -> Result<Option<String>, String> {
    let project = project_of(folder);
    let since = since.duration_since(UNIX_EPOCH).unwrap_or_default().saturating_sub(CLOCK_LAG);
    let entries = WalkDir::new(project).same_file_system(true).into_iter();
    for (count, entry) in entries.filter_entry(|entry| !is_ignored(entry)).flatten().enumerate() {
        if has_changed(&entry, since) {
            let path = entry.path().strip_prefix(project).unwrap_or(entry.path());
            return Ok(Some(clip(&one_line(&path.to_string_lossy()))));
        } else if count >= PROJECT_FILES_MAX {
            return Err(format!(
                "the project has more than the limit of {PROJECT_FILES_MAX} files, among which its command may have written one"
            ));
        }
    }
    Ok(None)
}
