//! Explains a wrong view by the sequence in which its events arrived.

use super::{Proof, delivery, goes_by_stamps, is_view, way};
use crate::journal::event::{Effect, Entry, Event};
use crate::story::phrases::{gap, number, operation, stored, who};

/// Whose event stood in the view already when somebody left it as it was. That is evidence only where nothing else is the reason.
pub(super) fn ahead(proof: &Proof<'_>, left: &Entry) -> Option<String> {
    let is_it = |entry: &Entry| {
        is_view(entry)
            && entry.seq < left.seq
            && operation(entry) != operation(left)
            && stored(entry).is_some_and(|record| record.effect != Effect::Unchanged)
    };
    // What a buffer gave up is told before that.
    let first = proof.last(is_it).filter(|first| gap(first, &proof.entries).is_none())?;
    let clock = if goes_by_stamps(proof) { ", whose time stamp is no earlier" } else { "" };
    Some(format!(
        ", because {} had brought {} there by then [{}]{clock}",
        who(first),
        operation(first),
        first.seq
    ))
}

/// That the latest event came into the view before an older one, which was left aside for that.
pub(super) fn overtaken(proof: &Proof<'_>, latest: &Entry) -> Option<String> {
    let (late, version) = proof.entries.iter().find_map(|entry| match &entry.event {
        Event::Looked { found: Some(found), .. } if operation(entry) != operation(latest) => {
            Some((*entry, number(found, "version")?))
        }
        _ => None,
    })?;
    let id = operation(late);
    let in_hand = || {
        let handed = delivery(proof, id).filter(|handed| handed.seq < latest.seq)?;
        Some(format!("which {} had been handed by then [{}]", who(handed), handed.seq))
    };
    let why = way(proof, late).or_else(in_hand).map_or_else(String::new, |why| format!(", {why}"));
    Some(format!(
        "{} brought {} into the view [{}] before {id}{why}. When {} came with that one, it found the view at version {version} already, and wrote nothing [{}]",
        who(latest),
        operation(latest),
        latest.seq,
        who(late),
        late.seq
    ))
}

/// That a write replaced a newer version, if it did.
pub(super) fn over_newer(write: &Entry) -> Option<String> {
    let now = stored(write)?.now;
    let (version, previous) = (number(now, "version")?, number(now, "previous_version")?);
    (previous > version).then(|| format!(", over the newer version {previous},"))
}

/// That one event came into the view twice.
pub(super) fn twice(proof: &Proof<'_>) -> Option<String> {
    let writes = proof.all(is_view);
    let again = |first: &Entry| {
        writes.iter().copied().find(|again| again.seq > first.seq && operation(again) == operation(first))
    };
    let (first, again) = writes.iter().copied().find_map(|first| Some((first, again(first)?)))?;
    Some(format!(
        "{} brought {} into the view [{}], and {} brought it in once more [{}]",
        who(first),
        operation(first),
        first.seq,
        who(again),
        again.seq
    ))
}

/// That whoever wrote had looked at the view before somebody else wrote there.
pub(super) fn looked_before(proof: &Proof<'_>, entry: &Entry) -> Option<String> {
    let look = proof.first(|look| look.actor == entry.actor && matches!(look.event, Event::Looked { .. }))?;
    let other = proof.last(|other| is_view(other) && (look.seq + 1..entry.seq).contains(&other.seq))?;
    Some(format!(
        ": it had looked at the view [{}] before {} wrote {} there [{}]",
        look.seq,
        who(other),
        operation(other),
        other.seq
    ))
}
