//! Any text is parsed as a script, or refused at one of its lines, for every database.
#![no_main]

use sql_check::{Database, Format, Script};

libfuzzer_sys::fuzz_target!(|text: &str| {
    for database in Database::ALL {
        if let Err(error) = Script::parse_as(text, Format::Sql, Some(database)) {
            assert!((1..=text.split(['\n', '\r']).count()).contains(&error.line), "{error}");
        }
    }
});
