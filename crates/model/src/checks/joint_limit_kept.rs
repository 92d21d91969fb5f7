//! Checks that a person's account is overdrawn only as far as their other account covers it.
//!
//! The rule spans rows that a transfer reads but does not write. A strategy that protects only written rows
//! admits two transfers that are covered separately but not together: write skew. A lost update can also
//! break the rule: the balances may then be below zero for a while although the postings never were.

use hashbrown::{HashMap, HashSet};
use text::counted;

use super::accounts::{Account, by_person, evidence, evidence_of};
use super::history::{History, Write};
use super::{Check, Finding, total};
use crate::journal::event::RowRef;
use crate::journal::verdict::Evidence;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "joint-limit-kept",
    title: "Joint limit respected",
    breach: "joint limit exceeded",
    rule: "One person's accounts sum to at least 0 after every committed transfer (where the commit order is known), and by their recorded postings at the end.",
    judge,
};

/// A moment at which a person's accounts summed to less than zero, although their recorded postings do not.
struct Dip<'a> {
    /// The sum of the balances.
    sum: i64,
    /// The last write to each account that had been written, in order.
    writes: Vec<&'a Write>,
}

fn judge(history: &History) -> Finding {
    let people = by_person(history);
    let joint: Vec<&Vec<Account<'_>>> = people.values().filter(|accounts| accounts.len() > 1).collect();
    let by_record = |accounts: &[Account<'_>]| total(accounts.iter().map(|account| account.by_record));
    let below = joint.iter().filter_map(|accounts| {
        let dip = if by_record(accounts) < 0 { None } else { Some(dip(history, accounts)?) };
        Some((*accounts, dip))
    });
    let below: Vec<(&Vec<Account<'_>>, Option<Dip<'_>>)> = below.collect();
    let (found, evidence) = match below.first() {
        Some((accounts, Some(dip))) => (
            format!("{} held {} together during the run", keys(accounts), dip.sum),
            dip_evidence(history, accounts, dip),
        ),
        Some((accounts, None)) => {
            let sum = by_record(accounts);
            // After a lost update the balances differ from the postings.
            let by = if total(accounts.iter().map(|account| account.end)) == sum {
                ""
            } else {
                " by their postings"
            };
            (
                format!("{} hold {sum} together{by}", keys(accounts)),
                evidence(history, accounts, &format!("together {sum}{by}")),
            )
        }
        None => (format!("{} never below 0 together", counted(joint.len(), "pair")), Vec::new()),
    };
    Finding {
        expected: "at least 0 in one person's accounts together".into(),
        found,
        count: below.len() as u64,
        evidence,
    }
}

fn keys(accounts: &[Account<'_>]) -> String {
    let keys: Vec<&str> = accounts.iter().map(|account| account.row.key.as_str()).collect();
    keys.join(" and ")
}

/// The first time that these accounts were below zero together. The state between one transfer's two writes is
/// ignored.
fn dip<'a>(history: &'a History, accounts: &[Account<'_>]) -> Option<Dip<'a>> {
    if !history.ordered {
        return None;
    }
    let is_theirs = |write: &&Write| accounts.iter().any(|account| *account.row == write.row);
    let writes = || history.writes.iter().filter(is_theirs);
    let mut writes_left: HashMap<&str, usize> = HashMap::new();
    for write in writes() {
        *writes_left.entry(&write.operation).or_default() += 1;
    }
    let mut in_progress: HashSet<&str> = HashSet::new();
    let mut last: HashMap<&RowRef, &Write> = HashMap::new();
    for write in writes() {
        last.insert(&write.row, write);
        let left = writes_left.entry(&write.operation).or_default();
        *left = left.saturating_sub(1);
        if *left > 0 {
            in_progress.insert(&write.operation);
        } else {
            in_progress.remove(write.operation.as_str());
        }
        let held =
            |account: &Account<'_>| last.get(account.row).map_or(account.start, |write| write.now.amount);
        let sum = total(accounts.iter().map(held));
        if in_progress.is_empty() && sum < 0 {
            let mut writes: Vec<&Write> = last.into_values().collect();
            writes.sort_by_key(|write| write.seq);
            return Some(Dip { sum, writes });
        }
    }
    None
}

/// Returns the initial balances and the writes that took their sum below zero. If one of these lost an update, the lost
/// write and the stale read are included.
fn dip_evidence(history: &History, accounts: &[Account<'_>], dip: &Dip<'_>) -> Vec<Evidence> {
    let lost = dip.writes.iter().find_map(|blind| {
        let read = blind.read.as_ref().filter(|_| blind.had_seen() != blind.overwrote)?;
        let is_replaced = |write: &&Write| write.row == blind.row && write.operation == blind.overwrote;
        let replaced = history.writes.iter().find(is_replaced)?;
        (replaced.now.amount > read.counter.amount).then_some((blind, read, replaced))
    });
    let shown = lost.iter().map(|(.., replaced)| *replaced).chain(dip.writes.iter().copied());
    let mut pieces = evidence_of(history, accounts, shown, "");
    // The final balances say nothing about this moment.
    pieces.pop();
    if let Some((blind, read, _)) = lost {
        let sentence = format!("{} reads {}: {}.", blind.actor, blind.row.key, read.counter.amount);
        pieces.insert(1, Evidence { seq: read.seq, sentence });
    }
    if let Some(last) = pieces.last_mut() {
        last.sentence = format!("{}; together {}.", last.sentence.trim_end_matches('.'), dip.sum);
    }
    pieces
}
