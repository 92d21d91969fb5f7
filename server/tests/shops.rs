//! Black-box tests of the dashboard's API: real sockets, and real shops on SQLite and the embedded broker.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

#[path = "systems/bad_input.rs"]
mod bad_input;
#[path = "systems/caller.rs"]
mod caller;
#[path = "systems/class.rs"]
mod class;
#[expect(dead_code, reason = "its methods for runs are used by the black_box target")]
#[path = "black_box/client.rs"]
mod client;
#[path = "systems/comparisons.rs"]
mod comparisons;
#[path = "systems/feed.rs"]
mod feed;
#[path = "systems/routes.rs"]
mod routes;
#[path = "systems/scenes.rs"]
mod scenes;
#[path = "systems/traces.rs"]
mod traces;
