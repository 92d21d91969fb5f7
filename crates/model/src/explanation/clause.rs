//! Describes one journal entry as a clause, using nothing but that entry.

use super::phrases::{Stored, actor_of, field, number, operation, step, stored};
use crate::checks::mail::SlotChange;
use crate::journal::event::{
    Basis, Effect, Entry, Event, FenceRaised, InFlightAction, OutageMode, Outcome, Reason, Refusal, RowRef,
    TOO_EARLY, TOO_FAR_AHEAD, TRY_LATER, UNREADABLE,
};
use crate::journal::manual::InFlightActionKind;
use crate::spec::Spec;
use crate::spec::names::{
    BUFFER, CANCELLED, EVENT, INBOX, LEDGER, ORDERS, OUTBOX, PARCELS, PARKED, PAYMENTS, PROGRESS,
    RESERVATIONS, SHIPMENTS, SOURCE, TAKEN, TEST, VIEW, WAITS,
};

/// The lowest HTTP status of a refusal.
const REFUSED_FROM: u16 = 400;

/// A subject and what it did, in the past tense.
#[derive(Debug, Clone)]
pub(super) struct Clause {
    pub subject: String,
    pub predicate: String,
}

impl Clause {
    pub(super) fn new(subject: impl Into<String>, predicate: impl Into<String>) -> Self {
        Self { subject: subject.into(), predicate: predicate.into() }
    }

    /// Describes an entry of a run; `None` for an entry that explanations never mention.
    pub(super) fn of(entry: &Entry, spec: &Spec) -> Option<Self> {
        let by_actor = || on_rows(entry).or_else(|| on_messages(entry)).or_else(|| failure(entry));
        by_shop(entry, spec).or_else(|| Some(Self::new(actor_of(entry), by_actor()?)))
    }
}

/// Returns an entry's clause with its citation: `consumer-1 crashed before it could commit [7]`.
pub(super) fn cited(entry: &Entry, spec: &Spec) -> Option<String> {
    let Clause { subject, predicate } = Clause::of(entry, spec)?;
    Some(format!("{subject} {predicate} [{}]", entry.seq))
}

/// The name of the run's database.
pub(super) fn database(spec: &Spec) -> &'static str {
    match spec.engine.store.as_str() {
        "postgres" => "PostgreSQL",
        "sqlite" => "SQLite",
        _ => "the database",
    }
}

/// The short name of a row: `sku-001`, `row 1`.
pub(super) fn name(row: &RowRef) -> String {
    if row.table == TEST { format!("row {}", row.key) } else { row.key.to_string() }
}

/// Describes an action of the database, the broker or the network.
fn by_shop(entry: &Entry, spec: &Spec) -> Option<Clause> {
    let actor = actor_of(entry);
    let broker = |predicate: String| Clause::new("the broker", predicate);
    Some(match &entry.event {
        Event::EngineRefused { refusal: Refusal::SlotGone, .. } => {
            Clause::new(actor, "found no replication slot")
        }
        Event::EngineRefused { refusal, code } => {
            let statement = match step(entry) {
                "remember" => "inbox write",
                step @ ("read" | "write" | "commit") => step,
                _ => "statement",
            };
            let reason = refused(entry, *refusal);
            Clause::new(database(spec), format!("refused {actor}'s {statement} ({reason}, code {code})"))
        }
        Event::Delivered { message, delivery: 2.., doubled: false, .. } => {
            broker(format!("redelivered {} to {actor}", message.id))
        }
        Event::AckLost { message } => Clause::new(format!("the acknowledgement of {message}"), "was lost"),
        Event::ConfirmLost { message } => {
            Clause::new(format!("the broker's confirmation of {message}"), "was lost")
        }
        Event::SendFailed { message } => Clause::new(format!("the send of {message}"), "failed"),
        Event::CommitRefused { generation, .. } => {
            broker(format!("refused {actor}'s commit from generation {generation}"))
        }
        Event::InFlight(moved) => Clause::new("the network", in_transit(moved)?),
        Event::DeadLettered(letter) => {
            let reason = match letter.reason.as_str() {
                UNREADABLE => " as unreadable",
                TOO_EARLY | TOO_FAR_AHEAD => " as too early",
                _ => "",
            };
            broker(format!("dead-lettered {}{reason} after delivery {}", letter.message, letter.deliveries))
        }
        Event::Stuck(stuck) if stuck.behind > 0 => {
            Clause::new(stuck.message.as_str(), format!("blocked partition {}", stuck.partition))
        }
        Event::Stuck(stuck) => {
            Clause::new(stuck.message.as_str(), format!("failed on all {} deliveries", stuck.deliveries))
        }
        Event::Redriven(letter) => {
            Clause::new(letter.message.as_str(), "was redriven from the dead-letter queue")
        }
        Event::Rebalanced(change) => {
            broker(format!("moved partition {} from {} to {}", change.partition, change.from, change.to))
        }
        Event::OutageBegan(outage) => {
            let port = outage.port.name();
            let subject = match outage.port.node() {
                Some(_) => format!("the lock service's {port}"),
                None => format!("the {port}"),
            };
            Clause::new(
                subject,
                if outage.manner == OutageMode::Stall { "stalled" } else { "became unreachable" },
            )
        }
        _ => return None,
    })
}

