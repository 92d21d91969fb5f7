//! The atomic update: one statement checks and lowers the amount, so the payment check cannot depend on a read.

use crate::services::placement::{Attempt, Placement, Write};
use lab_runner::context::Halt;

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    order.return_connection();
    order.check_payment().await;
    order.transaction(Write::Decrement).await
}
