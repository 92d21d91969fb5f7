//! Pairs the latest trigger's result with its counterpart, and chooses the step that the stage offers next.

use model::shop::{Action, ActionResult, AnomalyKind, Ordering, Protection, Protections, Stock};

/// The latest result beside the same trigger's result on the other side of its protection.
#[derive(Debug, Clone, PartialEq)]
pub struct Pair {
    pub latest: ActionResult,
    pub other: Option<ActionResult>,
}

/// The step that the stage's button takes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FollowUp {
    /// Sends a trigger.
    Send(Action),
    /// Sends the trigger that shows what the protection costs.
    ShowCost(Action),
    /// Chooses a protection of the stock, and repeats the trigger.
    Choose(Stock),
    /// Repeats the trigger with a mutex on two replicas.
    AddReplica,
    /// Repeats the trigger with an inbox that never forgets.
    KeepIds,
    /// Switches protections on (`true`) or off, and repeats the trigger.
    Switch(Vec<Protection>, bool),
}

/// The protections against a result's trigger. Each is enough, but held events need both of theirs.
pub fn guards(result: &ActionResult) -> &'static [Protection] {
    result.trigger.description().protections
}

fn is_hold(result: &ActionResult) -> bool {
    result.trigger == (Action::Hold {})
}

const fn is_about_dead_letters(trigger: &Action) -> bool {
    matches!(trigger, Action::Poison {} | Action::Redrive {})
}

/// Whether a copy got past an inbox that was on, but had a retention.
fn has_forgotten(result: &ActionResult) -> bool {
    let repeated = result.anomalies.double_shipments + result.anomalies.double_compensations;
    repeated > 0 && result.inbox_keeps_s.is_some() && result.protections.is_on(Protection::Dedup)
}

/// Whether a switch was in a position that withstands the result's trigger.
fn withstands(result: &ActionResult, guard: Protection) -> bool {
    if guard == Protection::Dedup && has_forgotten(result) {
        return false;
    }
    // An unfenced lock is not safe in general, but only a trigger that lets its lease expire defeats it.
    let is_unfenced = guard == Protection::Stock && result.protections.stock == Stock::UnfencedLock;
    if is_unfenced && !result.trigger.description().expires_lease() {
        return true;
    }
    result.protections.is_safe(guard, result.replicas)
}

/// Whether a result belongs on the right: a protection against it was on, or it is the redrive after a poison message.
pub fn is_fixed(result: &ActionResult) -> bool {
    if result.trigger == (Action::Redrive {}) {
        return true;
    }
    let guards = guards(result);
    if is_hold(result) {
        return guards.iter().all(|guard| withstands(result, *guard));
    }
    guards.iter().any(|guard| withstands(result, *guard))
}

/// The protections that were off, and would have stopped the result's trigger or one of its anomalies.
fn missing_protections(result: &ActionResult) -> Vec<Protection> {
    let mut missing = Vec::new();
    if !is_fixed(result) {
        missing.extend(guards(result));
    }
    for &kind in AnomalyKind::ALL {
        if result.anomalies.of(kind) > 0 && !missing.contains(&kind.protection()) {
            missing.push(kind.protection());
        }
    }
    missing.retain(|protection| !result.protections.is_on(*protection));
    missing
}

fn are_comparable(one: &Action, other: &Action) -> bool {
    let both_about_dead_letters = is_about_dead_letters(one) && is_about_dead_letters(other);
    one.trigger() == other.trigger() || both_about_dead_letters
}

impl Pair {
    /// Picks from results that are sorted oldest first. The end of an outage or a sale completes the card of its start.
    pub fn of(results: &[ActionResult]) -> Option<Self> {
        let has_card = |result: &&ActionResult| result.trigger.description().has_card;
        let latest = results.iter().rfind(has_card)?;
        let other = results.iter().rfind(|other| {
            has_card(other)
                && are_comparable(&latest.trigger, &other.trigger)
                && is_fixed(other) != is_fixed(latest)
        });
        Some(Self { latest: latest.clone(), other: other.cloned() })
    }

    /// Hides how the latest trigger ended, while the stage still plays it.
    pub fn without_ending(self) -> Self {
        let whole = self.latest;
        let latest = ActionResult {
            replicas: whole.replicas,
            inbox_keeps_s: whole.inbox_keeps_s,
            ongoing: whole.ongoing,
            orders: whole.orders,
            error: whole.error,
            ..ActionResult::new(whole.action, whole.trigger, whole.protections)
        };
        Self { latest, other: self.other }
    }

    pub fn has_two_sides(&self) -> bool {
        !guards(&self.latest).is_empty() || is_about_dead_letters(&self.latest.trigger)
    }

    /// An empty result with the settings of the side that has not been tried.
    pub fn untried(&self) -> ActionResult {
        let latest = &self.latest;
        let mut untried = ActionResult::new(0, latest.trigger.clone(), latest.protections);
        untried.replicas = latest.replicas;
        match self.next_step() {
            FollowUp::AddReplica => untried.replicas = 2,
            FollowUp::Choose(stock) => untried.protections = latest.protections.with_stock(stock),
            _ if is_fixed(latest) => untried.protections = Protections::OFF,
            _ => untried.protections = latest.protections.all_on(latest.replicas),
        }
        untried
    }

