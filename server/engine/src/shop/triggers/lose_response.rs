//! Loses an order's response, so that the customer retries with the same key.

use std::sync::Arc;

use super::Strike;
use crate::shop::{Journal, Mark};

pub fn strike(journal: Arc<Journal>) -> Strike {
    Strike::new("Response lost; the customer retries", |press| async move {
        let request = press.request(None).await?;
        let first = press.orders.order(&request).await?;
        journal.mark(first.id, Mark::ResponseLost).await;
        press.orders.order(&request).await.map(drop)
    })
}
