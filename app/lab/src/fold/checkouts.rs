//! A checkout in the picture: its three services, and its coordinator's log.

use super::Stage;
use crate::event::Entry;
use crate::names::{PARCELS, PAYMENTS, RESERVATIONS, SAGAS, TAKEN};

/// The services' tables, each with the word for its step.
const SERVICES: [(&str, &str); 3] = [(RESERVATIONS, "reserved"), (PAYMENTS, "paid"), (PARCELS, "shipped")];

impl Stage {
    /// With the first service all three have their lanes: that one of them was never asked is what goes wrong.
    pub(super) fn open_services(&mut self, table: &str, entry: &Entry) {
        if table == RESERVATIONS && self.lane(table).is_none() {
            for (service, _) in SERVICES {
                let lane = self.lane_of(service);
                if service != table && self.lanes[lane].levels.is_empty() {
                    self.level(lane, entry, 0);
                }
            }
        }
    }
}

/// Whether a table is a service's: a row in it may as well say that something was declined or cancelled.
pub(super) fn is_service(table: &str) -> bool {
    SERVICES.iter().any(|(service, _)| *service == table)
}

/// The words at a step that leaves or finds this state in a table. What the log says is yet to be done, and must not read like a deed.
pub(super) fn label(table: &str, state: String) -> String {
    match SERVICES.iter().find(|(service, _)| *service == table) {
        Some((_, done)) if state == TAKEN => (*done).to_owned(),
        _ if table == SAGAS && !state.is_empty() => format!("log: {state}"),
        _ => state,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fold::LaneKind;

    #[test]
    fn goods_that_are_kept_stand_above_a_payment_that_was_never_made_and_the_log_is_no_deed() {
        let mut stage = Stage::default();
        stage.add_lane("coordinator-1", LaneKind::Actor);
        let writes = [
            (RESERVATIONS, json!({ "state": TAKEN, "previous_state": null })),
            (SAGAS, json!({ "next": "pay", "previous_next": null })),
        ];
        for (seq, (table, now)) in (1..).zip(writes) {
            let row = json!({ "table": table, "key": "order-1" });
            let event =
                json!({ "type": "stored", "row": row, "effect": "inserted", "now": now, "committed": true });
            let entry =
                json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": "coordinator-1", "event": event });
            stage.see(&serde_json::from_value(entry).unwrap());
        }
        let held = SERVICES.map(|(table, _)| stage.lanes[stage.lane(table).unwrap()].levels[0].amount);
        assert_eq!(held, [1, 0, 0]);
        assert_eq!([0, 1].map(|place| stage.marks[place].label.as_str()), ["reserved", "log: pay"]);
    }
}
