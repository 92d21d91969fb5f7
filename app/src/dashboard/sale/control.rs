//! Holds the choices of a flash sale's owner, and offers the sale to a talk's clicker and to the desk.

use std::ops::RangeInclusive;

use leptos::prelude::*;
use model::shop::{Action, Protection, Protections, TICKETS};

use super::simulated::{self, SimulatedBuyers};
use super::{TICKETS_DEFAULT, class_fact, countdown, headline, is_oversold, sale_of, tickets_for};
use crate::dashboard::state::Shop;
use crate::dashboard::text::number_in;
use crate::frame::clicker::{Control, Offer, Sentence, Step};
use crate::platform::reactive::effect;

pub const EXPLAIN: &str = "Explain";
/// A sale cannot oversell to fewer guests.
const GUESTS_MIN: u64 = 2;

/// The sale of a console. Copies share it.
#[derive(Clone, Copy)]
pub struct SaleControl {
    pub shop: Shop,
    pub buyers: SimulatedBuyers,
    guests: Memo<Option<u64>>,
    /// The text of the field Tickets.
    tickets: RwSignal<String>,
    /// Whether the user has typed that text, which otherwise follows the number of guests.
    is_edited: StoredValue<bool>,
    is_revealed: RwSignal<bool>,
}

impl SaleControl {
    pub fn new(shop: Shop) -> Self {
        let guests = class_fact(shop.status, "data-guests");
        let control = Self {
            shop,
            buyers: SimulatedBuyers::new(shop.connection, shop.status),
            guests: Memo::new(move |_| guests.get()?.parse().ok()),
            tickets: RwSignal::new(TICKETS_DEFAULT.to_string()),
            is_edited: StoredValue::new(false),
            is_revealed: RwSignal::new(false),
        };
        effect(move || {
            let proposed = tickets_for(control.guests.get());
            if !control.is_edited.get_value() {
                control.tickets.set(proposed.to_string());
            }
        });
        control
    }

    /// The text of the field Tickets (tracked).
    pub fn tickets(self) -> String {
        self.tickets.get()
    }

    pub fn edit_tickets(self, text: String) {
        self.is_edited.set_value(true);
        self.tickets.set(text);
    }

    /// Whether the page gives the cause of an oversell (tracked). On the projector, the teacher decides when it does.
    pub fn is_explained(self) -> bool {
        self.is_revealed.get() || !self.shop.layout.is_presenting.get()
    }

    pub fn explain(self) {
        self.is_revealed.set(true);
    }

    pub fn start_label(self) -> &'static str {
        if self.shop.status.sale.with(Option::is_some) { "Run again" } else { "Start countdown" }
    }

    pub fn start(self) {
        let Some(tickets) = self.tickets.get_untracked().parse().ok().filter(|count| TICKETS.contains(count))
        else {
            return self.shop.connection.report_problem(bad_tickets(&TICKETS));
        };
        self.shop.layout.open_sale();
        self.shop.commands.act(sale_of(tickets));
    }

    pub fn switch_label(self) -> &'static str {
        match (self.shop.status.is_safe(Protection::Stock), self.is_explained()) {
            (true, _) => "Run without locking",
            (false, true) => "Run with optimistic locking",
            (false, false) => "Run with the fix",
        }
    }

    /// Switches the stock's protection on or off, and starts a sale.
    pub fn switch_and_start(self) {
        let is_protected = untrack(|| self.shop.status.is_safe(Protection::Stock));
        self.shop
            .commands
            .switch(Protection::Stock, if is_protected { Protections::OFF } else { Protections::ON });
        self.start();
    }

    /// Ends the sale, and closes its panel.
    pub fn close(self) {
        self.is_revealed.set(false);
        self.shop.layout.close_sale();
        if self.shop.status.sale.with_untracked(Option::is_some) {
            self.shop.commands.act(Action::EndSale {});
        }
    }

    /// The sale's offer, while the user has its panel open.
    pub fn offer(self) -> Option<Offer> {
        if !self.shop.layout.wants_sale.get() {
            return None;
        }
        let tone = if is_oversold(self.shop.status) { "bad" } else { "plain" };
        Some(Offer {
            next: self.next_step(),
            sentence: Sentence { text: headline(self.shop.status), tone },
            controls: self.controls(),
            ..Offer::default()
        })
    }

    fn next_step(self) -> Step {
        if !self.shop.commands.are_all_sent() || countdown(self.shop.status) > 0 {
            return Step::Wait;
        }
        let Some(sale) = self.shop.status.sale.get() else {
            return Step::own(self.start_label(), move || self.start());
        };
        let lacks_buyers = self.guests.get().unwrap_or(0) < GUESTS_MIN && sale.sold < sale.tickets;
        if lacks_buyers && self.buyers.can_join() {
            return Step::own(simulated::label(), move || self.buyers.join());
        }
        Step::Leave
    }

    fn controls(self) -> Vec<Control> {
        let mut controls = Vec::new();
        if !self.is_explained() {
            controls.push(Control::new("sale-explain", EXPLAIN, move || self.explain()));
        }
        controls.push(Control::new("sale-protect", self.switch_label(), move || self.switch_and_start()));
        let simulate = Control::new("sale-simulate", simulated::label(), move || self.buyers.join());
        controls.push(simulate.enabled(self.buyers.can_join()));
        controls
    }
}

/// The error for an invalid number of tickets.
fn bad_tickets(range: &RangeInclusive<u64>) -> String {
    format!("The number of tickets must be {}.", number_in(range))
}
