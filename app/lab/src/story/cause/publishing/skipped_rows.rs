//! Explains outbox rows that a relay skipped because it polls only for higher numbers.

use super::{Proof, is_in};
use crate::checks::mail::{Slot, is_relay};
use crate::journal::event::{Entry, Event};
use crate::spec::names::{OUTBOX, PLACE};
use crate::story::phrases::{number, stored, who};

/// That a relay had gone on to a higher number when a row was committed. Where a slot matters, something else is the reason.
pub(super) fn before_commit(proof: &Proof<'_>) -> Option<String> {
    let commit = proof.last(|entry| matches!(entry.event, Event::Committed))?;
    let is_it = |entry: &Entry| {
        entry.seq < commit.seq && is_relay(entry) && matches!(entry.event, Event::Published { .. })
    };
    let sent = proof.first(is_it).filter(|_| !proof.entries.iter().any(|entry| Slot::of(entry).is_some()))?;
    let Event::Published { message, .. } = &sent.event else { return None };
    Some(format!(
        " {} published {} and went on [{}], and only then did {} commit that [{}]: whoever asks only for higher numbers than the last one has passed it.",
        who(sent),
        message.id,
        sent.seq,
        who(commit),
        commit.seq
    ))
}

/// That a row of the outbox got a number that an earlier one had had.
pub(super) fn by_number(proof: &Proof<'_>) -> Option<String> {
    let (had, again) = same_number(proof)?;
    Some(format!(
        " In the outbox {} got number {} [{}], which {} had had [{}]. Whoever asks only for higher numbers than the last one has passed it.",
        stored(again)?.row.key,
        number(stored(again)?.now, PLACE)?,
        again.seq,
        stored(had)?.row.key,
        had.seq
    ))
}

/// Two rows of the outbox that got the same number, one after the other.
pub(super) fn same_number<'a>(proof: &'a Proof<'_>) -> Option<(&'a Entry, &'a Entry)> {
    let rows = proof.all(|entry| is_in(entry, OUTBOX));
    let (last, before) = rows.split_last()?;
    let place = |entry: &Entry| number(stored(entry)?.now, PLACE);
    let is_other = |entry: &Entry| stored(entry).map(|put| put.row) != stored(last).map(|put| put.row);
    let had = before.iter().find(|entry| place(entry) == place(last) && is_other(entry))?;
    Some((had, last))
}
