//! Starts the processes, waits until they are ready, and ends them.

use std::process::ExitStatus;
use std::time::Duration;

use script::Failure;
use tokio::time::Instant;

use super::background::{Round, RoundId};
use super::{Pending, World};
use crate::file::{Launch, failure_at};
use crate::limits::waits;
use crate::report::Output;
use crate::report::doubt::{Doubt, Reason, SqlError};
use crate::step::{Actor, ActorKind, Statement, outline_of};
use crate::transport::http::Outgoing;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    Stopped,
    /// It does not answer yet, or it is the setup's command.
    Starting,
    Ready,
}

/// What is known of one process, over all its starts.
pub struct ProcessState {
    pub started: Instant,
    /// Its connections that have not logged in yet.
    pub connecting: usize,
    /// It has reached the scratch database.
    pub has_connected: bool,
    /// A request of the setup has reached it.
    pub has_served_setup: bool,
    /// It has listened for work.
    pub has_listened: bool,
    /// Since its latest start, it has had its time for a first heartbeat.
    pub was_awaited_for_heartbeat: bool,
    /// The most queues and topics that it has consumed.
    pub subscriptions: usize,
    /// The messages that it has left waiting: the source of the one that it was handling, its own source, and its name.
    pub left_waiting: Vec<(u64, u64, Option<String>)>,
    /// False if another program serves its port, as with a container. Then `/proc` says nothing about it.
    pub is_visible: Option<bool>,
    /// How often in a row it did not become idle.
    pub idle_timeouts: u32,
}

impl ProcessState {
    pub fn new() -> Self {
        Self {
            started: Instant::now(),
            connecting: 0,
            has_connected: false,
            has_served_setup: false,
            has_listened: false,
            was_awaited_for_heartbeat: false,
            subscriptions: 0,
            left_waiting: Vec::new(),
            is_visible: None,
            idle_timeouts: 0,
        }
    }
}

/// How far the start of a process of the service is.
#[derive(Default)]
pub(super) struct Attempt {
    listening_since: Option<Instant>,
    request: Option<Pending>,
    last_answer: Option<Result<u16, String>>,
}

impl Attempt {
    fn is_hopeless(&self) -> bool {
        let is_unknown = matches!(self.last_answer, Some(Ok(401 | 403..=405)));
        is_unknown && self.listening_since.is_some_and(|since| since.elapsed() > waits::NOT_FOUND)
    }
}

impl World {
    pub fn spawn(&mut self, process: usize) -> Result<(), Failure> {
        let file = self.file.clone();
        self.spawn_as(process, self.cast.launch(&file, process))
    }

    pub(super) fn spawn_as(&mut self, process: usize, launch: &Launch) -> Result<(), Failure> {
        self.has_cold_process = true;
        self.router.set_phase(process, Phase::Starting);
        self.slots[process].started = Instant::now();
        self.slots[process].was_awaited_for_heartbeat = false;
        self.processes.spawn(process, launch).map_err(|error| {
            failure_at(launch.command.line, format!("the command cannot be started: {error}"))
        })
    }

    /// Starts those of these processes that are stopped, side by side. If copies elect a leader, they start in turn, so
    /// that it is always the first.
    pub(super) async fn start(&mut self, processes: impl Iterator<Item = usize>) -> Result<(), Failure> {
        let stopped =
            Vec::from_iter(processes.filter(|process| self.router.phase(*process) == Phase::Stopped));
        let together = if self.router.standbys.has_had_one() { 1 } else { stopped.len().max(1) };
        for group in stopped.chunks(together) {
            group.iter().try_for_each(|process| self.spawn(*process))?;
            for process in group {
                while !self.await_ready(*process).await? {}
            }
        }
        Ok(())
    }

    /// Waits until a process is ready, and returns true. It returns false if its start waits for a lock.
    pub async fn await_ready(&mut self, process: usize) -> Result<bool, Failure> {
        let mut attempt = Attempt::default();
        let (mut looked, mut connected) = (Instant::now(), None);
        while !self.is_ready(process, &mut attempt).await {
            if let Some(status) = self.exit_of(process) {
                self.check_connections()?;
                let advice = if status.success() { "It must keep running in the foreground." } else { "" };
                let cause =
                    format!("{} ended before it was ready ({status}). {advice}", self.cast.title(process));
                return Err(self.failure_of(process, &cause));
            }
            if attempt.is_hopeless()
                || self.slots[process].started.elapsed() > self.cast.launch(&self.file, process).start_timeout
            {
                let error = self.not_ready(process, attempt);
                return Err(if connected.is_some() { self.cannot_schedule(process, error) } else { error });
            }
            self.pump_until(Instant::now() + waits::READY_LOOK, |_| false).await?;
            if looked.elapsed() > waits::START_LOOK {
                self.check_connections()?;
                self.notice_standbys().await?;
                if self.cast.is_declared(process)
                    && self.router.lines().any(|(_, line)| line.process == process)
                {
                    self.note_late_poll(process, connected.get_or_insert(looked).elapsed());
                }
                if self.router.is_busy(process) && self.waits_for_a_lock(process).await? {
                    return Ok(false);
                }
                // The start of a service may await its first poll. A worker that has sent one is ready.
                if process < self.cast.service_processes {
                    self.router.dismiss_all(process);
                }
                looked = Instant::now();
            }
        }
        let slot = &mut self.slots[process];
        let is_first_start = process < self.cast.service_processes && slot.is_visible.is_none();
        if is_first_start {
            slot.is_visible = Some(self.processes.serves_its_port(process));
        }
        self.await_idle(process).await?;
        self.router.set_phase(process, Phase::Ready);
        Ok(true)
    }

