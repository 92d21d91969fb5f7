//! Chooses the mark for an entry that needs no earlier context.

use super::{MarkKind, SpanKind, leases};
use crate::checks::mail::is_relay;
use crate::journal::event::{Entry, Event, Lock, OperationKind, Outcome, Refusal};
use crate::spec::names::{MACHINE_DOWN_LABEL, PAUSED_LABEL};

/// Returns the kind and label of the span that an entry starts, if any.
pub(super) fn span_shape(entry: &Entry) -> Option<(SpanKind, String)> {
    Some(match &entry.event {
        Event::OperationBegan { .. } => {
            (SpanKind::Operation, entry.operation.as_deref().unwrap_or_default().to_owned())
        }
        Event::Delivered { message, .. } => (SpanKind::Operation, message.id.to_string()),
        Event::TransactionBegan { mode } => (SpanKind::Transaction, mode.clone()),
        Event::Blocked { lock, by } => {
            (SpanKind::Wait, format!("waits for {lock}, behind {}", by.join(", ")))
        }
        Event::Queued { lock, behind } => {
            (SpanKind::Wait, format!("queued by the schedule behind {behind} for {lock}"))
        }
        Event::Thought { .. } => (SpanKind::Pause, "thinks".into()),
        Event::Paused { .. } => (SpanKind::Stall, PAUSED_LABEL.into()),
        // A relay does not wait: it goes on to the next order.
        Event::LeaseRefused { lease, .. } if !is_relay(entry) => {
            (SpanKind::Wait, format!("waits for the lease of {lease}"))
        }
        Event::RetryPlanned { .. } => (SpanKind::Pause, "waits before the next attempt".into()),
        _ => return None,
    })
}

/// Returns the kind, label and row of an entry's mark, if it has one.
pub(super) fn shape(entry: &Entry) -> Option<(MarkKind, String, Option<String>)> {
    Some(match &entry.event {
        Event::Read { row, found, .. } => {
            let label = found.as_ref().map_or("nothing".into(), |counter| counter.amount.to_string());
            (MarkKind::Read, label, Some(row.to_string()))
        }
        Event::Found { rows, .. } => {
            let amounts: Vec<String> = rows.iter().map(|row| row.counter.amount.to_string()).collect();
            let label = if amounts.is_empty() { "nothing".into() } else { amounts.join(", ") };
            // A mark leads to one row at most.
            (
                MarkKind::Read,
                label,
                rows.first().filter(|_| rows.len() == 1).map(|found| found.row.to_string()),
            )
        }
        Event::Wrote { row, now, .. } => (MarkKind::Write, now.amount.to_string(), Some(row.to_string())),
        Event::Conflict { row, expected, found, .. } => {
            (MarkKind::Conflict, format!("wanted v{expected}, found v{found}"), Some(row.to_string()))
        }
        Event::Insufficient { row, .. } => (MarkKind::Insufficient, "too few".into(), Some(row.to_string())),
        Event::EngineRefused { refusal: Refusal::Deadlock, code } => {
            (MarkKind::Refused, format!("deadlock {code}"), None)
        }
        Event::EngineRefused { code, .. } => (MarkKind::Refused, format!("error {code}"), None),
        Event::RetryPlanned { next_attempt, .. } => {
            (MarkKind::Retry, format!("attempt {next_attempt}"), None)
        }
        Event::TransactionBegan { .. } => (MarkKind::Begin, "begin".into(), None),
        Event::Locked { lock } => {
            let row = if let Lock::Advisory { name } = lock { Some(name.to_string()) } else { None };
            (MarkKind::Begin, "locked".into(), row)
        }
        Event::Committed => (MarkKind::Commit, "commit".into(), None),
        Event::RolledBack => (MarkKind::Rollback, "rollback".into(), None),
        Event::Blocked { .. } => (MarkKind::Wait, "waits".into(), None),
        Event::Queued { .. } => (MarkKind::Wait, "queued".into(), None),
        Event::OperationEnded { outcome } => {
            let kind = match outcome {
                Outcome::Done => MarkKind::Done,
                Outcome::Refused(_) => MarkKind::NotDone,
                Outcome::Unknown(_) => MarkKind::Unknown,
            };
            (kind, outcome.words(OperationKind::of(entry.operation.as_deref())).into(), None)
        }
        Event::LeaseRefused { no_majority: None, .. } if is_relay(entry) => {
            (MarkKind::Insufficient, "taken".into(), None)
        }
        Event::PauseBegan { .. } => (MarkKind::Note, PAUSED_LABEL.into(), None),
        Event::Vanished => (MarkKind::Note, MACHINE_DOWN_LABEL.into(), None),
        Event::CrashLooped { .. } => (MarkKind::Note, "crash loop".into(), None),
        Event::Note { text } => (MarkKind::Note, text.clone(), None),
        Event::Departed { .. } => (MarkKind::Note, "choice skipped".into(), None),
        _ => return leases::shape(&entry.event),
    })
}
