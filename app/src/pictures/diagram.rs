//! Draws the diagrams of a run.
//!
//! [`picture`] turns the folded state into shapes and does not depend on a canvas. [`svg`] renders the shapes on the
//! server, for readers without JavaScript, and [`paint`] renders the same shapes on the canvas.

pub(crate) mod axis;
pub(crate) mod labels;
pub(crate) mod lanes;
pub(crate) mod map;
pub(crate) mod marks;
pub(crate) mod paint;
pub(crate) mod picture;
pub(crate) mod shape;
pub(crate) mod svg;
