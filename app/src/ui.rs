//! Declares the components that pages are built from.

pub mod highlight;
pub mod icon;
pub mod keys;
pub mod labels;
pub mod result_side;
pub mod switch;
pub mod tile;
pub mod units;
pub mod widgets;
