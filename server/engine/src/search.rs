//! Answers one question with many runs: all interleavings, all crash points, or rising contention.

pub mod explore;
pub mod matrix;
pub mod sweep;
