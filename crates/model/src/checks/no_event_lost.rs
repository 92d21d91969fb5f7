//! Checks that no event is lost.
//!
//! With a view, every published event must be applied, superseded by a newer full document of its order,
//! included in a state that was fetched from the source, or in the dead-letter queue. Where orders are placed,
//! every committed change must have its event at the broker or a parked row in the outbox.
//!
//! The check applies only once all actors are idle, because until then an event may just be late.

use hashbrown::{HashMap, HashSet};
use text::counted;

use super::history::History;
use super::mail::{Delivery, MessageHistory, ObservedFault, OrderChange, Published, RecordWrite};
use super::{Check, Finding};
use crate::journal::event::{Effect, Message, Outcome, Reason};
use crate::journal::verdict::Evidence;
use crate::spec::names::{BUFFER, DEAD_LETTERS, EVENT, ORDERS, STAMP, VIEW};

/// The field of a message's body that only a full-state event has.
const FULL_STATE_FIELD: &str = "steps";

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-event-lost",
    title: "No event lost",
    breach: "lost event",
    rule: "Every committed change to an order has its event at the broker or parked in the outbox. With a view, every published event is applied, superseded by a newer full-state event, or in the dead-letter queue.",
    judge,
};

fn judge(history: &History) -> Finding {
    let mail = &history.mail;
    let is_finished = history.final_seq.is_some();
    let unsent = if is_finished { unsent(mail) } else { Vec::new() };
    let lost = if is_finished && mail.keeps_view { missing_from_view(mail) } else { Vec::new() };
    let found = match (unsent.first(), lost.first()) {
        (Some(happened), _) => format!("{} was committed but never published", happened.id),
        (None, Some(published)) => format!("{} never reached the view", published.message.id),
        (None, None) => format!("{}, none lost{}", counted(mail.published.len(), "event"), dead_words(mail)),
    };
    let evidence = match (unsent.first(), lost.first()) {
        (Some(happened), _) => unsent_evidence(history, happened),
        (None, Some(published)) => lost_evidence(history, published),
        (None, None) => Vec::new(),
    };
    Finding {
        expected: "every event reaches its destination".into(),
        found,
        count: (unsent.len() + lost.len()) as u64,
        evidence,
    }
}

/// The committed changes whose events were never published.
fn unsent(mail: &MessageHistory) -> Vec<OrderChange<'_>> {
    let held: HashSet<&str> = mail.held();
    let is_accounted_for = |id: &str| mail.publication(id).is_some() || held.contains(id);
    mail.happened().into_iter().filter(|happened| !is_accounted_for(happened.id)).collect()
}

fn dead_words(mail: &MessageHistory) -> String {
    match mail.table(DEAD_LETTERS).count() {
        0 => String::new(),
        count => format!(", {} among them", counted(count, "dead letter")),
    }
}

/// Returns the published events that were neither applied, nor superseded by a newer full state, nor dead-lettered.
fn missing_from_view(mail: &MessageHistory) -> Vec<&Published> {
    if mail.traces.shown == mail.published.len() {
        return Vec::new();
    }
    let dead: HashSet<&str> = mail.table(DEAD_LETTERS).map(|letter| letter.row.key.as_str()).collect();
    let is_applied = |published: &&Published| mail.applied(&published.message.id, VIEW).next().is_some();
    let others: Vec<&Published> = mail.published.iter().filter(|published| !is_applied(published)).collect();
    let mut newest: HashMap<&str, u64> = HashMap::new();
    for applied in mail.published.iter().filter(is_applied) {
        let version = newest.entry(&applied.message.key).or_default();
        *version = (*version).max(applied.message.version);
    }
    // A state that was fetched from the source includes every event up to its own.
    let mut fetched: HashMap<&str, u64> = HashMap::new();
    for write in mail.stored.iter().filter(|write| write.fetched > 0) {
        let version = fetched.entry(&write.row.key).or_default();
        *version = (*version).max(write.versions.1.unsigned_abs());
    }
    let is_accounted_for = |published: &&Published| {
        let message = &published.message;
        let is_fetched = fetched.get(message.key.as_str()).is_some_and(|newest| *newest >= message.version);
        let superseded = newest.get(message.key.as_str()).is_some_and(|newest| *newest > message.version);
        superseded && message.body.contains_key(FULL_STATE_FIELD)
            || is_fetched
            || dead.contains(message.id.as_str())
    };
    others.into_iter().filter(|published| !is_accounted_for(published)).collect()
}

