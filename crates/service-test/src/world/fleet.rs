//! The processes under test: starts and kills them, sends them requests, and explains their failures.
//!
//! The fleet keeps what was observed about each process across restarts. The router, not the fleet, handles
//! the operations that they send.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::process::ExitStatus;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use sql_check::Failure;
use typed_index_collections::TiVec;

use super::driver::{Guard, Processes};
use crate::file::cast::Cast;
use crate::file::{Launch, Parts, failure_at};
use crate::limits::waits::Moment;
use crate::process::Activity;
use crate::report::Output;
use crate::report::doubt::{Doubt, Reason, SqlError};
use crate::step::ids::{ActorId, DatabaseId, LineNumber, ProcessId};
use crate::step::{Actor, ActorKind, Statement, outline_of};
use crate::transport::http::{Outgoing, Response, SendError};
use crate::transport::redis::Server;
use crate::transport::{Backend, Event, Origin, Ports};

/// A handle to an HTTP request in flight, which holds the response once it arrives.
#[derive(Clone, Default)]
pub(crate) struct Pending(Rc<RefCell<Option<Result<Response, SendError>>>>);

impl Pending {
    pub(crate) fn has_come(&self) -> bool {
        self.0.borrow().is_some()
    }

    pub(crate) fn get(&self) -> Option<Result<Response, SendError>> {
        self.0.borrow().clone()
    }
}

/// The state and observed behaviour of one process, kept across its restarts.
#[derive(Default)]
pub(super) struct Slot {
    started: Moment,
    /// How long the process took to become ready when it was last started.
    pub start_time: Duration,
    /// The number of connections that have not logged in yet.
    pub connecting: usize,
    /// The process has reached the scratch database.
    pub has_connected: bool,
    /// Whether the process has received a `[[setup.request]]`, directly or through another service.
    pub has_served_setup: bool,
    pub has_listened: bool,
    /// Whether we have already waited for the process's first heartbeat since it was last started.
    pub was_awaited_for_heartbeat: bool,
    /// Whether `/proc` shows the service's activity. False if another program, such as Docker, has its port.
    pub is_visible: Option<bool>,
    /// The number of consecutive timeouts while waiting for the process to become idle.
    pub idle_timeouts: u32,
}

pub(crate) struct Fleet {
    file: Arc<Parts>,
    cast: Cast,
    processes: Box<dyn Processes>,
    guard: Rc<Guard>,
    ports: TiVec<ProcessId, Ports>,
    slots: TiVec<ProcessId, Slot>,
    /// Counts the HTTP requests in flight: each holds a clone of this `Rc`.
    requests: Rc<()>,
    /// The test file's line of the most recent setup command, for error messages.
    setup_line: LineNumber,
    /// The reason why the most recent failed login was refused.
    refusal: Option<String>,
    sql_error: Option<(LineNumber, SqlError)>,
    /// For each scratch database, a hash of the real database that its first advisory lock was meant for.
    advisory_locks: BTreeMap<DatabaseId, u64>,
}

impl Fleet {
    pub(crate) fn new(
        file: Arc<Parts>,
        processes: Box<dyn Processes>,
        guard: Rc<Guard>,
        ports: TiVec<ProcessId, Ports>,
    ) -> Self {
        Self {
            cast: Cast::of(&file),
            slots: ports.iter().map(|_| Slot::default()).collect(),
            file,
            processes,
            guard,
            ports,
            requests: Rc::default(),
            setup_line: LineNumber::FIRST,
            refusal: None,
            sql_error: None,
            advisory_locks: BTreeMap::new(),
        }
    }

    pub(super) fn slot(&self, process: ProcessId) -> &Slot {
        &self.slots[process]
    }

    pub(super) fn slot_mut(&mut self, process: ProcessId) -> &mut Slot {
        &mut self.slots[process]
    }

