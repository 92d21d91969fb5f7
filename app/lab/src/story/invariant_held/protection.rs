//! Describes the mechanism that made a fault harmless, with its first example.

use super::super::observations::{Seen, Sight, holder};
use super::super::phrases::{field, gave_back, mishap, operation, refused_because, stored, who, wrote};
use super::super::{Counted, Kind, Saved, Sentence, snapshot};
use super::{DOUBLES, saga, told};
use crate::checks::mail::is_relay;
use crate::journal::event::{Effect, Entry, Event, Lock, Refusal, RowRef};
use crate::journal::hand::{TrayAct, TrayMove};
use crate::spec::schedule::Choice;

/// The modes of a transaction in which each statement has a snapshot of its own, or none.
const EACH_STATEMENT_ANEW: [&str; 2] = ["read committed", "read uncommitted"];

/// A protection seen at work.
pub(super) fn sentence(of: Counted, sight: &Sight, about: &[String]) -> Option<Sentence> {
    // Who is shown what came in between was kept from nothing.
    let kind =
        if of == Counted::Glances && is_shown(&sight.first) { Kind::Trouble } else { Kind::Protection };
    let sentence = told(kind, of, sight, about, |example| {
        of_writes(of, example, &sight.first)
            .or_else(|| of_messages(of, example, &sight.first))
            .or_else(|| of_waiting(of, example, &sight.first))
            .or_else(|| saga::words(of, &sight.first))
    })?;
    // What the log was good for is seen at the look into it.
    let at = if of == Counted::TakenUp { sight.first.first() } else { sight.first.last() };
    let saved = in_short(of).zip(at).map(|(words, entry)| Saved { of, seq: entry.seq, words: words.into() });
    Some(Sentence { saved, ..sentence })
}

/// What a protection did in the last entry of its example. Nothing for one that is no deed at one mark.
pub(super) fn in_short(of: Counted) -> Option<&'static str> {
    Some(match of {
        Counted::Conflicts => "conflict noticed",
        Counted::Fenced => "fenced off",
        Counted::Serialization | Counted::Constraints => "the engine says no",
        Counted::Guards => "too little left",
        Counted::Waits => "waits its turn",
        Counted::PassedOver => "takes another",
        Counted::KnownToInbox | Counted::KnownToMemory | Counted::KnownToBroker => "id is known",
        Counted::KnownToRow => "changes nothing",
        Counted::KnownToProvider => "key is known",
        Counted::LeftAlone => "not newer: ignored",
        Counted::Buffered => "kept for its turn",
        Counted::WaitedBehind | Counted::OneConsumer => "in its turn",
        Counted::KeptInOutbox => "kept by the outbox",
        Counted::TooLate => "too late: refused",
        Counted::TakenBack => "taken back",
        Counted::TakenUp => "known from the log",
        Counted::KnownToService => "order is known",
        _ => return None,
    })
}

/// That a row was found whose notice nobody had heard.
pub(super) fn unheard(seen: &Seen, about: &[String]) -> Option<Sentence> {
    let [put, commit, found] = seen.notice.found.as_ref()?;
    let text = format!(
        "{} put {} into the outbox [{}], and nobody listened when its commit notified [{}]. {} found the row all the same, because it looks unasked, too [{}].",
        who(put),
        stored(put)?.row.key,
        put.seq,
        commit.seq,
        who(found),
        found.seq
    );
    Some(Sentence::new(Kind::Protection, text, about.to_vec()))
}

/// That somebody came too late to put an id into the inbox, and so did nothing else either.
pub(super) fn refused_insert(seen: &Seen, about: &[String]) -> Option<Sentence> {
    about.iter().find(|name| DOUBLES.invariants.contains(&name.as_str()))?;
    let (refused, wait) = seen.refused_insert.split_last()?;
    let wait =
        wait.first().and_then(|wait| Some(format!(", waited behind {} [{}]", holder(wait)?, wait.seq)));
    let text = format!(
        "{} wanted to put {} into the inbox{} and was refused by the engine [{}]: that id had come there since its snapshot. Nothing was written.",
        who(refused),
        operation(refused),
        wait.unwrap_or_default(),
        refused.seq
    );
    Some(Sentence::new(Kind::Protection, text, about.to_vec()))
}

