//! Stops a build for Windows with one sentence, before this crate and those above it fail on their Unix imports.
//!
//! In a clone, `.cargo/config.toml` stops it sooner. `cargo install --git` does not read that file.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if std::env::var_os("CARGO_CFG_WINDOWS").is_some() {
        println!(
            "cargo::error=Interleave does not build on native Windows: use WSL or Docker (see docs/install.md)."
        );
    }
}
