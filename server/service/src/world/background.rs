//! The work that the processes do without a request, as far as it is known. No I/O.
//!
//! A *round* is what a poller sends each time that it wakes up and finds nothing to do. Its first statement, the *poll*,
//! is parked, and becomes a move when a trial shows that the round would find something.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::rc::Rc;
use std::time::Duration;

use super::metrics::Metrics;
use super::registrations::Values;
use super::router::Surprise;
use crate::analysis::access::words;
use crate::limits::CACHED_MAX;
use crate::report::doubt::Reason;
use crate::step::edits::Edit;
use crate::step::rows::TableInfo;
use crate::step::{StepBody, queues};
use crate::transport::postgres::Trial;
use crate::transport::redis::Server;
use crate::transport::{Probe, Recording};

/// Answers that are learned to mean "nothing to do", besides the idle one. A gauge has one for each value.
const QUIET_ANSWERS_MAX: usize = 8;

pub type RoundId = usize;

#[derive(Default)]
pub struct Round {
    /// An outline of the poll, for messages to the user.
    pub text: String,
    pub shape: u64,
    /// The values that the poll had when it was learned.
    pub values: Values,
    /// The keys of the round's statements, with their idle replies.
    pub replies: Vec<(u64, Recording)>,
    /// The keys of the round's statements, with the hashes of their idle replies.
    pub answers: Vec<(u64, u64)>,
    pub probes: Vec<Probe>,
    /// The tables that the round names or writes; none if it may touch any.
    pub tables: Option<BTreeSet<u32>>,
    pub interval: Duration,
    /// The SQL or a parameter has the present time, or the poll leaves its conditions to a function.
    pub may_read_clock: bool,
    /// The round writes or calls each time, like a heartbeat, so no trial can tell whether it has work.
    pub is_periodic: bool,
    /// The round is periodic, and changes nothing but the times in a row.
    pub is_heartbeat: bool,
    /// The round only publishes, as Celery beat does, and leaves the work to a consumer.
    pub is_tick: bool,
    /// The tables that the round writes even when it has no work.
    pub idle_writes: BTreeSet<u32>,
    /// The keys of the statements that write a heartbeat beside each poll.
    pub heartbeats: Vec<u64>,
    /// The round ends with a rollback even when it has found nothing.
    pub rolls_back: bool,
    /// The idle rows are the same each time. Otherwise only their number counts.
    pub has_steady_rows: bool,
    /// The answers to the poll after which the process does nothing.
    pub quiet_answers: Vec<u64>,
    /// The poll has a parameter that changes with the work, such as the last id that was handled.
    pub has_cursor: bool,
    /// A process sends the poll again before the last one was answered.
    pub overlaps: bool,
    /// A process hands its job to another thread or task, and polls again before that has ended.
    pub hands_over: bool,
    /// A job was paused for long enough to show whether its process hands it over.
    pub was_watched_in_a_job: bool,
    /// By the state of a job that is handed over: whether the next poll comes while the job is paused there. A library may
    /// wait for the handler, and not for the statement or the publish that follows it.
    pub polls_in_state: BTreeMap<u64, bool>,
    /// A job of this round has committed a write or made a call in some run.
    pub has_worked: bool,
    /// The processes that send the round, each with its latest poll.
    pub senders: BTreeMap<usize, Option<Probe>>,
}

impl Round {
    pub fn answer_of(&self, trial: Trial) -> u64 {
        if self.has_steady_rows { trial.rows } else { trial.counts }
    }

    /// Learns that an answer means "nothing to do", and tells whether that is news.
    pub fn learn_quiet_answer(&mut self, answer: u64) -> bool {
        let is_news = self.quiet_answers.len() <= QUIET_ANSWERS_MAX && !self.quiet_answers.contains(&answer);
        self.quiet_answers.extend(is_news.then_some(answer));
        is_news
    }

    /// Whether this answer counts as quiet only because the worker once did nothing on it.
    pub fn was_ignored(&self, trial: Trial) -> bool {
        self.quiet_answers.iter().skip(1).any(|answer| *answer == self.answer_of(trial))
    }

    pub fn races_with_itself(&self) -> bool {
        (self.overlaps || self.hands_over) && !self.is_periodic
    }

    pub fn may_touch(&self, table: u32) -> bool {
        self.tables.as_ref().is_none_or(|tables| tables.contains(&table))
    }

    /// The edits that may change what it finds. SQL may depend on any of the others.
    pub fn relevant(&self, edits: &[Edit]) -> Vec<Edit> {
        let has_sql = edits.iter().any(|edit| edit.table().is_none());
        let matters = |edit: &&Edit| has_sql || edit.table().is_some_and(|table| self.may_touch(table.oid));
        edits.iter().filter(matters).cloned().collect()
    }

    /// The answer of a trial, unless it means that there is nothing to do.
    pub fn work_in(&self, trial: Trial) -> Option<u64> {
        Some(self.answer_of(trial)).filter(|answer| !self.quiet_answers.contains(answer))
    }
}

