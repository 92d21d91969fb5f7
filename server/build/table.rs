//! Generates the Rust source of the table of embedded files.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Lists the content hashes of the page's script, wasm and stylesheet, as lines such as `js: 0a1b`.
const HASH_FILE: &str = "hash.txt";

/// The source of `VERSION` and `FILES`; both are empty without a site.
///
/// Leptos reads hashes only from a file, which an installed program does not have. So the three hashed files are renamed to
/// `interleave.VERSION.KIND`, where `VERSION` changes whenever one of them does.
pub(crate) fn source(site: Option<&Path>) -> Result<String, String> {
    let (version, rows) = match site {
        Some(site) => version_and_rows(site).map_err(|error| {
            format!("Cannot embed the site {}: {error}. Build it with `./dev build`.", site.display())
        })?,
        None => Default::default(),
    };
    Ok(format!("const VERSION: &str = {version:?};\nstatic FILES: &[(&str, &[u8])] = &[\n{rows}];\n"))
}

fn version_and_rows(site: &Path) -> io::Result<(String, String)> {
    let site = site.canonicalize()?;
    let hashes = fs::read_to_string(site.join(HASH_FILE))?;
    let mut hasher = DefaultHasher::new();
    hashes.hash(&mut hasher);
    let version = format!("{:016x}", hasher.finish());
    let mut rows = Vec::new();
    for file in files_below(&site)? {
        let mut path = format!("/{}", file.strip_prefix(&site).map_err(io::Error::other)?.display());
        for (kind, hash) in hashes.lines().filter_map(|line| line.split_once(": ")) {
            path = path.replace(&format!(".{hash}.{kind}"), &format!(".{version}.{kind}"));
        }
        rows.push(format!("    ({path:?}, include_bytes!({:?})),\n", file.display().to_string()));
    }
    rows.sort();
    Ok((version, rows.concat()))
}

fn files_below(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_below(&path)?);
        } else {
            files.push(path);
        }
    }
    Ok(files)
}
