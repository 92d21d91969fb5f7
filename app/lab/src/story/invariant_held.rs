//! Explains an invariant that held: which faults occurred and what stopped them, or that none tested it.

mod faults;
mod protection;
mod saga;
mod writes;

use super::guarantees::titles;
use super::observations::{Seen, Sight};
use super::{Counted, Kind, Sentence};
use crate::journal::event::{Entry, Event};
use crate::spec::Spec;
use crate::spec::catalog::Catalog;

/// What somebody may break who has waited for a row.
pub(super) const HARMED_BY_WAITS: [&str; 3] = ["no-lost-write", "no-lost-update", "money-conserved"];

/// A kind of trouble, and the invariants that only it can break.
struct Family {
    invariants: &'static [&'static str],
    /// Trouble of this kind.
    troubles: &'static [Counted],
    /// What keeps it from doing harm, the most telling first.
    protections: &'static [Counted],
}

/// Somebody writes between somebody else's look and write.
const OVERLAP: Family = Family {
    invariants: &[
        "no-lost-update",
        "no-oversell",
        "money-conserved",
        "no-account-below-zero",
        "joint-limit-kept",
        "no-dirty-write",
        "no-aborted-read",
        "no-intermediate-read",
        "no-circular-flow",
        "no-vanishing-transaction",
        "no-predicate-phantom",
        "no-lost-write",
        "no-read-skew",
        "no-write-skew",
        "no-anti-dependency-cycle",
    ],
    troubles: &[Counted::Overlaps, Counted::Glances],
    protections: &[
        Counted::Conflicts,
        Counted::Fenced,
        Counted::Serialization,
        Counted::Deadlocks,
        Counted::Constraints,
        Counted::Guards,
        // A single writer is handed a request again after a crash or a rebalance.
        Counted::KnownToInbox,
        Counted::Waits,
        Counted::LeasesRefused,
        Counted::NoMajority,
        Counted::Busy,
        Counted::PassedOver,
        Counted::Glances,
    ],
};

/// What breaks by a write to a row that somebody else has only read: that no two writers met says nothing of it.
const OF_WHAT_IS_READ: &str = "joint-limit-kept";

/// Somebody dies between two writes that belong together. It is told where it came; that it did not come is told of writes
/// that meet.
const HALF: Family = Family {
    invariants: &["money-conserved", "every-request-answered"],
    troubles: &[Counted::Crashes],
    protections: &[Counted::RolledBack],
};

/// A single writer loses its partition. It is told where it came.
const HANDOVER: Family =
    Family { invariants: &["no-lost-update"], troubles: &[Counted::Rebalances], protections: &[] };

/// A message comes twice.
const DOUBLES: Family = Family {
    invariants: &["none-applied-twice", "no-double-charge", "no-double-effect"],
    troubles: &[Counted::Doubled, Counted::KnownToBroker, Counted::KnownToProvider],
    protections: &[
        Counted::KnownToInbox,
        Counted::KnownToBroker,
        Counted::KnownToProvider,
        Counted::KnownToMemory,
        Counted::KnownToRow,
        Counted::Gated,
    ],
};

/// A request comes twice.
const REPEATS: Family = Family {
    invariants: &["no-double-order"],
    troubles: &[Counted::AskedAgain],
    protections: &[Counted::KnownToProvider],
};

/// A newer message comes before an older one.
const ORDER: Family = Family {
    invariants: &[
        "final-view-correct",
        "view-never-goes-back",
        "order-kept-per-key",
        "every-event-acted-upon",
    ],
    troubles: &[Counted::Overtaken, Counted::Doubled, Counted::TurnedAway],
    protections: &[
        Counted::LeftAlone,
        Counted::LookedFirst,
        Counted::Buffered,
        Counted::WaitedBehind,
        Counted::HeldInOutbox,
        Counted::OrderKept,
        Counted::OneConsumer,
        Counted::GivenBack,
        // Of the relays of an outbox, one at a time may send the events of an order.
        Counted::LeasesRefused,
    ],
};

/// Somebody cannot handle a message, and gives it back. It is told where it came; that it did not come is told of breaks.
const FAILURE: Family = Family {
    invariants: &["no-event-lost", "no-missing-charge"],
    troubles: &[Counted::GivenBack],
    protections: &[Counted::GivenBack],
};

