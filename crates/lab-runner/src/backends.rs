//! Connects runs to databases, brokers, lock services and the payment provider, and injects their outages.

pub mod broker;
mod heartbeat;
pub mod locks;
pub mod outages;
pub mod provider;
pub mod store;
