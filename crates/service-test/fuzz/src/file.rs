//! Fuzzes the parser of test files.

#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| service_test_fuzz::read_file(text));
