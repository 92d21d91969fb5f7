//! Connects to PostgreSQL as psql does: the same URLs, the same environment variables and the same rules for TLS.
//!
//! The labs, the dashboard and SQL scripts all connect through this crate, so a URL means the same to each.

mod address;
mod connect;
mod diagnosis;
mod tls;
mod tunnel;
mod verifier;

pub use connect::{connect, resolve_url};
pub use diagnosis::{DatabaseError, TOO_MANY_CONNECTIONS, address, in_time, server_message};
pub use verifier::crypto_provider;