    pub(super) fn spawn(&mut self, process: ProcessId, launch: &Launch) -> Result<(), Failure> {
        if process == self.cast.setup_process() {
            self.setup_line = launch.command.line;
        }
        self.slots[process].started = Moment::default();
        self.slots[process].was_awaited_for_heartbeat = false;
        let failure =
            |error| failure_at(launch.command.line, format!("the command cannot be started: {error}"));
        self.processes.spawn(process, launch).map_err(failure)
    }

    /// Whether a process accepts connections on its port.
    pub(super) async fn accepts(&mut self, process: ProcessId) -> bool {
        self.processes.accepts(process).await
    }

    pub(super) fn note_ready(&mut self, process: ProcessId) {
        self.slots[process].start_time = self.uptime(process);
        if self.cast.is_service(process) {
            self.slots[process].is_visible.get_or_insert_with(|| self.processes.serves_its_port(process));
        }
    }

    /// From now on, a connection that the guard refuses to this process may change a run's result.
    pub(super) fn end_start(&self, process: ProcessId) {
        self.guard.note_ready(process);
    }

    pub(super) async fn kill(&mut self, process: ProcessId) {
        self.processes.kill(process).await;
        self.ports[process].next_start();
        self.slots[process].connecting = 0;
    }

    pub(super) async fn close(&mut self) {
        self.processes.close().await;
    }

    /// Forgets everything about the processes but whether they have reached the database.
    pub(super) fn forget(&mut self) {
        for slot in &mut self.slots {
            *slot = Slot { has_connected: slot.has_connected, ..Slot::default() };
        }
        self.clear_output();
    }

    /// Tracks a process's logins. Returns false for a stale event from before a restart.
    pub(super) fn note_event(&mut self, origin: Origin, event: &Event) -> bool {
        let slot = &mut self.slots[origin.process];
        match event {
            // Keep these even after a restart: a service call continues when its caller is killed.
            Event::Changed(_) => {}
            _ if self.ports[origin.process].origin() != origin => return false,
            Event::Connecting => slot.connecting += 1,
            Event::Connected { refusal } => {
                slot.connecting = slot.connecting.saturating_sub(1);
                self.refusal = refusal.clone().or(self.refusal.take());
            }
            Event::Opened(_, channel) => slot.has_connected |= channel.borrow().backend().is_some(),
            Event::Cancel(_) | Event::Woken => {}
        }
        true
    }

    /// The process launcher, which knows each process's ports and output.
    pub(super) fn driver(&self) -> &dyn Processes {
        &*self.processes
    }

    pub(super) fn activity(&mut self, process: ProcessId) -> Option<Activity> {
        self.processes.activity(process)
    }

    pub(crate) fn uptime(&self, process: ProcessId) -> Duration {
        self.slots[process].started.0.elapsed()
    }

    pub(super) fn has_open_request(&self) -> bool {
        Rc::strong_count(&self.requests) > 1
    }

    /// Sends an HTTP request to a process in the background, and returns a handle to the response.
    pub(crate) fn send(&self, process: ProcessId, request: Outgoing) -> Pending {
        let (sending, reporter) = (self.processes.send(process, request), self.ports[process].reporter());
        let pending = Pending::default();
        let (response, in_flight) = (Rc::clone(&pending.0), Rc::clone(&self.requests));
        tokio::task::spawn_local(async move {
            response.replace(Some(sending.await));
            drop(in_flight);
            reporter.send(Event::Woken).await;
        });
        pending
    }

    /// The exit status of a process that has ended by itself.
    pub(crate) fn exit_of(&self, process: ProcessId) -> Option<ExitStatus> {
        self.processes.exit(process)
    }

    pub(crate) fn first_exit(&self) -> Option<(ProcessId, ExitStatus)> {
        self.cast.processes().find_map(|process| Some((process, self.exit_of(process)?)))
    }

