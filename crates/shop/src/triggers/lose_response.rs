//! Loses an order's response, so that the customer retries with the same key.

use std::sync::Arc;

use super::Strike;
use crate::state::error::ShopError;
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::traffic::storefront::{PlannedOrder, Storefront};

pub(super) fn strike(journal: Arc<Journal>) -> Strike {
    Strike::new("Response lost; the customer retries", |press| async move {
        let request = press.request(None).await?;
        order_unanswered(&press.storefront, &journal, &request).await?;
        press.storefront.order(&request).await.map(drop)
    })
}

/// Places an order, and loses its response.
pub(super) async fn order_unanswered(
    storefront: &Arc<Storefront>,
    journal: &Journal,
    request: &PlannedOrder,
) -> Result<(), ShopError> {
    let first = storefront.order(request).await?;
    journal.mark(first.id, Mark::ResponseLost).await;
    Ok(())
}
