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

/// Whether a switch was in a position that withstands the result's trigger. Only a pause defeats an unfenced lock.
fn withstands(result: &ActionResult, guard: Protection) -> bool {
    let is_unfenced = guard == Protection::Stock && result.protections.stock == Stock::UnfencedLock;
    result.protections.is_safe(guard, result.replicas)
        && !(guard == Protection::Dedup && has_forgotten(result))
        || is_unfenced && !result.trigger.description().expires_lease()
}

/// Whether a result belongs on the right: a protection against it was on, or it is the redrive after a poison message.
pub fn is_fixed(result: &ActionResult) -> bool {
    let mut switches = guards(result).iter().map(|guard| withstands(result, *guard));
    if is_hold(result) {
        return switches.all(|is_on| is_on);
    }
    result.trigger == Action::Redrive {} || switches.any(|is_on| is_on)
}

fn are_comparable(one: &Action, other: &Action) -> bool {
    one.trigger() == other.trigger() || is_about_dead_letters(one) && is_about_dead_letters(other)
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
        let ActionResult {
            action,
            trigger,
            protections,
            replicas,
            inbox_keeps_s,
            ongoing,
            orders,
            error,
            ..
        } = self.latest;
        let mut latest = ActionResult::new(action, trigger, protections);
        (latest.replicas, latest.inbox_keeps_s) = (replicas, inbox_keeps_s);
        (latest.ongoing, latest.orders, latest.error) = (ongoing, orders, error);
        Self { latest, ..self }
    }

    pub fn has_two_sides(&self) -> bool {
        !guards(&self.latest).is_empty() || is_about_dead_letters(&self.latest.trigger)
    }

    /// An empty result with the settings of the side that has not been tried.
    pub fn untried(&self) -> ActionResult {
        let latest = &self.latest;
        let (protections, replicas) = match self.next_step() {
            FollowUp::AddReplica => (latest.protections, 2),
            FollowUp::Choose(stock) => (latest.protections.with_stock(stock), latest.replicas),
            _ if is_fixed(latest) => (Protections::OFF, latest.replicas),
            _ => (latest.protections.all_on(latest.replicas), latest.replicas),
        };
        let mut untried = ActionResult::new(0, latest.trigger.clone(), protections);
        untried.replicas = replicas;
        untried
    }

    pub fn next_step(&self) -> FollowUp {
        let latest = &self.latest;
        match latest.trigger {
            Action::Hold {} if latest.ongoing => return FollowUp::Send(Action::Release {}),
            Action::Cut { target } if latest.ongoing => return FollowUp::Send(Action::Restore { target }),
            Action::Poison {} => return FollowUp::Send(Action::Redrive {}),
            Action::Redrive {} => return FollowUp::Send(Action::Poison {}),
            _ => {}
        }
        let guards = guards(latest);
        let mut missing = if is_fixed(latest) { Vec::new() } else { guards.to_vec() };
        missing.retain(|guard| !latest.protections.is_on(*guard));
        for kind in AnomalyKind::ALL.iter().filter(|kind| latest.anomalies.of(**kind) > 0) {
            let guard = kind.protection();
            if !latest.protections.is_on(guard) && !missing.contains(&guard) {
                missing.push(guard);
            }
        }
        let Protections { stock, ordering, .. } = latest.protections;
        let expires_lease = latest.trigger.description().expires_lease();
        match (&latest.trigger, stock) {
            (_, Stock::UnfencedLock) if expires_lease => FollowUp::Choose(Stock::DistributedLock),
            (_, Stock::Mutex) if guards == [Protection::Stock] && !is_fixed(latest) => {
                FollowUp::Choose(Protections::ON.stock)
            }
            _ if has_forgotten(latest) => FollowUp::KeepIds,
            _ if !missing.is_empty() => FollowUp::Switch(missing, true),
            _ if expires_lease => FollowUp::Choose(Stock::UnfencedLock),
            (_, Stock::Mutex) if guards == [Protection::Stock] => FollowUp::AddReplica,
            (Action::Burst { .. }, Stock::SingleWriter) => FollowUp::ShowCost(Action::HotKey {}),
            _ if guards == [Protection::Ordering] && ordering == Ordering::Buffer => {
                FollowUp::ShowCost(Action::Poison {})
            }
            (trigger, _) if guards.is_empty() => FollowUp::Send(trigger.clone()),
            _ => FollowUp::Switch(guards.to_vec(), false),
        }
    }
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
        assert_eq!((pair.latest.action, pair.other.map(|other| other.action)), (4, Some(1)));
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
            assert_eq!((is_fixed(&pair.latest), pair.next_step()), (holds, step));
            assert_eq!(is_fixed(&pair.untried()), !holds);
        }
    }

    #[test]
    fn an_inbox_that_has_forgotten_is_no_fix() {
        let mut pair = compare(&[(Action::Duplicate {}, Protections::ON)]);
        pair.latest.inbox_keeps_s = Some(2);
        assert!(is_fixed(&pair.latest));
        pair.latest.anomalies.double_shipments = 1;
        assert_eq!((is_fixed(&pair.latest), pair.next_step()), (false, FollowUp::KeepIds));
    }

    #[test]
    fn fix_covers_every_anomaly_of_the_result() {
        let mut pair = compare(&[(Action::Duplicate {}, Protections::OFF)]);
        pair.latest.anomalies.stale_views = 1;
        assert_eq!(pair.next_step(), FollowUp::Switch(vec![Protection::Dedup, Protection::Ordering], true));
    }
}
