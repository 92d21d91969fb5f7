//! Runs the dashboard's standing shop.
