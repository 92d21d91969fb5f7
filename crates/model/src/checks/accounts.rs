//! Collects each account's owner, balances and postings from a journal.

use std::collections::BTreeMap;

use super::add;
use super::history::{History, Write};
use crate::journal::event::RowRef;
use crate::journal::verdict::Evidence;

/// The most writes that the evidence lists.
const WRITES_SHOWN: usize = 3;

/// An account's balances in a run.
#[derive(Debug, Clone, Copy)]
pub(super) struct Account<'a> {
    /// The account's row.
    pub row: &'a RowRef,
    /// The entry that set it up.
    pub seq: u64,
    /// The initial balance.
    pub start: i64,
    /// The balance that the recorded postings add up to.
    pub by_record: i64,
    /// The final balance; the initial one if there is no final read.
    pub end: i64,
}

/// Returns all accounts grouped by owner, in key order.
pub(super) fn by_person(history: &History) -> BTreeMap<&RowRef, Vec<Account<'_>>> {
    let mut taken: BTreeMap<&str, i64> = BTreeMap::new();
    for (_, posting) in &history.sales {
        add(taken.entry(&posting.key).or_default(), posting.quantity);
    }
    let mut people: BTreeMap<&RowRef, Vec<Account<'_>>> = BTreeMap::new();
    for (row, (seq, counter)) in &history.setup {
        let start = counter.amount;
        let by_record = start.saturating_sub(taken.get(row.key.as_str()).copied().unwrap_or_default());
        let end = history.final_rows.get(row).map_or(start, |(_, counter)| counter.amount);
        let account = Account { row, seq: *seq, start, by_record, end };
        people.entry(history.product_of(row)).or_default().push(account);
    }
    people.values_mut().for_each(|accounts| accounts.sort_by_key(|account| account.row));
    people
}

/// Returns evidence for these accounts: the initial balances, the last writes and the final balances.
pub(super) fn evidence(history: &History, accounts: &[Account<'_>], conclusion: &str) -> Vec<Evidence> {
    let is_theirs = |write: &&Write| accounts.iter().any(|account| *account.row == write.row);
    let writes = history.writes.iter().filter(is_theirs);
    evidence_of(history, accounts, writes.rev().take(WRITES_SHOWN), conclusion)
}

/// Like `evidence`, with the given writes.
pub(super) fn evidence_of<'a>(
    history: &History,
    accounts: &[Account<'_>],
    writes: impl Iterator<Item = &'a Write>,
    conclusion: &str,
) -> Vec<Evidence> {
    let Some(first) = accounts.first() else { return Vec::new() };
    let held = |amount: fn(&Account<'_>) -> i64| {
        let balances: Vec<String> =
            accounts.iter().map(|account| format!("{} holds {}", account.row.key, amount(account))).collect();
        balances.join(", ")
    };
    let start = format!("At the start {}.", held(|account| account.start));
    let mut pieces = vec![Evidence { seq: first.seq, sentence: start }];
    pieces.extend(writes.map(describe_write));
    let sentence = format!("At the end {}; {conclusion}.", held(|account| account.end));
    pieces.push(Evidence { seq: history.final_seq(), sentence });
    pieces
}

/// Describes a write and the read that it was computed from.
fn describe_write(write: &Write) -> Evidence {
    let had_read = match &write.read {
        Some(read) => format!(", having read {}", read.counter.amount),
        None => String::new(),
    };
    let sentence = format!(
        "{} writes {}: {} for {}{had_read}.",
        write.actor, write.row.key, write.now.amount, write.operation
    );
    Evidence { seq: write.seq, sentence }
}
