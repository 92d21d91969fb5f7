//! Holds the texts of the timeline under Why?. A chip's label has up to two short lines, and follows its actor's name.

use model::journal::event::{Effect, Entry, Event};
use model::journal::manual::InFlightActionKind;
use model::shop::{AnomalyKind, COMPENSATIONS};
use model::spec::names::{CANCELLED, COMMIT, ORDERS, SHIPMENTS, STOCK, VIEW};

use super::{integrity, texts};
use crate::words::run_timeline::{number, step_name, text};

texts! {
    AMOUNT = "amount";
    STATUS = "status";
    INCOMPLETE = "The steps that are still in memory do not show the whole cause. The anomaly was found in the tables.";
    ROW_IS_NEWER = "This is the row as it is now. The title has its numbers at the time of the anomaly.";
}

// The two lines of each level's name.
pub const SOLD: [&str; 2] = ["sold", "in these steps"];
pub const ORDERS_PLACED: [&str; 2] = ["orders", "with one key"];
pub const SHIPMENTS_MADE: [&str; 2] = ["shipments", "of this order"];
pub const UNITS_TAKEN: [&str; 2] = ["taken", "units"];
pub const UNITS_RETURNED: [&str; 2] = ["returned", "units"];
pub const CHANGES: [&str; 2] = ["committed", "changes"];
pub const EVENTS_SENT: [&str; 2] = ["published", "changes"];

/// Says what the picture leaves out, where its numbers may differ from those of the tables.
pub const fn scope(kind: AnomalyKind) -> Option<&'static str> {
    match kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => {
            Some("The timeline shows one lost update. The product's other orders are not drawn.")
        }
        AnomalyKind::LostEvents => Some("The timeline shows only the changes whose events were lost."),
        AnomalyKind::StrandedUnits => {
            Some("The cancellation ends at the marked step, and nothing returns the unit.")
        }
        AnomalyKind::DuplicateOrders
        | AnomalyKind::DoubleShipments
        | AnomalyKind::StaleViews
        | AnomalyKind::DoubleCompensations => None,
    }
}

pub fn version(number: i64) -> String {
    format!("version {number}")
}

pub fn sentence(entry: &Entry) -> String {
    // The labs' sentence calls the write uncommitted, but here its chip may include the commit.
    if let (Some(actor), Event::Wrote { row, now, .. }) = (&entry.actor, &entry.event) {
        return format!("{actor} sets the stock of {} to {}.", row.key, now.amount);
    }
    integrity::step(entry).unwrap_or_else(|| crate::words::sentence::of(entry))
}

/// Returns `None` for an entry that gets no chip. `earlier` has the events of the chips before it.
pub fn label(entry: &Entry, earlier: &[&Event]) -> Option<String> {
    Some(match &entry.event {
        Event::Read { found: Some(found), .. } => format!("reads {}", found.amount),
        Event::Wrote { now, .. } => format!("writes {}", now.amount),
        Event::Stored { effect: Effect::Unchanged, .. } => "changes\nno row".to_owned(),
        Event::Stored { row, effect, now, .. } => match (row.table.as_str(), text(now, "status")) {
            (ORDERS, _) if *effect == Effect::Inserted => format!("places order {}", number(now, "id")),
            (ORDERS, CANCELLED) => "cancels it".to_owned(),
            (ORDERS | VIEW, status) => format!("writes {status}"),
            (SHIPMENTS, _) => "ships".to_owned(),
            (STOCK | COMPENSATIONS, _) => "returns a unit".to_owned(),
            _ => return None,
        },
        Event::LeaseGranted { .. } => "gets\nthe lease".to_owned(),
        Event::Published { message, partition, .. } => {
            let has_moved = earlier
                .iter()
                .any(|event| matches!(event, Event::Published { partition: old, .. } if old != partition));
            let status = message.text("status");
            if has_moved {
                format!("sends {status} to\nanother partition")
            } else {
                format!("sends\n{status}")
            }
        }
        Event::Delivered { message, .. } => format!("receives\n{}", message.text("status")),
        Event::Nacked { .. } => "rejects it".to_owned(),
        Event::InFlight(fault) if fault.act == InFlightActionKind::Hold => "delays it".to_owned(),
        Event::InFlight(fault) if fault.act == InFlightActionKind::Double => "copies\nan event".to_owned(),
        Event::Crashed if step_name(entry).is_empty() => "crashes".to_owned(),
        Event::Crashed => format!("crashes\nbefore {}", step_name(entry)),
        // A pause is recorded when it ends.
        Event::Paused { for_us } => format!("was paused\nfor {} ms", for_us / 1_000),
        Event::Unreachable { port } => format!("cannot reach\nthe {port}"),
        Event::SendFailed { .. } => "fails\nto send".to_owned(),
        Event::CutOff(_) if step_name(entry) == COMMIT => "commits,\nno response".to_owned(),
        Event::CutOff(_) => "connection\nlost".to_owned(),
        // The shop records its own faults as notes, with their names as JSON.
        Event::Note { .. } => match entry.raw.get("shop")?.trim_matches('"') {
            "response-lost" => "response\nis lost".to_owned(),
            "payment-declined" => "payment\nis declined".to_owned(),
            _ => return None,
        },
        _ => return None,
    })
}
