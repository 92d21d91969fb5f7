//! Lets a trigger that was accepted place its orders, and store the stock in its result.

use std::sync::Arc;

use model::shop::{Action, Engines, Protections};
use tokio::time::sleep;

use super::check_settings;
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::results::Results;
use crate::services::connections::RECONNECT_EVERY;
use crate::state::error::ShopError;
use crate::state::progress::TargetedFault;
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::traffic::storefront::{PlannedOrder, Storefront};

/// One use of a trigger.
pub(super) struct Press {
    /// The number of the trigger's result.
    pub number: u64,
    action: Action,
    pub storefront: Arc<Storefront>,
    audit: Arc<Audit>,
    engines: Engines,
    switches: Arc<Switches>,
    results: Arc<Results>,
}

impl Press {
    pub(super) fn new(
        wiring: &Wiring,
        number: u64,
        action: Action,
        storefront: Arc<Storefront>,
        audit: Arc<Audit>,
    ) -> Self {
        let Wiring { shared, results, .. } = wiring.clone();
        let Shared { engines, switches, .. } = shared;
        Self { number, action, storefront, audit, engines, switches, results }
    }

    pub(super) fn protections(&self) -> Protections {
        self.switches.protections()
    }

    /// Refuses a trigger that has lost a setting while it waited for its turn.
    pub(super) fn check_settings(&self) -> Result<(), ShopError> {
        check_settings(&self.action, &self.switches, &self.engines)
    }

    /// Places one order with a fault aimed at it, and returns the order's id.
    pub(super) async fn aim(&self, fault: Option<TargetedFault>) -> Result<u64, ShopError> {
        self.storefront.aim(self.number, fault).await
    }

    /// A request of this trigger, for one product or for any regular one.
    pub(super) async fn request(&self, product: Option<&str>) -> Result<PlannedOrder, ShopError> {
        let request = self.storefront.own_request(product).await?;
        Ok(PlannedOrder { action: Some(self.number), ..request })
    }

    /// Stores the stock of one product, or of all, in the result.
    pub(super) async fn record_stock(&self, product: Option<&str>) -> Result<(), ShopError> {
        self.results.record_stock(&self.audit, self.number, product, None).await
    }

    /// Runs `placing`, and stores the product's row and its new anomalies in the result before anything else changes them.
    pub(super) async fn record_rise<F: Future>(
        &self,
        product: &str,
        placing: F,
    ) -> Result<F::Output, ShopError> {
        let before = self.audit.stock_level(product).await?;
        let outcome = placing.await;
        while self.results.record_stock(&self.audit, self.number, Some(product), Some(before)).await.is_err()
        {
            sleep(RECONNECT_EVERY).await;
        }
        Ok(outcome)
    }
}
