//! The running system under test, and the event loop that handles its traffic.
//!
//! Events are handled only while a caller drives the loop, as with [`Testbed::pump`]. A run may wait, kill and
//! start processes and edit rows, but not set up, save or reset. It changes the router only via [`Gate`].

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use sql_check::{Failure, InvariantResult, InvariantValue};
use text::clip;
use tokio::sync::mpsc::Receiver;
use tokio::time::Instant;
use tracing::{debug, info};

use super::background::Background;
use super::driver::{Driver, Links, Preparation, Store, Waits};
use super::fallback::Fallback;
use super::grace::Grace;
use super::heartbeats::Heartbeats;
use super::restarts::Restarts;
use super::router::{Gate, Line, Mode, Owner, Router, Surprise};
use super::standbys::awaits_election;
use super::{Fleet, Phase, Readiness, StandIns, calls, cdc};
use crate::analysis::access::Analysis;
use crate::database::Inserted;
use crate::file::cast::Cast;
use crate::file::{Launch, Parts, failure_at};
use crate::limits::waits::{self, IDLE, IDLE_LOOK, QUIET, sampling};
use crate::limits::{CALLS_MAX, EVENTS_MAX};
use crate::report::doubt::Doubt;
use crate::step::StepBody;
use crate::step::edits::Edit;
use crate::step::ids::{ChannelId, ProcessId, RoundId};
use crate::step::queues::{is_library_table, reaper_of};
use crate::transport::outside::CallLog;
use crate::transport::postgres::Trial;
use crate::transport::{Effect, Event, Origin, Stage};

/// The number of task yields that turn bytes on a socket into an event: accept, read, parse and report.
const YIELDS_PER_EVENT: usize = 4;
const SHORT_PAUSES_MAX: u32 = 12;
/// After this many consecutive idle timeouts, we assume that a process has a thread that never sleeps.
const IDLE_TIMEOUTS_MAX: u32 = 2;

/// The invariants' results, and the values that the false ones compared.
pub(crate) type Judgement = (Vec<InvariantResult>, Vec<InvariantValue>);

pub(crate) struct Testbed {
    pub file: Arc<Parts>,
    pub cast: Cast,
    pub fleet: Fleet,
    pub database: Box<dyn Store>,
    pub brokers: StandIns,
    /// The HTTP calls that the stub for external APIs has received since the last reset.
    pub calls: CallLog,
    pub analysis: Analysis,
    pub restarts: Restarts,
    pub fallback: Fallback,
    pub grace: Grace,
    pub(super) router: Router,
    /// The tables that any run has written.
    pub(super) written: BTreeSet<u32>,
    /// The reason why the search was abandoned, once [`Self::give_up`] has been called.
    pub(super) dead_end: Option<Doubt>,
    pub(super) is_in_setup_request: bool,
    /// Whether a study has emptied tables since the setup, which must then be repeated.
    pub(super) has_emptied_tables: bool,
    /// The copies that stay stopped while the polls of their program are learned from its first process.
    pub(super) postponed_copies: Vec<ProcessId>,
    events: Receiver<(Origin, Event)>,
}

impl Testbed {
    pub(super) fn new(
        file: Arc<Parts>,
        links: Links,
        driver: Driver,
        fallback: Fallback,
        grace: Duration,
    ) -> Self {
        Self {
            cast: Cast::of(&file),
            fleet: Fleet::new(Arc::clone(&file), driver.processes, driver.guard, links.ports),
            database: driver.store,
            brokers: StandIns::new(Arc::clone(&file), links.brokers),
            calls: links.calls,
            analysis: Analysis::new(Default::default(), &[]),
            restarts: Restarts::default(),
            fallback,
            grace: Grace::new(grace),
            router: Router::new(Cast::of(&file)),
            written: BTreeSet::new(),
            dead_end: None,
            is_in_setup_request: false,
            has_emptied_tables: false,
            postponed_copies: Vec::new(),
            events: links.events,
            file,
        }
    }

    pub(crate) fn router(&self) -> &Router {
        &self.router
    }

