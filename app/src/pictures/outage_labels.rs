//! Names a run's outages, for their buttons and for the diagram.

use model::journal::event::{OutageMode, OutageTarget};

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
