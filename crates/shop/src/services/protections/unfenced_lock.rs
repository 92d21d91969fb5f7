//! A distributed lock without fencing: the write trusts a lease that may have expired since the read.

use super::{StockLocks, distributed_lock};
use crate::services::placement::{Attempt, Placement, Write};
use lab_runner::context::Halt;

pub(super) async fn buy(order: &mut Placement<'_>, locks: &StockLocks) -> Result<Attempt, Halt> {
    let lease = match distributed_lock::acquire(order, locks).await? {
        Ok(lease) => lease,
        Err(attempt) => return Ok(attempt),
    };
    let attempt = read_then_write(order).await;
    distributed_lock::release(locks, order.ctx().await, &lease, attempt.is_ok()).await;
    attempt
}

async fn read_then_write(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = order.read(false).await?.filter(|seen| seen.amount > 0) else {
        return Ok(Attempt::SoldOut);
    };
    order.check_payment_under_lease().await?;
    order.transaction(Write::Blind { amount: seen.amount - 1 }).await
}
