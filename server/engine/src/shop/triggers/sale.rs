//! Opens a flash sale of a few tickets, and ends it.

use std::sync::Arc;

use lab::shop::{COUNTDOWN_S, PAYMENT_CHECK_MS, SALE_PAYMENT_CHECK_MS_DEFAULT, TICKETS};

use super::Trigger;
use crate::shop::validation::within;
use crate::shop::{Inventory, Products, Results, SystemError};

const TICKETS_DEFAULT: u64 = 5;
const COUNTDOWN_S_DEFAULT: u64 = 3;

pub fn open(
    tickets: Option<u64>,
    countdown_s: Option<u64>,
    payment_check_ms: Option<u64>,
    inventory: Arc<Inventory>,
    results: Arc<Results>,
) -> Result<Trigger, SystemError> {
    within("tickets", tickets, TICKETS)?;
    within("countdown_s", countdown_s, COUNTDOWN_S)?;
    within("payment_check_ms", payment_check_ms, PAYMENT_CHECK_MS)?;
    let tickets = tickets.unwrap_or(TICKETS_DEFAULT);
    let countdown_s = countdown_s.unwrap_or(COUNTDOWN_S_DEFAULT);
    let payment_check_ms = payment_check_ms.unwrap_or(SALE_PAYMENT_CHECK_MS_DEFAULT);
    Ok(Trigger::new(format!("Flash sale: {tickets} tickets"), move |press| async move {
        let product = inventory.add_tickets(tickets).await?;
        results.open_sale(press.number, &product);
        inventory.open_sale(product, tickets, countdown_s, payment_check_ms);
        Ok(())
    }))
}

pub fn end(products: Arc<Products>) -> Trigger {
    Trigger::new("Flash sale ended", |_| async move {
        products.end_sale();
        Ok(())
    })
    .needing_no_link()
}