    /// Fails if a process has ended. `moment` completes the message "the service ended …".
    pub(super) fn check_exits(&self, moment: &str) -> Result<(), Failure> {
        let Some((process, status)) = self.first_exit() else { return Ok(()) };
        Err(self.failure_of(process, &format!("{} ended {moment} ({status}).", self.cast.title(process))))
    }

    pub(crate) fn has_connected(&self) -> bool {
        self.slots.iter().any(|slot| slot.has_connected)
    }

    pub(crate) fn was_refused(&self) -> bool {
        self.refusal.is_some()
    }

    /// Builds the error for a failed process: `cause`, plus any SQL error, refused login and recent output.
    pub(crate) fn failure_of(&self, process: ProcessId, cause: &str) -> Failure {
        failure_at(self.cast.line_of(process), self.explain(process, cause))
    }

    /// Surrounds the cause of a failure with the first SQL error and the process's circumstances.
    pub(crate) fn explain(&self, process: ProcessId, cause: &str) -> String {
        let error = self.sql_error.as_ref().map(|(_, error)| format!("{error} Then ")).unwrap_or_default();
        format!("{error}{}{}{}", cause.trim_end(), self.guard.refusal_hint(), self.circumstances(process))
    }

    /// Builds a reason for an inconclusive verdict, with any refused login and the process's recent output.
    pub(crate) fn doubt_about(&self, process: ProcessId, reason: Reason) -> Doubt {
        reason.at(self.cast.line_of(process)).with_output(self.circumstances(process))
    }

    /// Context to append to an error message: any refused login, a hint, and the process's recent output.
    fn circumstances(&self, process: ProcessId) -> String {
        let refusal = self.refusal.as_ref().map(|refusal| format!(" {refusal}")).unwrap_or_default();
        let output = self.processes.log(process).last_output();
        let hint = self.port_hint(process).unwrap_or_else(|| self.guard.failure_hint(&output));
        format!("{refusal}{hint} {output}")
    }

    /// Advice for a process that has ended while another holds a port that it may need. The
    /// sockets show that, whatever error the process has printed.
    pub(super) fn port_hint(&self, process: ProcessId) -> Option<String> {
        self.exit_of(process).filter(|_| process != self.cast.setup_process())?;
        let output = self.processes.log(process).last_output();
        let is_printed = |port: &u16| {
            output.split(|letter: char| !letter.is_ascii_digit()).any(|number| number.parse() == Ok(*port))
        };
        let held_by = |other: ProcessId| {
            let ports = self.guard.unknown_ports(other).into_iter();
            ports.filter(|port| self.cast.are_twins(process, other) || is_printed(port)).collect::<Vec<_>>()
        };
        let others = self.cast.processes().filter(|other| *other != process);
        let mut ports = others.map(held_by).find(|ports| !ports.is_empty())?;
        ports.extend(&self.cast.launch(&self.file, process).other_ports);
        ports.sort_unstable();
        ports.dedup();
        let count = if self.cast.is_declared(process) { "copies" } else { "processes" };
        Some(format!(
            " It may need a port that another process of the test has. Give it the key other_ports = {ports:?}, and \
             the guard moves each to a free one. Without the guard, set the port to 0 in env, or set {count} = 1."
        ))
    }

    /// A port on which a process listens, other than those that the test gave it.
    pub(super) fn unknown_port(&self, process: ProcessId) -> Option<u16> {
        self.guard.unknown_ports(process).first().copied()
    }

    /// If a statement's SQL is invalid, as with a missing column, records the error and returns it.
    pub(crate) fn note_sql_error(&mut self, process: ProcessId, statement: &Statement) -> Option<Doubt> {
        let message = statement.coding_error()?.to_owned();
        let error =
            SqlError { sender: self.cast.title(process), statement: outline_of(&statement.source), message };
        let line = self.cast.line_of(process);
        self.sql_error.get_or_insert((line, error.clone()));
        Some(Reason::SqlError(error).at(line))
    }

