//! Draws the diagrams of a run.
//!
//! [`picture`] turns the folded state into shapes and does not depend on a canvas. [`svg`] renders the shapes on the
//! server, for readers without JavaScript, and [`paint`] renders the same shapes on the canvas.

pub mod axis;
pub mod labels;
pub mod lanes;
pub mod map;
pub mod marks;
pub mod paint;
pub mod picture;
pub mod plot;
pub mod shape;
pub mod svg;
