//! Keeps many shops on one server, and shares its places and its processor time among them.

pub(crate) mod audience;
pub(crate) mod budget;
pub(crate) mod preview;
pub(crate) mod registry;
pub(crate) mod shop;
pub(crate) mod watcher;
