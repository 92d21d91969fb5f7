//! The sentences for leases, fences and standstills.

use lab::event::{Entry, Event};
use lab::fold::{Span, SpanKind, Stage};

use super::writer;
use crate::words::units::duration;

/// After the sentence of a lease that was given back too late, and taken all the same: its entry alone does not say so.
pub(super) const RAN_OUT: &str = " It had run out, but nobody else had taken it.";

/// Whether an entry is such.
pub(super) fn had_run_out(stage: &Stage, entry: &Entry) -> bool {
    let Event::LeaseReleased { lease, token, was_held: true, .. } = &entry.event else { return false };
    let Some(lane) = entry.actor.as_deref().and_then(|actor| stage.lane(actor)) else { return false };
    let is_it = |span: &&Span| {
        span.kind == SpanKind::Lease
            && span.attempt == token.unsigned_abs()
            && span.label.ends_with(lease.as_str())
    };
    stage.lanes[lane]
        .spans
        .iter()
        .find(is_it)
        .is_some_and(|span| span.to_us.is_some_and(|end| end < entry.at_us))
}

/// Deeds that concern leases and fences.
pub(super) fn leased(entry: &Entry) -> String {
    match &entry.event {
        Event::LeaseGranted { lease, token, until_us } => {
            let left = until_us.map(|until_us| duration(until_us.saturating_sub(entry.at_us)));
            let left =
                left.map_or_else(|| "while its session lives".to_owned(), |left| format!("for {left}"));
            format!("is granted the lease of {lease} {left}, with token {token}.")
        }
        Event::LeaseRefused { lease, no_majority: Some(node) } => format!(
            "asks node {node} for the lease of {lease}: the node reaches no majority, so nothing is granted."
        ),
        Event::LeaseRefused { lease, .. } => format!("asks for the lease of {lease}: somebody else has it."),
        Event::LeaseReleased { lease, was_held: true, .. } => format!("gives the lease of {lease} back."),
        Event::LeaseReleased { lease, no_majority: Some(node), .. } => format!(
            "gives the lease of {lease} back to node {node}, which reaches no majority: nobody else hears of it."
        ),
        Event::LeaseReleased { lease, token, .. } => {
            format!(
                "gives the lease of {lease} back, but it had run out: token {token} is no longer the latest."
            )
        }
        Event::FenceRaised { row, token, found: Some(found) } => format!(
            "raises the fence of {row} to {token} and reads it: {} left{}.",
            found.amount,
            writer("last written by", &found.last_op)
        ),
        Event::FenceRaised { row, token, found: None } => {
            format!("finds the fence of {row} above its token {token}, and reads nothing.")
        }
        Event::Fenced { row, token } => {
            format!("is turned away by the fence of {row}: token {token} is too old. Nothing is written.")
        }
        Event::Paused { for_us } => {
            format!("wakes up: it has stood still for {}, and does not know it.", duration(*for_us))
        }
        other => other.name().into(),
    }
}
