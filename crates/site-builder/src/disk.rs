//! Reads and writes the site's files safely while a server is reading them.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

/// Returns the sorted, relative paths of all files below `folder`; empty if the folder does not exist.
pub(crate) fn files_below(folder: &Path) -> Result<Vec<String>> {
    let mut found = Vec::new();
    if folder.is_dir() {
        collect(folder, "", &mut found)?;
    }
    found.sort();
    Ok(found)
}

fn collect(folder: &Path, prefix: &str, found: &mut Vec<String>) -> Result<()> {
    for entry in fs::read_dir(folder).with_context(|| format!("listing {}", folder.display()))? {
        let entry = entry?;
        let name = entry.file_name();
        let name = name.to_str().with_context(|| format!("the file name {name:?} is not text"))?;
        if entry.path().is_dir() {
            collect(&entry.path(), &format!("{prefix}{name}/"), found)?;
        } else {
            found.push(format!("{prefix}{name}"));
        }
    }
    Ok(())
}

/// Writes a file unless it already holds `content`, and returns whether it wrote.
///
/// The write is atomic, so a running server sees the old file or the new one.
pub(crate) fn write_if_changed(path: &Path, content: &[u8]) -> Result<bool> {
    if fs::read(path).is_ok_and(|present| present == content) {
        return Ok(false);
    }
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    let mut draft = path.as_os_str().to_owned();
    draft.push(".draft");
    fs::write(&draft, content).with_context(|| format!("writing {}", path.display()))?;
    fs::rename(&draft, path)?;
    Ok(true)
}

/// Removes all files below `folder` whose paths are not `wanted`.
pub(crate) fn remove_unwanted(folder: &Path, wanted: &BTreeSet<String>) -> Result<()> {
    for path in files_below(folder)?.iter().filter(|path| !wanted.contains(*path)) {
        fs::remove_file(folder.join(path)).with_context(|| format!("removing {path}"))?;
    }
    Ok(())
}
