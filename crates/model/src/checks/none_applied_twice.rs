//! Checks that no event changes the view twice.

use text::counted;

use super::history::History;
use super::mail::{Published, RecordWrite};
use super::{Check, Finding};
use crate::journal::verdict::{EVIDENCE_MAX, Evidence};
use crate::spec::names::VIEW;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "none-applied-twice",
    title: "No event applied twice",
    breach: "duplicate update",
    rule: "Each event changes the view at most once.",
    judge,
};

fn judge(history: &History) -> Finding {
    let mail = &history.mail;
    let is_twice = |published: &&Published| mail.applied(&published.message.id, VIEW).nth(1).is_some();
    let twice: Vec<&Published> = match mail.traces.shown_again {
        0 => Vec::new(),
        _ => mail.published.iter().filter(is_twice).collect(),
    };
    let writes: Vec<&RecordWrite> =
        twice.first().map(|first| mail.applied(&first.message.id, VIEW).collect()).unwrap_or_default();
    let found = match twice.first() {
        None => format!("{}, none applied more than once", counted(mail.published.len(), "event")),
        Some(first) => format!("{} was applied {} times", first.message.id, writes.len()),
    };
    Finding {
        expected: "every event applied at most once".into(),
        found,
        count: twice.len() as u64,
        evidence: twice.first().map(|first| evidence(history, first, &writes)).unwrap_or_default(),
    }
}

fn evidence(history: &History, published: &Published, writes: &[&RecordWrite]) -> Vec<Evidence> {
    let id = &published.message.id;
    let mut pieces = vec![Evidence { seq: published.seq, sentence: format!("{id} is published.") }];
    for stored in writes.iter().take(2) {
        let sentence = format!("{} applies {id}.", stored.actor);
        pieces.push(Evidence { seq: stored.seq, sentence });
    }
    if let [first, again, ..] = writes {
        pieces.extend(history.mail.came_again(id, first.seq, again.seq).pieces());
        pieces.extend(again.look_before(first).filter(|_| pieces.len() < EVIDENCE_MAX));
    }
    pieces.sort_by_key(|piece| piece.seq);
    pieces
}
