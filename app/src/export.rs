//! A run taken out of the lab: as one document that needs no server, or as steps for the database's own shells.

pub mod document;
pub mod shells;
