//! Tests servers as people really run them: with TLS, on other addresses, with few permissions, and frozen.

#[path = "servers/claim.rs"]
mod claim;
#[path = "servers/harness.rs"]
mod harness;
#[path = "servers/nats.rs"]
mod nats;
#[path = "servers/postgres.rs"]
mod postgres;
#[path = "servers/zookeeper.rs"]
mod zookeeper;
