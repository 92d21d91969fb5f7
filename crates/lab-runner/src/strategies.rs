//! Defines what a strategy is, and lists the strategies of all scenarios.
//!
//! A strategy uses only the context and the types of `lab`: no SQL, driver, task or other strategy.

mod about;
#[macro_use]
mod registry;

use futures::future::BoxFuture;
use model::journal::event::{Message, Outcome};
use model::spec::catalog::{Guarantee, GuaranteeValue, StrategyCard};
use model::spec::schedule::{Choice, Schedule};
use model::spec::{InjectedFault, Spec};

pub use about::{About, GuaranteeDecl};

use crate::context::{
    ActorContext, Command, Delivery, HANDED_ON_SETTING, Halt, HandsOn, Purchase, QUEUE_SETTING, Transfer,
};

/// A strategy's registry entry.
pub struct Strategy {
    /// The scenario that it belongs to.
    pub scenario: &'static str,
    /// Its description and guarantees.
    pub about: &'static About,
    /// Its own source file.
    pub source: &'static str,
    /// That file's path in the repository.
    pub source_path: &'static str,
    /// Its behaviour.
    pub play: Play,
    /// Its guarantees for each combination of parameters. Empty if they do not depend on parameters.
    pub cases: &'static [GuaranteeCase],
}

/// A strategy's guarantees for given parameter values.
pub struct GuaranteeCase {
    /// The parameters, in the format of [`GuaranteeDecl::witness`].
    pub settings: &'static [&'static str],
    /// As [`About::trial`].
    pub trial: &'static [&'static str],
    /// As [`About::guarantees`].
    pub guarantees: &'static [GuaranteeDecl],
}

/// A strategy's entry points, by kind of scenario.
pub enum Play {
    /// Makes one purchase.
    Buy(Buy),
    /// Makes one purchase, with a row for each unit.
    BuyUnits(Buy),
    /// Executes one purchase command from a message.
    Carry(Carry),
    /// Executes one transfer.
    Move(Move),
    /// Begins a transaction at an isolation level.
    Open(Open),
    /// Processes one order across several services.
    CheckOut {
        /// Processes the order.
        check_out: for<'a> fn(&'a mut ActorContext, &'a str) -> BoxFuture<'a, Result<Outcome, Halt>>,
        /// Recovery for orders that were left open.
        recover: Option<Recovery>,
    },
    /// Handles one delivery.
    Handle(Handle),
    /// Handles one delivery, from a broker that deduplicates IDs within a window.
    HandleWindowed(Handle),
    /// Places one order and arranges for its event to be published.
    Place {
        /// Places the order.
        place: Place,
        /// Publishes outbox rows until all writers have finished.
        relay: Option<Relay>,
        /// The database resources that a relay needs besides its connection.
        beside: RelayResource,
    },
    /// Handles requests, publishes their events, and consumes those events.
    Serve {
        /// Places or changes one order.
        place: Place,
        /// Publishes outbox rows.
        relay: Option<Relay>,
        /// Handles an event at the warehouse.
        handle: Handle,
        /// Whether the spec chooses how each stage is protected.
        is_chosen: bool,
    },
}

/// A database resource that a relay needs besides its connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RelayResource {
    /// Nothing.
    Nothing,
    /// A second connection, which only listens for notifications.
    Listener,
    /// A replication slot for reading the WAL.
    Slot,
}

/// Makes one purchase.
pub type Buy = for<'a> fn(&'a mut ActorContext, &'a Purchase) -> BoxFuture<'a, Result<Outcome, Halt>>;
/// Executes a command, including its ack and its reply.
pub type Carry = for<'a> fn(&'a mut ActorContext, &'a Command) -> BoxFuture<'a, Result<(), Halt>>;
/// Executes one transfer.
pub type Move = for<'a> fn(&'a mut ActorContext, &'a Transfer) -> BoxFuture<'a, Result<Outcome, Halt>>;
/// Begins a transaction.
pub type Open = for<'a> fn(&'a mut ActorContext) -> BoxFuture<'a, Result<(), Halt>>;
/// Handles one delivery.
pub type Handle = for<'a> fn(&'a mut ActorContext, &'a Delivery) -> BoxFuture<'a, Result<(), Halt>>;
/// Recovery for orders that were left open.
pub struct Recovery {
    /// Resumes the coordinator's own orders after a crash.
    pub recover: Recover,
    /// Ends an order of an unresponsive coordinator, which may only be paused.
    pub take_over: TakeOver,
}

/// Ends another coordinator's order.
pub type TakeOver = for<'a> fn(&'a mut ActorContext, &'a str) -> BoxFuture<'a, Result<(), Halt>>;
/// Resumes open orders.
pub type Recover = for<'a> fn(&'a mut ActorContext) -> BoxFuture<'a, Result<(), Halt>>;
/// Places or changes one order and arranges for its event to be published.
pub type Place = for<'a> fn(&'a mut ActorContext, &'a Message) -> BoxFuture<'a, Result<Outcome, Halt>>;
/// Publishes outbox rows.
pub type Relay = for<'a> fn(&'a mut ActorContext) -> BoxFuture<'a, Result<(), Halt>>;

