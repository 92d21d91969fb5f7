//! The saga: the consumer of "cancelled" returns the order's unit in a transaction of its own, the compensation.
//!
//! A compensation writes the stock, so it takes the same mutex, queue or lease as an order. Its `amount + 1` alone would
//! not do: an order that had read the row before it would write over the returned unit.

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

/// The right to return a unit to one product's row.
pub(crate) struct Undo {
    product: Arc<Product>,
    lease: Option<Lease>,
    _pinned: Pinned,
    _permit: Permit,
    /// Where the stock has no safe protection, the product's orders are kept out, as during a restock.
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

    /// Prepares the compensation that an event calls for, if any. A saga that has begun ends even if it is switched off.
    pub(crate) async fn prepare(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
    ) -> Result<Option<Undo>, Halt> {
        let has_saga = || {
            self.switches.protections().compensation == Compensation::Saga || self.progress.has_saga(order)
        };
        if event.text("status") != CANCELLED || !has_saga() {
            return Ok(None);
        }
        let select = query("select product from orders where id = $1", [integer(order)]);
        let found =
            ctx.run_sql("look", select, |answer| looked(row(ORDERS, order_name(order)), answer)).await?;
        let Some(product) = found.records.first().and_then(|order| self.products.get(order.text("product")))
        else {
            return Ok(None);
        };
        loop {
            let is_safe = self.switches.protections().stock.is_safe(self.switches.traffic().replicas);
            let no_orders = if is_safe { None } else { Some(product.orders.clone().write_owned().await) };
            let permit = self.locks.permit(&product, 0, None).await;
            let pinned = self.switches.pin_service().await;
            if !permit.is_valid(&pinned) || is_safe != pinned.protections.stock.is_safe(pinned.replicas) {
                continue;
            }
            let lease = match pinned.protections.stock {
                Stock::DistributedLock => Some(ctx.acquire(&product.row).await?.ok_or_else(no_lease)?),
                _ => None,
            };
            return Ok(Some(Undo {
                product,
                lease,
                _pinned: pinned,
                _permit: permit,
                _no_orders: no_orders,
            }));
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
    /// Returns the unit, in the consumer's open transaction. The new version makes an optimistic order retry.
    pub(crate) async fn return_unit(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
    ) -> Result<(), Halt> {
        let stock = &self.product.row;
        let (raise, check) =
            if self.lease.is_some() { (", fence = $3", " and fence < $3") } else { ("", "") };
        let update = format!(
            "update stock set amount = amount + 1, returned = returned + 1, version = version + 1, \
             previous_op = last_op, last_op = $2{raise} where product = $1{check} returning *"
        );
        let mut values = vec![text(&stock.key), text(&event.id)];
        values.extend(self.lease.as_ref().map(|lease| Value::Integer(lease.token())));
        let returned = |answer: &StatementResult| stored(stock.clone(), Effect::Updated, answer);
        if ctx.run_sql("return", locking(stock, update, values), returned).await?.records.is_empty() {
            return Err(no_lease());
        }
        let row = row(COMPENSATIONS, event.id.clone());
        let insert = "insert into compensations (order_id, product, event) values ($1, $2, $3) returning *";
        let insert = locking(&row, insert, [integer(order), text(&stock.key), text(&event.id)]);
        ctx.run_sql("compensate", insert, |answer| stored(row, Effect::Inserted, answer)).await.map(drop)
    }
}
