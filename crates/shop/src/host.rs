//! Keeps many shops on one server, and shares its places and its processor time among them.

mod audience;
mod budget;
pub(crate) mod preview;
mod registry;
pub(crate) mod shop;
pub(crate) mod shops;
mod tenancy;
mod throttler;
pub(crate) mod watcher;
