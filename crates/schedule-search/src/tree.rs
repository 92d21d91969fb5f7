//! Keeps the runs that were made, as a tree in which each run leaves its parent at one point.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use crate::limits::{KEPT_MOVES_MAX, KEPT_POINTS_MAX};
use crate::point::Point;

/// A move that a run could have taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Fork {
    pub run: usize,
    pub depth: usize,
    pub option: usize,
}

#[derive(Debug)]
pub(crate) struct Run {
    pub points: Vec<Arc<Point>>,
    /// None for the first run, and for a path that was adopted after a divergence.
    pub parent: Option<Fork>,
    /// The depth of the first point that no earlier run has reached.
    pub first_own: usize,
    /// The database chose among waiters, so the same choices may lead elsewhere.
    pub was_contended: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Tree {
    pub runs: Vec<Run>,
    children: HashMap<Fork, usize>,
    /// Runs pass through the same few points, so each is stored once.
    points: HashSet<Arc<Point>>,
    moves: usize,
}

impl Tree {
    pub(crate) fn is_full(&self) -> bool {
        self.moves > KEPT_MOVES_MAX || self.points.len() > KEPT_POINTS_MAX
    }

    /// The points that lead to a fork, and the fork itself.
    pub(crate) fn prefix(&self, fork: Fork) -> Vec<Arc<Point>> {
        let points = &self.runs[fork.run].points;
        let last = Point { taken: fork.option, ..Point::clone(&points[fork.depth]) };
        points[..fork.depth].iter().cloned().chain([Arc::new(last)]).collect()
    }

    /// Adds a run that followed the prefix of `parent` and then passed `rest`. Returns its index.
    pub(crate) fn add(&mut self, parent: Option<Fork>, rest: Vec<Point>, was_contended: bool) -> usize {
        let mut points = parent.map(|fork| self.prefix(fork)).unwrap_or_default();
        let first_own = points.len();
        points.reserve_exact(rest.len());
        points.extend(rest.into_iter().map(|point| self.share(point)));
        let index = self.runs.len();
        self.moves += points.len();
        self.children.extend(parent.map(|fork| (fork, index)));
        self.runs.push(Run { points, parent, first_own, was_contended });
        index
    }

    /// Adds a run that diverged at `depth`, unless one has gone that way before. Returns its index.
    pub(crate) fn adopt(&mut self, points: Vec<Point>, depth: usize) -> Option<usize> {
        let offered = &points.get(depth)?.choices;
        let has_same_way = |run: &Run| {
            run.points.get(depth).is_some_and(|point| point.choices == *offered)
                && run.points.iter().zip(&points[..depth]).all(|(known, point)| **known == *point)
        };
        if self.runs.iter().any(has_same_way) {
            return None;
        }
        let index = self.add(None, points, true);
        self.runs[index].first_own = depth;
        Some(index)
    }

    /// The run that first reached the point at `depth` of `run`. From there on it has neither preemptions nor faults.
    pub(crate) fn owner(&self, mut run: usize, depth: usize) -> usize {
        while let Some(parent) = self.runs[run].parent.filter(|parent| depth <= parent.depth) {
            run = parent.run;
        }
        run
    }

    /// The run that first took a move, if one has. `fork.run` must be the point's owner.
    pub(crate) fn run_through(&self, fork: Fork) -> Option<&Run> {
        let owner = &self.runs[fork.run];
        if owner.points[fork.depth].taken == fork.option {
            return Some(owner);
        }
        self.children.get(&fork).map(|child| &self.runs[*child])
    }

    fn share(&mut self, point: Point) -> Arc<Point> {
        if let Some(known) = self.points.get(&point) {
            return known.clone();
        }
        let point = Arc::new(point);
        self.points.insert(point.clone());
        point
    }
}
