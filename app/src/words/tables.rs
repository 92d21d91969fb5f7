//! Texts for the panel that shows the tables' contents.

use super::units::count;

/// Over it.
pub const TITLE: &str = "Tables at this moment";
/// Before anything is there.
pub const EMPTY: &str = "No table has a row yet.";
/// Over the partitions.
pub const PARTITIONS: &str = "Partitions of the broker";
/// Over their columns.
pub const OFFSETS: [&str; 4] = ["partition", "acknowledged up to", "next offset", "not acknowledged"];

/// Below them.
pub fn about(seq: usize) -> String {
    format!(
        "What was committed up to entry {seq}. A write whose answer was lost shows once somebody has found it. Leases are read when everybody is done; what a provider keeps is not in this database."
    )
}

/// A table's name, how many rows it has, and how many of them are shown if that is not all.
pub fn rows(name: &str, rows: usize, shown: usize) -> String {
    let all = count(rows as u64, "row", "rows");
    if rows > shown { format!("{name}: {all}, the first {shown}") } else { format!("{name}: {all}") }
}
