//! Places concurrent orders for one product, and makes them overlap.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use model::shop::{Action, BURST_CLIENTS, BURST_CLIENTS_DEFAULT, Stock};

use super::press::Press;
use super::{Strike, misrouted};
use crate::faults::overlap::Overlap;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::validation::within;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::PlannedOrder;

/// A burst's wait between read and write is at least this, so that its overlap shows in the evidence.
const BURST_PAYMENT_CHECK_MIN: Duration = Duration::from_millis(20);

pub(super) fn strike(
    action: Action,
    inventory: Arc<Inventory>,
    observer: Arc<Observer>,
) -> Result<Strike, ShopError> {
    let Action::Burst { clients } = action else { return Err(misrouted(&action)) };
    within("clients", clients, BURST_CLIENTS)?;
    let clients = clients.unwrap_or(BURST_CLIENTS_DEFAULT);
    let work = move |press: Press| async move {
        let mut name = inventory.reserve_scarce().await;
        let product = inventory.prepare_scarce(&mut name).await?;
        let _no_restock = product.orders.read().await;
        let lock_waits = observer.counters().lock_waits;
        let overlap = Arc::new(Overlap::new(usize::try_from(clients).unwrap_or(usize::MAX), lock_waits));
        let mut requests = Vec::new();
        for client in 0..clients {
            let request = press.request(Some(&name)).await?;
            let payment_check = request.payment_check.max(BURST_PAYMENT_CHECK_MIN);
            requests.push(PlannedOrder {
                payment_check,
                overlap: Some(overlap.clone()),
                client: Some(client),
                ..request
            });
        }
        if matches!(press.protections().stock, Stock::Mutex | Stock::SingleWriter) {
            observer.tracer().draw_all(press.number);
        }
        // Some orders are refused as sold out, which the observer counts.
        let orders = join_all(requests.iter().map(|request| press.storefront.place(request)));
        press.record_rise(&name, orders).await.map(drop)
    };
    Ok(Strike::new(format!("Burst: {clients} concurrent orders"), work).taking_long())
}
