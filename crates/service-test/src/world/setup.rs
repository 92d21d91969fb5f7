//! Runs `[setup]`, starts the processes, and saves the state.
//!
//! The setup is repeated if a worker took its jobs, or if a client found a queue or topic missing and did not
//! create it. Such a client relies on provisioning elsewhere, so the broker then assumes that it exists.

use std::collections::HashSet;

use fake_brokers::Broker;
use sql_check::Failure;
use text::clip_to;
use tokio::time::Instant;
use tracing::info;

use super::brokers::unconsumed;
use super::fallback::{Fallback, Patience};
use super::router::{Mode, Router};
use super::seeding::{RESPONSE_CHARACTERS_MAX, Seeder, check_for_bypass, start_first_time};
use super::{Client, Phase, QueuedWork, Study, TimedRows, World, calls};
use crate::analysis::access::Analysis;
use crate::file::{Request, failure_at};
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::step::ids::{ClientId, LineNumber, ProcessId};
use crate::transport::http::Outgoing;
use crate::transport::redis::Server;

/// The most times that the setup is repeated because a client needs a queue or topic that it does not create.
const SETUPS_FOR_MISSING_MAX: u32 = 2;

impl World {
    pub(crate) async fn set_up(&mut self) -> Result<(), Failure> {
        let mut result = self.bring_to_saved_state().await;
        for attempt in 1.. {
            if result.is_ok() {
                result = self.study_processes().await;
            }
            let is_missing = match result {
                _ if attempt > SETUPS_FOR_MISSING_MAX => false,
                Ok(()) => self.has_missing_declarations().await?,
                Err(_) => self.testbed.brokers.ask(Broker::has_missing),
            };
            if !is_missing {
                break;
            }
            self.testbed.brokers.change(Broker::assume_missing);
            if attempt == SETUPS_FOR_MISSING_MAX {
                self.testbed.brokers.change(Broker::assume_everything);
            }
            self.testbed.dead_end = None;
            self.testbed.fleet.clear_output();
            result = self.set_up_again().await;
        }
        self.testbed.brokers.change(Broker::assume_everything);
        if result.is_err() {
            self.guard.withdraw_refusals_of_own_ports();
        }
        match result {
            Err(failure) if self.is_start_after_refusal(&failure) => Err(self.give_up_start(failure)),
            Err(failure) => self.set_up_after_race(failure).await,
            Ok(()) => Ok(()),
        }
    }

    /// Whether `failure` is about a process that has ended or never became ready, after the guard had refused it.
    fn is_start_after_refusal(&self, failure: &Failure) -> bool {
        let Failure::Script(error) = failure else { return false };
        let has_failed = |process: ProcessId| {
            let is_down = self.testbed.fleet.exit_of(process).is_some()
                || self.testbed.router.phase(process) == Phase::Starting;
            is_down && self.line_of(process).0 == error.line && self.guard.has_refused(process)
        };
        self.guard.stopped().is_none() && self.cast.processes().any(has_failed)
    }

    /// Makes the verdict undecided, since the code may be right and only need a server that the test lacks.
    fn give_up_start(&mut self, failure: Failure) -> Failure {
        let Failure::Script(error) = failure else { return failure };
        self.has_failed_by_refusal = true;
        self.testbed.give_up(Reason::Unsupported(error.message).at(LineNumber(error.line)))
    }

    /// Recovers from a `failure` in which one of several copies ended, as when they deadlock on the setup's
    /// rows. One copy alone shows their polls, which are then held from the start, so the search gets the race.
    pub(crate) async fn set_up_after_race(&mut self, failure: Failure) -> Result<(), Failure> {
        let cast = self.cast.clone();
        let Some(ended) = self.ended_copy() else { return Err(failure) };
        self.testbed.postponed_copies =
            cast.processes().filter(|other| cast.are_twins(*other, ended)).skip(1).collect();
        let alone = self.learn_polls().await;
        self.testbed.postponed_copies.clear();
        alone.map_err(|_| failure)?;
        let mut result = self.set_up_again().await;
        if result.is_ok() {
            result = self.study_processes().await;
        }
        match self.ended_copy() {
            Some(process) if result.is_err() && self.testbed.fleet.port_hint(process).is_none() => {
                let reason = Reason::RaceAtStart { process: cast.title(process) };
                let doubt = self.testbed.fleet.doubt_about(process, reason);
                Err(self.testbed.give_up(doubt))
            }
            _ => result,
        }
    }

