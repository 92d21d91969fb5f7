//! Checks that no order is charged twice, however often it is delivered.

use text::counted;

use super::charges::{Charge, Payment, asked_for, payments};
use super::history::History;
use super::mail::{MessageHistory, ObservedFault, RepeatEvidence};
use super::{Check, EVIDENCE_MAX, Finding};
use crate::journal::verdict::Evidence;
use crate::spec::names::INBOX;

/// The most charges that the evidence lists.
const CHARGES_SHOWN: usize = 2;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-double-charge",
    title: "No double charge",
    breach: "double charge",
    rule: "At the end, each payment message has at most one charge, and no payment is charged more than was requested.",
    judge,
};

fn judge(history: &History) -> Finding {
    let payments = payments(&history.mail);
    let twice: Vec<&Payment<'_>> = payments.iter().filter(|payment| payment.is_double()).collect();
    let found = match twice.first() {
        None => format!("{}, none charged more than once", counted(payments.len(), "payment")),
        Some(payment) => describe(payment),
    };
    Finding {
        expected: "at most one charge for each payment".into(),
        found,
        count: twice.len() as u64,
        evidence: twice.first().map(|payment| evidence(history, payment)).unwrap_or_default(),
    }
}

fn describe(payment: &Payment<'_>) -> String {
    let Payment { name, due, .. } = payment;
    let charged = payment.charged();
    match payment.charges() {
        1 => format!("{name} was charged {charged} cents instead of {due}"),
        charges => format!("{name} was charged {charges} times, {charged} cents instead of {due}"),
    }
}

fn evidence(history: &History, payment: &Payment<'_>) -> Vec<Evidence> {
    let mail = &history.mail;
    let (asked, charges) = payment.doubled(mail);
    // The most important pieces come first: evidence is limited, and it proves nothing without both charges.
    let mut pieces: Vec<Evidence> = asked.iter().take(CHARGES_SHOWN).map(|asked| asked_for(asked)).collect();
    pieces.extend(charges.iter().take(CHARGES_SHOWN).map(|charge| charge.piece.clone()));
    if let ([asked], [first, second, ..]) = (asked.as_slice(), charges.as_slice()) {
        pieces.extend(why_again(mail, &asked.message.id, first, second));
    }
    // A charge with a lost response shows only as that fault.
    if let ([asked], [only]) = (asked.as_slice(), charges.as_slice()) {
        let interruptions =
            mail.troubles_of(&asked.message.id).filter(|of| of.is_break && of.seq < only.piece.seq);
        pieces.extend(interruptions.take(CHARGES_SHOWN).map(ObservedFault::evidence));
    }
    pieces.truncate(EVIDENCE_MAX - 1);
    pieces.push(payment.at_the_end(history, format!("At the end {}.", describe(payment))));
    pieces
}

/// Returns why a message was charged again, the most decisive piece first.
fn why_again(mail: &MessageHistory, id: &str, first: &Charge, second: &Charge) -> Vec<Evidence> {
    let (first_seq, second_seq) = (first.piece.seq, second.piece.seq);
    let looks: Vec<Evidence> = mail.passage.looks(id, second_seq).collect();
    // If both consumers looked before either charged, that race is the cause.
    if looks.len() > 1 && looks.iter().all(|look| look.seq < first_seq) {
        return looks;
    }
    let mut again = mail.came_again(id, first_seq, second_seq);
    // An early acknowledgement cannot cause a redelivery.
    let early = |piece: &Evidence| mail.troubles_of(id).any(|of| of.is_early_ack && of.seq == piece.seq);
    if again.mishap.as_ref().is_some_and(early) {
        let between = first_seq..second_seq;
        let mut faults = mail.troubles_of(id).filter(|of| !of.is_early_ack && between.contains(&of.seq));
        again.mishap = faults.next().map(ObservedFault::evidence);
    }
    if again.mishap.is_none() && again.copy.is_none() {
        // Of two concurrent consumers, the one that received it first may have charged last.
        again.mishap = mail.came_again(id, second_seq, first_seq).mishap.filter(|piece| !early(piece));
    }
    let lapse = second.expired_key.clone().or_else(|| mail.passage.lapse(id, first_seq, Some(second_seq)));
    // A consumer that compares with a fresh read also misses the first charge.
    let lapse = lapse.or_else(|| mail.passage.reread(id, first_seq, second_seq));
    // A consumer that received it before the first charge was in a race.
    let is_race = again.delivery.as_ref().is_some_and(|delivery| delivery.seq < first_seq);
    // There is no room for the fault if the second copy and the expired id already explain the charge.
    again.mishap = again.mishap.filter(|_| again.copy.is_none() && !is_race || lapse.is_none());
    // Otherwise the redelivery is cited only if there is room.
    let has_room = lapse.is_none() && again.copy.is_none() && looks.is_empty();
    again.delivery = again.delivery.filter(|_| is_race || again.mishap.is_none() || has_room);
    // If the copy that was charged last was sent first, its delay is the cause.
    if let Some(late) = mail.was_outrun(id, first_seq, second_seq) {
        let copy = again.copy.filter(|_| lapse.is_none());
        again = RepeatEvidence { mishap: Some(late), copy, delivery: None };
    }
    // If ids are recorded, a redelivery is not enough: some fault kept the first charge from being recorded.
    let remembers =
        !looks.is_empty() || mail.stored.iter().any(|row| row.row.table == INBOX && row.row.key == id);
    let is_why =
        |of: &&ObservedFault| (of.is_break || of.is_of_asker) && (first_seq..second_seq).contains(&of.seq);
    let unrecorded = mail.troubles_of(id).find(is_why).filter(|_| remembers && lapse.is_none() && !is_race);
    let unrecorded = unrecorded
        .map(ObservedFault::evidence)
        .filter(|unrecorded| again.mishap.as_ref() != Some(unrecorded));
    again.mishap = again.mishap.filter(|_| unrecorded.is_none() || again.copy.is_none());
    let last_look = looks.into_iter().next_back().filter(|look| look.seq > first_seq);
    unrecorded.into_iter().chain(again.pieces()).chain(lapse).chain(last_look).collect()
}