fn refused(entry: &Entry, refusal: Refusal) -> &'static str {
    match refusal {
        Refusal::Busy => "busy",
        Refusal::LockTimeout => "lock timeout",
        Refusal::TimedOut => "timeout",
        Refusal::StaleSnapshot => "stale snapshot",
        Refusal::Deadlock => "deadlock",
        Refusal::Constraint => "constraint violation",
        Refusal::Duplicate => "duplicate key",
        Refusal::Serialization if entry.is_row_changed() == Some(true) => "concurrent update",
        Refusal::Serialization => "serialization failure",
        _ => "error",
    }
}

fn in_transit(moved: &InFlightAction) -> Option<String> {
    let message = &moved.message;
    Some(match (moved.act, moved.passed()) {
        (InFlightActionKind::Hold, _) => format!("delayed {message}"),
        (InFlightActionKind::Drop, _) => format!("dropped a delivery of {message}"),
        (InFlightActionKind::Double, _) => format!("duplicated {message}"),
        (InFlightActionKind::Put, Some(passed)) => format!("moved {message} ahead of {passed}"),
        (InFlightActionKind::Put, None) => format!("moved {message} to the back"),
        _ => return None,
    })
}

/// Describes a failure of an actor's process, connection or request.
fn failure(entry: &Entry) -> Option<String> {
    Some(match &entry.event {
        Event::Crashed => format!("crashed {}", super::step::before(step(entry), "could")),
        Event::Vanished => "went down".to_owned(),
        Event::Paused { .. } => "was paused".to_owned(),
        Event::CutOff(cut) => format!("lost its {} connection at the {} step", cut.port.name(), step(entry)),
        Event::Unreachable { port } => format!("could not reach the {port}"),
        Event::NoAnswer(call) if call.answered => "lost the response in transit".to_owned(),
        Event::NoAnswer(_) => "got no response".to_owned(),
        Event::CallAnswered { status, .. } if *status >= REFUSED_FROM => format!("got status {status}"),
        Event::OperationEnded { outcome } => match outcome {
            Outcome::Done => "reported success",
            Outcome::Refused(Reason::SoldOut) => "was refused as sold out",
            Outcome::Refused(Reason::NotCovered) => "was declined for insufficient funds",
            Outcome::Refused(Reason::GaveUp) => "ran out of attempts",
            Outcome::Refused(Reason::NotThere) => "tried to change an order that did not exist",
            Outcome::Refused(_) => "reported a failure",
            Outcome::Unknown(_) => "did not learn the outcome",
        }
        .to_owned(),
        _ => return None,
    })
}

/// Describes what an actor did with a message or a request.
fn on_messages(entry: &Entry) -> Option<String> {
    let id = operation(entry);
    Some(match &entry.event {
        Event::Published { message, .. } if step(entry) == "retry" => {
            format!("moved {} to the retry topic", message.id)
        }
        Event::Published { message, .. } => format!("published {}", message.id),
        Event::Delivered { message, .. } => format!("received {}", message.id),
        Event::Acked { message } => format!("acknowledged {message}"),
        Event::Skipped { message, .. } => format!("skipped {message} after a failure"),
        Event::CommittedPast { message, offset } => format!("committed offset {offset}, past {message}"),
        Event::Nacked { message, .. } if step(entry) == "seek" => {
            format!("failed to process {message} and went back to its offset")
        }
        Event::Nacked { message, reason, .. } => match reason.as_str() {
            UNREADABLE => format!("rejected {message} as unreadable"),
            TOO_EARLY => format!("requeued {message} because its predecessor was missing"),
            TOO_FAR_AHEAD => format!("requeued {message} as too far ahead for the buffer"),
            TRY_LATER => format!("returned {message} for a retry"),
            _ => format!("failed to process {message}"),
        },
        Event::Recalled { message, known: false } => format!("did not find {message} in its cache"),
        Event::Called { request, to: None } if request.method == "PUT" => {
            format!("set the provider's charge to {} cents for {id}", number(&request.body, "amount")?)
        }
        Event::Called { request, to } => {
            let key = request.key.as_ref().map(|key| format!(" with key {key}")).unwrap_or_default();
            let verb = if to.is_some() { "requested" } else { "called the provider for" };
            format!("{verb} {id}{key}")
        }
        Event::Note { .. } => match SlotChange::of(entry)? {
            SlotChange::Made => "created a replication slot, which only captures later commits".to_owned(),
            _ => "dropped the replication slot".to_owned(),
        },
        _ => return None,
    })
}

