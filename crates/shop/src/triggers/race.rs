//! Runs a race by hand: two buyers of one product, whom the user moves one step at a time.

mod buyers;
pub(super) mod runner;
mod upkeep;
