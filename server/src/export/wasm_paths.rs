//! Hides the builder's home folder in the page's wasm, whose panic messages name the source files of dependencies.

use regex::bytes::Regex;

/// The folders of cargo and rustup during the build, each with the subfolder that holds sources.
const SOURCE_FOLDERS: [(Option<&str>, &str); 3] = [
    (option_env!("CARGO_HOME"), "/registry/"),
    (option_env!("RUSTUP_HOME"), "/toolchains/"),
    (option_env!("HOME"), "/.cargo/"),
];

/// Overwrites those folders with text of the same length, so that all offsets in the module stay valid.
pub(super) fn hide(wasm: &mut [u8]) {
    for (folder, subfolder) in SOURCE_FOLDERS {
        if let Some(folder) = folder {
            overwrite(wasm, folder, subfolder);
        }
    }
}

fn overwrite(wasm: &mut [u8], folder: &str, subfolder: &str) {
    let pattern = Regex::new(&regex::escape(&[folder, subfolder].concat())).expect("the pattern is escaped");
    let starts: Vec<usize> = pattern.find_iter(wasm).map(|found| found.start()).collect();
    for start in starts {
        wasm[start..start + folder.len()].fill(b'_');
    }
}
