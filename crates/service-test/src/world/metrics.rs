//! Recognizes metrics queries: reads on a slow timer that only count or sum rows. No I/O.
//!
//! Such a read can arrive at any point of a run, and is too rare to learn as a poll, so it runs unscheduled
//! once it has been seen alone. That ends for good if the process acts on it or sends it for a request.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::time::Duration;

use sql_check::external::Role;
use tokio::time::Instant;

use crate::limits::CACHED_MAX;
use crate::limits::waits::{self, TIMER};
use crate::step::ids::ProcessId;
use crate::step::tokens::{names_the_clock, words};
use crate::step::{Statement, times};
use crate::transport::Probe;

const AGGREGATES: [&str; 5] = ["count", "sum", "avg", "min", "max"];
/// A query seen this often at the same point of a request or job belongs to it, and not to a metrics timer.
const PART_OF_WORK_AFTER: u32 = 3;

/// A read that was scheduled as part of a request or job, but may be a metrics query on a timer.
struct Suspect {
    /// How often the query arrived at each point of a request or job, keyed by a hash of that point.
    states: HashMap<u64, u32>,
    /// The process's uptime when the read first arrived, which is an upper bound on its timer's interval.
    uptime: Duration,
    is_examined: bool,
}

pub(crate) struct Metric {
    /// The query, shortened for messages to the user.
    pub text: String,
    pub process: ProcessId,
    pub probe: Probe,
    /// The OIDs of the tables that the query reads. `None` if it may read any table.
    pub tables: Option<BTreeSet<u32>>,
    /// An upper bound on the time between two executions of the metrics query.
    pub interval: Duration,
    /// When each process last sent the query, with the scheduler's turn counter at that time.
    last: BTreeMap<ProcessId, (Instant, u64)>,
}

#[derive(Default)]
pub(crate) struct Metrics {
    suspects: HashMap<u64, Suspect>,
    known: BTreeMap<u64, Metric>,
    refuted: BTreeSet<u64>,
}

/// Whether a query looks like monitoring: it aggregates (`select count(*) …`) or reads no table. A query that
/// filters by the current time does not count, since it may belong to a cleanup job.
pub(crate) fn looks_like_metric(read: &Statement) -> bool {
    let words: Vec<_> = words(&read.source).map(|word| word.to_lowercase()).collect();
    let position = |wanted: &str| words.iter().position(|word| word == wanted);
    let conditions = position("where").map(|start| words[start..].join(" ")).unwrap_or_default();
    let selects_by_age =
        names_the_clock(&conditions) || times::find(&read.sql).any(|time| time.is_within(times::NEAR));
    let selected = &words[..position("where").unwrap_or(words.len())];
    let has_aggregate = selected.iter().any(|word| AGGREGATES.contains(&word.as_str()));
    read.role == Role::Data && !selects_by_age && (has_aggregate || position("from").is_none())
}

impl Metric {
    pub(crate) fn new(
        text: String,
        process: ProcessId,
        probe: Probe,
        tables: Option<BTreeSet<u32>>,
        interval: Duration,
    ) -> Self {
        Self { text, process, probe, tables, interval, last: BTreeMap::new() }
    }

    pub(crate) fn has_come_since(&self, time: Instant) -> bool {
        self.last.values().any(|(came, _)| *came > time)
    }
}

impl Metrics {
    pub(crate) fn known(&self) -> impl Iterator<Item = &Metric> {
        self.known.values()
    }

    pub(crate) fn is_known(&self, key: u64) -> bool {
        self.known.contains_key(&key)
    }

    /// Whether the query with the hash `key` may be a periodic metrics query: no run has ruled that out.
    pub(crate) fn may_be_one(&self, key: u64) -> bool {
        let is_own = |suspect: &Suspect| suspect.states.values().any(|count| *count >= PART_OF_WORK_AFTER);
        !self.refuted.contains(&key) && !self.suspects.get(&key).is_some_and(is_own)
    }

    /// Counts a possible metrics query that arrived during a request or job. `state` hashes where it arrived.
    pub(crate) fn note_step(&mut self, key: u64, state: u64, uptime: Duration) {
        if self.suspects.len() < CACHED_MAX {
            let new = || Suspect { states: HashMap::new(), uptime, is_examined: false };
            let suspect = self.suspects.entry(key).or_insert_with(new);
            if suspect.states.len() < CACHED_MAX {
                *suspect.states.entry(state).or_default() += 1;
            }
        }
    }

    /// Whether any read that was scheduled as a step may really be a metrics query on a timer.
    pub(crate) fn has_suspects(&self) -> bool {
        self.suspects.keys().any(|key| self.may_be_one(*key) && !self.is_known(*key))
    }

    /// Marks the unchecked possible metrics queries as checked. Returns their hashes, and how long to watch
    /// the idle processes to see whether a timer sends them.
    pub(crate) fn take_suspects(&mut self) -> (Vec<u64>, Duration) {
        let is_open =
            |key: &u64| self.may_be_one(*key) && !self.is_known(*key) && !self.suspects[key].is_examined;
        let (keys, mut longest) =
            (self.suspects.keys().copied().filter(is_open).collect::<Vec<_>>(), Duration::ZERO);
        for (_, suspect) in self.suspects.iter_mut().filter(|(key, _)| keys.contains(key)) {
            suspect.is_examined = true;
            longest = longest.max(waits::for_metric(suspect.uptime));
        }
        (keys, longest)
    }

    pub(crate) fn learn(&mut self, key: u64, metric: Metric) {
        self.known.insert(key, metric);
    }

    /// Records that `process` sent the periodic metrics query with the hash `key`. Returns false, and stops
    /// treating it as a metrics query, if it repeats faster than a metrics timer would: within
    /// [`waits::SETTLE`], in a different scheduler `turn`.
    pub(crate) fn note_arrival(&mut self, key: u64, process: ProcessId, turn: u64) -> bool {
        let earlier =
            self.known.get_mut(&key).and_then(|metric| metric.last.insert(process, (Instant::now(), turn)));
        let is_too_soon =
            earlier.is_some_and(|(came, earlier)| earlier != turn && came.elapsed() < waits::SETTLE);
        if is_too_soon {
            self.refute(key);
        }
        !is_too_soon
    }

    /// Rules out that the query with the hash `key` only feeds a metric.
    pub(crate) fn refute(&mut self, key: u64) {
        self.known.remove(&key);
        self.refuted.insert(key);
    }

    /// Stops treating a process's recent queries as metrics, since it may have acted on their results.
    /// Returns whether there were any.
    pub(crate) fn refute_recent(&mut self, process: ProcessId) -> bool {
        let is_recent = |_: &u64, metric: &mut Metric| {
            metric.last.get(&process).is_some_and(|(came, _)| came.elapsed() < TIMER)
        };
        let keys: Vec<_> = self.known.extract_if(.., is_recent).map(|(key, _)| key).collect();
        self.refuted.extend(&keys);
        !keys.is_empty()
    }

    /// Forgets when a process last sent its metrics queries, because a restart resets its timers.
    pub(crate) fn forget(&mut self, process: ProcessId) {
        for metric in self.known.values_mut() {
            metric.last.remove(&process);
        }
    }
}