    pub(super) async fn is_ready(&mut self, process: usize, attempt: &mut Attempt) -> bool {
        if self.router.standbys.contains(process) {
            return true;
        } else if !self.is_subscribed(process) || self.owes_first_heartbeat(process) {
            return false;
        }
        if self.cast.declared_worker(&self.file, process).is_some() {
            // A standby that takes over has not sent the polls of its leader before.
            let mut polls = self.rounds_of_copies(process).filter(|(_, round)| !round.is_periodic).peekable();
            return match polls.peek() {
                Some(_) => polls.any(|(round, _)| self.router.parked(process, round).is_some()),
                None if self.slots[process].has_listened => self.listens(process),
                None => self.router.lines().any(|(_, line)| line.process == process),
            };
        }
        if let Some(answer) = attempt.request.as_ref().and_then(Pending::get) {
            attempt.request = None;
            attempt.last_answer =
                Some(answer.map(|response| response.status).map_err(|error| error.to_string()));
            return matches!(attempt.last_answer, Some(Ok(..400)));
        }
        if attempt.request.is_some() || !self.processes.accepts(process).await {
            return false;
        }
        let path = self.cast.service(&self.file, process).and_then(|service| service.ready.as_deref());
        let Some(request) = path.and_then(Outgoing::get) else { return true };
        attempt.listening_since.get_or_insert(Instant::now());
        attempt.request = Some(self.send(process, request));
        false
    }

    /// The rounds that a process or a copy of it sends.
    pub(super) fn rounds_of_copies(&self, process: usize) -> impl Iterator<Item = (RoundId, &Round)> {
        let is_copy = move |sender: &usize| self.cast.first_twin(*sender) == self.cast.first_twin(process);
        self.router
            .background
            .rounds
            .iter()
            .enumerate()
            .filter(move |(_, round)| round.senders.keys().any(is_copy))
    }

    /// Whether a process gets work without asking for it.
    pub fn listens(&self, process: usize) -> bool {
        self.router.lines().any(|(_, line)| line.process == process && line.channel.borrow().listens())
    }

    async fn waits_for_a_lock(&mut self, process: usize) -> Result<bool, Failure> {
        let waits = self.waits().await?;
        Ok(waits.iter().any(|(id, _)| self.router.line(*id).is_some_and(|line| line.process == process)))
    }

    pub(super) fn not_ready(&self, process: usize, attempt: Attempt) -> Failure {
        let seconds = self.cast.launch(&self.file, process).start_timeout.as_secs();
        let path = self
            .cast
            .service(&self.file, process)
            .and_then(|service| service.ready.as_deref())
            .unwrap_or_default();
        let title = self.cast.title(process);
        let cause = match attempt.last_answer {
            _ if !self.is_subscribed(process) => {
                format!(
                    "{title} did not consume its queues and topics again within {seconds} s of its restart."
                )
            }
            _ if process >= self.cast.service_processes && !self.slots[process].has_connected => format!(
                "{title} did not connect within {seconds} s. It must take its database from DATABASE_URL or the PG \
                 variables. If it only starts slowly, raise start_seconds."
            ),
            _ if process >= self.cast.service_processes => {
                format!("{title} did not ask for work within {seconds} s of its start.")
            }
            Some(Ok(status)) => {
                format!("{title} is not ready: GET {path} answers {status}. Check the key ready.")
            }
            Some(Err(error)) => {
                format!("{title} is not ready: GET {path} fails ({error}). It must speak plain HTTP.")
            }
            None if attempt.listening_since.is_some() => {
                format!("{title} did not answer GET {path} within {seconds} s.")
            }
            None => format!(
                "{title} did not listen on its port within {seconds} s. It must use the variable PORT (it was {}), \
                 or put {{{{port}}}} into the command. If it only starts slowly, raise start_seconds. A process without \
                 HTTP is a [[worker]].",
                self.processes.addresses(process).port
            ),
        };
        self.failure_of(process, &cause)
    }

    /// Present if the process has ended without our doing.
    pub fn exit_of(&self, process: usize) -> Option<ExitStatus> {
        self.processes.exit(process)
    }

    pub fn first_exit(&self) -> Option<(usize, ExitStatus)> {
        self.cast.processes().find_map(|process| Some((process, self.exit_of(process)?)))
    }

