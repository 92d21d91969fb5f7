//! Checks, by reading the sources, that each top-level module imports only the layers below it.
//!
//! A layer with several modules lists them with spaces between.

use std::fs;
use std::path::{Path, PathBuf};

/// The layers of `model`, top first.
const MODEL: [&str; 8] = ["shop", "teaching", "search", "explanation", "view", "checks", "journal", "spec"];

/// The layers of `lab-runner`, top first.
const LAB_RUNNER: [&str; 8] =
    ["search", "runs", "content", "strategies", "context", "schedule", "backends", "journal"];

/// The wings of `shop`, top first.
const SHOP: [&str; 9] =
    ["host", "experiments", "instance", "triggers", "traffic", "faults", "observe", "services", "state"];

/// The layers of `server`, top first.
const SERVER: [&str; 11] =
    ["cli", "export", "serve", "router", "api", "class", "pages", "state", "exercises", "http", "support"];

/// The layers of `app`, top first. The features share a layer, because their pages link to each other.
const APP: [&str; 6] = [
    "dashboard frame home labs learn playground reference routes",
    "pictures",
    "ui",
    "client",
    "testids",
    "platform",
];

/// The layers of the dashboard, top first.
const DASHBOARD: [&str; 11] = [
    "console faults",
    "scene",
    "sale",
    "compare dialogs",
    "banners story",
    "session",
    "state",
    "scene_link",
    "setup",
    "damage ideas stops",
    "stage text testids",
];

/// The layers of `service-test`, top first.
const SERVICE_TEST: [&str; 12] = [
    "explore",
    "judge",
    "run",
    "world",
    "analysis",
    "report",
    "transport",
    "database",
    "process",
    "file",
    "step",
    "limits",
];

/// The files that are not held to their crate's layers.
const EXEMPT: [&str; 3] = [
    // These two are the program, which is built on the library.
    "server/src/main.rs",
    "server/src/memory.rs",
    // `AppState` has a field for each feature, and each field's type is defined beside that feature's handlers.
    "server/src/state.rs",
];

#[test]
fn app_imports_only_lower_layers() {
    check_crate("app/src", &APP);
}

#[test]
fn server_imports_only_lower_layers() {
    check_crate("server/src", &SERVER);
}

#[test]
fn shop_imports_only_lower_layers() {
    check_crate("crates/shop/src", &SHOP);
}

#[test]
fn lab_runner_imports_only_lower_layers() {
    check_crate("crates/lab-runner/src", &LAB_RUNNER);
}

#[test]
fn service_test_imports_only_lower_layers() {
    check_crate("crates/service-test/src", &SERVICE_TEST);
}

#[test]
fn model_imports_only_lower_layers() {
    check_crate("crates/model/src", &MODEL);
}

#[test]
fn text_imports_no_crate_of_ours() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let manifest = |path: &str| fs::read_to_string(root.join(path)).expect("the manifest is readable");
    let (workspace, text) = (manifest("Cargo.toml"), manifest("crates/text/Cargo.toml"));
    let ours: Vec<&str> =
        workspace.lines().filter_map(|line| Some(line.split_once(" = { path")?.0)).collect();
    assert!(ours.contains(&"model"), "{ours:?}");
    for key in text.lines().filter_map(|line| line.split([' ', '.']).next()) {
        assert!(!ours.contains(&key), "`text` is the lowest crate, but imports `{key}`");
    }
}

