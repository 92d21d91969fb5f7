//! Collects the variables that a command may see: from the test file, our environment and `.env*` files.

use std::fmt;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use text::dotenv::{VALUE_BYTES_MAX, assignments, braced};
use text::{clip, one_line};

use crate::limits::{ENV_FILE_BYTES_MAX, ENV_FILES_MAX, ENV_SETTINGS_MAX};

/// How many parent folders of a command's working directory are searched for `.env*` files.
const LEVELS_MAX: usize = 6;
/// The most `${NAME}` references expanded in one value, which also stops cycles.
const REFERENCES_MAX: usize = 64;
const REPOSITORY_MARKERS: [&str; 3] = [".git", ".hg", ".jj"];

#[derive(Debug, Clone)]
pub(crate) struct Setting {
    pub name: String,
    /// The variable's value, with `${NAME}` references expanded if it comes from a `.env*` file.
    pub value: String,
    pub written: String,
    pub origin: Origin,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    TestFile,
    Environment,
    /// A `.env*` file, with its path relative to the command's working directory.
    File(String),
}

impl fmt::Display for Origin {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TestFile => formatter.write_str("the test file"),
            Self::Environment => formatter.write_str("the environment"),
            Self::File(path) => formatter.write_str(&clip(&one_line(path))),
        }
    }
}

impl Setting {
    /// Whether a command with this `env` in the test file gets this value, and not another.
    pub(crate) fn applies(&self, env: &[(String, String)]) -> bool {
        match env.iter().find(|(name, _)| *name == self.name) {
            Some((_, value)) => self.origin == Origin::TestFile && *value == self.written,
            None => self.origin != Origin::TestFile,
        }
    }

    /// The variable's name and source for a message, such as "DB_URL in .env".
    pub(crate) fn label(&self) -> String {
        format!("{} in {}", clip(&self.name), self.origin)
    }
}

/// The environment variables of this program, which the processes under test inherit.
pub(crate) fn inherited() -> Vec<(String, String)> {
    let variables = std::env::vars_os();
    variables
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.to_string_lossy().into())))
        .collect()
}

/// All variables from the test file, the environment and `.env*` files, by precedence. Names may repeat.
pub(crate) fn settings(
    folders: &[&Path],
    own_env: &[(String, String)],
    inherited: Vec<(String, String)>,
) -> Vec<Setting> {
    let mut sources = vec![(Origin::TestFile, own_env.to_vec()), (Origin::Environment, inherited)];
    for (path, shown) in files(folders) {
        // Reverse the lines, because a file's last assignment to a name takes precedence.
        let pairs = read(&path).map(|text| parse(&text).into_iter().rev().collect());
        sources.push((Origin::File(shown), pairs.unwrap_or_default()));
    }
    let mut settings = Vec::new();
    for (origin, pairs) in &sources {
        let lookup = |name: &str| {
            let mut all = pairs.iter().chain(sources.iter().flat_map(|(_, pairs)| pairs));
            all.find(|(other, _)| other == name).map(|(_, value)| value.as_str())
        };
        for (name, written) in pairs {
            let value = match origin {
                Origin::File(_) => expand(written, &lookup, &mut { REFERENCES_MAX }),
                Origin::TestFile | Origin::Environment => written.clone(),
            };
            settings.push(Setting {
                name: name.clone(),
                value,
                written: written.clone(),
                origin: origin.clone(),
            });
        }
    }
    settings
}

/// Finds the `.env*` files in `folders`, their parents and `prisma/`, nearest first, as (path, display name).
fn files(folders: &[&Path]) -> Vec<(PathBuf, String)> {
    let mut files: Vec<(PathBuf, String)> = Vec::new();
    for start in folders.iter().filter_map(|folder| folder.canonicalize().ok()) {
        for (level, folder) in project_folders(&start).into_iter().enumerate() {
            for inner in ["", "prisma/"] {
                for name in env_file_names(&folder.join(inner)) {
                    let path = folder.join(inner).join(&name);
                    if files.len() < ENV_FILES_MAX && files.iter().all(|(known, _)| *known != path) {
                        files.push((path, format!("{}{inner}{name}", "../".repeat(level))));
                    }
                }
            }
        }
    }
    files
}

