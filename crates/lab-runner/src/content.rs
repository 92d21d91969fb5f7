//! Defines what can be run and learned: scenarios, lessons, challenges, proofs and the catalog.

pub mod catalog;
pub mod challenges;
mod designs;
pub mod lessons;
pub mod proofs;
pub mod scenarios;
