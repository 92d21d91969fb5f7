//! Declares the small components and the labels that several features share.

pub(crate) mod highlight;
pub(crate) mod icon;
pub mod labels;
pub(crate) mod lexer;
pub mod result_side;
pub(crate) mod switch;
pub mod units;
pub(crate) mod widgets;
