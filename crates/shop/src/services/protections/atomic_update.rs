//! The atomic update: one statement checks and lowers the amount, so the payment check cannot depend on a read.

use lab_runner::context::Halt;

use crate::services::orders::commit_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    order.return_connection();
    stock::check_payment(order).await;
    commit_order(order, Write::Decrement).await
}
