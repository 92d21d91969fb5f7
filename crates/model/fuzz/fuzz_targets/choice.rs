//! Fuzzes the parser of choices.

#![no_main]

#[expect(dead_code, reason = "each target checks one property")]
#[path = "../../tests/parsers/properties.rs"]
mod properties;

libfuzzer_sys::fuzz_target!(|text: &str| {
    properties::choice(text);
});
