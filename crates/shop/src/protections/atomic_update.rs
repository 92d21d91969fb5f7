//! The atomic update: one statement checks and lowers the amount, so the payment check cannot depend on a read.

use crate::bench::Halt;
use crate::shop::orders::placement::{Attempt, Placement, Write};

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    order.return_connection();
    order.check_payment().await;
    order.transaction(Write::Decrement).await
}
