//! The distributed lock: an order takes a lease, and the row rejects a write whose fencing token is outdated.

use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Halt, Lease};
use model::journal::event::{Event, FenceRaised, Value};

use super::StockLocks;
use crate::services::connections::recover;
use crate::services::orders::commit_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;
use crate::state::error::ShopError;
use crate::state::health::LOCKS;
use crate::state::schema::{counter, locking, text};

pub(super) async fn buy(order: &mut Placement<'_>, locks: &StockLocks) -> Result<Attempt, Halt> {
    let lease = match acquire(order, locks).await? {
        LeaseWait::Granted(lease) => lease,
        LeaseWait::Refused(outcome) => return Ok(outcome),
    };
    let outcome = buy_behind_fence(order, lease.token()).await;
    release(locks, order.ctx().await, &lease, outcome.is_ok()).await;
    outcome
}

/// Raises the fence with the read, so that no earlier holder can write between the read and the write.
async fn buy_behind_fence(order: &mut Placement<'_>, token: i64) -> Result<Attempt, Halt> {
    let row = order.request.product.row.clone();
    let raise =
        "update stock set fence = $1 where product = $2 and fence < $1 returning amount, version, last_op";
    let raise = locking(&row, raise, [Value::Integer(token), text(&row.key)]);
    let describe =
        |answer: &StatementResult| Event::FenceRaised(FenceRaised { row, token, found: counter(answer) });
    let answer = order.ctx().await.run_sql("fence", raise, describe).await?;

    // Without a row, a later holder has raised the fence already.
    let Some(seen) = counter(&answer) else { return Ok(Attempt::Conflict) };
    if seen.amount < 1 {
        return Ok(Attempt::SoldOut);
    }
    order.request.points.after_read_under_lease(order.ctx().await).await?;
    stock::check_payment(order).await;
    commit_order(order, Write::IfFence { amount: seen.amount - 1, token }).await
}

/// The end of a wait for a lease.
pub(super) enum LeaseWait {
    Granted(Lease),
    /// The attempt ends with this outcome.
    Refused(Attempt),
}

/// Waits for the lease on the order's product.
pub(super) async fn acquire(order: &mut Placement<'_>, locks: &StockLocks) -> Result<LeaseWait, Halt> {
    let request = order.request;
    request.points.before_lease().await;
    let mut acquired = order.ctx().await.acquire(&request.product.row).await;
    while matches!(acquired, Ok(None)) && request.points.keeps_waiting_for_lease() {
        acquired = order.ctx().await.acquire(&request.product.row).await;
    }
    match acquired {
        Ok(Some(lease)) => {
            locks.health.report(LOCKS, None);
            Ok(LeaseWait::Granted(lease))
        }
        Ok(None) => Ok(LeaseWait::Refused(Attempt::Conflict)),
        Err(Halt::Broken(error)) if locks.has_lock_service => {
            locks.health.report(LOCKS, Some(error.to_string()));
            let sentence = format!("The lock service does not answer: {error}");
            Ok(LeaseWait::Refused(Attempt::Failed(ShopError::Unavailable(sentence))))
        }
        Err(halt) => Err(halt),
    }
}

/// Releases a lease. A failure must not fail the attempt, which may have committed. The lease then expires.
pub(super) async fn release(
    locks: &StockLocks,
    ctx: &mut ActorContext,
    lease: &Lease,
    is_connection_usable: bool,
) {
    // Without a lock service, the lease is a row, which only the holder's own connection can release.
    if !is_connection_usable && !locks.has_lock_service {
        return;
    }
    match ctx.release(lease).await {
        Ok(()) => {}
        Err(_) if locks.has_lock_service => ctx.close_lock_client(),
        Err(halt) => recover(ctx, &halt).await,
    }
}
