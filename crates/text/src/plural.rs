//! Writes a count with its noun.

use std::fmt::Display;

/// A count with a noun whose plural adds an s: `1 event`, `2 events`.
pub fn counted<N: Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    counted_as(count, noun, &format!("{noun}s"))
}

/// A count with any other noun: `1 delivery`, `2 deliveries`.
pub fn counted_as<N: Display + PartialEq + From<u8>>(count: N, one: &str, many: &str) -> String {
    format!("{count} {}", if count == N::from(1) { one } else { many })
}
