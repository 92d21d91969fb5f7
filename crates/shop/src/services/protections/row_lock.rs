//! Pessimistic locking: the read locks the row until the commit. On SQLite it locks the whole database.

use super::idempotency_key;
use crate::services::placement::{Attempt, Placement, Write};
use lab_runner::context::{Halt, Isolation};

pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    if !idempotency_key::begin(order, Isolation::ToWrite).await? {
        return order.end(Attempt::KeyTaken).await;
    }
    let Some(seen) = order.read(true).await?.filter(|seen| seen.amount > 0) else {
        return order.end(Attempt::SoldOut).await;
    };
    order.check_payment_under_lock().await;
    let written = order.write(Write::Blind { amount: seen.amount - 1 }).await?;
    order.end(written).await
}
