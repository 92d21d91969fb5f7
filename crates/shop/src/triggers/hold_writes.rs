//! Starts a race by hand between two buyers of one product, and has the audit judge it.

use std::sync::Arc;
use std::time::Duration;

use super::Strike;
use super::race::runner::Runner;
use crate::faults::wiring::Wiring;
use crate::state::error::ShopError;
use crate::traffic::inventory::Inventory;

pub(crate) fn strike(wiring: &Wiring, inventory: Arc<Inventory>) -> Result<Strike, ShopError> {
    let (mut runner, results) = (Runner::new(wiring)?, wiring.results.clone());
    Ok(Strike::new("Hold writes: two buyers wait for you", |press| async move {
        let mut name = inventory.reserve_scarce().await;
        let product = inventory.prepare_unsold(&mut name).await?;
        let _no_restock = product.orders.read().await;
        let mut requests = [press.request(Some(&name)).await?, press.request(Some(&name)).await?];
        for (client, request) in (0..).zip(&mut requests) {
            // The user's pause takes the place of the payment check.
            (request.client, request.payment_check) = (Some(client), Duration::ZERO);
        }
        let mut race = press.record_rise(&name, runner.run(press.number, &press.orders, requests)).await?;
        race.lost_updates = results.get(press.number).map(|result| result.anomalies.lost_updates);
        results.report(press.number, |result| result.ongoing = false);
        runner.conclude(race);
        Ok(())
    })
    .starting_race())
}