    /// A process that has used the database beside a copy of itself, and has ended for no known reason.
    fn ended_copy(&self) -> Option<ProcessId> {
        let (process, _) = self.testbed.fleet.first_exit()?;
        let is_explained = self.testbed.obstacle().is_some() || self.guard.stopped().is_some();
        (!is_explained && self.cast.has_twin(process) && self.testbed.fleet.slot(process).has_connected)
            .then_some(process)
    }

    async fn learn_polls(&mut self) -> Result<(), Failure> {
        self.testbed.fallback.note_study(None);
        self.testbed.fallback.note_progress();
        self.testbed.fleet.clear_output();
        self.set_up_again().await?;
        Study::new(&mut self.testbed, self.ready_since)
            .lasting(waits::TIMER)
            .watch(None, waits::TIMER)
            .await
            .map(drop)
    }

    async fn study_processes(&mut self) -> Result<(), Failure> {
        let bypass = self.testbed.database.row_security_doubt().await?;
        let line = self.cast.line_of_system();
        self.doubts.extend(bypass.map(|cause| Reason::Unsupported(cause).at(line)));
        self.doubts.extend(calls::idle_processes(&self.file, &self.cast));
        let longest_start =
            self.cast.processes().map(|process| self.testbed.fleet.slot(process).start_time).max();
        let patience = waits::before_first_run(longest_start.unwrap_or_default());
        if !self.file.workers.is_empty() || self.has_brokers() || !patience.is_zero() {
            let mut study = Study::new(&mut self.testbed, self.ready_since).lasting(patience);
            study.watch(None, waits::TIMER.max(patience)).await?;
            // A one-off write may be a slow worker's initialization, which the saved state must include.
            let has_written = study.has_seen_single_write();
            self.hidden_queues = self.queued.shortened_queues(self.testbed.fleet.redis());
            if has_written || !self.hidden_queues.is_empty() || self.testbed.router.standbys.has_had_one() {
                self.set_up_again().await?;
            } else {
                self.keep_queued_work().await?;
            }
        }
        if let Some(queue) = self.queued.shortened_queues(self.testbed.fleet.redis()).pop() {
            self.doubts.add(Reason::SetupWorkTaken { queue: queue.to_string() }.at(line));
        }
        self.await_consumers().await
    }

    /// Repeats the setup, with polls held from the start, if a poller took a job that the setup queued, or
    /// if a study has hidden such a job.
    pub(crate) async fn keep_queued_work(&mut self) -> Result<(), Failure> {
        let was_taken = self.testbed.background().rounds.iter().any(|round| self.queued.was_taken_by(round));
        if was_taken || self.testbed.has_emptied_tables { self.set_up_again().await } else { Ok(()) }
    }

    pub(super) async fn set_up_again(&mut self) -> Result<(), Failure> {
        info!("the setup runs again");
        self.testbed.kill_processes().await?;
        let before = self.testbed.database.tables();
        self.remarks.warnings.extend(self.testbed.database.renew().await?);
        self.bring_to_saved_state().await?;
        self.testbed.router.background.renumber_tables(before.all(), self.testbed.database.tables().all());
        self.testbed.written.clear();
        self.queued.forget_answers();
        Ok(())
    }

