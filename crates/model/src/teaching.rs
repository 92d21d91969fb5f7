//! Reads the lessons' files, grades lessons and challenges, and describes the test report on guarantees.

pub mod challenge;
pub mod lesson;
pub mod lesson_file;
pub mod proof;
