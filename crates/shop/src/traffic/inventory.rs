//! Adds products and units to the `stock` table, and decides what is on sale.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use lab_runner::context::integer;
use model::shop::{Sale, Stock};

use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::inspector::{Inspector, unavailable};
use crate::state::products::{PRODUCTS_MAX, Product, Products, REGULAR, SCARCE};
use crate::state::schema::{query, text};
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// Units of a regular product at the start, and in each automatic restock.
const REGULAR_UNITS: u64 = 1_000;
/// The scarce product's units: fewer than the orders of a default burst, so that an unprotected one oversells.
pub(crate) const SCARCE_UNITS: u64 = 10;

/// The keeper of one shop's stock.
pub(crate) struct Inventory {
    /// The name of the product with few units, which background orders leave alone.
    scarce: tokio::sync::Mutex<String>,
    audit: Arc<Audit>,
    products: Arc<Products>,
    inspector: Arc<Inspector>,
    switches: Arc<Switches>,
    feed: Arc<Feed>,
}

impl Inventory {
    pub(crate) fn new(wiring: &Wiring, audit: Arc<Audit>) -> Self {
        let Shared { products, inspector, switches, feed, .. } = wiring.shared.clone();
        Self { scarce: SCARCE.to_owned().into(), audit, products, inspector, switches, feed }
    }

    /// Fills the stock of a new shop.
    pub(crate) async fn add_first_products(&self) -> Result<(), ShopError> {
        for name in REGULAR {
            self.add_product(name, REGULAR_UNITS, false).await?;
        }
        self.add_product(SCARCE, SCARCE_UNITS, false).await.map(drop)
    }

    async fn add_product(&self, name: &str, units: u64, is_ticket: bool) -> Result<Arc<Product>, ShopError> {
        if self.products.is_full() {
            return Err(ShopError::NotNow(format!(
                "The shop has {PRODUCTS_MAX} products, the most that it may; reset it."
            )));
        }
        let insert = "insert into stock (product, amount, supplied) values ($1, $2, $2) on conflict (product) do nothing";
        self.inspector.run(query(insert, [text(name), integer(units)])).await.map_err(unavailable)?;
        Ok(self.products.add(name, units, is_ticket))
    }

    /// Adds units once the product's orders in flight have ended, so that no stale write replaces them.
    pub(crate) async fn restock(&self, product: &Product, units: u64) -> Result<(), ShopError> {
        let _no_orders = product.orders.write().await;
        let update = "update stock set amount = amount + $1, supplied = supplied + $1, version = version + 1, \
                      previous_op = last_op, last_op = 'restock' where product = $2";
        let restock = async {
            let restocked = self.inspector.run(query(update, [integer(units), text(&product.row.key)])).await;
            product.is_low.store(false, Ordering::Relaxed);
            restocked.map(drop).map_err(unavailable)
        };
        self.audit.count_restock(&product.row.key, units, restock).await
    }

    /// Waits until no other trigger uses the scarce product. The guard has the product's name.
    pub(crate) async fn reserve_scarce(&self) -> tokio::sync::MutexGuard<'_, String> {
        self.scarce.lock().await
    }

    /// A product with [`SCARCE_UNITS`]. One that has lost updates holds units that do not exist, and selling them would
    /// oversell under any protection, so a protected burst gets a new product.
    pub(crate) async fn prepare_scarce(&self, current: &mut String) -> Result<Arc<Product>, ShopError> {
        let product = self.products.named(current)?;
        let level = self.audit.stock_level(current).await?;
        let is_protected = self.switches.protections().stock != Stock::None;
        let is_oversold = level.deficit > 0;
        let has_lost_updates = level.lost_updates() > 0;
        if is_oversold || (has_lost_updates && (is_protected || level.amount == 0)) {
            return self.replace_scarce(current).await;
        }
        if !has_lost_updates && level.amount < SCARCE_UNITS {
            self.restock(&product, SCARCE_UNITS - level.amount).await?;
        }
        Ok(product)
    }

    /// A product with a few units and no damage of any kind, so that its amount shows the effect of one order.
    pub(crate) async fn prepare_undamaged(&self, current: &mut String) -> Result<Arc<Product>, ShopError> {
        let is_damaged = self.products.named(current)?.has_wrong_return.load(Ordering::Relaxed)
            || self.audit.stock_level(current).await?.lost_updates() > 0;
        if is_damaged { self.replace_scarce(current).await } else { self.prepare_scarce(current).await }
    }

    /// A product with exactly [`SCARCE_UNITS`], which has never been ordered.
    pub(crate) async fn prepare_unsold(&self, current: &mut String) -> Result<Arc<Product>, ShopError> {
        let level = self.audit.stock_level(current).await?;
        if level.has_orders() || level.amount != SCARCE_UNITS {
            return self.replace_scarce(current).await;
        }
        self.products.named(current)
    }

    async fn replace_scarce(&self, current: &mut String) -> Result<Arc<Product>, ShopError> {
        let name = self.products.next_name(SCARCE, 2);
        let product = self.add_product(&name, SCARCE_UNITS, false).await?;
        *current = name;
        Ok(product)
    }

    /// Adds the product of a new flash sale, and returns its name.
    pub(crate) async fn add_tickets(&self, tickets: u64) -> Result<String, ShopError> {
        let name = self.products.next_name("ticket", 1);
        self.add_product(&name, tickets, true).await?;
        Ok(name)
    }

    /// Starts the countdown of a flash sale, which replaces any earlier one.
    pub(crate) fn open_sale(&self, product: String, tickets: u64, countdown_s: u64, payment_check_ms: u64) {
        let opens_at_ms = self.feed.now_ms() + countdown_s * 1_000;
        let sale = Sale { product, tickets, opens_at_ms, payment_check_ms, sold: 0, holders: Vec::new() };
        self.products.open_sale(sale);
    }

    /// One of the regular products, restocked if it runs low.
    pub(crate) async fn regular_product(&self, name: &str) -> Result<Arc<Product>, ShopError> {
        let product = self.products.named(name)?;
        if product.is_low.swap(false, Ordering::Relaxed) {
            self.restock(&product, REGULAR_UNITS).await?;
        }
        Ok(product)
    }

    /// The wait between read and write for an order of this product, or why it is not on sale now.
    pub(crate) fn payment_check(&self, product: &Product) -> Result<Duration, &'static str> {
        if !product.is_ticket {
            return Ok(Duration::from_millis(self.switches.traffic().payment_check_ms));
        }
        match self.products.sale().filter(|sale| sale.product == product.row.key) {
            None => Err("That flash sale is over."),
            Some(sale) if self.feed.now_ms() < sale.opens_at_ms => Err("The flash sale has not opened yet."),
            Some(sale) => Ok(Duration::from_millis(sale.payment_check_ms)),
        }
    }
}
