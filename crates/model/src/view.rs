//! Turns a journal into the data that a run's panels show.

pub mod flow;
pub mod fold;
pub mod tables;
