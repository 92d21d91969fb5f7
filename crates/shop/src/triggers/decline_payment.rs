//! Declines the payment of an order that has taken its unit, so that the order is cancelled.

use std::sync::Arc;

use super::Strike;
use crate::observe::results::Results;
use crate::state::progress::TargetedFault;
use crate::traffic::inventory::Inventory;

pub(super) fn strike(inventory: Arc<Inventory>, results: Arc<Results>) -> Strike {
    Strike::new("Payment declined: an order is cancelled", |press| async move {
        let mut name = inventory.reserve_scarce().await;
        inventory.prepare_undamaged(&mut name).await?;
        results.show_stock(press.number, &name);
        let mut request = press.request(Some(&name)).await?;
        request.aim = Some(TargetedFault::DeclinePayment);
        press.storefront.order(&request).await.map(drop)
    })
}
