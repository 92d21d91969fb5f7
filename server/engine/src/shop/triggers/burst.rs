//! Places concurrent orders for one product, and makes them overlap.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use lab::shop::{BURST_CLIENTS, BURST_CLIENTS_DEFAULT, Stock};
use tokio::time::sleep;

use super::{Strike, Trigger, request_for};
use crate::shop::orders::Request;
use crate::shop::placement::Overlap;
use crate::shop::products::{Product, SCARCE, SCARCE_UNITS};
use crate::shop::state::Shop;
use crate::shop::stock_audit::Level;
use crate::shop::validation::within;
use crate::shop::workers::RECONNECT_EVERY;
use crate::shop::{SystemError, locked};

/// A burst's wait between read and write is at least this, so that its overlap shows in the evidence.
const BURST_PAYMENT_CHECK_MIN: Duration = Duration::from_millis(20);

pub struct Burst {
    pub clients: Option<u64>,
}

impl Trigger for Burst {
    fn announcement(&self) -> String {
        format!("Burst: {} concurrent orders", self.clients.unwrap_or(BURST_CLIENTS_DEFAULT))
    }

    fn check(&self, shop: &Shop) -> Result<(), SystemError> {
        within("clients", self.clients, BURST_CLIENTS)?;
        shop.health.check_database()
    }

    fn takes_long(&self) -> bool {
        true
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let clients = self.clients.unwrap_or(BURST_CLIENTS_DEFAULT);
            let mut current = shop.turns.scarce_product.lock().await;
            let product = prepare_product(shop, &mut current).await?;
            let (_no_restock, began_us) = (product.orders.read().await, shop.recorder.elapsed_us());
            let before = shop.stock_level(&current).await?;
            let overlap = Arc::new(Overlap::new(
                usize::try_from(clients).unwrap_or(usize::MAX),
                shop.counters().lock_waits,
            ));
            let mut requests = Vec::new();
            for client in 0..clients {
                let request = request_for(shop, number, &current).await?;
                let payment_check = request.payment_check.max(BURST_PAYMENT_CHECK_MIN);
                requests.push(Request {
                    payment_check,
                    overlap: Some(overlap.clone()),
                    client: Some(client),
                    ..request
                });
            }
            if matches!(shop.switches.protections().stock, Stock::Mutex | Stock::SingleWriter) {
                locked(&shop.tracer).draw_all(number);
            }
            // Some are refused as sold out, which the journal counts.
            join_all(requests.iter().map(|request| shop.place(request, began_us))).await;
            record_rise(shop, number, &current, before).await;
            Ok(())
        })
    }
}

/// A product with a few units. One that has lost updates holds units that do not exist, and selling them would
/// oversell under any protection, so a protected burst gets a new product.
pub async fn prepare_product(shop: &Shop, current: &mut String) -> Result<Arc<Product>, SystemError> {
    let product = shop.products.named(current)?;
    let level = shop.stock_level(current).await?;
    let is_protected = shop.switches.protections().stock != Stock::None;
    if level.lost_updates() > 0 && (is_protected || level.amount == 0) {
        let name = shop.products.next_name(SCARCE, 2);
        let product = shop.add_product(&name, SCARCE_UNITS, false).await?;
        *current = name;
        return Ok(product);
    }
    if level.lost_updates() == 0 && level.amount < SCARCE_UNITS / 2 {
        shop.restock(&product, SCARCE_UNITS - level.amount).await?;
    }
    Ok(product)
}

/// Stores a product's row and its new anomalies in a result, before the next trigger or restock changes the row.
pub async fn record_rise(shop: &Shop, number: u64, product: &str, before: Level) {
    while shop.record_stock(number, Some(product), Some(before)).await.is_err() {
        sleep(RECONNECT_EVERY).await;
    }
}
