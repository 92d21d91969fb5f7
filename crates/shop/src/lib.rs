//! Runs the dashboard's shops, which take orders and triggers until they are stopped.
//!
//! To see how an outbox or an inbox is written, read `services.rs`. That wing is the shop as a company would write it.
//! The others run it, break it and watch it. Each wing imports only those below it:
//!
//! | wing | job |
//! |---|---|
//! | `host` | keeps many shops on one server |
//! | `experiments` | plays scenes, comparisons and incidents |
//! | `instance` | builds, resets and stops one shop |
//! | `triggers` | carries out what the user presses, and the random faults |
//! | `traffic` | sends orders, and keeps products in stock |
//! | `faults` | stalls and crashes the services, and disturbs their network |
//! | `observe` | reads the journal and audits the tables |
//! | `services` | the order service, the relay and the consumers, with their protections |
//! | `state` | what all wings share, such as the schema and the switches |

mod experiments;
mod faults;
mod host;
mod instance;
mod observe;
mod services;
mod state;
mod traffic;
mod triggers;

pub use experiments::comparison::RunningComparison;
pub use experiments::incidents::{record_attempt, record_case, record_seeded_attempt, record_seeded_case};
pub use experiments::recording::record_side;
pub use host::preview::{PREVIEW_UNWATCHED_MAX, PREVIEWS_MAX};
pub use host::shop::Shop;
pub use host::shops::Shops;
pub use host::watcher::Watcher;
pub use state::error::ShopError;
pub use state::limits::{Limits, ORDERS_IN_FLIGHT_MAX, OUTBOX_DEPTH_MAX, SHOPS_MAX, UNWATCHED_MAX};
