//! Describes the mechanism that protected an invariant, by its first example.

use super::counted;
use crate::explanation::clause::{cited, database, name};
use crate::explanation::observations::{Observations, Occurrences};
use crate::explanation::phrases::{actor_of, capitalised, operation, step, stored, wrote};
use crate::explanation::{Counted, ProtectionMarker, Sentence, SentenceKind, snapshot};
use crate::journal::event::{Effect, Entry, Event, Lock};
use crate::spec::Spec;
use crate::spec::catalog::Catalog;
use crate::spec::settings::NUMBERS_AGAIN;

/// Returns the sentence on one kind of protection.
pub(super) fn sentence(
    of: Counted,
    occurrences: &Occurrences,
    spec: &Spec,
    about: &[String],
) -> Option<Sentence> {
    let example = occurrences.first.as_slice();
    let text = of_writes(of, example, spec)
        .or_else(|| of_duplicates(of, example))
        .or_else(|| of_ordering(of, example, spec))
        .or_else(|| of_recovery(of, example, spec))?;
    // A transaction that saw the concurrent write was not protected from it.
    let kind = if of == Counted::Glances && is_shown(example) {
        SentenceKind::Trouble
    } else {
        SentenceKind::Protection
    };
    let at = if of == Counted::TakenUp { example.first() } else { example.last() };
    let saved =
        label(of).zip(at).map(|(words, entry)| ProtectionMarker { of, seq: entry.seq, words: words.into() });
    Some(Sentence { saved, ..counted(kind, of, occurrences, &text, about) })
}

/// The label for a protection that acts at one entry.
pub(super) fn label(of: Counted) -> Option<&'static str> {
    Some(match of {
        Counted::Conflicts => "conflict detected",
        Counted::Fenced => "fenced off",
        Counted::Serialization | Counted::Constraints => "database refuses",
        Counted::Guards => "too little left",
        Counted::Waits => "waits for the lock",
        Counted::PassedOver => "skips locked row",
        Counted::KnownToInbox | Counted::KnownToMemory | Counted::KnownToBroker => "duplicate id",
        Counted::KnownToRow => "changes nothing",
        Counted::KnownToProvider => "key matches",
        Counted::InProgress => "still executing",
        Counted::Heartbeats => "timeout extended",
        Counted::OutOfSequence => "sequence checked",
        Counted::LeftAlone => "not newer: ignored",
        Counted::Buffered => "buffered",
        Counted::WaitedBehind | Counted::OneConsumer => "in order",
        Counted::KeptInOutbox => "safe in the outbox",
        Counted::TooLate => "too late: refused",
        Counted::TakenBack => "compensated",
        Counted::TakenUp => "found in the log",
        Counted::KnownToService => "duplicate call",
        _ => return None,
    })
}

/// Describes an outbox protection that spans several entries.
pub(super) fn of_outbox(spec: &Spec, catalog: &Catalog, seen: &Observations) -> Option<String> {
    if let Some(text) = seen.held_back.describe().filter(|_| spec.is_scheduled()) {
        return Some(text);
    }
    if let Some([insert, passed, commit, sent]) = &seen.late_commit.found {
        let card = catalog.strategy(&spec.scenario, &spec.strategy);
        let reason = match card.filter(|card| card.unused.iter().any(|setting| setting == NUMBERS_AGAIN)) {
            Some(card) if card.source.contains(".peek_log(") => {
                ": it reads the log in commit order, not by id"
            }
            Some(card) if card.source.contains(".below_xmin_after(") => {
                ": it sorts by transaction id, not by row id"
            }
            Some(_) => ": it selects rows by state, not by id",
            None => "",
        };
        return Some(format!(
            "Late commit: {} committed {} [{}] after {}, which has a higher id, was published [{}]. {} sent it anyway [{}]{reason}.",
            actor_of(commit),
            stored(insert)?.row.key,
            commit.seq,
            operation(passed),
            passed.seq,
            actor_of(sent),
            sent.seq
        ));
    }
    // In a live run the order of entries may differ from the database's.
    let [_, commit, found] = seen.notification.found.as_ref().filter(|_| spec.is_scheduled())?;
    let (writer, relay) = (actor_of(commit), actor_of(found));
    Some(format!(
        "No relay heard {writer}'s notification [{}], but {relay} also polls and found the row [{}].",
        commit.seq, found.seq
    ))
}

