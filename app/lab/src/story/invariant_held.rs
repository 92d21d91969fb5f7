//! Explains a run in which every invariant held: the faults, what protected it, or that nothing tested it.

mod protection;
mod writes;

use super::builder::HEADER;
use super::clause::cited;
use super::observations::{CONSUMER, Seen, Sight};
use super::phrases::{capitalised, listed, operation, who};
use super::{Counted, Kind, Sentence};
use crate::journal::event::{Entry, Event};
use crate::spec::catalog::Catalog;
use crate::spec::{Spec, knobs};

/// Invariants that a transaction can still break after it has waited for a row.
pub(super) const HARMED_BY_WAITS: [&str; 3] = ["no-lost-write", "no-lost-update", "money-conserved"];
/// The most kinds of fault that are listed.
const FAULTS_MAX: usize = 3;
/// The most protections that are described.
const PROTECTIONS_MAX: usize = 2;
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
struct Family {
    invariants: &'static [&'static str],
    /// What shows that the hazard occurred.
    hazards: &'static [Counted],
    /// What makes it harmless, the most informative first.
    protections: &'static [Counted],
    /// How to say that it did not occur.
    absent: &'static str,
}

/// One actor writes between another's read and write.
const OVERLAP: Family = Family {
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
const FAMILIES: [Family; 5] = [
    OVERLAP,
    Family {
        invariants: &["no-double-order"],
        hazards: &[Counted::AskedAgain],
        protections: &[Counted::KnownToProvider],
        absent: "no request was retried",
    },
    Family {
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
    Family {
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
    Family {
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

/// The sentences on a run in which these invariants held, in reading order. `said` is cited elsewhere.
pub(super) fn sentences(
    spec: &Spec,
    catalog: &Catalog,
    seen: &Seen,
    held: &[String],
    said: &[u64],
) -> Vec<Sentence> {
    let judges = |family: &&Family| held.iter().any(|name| family.invariants.contains(&name.as_str()));
    let families: Vec<&Family> = FAMILIES.iter().filter(judges).collect();
    let overlap = writes::overlap(spec, seen, held);
    let mut kinds: Vec<Counted> = Vec::new();
    for of in families.iter().flat_map(|family| family.protections) {
        if !(kinds.contains(of)
            || is_idle(*of, seen)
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
    let tracked =
        tracked.into_iter().flatten().map(|text| Sentence::new(Kind::Protection, text, held.to_vec()));
    let found = kinds.iter().filter_map(|of| protection::sentence(*of, seen.sight(*of)?, spec, held));
    let mut guards: Vec<Sentence> = overlap.into_iter().chain(tracked).chain(found).collect();
    guards.extend(refused_insert(spec, seen, held).into_iter().chain(retried(spec, seen, held)));
    guards.extend(in_time(spec, seen, held));
    guards.retain(|guard| !guard.entries.iter().all(|seq| said.contains(seq)));
    // A deadlock leads, since it is what the reader would want to fix.
    let deadlock = seen.sight(Counted::Deadlocks).and_then(|sight| sight.first.last());
    guards.sort_by_key(|guard| !deadlock.is_some_and(|entry| guard.entries.contains(&entry.seq)));
    guards.truncate(PROTECTIONS_MAX);
    if guards.is_empty() && judges(&&OVERLAP) {
        guards.extend(writes::in_turn(spec, seen, held));
    }
    let untested = untested(&families, spec, seen, held);
    let untested = untested.filter(|_| guards.is_empty() || judges(&&OVERLAP));
    let said: Vec<u64> = guards.iter().flat_map(|guard| &guard.entries).chain(said).copied().collect();
    let faults = faults(spec, seen, &said, held);
    faults.into_iter().chain(guards).chain(gave_up(spec, seen, held)).chain(untested).collect()
}

/// Whether a dead letter had been processed already, so that dead-lettering it protected nothing.
fn is_idle(of: Counted, seen: &Seen) -> bool {
    let first = seen.sight(of).filter(|_| of == Counted::DeadLettered).map(|sight| sight.first.as_slice());
    matches!(first, Some([Entry { event: Event::DeadLettered(letter), .. }]) if seen.faults.is_done(&letter.message))
}

/// A sentence from its first example, with the total if there were several.
pub(super) fn counted(kind: Kind, of: Counted, sight: &Sight, text: &str, about: &[String]) -> Sentence {
    if sight.times == 1 {
        return Sentence::new(kind, format!("{text}."), about.to_vec());
    }
    let text = format!("{text}. The run shows this {} times.", sight.times);
    Sentence::new(kind, text, about.to_vec()).counting(of, sight.times)
}

/// The first fault of each kind, unless it is cited elsewhere.
fn faults(spec: &Spec, seen: &Seen, said: &[u64], about: &[String]) -> Option<Sentence> {
    let describe = |of: &Counted| {
        let example = &seen.sight(*of)?.first;
        let (first, entry) = (example.first()?, example.last()?);
        let (id, seq) = (operation(entry), entry.seq);
        let text = match of {
            Counted::Overtaken => format!("{} [{}] overtook {id} [{seq}]", operation(first), first.seq),
            Counted::Doubled => format!("{id} was delivered again [{seq}]"),
            Counted::AskedAgain => format!("{id} was requested again [{seq}]"),
            Counted::NotThere => {
                format!("{} refused {id} because its order did not exist yet [{seq}]", who(entry))
            }
            _ => cited(entry, spec)?,
        };
        (!said.contains(&seq)).then_some((seq, text))
    };
    let mut found: Vec<(u64, String)> = FAULTS.iter().filter_map(describe).take(FAULTS_MAX).collect();
    found.sort();
    let parts: Vec<String> = found.into_iter().map(|(_, text)| text).collect();
    // With several faults of a kind, the protection may have met another one than the first.
    let label = if FAULTS.iter().any(|of| seen.times(*of) > 1) { "Among the faults: " } else { "" };
    let text = capitalised(&format!("{label}{}.", parts.join("; ")));
    (!parts.is_empty()).then(|| Sentence::new(Kind::Trouble, text, about.to_vec()))
}

/// The database refused a second insert of one id into the inbox.
fn refused_insert(spec: &Spec, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let refused = seen.refused_insert.as_ref()?;
    let text = format!("{}: another transaction had inserted {}.", cited(refused, spec)?, operation(refused));
    Some(Sentence::new(Kind::Protection, capitalised(&text), about.to_vec()))
}

/// A publisher retried until the broker was back.
fn retried(spec: &Spec, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let [failure, success] = seen.retried.as_slice() else { return None };
    let text = format!("{}, and a retry succeeded [{}].", cited(failure, spec)?, success.seq);
    Some(Sentence::new(Kind::Protection, text, about.to_vec()))
}

/// A longer ack timeout outlasted a slow response or a process pause, so nothing was redelivered.
fn in_time(spec: &Spec, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let timeout_ms = spec.knob(knobs::ACK_TIMEOUT_MS);
    if timeout_ms <= knobs::ACK_TIMEOUT_MS_DEFAULT || seen.any(&[Counted::Doubled, Counted::Heartbeats]) {
        return None;
    }
    let is_handling = |pause: &&Entry| pause.operation.is_some() && who(pause).starts_with(CONSUMER);
    let pause = || seen.sight(Counted::Standstills)?.first.last().filter(is_handling);
    let delay = seen.late_answer.as_ref().or_else(pause)?;
    let text = format!(
        "{} was slow with {} [{}], but the ack timeout of {timeout_ms} ms [{HEADER}] had not expired, so the broker did not redeliver it.",
        who(delay),
        operation(delay),
        delay.seq
    );
    Some(Sentence::new(Kind::Protection, text, about.to_vec()))
}

/// The operations that ran out of attempts.
fn gave_up(spec: &Spec, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let sight = seen.sight(Counted::GaveUp)?;
    let mut text = cited(sight.first.last()?, spec)?;
    if let [commit, _] = sight.first.as_slice() {
        text += &format!(", after it had already committed [{}]", commit.seq);
    }
    let sentence = counted(Kind::Trouble, Counted::GaveUp, sight, &text, about);
    // The page shows this count even when it is one.
    Some(if sentence.counts.is_empty() { sentence.counting(Counted::GaveUp, sight.times) } else { sentence })
}

/// One sentence on all the hazards that did not occur.
fn untested(families: &[&Family], spec: &Spec, seen: &Seen, held: &[String]) -> Option<Sentence> {
    // These also occur when an actor is alone.
    let alone = [Counted::Guards, Counted::Constraints, Counted::RolledBack];
    let is_tested = |family: &&&Family| {
        seen.any(family.hazards)
            || family.protections.iter().any(|of| !alone.contains(of) && seen.any(&[*of]))
            || family.invariants == OVERLAP.invariants && writes::were_concurrent(spec, seen)
    };
    let absent: Vec<&&Family> = families.iter().filter(|family| !is_tested(family)).collect();
    let parts: Vec<String> = absent.iter().map(|family| family.absent.to_owned()).collect();
    let is_all = absent.len() == families.len();
    let is_open =
        |name: &&String| is_all || absent.iter().any(|family| family.invariants.contains(&name.as_str()));
    let text = format!("Not tested in this run: {} [{}].", listed(&parts), seen.end().0);
    (!parts.is_empty())
        .then(|| Sentence::new(Kind::Untested, text, held.iter().filter(is_open).cloned().collect()))
}
