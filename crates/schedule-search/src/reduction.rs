//! Decides which branches of a run are needed, given the conflicts that are known.
//!
//! A branch is left out only if each run in it has an equivalent that costs no more and takes some step earlier:
//! - A preempted step sleeps until a step that conflicts with it has run. Otherwise it could precede the preemption.
//! - An actor that was passed over for a later one of equal cost sleeps until a step conflicts with its whole block, the
//!   steps that it would have taken in a row. Moving less than a block would add a preemption.
//! - A branch in which some sleeper can never be woken is not needed. This removes most preemptions.
//! - An expiry, or a fault on another actor, is put off past a step that neither it nor another actor can notice.
//!
//! It is also left out if each has an equivalent that costs less. An actor is not preempted before another can have noticed
//! it, since it could as well have begun later.
//!
//! An equivalent run shows the first conflict that the omitted run would have had. So when no branch is needed under
//! everything that was learned, no final state is missing.

use std::sync::Arc;

use crate::conflicts::Conflicts;
use crate::limits::{Cost, Limits};
use crate::point::{Choice, Key, Point};
use crate::sleep::{Executed, SleepSet};
use crate::tree::{Fork, Tree};

/// Branches run in the order of these fields.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Priority {
    /// False for the first run, and for the faults in it if those go first.
    is_other_order: bool,
    pub cost: usize,
    has_crash: bool,
    urgency: u8,
}

/// Walks along one run.
pub(crate) struct Walk<'a> {
    tree: &'a Tree,
    conflicts: &'a Conflicts,
    limits: Limits,
    run: usize,
    depth: usize,
    spent: Cost,
    has_crash: bool,
    executed: Executed,
    sleep: SleepSet,
    /// The last move that was not forced.
    last: Option<&'a Choice>,
    /// The depth from which the current actor has moved without a break.
    turn_start: usize,
}

impl<'a> Walk<'a> {
    pub(crate) fn new(tree: &'a Tree, conflicts: &'a Conflicts, limits: Limits, run: usize) -> Self {
        Self {
            tree,
            conflicts,
            limits,
            run,
            depth: 0,
            spent: Cost::default(),
            has_crash: false,
            executed: Executed::new(),
            sleep: SleepSet::default(),
            last: None,
            turn_start: 0,
        }
    }

    /// The branches that are needed at the run's own points.
    pub(crate) fn branches(mut self) -> Vec<(Fork, Priority)> {
        let run = &self.tree.runs[self.run];
        let mut branches = Vec::new();
        while let Some(point) = run.points.get(self.depth) {
            if self.depth >= run.first_own {
                let needed = point.options().filter(|option| self.sleep_in_branch(*option).is_some());
                branches.extend(needed.map(|option| {
                    (Fork { run: self.run, depth: self.depth, option }, self.priority(&point.choices[option]))
                }));
            }
            if self.advance().is_none() {
                break;
            }
        }
        branches
    }

    /// Who sleeps at the start of a branch. None if it is not needed.
    pub(crate) fn enter(mut self, fork: Fork) -> Option<SleepSet> {
        while self.depth < fork.depth {
            self.advance()?;
        }
        self.sleep_in_branch(fork.option)
    }

