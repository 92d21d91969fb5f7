//! Lets the background customers arrive at an even rate, and gives some of their orders a random fault.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout};

use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::state::progress::Progress;
use crate::state::race::Races;
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::state::tasks::Tasks;
use crate::traffic::customers::Customers;
use crate::traffic::intake::{Intake, Queued};
use crate::traffic::storefront::Storefront;
use crate::triggers::random_faults::{DrawnFault, RandomFaults};

/// The loop wakes at most this often. At a higher rate, several customers arrive at once.
const TICK_MIN: Duration = Duration::from_millis(2);
/// After a delay, the orders of at most this much time are made up for.
const CATCH_UP_MAX: Duration = Duration::from_millis(250);

/// The background traffic of one shop.
pub(crate) struct Background {
    intake: Arc<Intake>,
    storefront: Arc<Storefront>,
    customers: Arc<Customers>,
    random_faults: Arc<RandomFaults>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    observer: Arc<Observer>,
    tasks: Tasks,
    races: Arc<Races>,
}

impl Background {
    pub(crate) fn new(
        wiring: &Wiring,
        intake: Arc<Intake>,
        storefront: Arc<Storefront>,
        customers: Arc<Customers>,
        random_faults: Arc<RandomFaults>,
    ) -> Self {
        let Wiring { shared, observer, .. } = wiring.clone();
        let Shared { switches, progress, tasks, races, .. } = shared;
        Self { intake, storefront, customers, random_faults, switches, progress, observer, tasks, races }
    }

    /// Lets customers arrive for as long as the shop runs.
    pub(crate) async fn run(self: Arc<Self>) {
        let orders_per_s = || self.switches.orders_per_min() as f64 / 60.0;
        let mut orders_due = 0.0;
        let mut last_tick = Instant::now();
        loop {
            let rate = orders_per_s();
            if rate == 0.0 {
                self.switches.until_rate_changes().await;
                last_tick = Instant::now();
                continue;
            }
            let wait = Duration::from_secs_f64((1.0 - orders_due) / rate).max(TICK_MIN);
            let _ = timeout(wait, self.switches.until_rate_changes()).await;

            // Held until the orders are queued, so that the shop is not idle between a rate of 0 and its last order.
            let _work = self.progress.work();
            let now = Instant::now();
            let elapsed = (now - last_tick).min(wait + CATCH_UP_MAX);
            last_tick = now;
            orders_due += rate.min(orders_per_s()) * elapsed.as_secs_f64();
            while orders_due >= 1.0 {
                let fault = self.random_faults.draw();
                orders_due -= f64::from(fault.map_or(1, DrawnFault::orders));
                self.arrive(fault);
            }
        }
    }

    /// Lets one customer arrive, unless a race pauses the traffic or too many orders wait.
    fn arrive(self: &Arc<Self>, fault: Option<DrawnFault>) {
        if self.races.pauses_traffic() {
            return;
        }
        if self.intake.is_backed_up() {
            return self.observer.count(|counters| counters.skipped_orders += 1);
        }
        let Ok(queued) = self.intake.enqueue() else { return };
        let background = self.clone();
        self.tasks.spawn(async move { background.order(fault, queued).await });
    }

    /// Places one customer's order. The customer keeps the place in the queue until the order has its response.
    async fn order(&self, fault: Option<DrawnFault>, queued: Queued) {
        // The observer counts refusals.
        let Ok(request) = self.storefront.background_request().await else { return };
        let Some(fault) = fault else { return self.customers.order(request, queued).await };

        // A random fault decides when its order is sent again, so the customer's timeout only judges the response.
        let began = Instant::now();
        let is_placed = self.random_faults.strike(fault, request).await.is_ok();
        if is_placed && self.customers.patience().is_none_or(|patience| began.elapsed() <= patience) {
            self.observer.count(|counters| counters.answered_in_time += u64::from(fault.orders()));
        }
    }
}
