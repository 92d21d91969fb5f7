//! Draws the three services of a checkout and its coordinator's log.

use super::FoldedRun;
use super::records::version_label;
use crate::journal::event::{Entry, Fields, Value};
use crate::spec::names::{
    CANCELLED, NOTHING, OPEN, PARCELS, PAYMENTS, PREVIOUS_STATE, RESERVATIONS, SAGAS, TAKEN,
};

/// The services' tables, each with the words for its step and for its compensation.
const SERVICES: [(&str, &str, &str); 3] = [
    (RESERVATIONS, "reserved", "released"),
    (PAYMENTS, "paid", "refunded"),
    (PARCELS, "shipped", "recalled"),
];

impl FoldedRun {
    /// Adds the lanes of all three services when the first is used, so that a service that was never called is visible.
    pub(super) fn open_services(&mut self, table: &str, entry: &Entry) {
        // A cancellation starts at the last service. Other scenarios also have a payments table.
        if matches!(table, RESERVATIONS | PARCELS) && self.lane(table).is_none() {
            for (service, ..) in SERVICES {
                let lane = self.lane_of(service);
                if self.lanes[lane].levels.is_empty() {
                    self.level(lane, entry, 0);
                }
            }
        }
    }
}

/// Whether a table belongs to a service. Its rows can also record that something was declined or cancelled.
pub(super) fn is_service(table: &str) -> bool {
    SERVICES.iter().any(|(service, ..)| *service == table)
}

/// Returns the label of a step that writes or finds this row. The log names work still to do, and a read finds earlier
/// work, so neither label may read like an action.
pub(super) fn label(table: &str, row: &Fields, is_written: bool) -> String {
    let says = |field: &str, word: &str| matches!(row.get(field), Some(Value::Text(text)) if text == word);
    let state = version_label(row);
    let service = SERVICES.iter().find(|(service, ..)| *service == table);
    let words = match service {
        Some((_, done, _)) if state == TAKEN => (*done).to_owned(),
        // Cancelling a step that never ran leaves a tombstone, which rejects the step later.
        Some(_) if state == CANCELLED && says(PREVIOUS_STATE, NOTHING) => "tombstone".to_owned(),
        Some((.., undone)) if is_written && state == CANCELLED && says(PREVIOUS_STATE, TAKEN) => {
            (*undone).to_owned()
        }
        Some(_) if is_written && state == CANCELLED => "nothing to undo".to_owned(),
        _ if table == SAGAS && !state.is_empty() => {
            format!("log: {}", if says("state", OPEN) { &state } else { "closed" })
        }
        _ => state,
    };
    if is_written || service.is_none() { words } else { format!("finds {words}") }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::view::fold::LaneKind;

    #[test]
    fn uncalled_service_gets_an_empty_lane() {
        let mut stage = FoldedRun::default();
        stage.add_lane("coordinator-1", LaneKind::Actor);
        let writes = [
            (RESERVATIONS, json!({ "state": TAKEN, "previous_state": null })),
            (SAGAS, json!({ "next": "pay", "previous_next": null, "state": OPEN })),
        ];
        for (seq, (table, now)) in (1..).zip(writes) {
            let row = json!({ "table": table, "key": "order-1" });
            let event =
                json!({ "type": "stored", "row": row, "effect": "inserted", "now": now, "committed": true });
            let entry =
                json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": "coordinator-1", "event": event });
            stage.see(&serde_json::from_value(entry).unwrap());
        }
        let held = SERVICES.map(|(table, ..)| stage.lanes[stage.lane(table).unwrap()].levels[0].amount);
        assert_eq!(held, [1, 0, 0]);
        assert_eq!([0, 1].map(|index| stage.marks[index].label.as_str()), ["reserved", "log: pay"]);
    }

    #[test]
    fn cancellation_label_names_what_it_undid() {
        let cancelled = |previous: &str, is_written| {
            let row =
                serde_json::from_value(json!({ "state": CANCELLED, "previous_state": previous })).unwrap();
            label(PAYMENTS, &row, is_written)
        };
        assert_eq!(
            [TAKEN, NOTHING, CANCELLED].map(|previous| cancelled(previous, true)),
            ["refunded", "tombstone", "nothing to undo"]
        );
        assert_eq!(
            [TAKEN, NOTHING].map(|previous| cancelled(previous, false)),
            ["finds cancelled", "finds tombstone"]
        );
    }
}