    pub(crate) fn gate(&mut self) -> Gate<'_> {
        Gate(&mut self.router)
    }

    pub(crate) fn background(&self) -> &Background {
        &self.router.background
    }

    pub(crate) fn background_mut(&mut self) -> &mut Background {
        &mut self.router.background
    }

    pub(crate) fn heartbeats_mut(&mut self) -> &mut Heartbeats {
        &mut self.router.heartbeats
    }

    /// Abandons the search as inconclusive for the given reason, and returns the error to propagate.
    pub(crate) fn give_up(&mut self, doubt: Doubt) -> Failure {
        self.dead_end.get_or_insert(doubt).to_error().into()
    }

    /// Why the test cannot continue, such as an unsupported broker request or a message without a consumer.
    pub(crate) fn obstacle(&self) -> Option<Doubt> {
        self.brokers.refusal().or_else(|| self.dead_end.clone())
    }

    /// Waits for events from the processes and handles them. Returns false once the deadline has passed.
    pub(crate) async fn pump(&mut self, deadline: Instant) -> Result<bool, Failure> {
        let (origin, event) = loop {
            let is_watched = self.check_patience()?;
            let until = if is_watched { deadline.min(Instant::now() + sampling::LOOK) } else { deadline };
            match tokio::time::timeout_at(until, self.events.recv()).await {
                Ok(Some(event)) => break event,
                Err(_) if until < deadline => {}
                Ok(None) | Err(_) => return Ok(false),
            }
        };
        self.handle(origin, event).await?;
        self.drain().await?;
        Ok(Instant::now() < deadline)
    }

    /// Handles events until `is_met` holds or `limit` elapses. Returns whether the condition was met.
    pub(crate) async fn wait_until(
        &mut self,
        limit: Duration,
        is_met: impl Fn(&Self) -> bool,
    ) -> Result<bool, Failure> {
        let deadline = Instant::now() + limit;
        while !is_met(self) && self.pump(deadline).await? {}
        Ok(is_met(self))
    }

    /// Lets the socket tasks run, and handles their events without waiting. Returns whether there were any.
    pub(crate) async fn poll_sockets(&mut self) -> Result<bool, Failure> {
        for _ in 0..YIELDS_PER_EVENT {
            tokio::task::yield_now().await;
        }
        self.drain().await
    }

    /// Handles the events that have already come, and tells whether there were any.
    async fn drain(&mut self) -> Result<bool, Failure> {
        let mut count = 0;
        while count < EVENTS_MAX
            && let Ok((origin, event)) = self.events.try_recv()
        {
            self.handle(origin, event).await?;
            count += 1;
        }
        self.sort_out_unexpected();
        self.publish_unscheduled_changes().await?;
        calls::check_for_endless_calls(&self.file, &self.cast, &self.router)?;
        self.fleet.check_guard()?;
        self.obstacle().map_or(Ok(count > 0), |obstacle| Err(obstacle.to_error().into()))
    }

    async fn handle(&mut self, origin: Origin, event: Event) -> Result<(), Failure> {
        if !self.fleet.note_event(origin, &event) {
            return Ok(());
        }
        match event {
            Event::Opened(id, channel) => {
                if let Some(call) = channel.borrow().call() {
                    self.fleet.slot_mut(call.callee).has_served_setup |= self.is_in_setup_request;
                }
                self.router.open(origin.process, id, channel);
            }
            Event::Changed(id) => self.router.route(id),
            Event::Cancel(pid) if self.router.is_running_on(pid) => self.database.cancel(pid).await?,
            _ => {}
        }
        Ok(())
    }

    /// Releases harmless background statements: job queue housekeeping, and reads of tables that no run
    /// writes. Any other unexpected operation stays held, and the first is recorded for the scheduler.
    fn sort_out_unexpected(&mut self) {
        for id in self.router.take_unexpected() {
            let Some(surprise) = self.router.surprise_of(id) else { continue };
            let tables = match self.router.step(id) {
                Some(StepBody::Statement(read)) => self.analysis.tables_read(read.database, &read.source),
                _ => None,
            };
            let is_unwritten = |tables: &BTreeSet<u32>| tables.is_disjoint(&self.written);
            if surprise.effect == Effect::Reads && tables.as_ref().is_some_and(is_unwritten) {
                debug!(channel = %id, reason = "no run writes what it reads", "statement passes");
                self.router.background.ignore(surprise, tables.unwrap_or_default());
                self.router.assign(id, Owner::Unscheduled);
            } else if tables.is_some_and(|tables| self.is_maintenance(surprise.process, &tables)) {
                debug!(channel = %id, reason = "maintenance of a job queue", "statement passes");
                self.router.assign(id, Owner::Unscheduled);
            } else {
                self.router.surprise.get_or_insert(surprise);
            }
        }
    }

    /// Whether a statement is housekeeping: from a known poller, and only on a queue library's tables.
    fn is_maintenance(&self, process: ProcessId, tables: &BTreeSet<u32>) -> bool {
        let all = self.database.tables();
        let is_library =
            |oid: &u32| all.all().iter().any(|table| table.oid == *oid && is_library_table(table));
        !tables.is_empty()
            && tables.iter().all(is_library)
            && self.router.background.rounds_of(process).next().is_some()
    }

    /// Waits until a process has sent everything that it will send without a timer.
    ///
    /// A process is idle when all its threads sleep, none ran between two samples, and the proxy forwards
    /// nothing for it. This holds under load too. Without `/proc`, we wait for a period of silence.
    pub(crate) async fn await_idle(&mut self, process: ProcessId) -> Result<(), Failure> {
        let began = Instant::now();
        let mut quiet_since = began;
        let mut asleep_at = None;
        for look in 0.. {
            let has_sent = self.poll_sockets().await?;
            if self.router.phase(process) == Phase::Stopped || self.fleet.exit_of(process).is_some() {
                break;
            }
            let activity = self.fleet.activity(process);
            let slot = self.fleet.slot_mut(process);
            let is_waiting = slot.connecting > 0 || self.router.is_busy(process);
            let is_visible = slot.is_visible != Some(false) && slot.idle_timeouts < IDLE_TIMEOUTS_MAX;
            let activity = activity.filter(|_| is_visible);
            if has_sent || is_waiting {
                quiet_since = Instant::now();
            }
            let asleep = activity.filter(|activity| activity.is_asleep && !is_waiting);
            let progress = asleep.map(|activity| activity.progress);
            if activity.is_none() && quiet_since.elapsed() > QUIET {
                break;
            } else if progress.is_some() && progress == asleep_at && !has_sent {
                slot.idle_timeouts = 0;
                break;
            } else if began.elapsed() > IDLE {
                slot.idle_timeouts += u32::from(quiet_since.elapsed() > IDLE / 2);
                break;
            }
            asleep_at = progress;
            if progress.is_none() && look < SHORT_PAUSES_MAX {
                self.fleet.driver().pause_briefly();
            } else if progress.is_none() {
                self.pump(Instant::now() + IDLE_LOOK).await?;
            }
        }
        Ok(())
    }

    pub(crate) async fn await_all_idle(&mut self) -> Result<(), Failure> {
        for process in self.cast.processes() {
            self.await_idle(process).await?;
        }
        Ok(())
    }

    /// Lets all operations but known polls bypass the scheduler, for `linger` and then until all are idle.
    pub(crate) async fn run_free(&mut self, linger: Duration) -> Result<(), Failure> {
        self.restarts.note_use();
        self.router.set_mode(Mode::Free);
        self.wait_until(linger, |_| false).await?;
        self.await_all_idle().await
    }

    /// Holds all new operations, waits for those in flight, and rolls back open transactions. Returns whether
    /// a transaction with uncommitted writes was left open.
    pub(crate) async fn quiesce(&mut self) -> Result<bool, Failure> {
        self.router.set_mode(Mode::Scheduled);
        self.notice_standbys().await?;
        let is_passing = |line: &Line| {
            let may_lock =
                line.backend().is_some_and(|backend| backend.is_in_transaction && backend.may_hold_locks);
            matches!(line.stage(), Stage::Running | Stage::Busy) && line.owner != Some(Owner::Standby)
                || line.owner == Some(Owner::Unscheduled) && may_lock
        };
        let is_quiet = |testbed: &Self| !testbed.router.lines().any(|(_, line)| is_passing(line));
        self.wait_until(waits::QUIESCE, is_quiet).await?;
        let has_writes = |line: &Line| line.backend().is_some_and(|backend| backend.has_uncommitted_writes);
        let was_left_open = self.router.lines().any(|(_, line)| has_writes(line));
        // A rollback may pass its locks on to a waiting process, whose transaction must then end too.
        for _ in self.cast.processes() {
            for id in self.router.ids_where(|line| line.owner != Some(Owner::Standby)) {
                self.router.channel(id).inspect(|channel| channel.borrow_mut().end_run());
                self.router.route(id);
            }
            if self.wait_until(waits::QUIESCE, is_quiet).await? {
                break;
            }
        }
        self.end_closed_backends().await?;
        Ok(was_left_open)
    }

    /// Waits until all committed NOTIFY messages have reached the proxy, which holds them for the scheduler.
    pub(crate) async fn fetch_notifications(&mut self) -> Result<(), Failure> {
        let listeners = self.router.lines().filter(|(_, line)| line.channel.borrow().listens());
        let listeners: Vec<_> = listeners.map(|(id, line)| (id, line.channel.clone())).collect();
        for (_, channel) in listeners.iter() {
            channel.borrow_mut().fetch_notifications();
        }
        let have_answered =
            |testbed: &Self| listeners.iter().all(|(id, _)| testbed.router.stage(*id) != Stage::Busy);
        self.wait_until(waits::QUIESCE, have_answered).await.map(drop)
    }

    /// Answers each blocking Redis pop that has waited for its own timeout or for `longest` with nil.
    pub(crate) fn time_out_pops(&mut self, longest: Duration) {
        for id in self.fleet.redis().map(|server| server.time_out_pops(longest)).unwrap_or_default() {
            self.router.route(id);
        }
    }

    /// Offers to the scheduler each blocking Redis pop that would now succeed, and each pub/sub message.
    pub(crate) fn offer_pops(&mut self) -> Result<(), Failure> {
        let mut channels = Vec::new();
        self.fleet.with_redis(|server| {
            channels = server.offer(|process| self.router.phase(process) == Phase::Ready)
        })?;
        for id in channels {
            self.router.route(id);
        }
        Ok(())
    }
}

