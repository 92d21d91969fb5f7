//! Opens a flash sale of a few tickets, and ends it.

use std::sync::Arc;

use lab::shop::{COUNTDOWN_S, PAYMENT_CHECK_MS, SALE_PAYMENT_CHECK_MS_DEFAULT, Sale, TICKETS};

use super::{Strike, Trigger};
use crate::shop::state::Shop;
use crate::shop::validation::within;
use crate::shop::{SystemError, locked};

const TICKETS_DEFAULT: u64 = 5;
const COUNTDOWN_S_DEFAULT: u64 = 3;

pub struct FlashSale {
    pub tickets: Option<u64>,
    pub countdown_s: Option<u64>,
    pub payment_check_ms: Option<u64>,
}

impl Trigger for FlashSale {
    fn announcement(&self) -> String {
        format!("Flash sale: {} tickets", self.tickets.unwrap_or(TICKETS_DEFAULT))
    }

    fn check(&self, shop: &Shop) -> Result<(), SystemError> {
        within("tickets", self.tickets, TICKETS)?;
        within("countdown_s", self.countdown_s, COUNTDOWN_S)?;
        within("payment_check_ms", self.payment_check_ms, PAYMENT_CHECK_MS)?;
        shop.health.check_database()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let tickets = self.tickets.unwrap_or(TICKETS_DEFAULT);
            let countdown_s = self.countdown_s.unwrap_or(COUNTDOWN_S_DEFAULT);
            let payment_check_ms = self.payment_check_ms.unwrap_or(SALE_PAYMENT_CHECK_MS_DEFAULT);
            let product = shop.products.next_name("ticket", 1);
            shop.add_product(&product, tickets, true).await?;
            shop.results.open_sale(number, &product);
            let opens_at_ms = shop.feed.now_ms() + countdown_s * 1_000;
            let sale = Sale { product, tickets, opens_at_ms, payment_check_ms, sold: 0, holders: Vec::new() };
            *locked(&shop.products.sale) = Some(sale);
            Ok(())
        })
    }
}

pub struct EndSale;

impl Trigger for EndSale {
    fn announcement(&self) -> String {
        "Flash sale ended".into()
    }

    fn check(&self, _: &Shop) -> Result<(), SystemError> {
        Ok(())
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, _: u64) -> Strike<'a> {
        Box::pin(async move {
            *locked(&shop.products.sale) = None;
            Ok(())
        })
    }
}
