//! Defines the events of an outage, in which a database, broker or lock node is unreachable for a while.

use serde::{Deserialize, Serialize};

/// A service that an outage can affect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "Port"))]
pub enum OutageTarget {
    /// The run's database, behind TCP connections that are really cut.
    Database,
    /// The run's broker, behind the simulated network.
    Broker,
    /// The first node of the run's lock service, by its simulated links to the other two.
    #[serde(rename = "node-1")]
    Node1,
    /// The second node.
    #[serde(rename = "node-2")]
    Node2,
    /// The third node.
    #[serde(rename = "node-3")]
    Node3,
}

/// The way in which a service fails in an outage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "Manner"))]
pub enum OutageMode {
    /// Connections break, and new ones are refused.
    Cut,
    /// Connections stay open, but nothing gets through.
    Stall,
}

impl OutageTarget {
    /// All targets.
    pub const ALL: [Self; 5] = [Self::Database, Self::Broker, Self::Node1, Self::Node2, Self::Node3];

    /// The name in a move and an event.
    pub fn name(self) -> &'static str {
        match self {
            Self::Database => "database",
            Self::Broker => "broker",
            Self::Node1 => "node-1",
            Self::Node2 => "node-2",
            Self::Node3 => "node-3",
        }
    }

    /// Returns the number of the lock service's node, from 1; `None` for the database and the broker.
    pub fn node(self) -> Option<u64> {
        match self {
            Self::Database | Self::Broker => None,
            Self::Node1 => Some(1),
            Self::Node2 => Some(2),
            Self::Node3 => Some(3),
        }
    }

    /// The node of this number.
    pub fn of_node(node: u64) -> Option<Self> {
        Self::ALL.into_iter().find(|port| port.node() == Some(node))
    }
}

impl OutageMode {
    /// All modes; the first is the default.
    pub const ALL: [Self; 2] = [Self::Cut, Self::Stall];

    /// The name in a move and in a spec.
    pub fn name(self) -> &'static str {
        match self {
            Self::Cut => "cut",
            Self::Stall => "stall",
        }
    }
}

/// An outage began.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct OutageBegan {
    /// The affected service.
    pub port: OutageTarget,
    /// The way in which it fails.
    pub manner: OutageMode,
    /// Whether the user caused it. Otherwise the spec did, or a real broker failed by itself.
    #[serde(rename = "by_hand")]
    pub manual: bool,
    /// Whether the outage is simulated by withholding traffic; otherwise real TCP connections are cut or stalled.
    pub simulated: bool,
}

/// An outage ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct OutageEnded {
    /// The affected service.
    pub port: OutageTarget,
    /// Whether the user ended it. Otherwise its time was over.
    #[serde(rename = "by_hand")]
    pub manual: bool,
}

/// The connection was lost before this step's response, so its outcome is unknown. The server rolls back any open
/// transaction.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct CutOff {
    /// The service at the other end.
    pub port: OutageTarget,
}

/// The actor has a new connection, and begins again from what is stored.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Reconnected {
    /// The service at the other end.
    pub port: OutageTarget,
}
