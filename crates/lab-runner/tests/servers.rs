//! Tests servers as people really run them: with TLS, on other addresses, with few permissions, and frozen.

#[path = "servers/as_people_run_it.rs"]
mod as_people_run_it;
#[path = "servers/claim.rs"]
mod claim;
#[path = "servers/harness.rs"]
mod harness;
#[path = "servers/nats.rs"]
mod nats;
#[path = "servers/postgres.rs"]
mod postgres;
#[path = "servers/profile.rs"]
mod profile;
#[path = "servers/sweep.rs"]
mod sweep;
#[path = "servers/tls.rs"]
mod tls;
#[path = "servers/zookeeper.rs"]
mod zookeeper;
