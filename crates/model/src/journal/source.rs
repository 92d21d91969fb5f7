//! Identifies the code to which a journal's line numbers refer.

use std::fmt;

use xxhash_rust::xxh3::xxh3_64;

/// The identity of a strategy's functions, and their place in its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SourceId {
    /// A hash of the lines from the first async function on, in which a line of comment counts as empty. Later releases
    /// must compute the same.
    pub hash: u32,
    /// The number of the first of those lines, from 1.
    pub first_line: u32,
}

impl SourceId {
    /// The id's key in the `raw` fields of a journal's header.
    pub const KEY: &str = "source_id";

    /// Identifies the text of a strategy's file.
    pub fn of(source: &str) -> Self {
        let above = source.lines().take_while(|line| !begins_async_function(line)).count();
        let lines = source.lines().skip(above);
        let code =
            Vec::from_iter(lines.map(|line| if line.trim_start().starts_with("//") { "" } else { line }));
        Self { hash: (xxh3_64(code.join("\n").as_bytes()) >> 32) as u32, first_line: above as u32 + 1 }
    }

    /// Reads an id as it is displayed.
    pub fn parse(text: &str) -> Option<Self> {
        let (hash, first_line) = text.split_once(':')?;
        Some(Self { hash: u32::from_str_radix(hash, 16).ok()?, first_line: first_line.parse().ok()? })
    }
}

impl fmt::Display for SourceId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:08x}:{}", self.hash, self.first_line)
    }
}

/// Whether a line of a strategy's file begins one of the functions that take its steps.
pub fn begins_async_function(line: &str) -> bool {
    !line.starts_with([' ', '/']) && line.contains("async fn")
}
