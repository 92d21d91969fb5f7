//! Reads and searches a project's files within limits. A file that cannot be read counts as empty.

use std::path::{Component, Path, PathBuf};

use walkdir::WalkDir;

use super::variables::is_of_project;

pub(super) const BYTES_MAX: usize = 1024 * 1024;
const ENTRIES_MAX: usize = 20_000;
const SOURCES_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Deep enough for the packages of Java.
pub(super) const DEPTH_MAX: usize = 16;
const SOURCE_EXTENSIONS: [&str; 9] = ["go", "java", "kt", "js", "mjs", "cjs", "ts", "py", "rb"];

/// A pattern that is compiled once.
macro_rules! pattern {
    ($text:expr) => {{
        static PATTERN: std::sync::LazyLock<regex::Regex> =
            std::sync::LazyLock::new(|| regex::Regex::new($text).expect("the tests compile it"));
        &*PATTERN
    }};
}
pub(super) use pattern;

pub(super) fn read(path: &Path) -> String {
    // Opening a pipe would wait for its writer.
    let text = path.is_file().then(|| text::file::read(path, BYTES_MAX).ok());
    text.flatten().unwrap_or_default().replace('\r', "\n")
}

/// In the order of their names, without dependencies, tests and what was built.
pub(super) fn below(folder: &Path, depth: usize) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = WalkDir::new(folder).max_depth(depth).sort_by_file_name().into_iter();
    let entries = entries.filter_entry(is_of_project).flatten().take(ENTRIES_MAX);
    entries.map(walkdir::DirEntry::into_path).filter(|path| path.is_file())
}

/// The code below a folder, as one text.
pub(super) fn sources(folder: &Path) -> String {
    let mut text = String::new();
    for path in below(folder, DEPTH_MAX).filter(|path| is_source(path)) {
        text += &read(&path);
        if text.len() > SOURCES_BYTES_MAX {
            break;
        }
    }
    text
}

pub(super) fn is_source(path: &Path) -> bool {
    SOURCE_EXTENSIONS.contains(&extension(path)) && !pattern!(r"[_.](test|spec)\.\w+$").is_match(name(path))
}

pub(super) fn name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

pub(super) fn extension(path: &Path) -> &str {
    path.extension().and_then(|name| name.to_str()).unwrap_or_default()
}

pub(super) fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

/// Joins a path to an absolute one, and removes `.` and `..`. The result need not exist.
pub(super) fn join(folder: &Path, path: impl AsRef<Path>) -> PathBuf {
    let mut joined = PathBuf::new();
    for component in folder.join(path).components() {
        match component {
            Component::ParentDir => drop(joined.pop()),
            other => joined.push(other),
        }
    }
    joined
}

/// The way from one absolute path to another.
pub(super) fn relative(from: &Path, to: &Path) -> String {
    let shared = from.components().zip(to.components()).take_while(|(one, other)| one == other).count();
    let up = from.components().skip(shared).map(|_| Component::ParentDir);
    let way = PathBuf::from_iter(up.chain(to.components().skip(shared)));
    if way.as_os_str().is_empty() { ".".into() } else { way.to_string_lossy().into_owned() }
}

/// One word for the shell. Placeholders stay readable.
pub(super) fn quoted(word: &str) -> String {
    match pattern!(r"^(?:[\w@%+=:,./-]|\{\{[\w:-]+\}\})+$").is_match(word) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}

/// A command of one folder, for a shell in another.
pub(super) fn in_folder(from: &Path, folder: &Path, command: &str) -> String {
    if from == folder {
        command.to_owned()
    } else {
        format!("cd {} && {command}", quoted(&relative(from, folder)))
    }
}
