//! Describes whether concurrent writes overlapped, and what happened when they did.

use super::super::observations::Seen;
use super::super::overlap::Quiet;
use super::super::phrases::{read, refused_because, step, who, wrote};
use super::super::{Counted, Kind, Saved, Sentence};
use super::{Family, OVERLAP, protection};
use crate::journal::event::{Basis, Entry, Event, Outcome, Reason};
use crate::spec::Spec;
use crate::spec::knobs;
use crate::spec::names::COMMIT;

/// The place of the attempt among the entries of an overlap: after the look and the other one's write.
const ATTEMPT: usize = 2;

/// Protections that are seen at work without trouble too: too little was left for somebody who
/// was alone.
const ALONE: [Counted; 2] = [Counted::Guards, Counted::Constraints];

/// Whether trouble of a kind came, or something was seen that is only ever there where it comes.
pub(super) fn is_tested(family: &Family, spec: &Spec, seen: &Seen) -> bool {
    let met: Vec<Counted> = family.protections.iter().filter(|of| !ALONE.contains(of)).copied().collect();
    let is_seen = seen.any(family.troubles) || seen.any(&met);
    let is_of_writes = family.invariants == OVERLAP.invariants;
    is_seen || is_of_writes && (is_in_turn(seen) || is_unseen(spec, seen))
}

/// Whether requests that were open at the same time went through one partition each.
fn is_in_turn(seen: &Seen) -> bool {
    seen.turns.met.is_some()
}

/// Whether requests met where nobody can look who waits.
fn is_unseen(spec: &Spec, seen: &Seen) -> bool {
    !spec.is_scheduled() && seen.any(&[Counted::AtOnce])
}

/// Whether a constraint refused somebody after a write that the database computed: that write alone would have oversold.
fn is_for_the_constraint(seen: &Seen) -> bool {
    let attempt = seen.sight(Counted::Overlaps).and_then(|sight| sight.first.get(ATTEMPT));
    seen.any(&[Counted::Constraints])
        && attempt
            .is_some_and(|attempt| matches!(attempt.event, Event::Wrote { basis: Basis::Statement, .. }))
}

/// The first time that somebody wrote between somebody else's look and attempt, and what became of it.
pub(super) fn overlap(seen: &Seen, about: &[String]) -> Option<Sentence> {
    let sight = seen.sight(Counted::Overlaps).filter(|_| !is_for_the_constraint(seen))?;
    let [look, other, attempt, then @ ..] = sight.first.as_slice() else { return None };
    let write = wrote(other)?;
    let actor = who(attempt);
    let since = match (&look.event, read(look)) {
        (_, Some((_, found))) => {
            format!("{} read {} from {} [{}]", who(look), found.amount, write.row, look.seq)
        }
        (Event::OperationBegan { .. }, None) => {
            format!("{} asked for {} [{}]", who(look), write.row, look.seq)
        }
        _ => format!("{} looked [{}]", who(look), look.seq),
    };
    let times = if sight.times > 1 {
        format!(" In all, attempts to write met such a change {} times.", sight.times)
    } else {
        String::new()
    };
    let is_blind = replaced_unseen(look, attempt);
    let ending = if let Some(end) = seen.overlap.undone.as_ref().filter(|_| is_blind) {
        format!(
            "Its own write replaced what it had never seen [{}], but was never committed: the database took it back [{}].",
            attempt.seq, end.seq
        )
    } else if is_blind {
        format!(
            "Its own write replaced what it had never seen [{}]: that no invariant broke by it was luck.",
            attempt.seq
        )
    } else {
        ending(attempt) + &then.first().map_or_else(String::new, answer)
    };
    let own = if step(attempt) == COMMIT { COMMIT } else { "own write" };
    let text = format!(
        "{since}, and {} wrote {} there [{}] before {actor} came to its {own}. {ending}{times}",
        who(other),
        write.amount,
        other.seq,
    );
    let kind = if is_blind { Kind::Trouble } else { Kind::Protection };
    let saved = in_short(attempt).filter(|_| !is_blind).map(|words| Saved {
        of: Counted::Overlaps,
        seq: attempt.seq,
        words: words.into(),
    });
    let told = Sentence { saved, ..Sentence::new(kind, text, about.to_vec()) };
    Some(if sight.times > 1 { told.counting(Counted::Overlaps, sight.times) } else { told })
}

