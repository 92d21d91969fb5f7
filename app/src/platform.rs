//! Wraps the browser and the reactive framework for the layers above.

pub(crate) mod browser;
pub(crate) mod clipboard;
pub(crate) mod embedded;
#[cfg(feature = "hydrate")]
pub(crate) mod next_task;
pub mod reactive;
#[cfg(feature = "ssr")]
pub(crate) mod scripts;
pub mod static_site;
