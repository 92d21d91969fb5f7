//! Makes the choices of one run: it follows a prefix by name, and then goes on without preemptions or faults.
//!
//! A choice is named by its actor, its shape and its occurrence, because a cache adds or saves reads, which shifts
//! positions.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::conflicts::Conflicts;
use crate::limits::{CACHED_READS_MAX, Cost};
use crate::offer::{Kind, Name, Offer};
use crate::point::{Choice, Occurrences, Point};
use crate::sleep::SleepSet;

/// The choices of one run.
#[derive(Debug, Default)]
pub struct Plan {
    /// Identifies the branch, if a search handed this plan out.
    pub(crate) ticket: Option<u64>,
    /// What remains of the path to a search's branch.
    prefix: VecDeque<Arc<Point>>,
    /// What remains of a replay.
    names: VecDeque<Name>,
    conflicts: Arc<Conflicts>,
    /// Who sleeps after the prefix.
    sleep: SleepSet,
    occurrences: Occurrences,
    switch: Switch,
    cost: Cost,
    followed: usize,
    cached_reads: usize,
    was_offered_nothing: bool,
    pub(crate) points: Vec<Point>,
    /// How many of `points` belong to the prefix.
    pub(crate) prefix_length: usize,
    /// The reads that only one of this run and the prefix has.
    pub(crate) tolerated: Vec<Choice>,
    /// The first name that could not be followed.
    divergence: Option<Name>,
}

/// Who counts as the current actor at the next choice.
#[derive(Debug, Clone, Copy, Default)]
enum Switch {
    #[default]
    AsOffered,
    /// Nobody does, after a fault that frees the switch.
    Free,
    /// The prefix has switched to this actor, for a read that a cache saved.
    To(usize),
}

impl Plan {
    /// A run without preemptions or faults.
    pub fn serial() -> Self {
        Self::default()
    }

    /// Follows `names` as far as it can, skipping those that are not offered, and then goes on as [`Self::serial`].
    pub fn replay(names: Vec<Name>) -> Self {
        Self { names: names.into(), ..Self::default() }
    }

    pub(crate) fn branch(
        ticket: u64,
        prefix: Vec<Arc<Point>>,
        sleep: SleepSet,
        conflicts: Arc<Conflicts>,
    ) -> Self {
        Self { ticket: Some(ticket), prefix: prefix.into(), sleep, conflicts, ..Self::default() }
    }

    /// The index of the move to make next, which the caller must make. None only if the offer has no move.
    pub fn choose(&mut self, offer: &Offer) -> Option<usize> {
        self.was_offered_nothing = offer.moves.is_empty();
        if self.was_offered_nothing {
            return None;
        }
        let mut point = self.point(offer);
        if let Some(index) = self.follow_prefix(&point) {
            point.taken = index;
            self.prefix_length += 1;
        } else {
            point = self.point(offer);
            point.taken = self.follow_names(&point).unwrap_or_else(|| self.default_choice(&point));
            self.cost = self.cost + point.taken().cost;
            self.sleep.wake(point.taken());
        }
        let taken = *point.taken();
        *self.occurrences.entry((taken.actor(), taken.name.shape)).or_default() += 1;
        if taken.offered.kind == (Kind::Fault { frees_switch: true }) {
            self.switch = Switch::Free;
        } else if point.forced.is_none() || !taken.is_step() {
            self.switch = Switch::AsOffered;
        }
        let index = point.taken;
        self.points.push(point);
        Some(index)
    }

    /// The names of the moves taken so far, for [`Self::replay`].
    pub fn names(&self) -> Vec<Name> {
        self.points.iter().map(|point| point.taken().name).collect()
    }

    /// Whether the run has left the path that it should follow, or was offered nothing before that path's end.
    pub fn has_diverged(&self) -> bool {
        self.divergence.is_some() || self.was_offered_nothing && self.unfollowed().is_some()
    }

    /// The preemptions and faults so far.
    pub fn cost(&self) -> usize {
        self.cost.total()
    }

    /// How many moves of the given path were taken.
    pub fn followed(&self) -> usize {
        self.followed
    }

    /// The first name that was not followed, or not yet.
    pub(crate) fn unfollowed(&self) -> Option<Name> {
        let next = self.prefix.front().map(|point| point.taken().name);
        self.divergence.or(next).or(self.names.front().copied())
    }

    /// Lets the search extend its conflicts without copying them.
    pub(crate) fn release_conflicts(&mut self) {
        self.conflicts = Arc::default();
    }

    fn point(&self, offer: &Offer) -> Point {
        let current = match self.switch {
            Switch::AsOffered => offer.current,
            Switch::Free => None,
            Switch::To(actor) => Some(actor),
        };
        Point::new(&offer.moves, current, &self.occurrences)
    }