fn of_writes(of: Counted, entry: &Entry, example: &[Entry]) -> Option<String> {
    let (actor, seq) = (who(entry), entry.seq);
    Some(match (of, &entry.event) {
        (Counted::Conflicts, Event::Conflict { row, expected, found, .. }) => format!(
            "{actor} found version {found} of {row} where it expected {expected}, and wrote nothing [{seq}]"
        ),
        (Counted::Fenced, Event::Fenced { row, token }) => fenced(entry, row, *token),
        (Counted::Fenced, Event::FenceRaised(raised)) => fenced(entry, &raised.row, raised.token),
        (Counted::Serialization, _) => {
            format!(
                "The engine refused {actor} [{seq}], because {}: nothing of its transaction was kept",
                refused_because(entry)
            )
        }
        (Counted::Deadlocks, _) if let Some(circle) = circle(example) => circle,
        (Counted::Deadlocks, _) => {
            format!(
                "Some waited for each other in a circle, and the engine turned {actor} away [{seq}]: nothing of it was written"
            )
        }
        (Counted::Constraints, _) => {
            format!("The rule of the table forbade what {actor} wanted to write [{seq}]: nothing was written")
        }
        (Counted::Guards, Event::Insufficient { row, wanted }) => format!(
            "The write of {actor} asked whether {wanted} of {} was still there, and it was not [{seq}]: nothing was written",
            row.key
        ),
        (Counted::Waits, Event::Blocked { lock: Lock::Key { row }, by }) if let [other] = by.as_slice() => {
            format!(
                "{actor} wanted to insert {row}, which {other} had written and not committed [{seq}]: the unique index lets it wait until that transaction has ended"
            )
        }
        // PostgreSQL names those who wait in front, too, and not which of them holds the lock.
        (Counted::Waits, Event::Blocked { lock, by }) if !by.is_empty() => {
            let others = if by.len() > 1 { " and others" } else { "" };
            format!(
                "{actor} had to wait for {lock} behind {}{others} [{seq}]: only one at a time can hold it",
                by.first()?
            )
        }
        (Counted::Waits, Event::Blocked { lock, .. } | Event::Queued { lock, .. }) => {
            format!("{actor} had to wait for {lock} [{seq}]: only one at a time can hold it")
        }
        (Counted::LeasesRefused, Event::LeaseRefused { lease, .. }) => {
            let then = if is_relay(entry) { "it left that order alone" } else { "it had to wait" };
            format!("{actor} asked for the lease of {lease}, and it was still taken [{seq}]: {then}")
        }
        (Counted::NoMajority, Event::LeaseRefused { lease, no_majority: Some(node) }) => {
            format!(
                "{actor} asked node {node} for the lease of {lease}, and that node reached no majority, so it granted nothing [{seq}]"
            )
        }
        (Counted::Busy, _) => turned_away(entry),
        (Counted::RolledBack, _) => rolled_back(entry, example)?,
        (Counted::PassedOver, Event::Read { row, .. }) => {
            let held = example.first()?;
            let Event::Read { row: first, .. } = &held.event else { return None };
            format!(
                "While {} held {} [{}], {actor} passed it over and took {} [{seq}]: nobody sold what another one had in hand",
                who(held),
                first.key,
                held.seq,
                row.key
            )
        }
        (Counted::Glances, _) => glance(example)?,
        _ => return None,
    })
}

fn fenced(entry: &Entry, row: &RowRef, token: i64) -> String {
    let (actor, seq) = (who(entry), entry.seq);
    format!(
        "The fence of {row} turned {actor} away, because its token {token} was too old [{seq}]: nothing was written"
    )
}

/// Somebody did not get a lock, at once or after a wait.
fn turned_away(entry: &Entry) -> String {
    let (actor, seq) = (who(entry), entry.seq);
    match entry.event {
        Event::EngineRefused { refusal: Refusal::LockTimeout, .. } => format!(
            "{actor} waited for the lock until its time was over, and was turned away [{seq}]: that took the lock from nobody"
        ),
        _ => format!("{actor} wanted the lock while somebody else held it, and was turned away [{seq}]"),
    }
}

