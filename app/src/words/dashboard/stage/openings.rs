//! Holds the sentence with which each scene begins.

use lab::shop::Process;

use super::Caption;
use super::Tone::Plain;

pub fn idle() -> Caption {
    Plain.says("Ready", "Press a trigger, or start the tour.")
}

pub fn background(order: u64) -> Caption {
    Plain.says(
        "An ordinary order",
        format!("Order {order} takes a unit of stock, and its three events travel to the tables."),
    )
}

pub fn burst(clients: u64) -> Caption {
    Plain.says("Orders at once", format!("{clients} customers order one product at once."))
}

pub fn flash_sale() -> Caption {
    Plain.says("Flash sale", "Flash sale: every press of Buy is an order for the same stock row.")
}

pub fn end_sale() -> Caption {
    Plain.says("Sale ended", "The flash sale has ended.")
}

pub fn restock() -> Caption {
    Plain.says("Restock", "Units are added to the stock.")
}

pub fn hot_key(orders: u64) -> Caption {
    Plain.says("A hot product", format!("{orders} customers order one product, and a few order others."))
}

pub fn pause_holder() -> Caption {
    Plain.says("The lock is taken", "An order asks the lock service for the stock's lock.")
}

pub fn decline_payment() -> Caption {
    Plain.says("An order", "A customer orders with a card that will be declined.")
}

pub fn lose_response() -> Caption {
    Plain.says("An order", "A customer orders, and the response will be lost.")
}

pub fn crash(process: Process) -> Caption {
    Plain.says("An order", format!("An order is placed, and the {} will crash.", process.name()))
}

pub fn cut_broker() -> Caption {
    Plain.says("Broker cut", "The broker is cut off.")
}

pub fn restore_broker() -> Caption {
    Plain.says("Broker back", "The broker is back.")
}

pub fn cut_database() -> Caption {
    Plain.says("Database cut", "The database is cut off.")
}

pub fn restore_database() -> Caption {
    Plain.says("Database back", "The database is back. Any order that was under way goes on.")
}

pub fn duplicate() -> Caption {
    Plain.says("An order", "An order is placed. Its last event will come twice.")
}

pub fn reorder() -> Caption {
    Plain.says("An order", "An order is placed. Two of its events will swap.")
}

pub fn slow_consumer() -> Caption {
    Plain.says("An order", "An order is placed, and its consumer will stall.")
}

pub fn rebalance() -> Caption {
    Plain.says("An order", "An order is placed, and its consumer will stall for too long.")
}

pub fn add_partition() -> Caption {
    Plain.says("An order", "An order is placed. Its key picks its events' partition.")
}

pub fn poison() -> Caption {
    Plain.says("An order", "An order is placed. One of its events will be unreadable.")
}

pub fn redrive() -> Caption {
    Plain.says("Redrive", "Any dead letters are published again.")
}

pub fn hold() -> Caption {
    Plain.says("Events held", "You are the network. Deliver \u{201c}placed\u{201d}, and then \u{201c}shipped\u{201d} before \u{201c}paid\u{201d}.")
}

pub fn switched() -> Caption {
    Plain.says("Switch set", "The switch is set. Deliver the next event.")
}

pub fn release() -> Caption {
    Plain.says("Release", "The held events are released, and go to the consumers in order.")
}
