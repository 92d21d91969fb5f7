//! Tests that a missing wasm toolchain is reported with the command that installs it.

use std::process::Command;

#[test]
fn missing_toolchain_names_one_command() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/wasm-toolchain.sh");
    // The shell function hides any installed wasm target, and the empty cache hides Debian's toolchain.
    let without_rustc = r#"rustc() { return 1; }; export -f rustc; bash "$0" find"#;
    for (route, advice) in [("", "rustup target add wasm32-unknown-unknown"), ("debian", "./dev build")] {
        let mut find = Command::new("bash");
        find.args(["-c", without_rustc, script]).env("INTERLEAVE_WASM", route);
        let output = find.env("XDG_CACHE_HOME", "/nonexistent").output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && output.stdout.is_empty(), "{output:?}");
        assert!(error.trim_end().ends_with(advice), "{error}");
    }
}
