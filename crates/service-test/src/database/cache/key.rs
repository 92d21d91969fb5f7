//! The cache key of a setup: its folder, its commands and SQL, and the files that `[setup] cache` names.

use std::collections::BTreeSet;
use std::io::Read;
use std::path::{Path, PathBuf};

use glob::Pattern;
use sha2::{Digest, Sha256};
use text::clip;

use crate::limits::CACHE_KEY_FILES_MAX;

/// A folder left out of the cache key, because Python writes to it while it runs migrations.
const GENERATED_FOLDER: &str = "__pycache__";
/// Increase this to invalidate existing entries when the rules for what may be cached become stricter.
const RULES_VERSION: &str = "2";
const READ_BYTES_MAX: usize = 64 * 1024;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SetupKey {
    folder: PathBuf,
    patterns: Vec<String>,
    texts_hash: String,
    files_hash: String,
    files: usize,
}

impl SetupKey {
    /// Computes the key from `parts` (the setup's text and environment) and the files that match `patterns`.
    /// Patterns are relative to `folder`, and a matching folder includes all its files.
    pub(crate) fn new(folder: &Path, parts: &[&str], patterns: &[String]) -> Result<Self, String> {
        // Join with "." because `folder` is empty if the test file was given by a bare file name.
        let folder =
            Path::new(".").join(folder).canonicalize().map_err(|error| unreadable(folder, &error))?;
        let files = matching_files(&folder, patterns)?;
        Ok(Self {
            texts_hash: hash(parts.iter().map(|part| part.as_bytes())),
            files_hash: hash_files(&files)?,
            files: files.len(),
            patterns: patterns.to_vec(),
            folder,
        })
    }

    /// Lists the inputs of the cache key, as a phrase for the report.
    pub(crate) fn describe(&self) -> String {
        let patterns =
            self.patterns.iter().map(|pattern| format!("{:?}", clip(pattern))).collect::<Vec<_>>().join(", ");
        let setup = "the setup's text and the file's env";
        match self.files {
            0 => format!("{setup}, and the server's version"),
            1 => format!("{setup}, the server's version, and 1 file that matches {patterns}"),
            files => format!("{setup}, the server's version, and {files} files that match {patterns}"),
        }
    }

    /// Whether the setup may be cached on disk, which needs `cache` patterns to detect changed migrations.
    pub(crate) fn outlives_command(&self) -> bool {
        !self.patterns.is_empty()
    }

    /// The cache entry's name: a hash of this key, our version and the description of the server.
    pub(super) fn entry_name(&self, server: &str) -> String {
        let texts = [env!("CARGO_PKG_VERSION"), RULES_VERSION, server, &self.texts_hash, &self.files_hash];
        hash(texts.map(str::as_bytes).into_iter().chain([self.folder.as_os_str().as_encoded_bytes()]))
    }

    /// A hash that identifies the setup by its text and folder alone, whatever its files or the server.
    pub(super) fn setup_name(&self) -> String {
        hash([self.texts_hash.as_bytes(), self.folder.as_os_str().as_encoded_bytes()])
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(super) fn check_unchanged(&self) -> Result<(), String> {
        if hash_files(&matching_files(&self.folder, &self.patterns)?)? == self.files_hash {
            return Ok(());
        }
        Err("files that `cache` names changed while it ran".into())
    }
}

fn matching_files(folder: &Path, patterns: &[String]) -> Result<BTreeSet<PathBuf>, String> {
    let escaped = |path: &Path| PathBuf::from(Pattern::escape(&path.to_string_lossy()));
    let mut files = BTreeSet::new();
    for pattern in patterns {
        let named = |cause: String| format!("the pattern {:?} of `cache` {cause}", clip(pattern));
        let mut full = escaped(folder).join(pattern);
        // At the end, `**` alone would match only folders.
        if full.ends_with("**") {
            full.push("*");
        }
        let mut paths = expand(&full).map_err(named)?;
        if !full.ends_with("**/*") {
            for inner in
                paths.iter().filter(|path| path.is_dir()).map(|path| escaped(path)).collect::<Vec<_>>()
            {
                paths.extend(expand(&inner.join("**/*")).map_err(named)?);
                if paths.len() > CACHE_KEY_FILES_MAX {
                    return Err(named(too_many()));
                }
            }
        }
        paths.retain(|path| {
            path.is_file() && !path.parent().is_some_and(|parent| parent.ends_with(GENERATED_FOLDER))
        });
        if paths.is_empty() {
            return Err(named(format!("matches no file in {}", folder.display())));
        }
        files.extend(paths);
    }
    Ok(files)
}

fn expand(pattern: &Path) -> Result<BTreeSet<PathBuf>, String> {
    let paths =
        glob::glob(&pattern.to_string_lossy()).map_err(|error| format!("is not valid: {}", error.msg))?;
    let paths: Result<BTreeSet<_>, _> = paths.take(CACHE_KEY_FILES_MAX + 1).collect();
    let paths = paths.map_err(|error| format!("fails: {}", unreadable(error.path(), error.error())))?;
    if paths.len() > CACHE_KEY_FILES_MAX { Err(too_many()) } else { Ok(paths) }
}

fn too_many() -> String {
    format!("matches more than the limit of {CACHE_KEY_FILES_MAX} files")
}

fn unreadable(path: &Path, error: &std::io::Error) -> String {
    format!("{} cannot be read: {error}", path.display())
}

fn hash_files(files: &BTreeSet<PathBuf>) -> Result<String, String> {
    let mut all = Sha256::new();
    let mut buffer = vec![0; READ_BYTES_MAX];
    for path in files {
        let mut file = std::fs::File::open(path).map_err(|error| unreadable(path, &error))?;
        let mut one = Sha256::new_with_prefix(hash([path.as_os_str().as_encoded_bytes()]));
        loop {
            match file.read(&mut buffer).map_err(|error| unreadable(path, &error))? {
                0 => break,
                length => one.update(&buffer[..length]),
            }
        }
        all.update(one.finalize());
    }
    Ok(hex(all))
}

/// Hashes `parts` with SHA-256. Length prefixes keep `["a", "b"]` distinct from `["ab", ""]`.
pub(super) fn hash<'a>(parts: impl IntoIterator<Item = &'a [u8]>) -> String {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update((part.len() as u64).to_be_bytes());
        hasher.update(part);
    }
    hex(hasher)
}

fn hex(hasher: Sha256) -> String {
    hasher.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
}
