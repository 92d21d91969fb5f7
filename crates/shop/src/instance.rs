//! Builds, resets and stops one shop.

pub(crate) mod parts;