/// Describes a protection against concurrent writes.
pub(super) fn of_writes(of: Counted, example: &[Entry], spec: &Spec) -> Option<String> {
    let (first, entry) = (example.first()?, example.last()?);
    let (actor, seq) = (actor_of(entry), entry.seq);
    let fenced = |token: i64| format!("The fence rejected {actor}'s stale token {token} [{seq}]");
    Some(match (of, &entry.event) {
        (Counted::Conflicts, Event::Conflict { expected, found, .. }) => {
            format!(
                "{actor}'s version check expected {expected} and found {found}, so it wrote nothing [{seq}]"
            )
        }
        (Counted::Fenced, Event::Fenced { token, .. }) => fenced(*token),
        (Counted::Fenced, Event::FenceRaised(raised)) => fenced(raised.token),
        (Counted::Deadlocks, Event::EngineRefused { code, .. }) => {
            let aborted = format!("Deadlock: {} aborted {actor} ({code}) [{seq}]", database(spec));
            cycle(example).map_or_else(|| aborted.clone(), |cycle| format!("{aborted}. {cycle}"))
        }
        (Counted::Serialization | Counted::Constraints | Counted::Busy | Counted::Waits, _) => {
            capitalised(&cited(entry, spec)?)
        }
        (Counted::Guards, Event::Insufficient { row, wanted }) => {
            format!(
                "{actor}'s conditional update found less than {wanted} in {} and wrote nothing [{seq}]",
                row.key
            )
        }
        (Counted::LeasesRefused, Event::LeaseRefused { lease, .. }) => {
            format!("{actor} was refused the lease on {lease}, which was still held [{seq}]")
        }
        (Counted::NoMajority, Event::LeaseRefused { no_majority: Some(node), .. }) => {
            format!("Node {node} had no majority, so it granted {actor} no lease [{seq}]")
        }
        (Counted::PassedOver, Event::Read { row, .. }) => {
            format!(
                "{actor} skipped the row that {} had locked [{}] and took {} [{seq}]",
                actor_of(first),
                first.seq,
                row.key
            )
        }
        (Counted::Glances, _) => {
            let write = example.iter().find(|entry| wrote(entry).is_some())?;
            let is_committed = example
                .iter()
                .any(|entry| matches!(entry.event, Event::Committed | Event::Wrote { committed: true, .. }));
            let state = if is_committed { "committed" } else { "uncommitted" };
            let saw = if is_shown(example) { "saw" } else { "did not see" };
            let row = name(wrote(write)?.row);
            format!(
                "{actor}'s read [{seq}] {saw} {}'s {state} write to {row} [{}]",
                actor_of(write),
                write.seq
            )
        }
        _ => return None,
    })
}

/// Describes the two waits of a deadlock.
fn cycle(example: &[Entry]) -> Option<String> {
    let [one, other, _] = example else { return None };
    let lock = |entry: &Entry| -> Option<Lock> {
        match &entry.event {
            Event::Blocked { lock, .. } | Event::Queued { lock, .. } => Some(lock.clone()),
            _ => None,
        }
    };
    let (first, second) = (lock(one)?, lock(other)?);
    // Two waits for the same lock are a queue, not the cycle.
    (first != second).then(|| {
        format!(
            "{} was waiting for {first} [{}], and {} for {second} [{}]",
            actor_of(one),
            one.seq,
            actor_of(other),
            other.seq
        )
    })
}

/// Whether the last read of an example returned its write.
fn is_shown(example: &[Entry]) -> bool {
    let write = example.iter().find(|entry| wrote(entry).is_some());
    example.last().zip(write).is_some_and(|(row_read, write)| snapshot::shows(row_read, write))
}

