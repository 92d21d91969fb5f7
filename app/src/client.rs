//! Calls the server's API from the browser.
//!
//! The server compiles these functions too, because it shares the pages' code, but it never calls them.

pub(crate) mod exercises;
#[doc(hidden)]
pub mod reading;
pub(crate) mod runs;
pub(crate) mod scripts;
pub(crate) mod systems;
pub(crate) mod transport;

// Paths of earlier releases.
#[doc(hidden)]
pub use self::runs::{
    cancel, explore, followed, matrix, move_by_hand, pin, start, story, sweep, swept, told,
};
#[doc(hidden)]
pub use crate::state::{feed::follow, following::send_view as lead};
