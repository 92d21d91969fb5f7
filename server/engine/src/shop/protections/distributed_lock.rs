//! The distributed lock: an order takes a lease, and the row rejects a write whose fencing token is outdated.

use lab::event::{Event, FenceRaised, Value};

use crate::backends::store::StatementResult;
use crate::bench::{Halt, Lease};
use crate::shop::SystemError;
use crate::shop::health::LOCKS;
use crate::shop::placement::{Attempt, Placement, Write};
use crate::shop::schema::{counter, locking, text};
use crate::shop::workers::recover;

pub async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let (shop, request) = (order.shop, order.request);
    let lease = match order.bench().await.acquire(&request.product.row).await {
        Ok(Some(lease)) => lease,
        Ok(None) => return Ok(Attempt::Conflict),
        Err(Halt::Broken(error)) if shop.has_lock_service => {
            shop.health.report(LOCKS, Some(error.to_string()));
            let sentence = format!("The lock service does not answer: {error}");
            return Ok(Attempt::Failed(SystemError::Unavailable(sentence)));
        }
        Err(halt) => return Err(halt),
    };
    shop.health.report(LOCKS, None);
    let attempt = behind_fence(order, lease.token()).await;
    // Not in a transaction that failed; a lease in the table then ends by its timeout.
    if attempt.is_ok() || shop.has_lock_service {
        release(order, &lease).await;
    }
    attempt
}

/// Releases a lease. A failure must not fail the attempt, which may have committed; the lease then expires.
async fn release(order: &mut Placement<'_>, lease: &Lease) {
    let has_lock_service = order.shop.has_lock_service;
    let bench = order.bench().await;
    match bench.release(lease).await {
        Ok(()) => {}
        Err(_) if has_lock_service => bench.close_lock_client(),
        Err(halt) => recover(bench, &halt).await,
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
    match counter(&order.bench().await.run_sql("fence", raise, raised).await?) {
        None => Ok(Attempt::Conflict),
        Some(seen) if seen.amount < 1 => Ok(Attempt::SoldOut),
        Some(seen) => {
            order.check_payment_under_lock().await;
            order.transaction(Write::IfFence { amount: seen.amount - 1, token }).await
        }
    }
}
