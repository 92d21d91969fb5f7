//! Collects the site's files in memory and updates the output folder to match them.
//!
//! Files under `pkg/` that are named by a content hash, `interleave.HASH.js`, may be cached forever. `hash.txt` gives
//! leptos the hashes in its own format: one line each for `js`, `wasm` and `css`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use xxhash_rust::xxh3::xxh3_64;

use crate::compress::Level;
use crate::disk::{files_below, remove_unwanted, write_if_changed};
use crate::sizes::{Download, kilobytes};
use crate::{OUTPUT_NAME, compress};

/// The file in which leptos looks up the hashes. It also marks the folder as ours, so that stale files may be removed.
const HASH_FILE: &str = "hash.txt";
/// `./dev watch` writes this file to make an open page reload, so the builder must not remove it.
const RELOAD_FILE: &str = "pkg/reload.txt";
/// Exists while the compressed copies may have the low compression level, so that the next normal build replaces them.
const FAST_FILE: &str = "fast-compression.txt";

/// The suffix of lazily loaded modules.
const PART: &str = "-later.wasm";

/// The three files whose names carry a hash.
#[derive(Clone, Copy)]
pub(crate) enum HashedFile {
    /// The glue that loads the page's program.
    Js,
    /// The program.
    Wasm,
    /// The bundled stylesheet.
    Css,
}

impl HashedFile {
    /// Returns the file extension, which is also the key in `hash.txt`.
    fn extension(self) -> &'static str {
        match self {
            HashedFile::Js => "js",
            HashedFile::Wasm => "wasm",
            HashedFile::Css => "css",
        }
    }
}

/// All files of the site, by path. Paths use `/` on every system.
pub(crate) struct Site {
    files: BTreeMap<String, Vec<u8>>,
    hashes: String,
    compression: Option<Level>,
}

impl Site {
    /// Creates an empty site. With a `compression` level, each file that gains from it gets a `.br` and a `.gz` copy.
    pub(crate) fn new(compression: Option<Level>) -> Self {
        Site { files: BTreeMap::new(), hashes: String::new(), compression }
    }

    /// Adds a file that is named by its content hash.
    pub(crate) fn add_hashed(&mut self, kind: HashedFile, content: Vec<u8>) {
        let extension = kind.extension();
        let hash = format!("{:016x}", xxh3_64(&content));
        self.hashes.push_str(&format!("{extension}: {hash}\n"));
        self.add(&format!("pkg/{OUTPUT_NAME}.{hash}.{extension}"), content);
    }

    /// Adds a lazily loaded module, and returns its name.
    pub(crate) fn add_part(&mut self, content: Vec<u8>) -> String {
        let name = format!("{OUTPUT_NAME}.{:016x}{PART}", xxh3_64(&content));
        self.add(&format!("pkg/{name}"), content);
        name
    }

    /// Adds a file with a fixed name.
    pub(crate) fn add(&mut self, path: &str, content: Vec<u8>) {
        self.files.insert(path.to_owned(), content);
    }

    /// Writes the site to the folder. Returns a report with a line for each hashed file, and the compressed download
    /// sizes.
    ///
    /// The order keeps a running server working: new files first, then the hashes that name them, then the removal of
    /// old files.
    pub(crate) fn write(&self, folder: &Path) -> Result<(String, Download)> {
        claim(folder)?;
        let mut report = String::new();
        let mut download = Download::default();
        let mut wanted = BTreeSet::from([HASH_FILE.to_owned(), RELOAD_FILE.to_owned()]);
        let must_recompress = self.compression == Some(Level::Best) && folder.join(FAST_FILE).exists();
        if self.compression == Some(Level::Fast) {
            write_if_changed(&folder.join(FAST_FILE), b"")?;
            wanted.insert(FAST_FILE.to_owned());
        }
        for (path, content) in &self.files {
            let changed = write_if_changed(&folder.join(path), content)?;
            wanted.insert(path.clone());
            let mut sizes = kilobytes(content.len());
            if let Some(level) = self.compression.filter(|_| compress::is_compressible(path)) {
                let is_stale = changed || must_recompress;
                let (brotli, gzip) = (format!("{path}.br"), format!("{path}.gz"));
                let compressed =
                    write_copy(&folder.join(&brotli), is_stale, || compress::brotli(content, level))?;
                let gzipped = write_copy(&folder.join(&gzip), is_stale, || compress::gzip(content, level))?;
                match (self.is_hashed(path), path.ends_with(PART)) {
                    (true, true) => download.later += compressed,
                    (true, false) => download.first += compressed,
                    _ => {}
                }
                sizes += &format!(", brotli {}, gzip {}", kilobytes(compressed), kilobytes(gzipped));
                wanted.extend([brotli, gzip]);
            }
            if self.is_hashed(path) {
                report += &format!("    {path}  {sizes}\n");
            }
        }
        write_if_changed(&folder.join(HASH_FILE), self.hashes.as_bytes())?;
        remove_unwanted(folder, &wanted)?;
        Ok((report, download))
    }

