//! Optimistic locking: the write matches no row if the version has changed since the read, and the order retries.

use lab_runner::context::Halt;

use crate::services::orders::commit_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = stock::read_without_lock(order).await? else { return Ok(Attempt::SoldOut) };
    stock::check_payment(order).await;
    commit_order(order, Write::IfVersion { amount: seen.amount - 1, version: seen.version }).await
}
