//! Checks that no write replaces another write that its writer has not read.
//!
//! Every write stamps its operation id on the row, and the database returns the stamp that it replaced. If
//! the writer had read a different stamp, an update was lost.

use text::counted;

use super::history::{History, Write};
use super::{Check, Finding};
use crate::journal::event::Counter;
use crate::journal::verdict::Evidence;
use crate::spec::names::{SETUP, STOCK};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-lost-update",
    title: "No lost update",
    breach: "lost update",
    rule: "No write overwrites a write that it has not read. Each write stamps the row, and the stamp that it replaces must be the one that it read, unless the statement computes from the current row.",
    judge,
};

fn judge(history: &History) -> Finding {
    let lost: Vec<&Write> =
        history.writes.iter().filter(|write| write.had_seen() != write.overwrote).collect();
    let found = match lost.len() {
        0 => {
            format!("{}, none lost", counted(history.writes.len(), "committed write"))
        }
        1 => damage(history, lost[0]).unwrap_or_else(|| "1 write was overwritten".into()),
        many => {
            let damage = damage(history, lost[0]).map(|damage| format!("; {damage}")).unwrap_or_default();
            format!("{many} writes were overwritten{damage}")
        }
    };
    Finding {
        expected: "no write overwrites one that it has not read".into(),
        found,
        count: lost.len() as u64,
        evidence: lost.first().map(|write| evidence(history, write)).unwrap_or_default(),
    }
}

/// The sales of the write's product beside the change of its stock, if the two disagree.
fn damage(history: &History, write: &Write) -> Option<String> {
    let row = Some(&write.row).filter(|row| row.table == STOCK)?;
    let (start, end) = (history.setup.get(row)?.1.amount, history.final_rows.get(row)?.1.amount);
    let sold = super::total(
        history.sales.iter().filter(|(_, sale)| sale.key == row.key).map(|(_, sale)| sale.quantity),
    );
    (start.saturating_sub(end) != sold)
        .then(|| format!("{sold} sold, but the stock went from {start} to {end}"))
}

fn evidence(history: &History, loser: &Write) -> Vec<Evidence> {
    let mut pieces = read_of(loser);
    if let Some(victim) =
        history.writes.iter().find(|write| write.operation == loser.overwrote && write.row == loser.row)
    {
        pieces.extend(read_of(victim));
        // A statement sees the rows as they were when it began, however long it waits.
        let waited = loser.read.as_ref().filter(|read| read.waited > 0 && victim.seq < read.seq);
        if let Some(read) = waited {
            let sentence = format!("{} waits for a lock inside its read statement.", loser.actor);
            pieces.push(Evidence { seq: read.waited, sentence });
        }
        let sentence = format!(
            "{} wrote {}: {} left, stamped {}.",
            victim.actor, victim.row, victim.now.amount, victim.operation
        );
        pieces.push(Evidence { seq: victim.seq, sentence });
    }
    let sentence = format!(
        "{} wrote {}: {} left, overwriting the write stamped {}, which it had not read.",
        loser.actor, loser.row, loser.now.amount, loser.overwrote
    );
    pieces.push(Evidence { seq: loser.seq, sentence });
    pieces.extend(final_read(history, loser));
    pieces
}

fn read_of(write: &Write) -> Vec<Evidence> {
    let Some(read) = &write.read else {
        return Vec::new();
    };
    let Counter { amount, last_op, .. } = &read.counter;
    let since =
        if last_op == SETUP { "as at the start".to_owned() } else { format!("last written by {last_op}") };
    let sentence = format!("{} read {}: {amount} left, {since}.", write.actor, write.row);
    vec![Evidence { seq: read.seq, sentence }]
}

fn final_read(history: &History, loser: &Write) -> Option<Evidence> {
    let (seq, counter) = history.final_rows.get(&loser.row)?;
    let sold: i64 =
        super::total(history.sales.iter().filter(|(_, s)| s.key == loser.row.key).map(|(_, s)| s.quantity));
    let sentence = format!("At the end {} has {} left, with {sold} sold.", loser.row, counter.amount);
    Some(Evidence { seq: *seq, sentence })
}
