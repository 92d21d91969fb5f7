//! Optimistic locking: the write matches no row if the version has changed since the read, and the order retries.

use crate::services::placement::{Attempt, Placement, Write};
use lab_runner::context::Halt;

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = order.read_without_lock().await? else { return Ok(Attempt::SoldOut) };
    order.check_payment().await;
    order.transaction(Write::IfVersion { amount: seen.amount - 1, version: seen.version }).await
}
