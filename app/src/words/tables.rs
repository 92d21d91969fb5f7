//! Texts for the panel that shows the tables' contents.

use super::units::count;

/// The heading.
pub const TITLE: &str = "Table contents";
/// Shown while all tables are empty.
pub const EMPTY: &str = "No table has a row yet.";
/// The heading of the partitions.
pub const PARTITIONS: &str = "Broker partitions";
/// The headings of their columns.
pub const OFFSETS: [&str; 4] = ["partition", "acknowledged up to", "next offset", "not acknowledged"];

/// The note below the tables.
pub fn about(seq: usize) -> String {
    format!(
        "Committed data up to entry {seq}. A write whose response was lost appears once an actor reads it. Leases are read at the end of the run. The provider's data is not in this database."
    )
}

/// A table's name and size, and the number of rows shown if it is truncated.
pub fn rows(name: &str, rows: usize, shown: usize) -> String {
    let all = count(rows as u64, "row", "rows");
    if rows > shown { format!("{name}: {all}, the first {shown}") } else { format!("{name}: {all}") }
}
