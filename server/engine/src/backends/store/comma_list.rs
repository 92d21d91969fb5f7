//! Writes the comma-separated parts of a statement into one string.

use std::fmt::{self, Display, Formatter, Write};

/// What stands between the commas.
#[derive(Debug, Default)]
pub(super) struct List(String);

impl List {
    /// The parts in their order.
    pub fn of(parts: impl Iterator<Item: Display>) -> Self {
        let mut list = Self::default();
        parts.for_each(|part| list.add(part));
        list
    }

    /// The places of so many values, from this one on: `$2, $3`.
    pub fn places(first: usize, count: usize) -> Self {
        let mut list = Self::default();
        (first..first + count).for_each(|place| list.add(format_args!("${place}")));
        list
    }

    /// One more.
    pub fn add(&mut self, part: impl Display) {
        let comma = if self.0.is_empty() { "" } else { ", " };
        // A text takes whatever is written to it.
        let _ = write!(self.0, "{comma}{part}");
    }
}

impl Display for List {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