    fn is_hashed(&self, path: &str) -> bool {
        path.strip_prefix("pkg/").is_some_and(|name| name.starts_with(&format!("{OUTPUT_NAME}.")))
    }
}

/// Rejects a folder that the builder did not make, because unknown files in it are about to be removed.
fn claim(folder: &Path) -> Result<()> {
    let mark = folder.join(HASH_FILE);
    if !mark.is_file() {
        ensure!(
            files_below(folder)?.is_empty(),
            "{} holds files but no {HASH_FILE}, so the builder did not make it; please remove it",
            folder.display()
        );
        fs::create_dir_all(folder)?;
        fs::write(mark, "")?;
    }
    Ok(())
}

/// Writes the compressed copy of a file if it is stale or missing, and returns its size in bytes.
fn write_copy(path: &Path, is_stale: bool, compress: impl FnOnce() -> Result<Vec<u8>>) -> Result<usize> {
    match fs::metadata(path) {
        Ok(present) if !is_stale => Ok(usize::try_from(present.len())?),
        _ => {
            let compressed = compress()?;
            write_if_changed(path, &compressed)?;
            Ok(compressed.len())
        }
    }
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    fn files(folder: &TempDir) -> Vec<String> {
        files_below(folder.path()).unwrap()
    }

    fn site_with_style(style: &str, compression: Option<Level>) -> Site {
        let mut site = Site::new(compression);
        site.add_hashed(HashedFile::Css, style.into());
        site.add("robots.txt", "all welcome".into());
        site
    }

    #[test]
    fn new_content_replaces_old_hashed_files() {
        let folder = TempDir::new().unwrap();
        site_with_style("a {}", Some(Level::Best)).write(folder.path()).unwrap();
        let first = files(&folder);
        site_with_style("b {}", Some(Level::Best)).write(folder.path()).unwrap();
        let second = files(&folder);
        assert_eq!(first.len(), 5, "{first:?}");
        assert_eq!(second.len(), 5, "{second:?}");
        assert_eq!(first.iter().filter(|path| second.contains(path)).count(), 2, "{second:?}");
        let hash = format!("{:016x}", xxh3_64(b"b {}"));
        assert!(second.contains(&format!("pkg/interleave.{hash}.css.br")), "{second:?}");
        assert!(second.contains(&format!("pkg/interleave.{hash}.css.gz")), "{second:?}");
        assert_eq!(fs::read_to_string(folder.path().join("hash.txt")).unwrap(), format!("css: {hash}\n"));
    }

    #[test]
    fn second_run_writes_nothing() {
        let folder = TempDir::new().unwrap();
        let site = site_with_style("a {}", Some(Level::Best));
        site.write(folder.path()).unwrap();
        let times = |folder: &TempDir| -> Vec<_> {
            let modified =
                |path: &String| fs::metadata(folder.path().join(path)).unwrap().modified().unwrap();
            files(folder).iter().map(modified).collect()
        };
        let before = times(&folder);
        site.write(folder.path()).unwrap();
        assert_eq!(times(&folder), before);
    }

    #[test]
    fn quick_build_leaves_no_stale_copies() {
        let folder = TempDir::new().unwrap();
        site_with_style("a {}", Some(Level::Best)).write(folder.path()).unwrap();
        site_with_style("a {}", None).write(folder.path()).unwrap();
        assert!(files(&folder).iter().all(|path| !path.ends_with(".br") && !path.ends_with(".gz")));
    }

    #[test]
    fn normal_build_replaces_fast_copies() {
        let folder = TempDir::new().unwrap();
        let style: String = (0..500).map(|number| format!(".row-{number} {{ order: {number} }}\n")).collect();
        let size = |level| site_with_style(&style, Some(level)).write(folder.path()).unwrap().1.first;
        let (fast, best) = (size(Level::Fast), size(Level::Best));
        assert_ne!(best, fast);
        assert_eq!(best, compress::brotli(style.as_bytes(), Level::Best).unwrap().len());
        assert!(!folder.path().join(FAST_FILE).exists());
    }

    #[test]
    fn foreign_folder_is_refused() {
        let folder = TempDir::new().unwrap();
        fs::write(folder.path().join("letter.txt"), "dear").unwrap();
        assert!(site_with_style("a {}", None).write(folder.path()).is_err());
        assert_eq!(files(&folder), ["letter.txt"]);
    }
}
