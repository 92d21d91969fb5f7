//! Describes entries about leases, fencing and process pauses.

use model::journal::event::{Entry, Event, FenceRaised, LeaseReleased};

use super::writer;
use crate::ui::units::duration;

/// Follows the description of a late but accepted release, which the entry alone does not show.
pub(super) const RAN_OUT: &str = " It had expired, but no other client had acquired it.";

/// Describes entries about leases and fencing tokens.
pub(super) fn lease_action(entry: &Entry) -> String {
    match &entry.event {
        Event::LeaseGranted { lease, token, until_us: Some(until_us) } if *until_us <= entry.at_us => {
            format!(
                "acquires the lease on {lease}, with token {token}. It expires before the response arrives."
            )
        }
        Event::LeaseGranted { lease, token, until_us } => {
            let left = until_us.map(|until_us| duration(until_us.saturating_sub(entry.at_us)));
            let left = left
                .map_or_else(|| "for as long as its session lasts".to_owned(), |left| format!("for {left}"));
            format!("acquires the lease on {lease} {left}, with token {token}.")
        }
        Event::LeaseRefused { lease, no_majority: Some(node) } => {
            format!("requests the lease on {lease} from node {node}, which has no quorum and grants nothing.")
        }
        Event::LeaseRefused { lease, .. } => {
            format!("requests the lease on {lease}, but another client holds it.")
        }
        Event::LeaseReleased(LeaseReleased { lease, freed: Some(freed), .. }) => {
            format!("releases the lease on {lease}, which {} holds by now.", freed.holder)
        }
        Event::LeaseReleased(LeaseReleased { lease, was_held: true, .. }) => {
            format!("releases the lease on {lease}.")
        }
        Event::LeaseReleased(LeaseReleased { lease, no_majority: Some(node), .. }) => format!(
            "releases the lease on {lease} at node {node}, which has no quorum, so the other nodes do not learn of it."
        ),
        Event::LeaseReleased(LeaseReleased { lease, .. }) => {
            format!("releases the lease on {lease}, but no longer holds it.")
        }
        Event::FenceRaised(FenceRaised { row, token, found: Some(found) }) => format!(
            "sets the fencing token of {row} to {token} and reads it: {} left{}.",
            found.amount,
            writer("last written by", &found.last_op)
        ),
        Event::FenceRaised(FenceRaised { row, token, found: None }) => {
            format!("finds a newer fencing token than {token} on {row}, and reads nothing.")
        }
        Event::Fenced { row, token } => {
            format!("is fenced off from {row}: token {token} is too old. Nothing is written.")
        }
        Event::PauseBegan { for_us } => format!("is paused for {}.", duration(*for_us)),
        Event::Paused { for_us } => {
            format!("resumes after a pause of {}, without noticing it.", duration(*for_us))
        }
        other => other.name().into(),
    }
}
