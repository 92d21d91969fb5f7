//! Defines a race by hand: two buyers of one product, who take a step only when the user says so.

use serde::{Deserialize, Serialize};

use super::settings::named;
use super::{Listing, Stock, TraceStep};

named! {
    /// Whether a buyer can take a step.
    BuyerState as "SystemBuyerState" {
        /// The buyer has stopped before its next step.
        Ready = "ready",
        /// The database, the lock or the queue makes the buyer wait for the other.
        Waiting = "waiting",
        /// The buyer's request has ended.
        Done = "done",
    }
}

named! {
    /// A step that a buyer takes.
    BuyerStep as "SystemBuyerStep" {
        /// The read of the stock, with its lock if there is one.
        Read = "read",
        /// The write with its commit.
        Write = "write",
    }
}

/// One of the two buyers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemBuyer"))]
pub struct Buyer {
    /// The buyer's number: 1 or 2.
    pub buyer: u64,
    /// The buyer's order.
    pub order_id: u64,
    /// The step before which the buyer has stopped, or in which it waits; null once it is done.
    pub next: Option<BuyerStep>,
    /// Whether the buyer can take that step.
    pub state: BuyerState,
}

/// A buyer's wait, read, conflict or commit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemRaceEvent"))]
pub struct RaceEvent {
    /// The buyer's number.
    pub buyer: u64,
    /// The step of the order's trace, without its SQL.
    pub step: TraceStep,
}

/// A race by hand, as far as it has come.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemRace"))]
pub struct Race {
    /// The number of the race's result.
    pub action: u64,
    /// The product that both buyers order.
    pub product: String,
    /// The product's units before the race.
    pub units: u64,
    /// The protection of the stock.
    pub stock: Stock,
    /// The replicas of the order service. With two, each buyer has its own.
    pub replicas: u64,
    /// Whether background orders pause, because they would queue behind a buyer.
    pub pauses_traffic: bool,
    /// The buyers.
    pub buyers: Vec<Buyer>,
    /// The buyer of each step so far.
    pub steps: Vec<u64>,
    /// The effects of those steps, oldest first.
    pub events: Vec<RaceEvent>,
    /// The statements of the latest event's attempt.
    pub code: Option<Listing>,
    /// The audit's count, once both buyers are done.
    pub lost_updates: Option<u64>,
    /// The reason why the race was taken out of the user's hands.
    pub interruption: Option<String>,
}

impl Race {
    /// A race whose buyers have not started.
    pub const fn new(action: u64, product: String, units: u64, stock: Stock, replicas: u64) -> Self {
        Self {
            action,
            product,
            units,
            stock,
            replicas,
            pauses_traffic: false,
            buyers: Vec::new(),
            steps: Vec::new(),
            events: Vec::new(),
            code: None,
            lost_updates: None,
            interruption: None,
        }
    }

    /// Whether the race still takes steps.
    pub const fn is_running(&self) -> bool {
        self.lost_updates.is_none() && self.interruption.is_none()
    }

    /// The buyer with this number.
    pub fn buyer(&self, number: u64) -> Option<Buyer> {
        self.buyers.iter().copied().find(|buyer| buyer.buyer == number)
    }

    /// The number of a buyer's rival.
    pub const fn rival(number: u64) -> u64 {
        if number == 1 { 2 } else { 1 }
    }
}
