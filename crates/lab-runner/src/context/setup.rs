//! Defines what an actor receives from its run when it starts.

use std::sync::Arc;

use model::spec::Spec;

use super::{CausalOrder, Replies, Requests, Source};
use crate::backends::broker::network::Network;
use crate::backends::locks::LockService;
use crate::backends::outages::Outages;
use crate::backends::provider::Account;
use crate::backends::store::RunDatabase;
use crate::schedule::live::Crashes;

/// An actor's number, and the state that all actors of its run share.
#[derive(Clone)]
pub struct ActorSetup {
    /// The actor's number, from 0.
    pub number: usize,
    /// The run's spec.
    pub spec: Arc<Spec>,
    /// The run's database.
    pub run_database: Arc<dyn RunDatabase>,
    /// The simulated network in front of the run's broker.
    pub network: Arc<Network>,
    /// The run's outages.
    pub outages: Arc<Outages>,
    /// The actors that the user has told to crash.
    pub doomed: Crashes,
    /// The run's lock service, if it has one.
    pub locks: Option<Arc<dyn LockService>>,
    /// The run's account at the payment provider, if it has one.
    pub account: Option<Account>,
    /// The source of the orders, if consumers fetch from it.
    pub source: Option<Source>,
    /// Keeps the entries of a live run in causal order.
    pub told: CausalOrder,
    /// The replies to commands that are in flight.
    pub replies: Replies,
    /// Requests on their way to services, and their answers.
    pub requests: Requests,
    /// Whether any actor of the run consumes messages.
    pub takes_messages: bool,
    /// Whether messages are acknowledged before they are handled.
    pub acks_first: bool,
}
