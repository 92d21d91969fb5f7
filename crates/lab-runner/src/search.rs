//! Answers one question with many runs: all interleavings, or all crash points.

mod explore;
pub mod matrix;
