//! Runs a flash sale and shows who holds its tickets.

pub(crate) mod buy;
mod simulated;

use std::ops::RangeInclusive;

use leptos::prelude::*;
use model::shop::{Action, Protection, Protections, SALE_PAYMENT_CHECK_MS_DEFAULT, Sale, Stock, TICKETS};

use super::state::{Layout, LiveStatus, Measurements, Shop, ShopConnection};
use super::text::{self, CLOSE, number_in, protections};
use super::{banners, session, testids};
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, piece, piece_when, text};
use crate::ui::units::count;
use crate::ui::widgets::Button;

const SCAN: &str = "Scan to buy";

/// The tickets on offer without a class, and the most that are proposed for one.
const TICKETS_DEFAULT: u64 = 5;
/// The countdown before a sale, long enough for an audience to find the button.
const COUNTDOWN_S: u64 = 5;

/// Whole seconds until the sale opens; 0 once it is open, or without a sale.
pub fn countdown(status: LiveStatus) -> u64 {
    let opens_at_ms = status.sale.with(|sale| sale.as_ref().map(|sale| sale.opens_at_ms));
    opens_at_ms.map_or(0, |at_ms| at_ms.saturating_sub(status.clock_ms.get()).div_ceil(1_000))
}

fn is_oversold(status: LiveStatus) -> bool {
    status.sale.with(|sale| sale.as_ref().is_some_and(|sale| sale.sold > sale.tickets))
}

/// Proposes fewer tickets than there are guests, since a sale cannot oversell otherwise. A single guest needs
/// simulated rivals, and must leave tickets for them.
fn tickets_for(guests: Option<u64>) -> u64 {
    guests
        .filter(|guests| *guests > 1)
        .map_or(TICKETS_DEFAULT, |guests| (guests / 2).clamp(1, TICKETS_DEFAULT))
}

/// The sale that the teacher's desk starts for this many guests.
pub fn class_sale(guests: u64) -> Action {
    sale_of(tickets_for(Some(guests)))
}

const fn sale_of(tickets: u64) -> Action {
    Action::FlashSale { tickets: Some(tickets), countdown_s: Some(COUNTDOWN_S), payment_check_ms: None }
}

/// Reads what the classroom's script tells the page, anew with each sample (tracked).
pub fn class_fact(status: LiveStatus, attribute: &'static str) -> Memo<Option<String>> {
    Memo::new(move |_| {
        status.clock_ms.track();
        session::page_attribute(attribute)
    })
}

/// The QR code with which a phone joins and opens Buy, on the teacher's screen and on those that follow it.
fn invitation(connection: ShopConnection, status: LiveStatus) -> AnyView {
    let (address, code) = (class_fact(status, "data-join-address"), class_fact(status, "data-join-code"));
    let caption = move || match address.get().zip(code.get()) {
        Some((address, code)) => scan_or_open(&address, &code),
        None => SCAN.to_owned(),
    };
    let is_shown = move || code.with(Option::is_some) || connection.is_follower && session::is_shared();
    let figure = move || {
        view! {
            <figure class="dash-qr" data-testid="sale-qr">
                <img src="/class/qr.svg" alt="QR code that opens the Buy page" />
                <figcaption>{text(caption)}</figcaption>
            </figure>
        }
    };
    piece_when(is_shown, figure).into_any()
}

/// Opens the panel, and scrolls it into view.
pub fn open(layout: Layout) {
    layout.open_sale();
    browser::scroll_soon(testids::SALE, false);
}

