//! The shop as a company would write it.

pub(crate) mod connections;
pub(crate) mod consumer;
pub(crate) mod orders;
pub(crate) mod placement;
pub(crate) mod protections;
pub(crate) mod relay;
pub(crate) mod stock;
