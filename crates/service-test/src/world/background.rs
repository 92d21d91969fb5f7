//! The learned model of the processes' background work, such as polling loops and heartbeats. No I/O.
//!
//! A *round* is the statements that a poller sends when it wakes up and finds no work. The proxy *parks*
//! (holds) the first one, the *poll*, until a *trial* (a dry run that is rolled back) shows work for it.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::rc::Rc;
use std::time::Duration;

use typed_index_collections::TiVec;

use super::metrics::Metrics;
use super::registrations::Values;
use super::router::Surprise;
use crate::limits::CACHED_MAX;
use crate::report::doubt::Reason;
use crate::step::edits::Edit;
use crate::step::ids::{ProcessId, RoundId};
use crate::step::rows::TableInfo;
use crate::step::tokens::words;
use crate::step::{StepBody, queues};
use crate::transport::postgres::Trial;
use crate::transport::redis::Server;
use crate::transport::{Probe, Recording};

/// The most results that one polling loop may learn to treat as "no work", besides its result when idle.
const QUIET_ANSWERS_MAX: usize = 8;

/// The hashes of one statement of a polling loop, and of its reply when there was no work.
pub(crate) struct IdleAnswer {
    pub operation_key: u64,
    pub reply_hash: u64,
}

#[derive(Default)]
pub(crate) struct Round {
    /// The polling statement, shortened for messages to the user.
    pub text: String,
    pub shape: u64,
    /// The parameters and literals of the polling statement when it was first observed.
    pub values: Values,
    /// Each statement of one loop iteration without work, as (hash, reply). Omits commits and rollbacks.
    pub replies: Vec<(u64, Recording)>,
    /// The hashes of the replies that the polling loop got when it had no work.
    pub answers: Vec<IdleAnswer>,
    pub probes: Vec<Probe>,
    /// The OIDs of the tables that this polling loop reads or writes. `None` if it may touch any table.
    pub tables: Option<BTreeSet<u32>>,
    pub interval: Duration,
    /// Whether passing time may give this polling loop work: a statement reads the clock, contains a
    /// timestamp close to now, or has no WHERE clause (so the process may filter by time itself).
    pub may_read_clock: bool,
    /// Whether this loop writes or calls an API in every iteration, like a cron job, instead of polling for
    /// work. False for a poll that also writes a heartbeat.
    pub is_periodic: bool,
    /// Whether every iteration of this background loop only updates timestamps, such as `last_seen`.
    pub is_heartbeat: bool,
    /// Whether this background loop sends to a broker on a timer and runs no SQL, like Celery beat.
    pub is_tick: bool,
    /// The OIDs of the tables that this polling loop writes even when it finds no work.
    pub idle_writes: BTreeSet<u32>,
    /// The hashes of the statements that write with every poll, even without work, such as a heartbeat.
    pub heartbeats: Vec<u64>,
    /// Whether the worker gets a row even when it seems idle, and may only be counting its tries.
    pub may_be_a_try: bool,
    /// Whether the poller rolls its transaction back even when it finds no work.
    pub rolls_back: bool,
    /// Whether two dry runs on an idle system gave the same result. If not, only row counts are compared.
    pub has_steady_rows: bool,
    /// Hashes of the poll results that mean "no work". The first is the result on an idle system.
    pub quiet_answers: Vec<u64>,
    /// The poll has a parameter that changes with the work, such as the last id that was handled.
    pub has_cursor: bool,
    /// Whether a process was seen to poll again before its previous poll was answered.
    pub overlaps: bool,
    /// Whether a process passes each job to another thread or task, and polls again while the job runs.
    pub hands_over: bool,
    /// Whether we have already paused one of this poller's jobs to see if polling continues during a job.
    pub was_watched_in_a_job: bool,
    /// Whether the process keeps polling while a job is paused, keyed by a hash of the job's progress. A
    /// queue library may wait for the handler, but not for the statement or publish that follows it.
    pub polls_in_state: BTreeMap<u64, bool>,
    /// Whether a job found by this poll has committed a write or made a call in any run.
    pub has_worked: bool,
    /// The faster polls that must be answered before the process sends this round, because they share its loop or
    /// its only connection. A task for every nth tick has one.
    pub follows: BTreeSet<RoundId>,
    /// The processes that run this polling loop, each with its latest polling query.
    pub senders: BTreeMap<ProcessId, Option<Probe>>,
}

