//! Declares the small components and the labels that several features share.

pub mod highlight;
pub mod icon;
pub mod labels;
pub mod result_side;
pub mod switch;
pub mod tile;
pub mod units;
pub mod widgets;
