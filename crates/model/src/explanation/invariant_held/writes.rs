//! Describes what happened when concurrent writes overlapped.

use super::protection;
use crate::explanation::clause::cited;
use crate::explanation::observations::Observations;
use crate::explanation::phrases::{actor_of, read};
use crate::explanation::{Counted, ProtectionMarker, Sentence, SentenceKind};
use crate::journal::event::{Basis, Event, Outcome, Reason};
use crate::spec::Spec;

/// The index of the attempted write in an overlap, after the read and the other actor's write.
const ATTEMPT: usize = 2;

/// Whether requests for one row were open at once, in a partition or in a live run, which records only some waits.
pub(super) fn were_concurrent(spec: &Spec, seen: &Observations) -> bool {
    seen.serialized.met.is_some() || !spec.is_scheduled() && seen.any(&[Counted::AtOnce])
}

/// Describes the first write that came between another actor's read and write, and the outcome of the later write.
pub(super) fn overlap(spec: &Spec, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let occurrences = seen.occurrences(Counted::Overlaps)?;
    let [row_read, other, attempt, then @ ..] = occurrences.first.as_slice() else { return None };
    let (actor, seq) = (actor_of(attempt), attempt.seq);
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
            if read(row_read).is_some_and(|(_, found)| found.last_op != *overwrote) =>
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
        // Running out of attempts has its own sentence.
        Event::OperationEnded { outcome: Outcome::Refused(Reason::GaveUp) } => None,
        _ => cited(end, spec),
    });
    let outcome = outcome.map(|outcome| format!(" {outcome}.")).unwrap_or_default();
    let text = format!("{}, then {}. {ending}.{outcome}", cited(row_read, spec)?, cited(other, spec)?);
    let kind = if label.is_some() { SentenceKind::Protection } else { SentenceKind::Trouble };
    let saved = label.map(|words| ProtectionMarker { of: Counted::Overlaps, seq, words: words.into() });
    Some(Sentence { saved, ..Sentence::new(kind, text, about.to_vec()) })
}

/// Whether the first example of a protection is the attempt that the overlap's sentence describes.
pub(super) fn is_in_overlap(seen: &Observations, of: Counted) -> bool {
    let attempt = seen.occurrences(Counted::Overlaps).and_then(|occurrences| occurrences.first.get(ATTEMPT));
    let example = seen.occurrences(of).and_then(|occurrences| occurrences.first.last());
    attempt.zip(example).is_some_and(|(attempt, example)| attempt.seq == example.seq)
}

/// Describes concurrent requests for which no other protection was observed.
pub(super) fn in_turn(spec: &Spec, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let (pair, kind, end) = match seen.serialized.met.as_ref().filter(|_| !seen.any(&[Counted::Rebalances])) {
        Some(pair) => (
            pair.as_slice(),
            SentenceKind::Protection,
            "Both went to one partition and were processed one at a time.",
        ),
        None => (
            seen.occurrences(Counted::AtOnce).filter(|_| !spec.is_scheduled())?.first.as_slice(),
            SentenceKind::Trouble,
            "A live run records only some waits, so the journal does not show what kept them apart.",
        ),
    };
    let [first, second] = pair else { return None };
    let text = format!(
        "The requests of {} [{}] and {} [{}] overlapped. {end}",
        actor_of(first),
        first.seq,
        actor_of(second),
        second.seq
    );
    Some(Sentence::new(kind, text, about.to_vec()))
}