impl Round {
    /// The hash by which this round's results are compared: of the rows, or of their counts if the rows vary.
    pub(crate) fn answer_of(&self, trial: Trial) -> u64 {
        if self.has_steady_rows { trial.rows } else { trial.counts }
    }

    /// Records that the poll result with this hash means "no work". Returns whether it was added.
    pub(crate) fn learn_quiet_answer(&mut self, answer: u64) -> bool {
        let is_news = self.quiet_answers.len() <= QUIET_ANSWERS_MAX && !self.quiet_answers.contains(&answer);
        if is_news {
            self.quiet_answers.push(answer);
        }
        is_news
    }

    /// Whether a poll's dry run gave a result that looks like work, but that the worker is known to ignore.
    pub(crate) fn was_ignored(&self, trial: Trial) -> bool {
        self.quiet_answers.iter().skip(1).any(|answer| *answer == self.answer_of(trial))
    }

    pub(crate) fn races_with_itself(&self) -> bool {
        (self.overlaps || self.hands_over) && !self.is_periodic
    }

    pub(crate) fn may_touch(&self, table: u32) -> bool {
        self.tables.as_ref().is_none_or(|tables| tables.contains(&table))
    }

    /// Filters the row edits that we apply before a dry run of this poll, such as backdating a lease, to
    /// those on tables that the poll uses. If one edit is raw SQL, its tables are unknown, so all are kept.
    pub(crate) fn relevant(&self, edits: &[Edit]) -> Vec<Edit> {
        let has_sql = edits.iter().any(|edit| edit.table().is_none());
        let matters = |edit: &&Edit| has_sql || edit.table().is_some_and(|table| self.may_touch(table.oid));
        edits.iter().filter(matters).cloned().collect()
    }

    /// The hash of a dry run's result if it shows work for the poller, or `None` if it means "no work".
    pub(crate) fn work_in(&self, trial: Trial) -> Option<u64> {
        Some(self.answer_of(trial)).filter(|answer| !self.quiet_answers.contains(answer))
    }
}

#[derive(Default)]
pub(crate) struct Background {
    pub rounds: TiVec<RoundId, Round>,
    pub metrics: Metrics,
    /// Background queries, by hash, that bypass the scheduler because no run has written their tables yet.
    ignored: HashMap<u64, (Surprise, BTreeSet<u32>)>,
    /// The hashes of background operations that could not be scheduled, and now bypass the scheduler.
    given_up: HashSet<u64>,
    /// The hashes of notifications that only wake a poller, and so bypass the scheduler.
    wake_ups: HashSet<u64>,
    /// Caches, by statement hash, whether a statement is a job queue library's housekeeping.
    maintenance: HashMap<u64, bool>,
    /// Whether new background behaviour was seen, such as another polling process or overlapping polls.
    pub has_news: bool,
}

impl Background {
    pub(crate) fn round_with_entry(&self, key: u64) -> Option<RoundId> {
        self.rounds.position(|round| round.replies.first().is_some_and(|(entry, _)| *entry == key))
    }

    pub(crate) fn has_poll_of_shape(&self, shape: u64) -> bool {
        self.rounds.iter().any(|round| round.shape == shape)
    }

    pub(crate) fn is_heartbeat_table(&self, table: u32) -> bool {
        let mut beating =
            self.rounds.iter().filter(|round| round.is_heartbeat || !round.heartbeats.is_empty());
        beating.any(|round| round.idle_writes.contains(&table))
    }

    pub(crate) fn is_polled(&self, table: u32) -> bool {
        self.rounds.iter().any(|round| round.may_touch(table))
    }

    pub(crate) fn is_in_a_round(&self, key: u64) -> bool {
        self.rounds.iter().any(|round| round.replies.iter().any(|(known, _)| *known == key))
    }

    pub(crate) fn rounds_of(&self, process: ProcessId) -> impl Iterator<Item = (RoundId, &Round)> {
        self.rounds.iter_enumerated().filter(move |(_, round)| round.senders.contains_key(&process))
    }

    /// Finds a process that sends Redis commands on a timer, and the reason that makes the test inconclusive.
    pub(crate) fn timer_in(&self, server: &Server) -> Option<(ProcessId, Reason)> {
        self.rounds.iter().find_map(|round| {
            let command = round.replies.iter().find_map(|(key, _)| server.name_of(*key))?;
            Some((*round.senders.keys().next()?, Reason::TimerInRedis { command }))
        })
    }

