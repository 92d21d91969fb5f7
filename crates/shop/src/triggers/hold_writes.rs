//! Starts a race by hand between two buyers of one product, and has the audit judge it.

use std::sync::Arc;
use std::time::Duration;

use super::Strike;
use super::race::runner::Runner;
use crate::faults::wiring::Wiring;
use crate::state::error::ShopError;
use crate::traffic::inventory::Inventory;

pub(super) fn strike(wiring: &Wiring, inventory: Arc<Inventory>) -> Result<Strike, ShopError> {
    let mut runner = Runner::new(wiring)?;
    let results = wiring.results.clone();
    let strike = Strike::new("Hold writes: two buyers wait for you", |press| async move {
        let mut name = inventory.reserve_scarce().await;
        let product = inventory.prepare_unsold(&mut name).await?;
        let _no_restock = product.orders.read().await;
        let mut requests = [press.request(Some(&name)).await?, press.request(Some(&name)).await?];
        for (client, request) in (0..).zip(&mut requests) {
            request.client = Some(client);
            // The user's pause takes the place of the payment check.
            request.payment_check = Duration::ZERO;
        }
        let racing = runner.run(press.number, &press.storefront, requests);
        let mut race = press.record_rise(&name, racing).await?;
        race.lost_updates = results.get(press.number).map(|result| result.anomalies.lost_updates);
        results.report(press.number, |result| result.ongoing = false);
        runner.conclude(race);
        Ok(())
    });
    Ok(strike.starting_race())
}
