//! Sends many orders for one product, and then one for another product of each writer. One of those waits too.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use model::shop::{HOT_KEY_ORDERS, WRITERS, writer_of};

use super::{Strike, Turn};
use crate::observe::observer::Observer;
use crate::state::products::REGULAR;
use crate::traffic::inventory::Inventory;
use crate::traffic::storefront::PlannedOrder;

const HOT_PRODUCT: &str = "camera";
/// Each order takes its writer at least this long, so that the backlog can be seen.
const PAYMENT_CHECK_MIN: Duration = Duration::from_millis(50);

pub(super) fn strike(turn: Turn, inventory: Arc<Inventory>, observer: Arc<Observer>) -> Strike {
    let hot = (0..HOT_KEY_ORDERS).map(|_| HOT_PRODUCT);
    let cold = (0..WRITERS).filter_map(cold_product);
    let products: Vec<_> = hot.chain(cold).collect();
    Strike::new(format!("Hot key: {HOT_KEY_ORDERS} orders for {HOT_PRODUCT}"), |press| async move {
        let _alone = turn.lock().await;
        press.check_settings()?;
        let mut requests = Vec::new();
        for product in products {
            inventory.regular_product(product).await?;
            let request = press.request(Some(product)).await?;
            let payment_check = request.payment_check.max(PAYMENT_CHECK_MIN);
            requests.push(PlannedOrder { payment_check, ..request });
        }
        observer.tracer().draw_all(press.number);
        // A full writer refuses some, which the observer counts.
        let orders = join_all(requests.iter().map(|request| press.storefront.order(request)));
        // A switch can take the writer away while the orders wait, and they may then lose updates.
        press.record_rise(HOT_PRODUCT, orders).await.map(drop)
    })
    .taking_long()
}

/// A product of this writer other than the hot one.
fn cold_product(writer: u8) -> Option<&'static str> {
    REGULAR.into_iter().find(|product| *product != HOT_PRODUCT && writer_of(product) == writer)
}
