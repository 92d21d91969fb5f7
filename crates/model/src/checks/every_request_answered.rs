//! Checks that every request was answered, and that each reported success is recorded once.
//!
//! An unknown outcome is no violation: the final read resolves it by its operation id.

use std::collections::BTreeSet;

use hashbrown::HashMap;

use super::history::{History, Operation};
use super::mail::Delivery;
use super::{Check, Finding};
use crate::journal::event::{OperationKind, Outcome};
use crate::journal::verdict::Evidence;
use crate::spec::names::request_of;

/// The most writes of one request that the evidence lists.
const WRITES_SHOWN: usize = 3;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "every-request-answered",
    title: "Every request answered",
    breach: "wrong or no response",
    rule: "Every operation ends with a response that matches the database: a success has exactly one sale or posting, and a refusal has none. After a crash, the database decides.",
    judge,
};

fn judge(history: &History) -> Finding {
    // Before quiescence an open operation proves nothing.
    let violations = if history.final_seq.is_some() { violations(history) } else { Vec::new() };
    Finding {
        expected: "a response to every request that matches the database".into(),
        found: match violations.first().and_then(|evidence| evidence.last()) {
            None => answered(history),
            Some(damage) => {
                let damage = damage.sentence.trim_start_matches("At the end ").trim_end_matches('.');
                format!("{damage} ({} of {} requests)", violations.len(), history.operations.len())
            }
        },
        count: violations.len() as u64,
        evidence: violations.into_iter().next().unwrap_or_default(),
    }
}

/// Counts the requests that got a response, and those whose outcome only the database shows.
fn answered(history: &History) -> String {
    let is_unknown = |operation: &&Operation| matches!(operation.ended, Some((_, Outcome::Unknown(_))));
    let (all, unknown) = (history.operations.len(), history.operations.iter().filter(is_unknown).count());
    let summary = format!("{} of {all} requests were answered, and the database agrees", all - unknown);
    if unknown == 0 {
        summary
    } else {
        format!("{summary}; for {unknown} that crashed, the database decides")
    }
}

fn violations(history: &History) -> Vec<Vec<Evidence>> {
    // A redelivered request may have been carried out again, as another operation.
    let mut first: Vec<Option<&str>> = vec![None; history.operations.len()];
    let mut others: HashMap<usize, BTreeSet<&str>> = HashMap::new();
    for (_, sale) in &history.sales {
        let Some(place) = history.place_of(&sale.operation) else { continue };
        if *first[place].get_or_insert(&sale.operation) != sale.operation {
            others.entry(place).or_default().insert(&sale.operation);
        }
    }
    let violation = |(place, operation): (usize, &Operation)| {
        let others = others.get(&place).map_or(0, BTreeSet::len);
        again(history, operation, others).or_else(|| violation(history, operation, first[place]))
    };
    history.operations.iter().enumerate().filter_map(violation).collect()
}

/// Returns evidence if a request was carried out more than once; `others` counts the repeats.
fn again(history: &History, operation: &Operation, others: usize) -> Option<Vec<Evidence>> {
    if others == 0 {
        return None;
    }
    let mut pieces = vec![Evidence { seq: operation.began_seq, sentence: describe_request(operation) }];
    let writes = history.writes.iter().filter(|write| request_of(&write.operation) == operation.id);
    pieces.extend(writes.take(WRITES_SHOWN).map(|write| Evidence {
        seq: write.seq,
        sentence: format!("{} carried it out, as {}.", write.actor, write.operation),
    }));
    let sentence = format!("At the end {} is recorded {} times.", operation.id, others + 1);
    pieces.push(Evidence { seq: history.final_seq(), sentence });
    Some(pieces)
}

fn describe_request(operation: &Operation) -> String {
    format!("{} asks for {} of {}.", operation.actor, operation.quantity, operation.row.key)
}

fn violation(history: &History, operation: &Operation, on_record: Option<&str>) -> Option<Vec<Evidence>> {
    let asked = OperationKind::of(Some(&operation.id));
    let record = if asked == OperationKind::Transfer { "posting" } else { "sale" };
    let response = |seq: u64, outcome: &Outcome| {
        let sentence = format!("{} got the response \"{}\".", operation.id, outcome.words(asked));
        Evidence { seq, sentence }
    };
    let end = history.final_seq();
    let (response, seq, sentence) = match (&operation.ended, on_record) {
        (None, _) => (None, end, format!("At the end {} has no response.", operation.id)),
        (Some((seq, outcome @ Outcome::Done)), None) => (
            Some(response(*seq, outcome)),
            end,
            format!("At the end {} has no {record} despite its success.", operation.id),
        ),
        (Some((seq, outcome @ Outcome::Refused(_))), Some(first)) => {
            // The final read has pages; cite the one with this sale.
            let page = history.sales.iter().find(|(_, other)| other.operation == first);
            let sentence = format!("At the end {} has a {record} despite its refusal.", operation.id);
            (Some(response(*seq, outcome)), page.map_or(end, |(page, _)| *page), sentence)
        }
        _ => return None,
    };
    let describe_request = Evidence { seq: operation.began_seq, sentence: describe_request(operation) };
    let twice = if on_record.is_some() { redelivered(history, operation) } else { Vec::new() };
    Some(
        [describe_request]
            .into_iter()
            .chain(response)
            .chain(twice)
            .chain([Evidence { seq, sentence }])
            .collect(),
    )
}

/// For a redelivered request, returns the write that carried it out and its second delivery.
fn redelivered(history: &History, operation: &Operation) -> Vec<Evidence> {
    let is_again = |delivery: &&Delivery| delivery.message == operation.id && delivery.number > 1;
    let again = history.mail.deliveries.iter().find(is_again);
    let write = || history.writes.iter().find(|write| request_of(&write.operation) == operation.id);
    let Some((again, write)) = again.and_then(|again| Some((again, write()?))) else { return Vec::new() };
    vec![
        Evidence { seq: write.seq, sentence: format!("{} carries it out.", write.actor) },
        Evidence { seq: again.seq, sentence: format!("{} receives {} again.", again.actor, operation.id) },
    ]
}
