//! Runs a flash sale and shows who holds its tickets.

pub(crate) mod buy;
mod control;
mod simulated;

use leptos::prelude::*;
use model::shop::{Action, SALE_PAYMENT_CHECK_MS_DEFAULT, Sale, Stock, TICKETS};

pub use self::control::SaleControl;
use super::state::{Layout, LiveStatus, Measurements, ShopConnection};
use super::text::{self, CLOSE, protections};
use super::{banners, session, testids};
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, text};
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
pub fn panel(control: SaleControl) -> AnyView {
    let shop = control.shop;
    let payment_check_ms = move || {
        shop.status
            .sale
            .with(|sale| sale.as_ref().map_or(SALE_PAYMENT_CHECK_MS_DEFAULT, |sale| sale.payment_check_ms))
    };
    let can_close = flag(move || shop.connection.can_control() || shop.status.sale.with(Option::is_none));
    let is_explained = Signal::derive(move || control.is_explained());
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
        Button::new("sale-explain", control::EXPLAIN)
            .class("button quiet-button dash-explain")
            .on_press(move || control.explain())
    };
    view! {
        <section class="dash-sale panel" id=testids::SALE aria-labelledby="sale-title" data-testid=testids::SALE data-state=text(state)>
            <div class="dash-panel-head">
                <h2 id="sale-title">{text::FLASH_SALE}</h2>
                <p class="quiet">{text(conditions)}</p>
                {piece_when(move || !is_explained.get(), explain)}
                {Button::new(testids::SALE_CLOSE, CLOSE).class("button quiet-button").enabled(can_close).on_press(move || control.close())}
            </div>
            <div class="dash-sale-stage">{board(shop.status, shop.measurements, is_explained)}{invitation(shop.connection, shop.status)}</div>
            {piece_when(move || shop.connection.can_control(), move || untrack(|| controls(control)))}
            {piece_when(move || shop.connection.is_running() && !shop.connection.can_control(), move || buy::form(shop.connection, shop.status))}
        </section>
    }
    .into_any()
}

/// The countdown or the result (tracked).
fn headline(status: LiveStatus) -> String {
    match (countdown(status), status.sale.get()) {
        (_, None) => "Few tickets, and everyone presses Buy at once".to_owned(),
        (0, Some(sale)) => headline_text(sale.sold, sale.tickets, status.tickets_left.get()),
        (seconds, Some(sale)) => opens_in(sale.tickets, seconds),
    }
}

/// Renders the headline and the holders. `is_explained` adds the cause of an oversell.
pub fn board(status: LiveStatus, measurements: Measurements, is_explained: Signal<bool>) -> AnyView {
    let stock = move || {
        let (sale, left) = status.sale.get().zip(status.tickets_left.get())?;
        // A restock also leaves more than expected, so the audit must agree.
        let has_lost = measurements.sample.with(|sample| sample.anomalies.lost_updates > 0);
        (is_explained.get() && has_lost && sale.sold + left > sale.tickets).then(|| wrong_stock(left))
    };
    view! {
        <div class="dash-board" class:is-oversold=flag(move || is_oversold(status))>
            <p class="dash-headline" role="status" data-testid=testids::SALE_HEADLINE>{text(move || headline(status))}</p>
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

fn controls(control: SaleControl) -> AnyView {
    let SaleControl { shop, buyers, .. } = control;
    let start = Button::changing(testids::SALE_START, text(move || control.start_label())).primary();
    let switch = Button::changing(testids::SALE_PROTECT, text(move || control.switch_label()));
    let simulate =
        Button::changing("sale-simulate", text(simulated::label)).enabled(flag(move || buyers.can_join()));
    view! {
        <div class="dash-sale-controls">
            <label for=testids::SALE_TICKETS>"Tickets"</label>
            <input
                type="number"
                id=testids::SALE_TICKETS
                data-testid=testids::SALE_TICKETS
                min=TICKETS.start().to_string()
                max=TICKETS.end().to_string()
                value=control.tickets()
                prop:value=text(move || control.tickets())
                on:input=move |event| control.edit_tickets(event_target_value(&event))
            />
            {start.on_press(move || control.start())}
            {switch.on_press(move || control.switch_and_start())}
            {simulate.on_press(move || buyers.join())}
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
