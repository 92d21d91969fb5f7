//! Observes the idle processes to learn their polling loops and timers.
//!
//! A round is what a process sends from one wake-up until it is idle again. Its writes take effect, so the
//! caller must restore the rows. A study changes the router's state, and may end the search.
//!
//! A worker that keeps working on a row of the setup is never idle. The study then empties the tables that
//! its poll reads, and the caller must repeat the setup.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;
use std::time::Duration;

use sql_check::Failure;
use sql_check::external::Role;
use tokio::time::Instant;
use tracing::info;

use super::Testbed;
use super::background::{IdleAnswer, Round};
use super::heartbeats::is_beat;
use super::registrations::Values;
use super::router::{Mode, Owner};
use crate::limits::{STEPS_MAX, TRIES_MAX, waits};
use crate::step::edits::Edit;
use crate::step::ids::{ChannelId, ProcessId, RoundId};
use crate::step::rows::{Row, RowChange, TableInfo};
use crate::step::tokens::{names_the_clock, words};
use crate::step::{Statement, StepBody, hash, times};
use crate::transport::{Finished, Operation, OperationKind, Probe, Stage};

/// A background write that repeats this often counts as periodic, even if its rows differ each time.
const PERIODIC_AFTER: u32 = 200;

/// The steps that a process sent from one wake-up until it was idle again.
struct Observed {
    began: Instant,
    steps: Vec<(Operation, Option<Probe>, Finished)>,
    /// How many times the process has woken up with this same first statement.
    count: u32,
    /// When the process began to repeat this same sequence of statements.
    first_began: Instant,
}

impl Observed {
    fn keys(&self) -> impl Iterator<Item = u64> {
        self.steps.iter().map(|(operation, ..)| operation.key)
    }

    fn statements(&self) -> impl Iterator<Item = &Statement> {
        self.steps.iter().filter_map(|(.., finished)| finished.step.statement())
    }

    fn has_effect(&self) -> bool {
        self.steps.iter().any(|(.., finished)| finished.has_effect)
    }

    /// Hashes the rows that were read, updated or deleted, to tell a backlog of jobs from a repeated write.
    fn subject(&self) -> u64 {
        let mut rows: Vec<Row> = Vec::new();
        for statement in self.statements() {
            if statement.changes.is_empty() {
                rows.extend(statement.rows.iter().cloned());
            }
            for change in &statement.changes {
                let key_of = |old: &Row| change.table.key.iter().map(|index| old[*index].clone()).collect();
                rows.extend(change.old.as_ref().map(key_of));
            }
        }
        hash(rows)
    }

    /// If this loop iteration has both a polling query and writes, such as a heartbeat, the writes' hashes.
    fn heartbeats_beside_a_poll(&self) -> Vec<u64> {
        let (mut heartbeats, mut has_poll) = (Vec::new(), false);
        for (operation, probe, finished) in &self.steps {
            let StepBody::Statement(statement) = &finished.step else { return Vec::new() };
            heartbeats.extend(statement.changes.iter().map(|_| operation.key));
            has_poll |= probe.is_some() && statement.changes.is_empty();
        }
        if has_poll && self.has_effect() { heartbeats } else { Vec::new() }
    }

    fn changes(&self) -> impl Iterator<Item = &RowChange> {
        self.statements().flat_map(|statement| &statement.changes)
    }

    fn may_read_clock(&self) -> bool {
        self.statements().any(|statement| {
            let words: BTreeSet<_> = words(&statement.source).collect();
            let has_time = times::find(&statement.sql).any(|time| time.is_within(times::NEAR));
            statement.role == Role::Data
                && (has_time || names_the_clock(&statement.source) || !words.contains("where"))
        })
    }

    /// Whether the observed statements only update timestamps, as a heartbeat does.
    fn only_updates_timestamps(&self) -> bool {
        self.has_effect() && self.statements().count() == self.steps.len() && self.changes().all(is_beat)
    }