fn unsent_evidence(history: &History, happened: &OrderChange<'_>) -> Vec<Evidence> {
    let mail = &history.mail;
    let OrderChange { id, key, stored } = happened;
    let mut pieces = Vec::new();
    if let Some(stored) = stored.or_else(|| mail.unanswered(id)) {
        pieces.push(Evidence {
            seq: stored.seq,
            sentence: format!("{} writes the order {key}.", stored.actor),
        });
        // An event that never entered the outbox cannot have been lost by the relay.
        pieces.extend(mail.beside_outbox(id));
        if let Some(had) = mail.had_its_number(id) {
            pieces.extend([had].into_iter().chain(mail.in_outbox(id)));
        }
        if pieces.len() == 1 {
            // Once the row is in the outbox, faults of its writer do not matter.
            pieces.extend(mail.left_in_outbox(id));
        }
        if pieces.len() == 1 {
            pieces.extend(kept_from_sending(history, stored));
            // A fault before the commit would have left no order.
            if pieces.get(1).is_some_and(|fault| (stored.seq + 1..fault.seq).contains(&stored.committed)) {
                pieces.insert(
                    1,
                    Evidence { seq: stored.committed, sentence: format!("{} commits it.", stored.actor) },
                );
            }
        }
    }
    // Without any fault, the publication of a later event shows that this one was skipped.
    let later = |published: &&Published| pieces.len() == 1 && published.message.id != *id;
    let sent = mail.published.iter().rev().find(later).map(|published| {
        let sentence = format!("{} publishes {}.", published.actor, published.message.id);
        Evidence { seq: published.seq, sentence }
    });
    pieces.extend(sent);
    let sentence = format!("At the end {key} is in the table, and {id} was never published.");
    pieces.push(Evidence { seq: history.seq_of(ORDERS, key), sentence });
    pieces
}

/// Returns the faults that struck an order's writer after the write. One failed retry stands for all, since the event
/// is lost by what ended the retries.
fn kept_from_sending(history: &History, stored: &RecordWrite) -> Vec<Evidence> {
    let of_it = history.mail.troubles_of(&stored.operation);
    let mut faults: Vec<&ObservedFault> =
        of_it.filter(|fault| fault.seq > stored.seq && !fault.is_of_asker).collect();
    faults.dedup_by(|later, first| later.is_unreached && first.is_unreached);
    let operation = history.operations.iter().find(|operation| operation.id == stored.operation);
    let gave_up = match operation.and_then(|operation| operation.ended.as_ref()) {
        Some((seq, Outcome::Refused(Reason::GaveUp))) => {
            Some(Evidence { seq: *seq, sentence: format!("{} runs out of attempts.", stored.actor) })
        }
        _ => None,
    };
    faults.into_iter().map(ObservedFault::evidence).chain(gave_up).take(3).collect()
}

/// The write that the view held when this event arrived, if its version or timestamp was at least as high.
fn ahead(mail: &MessageHistory, message: &Message, before: u64) -> Option<Evidence> {
    let is_of_order = |stored: &&RecordWrite| {
        stored.row.table == VIEW
            && stored.row.key == message.key
            && stored.effect != Effect::Unchanged
            && stored.seq < before
    };
    let is_ahead = |stored: &&RecordWrite| {
        stored.number("version").unsigned_abs() >= message.source_version()
            || stored.number(STAMP) >= message.number(STAMP)
    };
    let stored = mail.stored.iter().rev().find(is_of_order).filter(is_ahead)?;
    let sentence = format!("{} writes {} into the view.", stored.actor, stored.operation);
    Some(Evidence { seq: stored.seq, sentence })
}