impl Testbed {
    fn spawn(&mut self, process: ProcessId) -> Result<(), Failure> {
        let file = self.file.clone();
        self.spawn_as(process, self.cast.launch(&file, process))
    }

    pub(super) fn spawn_as(&mut self, process: ProcessId, launch: &Launch) -> Result<(), Failure> {
        info!(%process, "process started");
        self.restarts.set_warm(false);
        self.router.set_phase(process, Phase::Starting);
        self.fleet.spawn(process, launch)
    }

    /// Starts a process whose operations are held for the scheduler even during its startup.
    pub(crate) fn spawn_watched(&mut self, process: ProcessId) -> Result<(), Failure> {
        self.spawn(process)?;
        self.router.set_phase(process, Phase::Ready);
        Ok(())
    }

    /// Starts the stopped ones among `processes` in parallel, and waits until they are ready. If copies elect
    /// a leader, they start one by one, so that the first always wins.
    pub(super) async fn start(&mut self, processes: impl Iterator<Item = ProcessId>) -> Result<(), Failure> {
        let processes = processes.filter(|process| !self.postponed_copies.contains(process));
        let stopped: Vec<_> =
            processes.filter(|process| self.router.phase(*process) == Phase::Stopped).collect();
        let together = if self.router.standbys.has_had_one() { 1 } else { stopped.len().max(1) };
        for group in stopped.chunks(together) {
            for process in group {
                self.spawn(*process)?;
            }
            for process in group {
                while !Readiness::of(*process).wait(self).await? {}
            }
        }
        Ok(())
    }

