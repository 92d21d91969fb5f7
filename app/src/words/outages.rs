//! Texts for the panel that injects outages.

use lab::event::{Manner, Port};

/// Over the buttons.
pub const TITLE: &str = "Break something";
/// The buttons.
pub const BUTTONS: &str = "Trouble in this run";
/// Under the buttons.
pub const ABOUT: &str = "A crash comes before the next step, if there is one, and who crashes starts again from what is stored. An outage is for this run alone, and lasts a minute at most, pauses aside. Connections to PostgreSQL are really cut; the networks before the broker and between the nodes of the lock service are simulated.";

/// In place of a caption, while a crowd is at work and something cannot be reached.
pub const GOES_ON: &str =
    "An outage goes on: whoever needs what cannot be reached waits, or tries in vain, until it is over.";

/// What may be cut off, to follow a verb.
pub fn port(port: Port) -> String {
    port.node().map_or_else(|| format!("the {}", port.name()), |node| format!("node {node}"))
}

/// On the band of an outage.
pub fn is_down(port: &str, manner: Manner) -> String {
    match manner {
        Manner::Cut => format!("{port} cut off"),
        Manner::Stall => format!("{port} stalled"),
    }
}

/// Where an outage ends while another one goes on.
pub fn is_back(port: &str) -> String {
    format!("{port} is back")
}

/// The button that lets an actor crash, and the same until it has.
pub fn crash(actor: &str, is_doomed: bool) -> String {
    if is_doomed { format!("{actor} will crash") } else { format!("Crash {actor}") }
}

/// The button that ends an outage: no longer than the one that began it, or the others would move under the pointer.
pub fn lift(port: &str) -> String {
    format!("Mend {port}")
}

/// The button that cuts connections.
pub fn cut(port: &str) -> String {
    format!("Cut {port}")
}

/// The button that lets nothing through connections.
pub fn stall(port: &str) -> String {
    format!("Stall {port}")
}