    /// Whether the round adds something each time: a call, a message, a Redis write or a row. A task that only
    /// updates rows, as to refresh totals, does not.
    fn adds_something(&self) -> bool {
        let sends = |finished: &Finished| finished.has_effect && finished.step.statement().is_none();
        self.steps.iter().any(|(.., finished)| sends(finished))
            || self.has_effect() && self.changes().any(|change| change.old.is_none())
    }

    /// Whether the step at `index` finds a job in the `polled` tables, on which the later steps work: they change
    /// a row, or the step has claimed the job. An idle round may also begin with rows, such as its tenants.
    fn works_on_rows_of(&self, index: usize, polled: &[Rc<TableInfo>]) -> bool {
        let mut statements =
            self.steps[index..].iter().filter_map(|(.., finished)| finished.step.statement());
        let Some(poll) = statements.next().filter(|poll| is_search(poll, polled)) else { return false };
        let later: Vec<_> = statements.collect();
        let writes = |statement: &Statement| {
            statement.changes.iter().any(|change| change.old != change.new && !is_beat(change))
        };
        let words: BTreeSet<_> = words(&poll.source).collect();
        let rolls_back = later.iter().any(|statement| statement.role == Role::Rollback);
        let is_claim = writes(poll) || words.contains("locked") || words.contains("update") && rolls_back;
        later.iter().any(|statement| writes(statement) || is_claim && statement.role == Role::Data)
    }

    /// Splits off what the process sent without effect after the same steps and results as in the `earlier` idle
    /// round. Those results did not cause it, so it is a task of its own, such as one for every nth tick.
    fn split_off_task(&mut self, earlier: &Self) -> Option<Self> {
        let usual = earlier.steps.len();
        let has_same_start = self.steps.len() > usual && self.results().take(usual).eq(earlier.results());
        (has_same_start && !self.has_effect() && !earlier.has_effect()).then(|| Self {
            began: self.began,
            steps: self.steps.split_off(usual),
            count: 1,
            first_began: self.began,
        })
    }

    fn results(&self) -> impl Iterator<Item = (u64, u64)> {
        self.steps.iter().map(|(operation, _, finished)| (operation.key, finished.answer))
    }

    fn repeats(&self, earlier: &Self) -> bool {
        let has_same_effect = self.has_effect() == earlier.has_effect();
        let has_same_subject =
            !self.has_effect() || self.subject() == earlier.subject() || self.count >= PERIODIC_AFTER;
        self.keys().eq(earlier.keys()) && has_same_effect && has_same_subject
    }
}

/// Whether a statement filters the `tables` by something other than a primary key, unlike the read of a setting
/// or a cursor.
fn is_search(statement: &Statement, tables: &[Rc<TableInfo>]) -> bool {
    let filter: BTreeSet<_> = words(&statement.source)
        .skip_while(|word| word != "where")
        .take_while(|word| !matches!(word.as_str(), "order" | "limit" | "for" | "returning"))
        .collect();
    let names_key =
        |table: &Rc<TableInfo>| table.key.iter().any(|column| filter.contains(&table.columns[*column].name));
    !filter.is_empty() && (filter.contains("select") || !tables.iter().any(names_key))
}

pub(crate) struct Study<'r> {
    testbed: &'r mut Testbed,
    ready_since: Instant,
    /// For each observed loop iteration that wrote or called an API, the hash of its first operation.
    writes: BTreeSet<u64>,
    /// The minimum time to observe the processes, even if they send nothing.
    min_duration: Duration,
    /// For each round whose tables were emptied, the hash of its first operation.
    emptied: BTreeSet<u64>,
}

impl<'r> Study<'r> {
    pub(crate) fn new(testbed: &'r mut Testbed, ready_since: Instant) -> Self {
        Self {
            testbed,
            ready_since,
            writes: BTreeSet::new(),
            min_duration: Duration::ZERO,
            emptied: BTreeSet::new(),
        }
    }

