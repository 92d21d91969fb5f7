//! Defines what a scenario is, and lists all scenarios.
//!
//! A scenario defines the rows, the actors, their work and the invariants to check. It never names a
//! strategy.

mod acting;
mod anomalies;
mod checkout;
pub(crate) mod order_placed;
mod order_status;
mod payments;
mod setting_builder;
mod shop;
pub mod stock;
mod transfer;

use futures::future::BoxFuture;
use model::journal::event::{CounterRow, Text};
use model::spec::catalog::Setting;
use model::spec::{DATABASE_OUTAGE_SETTING, Spec};

use self::setting_builder::setting;
use crate::Error;
use crate::backends::outages;
use crate::backends::store::Table;
use crate::context::ActorContext;
use crate::strategies::{self, Strategy};

pub(crate) use model::spec::names::SETUP;

/// A scenario's registry entry.
pub struct Scenario {
    /// The name in a spec.
    pub name: &'static str,
    /// Builds its description.
    pub about: fn() -> About,
    /// The counter rows to set up.
    pub rows: fn(&Spec) -> Vec<CounterRow>,
    /// The other tables, which start empty.
    pub tables: &'static [&'static Table],
    /// The actors, in order. The relay and the operator who repairs its rows run only if the strategy has a
    /// relay.
    pub actors: fn(&Spec) -> Vec<Actor>,
    /// An actor's task.
    pub live: fn(ActorContext, &'static Strategy, Actor) -> ActorTask,
    /// Parameters of the larger runs in which guarantees are tested.
    pub trial: &'static [(&'static str, u64)],
}

impl Scenario {
    /// Whether messages go through a broker here, whatever the strategy.
    pub fn has_messages(&self) -> bool {
        let mut of_scenario = strategies::all().filter(|strategy| strategy.scenario == self.name);
        of_scenario.all(Strategy::takes_messages)
    }
}

/// An actor's task.
pub type ActorTask = BoxFuture<'static, Result<(), Error>>;

/// An actor in a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Actor {
    /// The name on the lane and in choices.
    pub name: Text,
    /// Its behaviour.
    pub role: Role,
}

/// An actor's role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Makes purchases with the strategy; its index.
    Buyer(usize),
    /// Makes purchases or transfers without protection, whatever the strategy; its index.
    Outsider(usize),
    /// Makes transfers with the strategy; its index.
    Teller(usize),
    /// Processes orders across several services; its index.
    Coordinator(u64),
    /// Reads the services' tables during a saga.
    Auditor,
    /// Ends sagas whose coordinator is unresponsive.
    Supervisor,
    /// Runs one transaction of a script; its index.
    Session(usize),
    /// Publishes the scenario's messages.
    Publisher,
    /// Handles messages; its index.
    Consumer(u64),
    /// Republishes messages from one topic to another.
    Forwarder,
    /// Sends order requests to a service; its index.
    Customer(u64),
    /// Places orders; its index.
    Service(u64),
    /// Changes an order without publishing an event, whatever the strategy.
    Script,
    /// Publishes outbox rows.
    Relay,
    /// Repairs outbox rows that a relay could not read.
    Person,
    /// Drops a replication slot that is still in use.
    Administrator,
    /// Redrives dead letters.
    Operator,
}

/// A scenario's description.
pub struct About {
    /// The lab it belongs to.
    pub lab: &'static str,
    /// The title.
    pub title: &'static str,
    /// A description in a few sentences.
    pub description: &'static str,
    /// The workload's parameters.
    pub settings: Vec<Setting>,
    /// The invariants to check.
    pub invariants: Vec<&'static str>,
    /// The kinds of fault that a spec may inject, each with an example step.
    pub faults: &'static [(&'static str, &'static str)],
    /// Parameters that only some strategies use.
    pub only: &'static [Only],
}

/// A group of parameters that only some strategies use.
pub struct Only {
    /// Selects the strategies that use them.
    pub by: fn(&Strategy) -> bool,
    /// The parameters' names.
    pub settings: &'static [&'static str],
}

impl About {
    /// Returns the parameters that have no effect under a strategy.
    pub fn unused(&self, strategy: &Strategy) -> Vec<String> {
        let unused = self.only.iter().filter(|only| !(only.by)(strategy));
        let names = unused.flat_map(|only| only.settings).chain(strategy.about.ignores);
        names.map(|name| (*name).to_owned()).collect()
    }
}

/// The parameters of a broker outage.
fn broker_outage() -> Vec<Setting> {
    vec![
        setting("outage_ms", "Broker outage duration")
            .help("How long the simulated network blocks all traffic to the broker. 0 means no outage.")
            .range(0..=10_000, "ms")
            .default(0),
        setting("outage_at_ms", "Broker outage start")
            .help("When the broker becomes unreachable, in run time. Needs a duration above 0.")
            .range(0..=10_000, "ms")
            .default(0),
    ]
}

/// The parameters of a database outage.
fn database_outage() -> Vec<Setting> {
    vec![
        setting(DATABASE_OUTAGE_SETTING, "Database outage duration")
            .help(
                "How long the database is unreachable. 0 means no outage. Not available on SQLite, which \
                 runs in this process.",
            )
            .range(0..=10_000, "ms")
            .default(0),
        setting(outages::DATABASE_AT_SETTING, "Database outage start")
            .help("When the database becomes unreachable, in run time. Needs a duration above 0.")
            .range(0..=10_000, "ms")
            .default(0),
        setting(outages::DATABASE_MANNER_SETTING, "Database outage type")
            .help(
                "Disconnect: real TCP connections are closed and new ones are refused. Stall: connections \
                 stay open, but no data passes.",
            )
            .options(&[("cut", "Disconnect"), ("stall", "Stall")]),
    ]
}

/// Returns no counter rows, for a scenario without counters.
fn no_rows(_: &Spec) -> Vec<CounterRow> {
    Vec::new()
}

/// The registry, in teaching order.
pub const ALL: &[&Scenario] = &[
    &stock::SCENARIO,
    &transfer::SCENARIO,
    &anomalies::SCENARIO,
    &checkout::SCENARIO,
    &order_status::SCENARIO,
    &payments::SCENARIO,
    &order_placed::SCENARIO,
    &shop::SCENARIO,
];

/// Finds a scenario by its name.
pub fn find(name: &str) -> Option<&'static Scenario> {
    ALL.iter().copied().find(|scenario| scenario.name == name)
}
