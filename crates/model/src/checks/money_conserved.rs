//! Checks that transfers neither create nor destroy money.
//!
//! The check uses the recorded postings and not only the total: two lost updates of opposite sign leave the
//! total correct while two balances are wrong.

use std::collections::BTreeMap;

use text::counted;

use super::accounts::{Account, by_person, evidence, evidence_of};
use super::history::History;
use super::mail::ObservedFault;
use super::{Check, Finding};
use crate::journal::verdict::Evidence;

/// The check of this invariant.
pub const CHECK: Check = Check {
    name: "money-conserved",
    title: "Money conserved",
    breach: "money not conserved",
    rule: "Each balance equals its initial amount plus its recorded postings, and the postings of each transfer sum to zero.",
    judge,
};

fn judge(history: &History) -> Finding {
    let people = by_person(history);
    let accounts: Vec<Account<'_>> = people.into_values().flatten().collect();
    // Before quiescence a transfer may stand between its two writes.
    let is_over = history.final_seq.is_some();
    let mismatched: Vec<Account<'_>> =
        accounts.iter().filter(|account| is_over && account.end != account.by_record).copied().collect();
    let half = if is_over { unbalanced(history) } else { Vec::new() };
    let total = |amount: fn(&Account<'_>) -> i64| super::total(accounts.iter().map(amount));
    let (start, end) = (total(|account| account.start), total(|account| account.end));
    let found = match (mismatched.first(), half.first()) {
        (Some(account), _) => {
            format!(
                "{} holds {}, but its postings add up to {}",
                account.row.key, account.end, account.by_record
            )
        }
        (None, Some((operation, _))) => {
            format!("only one side of {operation} was written, so the total is {end} instead of {start}")
        }
        (None, None) => format!("{end} in total, matching the postings"),
    };
    Finding {
        expected: format!("{start} in total, with each balance matching its postings"),
        found,
        count: (mismatched.len() + half.len()) as u64,
        evidence: match (mismatched.first(), half.first()) {
            (Some(account), _) => mismatch_evidence(history, account),
            (None, Some((operation, _))) => one_sided_evidence(history, operation, &accounts),
            (None, None) => Vec::new(),
        },
    }
}

/// Returns the first lost update: the stale read, the replaced write and the overwrite. Without one, returns the last
/// writes.
fn mismatch_evidence(history: &History, account: &Account<'_>) -> Vec<Evidence> {
    let conclusion = format!("by the postings it should be {}", account.by_record);
    let writes = || history.writes.iter().filter(|write| write.row == *account.row);
    let pair = writes().filter(|write| write.had_seen() != write.overwrote).find_map(|blind| {
        let replaced = writes().find(|write| write.operation == blind.overwrote)?;
        Some([replaced, blind])
    });
    let Some([replaced, blind]) = pair else { return evidence(history, &[*account], &conclusion) };
    let look = blind.read.iter().map(|read| {
        let sentence = format!("{} reads {}: {}.", blind.actor, blind.row.key, read.counter.amount);
        Evidence { seq: read.seq, sentence }
    });
    look.chain(evidence_of(history, &[*account], [replaced, blind].into_iter(), &conclusion)).collect()
}

/// Returns the transfers whose postings do not sum to zero, each with its sum.
fn unbalanced(history: &History) -> Vec<(&str, i64)> {
    let mut sums: BTreeMap<&str, i64> = BTreeMap::new();
    for (_, posting) in &history.sales {
        super::add(sums.entry(&posting.operation).or_default(), posting.quantity);
    }
    sums.into_iter().filter(|(_, sum)| *sum != 0).collect()
}

fn one_sided_evidence(history: &History, operation: &str, accounts: &[Account<'_>]) -> Vec<Evidence> {
    let mut pieces = Vec::new();
    if let Some(asked) = history.operation(operation) {
        let sentence =
            format!("{} begins a transfer of {} from {}.", asked.actor, asked.quantity, asked.row.key);
        pieces.push(Evidence { seq: asked.began_seq, sentence });
    }
    for write in history.writes.iter().filter(|write| write.operation == operation) {
        let sentence = format!("{} writes {}: {}.", write.actor, write.row.key, write.now.amount);
        pieces.push(Evidence { seq: write.seq, sentence });
    }
    let faults = history.mail.troubles_of(operation);
    pieces.extend(faults.map(ObservedFault::evidence));
    let total = super::total(accounts.iter().map(|account| account.end));
    let sentence = format!("At the end {} hold {total} in total.", counted(accounts.len(), "account"));
    pieces.push(Evidence { seq: history.final_seq(), sentence });
    pieces
}
