//! Writes the comma-separated parts of a statement into one string.

use std::fmt::{self, Display, Formatter, Write};

/// A comma-separated list.
#[derive(Debug, Default)]
pub(super) struct List(String);

impl List {
    /// Joins the parts in order.
    pub(super) fn of(parts: impl Iterator<Item: Display>) -> Self {
        let mut list = Self::default();
        parts.for_each(|part| list.add(part));
        list
    }

    /// Lists `count` placeholders from number `first` on, such as `$2, $3`.
    pub(crate) fn placeholders(first: usize, count: usize) -> Self {
        let mut list = Self::default();
        (first..first + count).for_each(|place| list.add(format_args!("${place}")));
        list
    }

    /// Appends a part.
    pub(super) fn add(&mut self, part: impl Display) {
        let comma = if self.0.is_empty() { "" } else { ", " };
        // Writing to a `String` cannot fail.
        let _ = write!(self.0, "{comma}{part}");
    }
}

impl Display for List {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
