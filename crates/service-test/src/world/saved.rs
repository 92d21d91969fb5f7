//! Facts about the saved state: its rows with recent timestamps, and the jobs that the setup queued.
//!
//! The processes start before the state is saved, so a worker may take a job that was meant for the runs.
//! This module detects that, and the caller then repeats the setup.

use std::collections::{BTreeMap, HashSet};
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use sql_check::Failure;

use super::background::{IdleAnswer, Round};
use super::driver::Store;
use crate::step::commands::Key;
use crate::step::queues::{is_library_table, reaper_of};
use crate::step::rows::{Row, TableInfo};
use crate::step::times;
use crate::transport::redis::Server;

/// The most saved rows whose timestamps are aged to simulate passing time. A table over the limit is skipped.
const TIMED_ROWS_MAX: usize = 100;

/// The saved rows that have a timestamp close to now, which a run ages to simulate passing time.
#[derive(Default)]
pub(crate) struct TimedRows {
    pub rows: Vec<(Rc<TableInfo>, Row)>,
    pub read_at: Option<SystemTime>,
}

impl TimedRows {
    pub(super) async fn read(database: &mut dyn Store, reach: Duration) -> Result<Self, Failure> {
        let (tables, mut rows) = (database.tables(), Vec::new());
        for table in
            tables.all().iter().filter(|table| !is_library_table(table) || reaper_of(table).is_some())
        {
            let found = database.timed_rows(table, reach, TIMED_ROWS_MAX - rows.len()).await?;
            rows.extend(found.into_iter().map(|row| (Rc::clone(table), row)));
        }
        Ok(Self { rows, read_at: Some(times::now()) })
    }
}

#[derive(Default)]
pub(super) struct QueuedWork {
    /// The (statement hash, result hash) pairs of the statements that ran during the setup.
    answers: HashSet<(u64, u64)>,
    /// The lists and sorted sets that the setup's command has left in Redis, with their lengths.
    queues: Vec<(Key, u64)>,
}

impl QueuedWork {
    pub(super) fn new(answers: HashSet<(u64, u64)>, queues: Vec<(Key, u64)>) -> Self {
        Self { answers, queues }
    }

    /// Forgets the setup's query results, so that no poller is suspected of having taken the setup's jobs.
    pub(crate) fn forget_answers(&mut self) {
        self.answers.clear();
    }

    /// Whether this poller took a job during the setup: one of its results differed from the idle result.
    pub(crate) fn was_taken_by(&self, round: &Round) -> bool {
        let differs = |idle: &IdleAnswer| {
            self.answers.iter().any(|(key, answer)| *key == idle.operation_key && *answer != idle.reply_hash)
        };
        !round.is_periodic && round.has_steady_rows && round.answers.iter().any(differs)
    }

    /// The Redis queues that are shorter than the setup left them, because a worker took jobs.
    pub(crate) fn shortened_queues(&self, redis: Option<&Server>) -> Vec<Key> {
        let now: BTreeMap<_, _> = redis.map(Server::queues).unwrap_or_default().into_iter().collect();
        let is_shorter = |(key, length): &&(Key, u64)| now.get(key).is_none_or(|left| left < length);
        self.queues.iter().filter(is_shorter).map(|(key, _)| key.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_poll_that_got_another_answer_during_the_setup_has_taken_work() {
        let round = |operation_key, reply_hash| Round {
            answers: vec![IdleAnswer { operation_key, reply_hash }],
            has_steady_rows: true,
            ..Round::default()
        };
        let work = QueuedWork::new([(1, 10)].into(), Vec::new());
        assert!(work.was_taken_by(&round(1, 0)));
        assert!(!work.was_taken_by(&round(1, 10)) && !work.was_taken_by(&round(2, 0)));
    }
}
