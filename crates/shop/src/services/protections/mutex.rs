//! A mutex in the service's memory. It excludes the orders of its own replica, and knows nothing of the other's.

use lab_runner::context::Halt;
use tokio::sync::OwnedMutexGuard;

use crate::services::orders::commit_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::state::products::Product;

/// Reads and writes without any check, trusting the mutex that the order has locked before its attempt.
pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = stock::read(order).await? else { return Ok(Attempt::SoldOut) };
    order.return_connection();
    order.request.points.after_read_under_mutex().await;
    stock::check_payment(order).await;
    commit_order(order, Write::Blind { amount: seen.amount - 1 }).await
}

/// Locks a product's mutex in one replica. The steps are recorded for `order`, if there is one.
pub(super) async fn lock(
    journal: &Journal,
    product: &Product,
    replica: u8,
    order: Option<u64>,
) -> OwnedMutexGuard<()> {
    let mutex = product.mutexes[usize::from(replica)].clone();
    let Some(order) = order else { return mutex.lock_owned().await };
    let guard = match mutex.clone().try_lock_owned() {
        Ok(guard) => guard,
        Err(_) => {
            journal.mark(order, Mark::MutexAwaited { replica }).await;
            mutex.lock_owned().await
        }
    };
    journal.mark(order, Mark::MutexLocked { replica }).await;
    guard
}
