//! No protection of the stock: read, wait, and write over whatever the row holds by then.

use crate::services::placement::{Attempt, Placement, Write};
use lab_runner::context::Halt;

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = order.read_without_lock().await? else { return Ok(Attempt::SoldOut) };
    order.check_payment().await;
    order.transaction(Write::Blind { amount: seen.amount - 1 }).await
}
