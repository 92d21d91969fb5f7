//! Names the pages, carries their data and their address from the server to the browser, and loads their code.

pub mod address;
pub(crate) mod following;
pub(crate) mod lazy;
pub(crate) mod not_found;
pub mod page_data;
pub mod route;