    pub(crate) fn lasting(self, min_duration: Duration) -> Self {
        Self { min_duration, ..self }
    }

    /// Whether a one-off write was observed, which is not part of any repeating background work.
    pub(crate) fn has_seen_single_write(&self) -> bool {
        self.writes.iter().any(|key| !self.testbed.background().is_in_a_round(*key))
    }

    /// Builds the error for an unschedulable process from its name and `cause`. May fall back to sampling.
    fn refuse(&mut self, process: ProcessId, cause: &str) -> Failure {
        let error =
            self.testbed.fleet.failure_of(process, &format!("{} {cause}", self.testbed.cast.title(process)));
        self.testbed.cannot_schedule(process, error)
    }

    /// Watches the idle processes to learn their polling loops, and returns whether it found a new one. Waits
    /// up to `window` for each operation to repeat, starting with the hash `suspect`. Writes are not undone.
    pub(crate) async fn watch(&mut self, suspect: Option<u64>, window: Duration) -> Result<bool, Failure> {
        let (known, mut began) = (self.testbed.background().rounds.next_key(), Instant::now());
        let mut seen: HashMap<(ProcessId, u64), Observed> = HashMap::new();
        let mut open: HashMap<u64, Instant> = suspect.into_iter().map(|key| (key, began + window)).collect();
        let mut task = None;
        self.testbed.fallback.note_study(Some(began));
        self.testbed.router.set_mode(Mode::Watching);
        self.testbed.restarts.note_use();
        loop {
            open.retain(|key, until| {
                !self.testbed.background().is_in_a_round(*key) && Instant::now() < *until
            });
            self.check_exits()?;
            let is_quiet = open.is_empty() && task.is_none();
            if is_quiet && began.elapsed() >= self.min_duration && !self.lacks_a_poll(began)? {
                break;
            }
            let (process, mut round, window) = match task.take() {
                Some(task) => task,
                None => {
                    let Some(id) = self.next_wake_up().await? else { continue };
                    let process = self.testbed.router.line(id).map_or(ProcessId::FIRST, |line| line.process);
                    (process, self.follow(id, process).await?, window)
                }
            };
            let Some(key) = round.keys().next() else { continue };
            if round.has_effect() {
                self.writes.insert(key);
            }
            let earlier = seen.remove(&(process, key));
            round.count += earlier.as_ref().map_or(0, |earlier| earlier.count);
            if began.elapsed() > waits::DRAIN + 3 * window && round.has_effect() {
                let time = began.elapsed();
                let cause = format!("works for ever: it still wrote after {time:.0?} without a request.");
                self.testbed.fallback.has_endless_jobs = true;
                return Err(self.refuse(process, &cause));
            }
            if let Some(earlier) = &earlier {
                // The task may take as long again to come, and held polls are answered with a delay.
                let window = window + 2 * (round.began - earlier.first_began);
                task = round.split_off_task(earlier).map(|task| (process, task, window));
            }
            let repeated = earlier.filter(|earlier| round.repeats(earlier));
            round.first_began = repeated.as_ref().map_or(round.began, |earlier| earlier.first_began);
            match repeated {
                Some(earlier) if round.began - round.first_began >= waits::POLL_SPAN => {
                    if self.hide_work(process, key, &round).await? {
                        open.insert(key, Instant::now() + window);
                    } else if round.count < TRIES_MAX && self.may_be_a_try(&round) {
                        // These rounds are limited by their number, so they use up none of the study's time.
                        began = Instant::now();
                        self.testbed.fallback.note_study(Some(began));
                        self.testbed.exempt_from_time_limits(round.began - earlier.began);
                        open.insert(key, began + window);
                        seen.insert((process, key), round);
                    } else {
                        self.learn(process, round.began - earlier.began, round)?;
                    }
                }
                _ => {
                    let until = Instant::now() + window;
                    if round.has_effect() || round.count <= 2 || repeated.is_some() {
                        open.insert(key, until);
                    }
                    seen.insert((process, key), round);
                }
            }
        }
        self.testbed.fallback.note_study(None);
        self.await_other_senders(known).await?;
        self.find_shared_loops(known).await?;
        self.testbed.quiesce().await?;
        for round in known.until(self.testbed.background().rounds.next_key()) {
            self.learn_idle_answer(round).await?;
        }
        self.testbed.router.background.has_news = false;
        Ok(self.testbed.background().rounds.next_key() > known || !self.emptied.is_empty())
    }

