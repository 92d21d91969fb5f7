//! Leaves functions out of the page's program that are never called, but that the compiler has to keep.
//!
//! Numbers with a point are written by the standard library in any length, by code that is large and that only the texts of
//! panics and of unreadable answers ask for: our pages write theirs themselves (`decimal`).
//!
//! A view whose type is erased keeps a table of everything that can be done with it. Two of these things nobody does here.
//! One is to bring it to life piece by piece, while more of its code is loaded; ours is brought to life at once, and what comes
//! later is drawn anew (`app/src/later.rs`). The other is to list its outermost elements, which is asked for where a component is
//! handed attributes (`<Component attr:id=.. />`). The compiler cannot know, and the code for it is a tenth of the page. In
//! its place stands a trap, so that if somebody asks after all, the console says so and the browser tests fail.

use std::collections::HashSet;
use std::ops::Range;

use anyhow::{Context, Result, bail};
use walrus::{FunctionId, FunctionKind, Module, ModuleConfig};
use wasm_encoder::{CustomSection, Encode, RawSection};
use wasmparser::{CustomSectionReader, KnownCustom, Parser, Payload};

/// What the names of such functions contain, as the compiler writes them with a name's length before it, and from how many
/// instructions on they go. The compiler joins functions that are the same to the letter under one of their names, so short
/// ones are left alone: somebody else may go by this name. (With 40 instead of 64 the page does not come to life.)
pub const NEVER_CALLED: [(&str, u64); 3] =
    [("hydrate_async", 64), ("8elements17h", 12), ("4core3fmt5float", 1)];

/// What the names of the functions contain that have a view find its elements in the document.
const HYDRATION: &str = "8into_any19hydrate_from_server";

/// The notes of the linker about what stands where in the functions.
const NOTES: &str = "reloc.CODE";
/// The instructions that a trap is made of.
const UNREACHABLE: u8 = 0x00;
const NOP: u8 = 0x01;
const END: u8 = 0x0b;

/// The program in `wasm`, with traps in place of what it never calls. Nothing is moved: the linker's notes stay true, and
/// whoever writes the module anew finds what only these functions called unused.
pub fn trapped(wasm: &[u8]) -> Result<Vec<u8>> {
    let module = ModuleConfig::new()
        // LLVM has written it, and wasm-bindgen does not check it either.
        .strict_validate(false)
        .parse(wasm)
        .context("reading the compiled page")?;
    let ends: HashSet<usize> = never_called(&module).into_iter().filter_map(|id| end(&module, id)).collect();
    let (mut bytes, mut first, mut gone) = (wasm.to_vec(), 0, Vec::new());
    for part in Parser::new(0).parse_all(wasm) {
        match part? {
            Payload::CodeSectionStart { range, .. } => first = range.start,
            Payload::CodeSectionEntry(body) if ends.contains(&(body.range().end - first)) => {
                let Range { start, end } = body.range();
                bytes[start..end].fill(NOP);
                // No locals, then the trap.
                bytes[start] = 0;
                bytes[start + 1] = UNREACHABLE;
                bytes[end - 1] = END;
                gone.push(start - first..end - first);
            }
            _ => {}
        }
    }
    without_notes(wasm, &bytes, &gone)
}

/// Puts traps in place of what brings a view to life, in a piece of the program whose views are all drawn anew. Nothing else
/// takes the same arguments, so nobody else goes by this name.
pub fn without_hydration(piece: &mut Module) {
    let is_it = |name: &str| name.contains(HYDRATION);
    for function in piece.funcs.iter_mut().filter(|function| function.name.as_deref().is_some_and(is_it)) {
        if let FunctionKind::Local(local) = &mut function.kind {
            let mut body = local.builder_mut().func_body();
            body.instrs_mut().clear();
            body.unreachable();
        }
    }
}

/// Where a function ends in its section.
fn end(module: &Module, function: FunctionId) -> Option<usize> {
    match &module.funcs.get(function).kind {
        FunctionKind::Local(body) => body.original_range.as_ref().map(|range| range.end),
        _ => None,
    }
}

