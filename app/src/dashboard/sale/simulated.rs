//! Adds simulated buyers to an open sale. Each places a real order, as a phone would.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::OrderRequest;

use super::countdown;
use crate::client::shops;
use crate::dashboard::state::{LiveStatus, ShopConnection};

/// More buyers than a sale has tickets by default.
const BUYERS: u64 = 8;
/// The status of an order that lost the race for a ticket.
const CONFLICT: u16 = 409;

/// The buyers, who can join each sale once. Copies share them.
#[derive(Clone, Copy)]
pub struct SimulatedBuyers {
    connection: ShopConnection,
    status: LiveStatus,
    /// The product and the opening time of the sale that they last joined.
    joined_sale: RwSignal<Option<(String, u64)>>,
}

impl SimulatedBuyers {
    pub fn new(connection: ShopConnection, status: LiveStatus) -> Self {
        Self { connection, status, joined_sale: RwSignal::new(None) }
    }

    /// Whether a sale is open that they have not joined (tracked).
    pub fn can_join(self) -> bool {
        let has_joined = self.joined_sale.get() == self.sale() || self.hold_a_ticket();
        self.sale().is_some() && countdown(self.status) == 0 && !has_joined
    }

    /// Whether one of the buyers has a ticket, which shows after a reload that they have joined (tracked).
    fn hold_a_ticket(self) -> bool {
        let names: Vec<_> = (1..=BUYERS).map(simulated_buyer).collect();
        self.status
            .sale
            .with(|sale| sale.iter().flat_map(|sale| &sale.holders).any(|name| names.contains(name)))
    }

    pub fn join(self) {
        let Some(id) = self.connection.id.get_untracked() else { return };
        let Some((product, opens_at_ms)) = untrack(|| self.sale()) else { return };
        self.joined_sale.set(Some((product.clone(), opens_at_ms)));
        for number in 1..=BUYERS {
            let id = id.clone();
            let order =
                OrderRequest { product: Some(product.clone()), customer: Some(simulated_buyer(number)) };
            spawn_local(async move {
                if let Err(failure) = shops::order(&id, &order).await
                    && failure.status != CONFLICT
                {
                    self.connection.report_problem(failure.detail);
                }
            });
        }
    }

    fn sale(self) -> Option<(String, u64)> {
        self.status.sale.with(|sale| sale.as_ref().map(|sale| (sale.product.clone(), sale.opens_at_ms)))
    }
}

/// The label of the button that adds the buyers.
pub fn label() -> String {
    format!("Add {BUYERS} simulated buyers")
}

/// The name under which a simulated buyer orders.
fn simulated_buyer(number: u64) -> String {
    format!("Simulated {number}")
}
