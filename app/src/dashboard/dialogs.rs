//! Groups the dialogs that open over a shop's page.

pub mod costs;
pub mod rows;
pub mod settings;
pub mod steps;
pub mod why;