    fn check_exits(&mut self) -> Result<(), Failure> {
        let Some((process, status)) = self.testbed.fleet.first_exit().filter(|_| !self.emptied.is_empty())
        else {
            return self.testbed.fleet.check_exits("while it was idle");
        };
        self.testbed.fallback.has_endless_jobs = true;
        let cause = format!(
            "ended ({status}) after the test had emptied a table, to see what a worker does without work. Let a \
             request or a message create the rows that the worker keeps taking."
        );
        Err(self.refuse(process, &cause))
    }

    /// Empties the tables that a `[[worker]]` polls if it keeps working on the same rows, so that its next rounds
    /// show an idle poll. Returns whether to keep watching the round that begins with the operation `key`.
    async fn hide_work(&mut self, process: ProcessId, key: u64, round: &Observed) -> Result<bool, Failure> {
        if !self.testbed.cast.is_declared(process) || self.emptied.contains(&key) {
            return Ok(false);
        }
        for (index, (.., finished)) in round.steps.iter().enumerate() {
            let Some(poll) = finished.step.statement() else { break };
            let polled = self.tables_read_by(poll);
            let has_rows = !poll.rows.is_empty() && !polled.is_empty();
            if has_rows && (round.adds_something() || round.works_on_rows_of(index, &polled)) {
                let names: Vec<&str> = polled.iter().map(|table| table.sql.as_str()).collect();
                let truncate = Edit::Sql(poll.database, format!("truncate {} cascade", names.join(", ")));
                if let Err(refusal) = self.testbed.database.edit(&[truncate]).await? {
                    return Ok(refusal.is_lock_timeout);
                }
                info!(%process, ?names, "tables emptied, because a worker is never idle");
                self.testbed.has_emptied_tables = true;
                self.emptied.insert(key);
                return Ok(true);
            } else if finished.has_effect {
                break;
            }
        }
        Ok(false)
    }

    /// Whether a round without effect gets a row from a table, even a count of 0. Its worker may be counting its
    /// tries, and give up later. An idle round that reads its tenants or settings looks the same.
    fn may_be_a_try(&mut self, round: &Observed) -> bool {
        if self.testbed.has_job_library() || round.has_effect() {
            return false;
        }
        round.statements().any(|poll| !poll.rows.is_empty() && !self.tables_read_by(poll).is_empty())
    }

    fn tables_read_by(&mut self, poll: &Statement) -> Vec<Rc<TableInfo>> {
        let read = self.testbed.analysis.tables_read(poll.database, &poll.source).unwrap_or_default();
        self.testbed
            .database
            .tables()
            .all()
            .iter()
            .filter(|table| read.contains(&table.oid))
            .cloned()
            .collect()
    }

