//! Exports a run as a standalone HTML document or as steps for database shells.

pub mod document;
pub mod shells;