/// What a picture says at a write that came after somebody else's.
fn in_short(attempt: &Entry) -> Option<&'static str> {
    match attempt.event {
        Event::Conflict { .. } => protection::in_short(Counted::Conflicts),
        Event::Fenced { .. } => protection::in_short(Counted::Fenced),
        Event::Insufficient { .. } => protection::in_short(Counted::Guards),
        Event::EngineRefused { .. } => protection::in_short(Counted::Serialization),
        Event::Wrote { basis: Basis::Statement, .. } => Some("from the row as it is"),
        _ => None,
    }
}

/// What somebody was told in the end whose first attempt came to nothing.
fn answer(ended: &Entry) -> String {
    let Event::OperationEnded { outcome } = &ended.event else { return String::new() };
    let told = match outcome {
        Outcome::Done => "it tried again and was done",
        Outcome::Refused(Reason::SoldOut) => "it was told that too little is left",
        Outcome::Refused(Reason::NotCovered) => "it was told that the money is not there",
        Outcome::Refused(_) => "nothing came of this request",
        Outcome::Unknown(_) => "it was not told what became of it",
    };
    format!(" In the end {told} [{}].", ended.seq)
}

/// Whether a write that was computed from an earlier read replaced another one than it had read. The rows' own stamps tell:
/// in a live run entries need not stand in the engine's order.
fn replaced_unseen(look: &Entry, attempt: &Entry) -> bool {
    let Event::Wrote { basis: Basis::EarlierRead, overwrote, .. } = &attempt.event else { return false };
    read(look).is_some_and(|(_, found)| found.last_op != *overwrote)
}

/// What became of a write that came after somebody else's.
fn ending(attempt: &Entry) -> String {
    let (actor, seq) = (who(attempt), attempt.seq);
    match &attempt.event {
        Event::Conflict { expected, found, .. } => {
            format!("It found version {found} where it expected {expected}, and wrote nothing [{seq}].")
        }
        Event::Fenced { token, .. } => {
            format!("The fence turned its token {token} away, and nothing was written [{seq}].")
        }
        Event::Insufficient { wanted, .. } => {
            format!(
                "Its write asked whether {wanted} was still there, and it was not: nothing was written [{seq}]."
            )
        }
        Event::EngineRefused { .. } if step(attempt) == COMMIT => format!(
            "Its writes went through, but the engine refused its commit and took them back [{seq}]: {}.",
            refused_because(attempt)
        ),
        Event::EngineRefused { .. } => {
            format!("The engine refused {actor} and wrote nothing [{seq}]: {}.", refused_because(attempt))
        }
        Event::Wrote { basis: Basis::Statement, now, .. } => format!(
            "Its write computed from the row as it was then, inside the database, and left {} [{seq}]: nothing is lost.",
            now.amount
        ),
        _ => format!("Its own write went through [{seq}], and nothing of the other one was lost by it."),
    }
}

/// Whether the overlap's sentence tells of this already.
pub(super) fn tells(seen: &Seen, of: Counted) -> bool {
    let attempt = seen.sight(Counted::Overlaps).and_then(|sight| sight.first.get(ATTEMPT));
    let example = seen.sight(of).and_then(|sight| sight.first.last());
    attempt.zip(example).is_some_and(|(attempt, example)| attempt.seq == example.seq)
}

/// Requests that met, where nothing else was seen that kept them apart.
pub(super) fn in_turn(spec: &Spec, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let turns = seen.turns.met.as_ref().map(<[Entry; 2]>::as_slice);
    let at_once =
        seen.sight(Counted::AtOnce).filter(|_| is_unseen(spec, seen)).map(|sight| sight.first.as_slice());
    let [first, second] = turns.or(at_once)? else { return None };
    let end = if turns.is_some() {
        let past = past(seen, "the partition");
        // Whoever has lost a partition may still be at work on it.
        let how = if seen.any(&[Counted::Rebalances]) {
            "they were carried out"
        } else {
            "whoever owned it carried them out"
        };
        format!(
            "Both went to the same partition, and {how} one after the other: no write came between a read and its write.{past}"
        )
    } else {
        "No write was seen between somebody else's read and write. In a live run not every wait is seen: it was a lock, or luck.".to_owned()
    };
    let text = format!(
        "{} asked [{}] while the request of {} was still open [{}]. {end}",
        who(second),
        second.seq,
        who(first),
        first.seq
    );
    Some(Sentence::new(Kind::Protection, text, about.to_vec()))
}

