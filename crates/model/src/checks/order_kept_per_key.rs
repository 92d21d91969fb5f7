//! Checks that the events of one order take effect in the sequence in which they happened.
//!
//! Only the effect at the consumer counts: a duplicate that the inbox catches, or an old event that the
//! consumer ignores, is no violation. The sequence is the one that the database assigned in the orders table,
//! whatever the sender assumed.

use hashbrown::HashMap;
use text::counted;

use super::history::History;
use super::mail::{MessageHistory, ObservedFault, RecordWrite};
use super::shipments::shipment_writes;
use super::{Check, Finding};
use crate::journal::verdict::Evidence;
use crate::spec::names::EVENT;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "order-kept-per-key",
    title: "In order per key",
    breach: "out of order",
    rule: "No event of an order is processed after a later event of the same order.",
    judge,
};

/// An event that was processed after a later one of its key.
struct Overtaken<'a> {
    late: &'a RecordWrite,
    revision: i64,
    newer: &'a RecordWrite,
    newer_revision: i64,
}

fn judge(history: &History) -> Finding {
    let shipment_writes = shipment_writes(history);
    let (overtaken, acted) = (overtaken(&history.mail, &shipment_writes), shipment_writes.len());
    let found = match overtaken.first() {
        None => format!("events processed {}, all in order per key", counted(acted, "time")),
        Some(first) => {
            format!("{} was processed after {}", first.late.text(EVENT), first.newer.text(EVENT))
        }
    };
    Finding {
        expected: "the events of each key in order".into(),
        found,
        count: overtaken.len() as u64,
        evidence: overtaken
            .first()
            .map(|first| evidence(&history.mail, &shipment_writes, first))
            .unwrap_or_default(),
    }
}

/// Finds the overtaken events in one pass over the shipments, tracking the newest event of each key.
fn overtaken<'a>(mail: &'a MessageHistory, shipment_writes: &[&'a RecordWrite]) -> Vec<Overtaken<'a>> {
    let revisions = mail.revisions();
    let mut newest: HashMap<&str, (i64, &RecordWrite)> = HashMap::new();
    let mut overtaken = Vec::new();
    for &late in shipment_writes {
        let Some(published) = mail.publication(late.text(EVENT)) else { continue };
        // An event that was never committed has no revision.
        let Some(&revision) = revisions.get(late.text(EVENT)) else { continue };
        match newest.get(published.message.key.as_str()) {
            Some(&(newer_revision, newer)) if revision < newer_revision => {
                overtaken.push(Overtaken { late, revision, newer, newer_revision });
            }
            _ => drop(newest.insert(&published.message.key, (revision, late))),
        }
    }
    overtaken
}

fn evidence(
    mail: &MessageHistory,
    shipment_writes: &[&RecordWrite],
    overtaken: &Overtaken<'_>,
) -> Vec<Evidence> {
    let Overtaken { late, revision, newer, newer_revision } = overtaken;
    let acted = |stored: &RecordWrite, revision: &i64| {
        let sentence = format!("{} processes {}, revision {revision}.", stored.actor, stored.text(EVENT));
        Evidence { seq: stored.seq, sentence }
    };
    let mut pieces = vec![acted(newer, newer_revision)];
    // The late event was written first, but the commit order counts.
    if late.seq < newer.seq && newer.seq < newer.committed && newer.committed < late.committed {
        let commit = |stored: &RecordWrite| Evidence {
            seq: stored.committed,
            sentence: format!("{} commits that.", stored.actor),
        };
        pieces.extend([acted(late, revision), commit(newer), commit(late)]);
        return pieces;
    }
    // An event that was processed before was not overtaken in transit: it is a duplicate.
    let is_late = |stored: &&RecordWrite| stored.text(EVENT) == late.text(EVENT);
    match shipment_writes.iter().copied().find(is_late).filter(|first| first.seq < late.seq) {
        Some(first) => pieces.extend(duplicate_evidence(mail, first, late, *revision)),
        None => pieces.extend(transit_evidence(mail, overtaken)),
    }
    pieces.push(acted(late, revision));
    pieces
}

/// Returns an event's first processing, and how it came again.
fn duplicate_evidence(
    mail: &MessageHistory,
    first: &RecordWrite,
    late: &RecordWrite,
    revision: i64,
) -> Vec<Evidence> {
    let sentence =
        format!("{} processes {}, revision {revision}, for the first time.", first.actor, first.text(EVENT));
    let mut pieces = vec![Evidence { seq: first.seq, sentence }];
    let again = mail.came_again(&late.operation, first.seq, late.seq);
    // The first publication is needed to recognize the second.
    let published = mail.publication(&late.operation).filter(|_| again.copy.is_some());
    pieces.extend(published.map(|published| {
        let sentence = format!("{} publishes {}.", published.actor, late.operation);
        Evidence { seq: published.seq, sentence }
    }));
    pieces.extend(again.pieces());
    pieces
}

/// The publisher's failure to reach the broker before the newer event was published.
fn out_of_reach(mail: &MessageHistory, late: &RecordWrite, newer: &RecordWrite) -> Option<Evidence> {
    let until = mail.publication(newer.text(EVENT))?.seq;
    let published = mail.publication(late.text(EVENT))?;
    let id = &published.message.id;
    let written = mail.happened().into_iter().find(|happened| happened.id == id.as_str())?.stored?;
    let is_match = |fault: &&ObservedFault| {
        fault.is_unreached
            && fault.actor == published.actor
            && (written.seq..until).contains(&fault.seq)
            && (fault.operation == written.operation || fault.operation == *id)
    };
    mail.troubles.iter().find(is_match).map(ObservedFault::evidence)
}

/// Returns how the two events were written and published, and what delayed the older one.
fn transit_evidence(mail: &MessageHistory, overtaken: &Overtaken<'_>) -> Vec<Evidence> {
    let Overtaken { late, revision, newer, newer_revision } = overtaken;
    let happened = |stored: &RecordWrite, revision: &i64| {
        let id = stored.text(EVENT);
        let happened = mail.happened().into_iter().find(|happened| happened.id == id)?.stored?;
        let sentence = format!("{} writes {id}: revision {revision}.", happened.actor);
        Some(Evidence { seq: happened.seq, sentence })
    };
    let published = |stored: &&RecordWrite| {
        let published = mail.publication(stored.text(EVENT))?;
        let sentence = format!("{} publishes {}.", published.actor, published.message.id);
        Some(Evidence { seq: published.seq, sentence })
    };
    let mut pieces: Vec<Evidence> = happened(late, revision).into_iter().collect();
    // If its row was unreadable, later rows may have been sent without it.
    let parked = mail.publication(late.text(EVENT)).and_then(|published| {
        let first = mail.publication(newer.text(EVENT))?.seq.min(published.seq);
        mail.parked(&published.message.key).filter(|parked| parked.seq < first)
    });
    if parked.is_some() {
        pieces.extend(parked);
    } else {
        pieces.extend(mail.detour(late).or_else(|| out_of_reach(mail, late, newer)));
        pieces.extend([late, newer].into_iter().filter_map(published));
    }
    pieces.extend(happened(newer, newer_revision));
    pieces
}
