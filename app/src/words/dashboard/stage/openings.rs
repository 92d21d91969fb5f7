//! Holds the first sentences of the scenes that no trigger starts.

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

pub fn switched() -> Caption {
    Plain.says("Switch set", "The switch is set. Deliver the next event.")
}
