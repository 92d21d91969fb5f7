//! Holds the texts of the flash sale and the customer's view.

use std::ops::RangeInclusive;

use model::shop::{OrderPlaced, Stock};

use super::{flow, number_in, texts};
use crate::words::units::count;

texts! {
    TITLE = "Flash sale";
    NO_SALE = "Few tickets, and everyone presses Buy at once";
    TICKETS = "Tickets";
    START = "Start countdown";
    AGAIN = "Run again";
    START_PROTECTED = "Run with optimistic locking";
    START_FIXED = "Run with the fix";
    EXPLAIN = "Explain";
    START_UNPROTECTED = "Run without locking";
    HOLDERS = "Ticket holders";
    FREE = "free";
    ANONYMOUS = "anonymous";
    OPEN_BUY_PAGE = "Open the Buy page";
    SCAN = "Scan to buy";
    QR_CODE = "QR code that opens the Buy page";

    SHOP = "Shop";
    INTRO = "Each press places a real order.";
    NICKNAME = "Nickname";
    BUY = "Buy";
    NOT_YET = "Not open yet";
    BUYING = "Paying\u{2026}";
    BOUGHT = "Bought";
    WATCH = "Watch the dashboard";
}

/// The settings that decide a sale's outcome.
pub(crate) fn settings(stock: Stock, payment_check_ms: u64) -> String {
    format!(
        "{} \u{b7} simulated payment check of {payment_check_ms} ms between read and write",
        flow::stock_name(stock)
    )
}

/// The countdown.
pub fn opens_in(tickets: u64, seconds: u64) -> String {
    format!("{} on sale in {seconds}", count(tickets, "ticket", "tickets"))
}

/// The state of an open sale.
pub fn result(sold: u64, tickets: u64) -> String {
    let on_sale = count(tickets, "ticket", "tickets");
    match sold {
        0 => format!("Buy now: {on_sale}"),
        _ if sold < tickets => format!("{sold} of {on_sale} sold"),
        _ if sold == tickets => format!("Sold out: {} {on_sale}", count(sold, "person holds", "people hold")),
        _ => format!("{sold} people hold {on_sale}"),
    }
}

/// Like [`result`], but says "Sold out" only if the stock row shows no ticket.
pub(crate) fn headline(sold: u64, tickets: u64, left: Option<u64>) -> String {
    if sold == tickets && left != Some(0) {
        return format!("{sold} of {} sold", count(tickets, "ticket", "tickets"));
    }
    result(sold, tickets)
}

/// Shown if the stock row has missed a sale.
pub(crate) fn wrong_stock(left: u64) -> String {
    match left {
        0 => "Updates were lost: the stock counted fewer sales than there are orders.".to_owned(),
        left => format!("Updates were lost: the stock still shows {left} left."),
    }
}

/// The caption of the QR code, with the way in for a laptop.
pub(crate) fn scan_or_open(address: &str, code: &str) -> String {
    format!("{SCAN}, or open {address} and enter {code}")
}

/// The error for an invalid number of tickets.
pub fn bad_tickets(range: &RangeInclusive<u64>) -> String {
    format!("The number of tickets must be {}.", number_in(range))
}

/// The receipt.
pub fn placed(order: &OrderPlaced, is_ticket: bool) -> String {
    if is_ticket {
        format!("You got a ticket: order {}.", order.id)
    } else {
        format!("Order {} placed: {}.", order.id, order.product)
    }
}

pub(crate) fn add_buyers(buyers: u64) -> String {
    format!("Add {buyers} simulated buyers")
}

/// The name under which a simulated buyer orders.
pub(crate) fn simulated_buyer(number: u64) -> String {
    format!("Simulated {number}")
}
