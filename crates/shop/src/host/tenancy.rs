//! Answers what a running shop asks of the server that it runs on.

use std::sync::{Arc, Weak};

use model::shop::ScenePlay;

use crate::experiments::scenes::Plays;
use crate::host::budget::Budget;
use crate::host::registry::Registry;
use crate::instance::owner::Owner;
use crate::state::error::ShopError;

/// The server, as the owner of one shop.
pub(super) struct Tenancy {
    shop_id: String,
    /// Weak, because the registry holds the shop.
    registry: Weak<Registry>,
    budget: Arc<Budget>,
    plays: Arc<Plays>,
}

impl Tenancy {
    pub(super) fn new(shop_id: String, registry: &Arc<Registry>, plays: Arc<Plays>) -> Self {
        Self { shop_id, registry: Arc::downgrade(registry), budget: registry.budget().clone(), plays }
    }

    fn registry(&self) -> Result<Arc<Registry>, ShopError> {
        self.registry.upgrade().ok_or(ShopError::Stopped)
    }
}

impl Owner for Tenancy {
    fn reserve_traffic(&self, orders_per_s: u64) -> Result<(), ShopError> {
        self.registry()?.set_traffic(&self.shop_id, orders_per_s)
    }

    fn lease_ms(&self) -> Result<u64, ShopError> {
        Ok(self.registry()?.site().lease_ms)
    }

    fn release(&self) {
        if let Some(registry) = self.registry.upgrade() {
            registry.release(&self.shop_id);
        }
    }

    fn is_overloaded(&self) -> bool {
        self.budget.is_overloaded()
    }

    fn scene(&self) -> Option<ScenePlay> {
        self.plays.current()
    }

    fn take_unsent_scene(&self) -> Option<ScenePlay> {
        self.plays.take_unsent()
    }
}
