//! Explains lost money, created money and overdrawn accounts.

use super::Proof;
use crate::journal::event::{CounterRow, Entry, Event, RowRef};
use crate::story::phrases::{listed, operation, read, who, wrote};

/// Balances and postings do not agree, or a transfer has one side alone.
pub(super) fn not_conserved(proof: &Proof<'_>) -> Option<String> {
    if let Some(began) = proof.first(|entry| matches!(entry.event, Event::OperationBegan { .. })) {
        return half_way(proof, began);
    }
    let writes = proof.writes();
    let (last, end) = (*writes.last()?, proof.end()?);
    let Some((before, look, after)) = writes.iter().find_map(|later| unseen(proof, later)) else {
        // The evidence need not have the write that came last of all.
        let write = wrote(last)?;
        return Some(format!(
            "{} left {} in {} [{}]. In the end the account does not hold what the postings on record say [{}]: on the way a change was written over by somebody who had not seen it.",
            who(last),
            write.amount,
            write.row.key,
            last.seq,
            end.seq
        ));
    };
    Some(format!(
        "{} The first change is gone from the account, and its posting is still on record [{}].",
        written_over(before, look, after)?,
        end.seq
    ))
}

/// That somebody wrote over a change that it had never seen.
fn written_over(before: &Entry, look: &Entry, after: &Entry) -> Option<String> {
    let (first, (_, found), write) = (wrote(before)?, read(look)?, wrote(after)?);
    Some(format!(
        "{} wrote {} to {} [{}]. {} had read {} there [{}], and wrote {} over that change, which it had never seen [{}].",
        who(before),
        first.amount,
        write.row,
        before.seq,
        who(after),
        found.amount,
        look.seq,
        write.amount,
        after.seq,
    ))
}

/// The write that this one replaced unseen, and what its writer had read: something older. When it read is no matter, since
/// what is not committed cannot be read.
fn unseen<'a>(proof: &'a Proof<'_>, later: &'a Entry) -> Option<(&'a Entry, &'a Entry, &'a Entry)> {
    let write = wrote(later)?;
    let is_replaced = |entry: &Entry| {
        operation(entry) == write.overwrote && wrote(entry).is_some_and(|first| first.row == write.row)
    };
    let is_older = |entry: &Entry| {
        operation(entry) == operation(later)
            && read(entry).is_some_and(|(row, found)| row == write.row && found.last_op != write.overwrote)
    };
    Some((proof.first(is_replaced)?, proof.last(is_older)?, later))
}

/// A transfer that was cut in two.
fn half_way(proof: &Proof<'_>, began: &Entry) -> Option<String> {
    let Event::OperationBegan { row, quantity, to: Some(to) } = &began.event else { return None };
    let mut deeds: Vec<String> = proof
        .writes()
        .iter()
        .filter_map(|entry| Some((entry, wrote(entry)?)))
        .map(|(entry, write)| {
            format!("{} wrote {} to {} [{}]", who(entry), write.amount, write.row.key, entry.seq)
        })
        .collect();
    deeds.extend(proof.mishaps());
    Some(format!(
        "{} was asked to move {quantity} from {} to {} [{}]. Then {}: the two writes were not one, and only one side of the transfer was written{}.",
        who(began),
        row.key,
        to.key,
        began.seq,
        listed(&deeds),
        proof.at_the_end()
    ))
}

/// More was taken from an account than it held.
pub(super) fn below_zero(proof: &Proof<'_>) -> Option<String> {
    let (setup, end) = (proof.setup()?, proof.end()?);
    let writes = proof.writes();
    let last = *writes.last()?;
    let write = wrote(last)?;
    let start = held(setup, write.row)?;
    let start = format!("At the start {} held {start} [{}].", write.row.key, setup.seq);
    if let Some(below) = writes.iter().find(|entry| wrote(entry).is_some_and(|write| write.amount < 0)) {
        let amount = wrote(below)?.amount;
        return Some(format!(
            "{start} {} took it to {amount} [{}]: by then it was no longer true that the account covers the transfer [{}].",
            who(below),
            below.seq,
            end.seq
        ));
    }
    let told: Vec<String> = writes
        .iter()
        .filter_map(|entry| Some(format!("{} left {} [{}]", who(entry), wrote(entry)?.amount, entry.seq)))
        .collect();
    Some(format!(
        "{start} {}: each looked by itself, and found enough. The postings on record take out more than there was [{}].",
        listed(&told),
        end.seq
    ))
}

