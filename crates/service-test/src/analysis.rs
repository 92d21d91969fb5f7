//! Draws conclusions from finished runs, without I/O: which steps conflict, which final rows are equal, why a run broke,
//! and what passed between the parts of a system.

pub(crate) mod access;
pub(crate) mod compare;
pub(crate) mod deadlock;
pub(crate) mod explain;
pub(crate) mod flow;
pub(crate) mod row_limit;
