//! Checks that no write replaces another write that its writer has not read.
//!
//! Every write stamps its operation id on the row, and the database returns the stamp that it replaced. If
//! the writer had read a different stamp, an update was lost.

use super::history::{History, Write};
use super::{Check, Finding, counted};
use crate::journal::event::Counter;
use crate::journal::verdict::Evidence;
use crate::spec::names::SETUP;

/// The check.
pub const CHECK: Check = Check {
    name: "no-lost-update",
    title: "No lost update",
    breach: "lost update",
    rule: "No write replaces one that its writer had not seen. Each write leaves its stamp in the row; the stamp that it replaces is the one that its writer had read, or its statement computed from the row itself.",
    judge,
};

fn judge(history: &History) -> Finding {
    let lost: Vec<&Write> =
        history.writes.iter().filter(|write| write.had_seen() != write.overwrote).collect();
    let found = match lost.len() {
        0 => {
            format!("{}, and none replaced a write unseen", counted(history.writes.len(), "committed write"))
        }
        1 => "1 write was replaced by somebody who had not seen it".into(),
        many => format!("{many} writes were replaced by somebody who had not seen them"),
    };
    Finding {
        expected: "no write replaces another one unseen".into(),
        found,
        count: lost.len() as u64,
        evidence: lost.first().map(|write| evidence(history, write)).unwrap_or_default(),
    }
}

fn evidence(history: &History, loser: &Write) -> Vec<Evidence> {
    let mut pieces = read_of(loser);
    if let Some(victim) =
        history.writes.iter().find(|write| write.operation == loser.overwrote && write.row == loser.row)
    {
        pieces.extend(read_of(victim));
        // A statement is shown the rows as they were when it began, however long it has to wait.
        let waited = loser.read.as_ref().filter(|read| read.waited > 0 && victim.seq < read.seq);
        if let Some(read) = waited {
            let sentence = format!("{} has to wait inside the statement that reads.", loser.actor);
            pieces.push(Evidence { seq: read.waited, sentence });
        }
        let sentence = format!(
            "{} wrote {}: {} left, stamped {}.",
            victim.actor, victim.row, victim.now.amount, victim.operation
        );
        pieces.push(Evidence { seq: victim.seq, sentence });
    }
    let sentence = format!(
        "{} wrote {}: {} left, and replaced the write stamped {}, which it had never read.",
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
    let sentence = format!("In the end {} says {} left, and {sold} sold.", loser.row, counter.amount);
    Some(Evidence { seq: *seq, sentence })
}
