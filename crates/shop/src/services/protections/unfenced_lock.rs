//! A distributed lock without fencing: the write trusts a lease that may have expired since the read.

use lab_runner::context::Halt;

use super::distributed_lock::LeaseWait;
use super::{StockLocks, distributed_lock};
use crate::services::orders::commit_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;

pub(super) async fn buy(order: &mut Placement<'_>, locks: &StockLocks) -> Result<Attempt, Halt> {
    let lease = match distributed_lock::acquire(order, locks).await? {
        LeaseWait::Granted(lease) => lease,
        LeaseWait::Refused(outcome) => return Ok(outcome),
    };
    let outcome = read_then_write(order).await;
    distributed_lock::release(locks, order.ctx().await, &lease, outcome.is_ok()).await;
    outcome
}

async fn read_then_write(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = stock::read(order).await? else { return Ok(Attempt::SoldOut) };
    order.request.points.after_read_under_lease(order.ctx().await).await?;
    stock::check_payment(order).await;
    commit_order(order, Write::Blind { amount: seen.amount - 1 }).await
}
