//! Any text is read as a test file, or refused at one of its lines.

#![no_main]

use std::path::Path;

use service_fuzz::file::TestFile;

libfuzzer_sys::fuzz_target!(|text: &str| {
    if let Err(error) = TestFile::parse(text, Path::new(""), |_| Ok(String::new())) {
        assert!((1..=text.matches('\n').count() + 1).contains(&error.line) && !error.message.is_empty());
    }
});
