//! Texts for the panel that injects outages.

use model::journal::event::{OutageMode, OutageTarget};

/// The heading.
pub const TITLE: &str = "Inject a fault";
/// The accessible name of the buttons.
pub const BUTTONS: &str = "Faults for this run";
/// The note below the buttons.
pub const ABOUT: &str = "An actor crashes before its next step and restarts from stored state. An outage \
    affects only this run and lasts at most a minute, not counting pauses. Connections to PostgreSQL are really \
    cut; the networks of the broker and the lock service are simulated.";

/// The caption during an outage in a busy live run.
pub const GOES_ON: &str =
    "Outage in progress: actors that need the unreachable service wait or retry until it ends.";

/// The service that can be disconnected, as the object of a verb.
pub fn port(port: OutageTarget) -> String {
    port.node().map_or_else(|| format!("the {}", port.name()), |node| format!("node {node}"))
}

/// The label on an outage's band.
pub fn is_down(port: &str, manner: OutageMode) -> String {
    match manner {
        OutageMode::Cut => format!("{port} cut off"),
        OutageMode::Stall => format!("{port} stalled"),
    }
}

/// The label where one outage ends while another continues.
pub fn is_back(port: &str) -> String {
    format!("{port} is back")
}

/// The button that crashes an actor, before and after it is pressed.
pub fn crash(actor: &str, is_doomed: bool) -> String {
    if is_doomed { format!("{actor} will crash") } else { format!("Crash {actor}") }
}

/// The button that ends an outage. It is as short as the one that starts it, so that other buttons do not move.
pub fn lift(port: &str) -> String {
    format!("Heal {port}")
}

/// The button that cuts the connections.
pub fn cut(port: &str) -> String {
    format!("Cut {port}")
}

/// The button that blocks all traffic on the connections.
pub fn stall(port: &str) -> String {
    format!("Stall {port}")
}
