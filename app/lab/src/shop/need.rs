//! Says which setting a trigger needs. The server refuses the trigger without it, and the page offers to make it.

use super::{
    Action, Engines, Link, Process, Protection, Protections, ProtectionsPatch, Publishing, Routing, Stock,
};

/// A setting without which a trigger has no meaning.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Need {
    /// The name of a switch, or `engine.store`.
    pub setting: &'static str,
    /// A value with which the trigger applies.
    pub value: &'static str,
    /// The sentence of the API's refusal.
    pub reason: &'static str,
}

impl Need {
    /// The patch that makes the setting; `None` for an engine, which only a new system can have.
    pub fn patch(self) -> Option<ProtectionsPatch> {
        ProtectionsPatch::of(Protection::named(self.setting)?, self.value)
    }
}

impl Action {
    /// The setting that this trigger lacks, if any.
    pub fn needs(&self, protections: Protections, engines: &Engines) -> Option<Need> {
        let (setting, value, reason) = match self {
            Self::Cut { target: Link::Database } | Self::Restore { target: Link::Database }
                if engines.store != "postgres" =>
            {
                (
                    "engine.store",
                    "postgres",
                    "SQLite runs inside this process and has no link to cut; use a system on PostgreSQL (engine.store).",
                )
            }
            Self::Crash { target: Process::Relay } if protections.publishing != Publishing::Outbox => (
                Protection::Publishing.name(),
                Publishing::Outbox.name(),
                "Without the outbox there is no relay to crash; set publishing to outbox first.",
            ),
            Self::PauseHolder {} if !protections.stock.takes_lease() => (
                Protection::Stock.name(),
                Stock::UnfencedLock.name(),
                "No order holds a lease; set stock to unfenced-lock or distributed-lock first.",
            ),
            Self::HotKey {} if protections.stock != Stock::SingleWriter => (
                Protection::Stock.name(),
                Stock::SingleWriter.name(),
                "There is no writer to overload; set stock to single-writer first.",
            ),
            Self::AddPartition {} if protections.routing != Routing::PartitionByKey => (
                Protection::Routing.name(),
                Routing::PartitionByKey.name(),
                "A shared queue has no keys to move; set routing to partition-by-key first.",
            ),
            _ => return None,
        };
        Some(Need { setting, value, reason })
    }
}
