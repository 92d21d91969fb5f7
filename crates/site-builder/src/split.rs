//! Splits the wasm into a main module and a lazily loaded module.
//!
//! `app/src/routes/lazy.rs` defines the split point. Both modules share one memory and call each other through one function
//! table.

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};
use walrus::ModuleConfig;

/// The name under which the glue imports the loader. No such file is served: [`with_loader`] inlines it.
const LOADER: &str = "./parts.js";

/// A lazily loaded wasm module.
pub(crate) struct LazyModule {
    /// The file name by which the glue loads it, from the same folder.
    pub name: String,
    /// The module's bytes.
    pub wasm: Vec<u8>,
}

/// The split wasm modules.
pub(crate) struct SplitModules {
    folder: PathBuf,
    parts: Vec<PathBuf>,
}

impl SplitModules {
    /// Splits the linker's output, and writes the modules to `folder`.
    pub(crate) fn cut(wasm: &[u8], folder: &Path) -> Result<Self> {
        let main = main_file(folder);
        let mut options = wasm_split_cli_support::Options::new(wasm);
        options.output_dir = folder;
        options.main_out_path = &main;
        options.link_name = LOADER;
        // The splitter asserts what it expects of the compiler's output, so a newer compiler can make it panic.
        let split = catch_unwind(AssertUnwindSafe(|| wasm_split_cli_support::transform(options)))
            .map_err(|_| anyhow!("the splitter panicked"))?
            .map_err(|error| anyhow!("{error:#}"));
        let split = split.context("cutting the page's program in two; was it linked with --emit-relocs?")?;
        Ok(Self { folder: folder.to_owned(), parts: split.split_modules })
    }

    /// The main module, for wasm-bindgen.
    pub(crate) fn main(&self) -> Result<Vec<u8>> {
        Ok(fs::read(main_file(&self.folder))?)
    }

    /// The lazily loaded modules.
    pub(crate) fn parts(&self) -> Result<Vec<LazyModule>> {
        let part = |path: &PathBuf| {
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            Ok(LazyModule { name, wasm: stripped(&fs::read(path)?)? })
        };
        self.parts.iter().map(part).collect()
    }

    /// The glue with the loader inlined. As separate files they would import each other, so neither could be named by
    /// its content hash.
    pub(crate) fn with_loader(&self, glue: &str) -> Result<String> {
        let loader = fs::read_to_string(self.folder.join(LOADER))?;
        Ok(with_loader(glue, &loader))
    }
}

fn main_file(folder: &Path) -> PathBuf {
    folder.join("main.wasm")
}

/// Removes debug names and unused items from a lazy module. wasm-bindgen does the same for the main module.
fn stripped(wasm: &[u8]) -> Result<Vec<u8>> {
    let mut module = ModuleConfig::new()
        .strict_validate(false)
        .generate_name_section(false)
        .generate_producers_section(false)
        .parse(wasm)?;
    module.customs.remove_raw("target_features");
    walrus::passes::gc::run(&mut module);
    Ok(module.emit_wasm())
}

/// Joins the glue and the loader, which import each other, into one module.
fn with_loader(glue: &str, loader: &str) -> String {
    let from = format!(" from \"{LOADER}\"");
    let is_import = |line: &&str| line.starts_with("import ") && line.trim_end_matches(';').ends_with(&from);
    let names = glue
        .lines()
        .filter(is_import)
        .filter_map(|line| line.strip_prefix("import * as ")?.split(' ').next());
    let exported = loader.lines().filter_map(|line| line.strip_prefix("export const ")?.split(' ').next());
    let exported = exported.collect::<Vec<_>>().join(", ");
    let body = loader.lines().filter(|line| !line.starts_with("import ")).collect::<Vec<_>>().join("\n");
    let body = body.replace("export const ", "const ");
    let mut joined = glue.lines().filter(|line| !is_import(line)).collect::<Vec<_>>().join("\n");
    joined += &format!("\nconst __parts = (() => {{\n{body}\nreturn {{ {exported} }};\n}})();\n");
    names.for_each(|name| joined += &format!("const {name} = __parts;\n"));
    joined
}

#[cfg(test)]
mod tests {
    use super::with_loader;

    #[test]
    fn glue_and_loader_become_one_module() {
        let glue =
            "import * as import1 from \"./parts.js\"\nimport { x } from \"./other.js\"\nexport { initSync };";
        let loader = "import { initSync } from \"./main.js\";\nexport const load_it = wrap();";
        let joined = with_loader(glue, loader);
        assert!(!joined.contains("parts.js") && !joined.contains("main.js"), "{joined}");
        assert!(joined.contains("./other.js") && joined.contains("return { load_it };"), "{joined}");
        assert!(joined.contains("const import1 = __parts;") && !joined.contains("export const"), "{joined}");
    }
}
