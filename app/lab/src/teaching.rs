//! Grades lessons and challenges, and describes the test report on guarantees.

pub mod challenge;
pub mod lesson;
pub mod proof;