/// Describes what an actor did in the database.
fn on_rows(entry: &Entry) -> Option<String> {
    Some(match &entry.event {
        Event::OperationBegan { row, quantity, to: Some(to) } => {
            format!("began a transfer of {quantity} from {} to {}", row.key, to.key)
        }
        Event::OperationBegan { row, .. } if row.table == ORDERS => format!("began {}", row.key),
        Event::OperationBegan { row, quantity, .. } => format!("asked for {quantity} of {}", row.key),
        Event::Read { row, found: Some(found), .. }
        | Event::FenceRaised(FenceRaised { row, found: Some(found), .. }) => {
            format!("read {} from {}", found.amount, name(row))
        }
        Event::Found { rows, multiple_of } => {
            let asked = multiple_of.map_or("all rows".to_owned(), |number| format!("multiples of {number}"));
            let amounts: Vec<String> = rows.iter().map(|row| row.counter.amount.to_string()).collect();
            let found = if amounts.is_empty() { "none".to_owned() } else { amounts.join(", ") };
            format!("selected {asked} (found {found})")
        }
        Event::Wrote { row, now, overwrote, .. } if overwrote.is_empty() => {
            format!("inserted {} with {}", name(row), now.amount)
        }
        Event::Wrote { row, now, basis: Basis::Statement, .. } => {
            format!("updated {} to {}", name(row), now.amount)
        }
        Event::Wrote { row, now, .. } => format!("wrote {} to {}", now.amount, name(row)),
        Event::Blocked { lock, by } if let [holder] = by.as_slice() => {
            format!("waited behind {holder} for {lock}")
        }
        Event::Queued { lock, behind } => format!("waited behind {behind} for {lock}"),
        Event::Blocked { lock, .. } => format!("waited for {lock}"),
        Event::Conflict { .. } | Event::Insufficient { .. } => "ran an update that matched no row".to_owned(),
        Event::Committed => "committed".to_owned(),
        Event::RolledBack => "rolled back".to_owned(),
        Event::Looked { row, found: None } => {
            let table = if row.table == VIEW { "view" } else { &row.table };
            format!("did not find {} in the {table}", row.key)
        }
        Event::Looked { row, found: Some(state) } if row.table == SOURCE => {
            format!("fetched {} as {}", row.key, field(state, "status")?)
        }
        Event::Looked { row, found: Some(found) } => match number(found, "version") {
            Some(version) => format!("read version {version} of {}", row.key),
            None => format!("read {row}"),
        },
        Event::Pruned(pruned) => format!("deleted expired ids from the {}", pruned.table),
        Event::Stored { .. } => {
            let record = stored(entry)?;
            let known = on_checkout(record).or_else(|| on_record(record, operation(entry)));
            known.unwrap_or_else(|| match record.effect {
                Effect::Unchanged => format!("left {} unchanged", record.row),
                _ => format!("wrote {}", record.row),
            })
        }
        _ => return None,
    })
}

fn on_record(Stored { row, effect, now }: Stored<'_>, id: &str) -> Option<String> {
    let key = &row.key;
    Some(match (row.table.as_str(), effect) {
        (VIEW, Effect::Unchanged) => format!("did not apply {id}"),
        (VIEW, _) => match (number(now, "previous_version"), number(now, "version")) {
            (Some(before), Some(after)) if before > after => {
                format!("overwrote version {before} with {id}, version {after}")
            }
            _ => format!("applied {id}"),
        },
        (PROGRESS, Effect::Unchanged) => format!("skipped {id} as stale"),
        (INBOX, Effect::Unchanged) => format!("skipped {key} as already in the inbox"),
        (_, Effect::Unchanged) => return None,
        (PROGRESS, _) => format!("processed {id}"),
        (INBOX, Effect::Inserted) => format!("recorded {key} in the inbox"),
        (LEDGER, _) | (PAYMENTS, Effect::Inserted) => {
            format!("charged {} cents for {id}", number(now, "amount")?)
        }
        (PAYMENTS, _) => format!("set the charge for {key} to {} cents", number(now, "amount")?),
        (SHIPMENTS, _) => format!("created a shipment for {}", field(now, EVENT)?),
        (BUFFER, Effect::Inserted) => format!("buffered {}", field(now, EVENT)?),
        (OUTBOX, Effect::Inserted) => format!("inserted {key} into the outbox"),
        (OUTBOX, _) => match field(now, "state")?.as_str() {
            PARKED => format!("parked {key} as unreadable"),
            WAITS => format!("repaired {key}"),
            _ => return None,
        },
        (ORDERS, _) => match field(now, EVENT).filter(|event| !event.is_empty()) {
            Some(event) => format!("wrote {event} to the orders table"),
            None => format!("marked {key} as {}", field(now, "status")?),
        },
        _ => return None,
    })
}

/// Describes a step of a saga, or its compensation.
fn on_checkout(Stored { row, now, .. }: Stored<'_>) -> Option<String> {
    let action = match (row.table.as_str(), field(now, "state")?.as_str()) {
        (RESERVATIONS, TAKEN) => "reserved the goods",
        (PAYMENTS, TAKEN) => "took the payment",
        (PARCELS, TAKEN) => "shipped the parcel",
        (RESERVATIONS, CANCELLED) => "cancelled the reservation",
        (PAYMENTS, CANCELLED) => "cancelled the payment",
        (PARCELS, CANCELLED) => "cancelled the shipment",
        (RESERVATIONS, _) => "had its reservation declined",
        (PAYMENTS, _) => "had its payment declined",
        (PARCELS, _) => "had its shipment declined",
        _ => return None,
    };
    Some(action.to_owned())
}
