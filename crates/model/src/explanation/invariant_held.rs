//! Explains a run in which every invariant held: the faults, what protected it, or that nothing tested it.

mod protection;
mod writes;

use super::builder::HEADER;
use super::clause::cited;
use super::observations::{CONSUMER, Observations, Occurrences};
use super::phrases::{actor_of, capitalised, listed, operation};
use super::{Counted, Sentence, SentenceKind};
use crate::journal::event::{Entry, Event, Lock};
use crate::spec::catalog::Catalog;
use crate::spec::names::INBOX;
use crate::spec::{Spec, settings};

/// Invariants that a transaction can still break after it has waited for a row.
pub(super) const HARMED_BY_WAITS: [&str; 3] = ["no-lost-write", "no-lost-update", "money-conserved"];
/// The invariant that only the End to end lab checks.
const NO_DOUBLE_ORDER: &str = "no-double-order";
/// The most kinds of fault that are listed.
const FAULTS_MAX: usize = 3;
/// The most protections that are described.
const PROTECTIONS_MAX: usize = 2;
/// The same for a run that begins at a customer's request: one each for the request, the event and the delivery.
const END_TO_END_PROTECTIONS_MAX: usize = 3;
/// The kinds of fault, those that cause others first.
const FAULTS: [Counted; 14] = [
    Counted::Outages,
    Counted::Crashes,
    Counted::Standstills,
    Counted::Losses,
    Counted::ProviderErrors,
    Counted::Unanswered,
    Counted::Declined,
    Counted::Rebalances,
    Counted::CommitsRefused,
    Counted::Stuck,
    Counted::Overtaken,
    Counted::Doubled,
    Counted::AskedAgain,
    Counted::NotThere,
];

/// A kind of hazard, with the invariants that it threatens.
struct HazardGroup {
    invariants: &'static [&'static str],
    /// The occurrences that show the hazard.
    hazards: &'static [Counted],
    /// The protections against it, the most informative first.
    protections: &'static [Counted],
    /// The clause that says that it did not occur.
    absent: &'static str,
}

/// One actor writes between another's read and write.
const OVERLAP: HazardGroup = HazardGroup {
    invariants: &["no-lost-update", "money-conserved", "no-lost-write"],
    hazards: &[Counted::Overlaps, Counted::Glances, Counted::Rebalances],
    protections: &[
        Counted::Deadlocks,
        Counted::Conflicts,
        Counted::Fenced,
        Counted::Serialization,
        Counted::Constraints,
        // A single writer gets a request again after a crash or a rebalance.
        Counted::KnownToInbox,
        Counted::Waits,
        Counted::LeasesRefused,
        Counted::NoMajority,
        Counted::Busy,
        Counted::PassedOver,
        Counted::Guards,
        Counted::Glances,
        Counted::RolledBack,
    ],
    absent: "no committed write came between another transaction's read and write of the same row",
};
const HAZARD_GROUPS: [HazardGroup; 5] = [
    OVERLAP,
    HazardGroup {
        invariants: &[NO_DOUBLE_ORDER],
        hazards: &[Counted::AskedAgain],
        protections: &[Counted::KnownToProvider],
        absent: "no request was retried",
    },
    HazardGroup {
        invariants: &["none-applied-twice", "no-double-charge", "no-double-effect"],
        hazards: &[Counted::Doubled],
        protections: &[
            Counted::KnownToInbox,
            Counted::KnownToBroker,
            Counted::KnownToProvider,
            Counted::InProgress,
            Counted::Heartbeats,
            Counted::KnownToMemory,
            Counted::KnownToRow,
            Counted::Gated,
        ],
        absent: "no message was delivered twice",
    },
    HazardGroup {
        invariants: &[
            "final-view-correct",
            "view-never-goes-back",
            "order-kept-per-key",
            "every-event-acted-upon",
        ],
        hazards: &[Counted::Overtaken, Counted::Doubled, Counted::TurnedAway],
        protections: &[
            Counted::OutOfSequence,
            Counted::LeftAlone,
            Counted::LookedFirst,
            Counted::Buffered,
            Counted::WaitedBehind,
            Counted::HeldInOutbox,
            Counted::OrderKept,
            Counted::OneConsumer,
            Counted::GivenBack,
            // Only one relay at a time may send the events of an order.
            Counted::LeasesRefused,
        ],
        absent: "no event was delivered out of order",
    },
    HazardGroup {
        invariants: &[
            "no-event-lost",
            "no-missing-charge",
            "no-phantom",
            "outbox-drained",
            "no-order-half-way",
            "nothing-kept-unpaid",
            "nobody-charged-for-nothing",
        ],
        hazards: &[
            Counted::Crashes,
            Counted::Losses,
            Counted::ProviderErrors,
            Counted::Unanswered,
            Counted::Declined,
            Counted::Outages,
            Counted::Rebalances,
            Counted::Standstills,
            Counted::Stuck,
        ],
        protections: &[
            Counted::TooLate,
            Counted::TakenUp,
            Counted::TakenBack,
            Counted::KnownToService,
            Counted::KeptInOutbox,
            Counted::RolledBack,
            Counted::DeadLettered,
            Counted::GivenBack,
        ],
        absent: "nothing crashed or was lost",
    },
];

