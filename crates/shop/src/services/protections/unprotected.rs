//! No protection of the stock: read, wait, and write over whatever the row holds by then.

use lab_runner::context::Halt;

use crate::services::orders::commit_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = stock::read_without_lock(order).await? else { return Ok(Attempt::SoldOut) };
    stock::check_payment(order).await;
    commit_order(order, Write::Blind { amount: seen.amount - 1 }).await
}
