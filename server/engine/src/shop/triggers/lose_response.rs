//! Loses an order's response, so that the customer retries with the same key.

use std::sync::Arc;

use super::Strike;
use crate::shop::{Journal, Mark, OrderService, Request, SystemError};

pub(super) fn strike(journal: Arc<Journal>) -> Strike {
    Strike::new("Response lost; the customer retries", |press| async move {
        order_and_retry(&press.orders, &journal, &press.request(None).await?).await
    })
}

/// The customer's side of the fault.
pub async fn order_and_retry(
    orders: &Arc<OrderService>,
    journal: &Journal,
    request: &Request,
) -> Result<(), SystemError> {
    let first = orders.order(request).await?;
    journal.mark(first.id, Mark::ResponseLost).await;
    orders.order(request).await.map(drop)
}
