//! Places the orders of a comparison's clients, and presses its trigger.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use model::shop::Action;
use model::shop::comparison::{CLIENTS, Load};
use tokio::task::JoinHandle;
use tokio::time::sleep;

use crate::faults::overlap::Overlap;
use crate::instance::parts::Parts;
use crate::state::error::ShopError;
use crate::state::products::REGULAR;
use crate::traffic::storefront::PlannedOrder;

/// More units of each product than the clients can buy.
const UNITS: u64 = 1_000_000;
/// The pause after a burst, in which its orders are paid and shipped.
const BURSTS_APART: Duration = Duration::from_millis(400);

/// The clients of a scratch shop.
#[derive(Clone)]
pub(super) struct Workload {
    parts: Arc<Parts>,
}

impl Workload {
    pub(super) fn new(parts: Arc<Parts>) -> Self {
        Self { parts }
    }

    /// Fills the stock for clients that name their product, which the shop does not restock.
    pub(super) async fn prepare(&self, load: &Load) -> Result<(), ShopError> {
        if !matches!(load, Load::Clients { .. }) {
            return Ok(());
        }
        let inventory = self.parts.inventory();
        for name in REGULAR {
            let product = inventory.regular_product(name).await?;
            inventory.restock(&product, UNITS).await?;
        }
        Ok(())
    }

    /// Runs a load until `end_us` on the journal's clock, or until its last order is answered.
    pub(super) fn start(
        &self,
        load: &'static Load,
        products: u64,
        end_us: u64,
    ) -> JoinHandle<Option<Result<(), ShopError>>> {
        self.parts.tasks().spawn(self.clone().run(load, products, end_us))
    }

    /// Presses a trigger without waiting for it. One that an overloaded shop refuses is left out.
    pub(super) fn press(&self, action: Action) {
        let parts = self.parts.clone();
        self.parts.tasks().spawn(async move { parts.trigger(action).await });
    }

    async fn run(self, load: &Load, products: u64, end_us: u64) -> Result<(), ShopError> {
        match *load {
            Load::Clients { .. } => {
                let product_of = |client| REGULAR[usize::try_from(client % products).unwrap_or(0)];
                let clients = (0..CLIENTS).map(|client| self.keep_ordering(product_of(client), end_us));
                try_join_all(clients).await?;
            }
            Load::Bursts { count } => {
                for _ in 0..count {
                    self.burst().await?;
                    sleep(BURSTS_APART).await;
                }
            }
            // The shop's own background traffic is the load.
            Load::Traffic { .. } => {
                let remaining_us = end_us.saturating_sub(self.parts.observer().now_us());
                sleep(Duration::from_micros(remaining_us)).await;
            }
        }
        Ok(())
    }

    /// One client, which orders at least once, and then until `end_us`.
    async fn keep_ordering(&self, product: &str, end_us: u64) -> Result<(), ShopError> {
        loop {
            let request = self.parts.orders().own_request(Some(product)).await?;
            self.order(request).await?;
            if self.parts.observer().now_us() >= end_us {
                return Ok(());
            }
        }
    }

    /// Has all clients order the same product at once.
    async fn burst(&self) -> Result<(), ShopError> {
        let observer = self.parts.observer();
        let clients = usize::try_from(CLIENTS).unwrap_or(0);
        let overlap = Arc::new(Overlap::new(clients, observer.counters().lock_waits));
        let mut requests = Vec::new();
        for client in 0..CLIENTS {
            let request = self.parts.orders().own_request(Some(REGULAR[0])).await?;
            requests.push(PlannedOrder { overlap: Some(overlap.clone()), client: Some(client), ..request });
        }
        let began_us = observer.now_us();
        try_join_all(requests.into_iter().map(|request| self.order(request))).await?;
        observer.tally().get_or_insert_default().bursts.push(began_us..observer.now_us());
        Ok(())
    }

    /// Places one order in a task of its own. The journal counts one that is refused.
    async fn order(&self, request: PlannedOrder) -> Result<(), ShopError> {
        let parts = self.parts.clone();
        let task = self.parts.tasks().spawn(async move { parts.orders().order(&request).await });
        let response = task.await.ok().flatten().ok_or(ShopError::Stopped)?;
        match response {
            Ok(_) | Err(ShopError::OutOfRetries(_) | ShopError::SoldOut(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }
}
