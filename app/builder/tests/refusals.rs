//! Tests the builder's error when the compiled wasm is missing.

use std::process::Command;

#[test]
fn a_page_that_was_not_compiled_is_named_and_no_site_is_begun() {
    let folder = std::env::temp_dir().join(format!("interleave-builder-{}", std::process::id()));
    let missing = folder.join("app.wasm");
    let ran = Command::new(env!("CARGO_BIN_EXE_builder"))
        .arg("--site")
        .arg(&folder)
        .arg("--wasm")
        .arg(&missing)
        .output()
        .expect("the builder starts");
    let said = String::from_utf8_lossy(&ran.stderr);
    assert!(!ran.status.success());
    assert!(said.contains(&missing.display().to_string()), "{said}");
    assert!(!folder.exists(), "nothing was written");
}