/// That somebody minded none of what kept the others apart; nothing if there was nobody.
fn past(seen: &Seen, what: &str) -> String {
    seen.outsider.as_ref().map_or_else(String::new, |(outsider, seq)| {
        format!(" {outsider} wrote past {what} [{seq}]: that this did no harm was luck.")
    })
}

/// That nobody ever wrote between somebody else's look and write.
pub(super) fn untested(spec: &Spec, seen: &Seen, titles: &str) -> String {
    let live = if spec.is_scheduled() { "" } else { ", as far as the order of the answers tells" };
    // Most anomalies need no write between a read and the reader's own write: that none came would say nothing.
    if spec.workload.contains_key(knobs::ANOMALY) {
        let (end, _) = seen.end();
        return format!(
            "Up to the end [{end}] the engine made nobody wait, refused nobody, and was not seen to hide a write from anybody. So this order of steps shows nothing that protects {titles}."
        );
    }
    let so = format!("So this run was no test of {titles}.");
    if let Some(quiet) = &seen.overlap.quiet
        && let Some(told) = never_stood(quiet).or_else(|| nobody_between(quiet))
    {
        let apart = if quiet.taken_back.is_none() { apart(quiet, seen) } else { String::new() };
        return format!("{told}{live}.{apart} {so}");
    }
    let (end, _) = seen.end();
    format!(
        "Up to the end [{end}] nobody wrote a row between somebody else's look at it and write of it{live}. {so}"
    )
}

/// `Nobody else wrote stock sku-001 between the read of buyer-1 [5] and its write [7]`.
fn nobody_between(quiet: &Quiet) -> Option<String> {
    Some(format!("Nobody else wrote {} between {}", wrote(&quiet.write)?.row, look_and_write(quiet)))
}

/// That somebody wrote between a look and a write, and that this was taken back.
fn never_stood(quiet: &Quiet) -> Option<String> {
    let [other, end] = quiet.taken_back.as_ref()?;
    Some(format!(
        "{} wrote {} [{}] between {}, but never committed that: the database took it back [{}]",
        who(other),
        wrote(other)?.row,
        other.seq,
        look_and_write(quiet),
        end.seq
    ))
}

/// `the read of buyer-1 [5] and its write [7]`.
fn look_and_write(quiet: &Quiet) -> String {
    let Quiet { look, write, .. } = quiet;
    let looked = if read(look).is_some() { "read" } else { "request" };
    format!("the {looked} of {} [{}] and its write [{}]", who(look), look.seq, write.seq)
}

/// What kept others from a row who were at work at the same time, or that it was luck; nothing if nobody was. Luck it is only
/// where somebody else wanted this very row.
fn apart(quiet: &Quiet, seen: &Seen) -> String {
    if !seen.any(&[Counted::AtOnce]) {
        return String::new();
    }
    let commit = quiet.commit.as_ref();
    let until = commit.map_or_else(|| " on".to_owned(), |commit| format!(" to the commit [{}]", commit.seq));
    if matches!(quiet.look.event, Event::Read { locking: true, .. }) {
        return format!(" The row was locked from that read{until}, and nobody else tried it meanwhile.");
    }
    if let Some((outsider, seq)) = &seen.outsider
        && quiet.write.actor.as_ref() == Some(outsider)
        && quiet.rivals.is_some()
    {
        return format!(
            " {outsider} takes no part in the strategy [{seq}]: that nobody came between was luck."
        );
    }
    if let Some(Entry { event: Event::Locked { lock }, seq, .. }) = &quiet.lock {
        let past = past(seen, "it");
        return format!(
            " {} held {lock} from [{seq}]{until}, and nobody else asked for it meanwhile.{past}",
            who(&quiet.write)
        );
    }
    if seen.has_leases {
        return past(seen, "the lease");
    }
    let Some([first, second]) = &quiet.rivals else { return String::new() };
    format!(
        " {} [{}] and {} [{}] were at work at the same time, and still nobody came between: that was luck.",
        who(first),
        first.seq,
        who(second),
        second.seq
    )
}
