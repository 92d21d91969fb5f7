//! Interleave's server and command line: pages, the API and the websocket feed around the engine.
//!
//! The modules are layers, listed from the top. Each imports only those below it.
//!
//! - [`cli`] implements the commands.
//! - `export` builds a static site from the pages.
//! - [`serve()`] runs one server; `router` holds all of its routes.
//! - [`api`] declares and handles the calls under `/api/v1`.
//! - [`class`] has the classroom's pages: joining, votes, talks and following screens.
//! - [`pages`] renders the pages of the `app` crate and serves their files.
//! - `state` is shared by all handlers. It alone imports from above: the types of its fields.
//! - [`exercises`] loads exercises and grades attempts.
//! - [`http`] has connections, access control, headers and errors.
//! - [`support`] has engine addresses, readers of JSON and shared limits.
//!
//! This crate decides nothing about a run: it passes a spec to the engine and gets a journal back.

// The types of leptos' views are deeply nested.
#![recursion_limit = "512"]

pub mod api;
pub mod class;
pub mod cli;
pub mod exercises;
mod export;
pub mod http;
pub mod pages;
mod router;
mod serve;
mod state;
pub mod support;

pub use serve::{ServerConfig, serve};
