//! Lists the files in a teacher's folder of exercises or lessons.

use std::path::{Path, PathBuf};

/// The files in one folder.
const FILES_MAX: usize = 200;
/// The longest name, without its extension.
const NAME_BYTES_MAX: usize = 64;

/// The files with this extension, by name. Hidden files, such as those of editors, are skipped. `kind` is the word for
/// one file's content.
pub(crate) fn files(folder: &Path, extension: &str, kind: &str) -> Result<Vec<PathBuf>, String> {
    let shown = folder.display();
    let unreadable =
        |error: std::io::Error| format!("The folder of {kind}s {shown} cannot be read: {error}.");
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(folder).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        let (path, is_hidden) = (entry.path(), entry.file_name().to_string_lossy().starts_with('.'));
        if !is_hidden && path.extension().is_some_and(|found| found.eq_ignore_ascii_case(extension)) {
            paths.push(path);
        }
        if paths.len() > FILES_MAX {
            return Err(format!("The folder {shown} has more than the limit of {FILES_MAX} {kind}s."));
        }
    }
    if paths.is_empty() {
        return Err(format!("The folder {shown} has no {kind}; each is a file that ends in .{extension}."));
    }
    paths.sort();
    Ok(paths)
}

/// The name that a file's content has in an address.
pub(crate) fn name_of(path: &Path) -> Result<String, String> {
    let name = path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    if name.len() > NAME_BYTES_MAX
        || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    {
        return Err(format!(
            "{}: the name goes into an address; use up to {NAME_BYTES_MAX} of a-z, 0-9, - and _.",
            path.display()
        ));
    }
    Ok(name)
}
