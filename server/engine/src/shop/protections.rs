//! Lists the shop's protections, one in each file. Partitioning by key is the broker's own.

mod atomic_update;
pub mod buffer;
mod distributed_lock;
pub mod idempotency_key;
pub mod inbox;
pub mod mutex;
mod optimistic;
pub mod outbox;
mod row_lock;
pub mod saga;
pub mod single_writer;
mod unfenced_lock;
mod unprotected;
pub mod version_check;

use lab::shop::Stock;
use tokio::sync::OwnedMutexGuard;

use super::SystemError;
use super::placement::{Attempt, Placement};
use super::products::Product;
use super::state::Shop;
use super::switches::Pinned;
use crate::bench::Halt;

/// Makes one attempt at an order, from its first read to its commit, as the `stock` switch says.
pub async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    match order.protections.stock {
        Stock::Optimistic => optimistic::buy(order).await,
        Stock::RowLock => row_lock::buy(order).await,
        Stock::AtomicUpdate => atomic_update::buy(order).await,
        Stock::DistributedLock => distributed_lock::buy(order).await,
        Stock::UnfencedLock => unfenced_lock::buy(order).await,
        Stock::Mutex => mutex::buy(order).await,
        Stock::SingleWriter => single_writer::buy(order).await,
        Stock::None => unprotected::buy(order).await,
        other => Ok(Attempt::Failed(SystemError::NotNow(format!("This shop has no {}.", other.name())))),
    }
}

/// The mutex or the place at a writer that a write to the stock needs, if its protection has one.
///
/// A permit is awaited before the switches are pinned, so that a switch does not wait for the whole queue.
pub struct Permit {
    stock: Stock,
    replicas: u64,
    _mutex: Option<OwnedMutexGuard<()>>,
    _writer: Option<single_writer::Place>,
}

impl Permit {
    /// Waits for the permit. Successive values of `client` go to the replicas in turn.
    pub async fn wait(shop: &Shop, product: &Product, client: u64, order: Option<u64>) -> Self {
        let (stock, replicas) = (shop.switches.protections().stock, shop.switches.traffic().replicas);
        let replica = u8::try_from(client % replicas).unwrap_or(0);
        let (mutex, writer) = match stock {
            Stock::Mutex => (Some(mutex::lock(shop, product, replica, order).await), None),
            Stock::SingleWriter => (None, Some(single_writer::queue(shop, product, order).await)),
            _ => (None, None),
        };
        Self { stock, replicas, _mutex: mutex, _writer: writer }
    }

    /// False if the protection was switched during the wait.
    pub fn is_valid(&self, pinned: &Pinned) -> bool {
        self.stock == pinned.protections.stock
            && (self.stock != Stock::Mutex || self.replicas == pinned.replicas)
    }
}
