//! Runs wasm-bindgen to produce the wasm module and the JavaScript glue that a browser loads.
//!
//! As a library, wasm-bindgen is pinned by our lock file. Its command-line tool would have to be installed separately, in
//! exactly the version that the page uses.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use wasm_bindgen_cli_support::Bindgen;
use xxhash_rust::xxh3::xxh3_64;

use crate::disk::files_below;
use crate::split::{LazyModule, SplitModules};
use crate::unsplit;

/// Part of the cache key. Change it when the settings below change.
const SETTINGS: &str = "wasm-bindgen 0.2.132, web, no typescript, no names, split 0.2.4, long texts whole";

/// The folder for the lazily loaded modules.
const PARTS: &str = "parts";
/// The file that says why the wasm could not be split. Later builds and `server/build/nested.rs` warn if it exists.
const SPLIT_FAILURE: &str = "split-failure.txt";

/// The files that make up the page's program.
pub(crate) struct Glue {
    /// The JavaScript module that loads the wasm and gives it the browser's functions.
    pub js: Vec<u8>,
    /// The main wasm module.
    pub wasm: Vec<u8>,
    /// The lazily loaded wasm modules.
    pub parts: Vec<LazyModule>,
    /// Small scripts that dependencies bring along, by their path beside `js`.
    pub snippets: Vec<(String, Vec<u8>)>,
    /// The reason why `wasm` is the whole program and `parts` is empty, if splitting failed.
    pub split_failure: Option<String>,
}

/// Generates the glue for the wasm file at `input`.
///
/// The result is cached in a folder beside the input and reused as long as the input's bytes are the same,
/// because generating takes about a second and most builds do not change the page.
pub(crate) fn generate(input: &Path, name: &str) -> Result<Glue> {
    let bytes = fs::read(input)
        .with_context(|| format!("reading {}: was the page compiled for wasm before?", input.display()))?;
    let key = format!("{SETTINGS}, {name}, {:016x}", xxh3_64(&bytes));
    let cache = Cache { folder: input.with_extension("glue") };
    if !cache.is_for(&key) {
        cache.regenerate(&key, name, &bytes)?;
    }
    cache.read(name)
}

/// The glue copies a string into wasm memory character by character, which took a fifth of the script time for feed
/// frames. This makes long strings use the browser's `TextEncoder`.
fn with_fast_string_copy(glue: &str) -> Result<String> {
    const CHOICE: &str = "if (realloc === undefined) {";
    ensure!(
        glue.matches(CHOICE).count() == 1,
        "wasm-bindgen hands texts over in another way now; see glue.rs"
    );
    Ok(glue.replace(CHOICE, "if (realloc === undefined || arg.length > 1024) {"))
}

/// The folder that caches the last result.
struct Cache {
    folder: PathBuf,
}

impl Cache {
    fn key_file(&self) -> PathBuf {
        self.folder.join("key")
    }

    fn js_file(&self, name: &str) -> PathBuf {
        self.folder.join(format!("{name}.js"))
    }

    fn is_for(&self, key: &str) -> bool {
        fs::read_to_string(self.key_file()).is_ok_and(|cached| cached == key)
    }

    fn regenerate(&self, key: &str, name: &str, bytes: &[u8]) -> Result<()> {
        if let Err(cause) = self.write_split(name, bytes) {
            self.write_whole(name, bytes)
                .with_context(|| format!("preparing the whole wasm, after splitting failed ({cause:#})"))?;
            fs::write(self.folder.join(SPLIT_FAILURE), format!("{cause:#}"))?;
        }
        // The key is written last, so an interrupted result is generated again.
        fs::write(self.key_file(), key)?;
        Ok(())
    }

    fn clear(&self) -> Result<()> {
        if self.folder.exists() {
            fs::remove_dir_all(&self.folder)?;
        }
        Ok(())
    }

    fn write_split(&self, name: &str, bytes: &[u8]) -> Result<()> {
        self.clear()?;
        let pieces = SplitModules::cut(bytes, &self.folder.join("pieces"))?;
        let js = self.run_bindgen(name, pieces.main()?)?;
        fs::write(self.js_file(name), pieces.with_loader(&js)?)?;
        fs::create_dir_all(self.folder.join(PARTS))?;
        for part in pieces.parts()? {
            fs::write(self.folder.join(PARTS).join(&part.name), part.wasm)?;
        }
        Ok(())
    }

    fn write_whole(&self, name: &str, bytes: &[u8]) -> Result<()> {
        self.clear()?;
        let js = self.run_bindgen(name, unsplit::link(bytes)?)?;
        Ok(fs::write(self.js_file(name), js)?)
    }

    /// Writes the main module and the snippets, and returns the JavaScript glue.
    fn run_bindgen(&self, name: &str, wasm: Vec<u8>) -> Result<String> {
        Bindgen::new()
            .input_bytes(name, wasm)
            .web(true)?
            .typescript(false)
            // The pieces call each other through the linker's table.
            .keep_lld_exports(true)
            .demangle(false)
            // Function names are for debuggers, and take two thirds of the file.
            .remove_name_section(true)
            // The page always says where the wasm is; the default would name a file that has no hash.
            .omit_default_module_path(true)
            .generate(&self.folder)
            .context("wasm-bindgen could not make the JavaScript glue")?;
        with_fast_string_copy(&fs::read_to_string(self.js_file(name))?)
    }

    fn read(&self, name: &str) -> Result<Glue> {
        let read = |path: &str| fs::read(self.folder.join(path)).with_context(|| format!("reading {path}"));
        let files = files_below(&self.folder)?;
        let parts =
            files.iter().filter_map(|path| Some((path, path.strip_prefix(PARTS)?.strip_prefix('/')?)));
        let parts = parts.map(|(path, name)| Ok(LazyModule { name: name.to_owned(), wasm: read(path)? }));
        let parts = parts.collect::<Result<_>>()?;
        let snippets = files
            .into_iter()
            .filter(|path| path.starts_with("snippets/"))
            .map(|path| Ok((path.clone(), read(&path)?)))
            .collect::<Result<_>>()?;
        let (js, wasm) = (read(&format!("{name}.js"))?, read(&format!("{name}_bg.wasm"))?);
        let split_failure = fs::read_to_string(self.folder.join(SPLIT_FAILURE)).ok();
        Ok(Glue { js, wasm, parts, snippets, split_failure })
    }
}