    async fn bring_to_saved_state(&mut self) -> Result<(), Failure> {
        let file = self.file.clone();
        self.guard.note_setup();
        self.testbed.router.set_mode(Mode::Free);
        self.testbed.router.setup_answers = Some(HashSet::new());
        self.testbed.has_emptied_tables = false;
        self.client = Client::default();
        self.testbed.fleet.with_redis(Server::clear)?;
        self.testbed.brokers.change(Broker::clear);
        let is_first = !std::mem::replace(&mut self.was_filled, true);
        let Self { testbed, options, secrets, remarks, sqlite_copies, .. } = self;
        Seeder { testbed, options, secrets, remarks, sqlite_copies }.fill_databases(is_first).await?;
        // Track the queue lengths only without setup requests, which may consume jobs on purpose.
        let queues =
            self.testbed.fleet.redis().filter(|_| file.setup.requests.is_empty()).map(Server::queues);
        let hidden =
            self.testbed.fleet.redis().map(|server| server.take_out(&self.hidden_queues)).unwrap_or_default();
        if !self.saves_before_start {
            start_first_time(&mut self.testbed).await?;
        } else if !file.setup.requests.is_empty() {
            self.testbed.start(self.cast.service_processes()).await?;
        }
        self.testbed.fleet.with_redis(|server| server.put_back(hidden))?;
        // Change data capture publishes the rows that the tables have, and from then on each new one.
        self.testbed.database.watch_inserts().await?;
        self.testbed.router.last_committer = Some(self.cast.setup_process());
        self.testbed.publish_unscheduled_changes().await?;
        self.testbed.is_in_setup_request = !file.setup.requests.is_empty();
        if self.has_brokers() && !file.setup.requests.is_empty() {
            // An exchange drops a message for which no queue is bound yet.
            self.testbed.run_free(waits::TIMER).await?;
        }
        let requests = if self.renews_tokens() { &[] } else { &file.setup.requests[..] };
        for request in requests {
            self.send_setup_request(request).await?;
        }
        if !requests.is_empty() {
            self.testbed.run_free(file.settle.unwrap_or(waits::TIMER)).await?;
        }
        self.testbed.is_in_setup_request = false;
        check_for_bypass(&mut self.testbed).await?;
        self.testbed.fleet.check_exits("before the first run")?;
        self.testbed.fleet.check_connections()?;
        self.testbed.quiesce().await?;
        self.testbed.fleet.with_redis(Server::save)?;
        self.testbed.brokers.change(Broker::save);
        let schema = self.testbed.database.save().await?;
        let answers = self.testbed.router.setup_answers.take().unwrap_or_default();
        self.queued = QueuedWork::new(answers, queues.unwrap_or_default());
        let captures: Vec<_> = file.cdc.iter().map(|cdc| (cdc.database, cdc.as_query())).collect();
        let invariants = file.invariants.iter().map(|invariant| (invariant.database, &*invariant.sql.text));
        let queries = invariants.chain(captures.iter().map(|(database, sql)| (*database, sql.as_str())));
        self.testbed.analysis = Analysis::new(schema, &queries.collect::<Vec<_>>());
        self.timed_rows = TimedRows::read(&mut *self.testbed.database, self.file.reach()).await?;
        self.ready_since = Instant::now();
        self.testbed.restarts.note_save();
        // Run the invariants once, so that invalid SQL is reported before the first run.
        self.testbed.invariants().await.map(drop)
    }

    pub(super) async fn send_setup_request(&mut self, request: &Request) -> Result<(), Failure> {
        let (mut client, process) =
            (self.new_client(ClientId::FIRST), self.cast.first_instance(request.service));
        self.testbed.fleet.slot_mut(process).has_served_setup = true;
        let outgoing = Outgoing::new(request, &client.variables)?;
        let outgoing =
            if self.file.keeps_cookies() { outgoing.with_cookies(&client.cookies) } else { outgoing };
        let uri = outgoing.uri().clone();
        let (pending, deadline) =
            (self.testbed.fleet.send(process, outgoing), Instant::now() + 3 * self.file.timeout);
        while !self.testbed.wait_until(waits::FREE_DISMISS_PAUSE, |_| pending.has_come()).await?
            && Instant::now() < deadline
        {
            for process in self.cast.service_processes() {
                self.testbed.gate().dismiss_polls(process);
            }
        }
        let cause = match pending.get() {
            Some(Ok(response)) if response.status < 400 || request.statuses.contains(&response.status) => {
                // Wait before capturing: the service may call out, say to email a link, after it responds.
                self.testbed.await_idle(process).await?;
                client.cookies.store(&uri, &response);
                self.secrets.learn_cookies(&response);
                client.capture(request, &response, &mut self.testbed, &mut self.secrets).await??;
                self.client = client;
                return Ok(());
            }
            Some(Ok(response)) => {
                format!("was answered with {}", clip_to(&response.text(), RESPONSE_CHARACTERS_MAX))
            }
            Some(Err(error)) => format!("got no response ({error})"),
            None => format!(
                "got no response within {} s. If it is that slow, raise timeout_ms",
                3 * self.file.timeout.as_secs()
            ),
        };
        self.testbed.fleet.check_connections()?;
        check_for_bypass(&mut self.testbed).await?;
        let cause = format!("the setup's {} {cause}.", request.title());
        Err(failure_at(request.line, self.testbed.fleet.explain(process, &cause)))
    }

