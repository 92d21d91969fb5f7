//! Imports every public Rust path of every release. The test is that this file compiles.
//!
//! If an import fails, add the old name to the crate's `compat::names`. Never edit the lists to follow a rename.

#![expect(unused_imports, deprecated, reason = "the imports are the test")]

#[rustfmt::skip]
#[path = "released/paths/app.rs"]
mod of_app;
#[rustfmt::skip]
#[path = "released/paths/engine.rs"]
mod of_engine;
#[rustfmt::skip]
#[path = "released/paths/lab.rs"]
mod of_lab;
#[rustfmt::skip]
#[path = "released/paths/script_report.rs"]
mod of_script_report;
#[rustfmt::skip]
#[path = "released/paths/server.rs"]
mod of_server;
#[rustfmt::skip]
#[path = "released/paths/service.rs"]
mod of_service;
