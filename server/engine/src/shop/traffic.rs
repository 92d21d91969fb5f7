//! Places background orders at an even rate.

use std::sync::Arc;
use std::time::Duration;

use lab::shop::OrderRequest;
use tokio::time::{Instant, sleep};

use super::SystemError;
use super::orders::Request;
use super::state::Shop;

/// The generator wakes at most this often, and at least that often, to notice a new rate.
const TICK: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(50));
/// After a delay, the orders of at most this much time are made up for.
const CATCH_UP_MAX: Duration = Duration::from_millis(250);
/// Background orders are skipped while this many orders wait, which leaves the queue to callers.
const WAITING_MAX: usize = 64;

impl Shop {
    pub async fn generate_traffic(self: Arc<Self>) {
        let (mut due, mut last) = (0.0, Instant::now());
        loop {
            let rate = u32::try_from(self.switches.traffic().orders_per_s).unwrap_or(u32::MAX);
            sleep(Duration::from_secs(1).checked_div(rate).unwrap_or(TICK.1).clamp(TICK.0, TICK.1)).await;
            // Held until the orders are queued, so that the system is not idle between a rate of 0 and its last order.
            let _work = (rate > 0).then(|| self.progress.work());
            let rate = rate.min(u32::try_from(self.switches.traffic().orders_per_s).unwrap_or(u32::MAX));
            let now = Instant::now();
            due +=
                f64::from(rate) * (now - std::mem::replace(&mut last, now)).min(CATCH_UP_MAX).as_secs_f64();
            while due >= 1.0 {
                due -= 1.0;
                self.place_background_order();
            }
        }
    }

    fn place_background_order(self: &Arc<Self>) {
        if self.limits.orders_in_flight - self.queue.available_permits() >= WAITING_MAX {
            return;
        }
        let (Ok(queued), shop) = (self.enqueue(), self.clone()) else { return };
        self.spawn(async move {
            // The journal counts refusals.
            if let Ok(request) = shop.own_request().await {
                let _ = shop.order(&request).await;
            }
            drop(queued);
        });
    }

    /// A request for any regular product, with a key of its own.
    pub async fn own_request(&self) -> Result<Request, SystemError> {
        self.request(OrderRequest::default(), Some(self.new_key())).await
    }
}
