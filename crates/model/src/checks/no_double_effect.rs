//! Checks that an event takes effect only once, even if it is delivered twice.

use hashbrown::HashMap;
use text::counted;

use super::history::History;
use super::mail::{Published, RecordWrite};
use super::shipments::shipment_writes;
use super::{Check, Finding};
use crate::journal::event::Effect;
use crate::journal::verdict::Evidence;
use crate::spec::names::{EVENT, SHIPMENTS};

/// The check of this invariant.
pub const CHECK: Check = Check {
    name: "no-double-effect",
    title: "No duplicate effect",
    breach: "duplicate effect",
    rule: "At the end, each event has at most one shipment.",
    judge,
};

fn judge(history: &History) -> Finding {
    let mail = &history.mail;
    let mut shipments: HashMap<&str, usize> = HashMap::new();
    for event in shipped(history) {
        *shipments.entry(event).or_default() += 1;
    }
    let twice: Vec<(&Published, usize)> = mail
        .published
        .iter()
        .map(|published| {
            (published, shipments.get(published.message.id.as_str()).copied().unwrap_or_default())
        })
        .filter(|(_, shipments)| *shipments > 1)
        .collect();
    let sent: u64 = mail.published.iter().map(|published| 1 + published.again.len() as u64).sum();
    let found = match twice.first() {
        None => format!(
            "{}, published {} and delivered {}, none processed more than once",
            counted(mail.published.len(), "event"),
            counted(sent, "time"),
            counted(mail.deliveries.len(), "time")
        ),
        Some((published, shipments)) => format!("{} was shipped {shipments} times", published.message.id),
    };
    Finding {
        expected: "at most one shipment for each event".into(),
        found,
        count: twice.len() as u64,
        evidence: twice
            .first()
            .map(|(published, shipments)| evidence(history, published, *shipments))
            .unwrap_or_default(),
    }
}

/// Returns the event of each shipment, from the final read, or from the committed writes if the journal ends before it.
fn shipped(history: &History) -> Vec<&str> {
    let mail = &history.mail;
    if history.final_seq.is_some() {
        return mail.table(SHIPMENTS).map(|row| row.text(EVENT)).collect();
    }
    let shipment_writes = mail.stored.iter().filter(|stored| stored.row.table == SHIPMENTS);
    shipment_writes
        .filter(|stored| stored.effect == Effect::Inserted)
        .map(|stored| stored.text(EVENT))
        .collect()
}

fn evidence(history: &History, published: &Published, shipments: usize) -> Vec<Evidence> {
    let id = &published.message.id;
    let mut pieces = vec![Evidence { seq: published.seq, sentence: format!("{id} is published.") }];
    let ships = |stored: &RecordWrite| Evidence {
        seq: stored.seq,
        sentence: format!("{} ships for {id}.", stored.actor),
    };
    let shipment_writes: Vec<&RecordWrite> =
        shipment_writes(history).into_iter().filter(|act| act.text(EVENT) == *id).take(2).collect();
    pieces.extend(shipment_writes.iter().map(|act| ships(act)));
    if let [first, again] = shipment_writes.as_slice() {
        pieces.extend(history.mail.came_again(id, first.seq, again.seq).pieces());
    }
    pieces.sort_by_key(|piece| piece.seq);
    if history.final_seq.is_some() {
        let sentence = format!("At the end there are {shipments} shipments for {id}.");
        let row = history.mail.table(SHIPMENTS).find(|row| row.text(EVENT) == *id);
        let seq = row.map_or_else(|| history.final_seq(), |row| history.seq_of(SHIPMENTS, &row.row.key));
        pieces.push(Evidence { seq, sentence });
    }
    pieces
}