    /// Creates a session's state: the setup's captures and cookies, plus `client_id` and `outside`.
    pub(crate) fn new_client(&self, client_id: ClientId) -> Client {
        let mut client = self.client.clone();
        client.variables.insert("client_id".into(), client_id.to_string().into());
        // Use the shared stub port, because any process may later call a URL that a request contains.
        let shared = self.testbed.fleet.driver().addresses(self.cast.setup_process());
        client.variables.insert("outside".into(), shared.outside.into());
        client
    }

    /// Waits briefly for clients to declare the queues, exchanges and topics that they found missing. Returns
    /// whether any is still missing.
    async fn has_missing_declarations(&mut self) -> Result<bool, Failure> {
        let deadline = Instant::now() + waits::DECLARE;
        while self.testbed.brokers.ask(Broker::has_missing)
            && Instant::now() < deadline
            && self.testbed.fleet.first_exit().is_none()
        {
            self.testbed.run_free(waits::START_LOOK).await?;
        }
        Ok(self.testbed.brokers.ask(Broker::has_missing))
    }

    /// Waits until each of the test file's broker messages has a consumer. Abandons the search on a timeout.
    async fn await_consumers(&mut self) -> Result<(), Failure> {
        let file = self.file.clone();
        let longest = file.launches().map(|launch| launch.start_timeout).max().unwrap_or_default();
        let mut deadline = Instant::now() + longest;
        while let Some(message) =
            file.messages.iter().find(|message| !self.testbed.brokers.is_consumed(message))
        {
            if self.has_missing_declarations().await? {
                return Err(self.testbed.give_up(unconsumed(message, true)));
            }
            self.testbed.fleet.check_exits("while it was idle")?;
            if self.cast.processes().any(|process| self.testbed.brokers.consumes(process)) {
                deadline = deadline.min(Instant::now() + waits::SUBSCRIBE);
            }
            if Instant::now() > deadline {
                let is_served =
                    |process: ProcessId| self.testbed.brokers.ask(|broker| broker.has_served(process.get()));
                let doubt = unconsumed(message, self.cast.processes().any(is_served));
                return Err(self.testbed.give_up(doubt));
            }
            self.testbed.run_free(waits::START_LOOK).await?;
        }
        for process in self.cast.processes() {
            self.testbed.brokers.note_subscriptions(process);
        }
        Ok(())
    }

    /// Redoes the setup for random sampling. With `starts_first`, processes start before the state is saved.
    pub(crate) async fn set_up_for_sampling(&mut self, starts_first: bool) -> Result<(), Failure> {
        self.forget_search(Patience::Unlimited).await?;
        self.saves_before_start = !starts_first;
        self.set_up_again().await?;
        self.testbed.kill_processes().await
    }

    pub(crate) async fn set_up_for_search(&mut self, end: Instant) -> Result<(), Failure> {
        self.forget_search(Patience::Until(end)).await?;
        self.remarks.warnings.extend(self.testbed.database.renew().await?);
        self.testbed.written.clear();
        self.set_up().await
    }

    /// Ends the processes, and forgets what the search has learned of them.
    async fn forget_search(&mut self, patience: Patience) -> Result<(), Failure> {
        self.testbed.fallback = Fallback::new(patience);
        self.testbed.dead_end = None;
        self.testbed.kill_processes().await?;
        self.testbed.router = Router::new(self.cast.clone());
        self.testbed.fleet.forget();
        self.testbed.brokers.forget_consumers();
        self.testbed.restarts.set_cause(None);
        self.saves_before_start = false;
        self.hidden_queues.clear();
        self.doubts = Default::default();
        self.renewal = Default::default();
        Ok(())
    }
}
