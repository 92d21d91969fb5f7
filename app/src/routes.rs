//! Declares the app's pages.

pub mod address;
pub mod following;
pub mod lazy;
pub mod not_found;
pub mod page_data;
pub mod route;