/// Somebody dies, or something does not get through.
const BREAK: Family = Family {
    invariants: &[
        "no-event-lost",
        "no-missing-charge",
        "no-phantom",
        "outbox-drained",
        "no-order-half-way",
        "nothing-kept-unpaid",
        "nobody-charged-for-nothing",
    ],
    troubles: &[
        Counted::Crashes,
        Counted::Losses,
        Counted::Unanswered,
        Counted::Declined,
        Counted::Outages,
        Counted::Rebalances,
        Counted::Standstills,
        Counted::Stuck,
        Counted::DeadLettered,
    ],
    protections: &[
        Counted::TooLate,
        Counted::TakenBack,
        Counted::TakenUp,
        Counted::KnownToService,
        Counted::KeptInOutbox,
        Counted::RolledBack,
        Counted::DeadLettered,
    ],
};

/// The sentences about what held, the most telling first. What is told apart is left out.
pub(super) fn sentences(
    spec: &Spec,
    kept: &[&str],
    broken: &[&str],
    seen: &Seen,
    catalog: &Catalog,
    told_apart: &[Counted],
) -> Vec<Sentence> {
    let is_broken = !broken.is_empty();
    let mut told: Vec<Sentence> = Vec::new();
    let mut untested: Vec<Sentence> = Vec::new();
    let mut troubles: Vec<Counted> = Vec::new();
    let mut protections: Vec<Counted> = Vec::new();
    let mut about: Vec<String> = Vec::new();
    for family in [HALF, HANDOVER, OVERLAP, REPEATS, DOUBLES, ORDER, FAILURE, BREAK] {
        let of_family: Vec<&str> =
            kept.iter().copied().filter(|name| family.invariants.contains(name)).collect();
        if of_family.is_empty() {
            continue;
        }
        if !writes::is_tested(&family, spec, seen) {
            let is_open =
                |name: &&str| *name != OF_WHAT_IS_READ && !about.iter().any(|tested| tested == name);
            let open: Vec<&str> = of_family.into_iter().filter(is_open).collect();
            if open.is_empty()
                || [HALF, HANDOVER, FAILURE].iter().any(|part| part.invariants == family.invariants)
            {
                continue;
            }
            let titles = titles(catalog, open.iter().copied(), "held");
            let about = open.iter().map(|name| (*name).to_owned()).collect();
            let text = untested_text(&family, spec, seen, &titles);
            untested.push(Sentence::new(Kind::Untested, text, about));
            continue;
        }
        add(&mut about, &of_family.into_iter().map(str::to_owned).collect::<Vec<_>>());
        add(&mut troubles, family.troubles);
        add(&mut protections, family.protections);
    }
    // Partitions are taken from whoever stands still.
    if troubles.contains(&Counted::Rebalances) {
        add(&mut troubles, &[Counted::Standstills]);
    }
    // Why an invariant broke says already what the trouble was.
    told.extend(if is_broken { None } else { writes::overlap(seen, &about) });
    let protections = worth_telling(protections, broken, seen);
    let found = protections.iter().filter(|of| told.is_empty() || !writes::tells(seen, **of));
    let found = found.filter_map(|of| protection::sentence(*of, seen.sight(*of)?, &about));
    let mut guards: Vec<Sentence> = found.chain(protection::refused_insert(seen, &about)).collect();
    // In a live run entries need not stand in the engine's order.
    if spec.is_scheduled() && about.iter().any(|name| BREAK.invariants.contains(&name.as_str())) {
        guards.extend(protection::unheard(seen, &about));
    }
    if !is_broken {
        // What was put aside in time is told as a protection.
        troubles.retain(|of| !protections.contains(of) && !told_apart.contains(of));
        told.extend(faults::sentence(&troubles, seen, &about, !guards.is_empty()));
        told.extend(faults::too_early(seen, &about));
        told.extend(faults::gave_up(seen, &about));
        if told.is_empty() && guards.is_empty() && !about.is_empty() {
            guards.extend(writes::in_turn(spec, seen, &about));
        }
    }
    told.extend(guards);
    // In a run that broke there is something more urgent to say.
    if !is_broken {
        told.extend(untested);
    }
    told
}

/// The protections that did good, the most telling first.
fn worth_telling(mut protections: Vec<Counted>, broken: &[&str], seen: &Seen) -> Vec<Counted> {
    protections.retain(|of| !may_be_harm(*of, broken) && !is_idle(*of, seen));
    // An outage is what an outbox is for; a message that came twice by it is the lesser news.
    if seen.any(&[Counted::Outages]) {
        protections.sort_by_key(|of| *of != Counted::KeptInOutbox);
    }
    protections
}

/// Adds those that are not there yet.
fn add<T: PartialEq + Clone>(all: &mut Vec<T>, more: &[T]) {
    for one in more {
        if !all.contains(one) {
            all.push(one.clone());
        }
    }
}

