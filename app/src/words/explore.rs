//! Texts for the panel that runs every interleaving.

use super::units::count;

/// The heading.
pub const TITLE: &str = "All interleavings";
/// The introduction.
pub const ABOUT: &str = "Runs the current settings once for each possible interleaving and checks every \
    run. Injected faults stay where they are. The search stops after 250 runs and omits runs that take too long. \
    A result for two actors says nothing about three.";
/// Starts the search.
pub const TRY: &str = "Run all interleavings";
/// The status during the search.
pub const TRYING: &str = "Running the interleavings one by one";
/// Separates two settings.
pub const AND: &str = ", ";
/// Separates two turns.
pub const THEN: &str = " · ";

/// The number of interleavings that pass; `run` describes the settings.
pub fn survived(run: &str, fine: u64, all: u64, is_all: bool) -> String {
    let orders = count(all, "interleaving", "interleavings");
    let rest = if is_all { "" } else { "; there are more" };
    format!("{run}: holds in {fine} of {orders}{rest}")
}

/// Follows an interleaving that also represents this many others.
pub fn equivalent(others: u64) -> String {
    if others == 0 { String::new() } else { format!(" (and {others} equivalent)") }
}

/// Ends a truncated list; the command follows.
pub const MORE: &str = "and more; list them with ";
/// The command that lists all interleavings.
pub const MORE_COMMAND: &str = "interleave explore SPEC.json";
