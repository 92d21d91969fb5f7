//! Admits orders to the queue in front of the storefront, and refuses them when the shop is overloaded.

use std::sync::Arc;

use model::shop::{OrderPlaced, OrderRequest};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinHandle;

use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::limits::Limits;
use crate::state::progress::{Progress, Work};
use crate::state::race::Races;
use crate::state::shared::Shared;
use crate::state::tasks::Tasks;
use crate::traffic::storefront::{PlannedOrder, Storefront};

/// Background customers stay away while this many orders wait, which leaves the queue to callers.
const WAITING_MAX: usize = 64;
/// They also stay away while the consumers are this many events behind.
const LAG_MAX: u64 = 30_000;
/// Resends and spikes leave this many eighths of the queue to callers.
const EIGHTHS_FOR_CALLERS: usize = 3;
/// The most orders whose last version is not yet written.
const UNFINISHED_MAX: usize = 4_096;

/// A place in the order service's queue.
pub(crate) struct Queued {
    _place: OwnedSemaphorePermit,
    _work: Work,
}

/// The queue in front of the order service.
pub(crate) struct Intake {
    /// Places for orders that wait for their response.
    queue: Arc<Semaphore>,
    storefront: Arc<Storefront>,
    audit: Arc<Audit>,
    limits: Limits,
    progress: Arc<Progress>,
    health: Arc<Health>,
    observer: Arc<Observer>,
    tasks: Tasks,
    races: Arc<Races>,
}

impl Intake {
    pub(crate) fn new(wiring: &Wiring, storefront: Arc<Storefront>, audit: Arc<Audit>) -> Self {
        let Wiring { shared, observer, .. } = wiring.clone();
        let Shared { limits, progress, health, tasks, races, .. } = shared;
        let queue = Arc::new(Semaphore::new(limits.orders_in_flight));
        Self { queue, storefront, audit, limits, progress, health, observer, tasks, races }
    }

    /// Queues a caller's order. The task yields the response, or `None` if the shop stops first.
    pub(crate) fn submit(
        &self,
        body: OrderRequest,
        key: Option<String>,
    ) -> Result<JoinHandle<Option<Result<OrderPlaced, ShopError>>>, ShopError> {
        self.races.check_order(body.product.as_deref())?;
        let queued = self.enqueue()?;
        let storefront = self.storefront.clone();
        Ok(self.tasks.spawn(async move {
            let _queued = queued;
            let request = storefront.request(body, key).await?;
            storefront.order(&request).await
        }))
    }

    /// Places an ordinary order under one of the shop's own keys, and waits for its response.
    pub(crate) async fn place_own(&self, product: Option<&str>) -> Result<OrderPlaced, ShopError> {
        self.place(self.storefront.own_request(product).await?).await
    }

    /// Places a planned order, and waits for its response.
    pub(crate) async fn place(&self, request: PlannedOrder) -> Result<OrderPlaced, ShopError> {
        let _queued = self.enqueue()?;
        let storefront = self.storefront.clone();
        let placed = self.tasks.spawn(async move { storefront.order(&request).await }).await;
        placed.ok().flatten().ok_or(ShopError::Stopped)?
    }

    /// Places an ordinary order as part of a trigger's result, under the next id that is usable.
    pub(crate) async fn add_order(
        &self,
        action: u64,
        product: Option<&str>,
        is_usable: impl Fn(u64) -> bool,
    ) -> Result<(), ShopError> {
        let storefront = self.storefront.clone();
        let mut request = storefront.own_request(product).await?;
        request.id = Some(self.progress.begin_where(None, is_usable));
        request.action = Some(action);
        let placed = self.tasks.spawn(async move { storefront.order(&request).await.map(drop) }).await;
        placed.ok().flatten().ok_or(ShopError::Stopped)?
    }

    /// Whether so much waits that no new background customer is let in.
    pub(crate) fn is_backed_up(&self) -> bool {
        let waiting = self.limits.orders_in_flight - self.queue.available_permits();
        waiting >= WAITING_MAX || self.audit.findings().gauges.consumer_lag >= LAG_MAX
    }

    /// Takes a place even in a queue that is backed up, because that is when customers send again.
    pub(super) fn enqueue_resend(&self) -> Option<Queued> {
        let kept_for_callers = self.limits.orders_in_flight * EIGHTHS_FOR_CALLERS / 8;
        if self.queue.available_permits() <= kept_for_callers {
            return None;
        }
        self.enqueue().ok()
    }

    /// Takes a place in the queue, unless the shop is overloaded, its database is down, or its disk is full.
    pub(crate) fn enqueue(&self) -> Result<Queued, ShopError> {
        self.try_enqueue().inspect_err(|_| self.observer.count_refusal())
    }

    fn try_enqueue(&self) -> Result<Queued, ShopError> {
        self.health.check_disk()?;
        self.health.check_database()?;
        let most = self.limits.outbox_depth;
        if self.audit.findings().gauges.outbox_depth > most {
            return Err(ShopError::Busy(format!(
                "The outbox holds more than {most} unsent events; orders are taken again when it has drained."
            )));
        }
        let place = self.queue.clone().try_acquire_owned().map_err(|_| self.service_is_full())?;
        if self.progress.unfinished() >= UNFINISHED_MAX {
            return Err(self.service_is_full());
        }
        Ok(Queued { _place: place, _work: self.progress.work() })
    }

    fn service_is_full(&self) -> ShopError {
        let most = self.limits.orders_in_flight;
        ShopError::Busy(format!(
            "The order service is full: it queues at most {most} orders. Try again shortly."
        ))
    }
}
