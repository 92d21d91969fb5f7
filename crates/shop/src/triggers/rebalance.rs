//! Stalls a consumer until the broker has given its event to another, so that both handle it.

use std::sync::Arc;

use tokio::time::sleep;

use super::{Strike, Turn};
use crate::services::connections::RECONNECT_EVERY;
use crate::state::progress::{Progress, TargetedFault};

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
