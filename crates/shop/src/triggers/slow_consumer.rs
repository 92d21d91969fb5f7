//! Stalls the consumer that has received an order's second event.

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::{Strike, Turn};
use crate::state::progress::TargetedFault;

/// One slow consumer follows another after this, so that other consumers are free to overtake it.
const STALLS_APART: Duration = Duration::from_millis(2_200);

pub(super) fn strike(next_start: Turn<Option<Instant>>) -> Strike {
    Strike::new("Slow consumer", |press| async move {
        let mut next_start = next_start.lock().await;
        sleep_until(next_start.unwrap_or_else(Instant::now)).await;
        press.aim(Some(TargetedFault::Stall)).await?;
        *next_start = Some(Instant::now() + STALLS_APART);
        Ok(())
    })
    .taking_long()
}
