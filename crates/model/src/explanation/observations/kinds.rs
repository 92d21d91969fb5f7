//! Classifies an entry without regard to earlier entries.

use super::CONSUMER;
use crate::explanation::Counted;
use crate::explanation::phrases::{actor_of, step};
use crate::explanation::saga::CALLS;
use crate::journal::event::{
    Effect, Entry, Event, FenceRaised, Fields, IN_PROGRESS, OutageTarget, Outcome, Reason, Refusal, RowRef,
    UNREADABLE, Value,
};
use crate::journal::manual::{InFlightActionKind, KEEPS_ORDER};
use crate::spec::names::{
    BUFFER, CANCELLED, DECLINED, INBOX, NEEDS_A_PERSON, ORDERS, PARCELS, PAYMENTS, PREVIOUS_STATE, PROGRESS,
    RESERVATIONS, TAKEN, VIEW,
};

/// Returns the kind of occurrence that an entry is, if any.
pub(super) fn counted(entry: &Entry) -> Option<Counted> {
    Some(match &entry.event {
        Event::Crashed => Counted::Crashes,
        Event::Paused { .. } => Counted::Standstills,
        Event::AckLost { .. } | Event::ConfirmLost { .. } | Event::NoAnswer { .. } | Event::CutOff(_) => {
            Counted::Losses
        }
        Event::InFlight(moved) if moved.act == InFlightActionKind::Drop => Counted::Losses,
        Event::SendFailed { .. } | Event::Skipped { .. } => Counted::Losses,
        Event::CallAnswered { status: 429 | 503, .. } if actor_of(entry).starts_with(CONSUMER) => {
            Counted::ProviderErrors
        }
        Event::AckExtended { .. } => Counted::Heartbeats,
        Event::OutOfSequence { .. } => Counted::OutOfSequence,
        Event::CommitRefused { .. } => Counted::CommitsRefused,
        Event::CallAnswered { status: IN_PROGRESS, .. } => Counted::InProgress,
        // An unreachable broker or database is counted as an outage.
        Event::Unreachable { port }
            if port != OutageTarget::Broker.name() && port != OutageTarget::Database.name() =>
        {
            Counted::Unanswered
        }
        Event::OperationEnded { outcome: Outcome::Refused(Reason::NotThere), .. } => Counted::NotThere,
        Event::OperationEnded { outcome: Outcome::Refused(Reason::GaveUp), .. } => Counted::GaveUp,
        Event::OutageBegan(_) => Counted::Outages,
        Event::Rebalanced(_) => Counted::Rebalances,
        Event::Conflict { .. } => Counted::Conflicts,
        Event::Blocked { .. } | Event::Queued { .. } => Counted::Waits,
        Event::LeaseRefused { no_majority: Some(_), .. } => Counted::NoMajority,
        Event::LeaseRefused { .. } => Counted::LeasesRefused,
        Event::Fenced { .. } | Event::FenceRaised(FenceRaised { found: None, .. }) => Counted::Fenced,
        Event::Insufficient { .. } => Counted::Guards,
        Event::EngineRefused { refusal, .. } => return refused(*refusal),
        Event::Recalled { known: true, .. } => Counted::KnownToMemory,
        Event::KnownAlready { .. } => Counted::KnownToBroker,
        Event::Called { request, to: Some(_) } if is_retry(&request.body) => Counted::AskedAgain,
        Event::CallAnswered { replayed: true, .. } => Counted::KnownToProvider,
        Event::Nacked { .. } => Counted::GivenBack,
        Event::DeadLettered(_) => Counted::DeadLettered,
        Event::Departed { reason, .. } if reason.starts_with(KEEPS_ORDER) => Counted::OrderKept,
        Event::Stuck(_) => Counted::Stuck,
        Event::Looked { row, found: Some(_) } if row.table == INBOX => Counted::KnownToInbox,
        Event::Stored { row, effect: Effect::Unchanged, .. } if row.table == PAYMENTS => {
            return (!CALLS.contains(&step(entry))).then_some(Counted::KnownToRow);
        }
        Event::Stored { row, effect: Effect::Updated, now, .. }
            if row.table == PAYMENTS && is_set_again(now) =>
        {
            Counted::KnownToRow
        }
        Event::Stored { row, effect, now, .. } => return stored(row, *effect, now),
        _ => return None,
    })
}

/// Whether a write stored the version that the row already had.
fn is_set_again(now: &Fields) -> bool {
    now.get("version").is_some_and(|version| now.get("previous_version") == Some(version))
}

/// Whether a request is a retry.
fn is_retry(body: &Fields) -> bool {
    matches!(body.get("attempt"), Some(Value::Integer(attempt)) if *attempt > 1)
}

fn refused(refusal: Refusal) -> Option<Counted> {
    match refusal {
        Refusal::Serialization | Refusal::StaleSnapshot => Some(Counted::Serialization),
        Refusal::Busy | Refusal::LockTimeout | Refusal::TimedOut => Some(Counted::Busy),
        Refusal::Deadlock => Some(Counted::Deadlocks),
        Refusal::Constraint => Some(Counted::Constraints),
        _ => None,
    }
}

fn stored(row: &RowRef, effect: Effect, now: &Fields) -> Option<Counted> {
    let holds = |field: &str, word: &str| matches!(now.get(field), Some(Value::Text(text)) if text == word);
    let says = |word: &str| holds("state", word);
    let is_cancelled = says(CANCELLED);
    match (row.table.as_str(), effect) {
        (INBOX, Effect::Unchanged) => Some(Counted::KnownToInbox),
        (VIEW | PROGRESS, Effect::Unchanged) => Some(Counted::LeftAlone),
        (BUFFER, Effect::Inserted) => Some(Counted::Buffered),
        (RESERVATIONS | PAYMENTS | PARCELS, Effect::Inserted) if says(DECLINED) => Some(Counted::Declined),
        // A declined step is cancelled too, so that it cannot run later. It has nothing to compensate.
        (RESERVATIONS | PAYMENTS | PARCELS, Effect::Updated) if is_cancelled => {
            holds(PREVIOUS_STATE, TAKEN).then_some(Counted::TakenBack)
        }
        (ORDERS, _) if holds("status", NEEDS_A_PERSON) => Some(Counted::Unresolved),
        _ => None,
    }
}

/// Returns the kind of fault that an event shows, by its name in a spec.
pub(super) fn fault_name(event: &Event) -> Option<&'static str> {
    Some(match event {
        Event::Crashed => "crash",
        Event::Paused { .. } => "pause",
        Event::NoAnswer { .. } | Event::CutOff(_) => "lost-answer",
        Event::ConfirmLost { .. } => "lost-confirm",
        Event::SendFailed { .. } => "failed-send",
        Event::AckLost { .. } => "lost-ack",
        Event::InFlight(moved) => match moved.act {
            InFlightActionKind::Hold => "late-message",
            InFlightActionKind::Double => "double-message",
            InFlightActionKind::Drop => "lost-message",
            _ => return None,
        },
        Event::DeadLettered(_) | Event::Stuck(_) => "poison",
        Event::Skipped { reason, .. } if reason == UNREADABLE => "poison",
        Event::OutageBegan(outage) => match outage.port {
            OutageTarget::Database => "cut-database",
            OutageTarget::Broker => "cut-broker",
            OutageTarget::Node1 | OutageTarget::Node2 | OutageTarget::Node3 => "cut-node",
        },
        _ => return None,
    })
}