    fn default_choice(&self, point: &Point) -> usize {
        let rank = |index: &usize| {
            let choice = &point.choices[*index];
            (
                !choice.is_step(),
                choice.cost.total(),
                choice.offered.is_redundant,
                self.sleep.contains(choice.actor()),
            )
        };
        point.options().min_by_key(rank).unwrap_or(0)
    }

    /// None if the prefix has ended, or cannot be followed.
    fn follow_prefix(&mut self, point: &Point) -> Option<usize> {
        while let Some(expected) = self.prefix.front().cloned() {
            let wanted = expected.taken();
            if let Some(index) = find(&expected, point) {
                if let Err(name) = self.compare_offers(&expected, point) {
                    return self.diverge(name);
                }
                self.advance(wanted);
                self.followed += 1;
                return Some(index);
            }
            if self.cached_reads == CACHED_READS_MAX {
                return self.diverge(wanted.name);
            }
            self.cached_reads += 1;
            let instead = point.default_of(wanted.actor());
            let extra = instead.filter(|index| self.is_extra_read(&point.choices[*index]));
            if let Some(index) = extra {
                self.tolerated.push(point.choices[index]);
                return Some(index);
            } else if !self.conflicts.is_harmless_read(wanted) {
                return self.diverge(wanted.name);
            }
            self.tolerated.push(*wanted);
            self.advance(wanted);
            self.switch = Switch::To(wanted.actor());
        }
        None
    }

    fn advance(&mut self, wanted: &Choice) {
        self.cost = self.cost + wanted.cost;
        self.prefix.pop_front();
    }

    fn diverge(&mut self, name: Name) -> Option<usize> {
        self.divergence = Some(name);
        self.prefix.clear();
        None
    }

    /// Whether a step is a harmless read that the prefix does not have, even after reads that may be missing.
    fn is_extra_read(&self, step: &Choice) -> bool {
        let own = self.prefix.iter().map(|point| point.taken()).filter(|taken| taken.actor() == step.actor());
        let mut reads = own.take_while(|taken| self.conflicts.is_harmless_read(taken));
        self.conflicts.is_harmless_read(step) && !reads.any(|read| read.name.shape == step.name.shape)
    }

    /// Checks the steps that are not taken, since the branches of the prefix were chosen for them.
    fn compare_offers(&mut self, expected: &Point, point: &Point) -> Result<(), Name> {
        match (expected.forced, point.forced) {
            (Some(_), Some(_)) => return Ok(()),
            (None, None) => {}
            _ => return Err(expected.taken().name),
        }
        for (one, other) in [(expected, point), (point, expected)] {
            for step in one.choices.iter().filter(|choice| choice.is_step()) {
                if other.steps_of(step.actor()).any(|same| same.name.shape == step.name.shape) {
                    continue;
                }
                let mut suspects = [step].into_iter().chain(other.steps_of(step.actor()));
                let read =
                    suspects.find(|suspect| self.conflicts.is_harmless_read(suspect)).ok_or(step.name)?;
                if !self.tolerated.contains(read) {
                    self.tolerated.push(*read);
                }
            }
        }
        Ok(())
    }

    /// None if no name of the replay is left to follow.
    fn follow_names(&mut self, point: &Point) -> Option<usize> {
        while let Some(name) = self.names.front().copied() {
            if let Some(index) = point.choices.iter().position(|choice| choice.name == name) {
                self.names.pop_front();
                self.followed += 1;
                return Some(index);
            }
            // A step that the saved run did not have must not use up the names that come after it.
            let is_new = |index: &usize| !self.names.contains(&point.choices[*index].name);
            let read = point.default_of(name.actor).filter(|index| point.choices[*index].offered.is_read);
            if let Some(index) = point.forced.filter(is_new) {
                return Some(index);
            } else if let Some(index) = read.filter(is_new)
                && self.cached_reads < CACHED_READS_MAX
            {
                self.cached_reads += 1;
                return Some(index);
            }
            self.divergence.get_or_insert(name);
            self.names.pop_front();
        }
        None
    }
}

/// The index in `point` of the move that was taken at `expected`. Occurrences may differ, after a cached read.
fn find(expected: &Point, point: &Point) -> Option<usize> {
    let wanted = expected.taken();
    let is_alike = |choice: &Choice| {
        choice.actor() == wanted.actor()
            && choice.name.shape == wanted.name.shape
            && choice.offered.kind == wanted.offered.kind
    };
    let namesakes = expected.choices[..expected.taken].iter().filter(|choice| is_alike(choice)).count();
    (0..point.choices.len()).filter(|index| is_alike(&point.choices[*index])).nth(namesakes)
}
