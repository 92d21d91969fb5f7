//! Sends many orders for one product, and then one for another product of each writer. One of those waits too.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use lab::shop::{Action, HOT_KEY_ORDERS, WRITERS, writer_of};

use super::{Strike, Trigger, burst, check_settings, request_for};
use crate::shop::locked;
use crate::shop::orders::Request;
use crate::shop::products::REGULAR;
use crate::shop::state::Shop;

const HOT_PRODUCT: &str = "camera";
/// Each order takes its writer at least this long, so that the backlog can be seen.
const PAYMENT_CHECK_MIN: Duration = Duration::from_millis(50);

pub struct HotKey;

impl Trigger for HotKey {
    fn announcement(&self) -> String {
        format!("Hot key: {HOT_KEY_ORDERS} orders for {HOT_PRODUCT}")
    }

    fn takes_long(&self) -> bool {
        true
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let _alone = shop.turns.hot_key.lock().await;
            check_settings(shop, &Action::HotKey {})?;
            let mut requests = Vec::new();
            for product in (0..HOT_KEY_ORDERS)
                .map(|_| HOT_PRODUCT)
                .chain((0..WRITERS).filter_map(cold_product))
                .collect::<Vec<_>>()
            {
                shop.regular_product(product).await?;
                let request = request_for(shop, number, product).await?;
                requests
                    .push(Request { payment_check: request.payment_check.max(PAYMENT_CHECK_MIN), ..request });
            }
            // A switch can take the writer away while the orders wait, and they may then lose updates.
            let before = shop.stock_level(HOT_PRODUCT).await?;
            locked(&shop.tracer).draw_all(number);
            // A full writer refuses some, which the journal counts.
            join_all(requests.iter().map(|request| shop.order(request))).await;
            burst::record_rise(shop, number, HOT_PRODUCT, before).await;
            Ok(())
        })
    }
}

/// A product of this writer other than the hot one.
fn cold_product(writer: u8) -> Option<&'static str> {
    REGULAR.into_iter().find(|product| *product != HOT_PRODUCT && writer_of(product) == writer)
}
