//! Checks that no event is published for a change that was not committed.

use hashbrown::HashSet;

use super::history::History;
use super::mail::{ObservedFault, Published};
use super::{Check, Finding};
use crate::journal::verdict::Evidence;
use crate::spec::names::ORDERS;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-phantom",
    title: "No phantom event",
    breach: "phantom event",
    rule: "Every published event describes a change that was committed to the orders table.",
    judge,
};

fn judge(history: &History) -> Finding {
    let mail = &history.mail;
    let real: HashSet<&str> = mail.happened().iter().map(|happened| happened.id).collect();
    let phantoms: Vec<&Published> = mail
        .published
        .iter()
        .filter(|published| history.final_seq.is_some() && !real.contains(published.message.id.as_str()))
        .collect();
    let found = match phantoms.first() {
        None if mail.published.is_empty() => "no event was published".into(),
        None => format!("{0} of {0} events describe a committed change", mail.published.len()),
        Some(published) => format!("{} was published but never committed", published.message.id),
    };
    Finding {
        expected: "no event without a committed change".into(),
        found,
        count: phantoms.len() as u64,
        evidence: phantoms.first().map(|published| evidence(history, published)).unwrap_or_default(),
    }
}

fn evidence(history: &History, published: &Published) -> Vec<Evidence> {
    let mail = &history.mail;
    let key = &published.message.key;
    let sentence = format!("{} publishes {}.", published.actor, published.message.id);
    let mut pieces = vec![Evidence { seq: published.seq, sentence }];
    // Only the publisher's own fault can undo its uncommitted change.
    let of_it = mail.troubles.iter().filter(|fault| {
        fault.seq > published.seq
            && fault.actor == published.actor
            && [key, &published.message.id].contains(&&fault.operation)
    });
    pieces.extend(of_it.take(2).map(ObservedFault::evidence));
    if pieces.len() == 1 {
        pieces.extend(mail.announced.undone(&published.message.id));
    }
    if let Some(delivery) = mail.deliveries.iter().find(|delivery| delivery.message == published.message.id) {
        let sentence = format!("{} receives {}.", delivery.actor, delivery.message);
        pieces.push(Evidence { seq: delivery.seq, sentence });
    }
    let is_there = mail.table(ORDERS).any(|order| order.row.key == *key);
    let sentence = if is_there {
        format!("At the end {key} is in the table without the change {}.", published.message.id)
    } else {
        format!("At the end there is no order {key}.")
    };
    pieces.push(Evidence { seq: history.seq_of(ORDERS, key), sentence });
    pieces
}
