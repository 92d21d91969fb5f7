//! Answers one question with many runs: all interleavings, all crash points, or rising contention.

mod explore;
pub mod matrix;
mod sweep;
