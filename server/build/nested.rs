//! Builds the site from inside a build script, by running cargo again.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs};

const WASM_TARGET: &str = "wasm32-unknown-unknown";
const WASM_PROFILE: &str = "wasm-release";
/// The site's inputs that cargo does not list among the page's sources.
const OTHER_INPUTS: [&str; 5] = ["crates/site-builder", "style", "public", "Cargo.toml", "Cargo.lock"];

/// Prefixes of the variables that describe the outer build. They would misdirect the nested one.
const OUTER_PREFIXES: [&str; 6] = ["CARGO_", "RUSTC", "RUSTDOC", "RUSTFLAGS", "CLIPPY_", "DEP_"];
const OUTER_NAMES: [&str; 7] = ["OUT_DIR", "TARGET", "HOST", "PROFILE", "OPT_LEVEL", "DEBUG", "NUM_JOBS"];
/// The exceptions: where crates come from, and the job server, which limits the jobs of both builds together.
const SHARED_PREFIXES: [&str; 5] =
    ["CARGO_HOME", "CARGO_NET_", "CARGO_HTTP_", "CARGO_REGISTR", "CARGO_MAKEFLAGS"];

/// Builds the site of the repository at `root` below `out`, and returns its folder.
///
/// The outer cargo has locked its target folder, so each nested build gets its own.
pub(crate) fn build_site(root: &Path, out: &Path) -> Result<PathBuf, String> {
    println!("cargo::rerun-if-env-changed=INTERLEAVE_WASM");
    let (wasm, host, site) = (out.join("wasm"), out.join("host"), out.join("site"));

    let mut page = wasm_cargo(root)?;
    page.args(["rustc", "--locked", "-p", "app", "--lib", "--crate-type", "cdylib"]);
    page.args(["--no-default-features", "--features", "hydrate"]);
    page.args(["--target", WASM_TARGET, "--profile", WASM_PROFILE, "--target-dir"]).arg(&wasm);
    run(page.env("CARGO_ENCODED_RUSTFLAGS", wasm_flags()), "compile the page")?;
    let compiled = wasm.join(WASM_TARGET).join(WASM_PROFILE);
    for input in inputs(root, &compiled.join("app.d"))? {
        println!("cargo::rerun-if-changed={}", input.display());
    }

    let mut builder = host_cargo(root);
    builder.args(["run", "--locked", "-p", "site-builder", "--target-dir"]).arg(&host);
    builder.args(["--", "--site"]).arg(&site);
    builder.arg("--wasm").arg(compiled.join("app.wasm"));
    run(builder.env("CARGO_ENCODED_RUSTFLAGS", ""), "assemble the site")?;
    // Cargo hides the builder's own warning.
    if compiled.join("app.glue/split-failure.txt").exists() {
        println!(
            "cargo::warning=The page's wasm could not be split, so it is served whole and loads more slowly."
        );
    }
    Ok(site)
}

/// Returns the files and folders that the site is built from.
///
/// Cargo's `dep_info` file names the page's sources, embedded files included, but not their manifests. It is one rule
/// in the syntax of make, in which a backslash escapes a space.
fn inputs(root: &Path, dep_info: &Path) -> Result<BTreeSet<PathBuf>, String> {
    let rule = fs::read_to_string(dep_info)
        .map_err(|error| format!("Cannot read {}: {error}", dep_info.display()))?
        .replace("\\ ", "\0");
    let (_, sources) =
        rule.split_once(": ").ok_or_else(|| format!("{} names no source.", dep_info.display()))?;
    let mut inputs: BTreeSet<PathBuf> = OTHER_INPUTS.iter().map(|input| root.join(input)).collect();
    for source in sources.trim_end().split(' ') {
        let source = root.join(source.replace('\0', " "));
        let mut manifests = source.ancestors().map(|folder| folder.join("Cargo.toml"));
        if let Some(manifest) = manifests.find(|manifest| manifest.is_file()) {
            inputs.insert(manifest);
        }
        inputs.insert(source);
    }
    Ok(inputs)
}

/// The page hydrates only if it agrees with the server on `erase_components`.
///
/// `.cargo/config.toml` sets that flag, but `cargo install --git` ignores the file. So the page follows the server.
fn wasm_flags() -> &'static str {
    if env::var_os("CARGO_CFG_ERASE_COMPONENTS").is_some() {
        "--cfg\x1ferase_components\x1f-Clink-args=--emit-relocs"
    } else {
        "-Clink-args=--emit-relocs"
    }
}

/// Returns a cargo command that can compile for wasm. If there is none, the error says how to install one.
fn wasm_cargo(root: &Path) -> Result<Command, String> {
    let found = command("bash", root).args(["crates/site-builder/wasm-toolchain.sh", "find"]).output();
    let found = found.map_err(|error| format!("Cannot run bash to find a wasm toolchain: {error}"))?;
    match String::from_utf8_lossy(&found.stdout).trim() {
        "own" => Ok(host_cargo(root)),
        "debian" => {
            let mut cargo = command("rustup", root);
            cargo.args(["run", "interleave-wasm", "cargo"]);
            Ok(cargo)
        }
        _ => Err(String::from_utf8_lossy(&found.stderr).trim().to_owned()),
    }
}

fn host_cargo(root: &Path) -> Command {
    command(&env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned()), root)
}

/// A command that runs in `root` without the variables of the outer build.
fn command(program: &str, root: &Path) -> Command {
    let mut command = Command::new(program);
    for name in env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
        let has_prefix = |prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
        if (has_prefix(&OUTER_PREFIXES) || OUTER_NAMES.contains(&name.as_str()))
            && !has_prefix(&SHARED_PREFIXES)
        {
            command.env_remove(name);
        }
    }
    command.current_dir(root).stdin(Stdio::null());
    command
}

fn run(command: &mut Command, purpose: &str) -> Result<(), String> {
    // Cargo reads a build script's standard output as instructions.
    match command.stdout(std::io::stderr()).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("Cannot {purpose}: cargo ended with {status}. Its output is above.")),
        Err(error) => Err(format!("Cannot {purpose}: cargo did not start: {error}")),
    }
}
