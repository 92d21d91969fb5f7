//! Holds the parts of a run's picture that do not draw its steps.

pub(super) mod caption;
pub(super) mod code;
pub(super) mod screen_reader;