/// Returns the sentences on a run in which the `held` invariants held, in reading order. The entries in `said` are
/// cited elsewhere.
pub(super) fn sentences(
    spec: &Spec,
    catalog: &Catalog,
    seen: &Observations,
    held: &[String],
    already_cited: &[u64],
) -> Vec<Sentence> {
    let is_checked = |group: &&HazardGroup| held.iter().any(|name| group.invariants.contains(&name.as_str()));
    let groups: Vec<&HazardGroup> = HAZARD_GROUPS.iter().filter(is_checked).collect();
    let overlap = writes::overlap(spec, seen, held);
    let mut kinds: Vec<Counted> = Vec::new();
    for of in groups.iter().flat_map(|group| group.protections) {
        if !(kinds.contains(of)
            || is_needless_dead_letter(*of, seen)
            || overlap.is_some() && writes::is_in_overlap(seen, *of))
        {
            kinds.push(*of);
        }
    }
    // An outbox exists for outages; the duplicate that follows one matters less.
    if seen.any(&[Counted::Outages]) {
        kinds.sort_by_key(|of| *of != Counted::KeptInOutbox);
    }
    let tracked = [
        protection::of_outbox(spec, catalog, seen),
        seen.caveats.leases.owner_check(),
        seen.refetch.waited(),
        seen.refetch.newer_state(),
    ];
    let tracked = tracked
        .into_iter()
        .flatten()
        .map(|text| Sentence::new(SentenceKind::Protection, text, held.to_vec()));
    let found = kinds.iter().filter_map(|of| protection::sentence(*of, seen.occurrences(*of)?, spec, held));
    let key_wait = inbox_key_wait(seen, held).filter(|_| !kinds.contains(&Counted::Waits));
    let mut protections: Vec<Sentence> =
        overlap.into_iter().chain(tracked).chain(key_wait).chain(found).collect();
    protections.extend(refused_insert(spec, seen, held).into_iter().chain(retried(spec, seen, held)));
    protections.extend(in_time(spec, seen, held));
    protections.retain(|sentence| !sentence.entries.iter().all(|seq| already_cited.contains(seq)));
    // A deadlock leads, since it is what the reader would want to fix.
    let deadlock = seen.occurrences(Counted::Deadlocks).and_then(|occurrences| occurrences.first.last());
    protections.sort_by_key(|sentence| !deadlock.is_some_and(|entry| sentence.entries.contains(&entry.seq)));
    let is_end_to_end = held.iter().any(|name| name == NO_DOUBLE_ORDER);
    protections.truncate(if is_end_to_end { END_TO_END_PROTECTIONS_MAX } else { PROTECTIONS_MAX });
    if protections.is_empty() && is_checked(&&OVERLAP) {
        protections.extend(writes::in_turn(spec, seen, held));
    }
    let untested = untested(&groups, spec, seen, held);
    let untested = untested.filter(|_| protections.is_empty() || is_checked(&&OVERLAP));
    let already_cited: Vec<u64> =
        protections.iter().flat_map(|sentence| &sentence.entries).chain(already_cited).copied().collect();
    let faults = faults(spec, seen, &already_cited, held);
    faults.into_iter().chain(protections).chain(gave_up(spec, seen, held)).chain(untested).collect()
}

/// Whether a dead letter had been processed already, so that dead-lettering it protected nothing.
fn is_needless_dead_letter(of: Counted, seen: &Observations) -> bool {
    let first = seen
        .occurrences(of)
        .filter(|_| of == Counted::DeadLettered)
        .map(|occurrences| occurrences.first.as_slice());
    matches!(first, Some([Entry { event: Event::DeadLettered(letter), .. }]) if seen.faults.is_done(&letter.message))
}

/// Builds a sentence from the first example, with the total if there were several.
pub(super) fn counted(
    kind: SentenceKind,
    of: Counted,
    occurrences: &Occurrences,
    text: &str,
    about: &[String],
) -> Sentence {
    if occurrences.times == 1 {
        return Sentence::new(kind, format!("{text}."), about.to_vec());
    }
    let text = format!("{text}. The run shows this {} times.", occurrences.times);
    Sentence::new(kind, text, about.to_vec()).counting(of, occurrences.times)
}