    /// Whether a `[[worker]]` has yet to poll, listen or subscribe. Fails after its start timeout.
    fn lacks_a_poll(&mut self, began: Instant) -> Result<bool, Failure> {
        for process in self.testbed.cast.declared_processes() {
            let has_poll = self
                .testbed
                .router
                .rounds_of_copies(process)
                .any(|(_, round)| !round.is_periodic || round.is_tick);
            // Wait longer for known job queue libraries: they all poll, even those that also LISTEN.
            let window =
                if self.testbed.has_job_library() { waits::LIBRARY_STUDY } else { waits::LISTENER_STUDY };
            let has_waited = self.ready_since.elapsed() > window;
            let is_fed = self.testbed.router.listens(process) || self.testbed.brokers.consumes(process);
            let is_off_duty = self.testbed.router.standbys.contains(process)
                || self.testbed.postponed_copies.contains(&process);
            if has_poll || is_fed && has_waited || is_off_duty {
                continue;
            }
            let launch = self.testbed.cast.launch(&self.testbed.file, process);
            if began.elapsed() < launch.start_timeout {
                return Ok(true);
            }
            // A poll in Redis is never scheduled, so it does not matter whether it ever finds its queue empty.
            let timer =
                self.testbed.fleet.redis().and_then(|server| self.testbed.background().timer_in(server));
            if let Some((_, reason)) = timer.filter(|(sender, _)| *sender == process) {
                return Err(self.testbed.give_up(reason.at(self.testbed.cast.line_of(process))));
            }
            let seconds = launch.start_timeout.as_secs();
            let cause = match self.testbed.background().rounds_of(process).next() {
                Some(_) => format!(
                    "works for ever: for {seconds} s it wrote each time that it woke up, and never found its queue empty."
                ),
                None => format!(
                    "never asks for work: within {seconds} s it repeated no statement, listened for no notification and \
                     consumed no queue or topic. If it polls less often, raise start_seconds."
                ),
            };
            let has_rounds = self.testbed.background().rounds_of(process).next().is_some();
            self.testbed.fallback.has_endless_jobs |= has_rounds;
            return Err(self.refuse(process, &cause));
        }
        Ok(false)
    }

    async fn next_wake_up(&mut self) -> Result<Option<ChannelId>, Failure> {
        let oldest = |testbed: &Testbed| {
            testbed.router.held(Owner::Unexpected).min_by_key(|(_, line)| line.arrived).map(|(id, _)| id)
        };
        if !self.testbed.wait_until(waits::STUDY_LOOK, |testbed| oldest(testbed).is_some()).await? {
            // Answer the held polls, since one may occupy the connection that another poll needs.
            for process in self.testbed.cast.processes() {
                self.testbed.gate().dismiss_polls(process);
            }
        }
        Ok(oldest(self.testbed))
    }

    /// Runs and records one iteration of a background loop, starting with the operation held on `first`.
    async fn follow(&mut self, first: ChannelId, process: ProcessId) -> Result<Observed, Failure> {
        let began = self.testbed.router.line(first).map_or_else(Instant::now, |line| line.arrived);
        let mut observed = Observed { began, steps: Vec::new(), count: 1, first_began: began };
        let worker = self.testbed.cast.worker_in(process);
        // Wait before the turn begins, so that parallel operations of this timer tick count separately.
        self.testbed.await_idle(process).await?;
        self.testbed.router.assign(first, Owner::Actor(worker));
        self.testbed.gate().begin_turn(worker, process, BTreeSet::new());
        let timeout = self.testbed.file.timeout;
        let is_open = |testbed: &Testbed| {
            testbed.router.has_open_transaction(worker) || testbed.router.callees_of(worker).next().is_some()
        };
        let next = |testbed: &Testbed| testbed.router.held(Owner::Actor(worker)).next().map(|(id, _)| id);
        for _ in 0..STEPS_MAX {
            self.testbed.wait_until(timeout, |testbed| next(testbed).is_some() || !is_open(testbed)).await?;
            let Some(id) = next(self.testbed) else { break };
            self.testbed.wait_until(timeout, |testbed| testbed.router.stage(id) != Stage::Busy).await?;
            let held = self.testbed.router.operation(id);
            let operation = held.filter(|operation| operation.kind != OperationKind::Preparation);
            let probe = self.testbed.router.channel(id).and_then(|channel| channel.borrow().probe());
            self.testbed.router.followed =
                self.testbed.router.followed.or(operation.map(|operation| operation.key));
            self.testbed.gate().start(id);
            if !self.testbed.wait_until(timeout, |testbed| testbed.router.stage(id) != Stage::Running).await?
            {
                let cause = "waits inside a statement while it is idle, as in a long poll. Make it poll without waiting.";
                return Err(self.refuse(process, cause));
            }
            if let Some((operation, finished)) = operation.zip(self.testbed.gate().finish(id)) {
                self.testbed.router.note_election(process, operation, &finished.step);
                observed.steps.push((operation, probe, finished));
            }
            self.testbed.await_idle(self.testbed.router.awaited.map_or(process, |(_, place)| place)).await?;
        }
        self.testbed.gate().end_turn();
        if observed.steps.first().is_some_and(|(first, ..)| first.kind == OperationKind::Notification) {
            observed.steps.clear();
        }
        Ok(observed)
    }

