//! Loses an order's response, so that the customer retries with the same key.

use std::sync::Arc;

use super::{Strike, Trigger};
use crate::shop::marks::Mark;
use crate::shop::orders::Request;
use crate::shop::state::Shop;

pub struct LoseResponse;

impl Trigger for LoseResponse {
    fn announcement(&self) -> String {
        "Response lost; the customer retries".into()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let request = Request { action: Some(number), ..shop.own_request().await? };
            let first = shop.order(&request).await?;
            Mark::ResponseLost.record(shop, first.id).await;
            shop.order(&request).await.map(drop)
        })
    }
}
