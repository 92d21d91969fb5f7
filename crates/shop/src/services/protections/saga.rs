//! The saga: the consumer of "cancelled" returns the order's unit. This compensation commits with the event's other effects,
//! long after the transaction that took the unit.
//!
//! A compensation writes the stock, so it takes the same mutex, queue or lease as an order. An atomic `amount + 1` is not
//! enough: an order that had read the row earlier would then write its own amount, and the returned unit would be lost.
//! Where the stock has no safe protection, the compensation keeps the product's orders out instead.
//!
//! The consumer calls [`Saga::prepare`] before its transaction, [`Undo::return_unit`] inside it, and [`Saga::finish`]
//! after it.

use std::sync::Arc;

use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Halt, Lease, integer};
use model::journal::event::{Effect, Message, Value};
use model::shop::{COMPENSATIONS, Compensation, Stock};
use model::spec::names::ORDERS;
use tokio::sync::OwnedRwLockWriteGuard;

use super::{Permit, StockLocks, distributed_lock};
use crate::state::products::{Product, Products};
use crate::state::progress::Progress;
use crate::state::schema::{CANCELLED, locking, looked, order_name, query, row, stored, text};
use crate::state::shared::Shared;
use crate::state::switches::{Pinned, Switches};

/// The right to return a unit to one product's row. It holds all the locks that this needs.
pub(crate) struct Undo {
    product: Arc<Product>,
    lease: Option<Lease>,
    _pinned: Pinned,
    _permit: Permit,
    /// Where the stock has no safe protection, this guard keeps the product's orders out.
    _no_orders: Option<OwnedRwLockWriteGuard<()>>,
}

/// Takes and releases the locks that a compensation needs.
pub(crate) struct Saga {
    locks: Arc<StockLocks>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    products: Arc<Products>,
}

impl Saga {
    pub(crate) fn new(shared: &Shared, locks: Arc<StockLocks>) -> Self {
        let Shared { switches, progress, products, .. } = shared.clone();
        Self { locks, switches, progress, products }
    }

    /// Takes the locks for the compensation that an event calls for. Returns `None` if it calls for none.
    pub(crate) async fn prepare(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
    ) -> Result<Option<Undo>, Halt> {
        if event.text("status") != CANCELLED || !self.covers(order) {
            return Ok(None);
        }
        let Some(product) = self.product_of(ctx, order).await? else { return Ok(None) };
        let undo = self.lock_stock(ctx, product).await?;
        Ok(Some(undo))
    }

    /// Whether the order's unit is to be returned. A saga that has begun runs to its end, even if it is switched off.
    fn covers(&self, order: u64) -> bool {
        self.switches.protections().compensation == Compensation::Saga || self.progress.has_saga(order)
    }

    /// Reads which product an order is for, because its events do not say so.
    async fn product_of(&self, ctx: &mut ActorContext, order: u64) -> Result<Option<Arc<Product>>, Halt> {
        let select = query("select product from orders where id = $1", [integer(order)]);
        let describe = |answer: &StatementResult| looked(row(ORDERS, order_name(order)), answer);
        let found = ctx.run_sql("look", select, describe).await?;
        let Some(record) = found.records.first() else { return Ok(None) };
        Ok(self.products.get(record.text("product")))
    }

    /// Takes the locks that the stock's current protection asks of everyone who writes this product's row.
    async fn lock_stock(&self, ctx: &mut ActorContext, product: Arc<Product>) -> Result<Undo, Halt> {
        loop {
            let is_safe = self.switches.protections().stock.is_safe(self.switches.traffic().replicas);
            let no_orders = if is_safe { None } else { Some(product.orders.clone().write_owned().await) };
            let permit = self.locks.permit(&product, 0, None).await;
            let pinned = self.switches.pin_service().await;

            // If the protection was switched during these waits, the locks are the wrong ones. Drop them and start again.
            let is_safe_now = pinned.protections.stock.is_safe(pinned.replicas);
            if !permit.is_valid(&pinned) || is_safe != is_safe_now {
                continue;
            }

            let lease = match pinned.protections.stock {
                Stock::DistributedLock => Some(ctx.acquire(&product.row).await?.ok_or_else(no_lease)?),
                _ => None,
            };
            return Ok(Undo { product, lease, _pinned: pinned, _permit: permit, _no_orders: no_orders });
        }
    }

    /// Lets the product's orders go on, after the consumer's transaction.
    pub(crate) async fn finish(&self, undo: Undo, ctx: &mut ActorContext, has_committed: bool) {
        if let Some(lease) = &undo.lease {
            distributed_lock::release(&self.locks, ctx, lease, has_committed).await;
        }
    }
}

/// Fails the consumer's transaction, which is then tried again.
fn no_lease() -> Halt {
    Halt::Broken(lab_runner::Error::new("the compensation does not hold the lease"))
}

impl Undo {
    /// Returns the unit and records the compensation, in the consumer's open transaction.
    pub(crate) async fn return_unit(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
    ) -> Result<(), Halt> {
        self.add_to_stock(ctx, event).await?;
        self.insert_compensation(ctx, order, event).await
    }

    /// Adds the unit to the product's row. The row gets a new version, so an optimistic order that has read it retries.
    async fn add_to_stock(&self, ctx: &mut ActorContext, event: &Message) -> Result<(), Halt> {
        let stock = &self.product.row;
        let mut values = vec![text(&stock.key), text(&event.id)];
        let mut raise_fence = "";
        let mut check_fence = "";
        if let Some(lease) = &self.lease {
            // The lease may have expired unnoticed. The row refuses the write if it has seen a later holder's token.
            raise_fence = ", fence = $3";
            check_fence = " and fence < $3";
            values.push(Value::Integer(lease.token()));
        }
        let update = format!(
            "update stock set amount = amount + 1, returned = returned + 1, version = version + 1, \
             previous_op = last_op, last_op = $2{raise_fence} where product = $1{check_fence} returning *"
        );
        let describe = |answer: &StatementResult| stored(stock.clone(), Effect::Updated, answer);
        let updated = ctx.run_sql("return", locking(stock, update, values), describe).await?;
        if updated.records.is_empty() {
            return Err(no_lease());
        }
        Ok(())
    }

    /// Inserts a row into `compensations`. No constraint keeps an order from having two.
    async fn insert_compensation(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
    ) -> Result<(), Halt> {
        let row = row(COMPENSATIONS, event.id.clone());
        let insert = "insert into compensations (order_id, product, event) values ($1, $2, $3) returning *";
        let insert = locking(&row, insert, [integer(order), text(&self.product.row.key), text(&event.id)]);
        ctx.run_sql("compensate", insert, |answer| stored(row, Effect::Inserted, answer)).await?;
        Ok(())
    }
}