/// Who waited for whom, and whom the engine turned away.
fn circle(example: &[Entry]) -> Option<String> {
    let [wait, other, refused] = example else { return None };
    let lock = |entry: &Entry| match &entry.event {
        Event::Blocked { lock, .. } | Event::Queued { lock, .. } => Some(lock.to_string()),
        _ => None,
    };
    // Who waits for the same lock stands in front of it, and does not hold it.
    if lock(wait) == lock(other) {
        return None;
    }
    Some(format!(
        "{} waited for {} [{}], which {} held, and {} waited for {} [{}]. Such a circle never ends by itself: the engine turned {} away, and nothing of it was written [{}]",
        who(wait),
        lock(wait)?,
        wait.seq,
        who(other),
        who(other),
        lock(other)?,
        other.seq,
        who(refused),
        refused.seq
    ))
}

/// What was written and never committed.
fn rolled_back(crash: &Entry, example: &[Entry]) -> Option<String> {
    let write = example.first()?;
    let row = wrote(write).map(|wrote| wrote.row).or_else(|| Some(stored(write)?.row))?;
    let ended = if matches!(crash.event, Event::Crashed) { "died" } else { "lost its connection" };
    Some(format!(
        "{} had written {row} [{}] and {ended} before its commit [{}]: the database took it back, and nothing of that transaction is left",
        who(crash),
        write.seq,
        crash.seq
    ))
}

/// What a transaction was shown after somebody else had written.
fn glance(example: &[Entry]) -> Option<String> {
    let (mode, example) = match example {
        [Entry { event: Event::TransactionBegan { mode }, .. }, looks @ ..] => (Some(mode.as_str()), looks),
        looks => (None, looks),
    };
    if let [write, look] = example {
        let written = wrote(write)?;
        return Some(format!(
            "{} had written {} as {} and not committed that [{}] when {} looked, and was shown what was committed [{}]",
            who(write),
            written.row,
            written.amount,
            write.seq,
            who(look),
            look.seq
        ));
    }
    let [first, write, between @ .., again] = example else { return None };
    // Where statements do not see anew what is committed, the first one decides for all.
    let is_fixed = mode.is_some_and(|mode| !EACH_STATEMENT_ANEW.contains(&mode));
    let write_of = wrote(write)?;
    let commit = between.first();
    let is_committed = commit.is_some() || matches!(write.event, Event::Wrote { committed: true, .. });
    let shown = match (is_shown(example), is_committed) {
        (true, true) => "and was shown what had come",
        (true, false) => "and was shown that write, though it was not committed",
        (false, is_committed) if is_fixed || is_committed => {
            "and was still shown the state of its first look"
        }
        (false, _) => "and was shown what was committed by then, which that write was not",
    };
    let looked = format!("{} looked [{}]", who(first), first.seq);
    let written = format!("{} wrote {} as {} [{}]", who(write), write_of.row, write_of.amount, write.seq);
    let before = match (commit, write.seq < first.seq) {
        (None, false) => format!("{looked}, {written}"),
        (Some(commit), false) => format!("{looked}, {written} and committed [{}]", commit.seq),
        (None, true) => format!("{written}, {looked}"),
        (Some(commit), true) => format!("{written}, {looked}, {} committed [{}]", who(commit), commit.seq),
    };
    Some(format!("{before}, and {} looked again {shown} [{}]", who(again), again.seq))
}

/// Whether the last look of an example showed its write.
fn is_shown(example: &[Entry]) -> bool {
    let write = example.iter().find(|entry| wrote(entry).is_some());
    example.last().zip(write).is_some_and(|(look, write)| snapshot::shows(look, write))
}

