//! Groups the dialogs that open over a shop's page.

pub(crate) mod rows;
pub(crate) mod settings;
pub(crate) mod steps;
pub(crate) mod why;
