//! Holds what all wings of a shop share.

pub(crate) mod actors;
pub(crate) mod clock;
pub(crate) mod error;
pub(crate) mod feed;
pub(crate) mod health;
pub(crate) mod inspector;
pub(crate) mod journal;
pub(crate) mod limits;
pub(crate) mod marks;
pub(crate) mod products;
pub(crate) mod progress;
pub(crate) mod race;
pub(crate) mod schema;
pub(crate) mod shared;
pub(crate) mod switches;
pub(crate) mod tasks;
pub(crate) mod tempo;
pub(crate) mod validation;
