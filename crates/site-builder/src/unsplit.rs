//! Makes the wasm run as one module, for when the splitter cannot read a compiler's output.
//!
//! At a split point, the page imports two functions that the splitter would supply: one loads the lazy module, and the
//! other calls into it. In a whole module the lazy code is already there, so both become short local functions.

use anyhow::{Context, Result};
use walrus::{FunctionId, Module, ValType};

/// The module from which the `wasm_split` macro imports both functions.
const PLACEHOLDER_MODULE: &str = "__wasm_split_placeholder__";
/// The prefix of the function that loads a lazy module.
const LOADER_PREFIX: &str = "__wasm_split_load_";

/// Returns the linker's output with the imports of its split points resolved.
pub(crate) fn link(wasm: &[u8]) -> Result<Vec<u8>> {
    let mut module = Module::from_buffer(wasm)?;
    let placeholders = module.imports.iter().filter(|import| import.module == PLACEHOLDER_MODULE);
    let names: Vec<String> = placeholders.map(|import| import.name.clone()).collect();
    for name in names {
        let import = module.imports.get_func(PLACEHOLDER_MODULE, &name)?;
        if name.starts_with(LOADER_PREFIX) {
            report_loaded(&mut module, import)?;
        } else {
            forward_to_export(&mut module, import, &name.replacen("00_import_", "00_export_", 1))?;
        }
    }
    remove_relocations(&mut module);
    Ok(module.emit_wasm())
}

/// Replaces `loader(callback, data)` with `callback(data, true)`.
fn report_loaded(module: &mut Module, loader: FunctionId) -> Result<()> {
    let table = module.tables.main_function_table()?.context("the wasm has no function table")?;
    let callback_type = module.types.add(&[ValType::I32, ValType::I32], &[]);
    module.replace_imported_func(loader, |(body, arguments)| {
        let (callback, data) = (arguments[0], arguments[1]);
        body.local_get(data).i32_const(true.into()).local_get(callback).call_indirect(callback_type, table);
    })?;
    Ok(())
}

/// Replaces `import` with a call of the function that the module exports under the name `export`.
fn forward_to_export(module: &mut Module, import: FunctionId, export: &str) -> Result<()> {
    let lazy_function = module.exports.get_func(export)?;
    module.replace_imported_func(import, |(body, arguments)| {
        for argument in arguments {
            body.local_get(*argument);
        }
        body.call(lazy_function);
    })?;
    Ok(())
}

/// Removes the sections that `--emit-relocs` adds for the splitter, which a browser would download for nothing.
fn remove_relocations(module: &mut Module) {
    let sections = module.customs.iter().map(|(_, section)| section.name().to_owned());
    let names: Vec<String> =
        sections.filter(|name| name == "linking" || name.starts_with("reloc.")).collect();
    for name in names {
        module.customs.remove_raw(&name);
    }
}