mod anomalies;
mod checkout;
mod order_placed;
mod order_status;
mod payments;
mod shop;
mod stock;
mod transfer;

/// The registries, in the order of the labs.
const REGISTRIES: [&[Strategy]; 8] = [
    stock::ALL,
    transfer::ALL,
    anomalies::ALL,
    checkout::ALL,
    order_status::ALL,
    payments::ALL,
    order_placed::ALL,
    shop::ALL,
];

/// SQLite and PostgreSQL.
pub(crate) const EVERY_STORE: &[&str] = &["sqlite", "postgres"];
/// SQLite only.
pub(crate) const SQLITE: &[&str] = &["sqlite"];
/// PostgreSQL only.
pub(crate) const POSTGRES: &[&str] = &["postgres"];

/// Returns all strategies, in teaching order.
pub fn all() -> impl Iterator<Item = &'static Strategy> {
    REGISTRIES.into_iter().flatten()
}

/// Finds a strategy by scenario and name. Several scenarios may use the same name.
pub fn find(scenario: &str, name: &str) -> Option<&'static Strategy> {
    all().find(|strategy| strategy.scenario == scenario && strategy.about.name == name)
}

/// Returns the strategy that an unprotected writer uses on the same rows.
pub fn outsider(of: &Strategy) -> Option<&'static Strategy> {
    let names = ["units-unprotected", "unprotected", "arrival-order", "none", "no-compensation"];
    let fitting = names.into_iter().skip(usize::from(!of.has_unit_rows()));
    fitting.filter_map(|name| find(of.scenario, name)).next()
}

/// The most units in a run with a row for each unit. Products have the same limit.
pub(crate) const UNITS_MAX: u64 = 100;

impl Strategy {
    /// Whether each unit is a row of its own.
    pub(crate) fn has_unit_rows(&self) -> bool {
        matches!(self.play, Play::BuyUnits(_))
    }

    /// Whether it consumes messages.
    pub fn takes_messages(&self) -> bool {
        matches!(
            self.play,
            Play::Carry(_)
                | Play::Handle(_)
                | Play::HandleWindowed(_)
                | Play::Place { .. }
                | Play::Serve { .. }
        )
    }

    /// Whether it may store executed commands in an inbox.
    pub fn keeps_inbox(&self) -> bool {
        matches!(self.play, Play::Carry(_))
    }

    /// Whether the broker deduplicates publishes within a window.
    pub(crate) fn has_broker_window(&self) -> bool {
        matches!(self.play, Play::HandleWindowed(_))
    }

    /// Whether messages are partitioned by key.
    pub(crate) fn has_partitions(&self) -> bool {
        self.about.by_key
    }

    /// Whether an early event waits, in a buffer or by requeueing.
    pub(crate) fn waits_in_order(&self) -> bool {
        self.about.gives_back || self.about.buffers
    }

    /// Whether it may acknowledge a message before handling it. An acknowledged message cannot be requeued.
    pub(crate) fn may_ack_first(&self) -> bool {
        !self.waits_in_order() && !self.about.commits_offsets
    }

    /// Whether its relay listens for notifications.
    pub fn listens(&self) -> bool {
        self.beside() == RelayResource::Listener
    }

    /// Whether its relay reads the WAL.
    pub fn reads_log(&self) -> bool {
        self.beside() == RelayResource::Slot
    }

    /// Whether it has a relay.
    pub fn has_relay(&self) -> bool {
        matches!(self.play, Play::Place { relay: Some(_), .. } | Play::Serve { relay: Some(_), .. })
    }

    /// Whether it can resume open orders.
    pub(crate) fn recovers(&self) -> bool {
        matches!(self.play, Play::CheckOut { recover: Some(_), .. })
    }

    /// Whether the spec chooses how each of its stages is protected.
    pub fn is_chosen(&self) -> bool {
        matches!(self.play, Play::Serve { is_chosen: true, .. })
    }

    /// Whether the spec chooses the parts of a purchase.
    pub(crate) fn is_put_together(&self) -> bool {
        matches!(self.play, Play::Buy(_)) && !self.cases.is_empty()
    }

    /// Whether it uses a relay with this spec.
    pub(crate) fn leaves_to_relay(&self, spec: &Spec) -> bool {
        self.has_relay() && (!self.is_chosen() || spec.setting(HANDED_ON_SETTING) == HandsOn::Outbox as u64)
    }

    /// Whether messages are partitioned by key with this spec.
    pub(crate) fn is_partitioned(&self, spec: &Spec) -> bool {
        self.about.by_key && (!self.is_chosen() || spec.setting(QUEUE_SETTING) > 0)
    }