    /// Fails if a worker's poll has a SQL error, and the worker has no other way to get work.
    fn check_for_sql_error(&mut self, process: ProcessId, observed: &Observed) -> Result<(), Failure> {
        let has_other_work = !self.testbed.cast.is_declared(process)
            || self.testbed.router.listens(process)
            || self.testbed.brokers.consumes(process)
            || self.testbed.router.rounds_of_copies(process).any(|(_, round)| !round.is_periodic);
        for statement in observed.statements() {
            if let Some(doubt) =
                self.testbed.fleet.note_sql_error(process, statement).filter(|_| !has_other_work)
            {
                return Err(self.testbed.give_up(doubt));
            }
        }
        Ok(())
    }

    fn learn(&mut self, process: ProcessId, interval: Duration, observed: Observed) -> Result<(), Failure> {
        self.check_for_sql_error(process, &observed)?;
        let heartbeats = observed.heartbeats_beside_a_poll();
        let is_periodic = observed.has_effect() && heartbeats.is_empty();
        let Some((entry, first_probe, first)) = observed.steps.first() else { return Ok(()) };
        if self.testbed.background().round_with_entry(entry.key).is_some() {
            return Ok(());
        }
        let is_heartbeat = is_periodic && observed.only_updates_timestamps();
        if is_heartbeat {
            for beat in observed.changes() {
                self.testbed.router.heartbeats.learn(beat);
            }
        }
        let mut round = Round {
            values: first.step.statement().map(Values::of).unwrap_or_default(),
            text: first.step.outline(),
            shape: entry.shape,
            tables: Some(BTreeSet::new()),
            interval,
            is_periodic,
            is_heartbeat,
            is_tick: is_periodic
                && entry.kind == OperationKind::Broker
                && observed.statements().next().is_none(),
            may_read_clock: observed.may_read_clock(),
            may_be_a_try: self.may_be_a_try(&observed),
            idle_writes: observed.changes().map(|change| change.table.oid).collect(),
            heartbeats,
            has_steady_rows: true,
            senders: [(process, first_probe.clone())].into(),
            ..Round::default()
        };
        for (operation, probe, finished) in observed.steps {
            if let StepBody::Statement(statement) = &finished.step {
                round.rolls_back |= statement.role == Role::Rollback;
                if matches!(statement.role, Role::Commit | Role::Rollback | Role::RollbackTo) {
                    continue;
                }
                let named = self.testbed.analysis.tables_read(statement.database, &statement.source);
                let changed = statement.changes.iter().map(|change| change.table.oid);
                let both = round.tables.zip(named);
                round.tables =
                    both.map(|(known, named)| known.into_iter().chain(named).chain(changed).collect());
            }
            round.replies.push((operation.key, finished.reply));
            round.answers.push(IdleAnswer { operation_key: operation.key, reply_hash: finished.answer });
            round.probes.extend(probe);
        }
        let statements = round.replies.len();
        info!(%process, ?interval, is_periodic, statements, poll = round.text, "round learned");
        self.testbed.router.background.add(round);
        // Reclassify the held operations, since some may be instances of the poll just learned.
        self.testbed.router.admit_again();
        Ok(())
    }