/// Renders the flash sale, with controls for its owner and a Buy button for guests.
pub fn panel(shop: Shop) -> AnyView {
    let payment_check_ms = move || {
        shop.status
            .sale
            .with(|sale| sale.as_ref().map_or(SALE_PAYMENT_CHECK_MS_DEFAULT, |sale| sale.payment_check_ms))
    };
    let close = move || {
        shop.layout.close_sale();
        if shop.status.sale.with_untracked(Option::is_some) {
            shop.commands.act(Action::EndSale {});
        }
    };
    let can_close = flag(move || shop.connection.can_control() || shop.status.sale.with(Option::is_none));
    // On the projector, the teacher decides when the room learns why.
    let is_revealed = RwSignal::new(false);
    let is_explained = Signal::derive(move || is_revealed.get() || !shop.layout.is_presenting.get());
    let conditions = move || {
        if !is_explained.get() {
            return String::new();
        }
        settings(shop.status.protections().stock, payment_check_ms())
    };
    let state = move || match countdown(shop.status) {
        _ if shop.status.sale.with(Option::is_none) => "ready",
        0 => "open",
        _ => "countdown",
    };
    let explain = move || {
        Button::new("sale-explain", "Explain")
            .class("button quiet-button dash-explain")
            .on_press(move || is_revealed.set(true))
    };
    view! {
        <section class="dash-sale panel" id=testids::SALE aria-labelledby="sale-title" data-testid=testids::SALE data-state=text(state)>
            <div class="dash-panel-head">
                <h2 id="sale-title">{text::FLASH_SALE}</h2>
                <p class="quiet">{text(conditions)}</p>
                {piece_when(move || !is_explained.get(), explain)}
                {Button::new(testids::SALE_CLOSE, CLOSE).class("button quiet-button").enabled(can_close).on_press(close)}
            </div>
            <div class="dash-sale-stage">{board(shop.status, shop.measurements, is_explained)}{invitation(shop.connection, shop.status)}</div>
            {piece_when(move || shop.connection.can_control(), move || controls(shop, is_explained))}
            {piece_when(move || shop.connection.is_running() && !shop.connection.can_control(), move || buy::form(shop.connection, shop.status))}
        </section>
    }
    .into_any()
}

/// The countdown or the result, and the holders. `is_explained` adds the cause of an oversell.
pub fn board(status: LiveStatus, measurements: Measurements, is_explained: Signal<bool>) -> AnyView {
    let seconds = Memo::new(move |_| countdown(status));
    let headline = move || match (seconds.get(), status.sale.get()) {
        (_, None) => "Few tickets, and everyone presses Buy at once".to_owned(),
        (0, Some(sale)) => headline_text(sale.sold, sale.tickets, status.tickets_left.get()),
        (seconds, Some(sale)) => opens_in(sale.tickets, seconds),
    };
    let stock = move || {
        let (sale, left) = status.sale.get().zip(status.tickets_left.get())?;
        // A restock also leaves more than expected, so the audit must agree.
        let has_lost = measurements.sample.with(|sample| sample.anomalies.lost_updates > 0);
        (is_explained.get() && has_lost && sale.sold + left > sale.tickets).then(|| wrong_stock(left))
    };
    view! {
        <div class="dash-board" class:is-oversold=flag(move || is_oversold(status))>
            <p class="dash-headline" role="status" data-testid=testids::SALE_HEADLINE>{text(headline)}</p>
            <p class="dash-stock" data-testid="sale-stock">{text(move || stock().unwrap_or_default())}</p>
            <ol class="dash-holders" tabindex="0" aria-label="Ticket holders" data-testid=testids::SALE_HOLDERS>
                {piece(move || status.sale.get().map(seats).unwrap_or_default())}
            </ol>
        </div>
    }
    .into_any()
}

/// A seat for each ticket, and one more for each order beyond them.
fn seats(Sale { tickets, holders, .. }: Sale) -> Vec<AnyView> {
    let seat = |index: usize| {
        let (state, name) = match holders.get(index) {
            None => ("free", "free"),
            Some(name) => (
                if (index as u64) < tickets { "held" } else { "surplus" },
                if name.is_empty() { "anonymous" } else { name },
            ),
        };
        view! { <li data-state=state><bdi>{name.to_owned()}</bdi></li> }
    };
    (0..holders.len().max(tickets as usize)).map(seat).each()
}