    /// Fails if a process is connected to one of the user's servers, and notes its other connections.
    pub(crate) fn check_connections(&mut self) -> Result<(), Failure> {
        self.processes.watch_connections();
        self.check_guard()
    }

    /// Fails if the connection guard has aborted the test, as after a connection to the user's real database.
    pub(super) fn check_guard(&self) -> Result<(), Failure> {
        let Some((process, cause)) = self.guard.stopped() else { return Ok(()) };
        let line =
            if process == self.cast.setup_process() { self.setup_line } else { self.cast.line_of(process) };
        Err(failure_at(line, format!("{} {cause}", self.cast.title(process))))
    }

    pub(super) fn clear_output(&self) {
        for process in self.slots.keys() {
            self.processes.log(process).clear();
        }
    }

    /// The output of the processes since the last reset.
    pub(crate) fn output(&self) -> Vec<Output> {
        let outputs = self.cast.processes().map(|process| {
            let is_service = self.cast.is_service(process) && self.cast.service_name(process).is_none();
            let count = if is_service { self.cast.sessions().len() } else { self.cast.actors.len() };
            let actors = &self.cast.actors[..ActorId::new(count)];
            let is_shown =
                |actor: &&Actor| actor.process == process && (is_service || actor.kind == ActorKind::Worker);
            let names = actors.iter().filter(is_shown).map(|actor| &*actor.name);
            Output { process: names.collect::<Vec<_>>().join(", "), text: self.processes.log(process).text() }
        });
        outputs.filter(|output| !output.text.trim().is_empty()).collect()
    }

    pub(crate) fn redis(&self) -> Option<&Server> {
        self.processes.redis()
    }

    /// Calls `work` with the test's Redis, if it is running. Fails if that server has ever failed.
    pub(crate) fn with_redis(&self, work: impl FnOnce(&Server)) -> Result<(), Failure> {
        let Some(server) = self.redis() else { return Ok(()) };
        work(server);
        server.failure().map_or(Ok(()), |cause| {
            Err(failure_at(self.cast.line_of_system(), format!("the test's Redis failed: {cause}.")))
        })
    }

    pub(crate) fn owes_a_pop(&self, process: ProcessId) -> bool {
        self.redis().is_some_and(|server| server.owes_a_pop(process))
    }

    /// The first SQL error in a poll or a serial run, with the test file's line of the process that sent it.
    pub(crate) fn sql_error(&self) -> Option<&(LineNumber, SqlError)> {
        self.sql_error.as_ref()
    }

    /// Records an advisory lock. Such locks are per database, so this returns a reason to distrust the result
    /// if several of the user's databases were merged into one scratch database.
    pub(crate) fn note_advisory_lock(
        &mut self,
        database: DatabaseId,
        backend: Option<Backend>,
    ) -> Option<Reason> {
        let merged = self.guard.databases.merged_variables();
        if let Some(variables) = merged.filter(|_| self.file.databases.is_empty()) {
            return Some(Reason::MergedDatabases { variables });
        }
        let asked = backend?.asked_database;
        (*self.advisory_locks.entry(database).or_insert(asked) != asked)
            .then_some(Reason::MergedAdvisoryLocks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::step::ids::ChannelId;
    use crate::world::fixture::*;

    #[test]
    fn the_events_of_a_killed_start_are_dropped_except_for_its_calls() {
        with_world("", job_queue(0), async |world| {
            let (origin, fleet) =
                (world.testbed.fleet.ports[ProcessId::FIRST].origin(), &mut world.testbed.fleet);
            assert!(fleet.note_event(origin, &Event::Connecting));
            fleet.kill(ProcessId::FIRST).await;
            assert!(!fleet.note_event(origin, &Event::Connecting));
            assert!(fleet.note_event(origin, &Event::Changed(ChannelId::new(1))));
            assert_eq!(fleet.slot(ProcessId::FIRST).connecting, 0);
        });
    }
}
