//! Fuzzes the parser of PostgreSQL's frames.

#![no_main]

libfuzzer_sys::fuzz_target!(|stream: &[u8]| service_test_fuzz::read_frames(stream));
