//! Describes what happened when concurrent writes overlapped.

use super::protection;
use crate::journal::event::{Basis, Event, Outcome, Reason};
use crate::spec::Spec;
use crate::story::clause::cited;
use crate::story::observations::Seen;
use crate::story::phrases::{read, who};
use crate::story::{Counted, Kind, Saved, Sentence};

/// The index of the attempted write in an overlap, after the read and the other actor's write.
const ATTEMPT: usize = 2;

/// Whether requests for one row were open at once, in a partition or in a live run, which records only some waits.
pub(super) fn were_concurrent(spec: &Spec, seen: &Seen) -> bool {
    seen.turns.met.is_some() || !spec.is_scheduled() && seen.any(&[Counted::AtOnce])
}

/// The first write that came between another actor's read and write, and what became of the later write.
pub(super) fn overlap(spec: &Spec, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let sight = seen.sight(Counted::Overlaps)?;
    let [look, other, attempt, then @ ..] = sight.first.as_slice() else { return None };
    let (actor, seq) = (who(attempt), attempt.seq);
    let by = |of: Counted| {
        let text = protection::of_writes(of, std::slice::from_ref(attempt), spec)?;
        Some((text, protection::label(of)))
    };
    let (ending, label) = match &attempt.event {
        Event::Conflict { .. } => by(Counted::Conflicts)?,
        Event::Fenced { .. } => by(Counted::Fenced)?,
        Event::Insufficient { .. } => by(Counted::Guards)?,
        Event::EngineRefused { .. } => by(Counted::Serialization)?,
        // Where a constraint refused a later write, the relative update alone would have oversold.
        Event::Wrote { basis: Basis::Statement, now, .. } if !seen.any(&[Counted::Constraints]) => {
            let text =
                format!("{actor}'s update computed from the current row and left {} [{seq}]", now.amount);
            (text, Some("uses the current row"))
        }
        Event::Wrote { basis: Basis::EarlierRead, overwrote, .. }
            if read(look).is_some_and(|(_, found)| found.last_op != *overwrote) =>
        {
            let end = match &seen.overlap.undone {
                Some(end) => format!("but never committed [{}]", end.seq),
                None => "which happened to break no invariant".to_owned(),
            };
            (format!("{actor} overwrote that write [{seq}], {end}"), None)
        }
        _ => return None,
    };
    let outcome = then.first().and_then(|end| match &end.event {
        Event::OperationEnded { outcome: Outcome::Done } => {
            Some(format!("{actor} retried and succeeded [{}]", end.seq))
        }
        // That has a sentence of its own.
        Event::OperationEnded { outcome: Outcome::Refused(Reason::GaveUp) } => None,
        _ => cited(end, spec),
    });
    let outcome = outcome.map(|outcome| format!(" {outcome}.")).unwrap_or_default();
    let text = format!("{}, then {}. {ending}.{outcome}", cited(look, spec)?, cited(other, spec)?);
    let kind = if label.is_some() { Kind::Protection } else { Kind::Trouble };
    let saved = label.map(|words| Saved { of: Counted::Overlaps, seq, words: words.into() });
    Some(Sentence { saved, ..Sentence::new(kind, text, about.to_vec()) })
}

/// Whether the first example of a protection is the attempt that the overlap's sentence describes.
pub(super) fn is_in_overlap(seen: &Seen, of: Counted) -> bool {
    let attempt = seen.sight(Counted::Overlaps).and_then(|sight| sight.first.get(ATTEMPT));
    let example = seen.sight(of).and_then(|sight| sight.first.last());
    attempt.zip(example).is_some_and(|(attempt, example)| attempt.seq == example.seq)
}

/// Concurrent requests for which no other protection was observed.
pub(super) fn in_turn(spec: &Spec, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let (pair, kind, end) = match seen.turns.met.as_ref().filter(|_| !seen.any(&[Counted::Rebalances])) {
        Some(pair) => (
            pair.as_slice(),
            Kind::Protection,
            "Both went to one partition and were processed one at a time.",
        ),
        None => (
            seen.sight(Counted::AtOnce).filter(|_| !spec.is_scheduled())?.first.as_slice(),
            Kind::Trouble,
            "A live run records only some waits, so the journal does not show what kept them apart.",
        ),
    };
    let [first, second] = pair else { return None };
    let text = format!(
        "The requests of {} [{}] and {} [{}] overlapped. {end}",
        who(first),
        first.seq,
        who(second),
        second.seq
    );
    Some(Sentence::new(kind, text, about.to_vec()))
}