/// Describes a protection against duplicates.
fn of_duplicates(of: Counted, example: &[Entry]) -> Option<String> {
    let (first, entry) = (example.first()?, example.last()?);
    let (actor, seq, id) = (actor_of(entry), entry.seq, operation(entry));
    Some(match (of, &entry.event) {
        (Counted::KnownToInbox, Event::Stored { row, .. } | Event::Looked { row, .. }) => {
            format!("{actor} found {} in the inbox and skipped it [{seq}]", row.key)
        }
        (Counted::KnownToMemory, _) => format!("{actor} found {id} in its cache and skipped it [{seq}]"),
        (Counted::KnownToBroker, Event::KnownAlready { message }) => {
            format!("The broker recognized the id {message} and dropped the duplicate [{seq}]")
        }
        (Counted::KnownToProvider, _) => {
            format!("The idempotency key of {id} matched, so {actor} got the stored response [{seq}]")
        }
        (Counted::InProgress, _) => {
            format!("The first request with the key of {id} was still executing, so {actor} got 409 [{seq}]")
        }
        (Counted::Heartbeats, _) => format!("{actor}'s heartbeat extended the ack timeout of {id} [{seq}]"),
        (Counted::KnownToRow, Event::Stored { row, effect: Effect::Updated, .. }) => {
            format!("{actor} set {} to the amount that it already had [{seq}]", row.key)
        }
        (Counted::KnownToRow, _) if example.len() > 1 => format!(
            "{actor} wrote nothing [{seq}] only because the row had changed since its read [{}]. That detects a conflict, not a duplicate",
            first.seq
        ),
        (Counted::KnownToRow | Counted::LeftAlone, _) => {
            format!(
                "{actor}'s conditional write ignored {id}, which was not newer than the stored row [{seq}]"
            )
        }
        (Counted::KnownToService, _) => {
            format!(
                "{actor} repeated the {} step of {id} [{seq}], and the service recognized the order id",
                step(entry)
            )
        }
        _ => return None,
    })
}

/// Describes a protection of the order of events.
fn of_ordering(of: Counted, example: &[Entry], spec: &Spec) -> Option<String> {
    let (first, entry) = (example.first()?, example.last()?);
    let (actor, seq, id) = (actor_of(entry), entry.seq, operation(entry));
    Some(match (of, &entry.event) {
        (Counted::OutOfSequence, Event::OutOfSequence { sequence, expected, .. }) => {
            let action = if sequence < expected { "dropped the duplicate of" } else { "refused" };
            format!(
                "The broker expected sequence number {expected} and {action} {id}, number {sequence} [{seq}]"
            )
        }
        (Counted::Buffered, _) => format!("{} until its predecessor arrived", cited(entry, spec)?),
        (Counted::GivenBack, _) => format!("{}, leaving it with the broker", cited(entry, spec)?),
        (Counted::WaitedBehind, _) => {
            format!(
                "{}, but {id} waited behind it [{seq}]: a partition is read in order",
                capitalised(&cited(first, spec)?)
            )
        }
        (Counted::OrderKept, _) => {
            format!("The broker refused to reorder messages within a partition [{seq}]")
        }
        (Counted::OneConsumer, Event::Delivered { partition, .. }) => format!(
            "Partition {partition} has one consumer, so {actor} received {} [{}] and then {id} [{seq}], in order",
            operation(first),
            first.seq
        ),
        (Counted::Gated, _) => {
            format!(
                "{id} arrived early and failed the version check [{}]. It was applied on redelivery [{seq}]",
                first.seq
            )
        }
        (Counted::LookedFirst, _) => {
            format!("{actor} read the view first [{}] and skipped {id} as not newer [{seq}]", first.seq)
        }
        (Counted::HeldInOutbox, _) => format!(
            "{}. {id} waited behind it until it was repaired, and was then published [{seq}]",
            cited(first, spec)?
        ),
        _ => return None,
    })
}

/// Describes a protection against crashes and outages.
fn of_recovery(of: Counted, example: &[Entry], spec: &Spec) -> Option<String> {
    let (first, entry) = (example.first()?, example.last()?);
    let (actor, seq, id) = (actor_of(entry), entry.seq, operation(entry));
    Some(match (of, example) {
        (Counted::RolledBack, _) => {
            format!(
                "{}, and {} rolled back its uncommitted write [{}]",
                cited(entry, spec)?,
                database(spec),
                first.seq
            )
        }
        (Counted::KeptInOutbox, [_, fault, _]) => format!(
            "{id} was safe in the outbox [{}] when {}. {actor} published it afterwards [{seq}]",
            first.seq,
            cited(fault, spec)?
        ),
        (Counted::DeadLettered, [_, _]) => {
            format!("{}, and it was redriven [{}]", capitalised(&cited(entry, spec)?), first.seq)
        }
        (Counted::DeadLettered, _) => capitalised(&cited(entry, spec)?),
        (Counted::TakenUp, _) => {
            format!("{actor} found {id} unfinished in the saga log [{}] and took it up [{seq}]", first.seq)
        }
        (Counted::TooLate, _) => format!(
            "{id} was already cancelled [{}], so the service rejected {actor}'s late {} step [{seq}]",
            first.seq,
            step(entry)
        ),
        (Counted::TakenBack, _) => format!("Compensation: {}", cited(entry, spec)?),
        _ => return None,
    })
}
