//! Holds the first sentences of the scenes that no trigger starts.

use super::Caption;
use super::Tone::Plain;

pub fn idle() -> Caption {
    Plain.says("Ready", "Press a trigger, or start the tour.")
}

pub fn unplayed(button: &str) -> Caption {
    Plain.says("Ready", format!("Press \u{201c}{button}\u{201d}."))
}

pub fn background(order: u64) -> Caption {
    Plain.says("An ordinary order", format!("Order {order} arrives. The stage follows it through the shop."))
}

pub fn switched() -> Caption {
    Plain.says("Switch set", "The switch is set. Deliver the next event.")
}

pub fn random_cut(has_outbox: bool) -> Caption {
    let effect = if has_outbox {
        "their events wait in the outbox"
    } else {
        "without an outbox their events are lost"
    };
    Plain.says("Broker cut", format!("A random fault has cut the broker. Orders go on, and {effect}."))
}

pub fn random_recovery() -> Caption {
    Plain.says("Broker back", "The broker is back. The relay drains the outbox into the partitions.")
}

pub fn random_faults() -> Caption {
    Plain.says("Random faults", "Random faults are on. Switch a protection off, and watch its card.")
}
