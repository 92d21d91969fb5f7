//! Has the simulated carrier refuse every shipment for a few seconds.

use std::sync::Arc;
use std::time::Duration;

use model::shop::CARRIER_DOWN_S;

use super::Strike;
use crate::faults::network::ShopNetwork;
use crate::state::error::ShopError;
use crate::state::health::Health;

pub(super) fn strike(network: &ShopNetwork, health: Arc<Health>) -> Result<Strike, ShopError> {
    network.check_room_for_dead_letters()?;
    let announcement = format!("Carrier down: no shipment for {CARRIER_DOWN_S} s");
    let strike = Strike::new(announcement, |press| async move {
        let outage = health.stop_carrier(Duration::from_secs(CARRIER_DOWN_S));
        // One order meets the outage, even without traffic.
        let ((), placed) = tokio::join!(outage, press.aim(None));
        placed.map(drop)
    });
    Ok(strike.taking_long())
}
