//! Simulates the background customers, who arrive at an even rate, and send again when a response takes too long.

use std::sync::Arc;
use std::time::Duration;

use model::shop::SENDS_MAX;
use tokio::time::{Instant, timeout};

use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::progress::Progress;
use crate::state::race::Races;
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::state::tasks::Tasks;
use crate::traffic::intake::{Intake, Queued};
use crate::traffic::storefront::{PlannedOrder, Sender, Storefront};
use crate::triggers::random_faults::{OrderFault, RandomFaults};

/// The generator wakes at most this often.
const TICK_MIN: Duration = Duration::from_millis(2);
/// After a delay, the orders of at most this much time are made up for.
const CATCH_UP_MAX: Duration = Duration::from_millis(250);

/// The background customers of one shop.
pub(crate) struct Customers {
    intake: Arc<Intake>,
    orders: Arc<Storefront>,
    random_faults: Arc<RandomFaults>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    observer: Arc<Observer>,
    tasks: Tasks,
    races: Arc<Races>,
}

impl Customers {
    pub(crate) fn new(
        wiring: &Wiring,
        intake: Arc<Intake>,
        orders: Arc<Storefront>,
        random_faults: Arc<RandomFaults>,
    ) -> Self {
        let Wiring { shared, observer, .. } = wiring.clone();
        let Shared { switches, progress, tasks, races, .. } = shared;
        Self { intake, orders, random_faults, switches, progress, observer, tasks, races }
    }

    /// Lets customers arrive for as long as the shop runs.
    pub(crate) async fn run(self: Arc<Self>) {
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
                self.arrive(fault);
            }
        }
    }

    fn arrive(self: &Arc<Self>, fault: Option<OrderFault>) {
        if self.races.pauses_traffic() {
            return;
        }
        if self.intake.is_backed_up() {
            return self.observer.count(|counters| counters.skipped_orders += 1);
        }
        let (Ok(queued), customers) = (self.intake.enqueue(), self.clone()) else { return };
        self.tasks.spawn(async move {
            // The journal counts refusals.
            let Ok(request) = customers.orders.background_request().await else { return };
            let Some(fault) = fault else { return customers.order(request, queued).await };
            // A random fault scripts its customer, who therefore has no timeout of their own.
            let began = Instant::now();
            let is_placed = customers.random_faults.strike(fault, request).await.is_ok();
            if is_placed && customers.patience().is_none_or(|patience| began.elapsed() <= patience) {
                customers.observer.count(|counters| counters.answered_in_time += u64::from(fault.orders()));
            }
        });
    }

    /// Lets one more customer arrive for the trigger `action`, and returns when they have a response or have left.
    pub(crate) async fn add(&self, action: u64) -> Result<(), ShopError> {
        let queued = self.intake.enqueue_resend().ok_or_else(|| {
            ShopError::Busy("The order service is too full for more customers. Try again shortly.".into())
        })?;
        self.order(PlannedOrder { action: Some(action), ..self.orders.background_request().await? }, queued)
            .await;
        Ok(())
    }

    fn patience(&self) -> Option<Duration> {
        self.switches.traffic().client_timeout_ms.map(Duration::from_millis)
    }

    async fn order(&self, request: PlannedOrder, queued: Queued) {
        let began = Instant::now();
        self.send_until_answered(request, queued).await;
        self.observer.tally().iter_mut().for_each(|tally| tally.see_wait(began.elapsed()));
    }

    /// Sends a request until it gets a response in time. The service works on, on the sends that the customer has left.
    async fn send_until_answered(&self, mut request: PlannedOrder, mut queued: Queued) {
        for send in 1.. {
            let (orders, sent) = (self.orders.clone(), request.clone());
            let placing = async move {
                let _queued = queued;
                orders.order(&sent).await.is_ok()
            };
            let Some(patience) = self.patience() else { return self.count_response(placing.await) };
            if let Ok(response) = timeout(patience, self.tasks.spawn(placing)).await {
                return self.count_response(matches!(response, Ok(Some(true))));
            }
            let place = if send < SENDS_MAX { self.intake.enqueue_resend() } else { None };
            let Some(place) = place else { return self.observer.count(|counters| counters.timed_out += 1) };
            let after_ms = u32::try_from(patience.as_millis()).unwrap_or(u32::MAX);
            (queued, request.sender) = (place, Sender::Customer { resent_after_ms: Some(after_ms) });
            self.observer.count(|counters| counters.resends += 1);
        }
    }

    fn count_response(&self, is_placed: bool) {
        self.observer.count(|counters| counters.answered_in_time += u64::from(is_placed));
    }
}
