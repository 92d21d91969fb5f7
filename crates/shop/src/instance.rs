//! Builds, resets and stops one shop.

pub(crate) mod parts;
pub(crate) mod resources;
mod switcher;
