//! Describes entries about leases, fencing and process pauses.

use lab::event::{Entry, Event, FenceRaised, LeaseReleased};

use super::writer;
use crate::words::units::duration;

/// After the sentence of a lease that was given back too late, and taken all the same: its entry alone does not say so.
pub(super) const RAN_OUT: &str = " It had run out, but nobody else had taken it.";

/// Deeds that concern leases and fences.
pub(super) fn leased(entry: &Entry) -> String {
    match &entry.event {
        Event::LeaseGranted { lease, token, until_us: Some(until_us) } if *until_us <= entry.at_us => {
            format!(
                "is granted the lease of {lease}, with token {token}. It has run out before the answer comes."
            )
        }
        Event::LeaseGranted { lease, token, until_us } => {
            let left = until_us.map(|until_us| duration(until_us.saturating_sub(entry.at_us)));
            let left =
                left.map_or_else(|| "while its session lives".to_owned(), |left| format!("for {left}"));
            format!("is granted the lease of {lease} {left}, with token {token}.")
        }
        Event::LeaseRefused { lease, no_majority: Some(node) } => format!(
            "asks node {node} for the lease of {lease}: the node reaches no majority, so nothing is granted."
        ),
        Event::LeaseRefused { lease, .. } => {
            format!("asks for the lease of {lease}, and hears that somebody else has it.")
        }
        Event::LeaseReleased(LeaseReleased { lease, was_held: true, .. }) => {
            format!("gives the lease of {lease} back.")
        }
        Event::LeaseReleased(LeaseReleased { lease, no_majority: Some(node), .. }) => format!(
            "gives the lease of {lease} back to node {node}, which reaches no majority: nobody else hears of it."
        ),
        Event::LeaseReleased(LeaseReleased { lease, .. }) => {
            format!("gives the lease of {lease} back, but it had run out.")
        }
        Event::FenceRaised(FenceRaised { row, token, found: Some(found) }) => format!(
            "sets the fence of {row} to {token} and reads it: {} left{}.",
            found.amount,
            writer("last written by", &found.last_op)
        ),
        Event::FenceRaised(FenceRaised { row, token, found: None }) => {
            format!("finds the fence of {row} above its token {token}, and reads nothing.")
        }
        Event::Fenced { row, token } => {
            format!("is turned away by the fence of {row}: token {token} is too old. Nothing is written.")
        }
        Event::PauseBegan { for_us } => format!("stands still from now on, for {}.", duration(*for_us)),
        Event::Paused { for_us } => {
            format!("wakes up: it has stood still for {}, and does not know it.", duration(*for_us))
        }
        other => other.name().into(),
    }
}
