//! Strikes an order at the points of the order service: holds it at breakpoints, pauses its lease, or crashes the service.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use lab_runner::context::{ActorContext, Halt};
use model::journal::event::{Event, Message};
use model::shop::Process;
use tokio::time::timeout;

use crate::faults::breakpoints::Point;
use crate::faults::overlap::Overlap;
use crate::faults::wiring::Wiring;
use crate::services::connections::recover;
use crate::services::points::{Fate, OrderPoints};
use crate::state::error::ShopError;
use crate::state::limits::LEASE_MS;
use crate::state::marks::Mark;
use crate::state::progress::TargetedFault;
use crate::state::schema::LAST_VERSION;
use crate::state::shared::Shared;

/// A paused holder goes on after this, even if no other order has taken its lease. A switch waits longer.
const TAKEOVER_WAIT_MAX: Duration = Duration::from_secs(12);

/// What happens to one order on its way through the order service.
pub(crate) struct OrderFaults {
    pub order: u64,
    pub aim: Option<TargetedFault>,
    /// The burst that the order belongs to.
    pub overlap: Option<Arc<Overlap>>,
    /// The customer's timeout, if the request repeats one that had no response by then.
    pub resent_after_ms: Option<u32>,
    /// Each order gets a value of this type, so it clones one `Arc`, and not one for each part that it needs.
    pub wiring: Arc<Wiring>,
}

impl OrderFaults {
    async fn pass(&self, point: Point) {
        self.wiring.breakpoints.pass(self.order, point).await;
    }

    async fn until_lock_is_contended(&self) {
        if let Some(overlap) = &self.overlap {
            overlap.until_lock_is_contended(&self.wiring.observer).await;
        }
    }
}

#[async_trait]
impl OrderPoints for OrderFaults {
    async fn on_arrival(&self) -> Result<(), ShopError> {
        let Shared { progress, journal, health, .. } = &self.wiring.shared;
        if let Some(after_ms) = self.resent_after_ms {
            progress.note_resend(self.order, after_ms);
            journal.mark(self.order, Mark::Resent { after_ms }).await;
        }
        if self.aim == Some(TargetedFault::Outage) {
            health.check_database()?;
        }
        Ok(())
    }

    async fn before_attempt(&self, attempt: u64) {
        self.pass(Point::BeforeAttempt(attempt)).await;
    }

    async fn before_lease(&self) {
        self.pass(Point::BeforeLease).await;
    }

    /// A buyer of a race by hand waits for as long as the race lasts.
    fn keeps_waiting_for_lease(&self) -> bool {
        self.wiring.breakpoints.is_set_for(self.order)
    }

    async fn after_read_without_lock(&self, attempt: u64) {
        if let Some(overlap) = &self.overlap
            && attempt == 1
        {
            overlap.until_all_have_read().await;
        }
    }

    async fn after_read_under_mutex(&self) {
        if let Some(overlap) = &self.overlap
            && self.wiring.shared.switches.traffic().replicas > 1
        {
            overlap.until_both_replicas_have_read().await;
        }
    }

    async fn after_read_under_row_lock(&self) {
        self.until_lock_is_contended().await;
    }

    async fn after_read_under_lease(&self, ctx: &mut ActorContext) -> Result<(), Halt> {
        if let Some(stop) = self.wiring.breakpoints.take(self.order, Point::AfterLeasedRead) {
            ctx.record(Event::PauseBegan { for_us: LEASE_MS * 1_000 }).await?;
            let released = stop.reach();
            let pause = async { timeout(TAKEOVER_WAIT_MAX, released).await.unwrap_or(()) };
            ctx.pause_with_lease(pause).await?;
        }
        self.until_lock_is_contended().await;
        Ok(())
    }

    async fn before_payment_check(&self, attempt: u64) {
        self.pass(Point::BeforeWrite(attempt)).await;
    }

    async fn before_version(&self, version: u64) {
        self.pass(Point::BeforeVersion(version)).await;
    }

    async fn before_publish(&self, ctx: &mut ActorContext, event: &Message) -> Fate {
        let progress = &self.wiring.shared.progress;
        if event.version == LAST_VERSION && progress.take_fault(self.order, TargetedFault::CrashService) {
            if let Err(halt) = ctx.crash_before("publish").await {
                recover(ctx, &halt).await;
            }
            return Fate::Interrupted;
        }
        self.wiring.results.add_to_outage(self.order);
        Fate::GoesOn
    }

    async fn until_restarted(&self) {
        let text = format!("The order service crashed after committing order {} as shipped.", self.order);
        self.wiring.shared.health.restart(Process::Service, text).await;
    }

    fn after_direct_publish(&self, event: &Message, is_published: bool) {
        let Wiring { network, results, .. } = &*self.wiring;
        // If the order's events are held for the user, its hold must not wait for this one.
        if !is_published && let Some(ended_hold) = network.held.lock().give_up(self.order, event.version) {
            results.resume_hold(ended_hold, true);
        }
        // The outage may have begun during the publish.
        results.add_to_outage(self.order);
    }
}