    pub(super) fn check_exits(&self, moment: &str) -> Result<(), Failure> {
        let Some((process, status)) = self.first_exit() else { return Ok(()) };
        Err(self.failure_of(process, &format!("{} ended {moment} ({status}).", self.cast.title(process))))
    }

    /// The longest that a timer of a process can have been running.
    pub fn age(&self) -> Duration {
        let starts = self.cast.processes().map(|process| self.slots[process].started);
        starts.fold(self.ready_since, Instant::min).elapsed()
    }

    pub fn has_connected(&self) -> bool {
        self.slots.iter().any(|slot| slot.has_connected)
    }

    pub fn was_refused(&self) -> bool {
        self.refusal.is_some()
    }

    /// The line of a process's command.
    pub fn line_of(&self, process: usize) -> usize {
        self.cast.launch(&self.file, process).command.line
    }

    /// A fault of a process, with what its connections and its output tell.
    pub fn failure_of(&self, process: usize, cause: &str) -> Failure {
        failure_at(self.line_of(process), self.explain(process, cause))
    }

    pub fn explain(&self, process: usize, cause: &str) -> String {
        let error = self.sql_error.as_ref().map(|(_, error)| format!("{error} Then ")).unwrap_or_default();
        format!("{error}{}{}", cause.trim_end(), self.circumstances(process))
    }

    /// The doubt about a process, with what its connections and its output tell.
    pub fn doubt_about(&self, process: usize, reason: Reason) -> Doubt {
        reason.at(self.line_of(process)).with_output(self.circumstances(process))
    }

    /// Sentences that follow a message.
    fn circumstances(&self, process: usize) -> String {
        let refusal = self.refusal.as_ref().map(|refusal| format!(" {refusal}")).unwrap_or_default();
        let output = self.processes.log(process).last_output();
        format!("{refusal}{} {output}", self.guard.failure_hint(&output))
    }

    /// If the server has refused a statement whatever the rows are, keeps that for the report and returns it as a doubt.
    pub fn note_sql_error(&mut self, process: usize, statement: &Statement) -> Option<Doubt> {
        let message = statement.coding_error()?.to_owned();
        let error =
            SqlError { sender: self.cast.title(process), statement: outline_of(&statement.source), message };
        let line = self.line_of(process);
        self.sql_error.get_or_insert((line, error.clone()));
        Some(Reason::SqlError(error).at(line))
    }

    /// Tells the user of that error before the search goes on without a fix.
    pub fn announce_sql_error(&self) {
        if let Some((notify, (_, error))) = self.on_notice.as_ref().zip(self.sql_error.as_ref()) {
            let mut text = error.to_string();
            self.secrets.mask(&mut text);
            notify(&text);
        }
    }

    /// Fails if a process is connected to one of the user's servers, and notes its other connections.
    pub fn check_connections(&mut self) -> Result<(), Failure> {
        self.processes.watch_connections();
        self.check_guard()
    }

    /// Fails if the guard has ended the test.
    pub(super) fn check_guard(&self) -> Result<(), Failure> {
        let Some((process, cause)) = self.guard.stopped() else { return Ok(()) };
        let line = if process == self.cast.setup_process() { self.setup_line } else { self.line_of(process) };
        Err(failure_at(line, format!("{} {cause}", self.cast.title(process))))
    }

    pub(super) fn clear_output(&self) {
        (0..self.slots.len()).for_each(|process| self.processes.log(process).clear());
    }

    /// What the processes have printed since the last reset.
    pub fn output(&self) -> Vec<Output> {
        let outputs = self.cast.processes().map(|process| {
            let is_service =
                process < self.cast.service_processes && self.cast.service_name(process).is_none();
            let actors =
                if is_service { &self.cast.actors[..self.cast.sessions] } else { &self.cast.actors[..] };
            let is_shown =
                |actor: &&Actor| actor.process == process && (is_service || actor.kind == ActorKind::Worker);
            let names = actors.iter().filter(is_shown).map(|actor| &*actor.name);
            Output { process: Vec::from_iter(names).join(", "), text: self.processes.log(process).text() }
        });
        outputs.filter(|output| !output.text.trim().is_empty()).collect()
    }

    /// Kills a process. When it returns, the process's locks are free.
    pub async fn kill(&mut self, process: usize) -> Result<(), Failure> {
        self.stop(process).await;
        self.end_closed_backends().await
    }

    pub async fn kill_processes(&mut self) -> Result<(), Failure> {
        for process in self.cast.processes() {
            self.stop(process).await;
        }
        self.end_closed_backends().await
    }

    async fn stop(&mut self, process: usize) {
        // The server may finish a statement whose row changes we then never hear of.
        if self.router.is_busy(process) || self.router.has_running(process) {
            self.database.suspect_all();
            self.router.last_committer = Some(process);
        }
        self.slots[process].has_listened |= self.listens(process);
        self.note_subscriptions(process);
        self.processes.kill(process).await;
        self.links.ports[process].next_start();
        self.slots[process].connecting = 0;
        self.change_broker(|broker| broker.end_process(process));
        self.router.close(process);
    }
}
