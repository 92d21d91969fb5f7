//! Pessimistic locking: the read locks the row until the commit. On SQLite it locks the whole database.

use lab_runner::context::{Halt, Isolation};

use super::idempotency_key;
use crate::services::orders::finish_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    order.ctx().await.begin(Isolation::ToWrite).await?;
    if !idempotency_key::claim(order).await? {
        return order.roll_back(Attempt::KeyTaken).await;
    }
    let Some(seen) = stock::read_for_update(order).await? else {
        return order.roll_back(Attempt::SoldOut).await;
    };
    order.request.points.after_read_under_row_lock().await;
    stock::check_payment(order).await;
    finish_order(order, Write::Blind { amount: seen.amount - 1 }).await
}
