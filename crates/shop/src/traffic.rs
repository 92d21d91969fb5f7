//! Sends orders to the order service, and keeps products in stock.

pub(crate) mod customers;
pub(crate) mod intake;
pub(crate) mod inventory;
pub(crate) mod storefront;
