//! Stalls a consumer until the broker has given its event to another, so that both handle it.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::{Strike, Turn};
use crate::services::connections::RECONNECT_EVERY;
use crate::state::health::Health;
use crate::state::progress::{Progress, TargetedFault};
use crate::state::schema::LAST_VERSION;
use crate::state::switches::Switches;
use lab_runner::context::ActorContext;

/// A consumer that stalls for a rebalance goes on after this, even if no other has handled its event.
const TAKEOVER_WAIT_MAX: Duration = Duration::from_mins(1);
const TAKEOVER_LOOK_EVERY: Duration = Duration::from_millis(50);

pub(super) fn strike(turn: Turn, progress: Arc<Progress>) -> Strike {
    Strike::new("Rebalance: a stalled consumer loses its partition", |press| async move {
        // If all consumers stalled at once, none could take over.
        let _alone = turn.lock().await;
        press.check_settings()?;
        let order = press.aim(Some(TargetedFault::Rebalance)).await?;
        while progress.is_in_flight(order) {
            sleep(RECONNECT_EVERY).await;
        }
        Ok(())
    })
    .taking_long()
}

/// Stalls a consumer until another has handled its event, or has given up on it.
pub(crate) async fn stall(
    health: &Health,
    progress: &Progress,
    switches: &Switches,
    ctx: &mut ActorContext,
    consumer: u64,
    order: u64,
) {
    let text =
        format!("Consumer {} stalls with order {order} in hand, and is about to lose it.", consumer + 1);
    let until = Instant::now() + TAKEOVER_WAIT_MAX;
    let takeover = async {
        let can_come = || Instant::now() < until && switches.traffic().consumers > 1;
        // In an outage of the carrier, the other consumer makes a dead letter of the event, and never handles it.
        // This one then waits for the carrier, because it no longer has the right to reject the event.
        let was_given_up = || progress.is_parked(order) && !health.is_carrier_down();
        while progress.handled(order) < LAST_VERSION && !was_given_up() && can_come() {
            sleep(TAKEOVER_LOOK_EVERY).await;
        }
    };
    health.stall(consumer, "rebalance", text, ctx.pause_until(takeover)).await;
}
