//! Checks that a person's account is overdrawn only as far as their other account covers it.
//!
//! The rule spans rows that a transfer reads but does not write. A strategy that protects only written rows
//! admits two transfers that are covered separately but not together: write skew. A lost update can also
//! break the rule: the balances may then be below zero for a while although the postings never were.

use hashbrown::{HashMap, HashSet};

use super::accounts::{Account, by_person, evidence, evidence_of};
use super::history::{History, Write};
use super::{Check, Finding, counted, total};
use crate::journal::event::RowRef;
use crate::journal::verdict::Evidence;

/// The check.
pub const CHECK: Check = Check {
    name: "joint-limit-kept",
    title: "Joint limit respected",
    breach: "joint limit exceeded",
    rule: "One person's accounts sum to at least 0 after every committed transfer (where the commit order is known), and by their recorded postings at the end.",
    judge,
};

/// Accounts that were below zero together, though the postings on record are not.
struct Dip<'a> {
    /// What they held together.
    sum: i64,
    /// The last write of each account that had been written, the last one last.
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
            on_the_way(history, accounts, dip),
        ),
        Some((accounts, None)) => {
            let sum = by_record(accounts);
            // After a lost update the accounts hold something else than they should.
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
    let mut to_come: HashMap<&str, usize> = HashMap::new();
    for write in writes() {
        *to_come.entry(&write.operation).or_default() += 1;
    }
    let mut half_way: HashSet<&str> = HashSet::new();
    let mut last: HashMap<&RowRef, &Write> = HashMap::new();
    for write in writes() {
        last.insert(&write.row, write);
        let left = to_come.entry(&write.operation).or_default();
        *left = left.saturating_sub(1);
        if *left > 0 {
            half_way.insert(&write.operation);
        } else {
            half_way.remove(write.operation.as_str());
        }
        let held =
            |account: &Account<'_>| last.get(account.row).map_or(account.start, |write| write.now.amount);
        let sum = total(accounts.iter().map(held));
        if half_way.is_empty() && sum < 0 {
            let mut writes: Vec<&Write> = last.into_values().collect();
            writes.sort_by_key(|write| write.seq);
            return Some(Dip { sum, writes });
        }
    }
    None
}

/// What the accounts held at the start, and the writes that left them below zero together. If one of these replaced money
/// unseen, that write and the read that was too old belong to it.
fn on_the_way(history: &History, accounts: &[Account<'_>], dip: &Dip<'_>) -> Vec<Evidence> {
    let lost = dip.writes.iter().find_map(|blind| {
        let read = blind.read.as_ref().filter(|_| blind.had_seen() != blind.overwrote)?;
        let is_replaced = |write: &&Write| write.row == blind.row && write.operation == blind.overwrote;
        let replaced = history.writes.iter().find(is_replaced)?;
        (replaced.now.amount > read.counter.amount).then_some((blind, read, replaced))
    });
    let shown = lost.iter().map(|(.., replaced)| *replaced).chain(dip.writes.iter().copied());
    let mut pieces = evidence_of(history, accounts, shown, "");
    // What is there in the end says nothing of what was there on the way.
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
