//! The distributed lock: an order takes a lease, and the row rejects a write whose fencing token is outdated.

use model::journal::event::{Event, FenceRaised, Value};

use super::StockLocks;
use crate::faults::breakpoints::Point;
use crate::services::connections::recover;
use crate::services::placement::{Attempt, Placement, Write};
use crate::state::error::ShopError;
use crate::state::health::LOCKS;
use crate::state::schema::{counter, locking, text};
use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Halt, Lease};

pub(super) async fn buy(order: &mut Placement<'_>, locks: &StockLocks) -> Result<Attempt, Halt> {
    let lease = match acquire(order, locks).await? {
        Ok(lease) => lease,
        Err(attempt) => return Ok(attempt),
    };
    let attempt = behind_fence(order, lease.token()).await;
    release(locks, order.ctx().await, &lease, attempt.is_ok()).await;
    attempt
}

/// Waits for the lease on the order's product. Without one, the inner error is the attempt's outcome.
pub(super) async fn acquire(
    order: &mut Placement<'_>,
    locks: &StockLocks,
) -> Result<Result<Lease, Attempt>, Halt> {
    let request = order.request;
    order.pass(Point::BeforeLease).await;
    let mut acquired = order.ctx().await.acquire(&request.product.row).await;
    // A buyer of a race by hand waits for as long as the race lasts.
    while matches!(acquired, Ok(None)) && order.is_stepped() {
        acquired = order.ctx().await.acquire(&request.product.row).await;
    }
    match acquired {
        Ok(Some(lease)) => {
            locks.health.report(LOCKS, None);
            Ok(Ok(lease))
        }
        Ok(None) => Ok(Err(Attempt::Conflict)),
        Err(Halt::Broken(error)) if locks.has_lock_service => {
            locks.health.report(LOCKS, Some(error.to_string()));
            let sentence = format!("The lock service does not answer: {error}");
            Ok(Err(Attempt::Failed(ShopError::Unavailable(sentence))))
        }
        Err(halt) => Err(halt),
    }
}

/// Releases a lease. A failure must not fail the attempt, which may have committed; the lease then expires.
/// So does a lease in the table whose holder's connection is not usable.
pub(super) async fn release(
    locks: &StockLocks,
    ctx: &mut ActorContext,
    lease: &Lease,
    is_connection_usable: bool,
) {
    if !is_connection_usable && !locks.has_lock_service {
        return;
    }
    match ctx.release(lease).await {
        Ok(()) => {}
        Err(_) if locks.has_lock_service => ctx.close_lock_client(),
        Err(halt) => recover(ctx, &halt).await,
    }
}

/// Raises the fence before reading, so that no earlier holder can write between the read and the write.
async fn behind_fence(order: &mut Placement<'_>, token: i64) -> Result<Attempt, Halt> {
    let row = order.request.product.row.clone();
    let raise =
        "update stock set fence = $1 where product = $2 and fence < $1 returning amount, version, last_op";
    let raise = locking(&row, raise, [Value::Integer(token), text(&row.key)]);
    let raised =
        |answer: &StatementResult| Event::FenceRaised(FenceRaised { row, token, found: counter(answer) });
    match counter(&order.ctx().await.run_sql("fence", raise, raised).await?) {
        None => Ok(Attempt::Conflict),
        Some(seen) if seen.amount < 1 => Ok(Attempt::SoldOut),
        Some(seen) => {
            order.check_payment_under_lease().await?;
            order.transaction(Write::IfFence { amount: seen.amount - 1, token }).await
        }
    }
}
