//! Bundles the handles from which the faults and the wings above them are built.

use std::sync::Arc;

use crate::faults::breakpoints::Breakpoints;
use crate::faults::network::ShopNetwork;
use crate::observe::observer::Observer;
use crate::observe::results::Results;
use crate::state::shared::Shared;

/// The shared state, and the parts that the services must not know.
#[derive(Clone)]
pub(crate) struct Wiring {
    pub shared: Shared,
    pub observer: Arc<Observer>,
    pub results: Arc<Results>,
    pub breakpoints: Arc<Breakpoints>,
    pub network: Arc<ShopNetwork>,
}