    /// Kills a process. When it returns, the process's locks are free.
    pub(crate) async fn kill(&mut self, process: ProcessId) -> Result<(), Failure> {
        self.stop(process).await;
        self.end_closed_backends().await
    }

    pub(crate) async fn kill_processes(&mut self) -> Result<(), Failure> {
        for process in self.cast.processes() {
            self.stop(process).await;
        }
        self.restarts.has_had_work = false;
        self.end_closed_backends().await
    }

    async fn stop(&mut self, process: ProcessId) {
        // PostgreSQL may still finish a running statement, whose row changes would go unreported.
        if self.router.lines_in(process).any(|line| matches!(line.stage(), Stage::Busy | Stage::Running)) {
            self.database.suspect_all();
            self.router.last_committer = Some(process);
        }
        self.fleet.slot_mut(process).has_listened |= self.router.listens(process);
        self.brokers.note_subscriptions(process);
        self.fleet.kill(process).await;
        self.brokers.change(|broker| broker.end_process(process.get()));
        self.router.close(process);
    }

    /// Kills and restarts a process. If it has a standby, that becomes the leader first and is returned.
    pub(crate) async fn replace(&mut self, process: ProcessId) -> Result<Option<ProcessId>, Failure> {
        let is_its_standby = |other: &ProcessId| {
            *other != process && self.router.standbys.contains(*other) && self.cast.are_twins(*other, process)
        };
        let standby = self.cast.processes().find(is_its_standby);
        if let Some(standby) = standby {
            self.router.set_phase(standby, Phase::Starting);
        }
        self.kill(process).await?;
        if let Some(standby) = standby {
            self.router.standbys.remove(standby);
            let is_election = |line: &Line| line.process == standby && line.owner == Some(Owner::Standby);
            for id in self.router.ids_where(is_election) {
                self.router.assign(id, Owner::Unscheduled);
            }
            Readiness::of_standby(self, standby).wait(self).await?;
            // Restart before the next run, so that the original process is the leader again.
            self.restarts.request();
        }
        self.spawn(process)?;
        Ok(standby)
    }

