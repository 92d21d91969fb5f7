//! Remembers what came of repeating each kind of job without effect. No I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::report::doubt::Doubts;
use crate::step::ids::RoundId;

/// How many jobs with one code path are repeated, if their statements return different results.
const KINDS_MAX: usize = 3;

/// A polled job that found something and had no effect.
#[derive(Clone)]
pub(crate) struct Try {
    pub round: RoundId,
    /// A hash of the job's code path.
    pub path: u64,
    /// A hash of the results of the job's statements, without the values that change from run to run.
    pub results: u64,
    /// The keys of the job's operations.
    pub keys: BTreeSet<u64>,
    /// Whether the job sent nothing beyond its poll.
    pub is_only_a_poll: bool,
}

/// The outcome of repeating a job without effect.
pub(crate) enum Outcome {
    GivesUp,
    /// The worker goes on once its rows, keys or messages are older.
    WaitsForTime,
    NoEffect {
        worker: String,
        tries: u32,
    },
}

/// Repeats after which a worker did something else, because of either their number or their duration.
pub(crate) struct Repeats {
    pub tries: u32,
    pub duration: Duration,
    /// A hash of the code path that the worker then took.
    pub next_path: u64,
}

#[derive(Default)]
pub(crate) struct KnownTries {
    /// The outcomes by the job's code path, and then by its results.
    outcomes: BTreeMap<u64, BTreeMap<u64, Outcome>>,
    /// The repeats that the next run must compare with the passing of time, by the job's code path.
    pub unexplained: BTreeMap<u64, Repeats>,
    /// The signs that a worker gives up in a way that the search does not try.
    pub doubts: Doubts,
}

impl KnownTries {
    /// The outcome for this job. Beyond [`KINDS_MAX`], a job gives up if any other with its code path does.
    fn outcome(&self, job: &Try) -> Option<&Outcome> {
        let kinds = self.outcomes.get(&job.path)?;
        if let Some(outcome) = kinds.get(&job.results) {
            return Some(outcome);
        } else if kinds.len() < KINDS_MAX {
            return None;
        }
        kinds.values().max_by_key(|outcome| matches!(outcome, Outcome::GivesUp))
    }

    pub(crate) fn is_known(&self, job: &Try) -> bool {
        self.outcome(job).is_some()
    }

    pub(crate) fn gives_up(&self, job: &Try) -> bool {
        matches!(self.outcome(job), Some(Outcome::GivesUp))
    }

    pub(crate) fn learn(&mut self, job: &Try, outcome: Outcome) {
        self.outcomes.entry(job.path).or_default().insert(job.results, outcome);
    }

    /// States the bounds for a verdict of `holds`.
    pub(crate) fn caveats(&self) -> BTreeSet<String> {
        let caveat = |outcome: &Outcome| match outcome {
            Outcome::NoEffect { worker, tries } if *tries > 1 => Some(format!(
                "A job of {worker} changed nothing in {tries} tries in a row. No run tried it more often in a row."
            )),
            _ => None,
        };
        self.outcomes.values().flat_map(BTreeMap::values).filter_map(caveat).collect()
    }
}
