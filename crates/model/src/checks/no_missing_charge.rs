//! Checks that every payment that was due has been charged by the end of the run.

use super::charges::{Payment, payments};
use super::history::History;
use super::{Check, Finding};
use crate::journal::verdict::{EVIDENCE_MAX, Evidence};

/// The most messages, charges and faults that the evidence lists, of each.
const SHOWN: usize = 2;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-missing-charge",
    title: "No missing charge",
    breach: "missing charge",
    rule: "At the end, each payment is charged at least the requested amount.",
    judge,
};

fn judge(history: &History) -> Finding {
    let payments = payments(&history.mail);
    let missing: Vec<&Payment<'_>> =
        payments.iter().filter(|payment| history.final_seq.is_some() && payment.is_missing()).collect();
    let found = match missing.first() {
        None => format!("{0} of {0} payments are in the ledger", payments.len()),
        Some(payment) => describe(payment),
    };
    Finding {
        expected: "a charge for each payment".into(),
        found,
        count: missing.len() as u64,
        evidence: missing.first().map(|payment| evidence(history, payment)).unwrap_or_default(),
    }
}

fn describe(payment: &Payment<'_>) -> String {
    let Payment { name, due, .. } = payment;
    match payment.charges() {
        0 => format!("{name} was never charged"),
        _ => format!("{name} was charged {} cents instead of {due}", payment.charged()),
    }
}

fn evidence(history: &History, payment: &Payment<'_>) -> Vec<Evidence> {
    let mail = &history.mail;
    let mut pieces = payment.never_attempted(mail).unwrap_or_else(|| {
        let mut pieces: Vec<Evidence> = payment.asked_for().take(SHOWN).collect();
        if let Some(calls) = payment.key_taken(mail) {
            return [pieces, calls].concat();
        }
        pieces.extend(payment.charging(mail).into_iter().rev().take(SHOWN));
        let left = EVIDENCE_MAX - 1 - pieces.len();
        pieces.extend(payment.obstacles(mail).into_iter().take(left.min(SHOWN)));
        pieces
    });
    pieces.truncate(EVIDENCE_MAX - 1);
    pieces
        .push(Evidence { seq: history.final_seq(), sentence: format!("At the end {}.", describe(payment)) });
    pieces
}
