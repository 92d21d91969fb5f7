//! Calls the server's API from the browser.
//!
//! The server compiles these functions too, because it shares the pages' code, but it never calls them.

pub(crate) mod exercises;
pub(crate) mod incidents;
#[cfg(feature = "hydrate")]
mod postgres_wait;
pub(crate) mod runs;
pub(crate) mod scripts;
pub(crate) mod shops;
pub(crate) mod transport;
