//! No protection of the stock: read, wait, and write over whatever the row holds by then.

use crate::bench::Halt;
use crate::shop::orders::placement::{Attempt, Placement, Write};

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = order.read_without_lock().await? else { return Ok(Attempt::SoldOut) };
    order.check_payment().await;
    order.transaction(Write::Blind { amount: seen.amount - 1 }).await
}
