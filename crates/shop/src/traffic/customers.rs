//! Simulates the background customers, who send an order again when its response takes too long.

use std::sync::Arc;
use std::time::Duration;

use model::shop::SENDS_MAX;
use tokio::time::{Instant, timeout};

use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::state::tasks::Tasks;
use crate::traffic::intake::{Intake, Queued};
use crate::traffic::storefront::{PlannedOrder, Sender, Storefront};

/// The background customers of one shop.
pub(crate) struct Customers {
    intake: Arc<Intake>,
    storefront: Arc<Storefront>,
    switches: Arc<Switches>,
    observer: Arc<Observer>,
    tasks: Tasks,
}

impl Customers {
    pub(crate) fn new(wiring: &Wiring, intake: Arc<Intake>, storefront: Arc<Storefront>) -> Self {
        let Wiring { shared, observer, .. } = wiring.clone();
        let Shared { switches, tasks, .. } = shared;
        Self { intake, storefront, switches, observer, tasks }
    }

    /// Lets one more customer arrive for the trigger `action`, and returns when they have a response or have left.
    pub(crate) async fn add(&self, action: u64) -> Result<(), ShopError> {
        let queued = self.intake.enqueue_resend().ok_or_else(|| {
            ShopError::Busy("The order service is too full for more customers. Try again shortly.".into())
        })?;
        let request = self.storefront.background_request().await?;
        self.order(PlannedOrder { action: Some(action), ..request }, queued).await;
        Ok(())
    }

    /// How long a customer waits for a response. `None` means for ever.
    pub(crate) fn patience(&self) -> Option<Duration> {
        self.switches.traffic().client_timeout_ms.map(Duration::from_millis)
    }

    /// Sends one customer's order, and records how long the customer has waited.
    pub(crate) async fn order(&self, request: PlannedOrder, queued: Queued) {
        let began = Instant::now();
        self.send_until_answered(request, queued).await;
        if let Some(tally) = self.observer.tally().as_mut() {
            tally.see_wait(began.elapsed());
        }
    }

    /// Sends a request until it gets a response in time. The service does not know that the customer has stopped
    /// waiting, so it still carries out the earlier sends.
    async fn send_until_answered(&self, mut request: PlannedOrder, mut queued: Queued) {
        for send in 1.. {
            let storefront = self.storefront.clone();
            let sent = request.clone();
            let placing = async move {
                let _queued = queued;
                storefront.order(&sent).await.is_ok()
            };
            let Some(patience) = self.patience() else { return self.count_response(placing.await) };
            if let Ok(response) = timeout(patience, self.tasks.spawn(placing)).await {
                return self.count_response(matches!(response, Ok(Some(true))));
            }

            let place = if send < SENDS_MAX { self.intake.enqueue_resend() } else { None };
            let Some(place) = place else { return self.observer.count(|counters| counters.timed_out += 1) };
            let after_ms = u32::try_from(patience.as_millis()).unwrap_or(u32::MAX);
            queued = place;
            request.sender = Sender::Customer { resent_after_ms: Some(after_ms) };
            self.observer.count(|counters| counters.resends += 1);
        }
    }

    fn count_response(&self, is_placed: bool) {
        self.observer.count(|counters| counters.answered_in_time += u64::from(is_placed));
    }
}