fn never_called(module: &Module) -> Vec<FunctionId> {
    let named = module.funcs.iter_local().filter(|(id, body)| {
        let name = module.funcs.get(*id).name.as_deref().unwrap_or_default();
        NEVER_CALLED.iter().any(|(part, least)| name.contains(part) && body.size() >= *least)
    });
    named.map(|(id, _)| id).collect()
}

/// The changed `bytes` of a module, without the linker's notes about these places in its functions.
fn without_notes(wasm: &[u8], bytes: &[u8], gone: &[Range<usize>]) -> Result<Vec<u8>> {
    let mut module = wasm_encoder::Module::new();
    for part in Parser::new(0).parse_all(wasm) {
        let part = part?;
        match &part {
            Payload::CustomSection(section) if section.name() == NOTES => {
                let data = notes_elsewhere(section, gone)?.into();
                module.section(&CustomSection { name: NOTES.into(), data });
            }
            part => {
                if let Some((id, range)) = part.as_section() {
                    module.section(&RawSection { id, data: &bytes[range] });
                }
            }
        }
    }
    Ok(module.finish())
}

/// The linker's notes about all other places.
fn notes_elsewhere(section: &CustomSectionReader<'_>, gone: &[Range<usize>]) -> Result<Vec<u8>> {
    let KnownCustom::Reloc(notes) = section.as_known() else { bail!("the linker's notes cannot be read") };
    let entries = notes.entries().into_iter_with_offsets().collect::<Result<Vec<_>, _>>()?;
    let (first, bytes) = (section.data_offset(), section.data());
    let (mut count, mut kept) = (0_u32, Vec::<u8>::new());
    for (number, (from, entry)) in entries.iter().enumerate() {
        let at = entry.offset as usize;
        let next = gone.partition_point(|range| range.end <= at);
        if gone.get(next).is_some_and(|range| range.contains(&at)) {
            continue;
        }
        let to = entries.get(number + 1).map_or(bytes.len(), |next| next.0 - first);
        kept.extend(&bytes[from - first..to]);
        count += 1;
    }
    let mut data = Vec::new();
    notes.section_index().encode(&mut data);
    count.encode(&mut data);
    data.extend(kept);
    Ok(data)
}

#[cfg(test)]
mod tests {
    use super::*;
    use walrus::{FunctionBuilder, ValType};

    /// A module that exports a function of so many instructions under a name.
    fn module_with(name: &str, instructions: usize) -> Vec<u8> {
        let mut module = Module::default();
        let mut builder = FunctionBuilder::new(&mut module.types, &[], &[ValType::I32]);
        builder.name(name.to_owned());
        let mut body = builder.func_body();
        for _ in 0..instructions / 2 {
            body.i32_const(1).drop();
        }
        body.i32_const(7);
        let function = builder.finish(Vec::new(), &mut module.funcs);
        module.exports.add("it", function);
        module.emit_wasm()
    }

    fn instructions_left(name: &str, instructions: usize) -> u64 {
        let module = Module::from_buffer(&trapped(&module_with(name, instructions)).unwrap()).unwrap();
        module.funcs.iter_local().map(|(_, body)| body.size()).sum()
    }

    #[test]
    fn what_is_never_called_becomes_a_trap() {
        assert_eq!(instructions_left("view::hydrate_async::closure", 100), 1);
        assert_eq!(instructions_left("7Element8elements17h0", 20), 1);
        assert_eq!(instructions_left("_RNv_4core3fmt5floatd_7Display3fmt", 8), 1);
    }

    #[test]
    fn a_piece_that_is_drawn_anew_keeps_what_builds_a_view_and_not_what_finds_one() {
        let left = |name| {
            let mut piece = Module::from_buffer(&module_with(name, 100)).unwrap();
            without_hydration(&mut piece);
            piece.funcs.iter_local().map(|(_, body)| body.size()).sum::<u64>()
        };
        assert_eq!((left("8into_any19hydrate_from_server17h0"), left("8into_any5build17h0")), (1, 101));
    }

    #[test]
    fn everything_else_stays() {
        assert!(instructions_left("view::hydrate", 100) >= 100);
        assert!(instructions_left("view::hydrate_async", 30) >= 30);
        assert!(instructions_left("5Shelf13grid_elements17h0", 100) >= 100);
    }
}
