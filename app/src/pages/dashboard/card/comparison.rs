//! Pairs the latest trigger's result with its counterpart, and chooses the step that the card offers next.

use lab::system::{Action, ActionResult, AnomalyKind, AnyAction, Link, ManualAction, Process, Protection};

/// The latest result beside the same trigger's result on the other side of its protection.
#[derive(Debug, Clone, PartialEq)]
pub struct Comparison {
    pub latest: ActionResult,
    pub other: Option<ActionResult>,
}

/// The step that the card's button takes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Sends a trigger.
    Send(Action),
    /// Delivers the held events.
    Release,
    /// Switches protections on (`true`) or off, and repeats the trigger.
    Switch(Vec<Protection>, bool),
}

/// The protections against a result's trigger. Each is enough, but held events need both of theirs.
pub fn guards(result: &ActionResult) -> &'static [Protection] {
    match result.trigger {
        _ if is_hold(result) => &[Protection::Dedup, Protection::Ordering],
        Action::Burst { .. } | Action::FlashSale { .. } => &[Protection::Stock],
        Action::LoseResponse {} => &[Protection::Requests],
        Action::Crash { target: Process::Service } | Action::Cut { target: Link::Broker } => {
            &[Protection::Publishing]
        }
        Action::Duplicate {} | Action::Crash { .. } => &[Protection::Dedup],
        Action::Reorder {} => &[Protection::Ordering],
        Action::SlowConsumer {} => &[Protection::Routing, Protection::Ordering],
        _ => &[],
    }
}

fn is_hold(result: &ActionResult) -> bool {
    result.sent == ManualAction::Hold {}.into()
}

const fn is_about_dead_letters(trigger: &Action) -> bool {
    matches!(trigger, Action::Poison {} | Action::Redrive {})
}

/// Whether a result belongs on the right: a protection against it was on, or it is the redrive after a poison message.
pub fn is_fixed(result: &ActionResult) -> bool {
    let mut switches = guards(result).iter().map(|guard| result.protections.is_on(*guard));
    if is_hold(result) {
        return switches.all(|is_on| is_on);
    }
    result.trigger == Action::Redrive {} || switches.any(|is_on| is_on)
}

fn are_comparable(one: &Action, other: &Action) -> bool {
    match (one, other) {
        (Action::Crash { .. } | Action::Cut { .. }, _) => one == other,
        _ => one.kind() == other.kind() || is_about_dead_letters(one) && is_about_dead_letters(other),
    }
}

impl Comparison {
    /// Picks from results that are sorted oldest first. The end of an outage or a sale completes the card of its start.
    pub fn of(results: &[ActionResult]) -> Option<Self> {
        let has_card = |result: &&ActionResult| {
            !matches!(result.trigger, Action::Restore { .. } | Action::EndSale {} | Action::Reset {})
                && result.sent != ManualAction::Release {}.into()
        };
        let latest = results.iter().rfind(has_card)?;
        let other = results.iter().rfind(|other| {
            let is_same_kind = match (&latest.sent, &other.sent) {
                (AnyAction::Trigger(latest), AnyAction::Trigger(other)) => are_comparable(latest, other),
                (latest, other) => latest == other,
            };
            has_card(other) && is_same_kind && is_fixed(other) != is_fixed(latest)
        });
        Some(Self { latest: latest.clone(), other: other.cloned() })
    }

    /// Hides how the latest trigger ended, while the stage still plays it.
    pub fn without_ending(self) -> Self {
        let ActionResult { action, sent, protections, ongoing, orders, error, .. } = self.latest;
        let mut latest = ActionResult::of(action, sent, protections);
        (latest.ongoing, latest.orders, latest.error) = (ongoing, orders, error);
        Self { latest, ..self }
    }

    pub fn has_two_sides(&self) -> bool {
        !guards(&self.latest).is_empty() || is_about_dead_letters(&self.latest.trigger)
    }

    pub fn next_step(&self) -> Step {
        let latest = &self.latest;
        match latest.trigger {
            _ if is_hold(latest) && latest.ongoing => return Step::Release,
            Action::Cut { target } if latest.ongoing => return Step::Send(Action::Restore { target }),
            Action::Poison {} => return Step::Send(Action::Redrive {}),
            Action::Redrive {} => return Step::Send(Action::Poison {}),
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
        if !missing.is_empty() {
            Step::Switch(missing, true)
        } else if guards.is_empty() {
            Step::Send(latest.trigger.clone())
        } else {
            Step::Switch(guards.to_vec(), false)
        }
    }
}

#[cfg(test)]
mod tests {
    use lab::system::Protections;

    use super::*;

    fn compare(triggers: &[(Action, Protections)]) -> Comparison {
        let results =
            (1..).zip(triggers).map(|(id, (trigger, all))| ActionResult::new(id, trigger.clone(), *all));
        Comparison::of(&results.collect::<Vec<_>>()).expect("a card")
    }

    #[test]
    fn counterpart_is_the_same_trigger_on_the_other_side() {
        let crash = |target| Action::Crash { target };
        let comparison = compare(&[
            (crash(Process::Consumer), Protections::OFF),
            (crash(Process::Service), Protections::OFF),
            (crash(Process::Consumer), Protections::ON),
            (crash(Process::Consumer), Protections::ON),
            (Action::Restore { target: Link::Broker }, Protections::ON),
        ]);
        assert_eq!(comparison.next_step(), Step::Switch(vec![Protection::Dedup], false));
        assert_eq!((comparison.latest.action, comparison.other.map(|other| other.action)), (4, Some(1)));
    }

    #[test]
    fn fix_covers_every_anomaly_of_the_result() {
        let mut comparison = compare(&[(Action::Duplicate {}, Protections::OFF)]);
        comparison.latest.anomalies.stale_views = 1;
        assert_eq!(comparison.next_step(), Step::Switch(vec![Protection::Dedup, Protection::Ordering], true));
    }
}
