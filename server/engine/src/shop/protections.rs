//! Lists the shop's protections, one in each file. Partitioning by key is the broker's own.

mod atomic_update;
mod distributed_lock;
pub mod idempotency_key;
pub mod inbox;
mod optimistic;
pub mod outbox;
mod row_lock;
mod unprotected;
pub mod version_check;

use lab::shop::Stock;

use super::SystemError;
use super::placement::{Attempt, Placement};
use crate::bench::Halt;

/// Makes one attempt at an order, from its first read to its commit, as the `stock` switch says.
pub async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    match order.protections.stock {
        Stock::Optimistic => optimistic::buy(order).await,
        Stock::RowLock => row_lock::buy(order).await,
        Stock::AtomicUpdate => atomic_update::buy(order).await,
        Stock::DistributedLock => distributed_lock::buy(order).await,
        Stock::None => unprotected::buy(order).await,
        other => Ok(Attempt::Failed(SystemError::NotNow(format!("This shop has no {}.", other.name())))),
    }
}
