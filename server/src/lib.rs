//! Interleave's server and command line: pages, the API and the websocket feed around the engine.
//!
//! - [`serve`] runs one server; [`router`] holds all of its routes.
//! - [`api`] handles the calls under `/api/v1`; [`problem`] formats their errors.
//! - [`calls`] lists them, for routes and documentation; [`metrics`] counts them.
//! - [`pages`] renders pages, [`site`] serves their files, and [`samples`] provides the home page's sample runs.
//! - [`guard`], [`share`] and [`headers`] control access and set security headers.
//! - [`class`] has the classroom features; [`plain`] is the layout of their pages.
//! - [`cli`] runs the same engine without a server.
//!
//! This crate decides nothing about a run: it passes a spec to the engine and gets a journal back.

// The types of leptos' views are deeply nested.
#![recursion_limit = "512"]

pub mod api;
pub mod calls;
pub mod class;
pub mod cli;
pub mod guard;
pub mod headers;
pub mod health;
pub mod metrics;
pub mod pages;
pub mod plain;
pub mod problem;
pub mod samples;
pub mod share;
pub mod site;
pub mod state;
pub mod story;
pub mod text_file;

mod body_drain;
mod connections;
mod cookies;
mod limited_read;
mod open_files;
mod router;
mod serve;
mod strict_json;

pub use router::router;
pub use serve::serve;
