//! Draws conclusions from finished runs, without I/O: which steps conflict, which final rows are equal, why a run broke,
//! and what passed between the parts of a system.

pub mod access;
pub mod compare;
pub mod deadlock;
pub mod explain;
pub mod flow;
