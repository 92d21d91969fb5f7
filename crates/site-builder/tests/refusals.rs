//! Tests the builder's error when the compiled wasm is missing.

use std::process::Command;

#[test]
fn missing_wasm_is_named_and_nothing_is_written() {
    let temporary = tempfile::tempdir().expect("a temporary folder");
    let folder = temporary.path().join("site");
    let missing = folder.join("app.wasm");
    let output = Command::new(env!("CARGO_BIN_EXE_site-builder"))
        .arg("--site")
        .arg(&folder)
        .arg("--wasm")
        .arg(&missing)
        .output()
        .expect("the builder starts");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success());
    assert!(stderr.contains(&missing.display().to_string()), "{stderr}");
    assert!(!folder.exists(), "nothing was written");
}
