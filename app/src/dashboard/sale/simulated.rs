//! Adds simulated buyers to an open sale. Each places a real order, as a phone would.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::OrderRequest;

use super::countdown;
use crate::client::shops;
use crate::dashboard::state::{LiveStatus, ShopConnection};
use crate::platform::reactive::{flag, text};
use crate::ui::widgets::Button;

/// More buyers than a sale has tickets by default.
const BUYERS: u64 = 8;
/// The status of an order that lost the race for a ticket.
const CONFLICT: u16 = 409;

/// Renders the button, which works once in each sale.
pub fn button(connection: ShopConnection, status: LiveStatus) -> AnyView {
    let sale =
        move || status.sale.with(|sale| sale.as_ref().map(|sale| (sale.product.clone(), sale.opens_at_ms)));
    let joined_sale = RwSignal::new(None::<(String, u64)>);
    let buy = move || {
        let (Some(id), Some((product, _))) = (connection.id.get_untracked(), untrack(sale)) else { return };
        joined_sale.set(untrack(sale));
        for number in 1..=BUYERS {
            let customer = Some(simulated_buyer(number));
            let (id, order) = (id.clone(), OrderRequest { product: Some(product.clone()), customer });
            spawn_local(async move {
                if let Err(failure) = shops::order(&id, &order).await
                    && failure.status != CONFLICT
                {
                    connection.report_problem(failure.detail);
                }
            });
        }
    };
    Button::changing("sale-simulate", text(|| add_buyers(BUYERS)))
        .enabled(flag(move || sale().is_some() && countdown(status) == 0 && joined_sale.get() != sale()))
        .on_press(buy)
}

fn add_buyers(buyers: u64) -> String {
    format!("Add {buyers} simulated buyers")
}

/// The name under which a simulated buyer orders.
fn simulated_buyer(number: u64) -> String {
    format!("Simulated {number}")
}
