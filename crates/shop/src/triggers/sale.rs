//! Opens a flash sale of a few tickets, and ends it.

use std::sync::Arc;

use model::shop::{Action, COUNTDOWN_S, SALE_PAYMENT_CHECK_MS_DEFAULT, Setting, TICKETS};

use super::{Strike, misrouted};
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::products::Products;
use crate::state::validation::within;
use crate::traffic::inventory::Inventory;

const TICKETS_DEFAULT: u64 = 5;
const COUNTDOWN_S_DEFAULT: u64 = 3;

pub(super) fn open(
    action: Action,
    inventory: Arc<Inventory>,
    results: Arc<Results>,
) -> Result<Strike, ShopError> {
    let Action::FlashSale { tickets, countdown_s, payment_check_ms } = action else {
        return Err(misrouted(&action));
    };
    within("tickets", tickets, TICKETS)?;
    within("countdown_s", countdown_s, COUNTDOWN_S)?;
    within("payment_check_ms", payment_check_ms, Setting::PaymentCheckMs.range())?;
    let tickets = tickets.unwrap_or(TICKETS_DEFAULT);
    let countdown_s = countdown_s.unwrap_or(COUNTDOWN_S_DEFAULT);
    let payment_check_ms = payment_check_ms.unwrap_or(SALE_PAYMENT_CHECK_MS_DEFAULT);
    Ok(Strike::new(format!("Flash sale: {tickets} tickets"), move |press| async move {
        let product = inventory.add_tickets(tickets).await?;
        results.open_sale(press.number, &product);
        inventory.open_sale(product, tickets, countdown_s, payment_check_ms);
        Ok(())
    }))
}

pub(super) fn end(products: Arc<Products>) -> Strike {
    Strike::new("Flash sale ended", |_| async move {
        products.end_sale();
        Ok(())
    })
    .needing_no_link()
}
