//! Stalls and crashes the services at their named points, and disturbs the network between them.

pub(crate) mod breakpoints;
pub(crate) mod consumer_faults;
pub(crate) mod held;
pub(crate) mod network;
pub(crate) mod order_faults;
pub(crate) mod overlap;
pub(crate) mod relay_faults;
pub(crate) mod wiring;