/// Returns the event's insert into the buffer, if it is still there at the end.
fn buffered(mail: &MessageHistory, id: &str) -> Option<Evidence> {
    mail.table(BUFFER).find(|row| row.text(EVENT) == id)?;
    let is_match = |stored: &&RecordWrite| {
        stored.row.table == BUFFER && stored.effect == Effect::Inserted && stored.text(EVENT) == id
    };
    let put = mail.stored.iter().rfind(is_match)?;
    Some(Evidence { seq: put.seq, sentence: format!("{} puts {id} into the buffer.", put.actor) })
}

fn lost_evidence(history: &History, published: &Published) -> Vec<Evidence> {
    let mail = &history.mail;
    let id = &published.message.id;
    let mut pieces = vec![Evidence { seq: published.seq, sentence: format!("{id} is published.") }];
    pieces.extend(mail.numbered_before(&published.message));
    // If a later event was applied without waiting for it, that is the cause, whatever delayed it.
    let gap = mail.gave_up(&published.message.key, Some(published.message.version));
    let has_gap = !gap.is_empty();
    let left_alone = |stored: &&RecordWrite| {
        stored.operation == *id && stored.row.table == VIEW && stored.effect == Effect::Unchanged
    };
    let left = mail.turned_away(id).or_else(|| mail.stored.iter().rev().find(left_alone));
    let late = mail.found_late(id).filter(|_| left.is_none());
    let turned_away = left.map(|left| left.seq).or(late.as_ref().map(|late| late.seq));
    if let Some(stored) = left {
        let sentence = format!("{} does not apply {id}.", stored.actor);
        pieces.push(Evidence { seq: stored.seq, sentence });
        pieces.extend(ahead(mail, &published.message, stored.seq).filter(|_| !has_gap));
    }
    pieces.extend(late);
    pieces.extend(buffered(mail, id).filter(|_| !has_gap));
    pieces.extend(gap);
    // Without an early acknowledgement, the event would have been redelivered.
    let early = mail.troubles_of(id).filter(|fault| fault.is_early_ack).last();
    // A fault after the rejection did no further harm, unless it dead-lettered the event.
    let is_before = |seq: u64| turned_away.is_none_or(|turned_away| seq < turned_away);
    let is_harm =
        |fault: &&ObservedFault| !fault.is_early_ack && (fault.is_put_aside || is_before(fault.seq));
    let last = mail.troubles_of(id).filter(is_harm).last();
    pieces.extend(early.filter(|_| !has_gap).map(ObservedFault::evidence));
    let is_match = |delivery: &&Delivery| delivery.message == *id && is_before(delivery.seq);
    let last_delivery = || mail.deliveries.iter().rev().find(is_match);
    if let Some(delivery) = left.and_then(|left| mail.delivery_before(left)).or_else(last_delivery) {
        let sentence = format!("{} receives {id}.", delivery.actor);
        pieces.push(Evidence { seq: delivery.seq, sentence });
        let stuck = last.and_then(|fault| mail.passage.detour(fault.seq));
        pieces.extend(stuck.or_else(|| mail.passage.detour(delivery.seq)).filter(|_| !has_gap));
    } else if let Some(blocked) = mail.blocked(published) {
        pieces.extend(mail.passage.detour(blocked.seq));
        pieces.push(blocked);
    }
    pieces.extend(last.filter(|_| !has_gap).and_then(|last| mail.dropped_before(last)));
    pieces.extend(last.filter(|_| !has_gap).map(ObservedFault::evidence));
    let sentence = format!("At the end {id} is missing from the view of {}.", published.message.key);
    pieces.push(Evidence { seq: history.seq_of(VIEW, &published.message.key), sentence });
    pieces
}