    /// Marks as standbys the workers that are blocked in `pg_advisory_lock` by a process that is ready.
    pub(super) async fn notice_standbys(&mut self) -> Result<(), Failure> {
        let asking = self.router.ids_where(|line| {
            line.stage() == Stage::Running
                && line.owner == Some(Owner::Unscheduled)
                && self.cast.is_declared(line.process)
                && line.channel.borrow().step().is_some_and(|step| awaits_election(&step))
        });
        if asking.is_empty() {
            return Ok(());
        }
        for (id, blockers) in self.waits().await?.into_iter().filter(|(id, _)| asking.contains(id)) {
            let process_of = |id: ChannelId| self.router.line(id).map(|line| line.process);
            let is_ready = |process| self.router.phase(process) == Phase::Ready;
            if let Some((process, operation)) = process_of(id).zip(self.router.operation(id))
                && blockers.iter().all(|blocker| process_of(*blocker).is_some_and(is_ready))
            {
                self.router.standbys.add(process, operation);
                self.router.assign(id, Owner::Standby);
            }
        }
        Ok(())
    }
}

impl Testbed {
    /// Terminates the PostgreSQL backends of closed connections, and waits until their locks are released.
    pub(crate) async fn end_closed_backends(&mut self) -> Result<(), Failure> {
        let closed = self.router.take_closed();
        if closed.is_empty() { Ok(()) } else { self.database.end_backends(&closed).await }
    }

    pub(crate) async fn waits(&mut self) -> Result<Waits, Failure> {
        self.end_closed_backends().await?;
        let backends = self.router.lines().filter_map(|(id, line)| Some((id, line.backend()?.pid)));
        let mut waits = self.database.waits(backends.collect()).await?;
        for (_, blockers) in waits.iter_mut() {
            blockers.sort_unstable();
        }
        Ok(waits)
    }

    /// Collects the tables that were written, and the statements that were prepared.
    pub(crate) fn note_written(&mut self) {
        self.written.extend(self.database.take_written());
        for Preparation { database, connection, source } in self.database.take_preparations() {
            self.analysis.note_local(database, connection, &source);
        }
    }

    /// Whether any run has written one of these tables. Always true for `None`, which means unknown tables.
    pub(crate) fn may_have_written(&self, tables: Option<&BTreeSet<u32>>) -> bool {
        tables.is_none_or(|tables| !tables.is_disjoint(&self.written))
    }

