//! Checks that the event of every outbox row has reached the broker by the end, however the row is marked.

use super::history::History;
use super::{Check, Finding};
use crate::journal::event::Record;
use crate::journal::verdict::Evidence;
use crate::spec::names::{OUTBOX, PARKED};

/// The check of this invariant.
pub const CHECK: Check = Check {
    name: "outbox-drained",
    title: "Outbox drained",
    breach: "unsent rows",
    rule: "At the end, the event of every outbox row has reached the broker.",
    judge,
};

/// The finding if the outbox had no rows, as under a strategy without an outbox.
pub const NO_ROW: &str = "the outbox was never used";

fn judge(history: &History) -> Finding {
    let rows: Vec<&Record> = history.mail.table(OUTBOX).collect();
    let waiting: Vec<&Record> = rows
        .iter()
        .copied()
        .filter(|row| history.final_seq.is_some() && history.mail.publication(&row.row.key).is_none())
        .collect();
    let found = match (rows.len(), waiting.len()) {
        (0, _) => NO_ROW.to_owned(),
        (all, 0) => format!("{all} of {all} rows are sent"),
        (all, open) => {
            let parked = rows.iter().filter(|row| row.text("state") == PARKED).count();
            let parked = if parked > 0 { format!(", {parked} of them parked") } else { String::new() };
            format!("{open} of {all} outbox rows were never published{parked}")
        }
    };
    Finding {
        expected: "no unsent row".into(),
        found,
        count: waiting.len() as u64,
        evidence: waiting.first().map(|row| evidence(history, row)).unwrap_or_default(),
    }
}

fn evidence(history: &History, row: &Record) -> Vec<Evidence> {
    let mail = &history.mail;
    let mut pieces = Vec::new();
    let put = mail.put_in_outbox(&row.row.key);
    if let Some(stored) = put {
        let sentence = format!("{} puts {} into the outbox.", stored.actor, row.row.key);
        pieces.push(Evidence { seq: stored.seq, sentence });
    }
    pieces.extend(mail.had_its_number(&row.row.key));
    if pieces.len() == 1 {
        pieces.extend(mail.left_in_outbox(&row.row.key));
    }
    // Cite the last other publication, if any: it shows how far the relay got.
    let sent = mail.published.iter().rev().find(|published| published.message.id != row.row.key);
    pieces.extend(sent.map(|published| {
        let sentence = format!("{} publishes {}.", published.actor, published.message.id);
        Evidence { seq: published.seq, sentence }
    }));
    // No fault and no publication: any relay could have found the row after its commit.
    if let Some(put) = put.filter(|put| pieces.iter().all(|piece| piece.seq == put.seq)) {
        pieces.push(Evidence { seq: put.committed, sentence: format!("{} commits it.", put.actor) });
    }
    let sentence = format!("At the end {} is in the outbox, and was never published.", row.row.key);
    pieces.push(Evidence { seq: history.seq_of(OUTBOX, &row.row.key), sentence });
    pieces
}