#[derive(Default)]
pub struct Background {
    pub rounds: Vec<Round>,
    pub metrics: Metrics,
    /// Reads that pass as long as no run writes their tables.
    ignored: HashMap<u64, (Surprise, BTreeSet<u32>)>,
    /// Work that could not be scheduled, and passes so that the search can go on.
    given_up: HashSet<u64>,
    /// Notifications after which a process only polls.
    wake_ups: HashSet<u64>,
    /// By key: whether a statement is the maintenance of a job queue.
    maintenance: HashMap<u64, bool>,
    /// A process has sent a poll that only others were known to send, or has sent one twice at once.
    pub has_news: bool,
}

impl Background {
    pub fn round_with_entry(&self, key: u64) -> Option<RoundId> {
        self.rounds.iter().position(|round| round.replies.first().is_some_and(|(entry, _)| *entry == key))
    }

    pub fn has_poll_of_shape(&self, shape: u64) -> bool {
        self.rounds.iter().any(|round| round.shape == shape)
    }

    pub fn is_heartbeat_table(&self, table: u32) -> bool {
        let mut beating =
            self.rounds.iter().filter(|round| round.is_heartbeat || !round.heartbeats.is_empty());
        beating.any(|round| round.idle_writes.contains(&table))
    }

    pub fn is_polled(&self, table: u32) -> bool {
        self.rounds.iter().any(|round| round.may_touch(table))
    }

    pub fn is_in_a_round(&self, key: u64) -> bool {
        self.rounds.iter().any(|round| round.replies.iter().any(|(known, _)| *known == key))
    }

    pub fn rounds_of(&self, process: usize) -> impl Iterator<Item = (RoundId, &Round)> {
        self.rounds.iter().enumerate().filter(move |(_, round)| round.senders.contains_key(&process))
    }

    /// The sender of a round that has a command of Redis, and the doubt about that command.
    pub fn timer_in(&self, server: &Server) -> Option<(usize, Reason)> {
        self.rounds.iter().find_map(|round| {
            let command = round.replies.iter().find_map(|(key, _)| server.name_of(*key))?;
            Some((*round.senders.keys().next()?, Reason::TimerInRedis { command }))
        })
    }

    /// A read that was ignored may belong to the round, or to one of its jobs.
    pub fn add(&mut self, round: Round) {
        self.ignored.clear();
        self.rounds.push(round);
    }

    pub fn note_poll(&mut self, round: RoundId, process: usize, probe: Option<Probe>) {
        let round = &mut self.rounds[round];
        match (round.senders.insert(process, probe.clone()), probe) {
            (None, _) => self.has_news = true,
            (Some(Some(earlier)), Some(probe)) => round.has_cursor |= probe.has_other_values(&earlier),
            _ => {}
        }
    }

    pub fn note_overlap(&mut self, round: RoundId) {
        let round = &mut self.rounds[round];
        let was_known = std::mem::replace(&mut round.overlaps, true);
        self.has_news |= !was_known && round.races_with_itself();
    }

    pub fn note_handover(&mut self, round: RoundId) {
        let round = &mut self.rounds[round];
        let was_known = std::mem::replace(&mut round.hands_over, true) || round.overlaps;
        self.has_news |= !was_known && round.races_with_itself();
    }

    pub fn note_poll_in_state(&mut self, round: RoundId, state: u64, has_polled: bool) {
        let known = &mut self.rounds[round].polls_in_state;
        if known.len() < CACHED_MAX {
            self.has_news |= known.insert(state, has_polled) == Some(!has_polled);
        }
    }

    /// Follows the tables into a new scratch database.
    pub fn renumber_tables(&mut self, before: &[Rc<TableInfo>], now: &[Rc<TableInfo>]) {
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

    pub fn ignore(&mut self, read: Surprise, tables: BTreeSet<u32>) {
        if self.ignored.len() < CACHED_MAX {
            self.ignored.insert(read.key, (read, tables));
        }
    }

    /// An ignored read that may matter after all, now that these tables have been written.
    pub fn take_outdated(&mut self, written: &BTreeSet<u32>) -> Option<Surprise> {
        let key = *self.ignored.iter().find(|(_, (_, tables))| !tables.is_disjoint(written))?.0;
        self.ignored.remove(&key).map(|(read, _)| read)
    }

    pub fn give_up_on(&mut self, key: u64) {
        self.given_up.insert(key);
    }

    pub fn lets_pass(&self, key: u64) -> bool {
        self.ignored.contains_key(&key) || self.given_up.contains(&key)
    }

    /// Finds out whether an operation is maintenance, unless that is known.
    pub fn classify(&mut self, key: u64, step: impl FnOnce() -> Option<StepBody>) {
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

    pub fn is_maintenance(&self, key: u64) -> bool {
        self.maintenance.get(&key) == Some(&true)
    }

    pub fn only_wakes(&self, key: u64) -> bool {
        self.wake_ups.contains(&key)
    }

    pub fn learn_wake_up(&mut self, key: u64) {
        self.wake_ups.insert(key);
    }
}
