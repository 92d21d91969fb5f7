//! Explains lost updates and oversold stock.

use super::Proof;
use crate::journal::event::{Basis, Entry, Event, Sale};
use crate::story::phrases::{listed, operation, read, who, wrote};

/// How a read asks for a lock. Its event says only whether it keeps one.
const FOR_UPDATE: &str = "for update";

/// Somebody wrote over a write that it had not seen.
pub(super) fn lost_update(proof: &Proof<'_>) -> Option<String> {
    // The evidence has the victim's write too, and in a live run the answers need not come in the order of the writes.
    let (loser, look) = proof.all(is_blind).into_iter().rev().find_map(|write| {
        let look = look_of(proof, write)?;
        let had_seen = read(look)?.1.last_op == wrote(write)?.overwrote;
        (!had_seen).then_some((write, look))
    })?;
    let write = wrote(loser)?;
    let (row, seq, actor) = (write.row, loser.seq, who(loser));
    let (_, found) = read(look)?;
    let victim = proof.last(|entry| {
        operation(entry) == write.overwrote && wrote(entry).is_some_and(|other| other.row == row)
    });
    let Some(victim) = victim else {
        return Some(format!(
            "{actor} read {} from {row} [{}], and its write of {} [{seq}] replaced the write of {}, which it had never seen.",
            found.amount, look.seq, write.amount, write.overwrote
        ));
    };
    let first = wrote(victim)?;
    let reader = proof
        .first(|entry| entry.actor == loser.actor && entry.step == look.step)
        .and_then(waited)
        .unwrap_or_else(|| actor.to_owned());
    let when = if look.seq < victim.seq { "before" } else { "and did not see that" };
    let others = match proof.losses() {
        Some(times) => format!(". In all, a write was lost {times} times"),
        None if proof.judgement.count > 1 => ", and it is not the only one in this run".to_owned(),
        None => String::new(),
    };
    let late = if victim.seq > seq {
        " The engine wrote them in this order; its answers came in the other."
    } else {
        ""
    };
    let had_locked = look.sql.iter().any(|sql| sql.text.contains(FOR_UPDATE));
    let unlocked = if had_locked && matches!(loser.event, Event::Wrote { committed: true, .. }) {
        " Its read had asked for a lock, but outside a transaction a lock is gone with its statement."
    } else {
        ""
    };
    Some(format!(
        "{reader} read {} from {row} [{}] {when} {} wrote {} there [{}]. Its own write of {} [{seq}] replaced that write, which it had never seen: that write is lost{others}.{unlocked}{late}",
        found.amount,
        look.seq,
        who(victim),
        first.amount,
        victim.seq,
        write.amount
    ))
}

/// What the writer of a row had read there before.
fn look_of<'a>(proof: &'a Proof<'_>, write: &Entry) -> Option<&'a Entry> {
    let row = wrote(write)?.row;
    proof.last(|entry| {
        entry.actor == write.actor && entry.seq < write.seq && read(entry).is_some_and(|(of, _)| of == row)
    })
}

/// That somebody had to wait inside the statement that reads, up to what it read: it is among the evidence only where
/// that is why it was shown an old value.
fn waited(wait: &Entry) -> Option<String> {
    let Event::Blocked { lock, .. } = &wait.event else { return None };
    Some(format!(
        "{} had to wait for {lock} inside the statement that reads [{}], and a statement sees what was there when it began. So it",
        who(wait),
        wait.seq
    ))
}

/// Whether somebody wrote what it had computed from an earlier read.
fn is_blind(entry: &Entry) -> bool {
    matches!(entry.event, Event::Wrote { basis: Basis::EarlierRead, .. })
}

/// More was sold than there was.
pub(super) fn oversell(proof: &Proof<'_>) -> Option<String> {
    let setup = proof.setup()?;
    let writes = proof.writes();
    let last = *writes.last()?;
    let write = wrote(last)?;
    let stock = stock(setup, last)?;
    let were = if stock == 1 { "was" } else { "were" };
    let start = format!("At the start there {were} {stock} of {} [{}].", write.row.key, setup.seq);
    let Some(end) = proof.end() else {
        return Some(format!(
            "{start} When the journal ends, all writes together have sold more than that; {} made one of them [{}].",
            who(last),
            last.seq
        ));
    };
    let is_same = |entry: &&&Entry| {
        wrote(entry).is_some_and(|other| other.row == write.row && other.amount == write.amount)
    };
    let same: Vec<&Entry> = writes.iter().filter(is_same).copied().collect();
    if write.amount < 0 && matches!(last.event, Event::Wrote { basis: Basis::Statement, .. }) {
        // The first that took what was not there.
        let is_below = |entry: &&&Entry| wrote(entry).is_some_and(|write| write.amount < 0);
        let first = writes.iter().find(is_below).copied().unwrap_or(last);
        return Some(format!(
            "{start} {} took its units with a write that did not ask whether there were enough, and left {} [{}]. All the sales are on record [{}].",
            who(first),
            wrote(first)?.amount,
            first.seq,
            end.seq
        ));
    }
    if same.len() > 1 {
        let had_read = same.iter().all(|entry| is_blind(entry));
        let how = if had_read { "from what they had read before" } else { "though each took units from it" };
        let others =
            if is_part(end, &write.row.key, &same) { ", and that is not all that was sold" } else { "" };
        let is_below = matches!(&end.event, Event::FinalRead { rows, .. }
            if rows.iter().any(|found| found.row == *write.row && found.counter.amount < 0));
        let looks = if is_below { "Others took the row below zero" } else { "The row looks healthy" };
        let same: Vec<String> = same.iter().map(|entry| format!("{} [{}]", who(entry), entry.seq)).collect();
        return Some(format!(
            "{start} {} each set {} to {}, {how}: they sold the same goods{others}. {looks}, and all the sales are on record [{}].",
            listed(&same),
            write.row,
            write.amount,
            end.seq
        ));
    }
    let sold: Vec<String> = writes.iter().map(|entry| format!("{} [{}]", who(entry), entry.seq)).collect();
    Some(format!(
        "{start} {} sold from it, and what all together sold [{}] is more than there was: somewhere a write replaced another one unseen, and the goods of that one were sold again.",
        listed(&sold),
        end.seq
    ))
}

/// Whether more of a row was sold than by these writes.
fn is_part(end: &Entry, key: &str, writes: &[&Entry]) -> bool {
    let Event::FinalRead { sales, .. } = &end.event else { return false };
    let is_told = |sale: &Sale| writes.iter().any(|entry| operation(entry) == sale.operation);
    sales.iter().any(|sale| sale.key == key && !is_told(sale))
}

/// What the row of a write held at the start.
fn stock(setup: &Entry, write: &Entry) -> Option<i64> {
    let (Event::Setup { rows }, write) = (&setup.event, wrote(write)?) else { return None };
    rows.iter().find(|row| row.row == *write.row).map(|row| row.counter.amount)
}
