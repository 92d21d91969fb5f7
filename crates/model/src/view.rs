//! Turns a journal into the data that the diagrams and tables show.

pub mod flow;
pub mod fold;
pub mod tables;