    /// The step that the stage's button offers after the latest trigger.
    pub fn next_step(&self) -> FollowUp {
        let latest = &self.latest;
        if let Some(trigger) = second_half(latest) {
            return FollowUp::Send(trigger);
        }
        if let Some(fix) = fix_for(latest) {
            return fix;
        }
        challenge_for(latest)
    }
}

/// The trigger that ends what a result has begun. Poison and redrive lead to each other.
fn second_half(result: &ActionResult) -> Option<Action> {
    match result.trigger {
        Action::Hold {} if result.ongoing => Some(Action::Release {}),
        Action::Cut { target } if result.ongoing => Some(Action::Restore { target }),
        Action::Poison {} => Some(Action::Redrive {}),
        Action::Redrive {} => Some(Action::Poison {}),
        _ => None,
    }
}

/// Whether a mutex was all that stood against the result's trigger.
fn relies_on_mutex(result: &ActionResult) -> bool {
    result.protections.stock == Stock::Mutex && guards(result) == [Protection::Stock]
}

/// The step that would protect the shop against a result's trigger, if it was not protected.
fn fix_for(result: &ActionResult) -> Option<FollowUp> {
    if result.protections.stock == Stock::UnfencedLock && result.trigger.description().expires_lease() {
        return Some(FollowUp::Choose(Stock::DistributedLock));
    }
    if relies_on_mutex(result) && !is_fixed(result) {
        return Some(FollowUp::Choose(Protections::ON.stock));
    }
    if has_forgotten(result) {
        return Some(FollowUp::KeepIds);
    }
    let missing = missing_protections(result);
    if missing.is_empty() {
        return None;
    }
    Some(FollowUp::Switch(missing, true))
}

/// The step for a shop that needs no fix. It shows the protection's limit or its cost, or else the shop without it.
fn challenge_for(result: &ActionResult) -> FollowUp {
    let guards = guards(result);
    if result.trigger.description().expires_lease() {
        return FollowUp::Choose(Stock::UnfencedLock);
    }
    if relies_on_mutex(result) {
        return FollowUp::AddReplica;
    }
    if matches!(result.trigger, Action::Burst { .. }) && result.protections.stock == Stock::SingleWriter {
        return FollowUp::ShowCost(Action::HotKey {});
    }
    if guards == [Protection::Ordering] && result.protections.ordering == Ordering::Buffer {
        return FollowUp::ShowCost(Action::Poison {});
    }
    if guards.is_empty() {
        return FollowUp::Send(result.trigger.clone());
    }
    FollowUp::Switch(guards.to_vec(), false)
}

#[cfg(test)]
mod tests {
    use model::shop::{Link, Process};

    use super::*;

    fn compare(triggers: &[(Action, Protections)]) -> Pair {
        let results =
            (1..).zip(triggers).map(|(id, (trigger, all))| ActionResult::new(id, trigger.clone(), *all));
        Pair::of(&results.collect::<Vec<_>>()).expect("a card")
    }

    #[test]
    fn counterpart_is_the_same_trigger_on_the_other_side() {
        let crash = |target| Action::Crash { target };
        let pair = compare(&[
            (crash(Process::Consumer), Protections::OFF),
            (crash(Process::Service), Protections::OFF),
            (crash(Process::Consumer), Protections::ON),
            (crash(Process::Consumer), Protections::ON),
            (Action::Restore { target: Link::Broker }, Protections::ON),
        ]);
        assert_eq!(pair.next_step(), FollowUp::Switch(vec![Protection::Dedup], false));
        assert_eq!(pair.latest.action, 4);
        assert_eq!(pair.other.map(|other| other.action), Some(1));
    }

    #[test]
    fn a_lock_is_judged_against_its_trigger_and_the_replicas() {
        const BURST: Action = Action::Burst { clients: None };
        for (trigger, stock, replicas, holds, step) in [
            (BURST, Stock::Mutex, 1, true, FollowUp::AddReplica),
            (BURST, Stock::Mutex, 2, false, FollowUp::Choose(Stock::Optimistic)),
            (BURST, Stock::UnfencedLock, 2, true, FollowUp::Switch(vec![Protection::Stock], false)),
            (Action::PauseHolder {}, Stock::UnfencedLock, 1, false, FollowUp::Choose(Stock::DistributedLock)),
            (Action::PauseHolder {}, Stock::DistributedLock, 1, true, FollowUp::Choose(Stock::UnfencedLock)),
        ] {
            let mut pair = compare(&[(trigger, Protections::ON.with_stock(stock))]);
            pair.latest.replicas = replicas;
            let pair = pair.without_ending();
            assert_eq!(is_fixed(&pair.latest), holds);
            assert_eq!(pair.next_step(), step);
            assert_eq!(is_fixed(&pair.untried()), !holds);
        }
    }

    #[test]
    fn an_inbox_that_has_forgotten_is_no_fix() {
        let mut pair = compare(&[(Action::Duplicate {}, Protections::ON)]);
        pair.latest.inbox_keeps_s = Some(2);
        assert!(is_fixed(&pair.latest));
        pair.latest.anomalies.double_shipments = 1;
        assert!(!is_fixed(&pair.latest));
        assert_eq!(pair.next_step(), FollowUp::KeepIds);
    }

    #[test]
    fn fix_covers_every_anomaly_of_the_result() {
        let mut pair = compare(&[(Action::Duplicate {}, Protections::OFF)]);
        pair.latest.anomalies.stale_views = 1;
        assert_eq!(pair.next_step(), FollowUp::Switch(vec![Protection::Dedup, Protection::Ordering], true));
    }
}
