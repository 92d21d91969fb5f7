//! A mutex in the service's memory. It excludes the orders of its own replica, and knows nothing of the other's.

use std::sync::Arc;

use model::shop::Setting;
use tokio::sync::{Mutex, OwnedMutexGuard};

use crate::observe::observer::Journal;
use crate::services::placement::{Attempt, Placement, Write};
use crate::state::marks::Mark;
use crate::state::products::Product;
use lab_runner::context::Halt;

/// One product's mutex in each replica.
#[derive(Default)]
pub(crate) struct Mutexes([Arc<Mutex<()>>; Setting::Replicas.max() as usize]);

/// Locks a product's mutex in one replica. The steps are recorded for `order`, if there is one.
pub(crate) async fn lock(
    journal: &Journal,
    product: &Product,
    replica: u8,
    order: Option<u64>,
) -> OwnedMutexGuard<()> {
    let mutex = product.mutexes.0[usize::from(replica)].clone();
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

/// Reads and writes without any check, trusting the mutex that the order holds.
pub(crate) async fn buy(order: &mut Placement<'_>, replicas: u64) -> Result<Attempt, Halt> {
    let Some(seen) = order.read(false).await?.filter(|seen| seen.amount > 0) else {
        return Ok(Attempt::SoldOut);
    };
    order.return_connection();
    if let Some(overlap) = &order.request.overlap
        && replicas > 1
    {
        overlap.until_both_replicas_have_read().await;
    }
    order.check_payment().await;
    order.transaction(Write::Blind { amount: seen.amount - 1 }).await
}