    /// Returns the database resource that a relay needs besides its connection.
    pub fn beside(&self) -> RelayResource {
        match self.play {
            Play::Place { beside, .. } => beside,
            _ => RelayResource::Nothing,
        }
    }

    /// Builds the catalog card. Counterexamples are based on `small` and test runs on `large`. `unused` lists
    /// the parameters that have no effect under this strategy.
    pub fn card(&self, small: &Spec, large: &Spec, unused: Vec<String>) -> StrategyCard {
        let about = self.about;
        let everywhere = [GuaranteeCase { settings: &[], trial: about.trial, guarantees: about.guarantees }];
        let cases = if self.cases.is_empty() { &everywhere[..] } else { self.cases };
        let cells = cases.iter().flat_map(|case| case.guarantees.iter().map(move |cell| (case, cell)));
        let engines = cells.flat_map(|(case, cell)| cell.engines.iter().map(move |on| (case, cell, *on)));
        let guarantees =
            engines.map(|(case, cell, on)| self.guarantee(case, cell, on, small, large)).collect();
        StrategyCard {
            name: about.name.into(),
            scenarios: vec![self.scenario.into()],
            title: about.title.into(),
            idea: about.idea.into(),
            costs: about.costs.into(),
            fails: about.fails.into(),
            mistake: about.mistake,
            retries: about.retries,
            leases: about.leases,
            messages: self.takes_messages(),
            unused,
            units_max: self.has_unit_rows().then_some(UNITS_MAX),
            guarantees,
            source: self.source.into(),
            source_path: self.source_path.into(),
        }
    }

    fn guarantee(
        &self,
        case: &GuaranteeCase,
        cell: &GuaranteeDecl,
        engine: &str,
        small: &Spec,
        large: &Spec,
    ) -> Guarantee {
        let on = |spec: &Spec, changes: &[&str]| {
            let mut spec = with(spec, &[case.settings, changes].concat());
            spec.strategy = self.about.name.into();
            spec.engine.store = engine.into();
            spec
        };
        let is_protected = matches!(cell.value, GuaranteeValue::Holds | GuaranteeValue::Refused);
        Guarantee {
            scenario: self.scenario.into(),
            invariant: cell.invariant.into(),
            settings: case.settings.iter().filter_map(|setting| parse_setting(setting)).collect(),
            engine: engine.into(),
            value: cell.value,
            premises: cell.premises.into(),
            proof: String::new(),
            witness: (!cell.witness.is_empty()).then(|| on(small, &cell.shown())),
            trial: is_protected.then(|| Spec { schedule: Schedule::Seeded, ..on(large, case.trial) }),
        }
    }

    /// Returns the smallest spec with this strategy's first counterexample applied, if it has one.
    pub fn example(&self, small: &Spec) -> Spec {
        let broken = self.about.guarantees.iter().find(|cell| cell.value == GuaranteeValue::Breaks);
        let mut spec = with(small, &broken.map_or_else(Vec::new, GuaranteeDecl::shown));
        spec.strategy = self.about.name.into();
        // The first engine on which it breaks.
        if let Some(engine) = broken.and_then(|cell| cell.engines.first()) {
            spec.engine.store = (*engine).to_owned();
        }
        spec
    }
}

/// The key for the retry limit, as in a page address.
const ATTEMPTS_MAX: &str = "retry.attempts_max";
/// Names the database in [`with`].
const STORE: &str = "store=";
/// Names the lock service in [`with`].
const LOCKS: &str = "locks=";

/// Applies changes in the format of [`GuaranteeDecl::witness`] to a spec. `store=postgres` selects another database.
pub(crate) fn with(spec: &Spec, changes: &[&str]) -> Spec {
    let mut spec = spec.clone();
    let mut choices: Vec<Choice> = Vec::new();
    for word in changes {
        if let Some((kind, place)) = word.split_once(' ') {
            let at = place.parse::<Choice>().ok();
            spec.faults.extend(at.and_then(|at| InjectedFault::new(kind, at.into())));
        } else if let Some(store) = word.strip_prefix(STORE) {
            store.clone_into(&mut spec.engine.store);
        } else if let Some(locks) = word.strip_prefix(LOCKS) {
            locks.clone_into(&mut spec.engine.locks);
        } else if let Some((setting, value)) = parse_setting(word) {
            if setting == ATTEMPTS_MAX {
                spec.retry.attempts_max = value;
            } else {
                spec.workload.insert(setting, value);
            }
        } else {
            choices.extend(word.parse::<Choice>());
        }
    }
    spec.schedule = Schedule::Recorded { choices };
    spec
}

/// Parses a parameter written as `name=value`.
fn parse_setting(word: &str) -> Option<(String, u64)> {
    let (setting, value) = word.split_once('=')?;
    Some((setting.to_owned(), value.parse().unwrap_or_default()))
}
