//! Admits orders to the order service's queue, and places background orders at an even rate.

use std::sync::Arc;
use std::time::Duration;

use model::shop::{OrderPlaced, OrderRequest};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};

use super::progress::Work;
use super::race::Races;
use super::random_faults::{OrderFault, RandomFaults};
use super::{
    Audit, Health, Journal, Limits, OrderService, Progress, Request, ShopError, Switches, Tasks, Wiring,
};

/// The generator wakes at most this often.
const TICK_MIN: Duration = Duration::from_millis(2);
/// After a delay, the orders of at most this much time are made up for.
const CATCH_UP_MAX: Duration = Duration::from_millis(250);
/// Background orders are skipped while this many orders wait, which leaves the queue to callers.
const WAITING_MAX: usize = 64;
/// The most orders whose last version is not yet written.
const UNFINISHED_MAX: usize = 4_096;

/// A place in the order service's queue.
struct Queued {
    _place: OwnedSemaphorePermit,
    _work: Work,
}

/// The queue in front of the order service.
pub(crate) struct Intake {
    /// Places for orders that wait for their response.
    queue: Arc<Semaphore>,
    orders: Arc<OrderService>,
    audit: Arc<Audit>,
    random_faults: Arc<RandomFaults>,
    limits: Limits,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    journal: Arc<Journal>,
    tasks: Tasks,
    races: Arc<Races>,
}

impl Intake {
    pub(crate) fn new(
        wiring: &Wiring,
        orders: Arc<OrderService>,
        audit: Arc<Audit>,
        random_faults: Arc<RandomFaults>,
    ) -> Self {
        let Wiring { limits, switches, progress, health, journal, tasks, races, .. } = wiring.clone();
        let queue = Arc::new(Semaphore::new(limits.orders_in_flight));
        Self {
            queue,
            orders,
            audit,
            random_faults,
            limits,
            switches,
            progress,
            health,
            journal,
            tasks,
            races,
        }
    }

    /// Queues a caller's order. The task yields the response, or `None` if the shop stops first.
    pub(crate) fn submit(
        &self,
        body: OrderRequest,
        key: Option<String>,
    ) -> Result<JoinHandle<Option<Result<OrderPlaced, ShopError>>>, ShopError> {
        self.races.check_order(body.product.as_deref())?;
        let (queued, orders) = (self.enqueue()?, self.orders.clone());
        Ok(self.tasks.spawn(async move {
            let _queued = queued;
            orders.order(&orders.request(body, key).await?).await
        }))
    }

    /// Places an ordinary order under one of the shop's own keys, and waits for its response.
    pub(crate) async fn place_own(&self, product: Option<&str>) -> Result<OrderPlaced, ShopError> {
        self.place(self.orders.own_request(product).await?).await
    }

    /// Places a prepared order, and waits for its response.
    pub(crate) async fn place(&self, request: Request) -> Result<OrderPlaced, ShopError> {
        let (_queued, orders) = (self.enqueue()?, self.orders.clone());
        let placed = self.tasks.spawn(async move { orders.order(&request).await }).await;
        placed.ok().flatten().ok_or(ShopError::Stopped)?
    }

    /// Places an ordinary order as part of a trigger's result, under the next id that is usable.
    pub(crate) async fn add_order(
        &self,
        action: u64,
        product: Option<&str>,
        is_usable: impl Fn(u64) -> bool,
    ) -> Result<(), ShopError> {
        let (orders, mut request) = (self.orders.clone(), self.orders.own_request(product).await?);
        (request.id, request.action) = (Some(self.progress.begin_where(None, is_usable)), Some(action));
        let placed = self.tasks.spawn(async move { orders.order(&request).await.map(drop) }).await;
        placed.ok().flatten().ok_or(ShopError::Stopped)?
    }

    /// Takes a place in the queue, unless the shop is overloaded or its database is down.
    fn enqueue(&self) -> Result<Queued, ShopError> {
        self.try_enqueue().inspect_err(|_| self.journal.count_refusal())
    }

    fn try_enqueue(&self) -> Result<Queued, ShopError> {
        self.health.check_database()?;
        let most = self.limits.outbox_depth;
        if self.audit.findings().gauges.outbox_depth > most {
            return Err(ShopError::Busy(format!(
                "The outbox holds more than {most} unsent events; orders are taken again when it has drained."
            )));
        }
        let place = self.queue.clone().try_acquire_owned().ok();
        let place = place.filter(|_| self.progress.unfinished() < UNFINISHED_MAX).ok_or_else(|| {
            let most = self.limits.orders_in_flight;
            ShopError::Busy(format!(
                "The order service is full: it queues at most {most} orders. Try again shortly."
            ))
        })?;
        Ok(Queued { _place: place, _work: self.progress.work() })
    }

    pub(crate) async fn generate_traffic(self: Arc<Self>) {
        let orders_per_s = || self.switches.orders_per_min() as f64 / 60.0;
        let (mut due, mut last) = (0.0, Instant::now());
        loop {
            let rate = orders_per_s();
            if rate == 0.0 {
                self.switches.until_rate_changes().await;
                last = Instant::now();
                continue;
            }
            let wait = Duration::from_secs_f64((1.0 - due) / rate).max(TICK_MIN);
            let _ = timeout(wait, self.switches.until_rate_changes()).await;
            // Held until the orders are queued, so that the shop is not idle between a rate of 0 and its last order.
            let _work = self.progress.work();
            let now = Instant::now();
            let elapsed = (now - std::mem::replace(&mut last, now)).min(wait + CATCH_UP_MAX);
            due += rate.min(orders_per_s()) * elapsed.as_secs_f64();
            while due >= 1.0 {
                let fault = self.random_faults.draw();
                due -= f64::from(fault.map_or(1, OrderFault::orders));
                self.place_background_order(fault);
            }
        }
    }

    fn place_background_order(&self, fault: Option<OrderFault>) {
        if self.limits.orders_in_flight - self.queue.available_permits() >= WAITING_MAX
            || self.races.pauses_traffic()
        {
            return;
        }
        let (Ok(queued), orders) = (self.enqueue(), self.orders.clone()) else { return };
        let random_faults = self.random_faults.clone();
        self.tasks.spawn(async move {
            // The journal counts refusals.
            if let Ok(request) = orders.own_request(None).await {
                let _ = match fault {
                    Some(fault) => random_faults.strike(fault, request).await,
                    None => orders.order(&request).await.map(drop),
                };
            }
            drop(queued);
        });
    }
}
