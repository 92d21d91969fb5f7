//! Adds units to one product, or to all but tickets.

use std::sync::Arc;

use lab::shop::RESTOCK_AMOUNT;

use super::{Strike, Trigger};
use crate::shop::SystemError;
use crate::shop::state::Shop;
use crate::shop::validation::within;

const RESTOCK_DEFAULT: u64 = 100;

pub struct Restock {
    pub amount: Option<u64>,
    pub product: Option<String>,
}

impl Trigger for Restock {
    fn announcement(&self) -> String {
        format!("Restock: {} units", self.amount.unwrap_or(RESTOCK_DEFAULT))
    }

    fn check(&self, shop: &Shop) -> Result<(), SystemError> {
        within("amount", self.amount, RESTOCK_AMOUNT)?;
        if let Some(name) = &self.product {
            shop.products.named(name)?;
        }
        shop.health.check_database()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            for product in shop.products.all() {
                if self.product.as_ref().map_or(!product.is_ticket, |name| product.row.key == name) {
                    shop.restock(&product, self.amount.unwrap_or(RESTOCK_DEFAULT)).await?;
                }
            }
            shop.record_stock(number, self.product.as_deref(), None).await
        })
    }
}