/// Two accounts of one person are below zero together, or were so on the way: then the end is not among the evidence.
pub(super) fn joint_limit(proof: &Proof<'_>) -> Option<String> {
    let (setup, end) = (proof.setup()?, proof.end());
    let writes = proof.writes();
    if let Some(lost) = writes.iter().find_map(|later| unseen(proof, later)) {
        return below_by_a_loss(setup, &writes, lost);
    }
    let last = *writes.last()?;
    let write = wrote(last)?;
    let other = writes.iter().rev().find(|entry| {
        let is_low = |other: i64| end.is_none() || other < 0 && write.amount < 0;
        entry.actor != last.actor
            && wrote(entry).is_some_and(|other| other.row != write.row && is_low(other.amount))
    });
    let Some(other) = other else {
        let start = held(setup, write.row)?;
        // The last write need have no part in it.
        let why = if write.amount < 0 {
            "what each transfer counted on was no longer there"
        } else {
            "on the way a transfer counted on what was no longer there, or a write replaced another one unseen"
        };
        return Some(format!(
            "At the start {} held {start} [{}]. {} was the last to write it, and left {} [{}]. By the postings on record the accounts of this person are below zero together [{}]: {why}.",
            write.row.key,
            setup.seq,
            who(last),
            write.amount,
            last.seq,
            end?.seq
        ));
    };
    let first = wrote(other)?;
    let start = [first.row, write.row].map(|row| Some(format!("{} held {}", row.key, held(setup, row)?)));
    let start: Vec<String> = start.into_iter().flatten().collect();
    // Whoever leaves enough in an account counts on no other one.
    let counting =
        |amount: i64, on: &str| if amount < 0 { format!(", counting on {on}") } else { String::new() };
    let together =
        end.map_or_else(|| "were below zero".to_owned(), |end| format!("are below zero [{}]", end.seq));
    Some(format!(
        "At the start {} [{}]. {} left {} in {} [{}]{}; {} left {} in {} [{}]{}. Each was covered alone, but together the accounts {together}.",
        listed(&start),
        setup.seq,
        who(other),
        first.amount,
        first.row.key,
        other.seq,
        counting(first.amount, "the other account"),
        who(last),
        write.amount,
        write.row.key,
        last.seq,
        counting(write.amount, "the first"),
    ))
}

/// Money that somebody wrote over was missing in one account, and the other one did not cover that.
fn below_by_a_loss(setup: &Entry, writes: &[&Entry], lost: (&Entry, &Entry, &Entry)) -> Option<String> {
    let (before, look, after) = lost;
    let row = wrote(after)?.row;
    let written = writes.iter().rev().find_map(|entry| {
        let other = wrote(entry).filter(|other| other.row != row)?;
        Some((other.row, other.amount, entry.seq))
    });
    let (other, amount, seq) = written.or_else(|| {
        let Event::Setup { rows } = &setup.event else { return None };
        let person = rows.iter().find(|found| found.row == *row)?.unit_of.as_ref();
        let other = rows.iter().find(|found| found.row != *row && found.unit_of.as_ref() == person)?;
        Some((&other.row, other.counter.amount, setup.seq))
    })?;
    Some(format!(
        "{} With {amount} in {} [{seq}], the accounts of this person were below zero together.",
        written_over(before, look, after)?,
        other.key
    ))
}

fn held(setup: &Entry, row: &RowRef) -> Option<i64> {
    let Event::Setup { rows } = &setup.event else { return None };
    rows.iter().find(|found: &&CounterRow| found.row == *row).map(|found| found.counter.amount)
}
