//! Any text is parsed as a spec, or refused at one of its lines, for `isolation` and for `check`.
#![no_main]

use sql_check::isolation::Spec;
use sql_check::{Format, Script};

libfuzzer_sys::fuzz_target!(|text: &str| {
    for error in [Spec::parse(text).err(), Script::parse_as(text, Format::Spec, None).err()].into_iter().flatten() {
        assert!((1..=text.split(['\n', '\r']).count()).contains(&error.line), "{error}");
    }
});