    /// Takes a background read that was ignored as harmless, but whose table a run has since written.
    pub(crate) fn take_outdated_read(&mut self) -> Option<Surprise> {
        self.note_written();
        self.router.background.take_outdated(&self.written)
    }

    /// Dry-runs a polling loop's queries after `edits`, to see whether they would find work, and rolls back.
    /// Does nothing for a loop that writes in every iteration, like a cron job.
    pub(crate) async fn trial(
        &mut self,
        process: ProcessId,
        round: RoundId,
        edits: &[Edit],
    ) -> Result<Trial, Failure> {
        let round = &self.router.background.rounds[round];
        if round.is_periodic {
            return Ok(Trial::default());
        }
        let mut probes = round.probes.clone();
        if let (Some(first), Some(Some(latest))) = (probes.first_mut(), round.senders.get(&process)) {
            *first = latest.clone();
        }
        self.database.try_out(process, &round.relevant(edits), &probes).await
    }

    /// Updates the workers' heartbeat rows on their behalf, if a heartbeat is due or `is_forced`.
    pub(crate) async fn refresh_heartbeats(&mut self, is_forced: bool) -> Result<(), Failure> {
        let intervals = self.cast.processes().filter_map(|process| self.router.heartbeat_interval(process));
        let Some(interval) = intervals.min() else { return Ok(()) };
        let edits = self.router.heartbeats.refresh_every(if is_forced { Duration::ZERO } else { interval });
        self.database.edit_each(edits).await.map(drop)
    }

    /// The rows that were committed to the tables of `[[cdc]]` since the last call.
    pub(crate) async fn take_outbox_rows(&mut self) -> Result<Vec<Inserted>, Failure> {
        let has_commit = !self.file.cdc.is_empty() && self.router.last_committer.take().is_some();
        if has_commit { self.database.take_inserted().await } else { Ok(Vec::new()) }
    }

    /// Publishes to Kafka the outbox rows that unscheduled statements have committed, as during the setup.
    pub(super) async fn publish_unscheduled_changes(&mut self) -> Result<(), Failure> {
        let Some(process) = self.router.last_committer else { return Ok(()) };
        for row in self.take_outbox_rows().await? {
            let step = cdc::publish(&self.file.cdc[row.cdc], &row, &self.brokers)?;
            if self.router.unscheduled.len() < CALLS_MAX && process < self.cast.setup_process() {
                self.router.unscheduled.push((process, step));
            }
        }
        Ok(())
    }

    /// Whether the database has the job table of a queue library that we know.
    pub(crate) fn has_job_library(&self) -> bool {
        self.database.tables().all().iter().any(|table| reaper_of(table).is_some())
    }

    /// Whether a poll may read the tables of a job library, which counts its tries in rows and not in memory.
    pub(crate) fn is_of_a_job_library(&self, round: RoundId) -> bool {
        let (round, tables) = (&self.background().rounds[round], self.database.tables());
        tables.all().iter().any(|table| is_library_table(table) && round.may_touch(table.oid))
    }

    pub(crate) async fn invariants(&mut self) -> Result<Judgement, Failure> {
        let (mut results, mut values) = (Vec::new(), Vec::new());
        for (index, invariant) in self.file.clone().invariants.iter_enumerated() {
            let error = match self.database.invariant(index, invariant).await? {
                Ok((result, value)) => {
                    results.push(result);
                    values.extend(value);
                    continue;
                }
                Err(error) => error,
            };
            let advice = if error.lacks_table && !self.fleet.has_connected() {
                ". Nothing has connected through DATABASE_URL yet; create the tables in [setup]"
            } else if error.lacks_table && self.file.databases.len() > 1 {
                &format!(
                    ". Name a table as DATABASE.table; the databases are {}",
                    self.file.database_names().raw.join(", ")
                )
            } else {
                ""
            };
            let cause =
                format!("the invariant {:?} failed: {}{advice}", clip(&invariant.name), error.message);
            return Err(failure_at(self.file.line_within(&invariant.sql, error.lines_before), cause));
        }
        Ok((results, values))
    }
}
