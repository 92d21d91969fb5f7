//! Declines the payment of an order that has taken its unit, so that the order is cancelled.

use std::sync::Arc;

use super::{Strike, Trigger, burst, request_for};
use crate::shop::orders::Request;
use crate::shop::progress::TargetedFault;
use crate::shop::state::Shop;

pub struct DeclinePayment;

impl Trigger for DeclinePayment {
    fn announcement(&self) -> String {
        "Payment declined: an order is cancelled".into()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let mut name = shop.turns.scarce_product.lock().await;
            burst::prepare_product(shop, &mut name).await?;
            shop.results.show_stock(number, &name);
            let request = request_for(shop, number, &name).await?;
            shop.order(&Request { aim: Some(TargetedFault::DeclinePayment), ..request }).await.map(drop)
        })
    }
}
