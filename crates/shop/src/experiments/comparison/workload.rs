//! Places the orders of a comparison's clients, and presses its trigger.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use model::shop::Action;
use model::shop::comparison::{CLIENTS, Load};
use tokio::task::JoinHandle;
use tokio::time::sleep;

use crate::faults::overlap::Overlap;
use crate::faults::wiring::Wiring;
use crate::instance::parts::Parts;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::products::REGULAR;
use crate::state::tasks::Tasks;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::{PlannedOrder, Storefront};

/// More units of each product than the clients can buy.
const UNITS: u64 = 1_000_000;
/// The pause after a burst, in which its orders are paid and shipped.
const BURSTS_APART: Duration = Duration::from_millis(400);

/// The clients of a scratch shop.
#[derive(Clone)]
pub(crate) struct Workload {
    orders: Arc<Storefront>,
    inventory: Arc<Inventory>,
    observer: Arc<Observer>,
    tasks: Tasks,
}

impl Workload {
    pub(crate) fn new(wiring: &Wiring, orders: Arc<Storefront>, inventory: Arc<Inventory>) -> Self {
        Self { orders, inventory, observer: wiring.observer.clone(), tasks: wiring.shared.tasks.clone() }
    }

    /// Fills the stock for clients that name their product, which the shop does not restock.
    pub(super) async fn prepare(&self, load: &Load) -> Result<(), ShopError> {
        for name in REGULAR.into_iter().filter(|_| matches!(load, Load::Clients { .. })) {
            self.inventory.restock(&*self.inventory.regular_product(name).await?, UNITS).await?;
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
        let own = self.clone();
        self.tasks.spawn(async move {
            match *load {
                Load::Clients { .. } => {
                    let product = |client| REGULAR[usize::try_from(client % products).unwrap_or(0)];
                    try_join_all((0..CLIENTS).map(|client| own.keep_ordering(product(client), end_us)))
                        .await?;
                }
                Load::Bursts { count } => {
                    for _ in 0..count {
                        own.burst().await?;
                        sleep(BURSTS_APART).await;
                    }
                }
                Load::Traffic { .. } => {
                    sleep(Duration::from_micros(end_us.saturating_sub(own.observer.now_us()))).await
                }
            }
            Ok(())
        })
    }

    /// Presses a trigger without waiting for it. One that an overloaded shop refuses is left out.
    pub(super) fn press(&self, parts: Arc<Parts>, action: Action) {
        self.tasks.spawn(async move { parts.trigger(action).await });
    }

    /// One client, which orders at least once, and then until `end_us`.
    async fn keep_ordering(&self, product: &str, end_us: u64) -> Result<(), ShopError> {
        loop {
            self.order(self.orders.own_request(Some(product)).await?).await?;
            if self.observer.now_us() >= end_us {
                return Ok(());
            }
        }
    }

    async fn burst(&self) -> Result<(), ShopError> {
        let overlap = Arc::new(Overlap::new(
            usize::try_from(CLIENTS).unwrap_or(0),
            self.observer.counters().lock_waits,
        ));
        let mut requests = Vec::new();
        for client in 0..CLIENTS {
            let request = self.orders.own_request(Some(REGULAR[0])).await?;
            requests.push(PlannedOrder { overlap: Some(overlap.clone()), client: Some(client), ..request });
        }
        let began_us = self.observer.now_us();
        try_join_all(requests.into_iter().map(|request| self.order(request))).await?;
        self.observer.tally().get_or_insert_default().bursts.push(began_us..self.observer.now_us());
        Ok(())
    }

    /// Places one order in a task of its own. The journal counts one that is refused.
    async fn order(&self, request: PlannedOrder) -> Result<(), ShopError> {
        let orders = self.orders.clone();
        let response = self
            .tasks
            .spawn(async move { orders.order(&request).await })
            .await
            .ok()
            .flatten()
            .ok_or(ShopError::Stopped)?;
        match response {
            Ok(_) | Err(ShopError::OutOfRetries(_) | ShopError::SoldOut(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }
}