fn of_messages(of: Counted, entry: &Entry, example: &[Entry]) -> Option<String> {
    let (actor, seq) = (who(entry), entry.seq);
    Some(match (of, &entry.event) {
        (Counted::KnownToInbox, Event::Stored { row, .. } | Event::Looked { row, .. }) => format!(
            "{actor} found {} among the ids that it remembers in the database [{seq}], took it for handled, and did nothing more",
            row.key
        ),
        (Counted::KnownToMemory, Event::Recalled { message, .. }) => {
            format!("{actor} still had {message} in mind [{seq}]: nothing more was done")
        }
        (Counted::KnownToBroker, Event::KnownAlready { message }) => {
            format!("The broker knew {message} already, and dropped the copy that {actor} published [{seq}]")
        }
        (Counted::KnownToProvider, _) => format!(
            "The key of {actor}'s call for {} was known, and it was answered from what was kept instead of being done again [{seq}]",
            operation(entry)
        ),
        (Counted::KnownToRow, Event::Stored { row, effect: Effect::Updated, .. }) => format!(
            "{actor} set {row} to what it held already [{seq}]: a statement that says the amount, and adds nothing, may be repeated while no other write comes between"
        ),
        (Counted::KnownToRow, Event::Stored { row, .. }) if let [look, _] = example => format!(
            "{actor} wrote nothing [{seq}] only because {row} had changed since its look [{}]. That is a conflict, and recognises no duplicate: had it looked later, it would have charged again",
            look.seq
        ),
        (Counted::LeftAlone | Counted::KnownToRow, _) => {
            let row = stored(entry)?.row;
            format!(
                "{actor} came with {} when {row} held that or something newer already: its statement looks for that itself, and changed nothing [{seq}]",
                operation(entry)
            )
        }
        (Counted::Buffered, _) => {
            let id = field(stored(entry)?.now, "event")?;
            format!("{id} came before its turn, and {actor} put it into the buffer until then [{seq}]")
        }
        (Counted::GivenBack, Event::Nacked { message, .. }) => {
            format!("{} [{seq}], so that the broker hands it out again later", gave_back(entry, message)?)
        }
        (Counted::DeadLettered, _) => match example {
            [again, _] => format!("{}, and was sent again from there [{}]", mishap(entry)?, again.seq),
            _ => format!("{}, where somebody can find it", mishap(entry)?),
        },
        (Counted::WaitedBehind, Event::Delivered { message, .. }) => {
            let [held, published, _] = example else { return None };
            let Event::Tray(late) = &held.event else { return None };
            let (did, back) =
                if late.act == TrayAct::Drop { ("lost a delivery of", "") } else { ("held", " back") };
            format!(
                "The network {did} {}{back} [{}]. {} lay behind it in their partition [{}] and waited until it was its turn [{seq}]: a partition is read in order",
                late.message, held.seq, message.id, published.seq
            )
        }
        (Counted::OrderKept, Event::Departed { choice, reason }) => {
            let asked = TrayMove::of_label(&choice.parse::<Choice>().ok()?.label)?;
            format!(
                "The order of moves asked to move {} on its way [{seq}]. {reason} On other hops one may overtake another: with a second hop by another key, a retry topic, a wrong key, or a lost confirmation and several events in flight",
                asked.card
            )
        }
        _ => return None,
    })
}

/// What waited for its turn, or for its trouble to pass.
fn of_waiting(of: Counted, entry: &Entry, example: &[Entry]) -> Option<String> {
    let (actor, seq) = (who(entry), entry.seq);
    Some(match (of, &entry.event) {
        (Counted::OneConsumer, Event::Delivered { message, partition, .. }) => {
            let [before, passed_over, _] = example else { return None };
            let Event::Departed { choice, .. } = &passed_over.event else { return None };
            format!(
                "{actor} was handed {} [{}], and the order of moves had {} ask for the next event [{}]. That came to nothing: partition {partition} has one consumer, so {} went to {actor}, too, in its turn [{seq}]",
                operation(before),
                before.seq,
                choice.split('/').next()?,
                passed_over.seq,
                message.id
            )
        }
        (Counted::Gated, _) => {
            let [early, before, _] = example else { return None };
            format!(
                "{} came before {}: the write of {} asks for the version before its own, and changed nothing [{}]. It came again, and was written [{seq}] after that one [{}]",
                operation(entry),
                operation(before),
                who(early),
                early.seq,
                before.seq
            )
        }
        (Counted::LookedFirst, _) => format!(
            "{actor} looked at the view first, found the version of {} or a higher one there [{}], and acknowledged it without a write [{seq}]",
            operation(entry),
            example.first()?.seq
        ),
        (Counted::KeptInOutbox, Event::Published { message, .. }) => {
            let [put, trouble, _] = example else { return None };
            format!(
                "{} lay in the outbox [{}] when {}. It was still there afterwards, and {actor} published it [{seq}]",
                message.id,
                put.seq,
                mishap(trouble)?
            )
        }
        (Counted::HeldInOutbox, Event::Published { message, .. }) => {
            let parked = example.first()?;
            format!(
                "{} could not read {} and parked it [{}]. {} waited behind it in the outbox until somebody had mended it, and was published after that [{seq}]",
                who(parked),
                stored(parked)?.row.key,
                parked.seq,
                message.id
            )
        }
        _ => return None,
    })
}
