//! Black-box tests of the dashboard's API: real sockets, and real shops on SQLite and the embedded broker.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

#[path = "shops/bad_input.rs"]
mod bad_input;
#[path = "shops/caller.rs"]
mod caller;
#[path = "shops/class.rs"]
mod class;
#[expect(dead_code, reason = "its methods for runs are used by the black_box target")]
#[path = "black_box/client.rs"]
mod client;
#[path = "shops/comparisons.rs"]
mod comparisons;
#[path = "shops/feed.rs"]
mod feed;
#[cfg(target_os = "linux")]
#[path = "shops/full_disk.rs"]
mod full_disk;
#[path = "shops/incidents.rs"]
mod incidents;
#[path = "shops/previews.rs"]
mod previews;
#[path = "shops/routes.rs"]
mod routes;
#[path = "shops/scenes.rs"]
mod scenes;
#[path = "shops/traces.rs"]
mod traces;
