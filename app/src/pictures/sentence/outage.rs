//! Describes entries about outages.

use model::journal::event::{Event, OutageBegan, OutageEnded, OutageMode};

/// Describes an outage; `None` for any other event.
pub(super) fn of(event: &Event) -> Option<String> {
    Some(match event {
        Event::OutageBegan(OutageBegan { port, manner, manual, simulated }) => {
            let who = if *manual { " This was injected manually." } else { "" };
            if let Some(node) = port.node() {
                let others: Vec<String> = (1..=3).filter(|n| *n != node).map(|n| n.to_string()).collect();
                return Some(format!(
                    "Node {node} of the lock service is partitioned from nodes {}: the simulated links drop all traffic.{who}",
                    others.join(" and ")
                ));
            }
            let how = match (manner, simulated) {
                (OutageMode::Cut, true) => "cannot be reached: the simulated network drops all traffic to it",
                (OutageMode::Cut, false) => {
                    "is cut off: its TCP connections are closed, and new ones are refused"
                }
                (OutageMode::Stall, true) => "does not respond: statements are held until the stall ends",
                (OutageMode::Stall, false) => "does not respond: its TCP connections pass no data",
            };
            format!("The {} {how}.{who}", port.name())
        }
        Event::OutageEnded(OutageEnded { port, manual }) => {
            if let Some(node) = port.node() {
                let who = if *manual { " (restored manually)" } else { "" };
                return Some(format!("Node {node} of the lock service is reconnected{who}."));
            }
            format!(
                "The {} can be reached again{}.",
                port.name(),
                if *manual { " (restored manually)" } else { "" }
            )
        }
        _ => return None,
    })
}