/// `start` and its parents up to the repository root. Outside a repository, stops before the home folder or a
/// top-level folder such as `/usr`, unless that has a build manifest.
fn project_folders(start: &Path) -> Vec<&Path> {
    let home = std::env::home_dir().and_then(|home| home.canonicalize().ok());
    let is_outside = |folder: &Path| Some(folder) == home.as_deref() || folder.components().count() <= 2;
    let is_root = |folder: &Path| REPOSITORY_MARKERS.iter().any(|marker| folder.join(marker).exists());
    let all: Vec<_> = start.ancestors().take(LEVELS_MAX + 1).collect();
    let count = match all.iter().position(|folder| is_root(folder)) {
        Some(root) => root + 1,
        None => all.iter().position(|folder| is_outside(folder) && !is_project(folder)).unwrap_or(all.len()),
    };
    all[..count.max(1)].to_vec()
}

/// The nearest folder that has a project's manifest, or else the folder itself.
pub(crate) fn project_of(folder: &Path) -> &Path {
    project_folders(folder).into_iter().find(|folder| is_project(folder)).unwrap_or(folder)
}

/// Whether a folder has a build manifest, which makes even a top-level folder such as `/app` a project.
fn is_project(folder: &Path) -> bool {
    let manifests = [
        "package.json",
        "pyproject.toml",
        "requirements.txt",
        "manage.py",
        "Gemfile",
        "go.mod",
        "pom.xml",
        "build.gradle",
        "build.gradle.kts",
        "Cargo.toml",
        "composer.json",
        "mix.exs",
    ];
    manifests.iter().any(|manifest| folder.join(manifest).is_file())
}

fn env_file_names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    // Accept only regular files: `.env` may be a Python virtualenv, or a named pipe that would block.
    let mut names: Vec<_> =
        names.filter(|name| name.starts_with(".env") && folder.join(name).is_file()).collect();
    names.sort();
    names
}

fn read(path: &Path) -> Option<String> {
    let mut bytes = Vec::new();
    File::open(path).ok()?.take(ENV_FILE_BYTES_MAX).read_to_end(&mut bytes).ok()?;
    Some(text::decode_lossy(&bytes))
}

fn is_name_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// The variables of a `.env` file. Those inside quotes count too, so that an unclosed quote hides no later one.
fn parse(text: &str) -> Vec<(String, String)> {
    assignments(text).take(ENV_SETTINGS_MAX).map(|found| (found.name, found.value)).collect()
}

/// Replaces `$NAME`, `${NAME}` and `${NAME:-default}`. A name without a value stays as it is written.
fn expand<'a>(text: &str, lookup: &impl Fn(&str) -> Option<&'a str>, references_left: &mut usize) -> String {
    let mut expanded = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        expanded.push_str(before);
        let (reference, later) = match braced(after) {
            Some(parts) => parts,
            None => after.split_at(after.find(|letter| !is_name_letter(letter)).unwrap_or(after.len())),
        };
        let (name, operation) =
            reference.split_at(reference.find(|letter| !is_name_letter(letter)).unwrap_or(reference.len()));
        let default = operation.trim_start_matches(':').strip_prefix('-');
        let mut value = None;
        if *references_left > 0 && expanded.len() < VALUE_BYTES_MAX {
            *references_left -= 1;
            // Use the default for a self-reference such as `A=${A:-default}`.
            value = lookup(name).filter(|value| *value != text && !value.is_empty()).or(default);
        }
        match value {
            Some(value) => expanded.push_str(&expand(value, lookup, references_left)),
            None => expanded.push_str(&rest[before.len()..rest.len() - later.len()]),
        }
        rest = later;
    }
    expanded + rest
}