    /// Waits one interval to see whether all copies of a program send the new polls, or only a leader.
    async fn await_other_senders(&mut self, first_new: RoundId) -> Result<(), Failure> {
        self.testbed.router.set_mode(Mode::Free);
        let rounds = &self.testbed.router.background.rounds[first_new..];
        let longest = rounds.iter().map(|round| round.interval).max().unwrap_or_default();
        let has_all = |testbed: &Testbed| {
            testbed.router.background.rounds[first_new..].iter().all(|round| {
                let is_twin =
                    |process| round.senders.keys().any(|sender| testbed.cast.are_twins(*sender, process));
                let mut at_work =
                    testbed.cast.processes().filter(|process| !testbed.router.standbys.contains(*process));
                at_work.all(|process| !is_twin(process) || round.senders.contains_key(&process))
            })
        };
        self.testbed.wait_until(longest + 10 * waits::STUDY_LOOK, has_all).await.map(drop)
    }

    /// Holds all polls, to see which slow rounds do not come while a faster poll of their process is held.
    async fn find_shared_loops(&mut self, first_new: RoundId) -> Result<(), Failure> {
        let rounds = &self.testbed.background().rounds;
        let mut pairs = Vec::new();
        for (slow, task) in rounds.iter_enumerated() {
            for (fast, poll) in rounds.iter_enumerated().filter(|(fast, _)| slow.max(*fast) >= first_new) {
                let shares_process = poll.senders.keys().any(|process| task.senders.contains_key(process));
                let is_users_poll = !poll.is_periodic && !self.testbed.is_of_a_job_library(fast);
                if shares_process && is_users_poll && poll.interval * 3 / 2 < task.interval {
                    pairs.push((slow, fast));
                }
            }
        }
        let Some(longest) = pairs.iter().map(|(slow, _)| rounds[*slow].interval).max() else { return Ok(()) };
        let are_held = |testbed: &Testbed, (slow, fast): (RoundId, RoundId)| {
            let is_held = |process, round| testbed.router.parked(process, round).is_some();
            testbed.cast.processes().any(|process| is_held(process, slow) && is_held(process, fast))
        };
        let (since, limit) = (Instant::now(), waits::for_next_round(longest));
        self.testbed.fallback.note_progress();
        if !self
            .testbed
            .wait_until(limit, |testbed| pairs.iter().all(|pair| are_held(testbed, *pair)))
            .await?
        {
            self.testbed.await_all_idle().await?;
        }
        self.testbed.exempt_from_time_limits(since.elapsed());
        pairs.retain(|pair| !are_held(self.testbed, *pair));
        for (slow, fast) in pairs {
            self.testbed.router.background.rounds[slow].follows.insert(fast);
        }
        Ok(())
    }

    async fn learn_idle_answer(&mut self, round: RoundId) -> Result<(), Failure> {
        let Some(process) = self.testbed.router.background.rounds[round].senders.keys().next().copied()
        else {
            return Ok(());
        };
        let first = self.testbed.trial(process, round, &[]).await?;
        let second = self.testbed.trial(process, round, &[]).await?;
        let round = &mut self.testbed.router.background.rounds[round];
        round.has_steady_rows = first == second;
        round.quiet_answers = vec![round.answer_of(second)];
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::fixture::*;

    #[test]
    fn a_poll_is_learned_once_with_its_interval() {
        with_world(WITH_WORKER, job_queue(0), async |world| {
            let [round] = &world.testbed.background().rounds.raw[..] else { panic!("one round is expected") };
            assert_eq!(round.interval, Duration::from_millis(50));
            assert!(round.may_read_clock && !round.is_periodic);
            assert!(
                !Study::new(&mut world.testbed, world.ready_since).watch(None, waits::TIMER).await.unwrap()
            );
        });
    }
}
