//! Keeps the classes that have ended beside the current one, as `class-DATE.json`. It never deletes one.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::UNIX_EPOCH;

use app::ui::units::moment;
use regex::Regex;

use super::{parse, read_bytes, write};

/// The join code with the teacher's key, and the ids of guests and voters. A pattern also finds them in a damaged file.
static CREDENTIALS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#""keys"\s*:\s*\{[^}]*\}?,?|"(id|voter)"\s*:\s*"[^"]*",?"#).expect("the pattern is valid")
});

/// Copies the class at `path` without its credentials, and returns the copy's path; none if there is no class with guests.
pub(super) fn keep(path: &Path) -> Result<Option<PathBuf>, String> {
    copy(path).map_err(|error| {
        format!("The class in {} cannot be kept, so no new one begins: {error}.", path.display())
    })
}

fn copy(path: &Path) -> io::Result<Option<PathBuf>> {
    let Some(bytes) = read_bytes(path)? else { return Ok(None) };
    // A file that is damaged or from a newer version may have guests.
    if parse(&bytes).is_ok_and(|class| !class.has_guests()) {
        return Ok(None);
    }
    let changed = fs::metadata(path)?.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    let changed = moment(changed.as_secs() * 1_000);
    let date = changed.split(' ').next().unwrap_or_default();
    let numbered = (2..).map(|number| path.with_file_name(format!("class-{date}-{number}.json")));
    let mut names = std::iter::once(path.with_file_name(format!("class-{date}.json"))).chain(numbered);
    let copy = names.find(|name| !name.exists()).unwrap_or_default();
    write(&copy, CREDENTIALS.replace_all(&String::from_utf8_lossy(&bytes), "").as_bytes())?;
    Ok(Some(copy))
}
