//! The parts of a check that also serve sessions which another program runs: the scratch database with its lock watch
//! and reset, the analysis of statements, invariants, and the comparison of final rows. PostgreSQL only.

mod connector;
mod database;
mod names;
mod statements;

pub use connector::Connector;
pub use database::{ExternalDatabase, SetupError};
pub use names::move_relations;
pub use statements::{Analyzer, Role, StatementFacts, fill_parameters};

pub use crate::conflicts::Footprint;
pub use crate::database::postgres::{Refusal, Upstream, refusal};
pub use crate::scheduler::has_cycle;
pub use crate::serial::next_permutation;
pub use crate::syntax::tokens::plain_spaces;
pub use crate::worker::run as run_on_thread;
