//! What all runs so far have shown: which moves conflict, and which actors and faults there are.

use std::collections::{BTreeSet, HashMap, HashSet};

use crate::point::{Choice, Key, Point};

/// The learned conflict relation. It only grows.
#[derive(Debug, Clone, Default)]
pub(crate) struct Conflicts {
    between_steps: HashMap<Key, BTreeSet<Key>>,
    pairs: usize,
    with_crashes: HashSet<Key>,
    with_expiries: HashSet<Key>,
    /// Each class with each of its actors.
    actors: BTreeSet<(usize, usize)>,
    has_faults: bool,
}

impl Conflicts {
    /// A number that grows whenever something is learned.
    pub(crate) fn size(&self) -> usize {
        let with_faults = self.with_crashes.len() + self.with_expiries.len();
        self.pairs + with_faults + self.actors.len() + usize::from(self.has_faults)
    }

    pub(crate) fn has_faults(&self) -> bool {
        self.has_faults
    }

    /// The steps of other actors that conflict with a step.
    pub(crate) fn of(&self, key: Key) -> impl Iterator<Item = Key> {
        self.between_steps.get(&key).into_iter().flatten().copied()
    }

    pub(crate) fn conflicts_with_fault(&self, key: Key) -> bool {
        self.with_crashes.contains(&key) || self.with_expiries.contains(&key)
    }

    /// Whether a step may as well come later, whatever happens in between. A crash undoes one that is not durable.
    pub(crate) fn can_wait(&self, step: &Choice, can_fault: bool) -> bool {
        let survives_a_crash = step.offered.is_durable && self.with_crashes.contains(&step.key);
        let meets_a_fault = survives_a_crash || self.with_expiries.contains(&step.key);
        !(self.between_steps.contains_key(&step.key) || can_fault && meets_a_fault)
    }

    /// Whether a cache may add or save this step without changing the run.
    pub(crate) fn is_harmless_read(&self, choice: &Choice) -> bool {
        choice.is_step() && choice.offered.is_read && !self.has_any(choice.key)
    }

    pub(crate) fn has_any(&self, key: Key) -> bool {
        self.between_steps.contains_key(&key) || self.conflicts_with_fault(key)
    }

    pub(crate) fn actors_of(&self, class: usize) -> impl Iterator<Item = usize> {
        self.actors.range((class, 0)..=(class, usize::MAX)).map(|(_, actor)| *actor)
    }

    /// Adds what a run has shown. `pairs` must be indexes into `points`.
    pub(crate) fn learn(&mut self, points: &[Point], pairs: &[(usize, usize)]) {
        for choice in points.iter().flat_map(|point| &point.choices) {
            self.actors.insert((choice.key.class, choice.actor()));
            self.has_faults |= !choice.is_step();
        }
        for (first, second) in pairs {
            for one in with_causes(&points[..*first], points[*first].taken()) {
                for other in with_causes(&points[..*second], points[*second].taken()) {
                    self.add(one, other);
                }
            }
        }
        self.learn_enabling(points);
    }

    /// A move conflicts with the steps of other actors that it enables or disables, as by taking or releasing a lock.
    fn learn_enabling(&mut self, points: &[Point]) {
        let mut last_open: Option<&Point> = None;
        for (depth, point) in points.iter().enumerate() {
            if let Some(before) = last_open {
                let is_missing_in = |point: &Point, step: &Choice| {
                    step.is_default && point.default_of(step.actor()).is_none()
                };
                let enabled = point.choices.iter().filter(|step| is_missing_in(before, step));
                // An offer with a forced step need not list the others.
                let disabled =
                    before.choices.iter().filter(|step| point.forced.is_none() && is_missing_in(point, step));
                for step in enabled.chain(disabled) {
                    for cause in with_causes(&points[..depth], step) {
                        self.add(before.taken(), cause);
                    }
                }
            }
            if point.forced.is_none() || !point.taken().is_step() {
                last_open = Some(point);
            }
        }
        // The run's end is a point without moves.
        if let Some(last) = last_open {
            let others =
                last.choices.iter().filter(|step| step.is_default && step.actor() != last.taken().actor());
            others.for_each(|step| self.add(last.taken(), step));
        }
    }

    fn add(&mut self, one: &Choice, other: &Choice) {
        for (step, partner) in [(one, other), (other, one)] {
            if partner.is_crash() {
                self.with_crashes.insert(step.key);
            } else if !partner.is_step() {
                self.with_expiries.insert(step.key);
            } else if step.is_step() && step.actor() != partner.actor() {
                let is_new = self.between_steps.entry(step.key).or_default().insert(partner.key);
                self.pairs += usize::from(is_new);
            }
        }
    }
}

/// A move and, if it is forced, the choices that decided when it happens: the last one, and the last one of its actor.
fn with_causes<'a>(before: &'a [Point], choice: &'a Choice) -> impl Iterator<Item = &'a Choice> {
    let before = if choice.offered.is_forced { before } else { &[] };
    let chosen = || before.iter().rev().map(Point::taken).filter(|taken| !taken.offered.is_forced);
    let own = chosen().find(|taken| taken.actor() == choice.actor());
    [Some(choice), chosen().next(), own].into_iter().flatten()
}