/// Whether something protected from nothing: a dead letter that had been handled lies there only because nobody heard that.
fn is_idle(of: Counted, seen: &Seen) -> bool {
    let first = seen.sight(of).filter(|_| of == Counted::DeadLettered).map(|sight| sight.first.as_slice());
    matches!(first, Some([Entry { event: Event::DeadLettered(letter), .. }]) if seen.mishaps.is_done(&letter.message))
}

/// Whether what protects from one thing may be what broke another.
fn may_be_harm(of: Counted, broken: &[&str]) -> bool {
    let harmed: &[&str] = match of {
        // An id may have been remembered for which nobody had charged.
        Counted::KnownToInbox => &["no-missing-charge"],
        // The same amount once more may have undone a correction.
        Counted::KnownToRow => &["no-missing-charge"],
        // Who waited for a row may have written what it had worked out before.
        Counted::Waits => &HARMED_BY_WAITS,
        // What looked old may never have been applied.
        Counted::LookedFirst => &["no-event-lost", "final-view-correct"],
        // What is given back again and again holds up all behind it.
        Counted::GivenBack => &["no-event-lost", "no-missing-charge", "every-event-acted-upon"],
        // Nobody may have looked whether it wrote.
        Counted::Conflicts | Counted::Guards => &["every-request-answered"],
        _ => &[],
    };
    harmed.iter().any(|name| broken.contains(name))
}

/// The first example in words, and how often there was one.
pub(super) fn told(
    kind: Kind,
    of: Counted,
    sight: &Sight,
    about: &[String],
    words: impl Fn(&Entry) -> Option<String>,
) -> Option<Sentence> {
    let words = words(sight.first.last()?)?;
    if sight.times == 1 {
        return Some(Sentence::new(kind, format!("{words}."), about.to_vec()));
    }
    let text = format!("{words}. In all, {} {} times.", again(of), sight.times);
    Some(Sentence::new(kind, text, about.to_vec()).counting(of, sight.times))
}

/// What came several times, whoever it came to.
fn again(of: Counted) -> &'static str {
    match of {
        // A live run's journal has a sample of the waits.
        Counted::Waits => "somebody was seen waiting",
        Counted::Conflicts => "a write met another version",
        Counted::LeasesRefused | Counted::NoMajority => "a lease was refused for that reason",
        Counted::Fenced => "a token was too old",
        Counted::Guards => "too little was left for a write",
        Counted::Serialization | Counted::Busy | Counted::Deadlocks | Counted::Constraints => {
            "the engine refused somebody for such a reason"
        }
        Counted::KnownToInbox | Counted::KnownToMemory | Counted::KnownToBroker => "an id was known already",
        Counted::KnownToProvider => "such an answer arrived",
        Counted::LeftAlone => "a row was left as it was",
        Counted::Buffered => "an event went into the buffer",
        Counted::GivenBack => "a message was given back",
        Counted::DeadLettered => "a message went to the dead letters",
        Counted::GaveUp => "somebody gave up",
        Counted::TakenBack => "a step was taken back",
        _ => "this came about",
    }
}

/// That no trouble of this kind came. The strategy may have worked all the same: no more is said than what was not seen.
fn untested_text(family: &Family, spec: &Spec, seen: &Seen, titles: &str) -> String {
    if family.invariants == OVERLAP.invariants {
        return writes::untested(spec, seen, titles);
    }
    let (end, _) = seen.end();
    let first = seen.post.first.as_ref();
    let handed = |entry: &Entry| match &entry.event {
        Event::Delivered { message, .. } => {
            format!("{} was handed to {} [{}]", message.id, super::phrases::who(entry), entry.seq)
        }
        _ => String::new(),
    };
    let no_test = format!("So this run was no test of {titles}.");
    let (what, so) = if family.invariants == REPEATS.invariants {
        (format!("Up to the end [{end}] nobody asked again for what it had asked for before"), no_test)
    } else if family.invariants == DOUBLES.invariants {
        let what = first.map_or_else(
            || format!("Nothing reached a consumer twice up to the end [{end}]"),
            |entry| {
                format!(
                    "{}, and from there to the end nothing reached a consumer twice [{end}]",
                    handed(entry)
                )
            },
        );
        (what, no_test)
    } else if family.invariants == ORDER.invariants {
        let what = first.map_or_else(
            || format!("Nothing was overtaken on its way up to the end [{end}]"),
            |entry| {
                format!(
                    "{}, and from there to the end no event was handed out after a newer one [{end}]",
                    handed(entry)
                )
            },
        );
        (
            what,
            format!("So this run does not show what becomes of {titles} when one event overtakes another."),
        )
    } else {
        (
            format!(
                "Up to the end [{end}] nobody crashed, nothing was lost on its way and nobody was cut off"
            ),
            format!("So this run does not show what becomes of {titles} when such a thing happens."),
        )
    };
    format!("{what}. {so}")
}