fn controls(shop: Shop, is_explained: Signal<bool>) -> AnyView {
    let tickets = RwSignal::new(TICKETS_DEFAULT.to_string());
    let (guests, is_edited) = (class_fact(shop.status, "data-guests"), StoredValue::new(false));
    effect(move || {
        let proposed = tickets_for(guests.get().and_then(|guests| guests.parse().ok()));
        if !is_edited.get_value() {
            tickets.set(proposed.to_string());
        }
    });
    let edit = move |event| {
        is_edited.set_value(true);
        tickets.set(event_target_value(&event));
    };
    let start = move || {
        let Some(tickets) = tickets.get_untracked().parse().ok().filter(|count| TICKETS.contains(count))
        else {
            return shop.connection.report_problem(bad_tickets(&TICKETS));
        };
        shop.layout.open_sale();
        shop.commands.act(sale_of(tickets));
    };
    let label =
        text(move || if shop.status.sale.with(Option::is_some) { "Run again" } else { "Start countdown" });
    let is_protected = move || shop.status.is_safe(Protection::Stock);
    let other_label = text(move || match (is_protected(), is_explained.get()) {
        (true, _) => "Run without locking",
        (false, true) => "Run with optimistic locking",
        (false, false) => "Run with the fix",
    });
    let switch_and_start = move || {
        shop.commands.switch(
            Protection::Stock,
            if untrack(is_protected) { Protections::OFF } else { Protections::ON },
        );
        start();
    };
    view! {
        <div class="dash-sale-controls">
            <label for=testids::SALE_TICKETS>"Tickets"</label>
            <input
                type="number"
                id=testids::SALE_TICKETS
                data-testid=testids::SALE_TICKETS
                min=TICKETS.start().to_string()
                max=TICKETS.end().to_string()
                value=tickets.get_untracked()
                prop:value=text(move || tickets.get())
                on:input=edit
            />
            {Button::changing(testids::SALE_START, label).primary().on_press(start)}
            {Button::changing(testids::SALE_PROTECT, other_label).on_press(switch_and_start)}
            {simulated::button(shop.connection, shop.status)}
            <a href=text(move || banners::buy_address(shop.connection)) target="_blank">"Open the Buy page"</a>
        </div>
    }
    .into_any()
}

/// The settings that decide a sale's outcome.
fn settings(stock: Stock, payment_check_ms: u64) -> String {
    format!(
        "{} \u{b7} simulated payment check of {payment_check_ms} ms between read and write",
        protections::stock_name(stock)
    )
}

/// The countdown.
fn opens_in(tickets: u64, seconds: u64) -> String {
    format!("{} on sale in {seconds}", count(tickets, "ticket", "tickets"))
}

/// The state of an open sale.
fn result(sold: u64, tickets: u64) -> String {
    let on_sale = count(tickets, "ticket", "tickets");
    match sold {
        0 => format!("Buy now: {on_sale}"),
        _ if sold < tickets => format!("{sold} of {on_sale} sold"),
        _ if sold == tickets => format!("Sold out: {} {on_sale}", count(sold, "person holds", "people hold")),
        _ => format!("{sold} people hold {on_sale}"),
    }
}

/// Like [`result`], but says "Sold out" only if the stock row shows no ticket.
fn headline_text(sold: u64, tickets: u64, left: Option<u64>) -> String {
    if sold == tickets && left != Some(0) {
        return format!("{sold} of {} sold", count(tickets, "ticket", "tickets"));
    }
    result(sold, tickets)
}

/// Shown if the stock row has missed a sale.
fn wrong_stock(left: u64) -> String {
    match left {
        0 => "Updates were lost: the stock counted fewer sales than there are orders.".to_owned(),
        left => format!("Updates were lost: the stock still shows {left} left."),
    }
}

/// The caption of the QR code, with the way in for a laptop.
fn scan_or_open(address: &str, code: &str) -> String {
    format!("{SCAN}, or open {address} and enter {code}")
}

/// The error for an invalid number of tickets.
fn bad_tickets(range: &RangeInclusive<u64>) -> String {
    format!("The number of tickets must be {}.", number_in(range))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_gets_fewer_tickets_than_guests() {
        assert!((2..=60).all(|guests| (1..guests).contains(&tickets_for(Some(guests)))));
        assert_eq!([None, Some(0), Some(1)].map(tickets_for), [TICKETS_DEFAULT; 3]);
    }

    #[test]
    fn sold_out_needs_an_empty_stock() {
        assert!(headline_text(2, 2, Some(0)).starts_with("Sold out"));
        assert!(!headline_text(2, 2, Some(1)).contains("Sold out"));
    }
}