    /// Registers a polling loop. Clears the list of ignored background queries, which may be part of it.
    pub(crate) fn add(&mut self, round: Round) {
        self.ignored.clear();
        self.rounds.push(round);
    }

    pub(crate) fn note_poll(&mut self, round: RoundId, process: ProcessId, probe: Option<Probe>) {
        let round = &mut self.rounds[round];
        match (round.senders.insert(process, probe.clone()), probe) {
            (None, _) => self.has_news = true,
            (Some(Some(earlier)), Some(probe)) => round.has_cursor |= probe.has_other_values(&earlier),
            _ => {}
        }
    }

    pub(crate) fn note_overlap(&mut self, round: RoundId) {
        let round = &mut self.rounds[round];
        let was_known = std::mem::replace(&mut round.overlaps, true);
        self.has_news |= !was_known && round.races_with_itself();
    }

    pub(crate) fn note_handover(&mut self, round: RoundId) {
        let round = &mut self.rounds[round];
        let was_known = std::mem::replace(&mut round.hands_over, true) || round.overlaps;
        self.has_news |= !was_known && round.races_with_itself();
    }

    pub(crate) fn note_poll_in_state(&mut self, round: RoundId, state: u64, has_polled: bool) {
        let known = &mut self.rounds[round].polls_in_state;
        if known.len() < CACHED_MAX {
            self.has_news |= known.insert(state, has_polled) == Some(!has_polled);
        }
    }

    /// Maps the stored table OIDs to those of a recreated scratch database, matching tables by name.
    pub(crate) fn renumber_tables(&mut self, before: &[Rc<TableInfo>], now: &[Rc<TableInfo>]) {
        let renumber = |oid: &u32| {
            let old = before.iter().find(|table| table.oid == *oid)?;
            now.iter().find(|table| table.id() == old.id()).map(|table| table.oid)
        };
        for round in &mut self.rounds {
            for tables in round.tables.iter_mut().chain([&mut round.idle_writes]) {
                *tables = tables.iter().filter_map(renumber).collect();
            }
        }
        self.ignored.clear();
    }

    /// Lets a background read pass unscheduled from now on. `tables` has the oids of the tables that it reads.
    pub(crate) fn ignore(&mut self, read: Surprise, tables: BTreeSet<u32>) {
        if self.ignored.len() < CACHED_MAX {
            self.ignored.insert(read.key, (read, tables));
        }
    }

    /// Stops ignoring one background query that reads a table in `written`, and returns that query.
    pub(crate) fn take_outdated(&mut self, written: &BTreeSet<u32>) -> Option<Surprise> {
        let key = *self.ignored.iter().find(|(_, (_, tables))| !tables.is_disjoint(written))?.0;
        self.ignored.remove(&key).map(|(read, _)| read)
    }

    pub(crate) fn give_up_on(&mut self, key: u64) {
        self.given_up.insert(key);
    }

    /// Whether the background operation with this key runs without being scheduled.
    pub(crate) fn lets_pass(&self, key: u64) -> bool {
        self.ignored.contains_key(&key) || self.given_up.contains(&key)
    }

    /// Caches whether the statement with the hash `key` is a job queue library's housekeeping.
    pub(crate) fn classify(&mut self, key: u64, step: impl FnOnce() -> Option<StepBody>) {
        if self.maintenance.contains_key(&key) {
            return;
        }
        let Some(StepBody::Statement(statement)) = step() else { return };
        if self.maintenance.len() >= CACHED_MAX {
            self.maintenance.clear();
        }
        let parameters = statement.parameters.iter().flatten().map(|value| format!("'{value}'"));
        let words = words(&statement.source).chain(parameters).collect();
        self.maintenance.insert(key, queues::is_maintenance(&words));
    }

    pub(crate) fn is_maintenance(&self, key: u64) -> bool {
        self.maintenance.get(&key) == Some(&true)
    }

    pub(crate) fn only_wakes(&self, key: u64) -> bool {
        self.wake_ups.contains(&key)
    }

    pub(crate) fn learn_wake_up(&mut self, key: u64) {
        self.wake_ups.insert(key);
    }
}
