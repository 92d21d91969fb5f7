//! Chooses the trigger that lets the fault behind an anomaly strike again.

use model::journal::event::Event;
use model::shop::{Action, AnomalyKind, Evidence, Link, Protection, Setting, Trigger};

/// Adds the trigger to the evidence, if one can repeat its cause. `struck_by` is the newest trigger that has its orders.
pub(super) fn add(evidence: Evidence, struck_by: Option<Action>) -> Evidence {
    if evidence.setting != Some(Setting::InboxKeepsS) {
        return Evidence { trigger: trigger(&evidence, struck_by), ..evidence };
    }
    // The inbox had forgotten the event. It would drop a copy that comes at once, so the copy must be as late again.
    if evidence.kind == AnomalyKind::DoubleShipments
        && let Some(delay_s) = delay_s(&evidence)
    {
        return Evidence {
            trigger: Some(Action::Duplicate {}),
            duplicate_delay_s: Some(delay_s),
            ..evidence
        };
    }
    Evidence { trigger: None, duplicate_delay_s: None, ..evidence }
}

fn trigger(evidence: &Evidence, struck_by: Option<Action>) -> Option<Action> {
    let own = struck_by.as_ref().map(Action::trigger);
    let action = match (evidence.kind, own) {
        // The trigger that struck the orders causes this kind of anomaly, so it is simply pressed again.
        (AnomalyKind::LostUpdates | AnomalyKind::Oversold, Some(Trigger::PauseHolder))
        | (AnomalyKind::LostEvents, Some(Trigger::CrashService))
        | (AnomalyKind::StaleViews, Some(Trigger::SlowConsumer | Trigger::AddPartition))
        | (
            AnomalyKind::DoubleShipments,
            Some(Trigger::CrashRelay | Trigger::CrashConsumer | Trigger::Rebalance),
        ) => struck_by?,
        (_, Some(Trigger::Replay)) | (AnomalyKind::DoubleCompensations, _) => return None,
        (AnomalyKind::LostUpdates | AnomalyKind::Oversold, _) => Action::Burst { clients: None },
        (AnomalyKind::DuplicateOrders, _) => Action::LoseResponse {},
        (AnomalyKind::LostEvents, _) => Action::Cut { target: Link::Broker },
        (AnomalyKind::DoubleShipments, _) => Action::Duplicate {},
        (AnomalyKind::StaleViews, _) if evidence.protections.contains(&Protection::Routing) => {
            Action::SlowConsumer {}
        }
        (AnomalyKind::StaleViews, _) => Action::Reorder {},
        // No trigger loses the event "cancelled".
        (AnomalyKind::StrandedUnits, _) if evidence.protections == [Protection::Publishing] => return None,
        (AnomalyKind::StrandedUnits, _) => Action::DeclinePayment {},
    };
    Some(action)
}

/// The seconds between an event's last two deliveries, if an injected copy can be as late.
fn delay_s(evidence: &Evidence) -> Option<u64> {
    let mut deliveries =
        evidence.entries.iter().rev().filter(|entry| matches!(entry.event, Event::Delivered { .. }));
    let copy = deliveries.next()?;
    let first = deliveries.next()?;
    let apart_us = copy.at_us.saturating_sub(first.at_us);
    // A delayed copy comes a little after its whole seconds, and that must not round up to one second more.
    let seconds = apart_us.saturating_sub(200_000).div_ceil(1_000_000);
    Setting::DuplicateDelayS.range().contains(&seconds).then_some(seconds)
}
