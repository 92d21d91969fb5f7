//! Plans sets of related runs and summarizes their results.

pub mod explore;
pub mod matrix;
pub mod what_if;
pub mod without;
