//! Checks that a person's only account is never overdrawn.
//!
//! The check looks at each committed write and at the recorded postings: after a lost update the balance
//! looks correct although more was withdrawn than it held.

use hashbrown::HashSet;
use text::counted;

use super::accounts::{Account, by_person, evidence};
use super::history::History;
use super::{Check, Finding};
use crate::journal::event::RowRef;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-account-below-zero",
    title: "No overdraft",
    breach: "overdraft",
    rule: "A person's only account is at least 0 after every committed write, and by its recorded postings at the end.",
    judge,
};

fn judge(history: &History) -> Finding {
    let people = by_person(history);
    let only: Vec<Account<'_>> =
        people.values().filter(|accounts| accounts.len() == 1).flatten().copied().collect();
    let overdrawn: HashSet<&RowRef> =
        history.writes.iter().filter(|write| write.now.amount < 0).map(|write| &write.row).collect();
    let was_below = |account: &&Account<'_>| account.by_record < 0 || overdrawn.contains(account.row);
    let below: Vec<Account<'_>> = only.iter().filter(was_below).copied().collect();
    let conclusion = |account: &Account<'_>| format!("and its postings add up to {}", account.by_record);
    Finding {
        expected: "at least 0 in each person's only account".into(),
        found: match below.first() {
            Some(account) => format!("{} holds {}, {}", account.row.key, account.end, conclusion(account)),
            None => format!("{} never below 0", counted(only.len(), "account")),
        },
        count: below.len() as u64,
        evidence: below
            .first()
            .map(|account| evidence(history, &[*account], &conclusion(account)))
            .unwrap_or_default(),
    }
}