/// Describes the first fault of each kind, unless it is cited elsewhere.
fn faults(spec: &Spec, seen: &Observations, already_cited: &[u64], about: &[String]) -> Option<Sentence> {
    let describe = |of: &Counted| {
        let example = &seen.occurrences(*of)?.first;
        let (first, entry) = (example.first()?, example.last()?);
        let (id, seq) = (operation(entry), entry.seq);
        let text = match of {
            Counted::Overtaken => format!("{} [{}] overtook {id} [{seq}]", operation(first), first.seq),
            Counted::Doubled => format!("{id} was delivered again [{seq}]"),
            Counted::AskedAgain => format!("{id} was requested again [{seq}]"),
            Counted::NotThere => {
                format!("{} refused {id} because its order did not exist yet [{seq}]", actor_of(entry))
            }
            _ => cited(entry, spec)?,
        };
        (!already_cited.contains(&seq)).then_some((seq, text))
    };
    let mut found: Vec<(u64, String)> = FAULTS.iter().filter_map(describe).take(FAULTS_MAX).collect();
    found.sort();
    let parts: Vec<String> = found.into_iter().map(|(_, text)| text).collect();
    // With several faults of a kind, the protection may have met another one than the first.
    let label = if FAULTS.iter().any(|of| seen.times(*of) > 1) { "Among the faults: " } else { "" };
    let text = capitalised(&format!("{label}{}.", parts.join("; ")));
    (!parts.is_empty()).then(|| Sentence::new(SentenceKind::Trouble, text, about.to_vec()))
}

/// A duplicate's insert into the inbox waited for the transaction of the first delivery.
fn inbox_key_wait(seen: &Observations, about: &[String]) -> Option<Sentence> {
    let wait = seen.occurrences(Counted::Waits)?.first.last()?;
    let Event::Blocked { lock: Lock::Key { row }, by } = &wait.event else { return None };
    let text = format!(
        "{}'s insert waited for the inbox's unique key [{}]: {} had inserted {} and not yet committed.",
        actor_of(wait),
        wait.seq,
        by.first()?,
        row.key
    );
    (row.table == INBOX).then(|| Sentence::new(SentenceKind::Protection, text, about.to_vec()))
}

/// The database refused a second insert of one id into the inbox.
fn refused_insert(spec: &Spec, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let refused = seen.refused_insert.as_ref()?;
    let text = format!("{}: another transaction had inserted {}.", cited(refused, spec)?, operation(refused));
    Some(Sentence::new(SentenceKind::Protection, capitalised(&text), about.to_vec()))
}

/// A publisher retried until the broker was back.
fn retried(spec: &Spec, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let [failure, success] = seen.retried.as_slice() else { return None };
    let text = format!("{}, and a retry succeeded [{}].", cited(failure, spec)?, success.seq);
    Some(Sentence::new(SentenceKind::Protection, text, about.to_vec()))
}

/// A longer ack timeout outlasted a slow response or a process pause, so nothing was redelivered.
fn in_time(spec: &Spec, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let timeout_ms = spec.setting(settings::ACK_TIMEOUT_MS);
    if timeout_ms <= settings::ACK_TIMEOUT_MS_DEFAULT || seen.any(&[Counted::Doubled, Counted::Heartbeats]) {
        return None;
    }
    let is_handling = |pause: &&Entry| pause.operation.is_some() && actor_of(pause).starts_with(CONSUMER);
    let pause = || seen.occurrences(Counted::Standstills)?.first.last().filter(is_handling);
    let delay = seen.late_answer.as_ref().or_else(pause)?;
    let text = format!(
        "{} was slow with {} [{}], but the ack timeout of {timeout_ms} ms [{HEADER}] had not expired, so the broker did not redeliver it.",
        actor_of(delay),
        operation(delay),
        delay.seq
    );
    Some(Sentence::new(SentenceKind::Protection, text, about.to_vec()))
}

/// Describes the operations that ran out of attempts.
fn gave_up(spec: &Spec, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let occurrences = seen.occurrences(Counted::GaveUp)?;
    let mut text = cited(occurrences.first.last()?, spec)?;
    if let [commit, _] = occurrences.first.as_slice() {
        text += &format!(", after it had already committed [{}]", commit.seq);
    }
    let sentence = counted(SentenceKind::Trouble, Counted::GaveUp, occurrences, &text, about);
    // The page shows this count even when it is one.
    Some(if sentence.counts.is_empty() {
        sentence.counting(Counted::GaveUp, occurrences.times)
    } else {
        sentence
    })
}

/// Describes all the hazards that did not occur, in one sentence.
fn untested(groups: &[&HazardGroup], spec: &Spec, seen: &Observations, held: &[String]) -> Option<Sentence> {
    // These also occur when an actor is alone.
    let alone = [Counted::Guards, Counted::Constraints, Counted::RolledBack];
    let is_tested = |group: &&&HazardGroup| {
        seen.any(group.hazards)
            || group.protections.iter().any(|of| !alone.contains(of) && seen.any(&[*of]))
            || group.invariants == OVERLAP.invariants && writes::were_concurrent(spec, seen)
    };
    let absent: Vec<&&HazardGroup> = groups.iter().filter(|group| !is_tested(group)).collect();
    let parts: Vec<String> = absent.iter().map(|group| group.absent.to_owned()).collect();
    let is_all = absent.len() == groups.len();
    let is_open =
        |name: &&String| is_all || absent.iter().any(|group| group.invariants.contains(&name.as_str()));
    let text = format!("Not tested in this run: {} [{}].", listed(&parts), seen.end().0);
    (!parts.is_empty())
        .then(|| Sentence::new(SentenceKind::Untested, text, held.iter().filter(is_open).cloned().collect()))
}
