//! Keeps the classes that have ended beside the current one, as `class-DATE.json`.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::UNIX_EPOCH;

use app::ui::units::moment;
use regex::Regex;

use super::{read_bytes, write};

const CLASSES_KEPT: usize = 5;
/// The names that the archive gives. A day's further classes get a number.
static NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"^class-\d{4}-\d\d-\d\d(-\d+)?\.json$").expect("the pattern is valid"));
/// The join code with the teacher's key, and the ids of guests and voters. A pattern also finds them in a damaged file.
static CREDENTIALS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#""keys"\s*:\s*\{[^}]*\}?,?|"(id|voter)"\s*:\s*"[^"]*",?"#).expect("the pattern is valid")
});

/// Copies the class at `path` without its credentials, and returns the copy's path; none if there is no class.
pub(super) fn keep(path: &Path) -> Result<Option<PathBuf>, String> {
    copy(path).map_err(|error| {
        format!("The class in {} cannot be kept, so no new one begins: {error}.", path.display())
    })
}

fn copy(path: &Path) -> io::Result<Option<PathBuf>> {
    let Some(bytes) = read_bytes(path)? else { return Ok(None) };
    let changed = fs::metadata(path)?.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    let changed = moment(changed.as_secs() * 1_000);
    let date = changed.split(' ').next().unwrap_or_default();
    let mut earlier = Vec::new();
    for entry in fs::read_dir(path.parent().unwrap_or(path))? {
        let entry = entry?;
        if NAME.is_match(&entry.file_name().to_string_lossy()) {
            earlier.push((entry.metadata()?.modified()?, entry.path()));
        }
    }
    let numbered = (2..).map(|number| path.with_file_name(format!("class-{date}-{number}.json")));
    let mut names = std::iter::once(path.with_file_name(format!("class-{date}.json"))).chain(numbered);
    let copy = names.find(|name| earlier.iter().all(|(_, taken)| taken != name)).unwrap_or_default();
    write(&copy, CREDENTIALS.replace_all(&String::from_utf8_lossy(&bytes), "").as_bytes())?;
    earlier.sort();
    earlier.iter().rev().skip(CLASSES_KEPT - 1).try_for_each(|(_, oldest)| fs::remove_file(oldest))?;
    Ok(Some(copy))
}
