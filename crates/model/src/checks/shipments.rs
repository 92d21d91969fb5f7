//! Collects the shipments that consumers committed for events.

use super::history::History;
use super::mail::RecordWrite;
use crate::journal::event::Effect;
use crate::spec::names::SHIPMENTS;

fn is_shipment(stored: &RecordWrite) -> bool {
    stored.row.table == SHIPMENTS && stored.effect != Effect::Unchanged
}

/// The shipments, in commit order. A commit without a response counts if the final read has its row, except in a live
/// run, where its time is unknown.
pub(super) fn shipment_writes(history: &History) -> Vec<&RecordWrite> {
    let mail = &history.mail;
    let mut shipment_writes: Vec<&RecordWrite> =
        mail.stored.iter().filter(|stored| is_shipment(stored)).collect();
    for act in mail.unanswered.iter().filter(|stored| history.ordered && is_shipment(stored)) {
        if mail.table(SHIPMENTS).any(|record| record.row == act.row)
            && shipment_writes.iter().all(|other| other.row != act.row)
        {
            shipment_writes
                .insert(shipment_writes.partition_point(|other| other.committed <= act.committed), act);
        }
    }
    shipment_writes
}