#[test]
fn dashboard_imports_only_lower_layers() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../app/src/dashboard");
    let mut errors = Vec::new();
    for file in rust_files(&folder) {
        let source = fs::read_to_string(&file).expect("the source is readable");
        // The folder is checked as if it were a crate.
        let source = source.replace("crate::", "app::").replace("app::dashboard::", "crate::");
        let path = file.strip_prefix(&folder).expect("the file is below the folder");
        errors.extend(violations(path, &source, &DASHBOARD, &["PAGE"]));
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn check_crate(folder: &str, layers: &[&str]) {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(folder);
    let root = fs::read_to_string(src.join("lib.rs")).expect("the crate root is readable");
    let mut declared: Vec<&str> = root.lines().filter_map(declared_module).collect();
    let mut listed = Vec::from_iter(layers.iter().flat_map(|layer| layer.split(' ')));
    declared.sort_unstable();
    listed.sort_unstable();
    assert_eq!(declared, listed, "every top-level module of {folder} needs a place in this test's list");

    let root_items: Vec<&str> = root.lines().filter_map(defined_item).collect();
    let mut errors = Vec::new();
    for file in rust_files(&src) {
        let path = file.strip_prefix(&src).expect("the file is below src");
        if path != Path::new("lib.rs") && !EXEMPT.iter().any(|exempt| file.ends_with(exempt)) {
            let source = fs::read_to_string(&file).expect("the source is readable");
            errors.extend(violations(path, &source, layers, &root_items));
        }
    }
    assert!(errors.is_empty(), "in {folder}:\n{}", errors.join("\n"));
}

fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).expect("the folder is readable") {
        let path = entry.expect("the entry is readable").path();
        if path.is_dir() {
            files.extend(rust_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    files.sort();
    files
}

/// The forbidden imports of one file, whose `path` is relative to `src`.
fn violations(path: &Path, source: &str, layers: &[&str], root_items: &[&str]) -> Vec<String> {
    let top = Path::new(path.iter().next().expect("the path is not empty")).with_extension("");
    let layer_of = |name: &str| layers.iter().position(|layer| layer.split(' ').any(|module| module == name));
    let Some(own) = layer_of(&top.to_string_lossy()) else {
        return vec![format!("{} is in no layer", path.display())];
    };
    let describe = |name: &str| match layer_of(name) {
        Some(layer) if layer >= own => None,
        Some(_) => Some(format!("{} imports the higher layer `{name}`", path.display())),
        None if root_items.contains(&name) => None,
        None => {
            Some(format!("{} imports `{name}` through the crate root; use its real path", path.display()))
        }
    };
    root_imports(source, path.iter().count()).into_iter().filter_map(describe).collect()
}

fn without_visibility(line: &str) -> &str {
    ["pub(crate) ", "pub(super) ", "pub "].iter().find_map(|word| line.strip_prefix(word)).unwrap_or(line)
}

/// The name in `mod name;`.
fn declared_module(line: &str) -> Option<&str> {
    without_visibility(line).strip_prefix("mod ")?.strip_suffix(';')
}

/// The name of the type, constant or function that an unindented line defines.
fn defined_item(line: &str) -> Option<&str> {
    let keywords = ["struct ", "enum ", "type ", "trait ", "const ", "fn "];
    let rest = keywords.iter().find_map(|keyword| without_visibility(line).strip_prefix(keyword))?;
    tokens(rest).first().copied()
}

/// Splits a line into words, `::` and single other characters.
fn tokens(line: &str) -> Vec<&str> {
    let is_word = |character: char| character.is_alphanumeric() || character == '_';
    let mut found = Vec::new();
    let mut rest = line.trim_start();
    while let Some(first) = rest.chars().next() {
        let length = match rest.find(|character| !is_word(character)) {
            Some(0) if rest.starts_with("::") => 2,
            Some(0) => first.len_utf8(),
            end => end.unwrap_or(rest.len()),
        };
        found.push(&rest[..length]);
        rest = rest[length..].trim_start();
    }
    found
}

/// The names that a file takes from the crate root, which is `depth` modules above it.
fn root_imports(source: &str, depth: usize) -> Vec<&str> {
    // Each token with its depth. An inline module ends where rustfmt closes it: at its own indentation.
    let mut code = Vec::new();
    let mut inline_modules = Vec::new();
    for line in source.lines().filter(|line| !line.trim_start().starts_with("//")) {
        let text = line.trim_start();
        let indent = line.len() - text.len();
        if without_visibility(text).starts_with("mod ") && text.ends_with('{') {
            inline_modules.push(indent);
        } else if text == "}" && inline_modules.last() == Some(&indent) {
            inline_modules.pop();
        }
        code.extend(tokens(text).into_iter().map(|token| (token, depth + inline_modules.len())));
    }
    let (words, depths): (Vec<&str>, Vec<usize>) = code.into_iter().unzip();
    let mut names = Vec::new();
    for (at, depth) in depths.into_iter().enumerate() {
        let rest = &words[at..];
        if rest.starts_with(&["crate", "::"]) {
            names.extend(first_segments(&rest[2..]));
        } else if rest.chunks(2).take_while(|pair| *pair == ["super", "::"]).count() == depth {
            names.extend(first_segments(&rest[2 * depth..]));
        }
    }
    names
}

/// The first segment of the path that these tokens begin with, or of each path in a `{..}` group.
fn first_segments<'a>(tokens: &[&'a str]) -> Vec<&'a str> {
    if tokens.first() != Some(&"{") {
        return tokens.iter().take(1).copied().collect();
    }
    let mut names = Vec::new();
    let mut nesting = 0;
    for pair in tokens.windows(2) {
        match pair[0] {
            "{" => nesting += 1,
            "}" if nesting == 1 => break,
            "}" => nesting -= 1,
            _ => {}
        }
        if nesting == 1 && matches!(pair[0], "{" | ",") && pair[1] != "}" {
            names.push(pair[1]);
        }
    }
    names
}

#[test]
fn imports_are_found_in_paths_groups_and_super_chains() {
    let source = "\
use crate::a::{inner, other};
use crate::{
    b::{inner, other},
    c,
};
use super::sibling;
use super::super::d::Item;
// use crate::comment;
pub(crate) fn call() -> u64 { crate::e::value() }
mod tests {
    use super::super::sibling;
    use super::super::super::f;
}
use super::super::{g, h::Item};
";
    assert_eq!(root_imports(source, 2), ["a", "b", "c", "d", "e", "f", "g", "h"]);
}

#[test]
fn higher_layers_and_re_exports_are_rejected() {
    let check =
        |source| violations(Path::new("middle/file.rs"), source, &["top", "middle", "bottom"], &["Error"]);
    assert!(check("use crate::{Error, bottom::Item, middle::Item};").is_empty());
    assert_eq!(check("use crate::top::Item;"), ["middle/file.rs imports the higher layer `top`"]);
    assert!(check("use crate::alias::Item;")[0].contains("`alias` through the crate root"));
    assert!(check("use crate::*;")[0].contains("`*` through the crate root"));
}
