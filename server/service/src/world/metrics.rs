//! Slow timers that only count or sum rows, as a metric does. No I/O.
//!
//! Such a read comes at any point of a run, and is too rare to be learned as a poll. So once it has come by itself, it passes
//! and is no step. It stops being a metric, for good, if the process acts on its result or sends it for a request too.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use script::external::Role;
use tokio::time::Instant;

use crate::analysis::access::{names_the_clock, words};
use crate::limits::CACHED_MAX;
use crate::limits::waits::{self, TIMER};
use crate::step::{Statement, times};
use crate::transport::Probe;

const AGGREGATES: [&str; 5] = ["count", "sum", "avg", "min", "max"];
/// A read that is a step this often in the same state of a request or a job belongs to that work.
const OWN_AFTER: u32 = 3;

/// A read that looks like a metric, and was taken for a step.
struct Suspect {
    /// By the state of the work in which it came: how often it has.
    states: HashMap<u64, u32>,
    /// The uptime of the process when the read came. A timer's interval is no longer than that.
    uptime: Duration,
    is_examined: bool,
}

pub struct Metric {
    /// An outline, for messages to the user.
    pub text: String,
    pub process: usize,
    pub probe: Probe,
    /// The tables that it reads; none if it may read any.
    pub tables: Option<BTreeSet<u32>>,
    /// The upper bound of the timer's interval.
    pub interval: Duration,
    /// By process: when it last came, and in which turn of the router.
    last: BTreeMap<usize, (Instant, u64)>,
}

#[derive(Default)]
pub struct Metrics {
    suspects: HashMap<u64, Suspect>,
    known: BTreeMap<u64, Metric>,
    refuted: BTreeSet<u64>,
}

/// Whether a read returns aggregates, or reads no table. One that selects rows by their age may belong to a sweeper.
pub fn looks_like_metric(read: &Statement) -> bool {
    let words = Vec::from_iter(words(&read.source).map(|word| word.to_lowercase()));
    let position = |wanted: &str| words.iter().position(|word| word == wanted);
    let conditions = position("where").map(|start| words[start..].join(" ")).unwrap_or_default();
    let selects_by_age =
        names_the_clock(&conditions) || times::find(&read.sql).any(|time| time.is_within(times::NEAR));
    let selected = &words[..position("where").unwrap_or(words.len())];
    let has_aggregate = selected.iter().any(|word| AGGREGATES.contains(&word.as_str()));
    read.role == Role::Data && !selects_by_age && (has_aggregate || position("from").is_none())
}

impl Metric {
    pub fn new(
        text: String,
        process: usize,
        probe: Probe,
        tables: Option<BTreeSet<u32>>,
        interval: Duration,
    ) -> Self {
        Self { text, process, probe, tables, interval, last: BTreeMap::new() }
    }

    pub fn has_come_since(&self, time: Instant) -> bool {
        self.last.values().any(|(came, _)| *came > time)
    }
}

impl Metrics {
    pub fn known(&self) -> impl Iterator<Item = &Metric> {
        self.known.values()
    }

    pub fn is_known(&self, key: u64) -> bool {
        self.known.contains_key(&key)
    }

    /// Whether nothing has shown that the read is more than a metric.
    pub fn may_be_one(&self, key: u64) -> bool {
        let is_own = |suspect: &Suspect| suspect.states.values().any(|count| *count >= OWN_AFTER);
        !self.refuted.contains(&key) && !self.suspects.get(&key).is_some_and(is_own)
    }

    /// Takes in that a read which looks like a metric has become a step, in this state of its request or job.
    pub fn note_step(&mut self, key: u64, state: u64, uptime: Duration) {
        if self.suspects.len() < CACHED_MAX {
            let new = || Suspect { states: HashMap::new(), uptime, is_examined: false };
            let suspect = self.suspects.entry(key).or_insert_with(new);
            if suspect.states.len() < CACHED_MAX {
                *suspect.states.entry(state).or_default() += 1;
            }
        }
    }

    /// Whether a read was taken for a step, and may have come from a timer.
    pub fn has_suspects(&self) -> bool {
        self.suspects.keys().any(|key| self.may_be_one(*key) && !self.is_known(*key))
    }

    /// The keys of the suspects that were never awaited, and how long their timers may take. Each is returned once.
    pub fn take_suspects(&mut self) -> (Vec<u64>, Duration) {
        let is_open =
            |key: &u64| self.may_be_one(*key) && !self.is_known(*key) && !self.suspects[key].is_examined;
        let (keys, mut longest) =
            (Vec::from_iter(self.suspects.keys().copied().filter(is_open)), Duration::ZERO);
        for (_, suspect) in self.suspects.iter_mut().filter(|(key, _)| keys.contains(key)) {
            suspect.is_examined = true;
            longest = longest.max(waits::for_metric(suspect.uptime));
        }
        (keys, longest)
    }

    pub fn learn(&mut self, key: u64, metric: Metric) {
        self.known.insert(key, metric);
    }

    /// Takes in a known metric that has come. Returns false, and forgets it, if it has come too soon for its timer.
    pub fn note_arrival(&mut self, key: u64, process: usize, turn: u64) -> bool {
        let earlier =
            self.known.get_mut(&key).and_then(|metric| metric.last.insert(process, (Instant::now(), turn)));
        let is_too_soon =
            earlier.is_some_and(|(came, earlier)| earlier != turn && came.elapsed() < waits::SETTLE);
        if is_too_soon {
            self.known.remove(&key);
            self.refuted.insert(key);
        }
        !is_too_soon
    }

    /// Forgets the metrics that a process has sent just before an unexpected operation. Tells whether there were any.
    pub fn refute_recent(&mut self, process: usize) -> bool {
        let is_recent = |_: &u64, metric: &mut Metric| {
            metric.last.get(&process).is_some_and(|(came, _)| came.elapsed() < TIMER)
        };
        let keys = Vec::from_iter(self.known.extract_if(.., is_recent).map(|(key, _)| key));
        self.refuted.extend(&keys);
        !keys.is_empty()
    }

    /// A new process sends its metrics when it likes.
    pub fn forget(&mut self, process: usize) {
        self.known.values_mut().for_each(|metric| _ = metric.last.remove(&process));
    }
}