    fn point(&self) -> &'a Point {
        &self.tree.runs[self.run].points[self.depth]
    }

    fn fork(&self, option: usize) -> Fork {
        Fork { run: self.tree.owner(self.run, self.depth), depth: self.depth, option }
    }

    fn priority(&self, choice: &Choice) -> Priority {
        let point = self.point();
        let preempted = point.current.filter(|_| choice.is_step()).and_then(|actor| point.default_of(actor));
        Priority {
            is_other_order: self.limits.has_faults_first && (self.run > 0 || choice.is_step()),
            cost: (self.spent + choice.cost).total(),
            has_crash: self.has_crash || choice.is_crash(),
            urgency: preempted.map_or(choice, |index| &point.choices[index]).offered.urgency,
        }
    }

    /// Takes the run's own move. None if the rest of the run is equivalent to another.
    fn advance(&mut self) -> Option<()> {
        let point = self.point();
        let taken = point.taken();
        // Nothing is known about the alternatives on the way to an adopted path.
        if self.depth >= self.tree.runs[self.fork(point.taken).run].first_own {
            self.sleep = self.sleep_after(point.taken)?;
        }
        self.spent = self.spent + taken.cost;
        self.has_crash |= taken.is_crash();
        self.executed.insert((taken.actor(), taken.key));
        if point.forced.is_none() {
            self.last = Some(taken);
            if point.current != Some(taken.actor()) {
                self.turn_start = self.depth;
            }
        }
        self.depth += 1;
        if let Some(next) = self.tree.runs[self.run].points.get(self.depth)
            && let Some(last) = self.last
            && next.forced.is_none()
            && next.current != Some(last.actor())
        {
            self.sleep.wake_blockers_of(last, &self.executed);
        }
        Some(())
    }

    fn sleep_in_branch(&self, option: usize) -> Option<SleepSet> {
        let point = self.point();
        let choice = &point.choices[option];
        let is_affordable = choice.cost.total() == 0 || self.limits.allow(self.spent + choice.cost);
        let is_redundant = self.limits.reduce && choice.offered.is_redundant;
        if option == point.taken || !is_affordable || is_redundant {
            return None;
        }
        self.sleep_after(option)
    }

    /// Who sleeps after a move. None if the runs that take it are equivalent to others.
    fn sleep_after(&self, option: usize) -> Option<SleepSet> {
        let point = self.point();
        let choice = &point.choices[option];
        if !self.limits.reduce {
            return Some(SleepSet::default());
        } else if !choice.is_step() {
            return self.is_fault_needed(choice).then(SleepSet::default);
        }
        let mut sleep = self.sleep.clone();
        if point.forced.is_some() || point.current == Some(choice.actor()) {
            sleep.wake(choice);
            return Some(sleep);
        } else if sleep.contains(choice.actor()) {
            return None;
        }
        let can_fault =
            self.conflicts.has_faults() && self.limits.allow(self.spent + choice.cost + Cost::FAULT);
        if choice.is_default && self.is_current_unnoticed(can_fault) {
            return None;
        }
        self.add_current(&mut sleep, can_fault);
        // A fault may cut a block short, and the part before it cannot be moved without a preemption.
        if choice.is_default && !can_fault {
            self.add_passed_over(&mut sleep, option);
        }
        sleep.wake(choice);
        sleep.can_all_wake(&self.executed, can_fault, self.conflicts).then_some(sleep)
    }

    /// Whether there is a current actor, and every step of its turn so far may as well come later.
    fn is_current_unnoticed(&self, can_fault: bool) -> bool {
        let turn = &self.tree.runs[self.run].points[self.turn_start..self.depth];
        let can_wait = |step: &Choice| {
            step.is_step()
                && Some(step.actor()) == self.point().current
                && self.conflicts.can_wait(step, can_fault)
        };
        !turn.is_empty() && turn.iter().all(|point| can_wait(point.taken()))
    }

    fn is_fault_needed(&self, fault: &Choice) -> bool {
        let point = self.point();
        // Only the world knows which crashes of the current actor are alike.
        if point.forced.is_some() || fault.is_crash() && point.current == Some(fault.actor()) {
            return true;
        }
        let mut sleep = SleepSet::default();
        self.add_current(&mut sleep, true);
        sleep.can_all_wake(&self.executed, true, self.conflicts)
    }

    /// Lets the current actor sleep, if its step could as well be taken now.
    fn add_current(&self, sleep: &mut SleepSet, can_fault: bool) {
        let point = self.point();
        let Some(actor) = point.current.filter(|actor| !point.has_parallel_steps(*actor)) else { return };
        let Some(option) = point.default_of(actor) else { return };
        let Some(run) = self.tree.run_through(self.fork(option)) else { return };
        let after = &run.points[self.depth + 1..];
        let (forced, rest) = after.split_at(after.iter().take_while(|next| next.forced.is_some()).count());
        // A fault between the step and what it forces cannot be put off until others have run.
        let has_fault_inside = forced.iter().any(|next| next.options().count() > 1);
        if can_fault && has_fault_inside {
            return;
        }
        let step = &point.choices[option];
        let awaits_fault = step.offered.is_durable
            || forced.iter().any(|next| next.taken().offered.is_durable)
            || self.conflicts.conflicts_with_fault(step.key)
            || !keeps_faults(point, rest.first());
        sleep.add(actor, &[step.key], awaits_fault, self.conflicts);
    }

    /// Lets the actors sleep that come before `option` in the offer, at the same cost.
    fn add_passed_over(&self, sleep: &mut SleepSet, option: usize) {
        let point = self.point();
        for (index, earlier) in point.choices[..option].iter().enumerate() {
            if earlier.is_default
                && earlier.cost == point.choices[option].cost
                && !earlier.offered.is_redundant
                && !sleep.contains(earlier.actor())
                && let Some(block) = self.block(index)
            {
                sleep.add(earlier.actor(), &block, false, self.conflicts);
            }
        }
    }

    /// The steps that follow in a row if `option` is taken. None if no run has shown them, or they may differ.
    fn block(&self, option: usize) -> Option<Vec<Key>> {
        let actor = self.point().choices[option].actor();
        let run = self.tree.run_through(self.fork(option)).filter(|run| !run.was_contended)?;
        let (first, rest) = run.points[self.depth..].split_first()?;
        let rest = rest.iter().take_while(|point| point.forced.is_some() || point.current == Some(actor));
        let key = |point: &Arc<Point>| (!point.has_parallel_steps(actor)).then(|| point.taken().key);
        [first].into_iter().chain(rest).map(key).collect()
    }
}

/// Whether each fault of `point` is still offered at `next`, and has not become redundant.
fn keeps_faults(point: &Point, next: Option<&Arc<Point>>) -> bool {
    point.faults().all(|fault| {
        let is_as_good = |other: &&Choice| {
            other.actor() == fault.actor()
                && other.offered.kind == fault.offered.kind
                && (fault.offered.is_redundant || !other.offered.is_redundant)
        };
        let count = |point: &Point| point.faults().filter(is_as_good).count();
        next.is_some_and(|next| count(next) >= count(point))
    })
}
