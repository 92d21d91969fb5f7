//! Checks that a consumer acted on every published event; delivery alone is not enough.
//!
//! The check applies only once all actors are idle, because until then an event may just be late.

use hashbrown::HashSet;
use text::counted;

use super::history::History;
use super::mail::{Delivery, MessageHistory, ObservedFault, Published};
use super::{Check, Finding};
use crate::journal::event::Effect;
use crate::journal::verdict::Evidence;
use crate::spec::names::{DEAD_LETTERS, EVENT, PROGRESS, SHIPMENTS};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "every-event-acted-upon",
    title: "Every event processed",
    breach: "skipped event",
    rule: "At the end, each published event has a shipment or is in the dead-letter queue.",
    judge,
};

fn judge(history: &History) -> Finding {
    let mail = &history.mail;
    let acted: HashSet<&str> = mail.table(SHIPMENTS).map(|row| row.text(EVENT)).collect();
    let dead: HashSet<&str> = mail.table(DEAD_LETTERS).map(|letter| letter.row.key.as_str()).collect();
    let is_missing = |published: &&Published| {
        let id = published.message.id.as_str();
        history.final_seq.is_some() && !acted.contains(id) && !dead.contains(id)
    };
    let missing: Vec<&Published> = mail.published.iter().filter(is_missing).collect();
    let dead_count = dead.difference(&acted).count();
    let found = match missing.first() {
        None if dead_count == 0 => format!("{}, none skipped", counted(mail.published.len(), "event")),
        None => format!(
            "{}, none skipped except {}",
            counted(mail.published.len(), "event"),
            counted(dead_count, "dead letter")
        ),
        Some(published) => format!("{} was never processed", published.message.id),
    };
    Finding {
        expected: "every event processed".into(),
        found,
        count: missing.len() as u64,
        evidence: missing.first().map(|published| evidence(history, published)).unwrap_or_default(),
    }
}

fn evidence(history: &History, published: &Published) -> Vec<Evidence> {
    let mail = &history.mail;
    let id = &published.message.id;
    let mut pieces = vec![Evidence { seq: published.seq, sentence: format!("{id} is published.") }];
    let skipped = mail.stored.iter().find(|stored| {
        stored.operation == *id && stored.row.table == PROGRESS && stored.effect == Effect::Unchanged
    });
    let led_to_it = |delivery: &Delivery| {
        skipped.is_none_or(|stored| delivery.seq < stored.seq && delivery.actor == stored.actor)
    };
    let last_delivery =
        mail.deliveries.iter().rfind(|delivery| delivery.message == *id && led_to_it(delivery));
    // A message that was never delivered is blocked behind one that cannot be processed.
    let is_why =
        |fault: &&ObservedFault| fault.is_put_aside && (last_delivery.is_none() || fault.operation == *id);
    let aside = mail.troubles.iter().rfind(is_why);
    let stuck = aside.and_then(|fault| mail.passage.detour(fault.seq));
    let late = stuck.or_else(|| mail.passage.detour(last_delivery?.seq));
    pieces.extend(late.or_else(|| interruption(mail, last_delivery?)));
    pieces.extend(last_delivery.map(|delivery| {
        let sentence = format!("{} receives {id}.", delivery.actor);
        Evidence { seq: delivery.seq, sentence }
    }));
    pieces.extend(aside.map(ObservedFault::evidence));
    if let Some(stored) = skipped {
        let sentence = format!("{} skips {id} as stale.", stored.actor);
        pieces.push(Evidence { seq: stored.seq, sentence });
    }
    let sentence = format!("At the end there is no shipment for {id}.");
    pieces.push(Evidence { seq: history.final_seq(), sentence });
    pieces
}

/// Finds the crash or lost connection that ended an earlier delivery of the same message.
fn interruption(mail: &MessageHistory, last_delivery: &Delivery) -> Option<Evidence> {
    let is_earlier =
        |other: &&Delivery| other.message == last_delivery.message && other.seq < last_delivery.seq;
    let earlier = mail.deliveries.iter().rfind(is_earlier)?;
    let ends_it = |fault: &&ObservedFault| {
        fault.is_break
            && fault.actor == earlier.actor
            && (earlier.seq..last_delivery.seq).contains(&fault.seq)
    };
    mail.troubles_of(&last_delivery.message).find(ends_it).map(ObservedFault::evidence)
}
