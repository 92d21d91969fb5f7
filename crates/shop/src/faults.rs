//! Stalls and crashes the services at their named points, and disturbs the network between them.

pub(crate) mod breakpoints;
pub(crate) mod held;
pub(crate) mod network;
pub(crate) mod wiring;
