//! Explains orders that were only partly carried out.

use super::Proof;
use crate::journal::event::{Entry, Event};
use crate::spec::names::{CANCELLED, ORDERS, PARCELS, PAYMENTS, RESERVATIONS, TAKEN};
use crate::story::phrases::{field, listed, mishap, operation, stored, who};

/// The order is neither whole nor taken back.
pub(super) fn half_way(proof: &Proof<'_>) -> Option<String> {
    if [RESERVATIONS, PAYMENTS, PARCELS].iter().all(|table| stands(proof, table)) {
        return told(proof, "Every service did its part, but nobody marked the order as concluded");
    }
    told(proof, "What was done stands, and nobody did the rest or took it back")
}

/// Goods are kept or sent that nobody paid.
pub(super) fn kept_unpaid(proof: &Proof<'_>) -> Option<String> {
    // What is kept can still be given back; what was sent cannot, even if the order was cancelled and the money is back.
    let conclusion = if stands(proof, PARCELS) {
        "The parcel was sent and cannot be called back, and nobody pays for it"
    } else {
        "Nobody gave the goods back: they are kept, and not paid"
    };
    told(proof, conclusion)
}

/// Somebody paid, and no parcel was sent.
pub(super) fn charged_for_nothing(proof: &Proof<'_>) -> Option<String> {
    told(proof, "Nobody gave the money back: it is paid, and no parcel was sent")
}

/// Whether a service did its part in the end. What stands is always among the evidence.
fn stands(proof: &Proof<'_>, table: &str) -> bool {
    let last = proof.last(|entry| stored(entry).is_some_and(|record| record.row.table == table));
    last.and_then(stored).and_then(|record| field(record.now, "state")).as_deref() == Some(TAKEN)
}

fn told(proof: &Proof<'_>, conclusion: &str) -> Option<String> {
    let began = proof.first(|entry| matches!(entry.event, Event::OperationBegan { .. }))?;
    let deeds: Vec<String> = proof.entries.iter().filter_map(|entry| deed(entry)).collect();
    let deeds = if deeds.is_empty() { "nothing more happened".to_owned() } else { listed(&deeds) };
    Some(format!(
        "{} was asked for {} [{}]. Then {deeds}. {conclusion}{}.",
        who(began),
        operation(began),
        began.seq,
        proof.at_the_end()
    ))
}

/// What a service did, or what went wrong.
fn deed(entry: &Entry) -> Option<String> {
    let Some(record) = stored(entry) else { return mishap(entry) };
    let state = field(record.now, "state").or_else(|| field(record.now, "status"))?;
    let done = match (record.row.table.as_str(), state.as_str()) {
        (RESERVATIONS, TAKEN) => "the warehouse kept the goods",
        (PAYMENTS, TAKEN) => "the money was taken",
        (PARCELS, TAKEN) => "the parcel was sent",
        (RESERVATIONS, CANCELLED) => "the goods were given back",
        (PAYMENTS, CANCELLED) => "the money was given back",
        (PARCELS, CANCELLED) => "the parcel was forbidden",
        (RESERVATIONS, _) => "the warehouse declined",
        (PAYMENTS, _) => "the payment was declined",
        (PARCELS, _) => "no carrier took the parcel",
        (ORDERS, _) => {
            return Some(format!("{} wrote down the order as {state} [{}]", who(entry), entry.seq));
        }
        _ => return None,
    };
    Some(format!("{done} [{}]", entry.seq))
}
