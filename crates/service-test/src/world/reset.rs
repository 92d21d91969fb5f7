//! Restores the saved state before a run, without closing the processes' database connections.

use std::sync::Arc;
use std::time::Duration;

use fake_brokers::Broker;
use sql_check::Failure;
use tokio::time::Instant;

use super::router::{Mode, Owner, Router};
use super::{Phase, Testbed, World};
use crate::file::{FaultKind, Parts, failure_at};
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::step::ids::ProcessId;
use crate::transport::redis::Server;

impl World {
    /// Restores the saved state. Afterwards every process is ready and under the scheduler's control.
    pub(crate) async fn reset(&mut self) -> Result<(), Failure> {
        if self.testbed.brokers.has_lost_a_consumer() {
            self.testbed.restarts.request();
        }
        if self.testbed.restarts.is_due() || self.testbed.fleet.first_exit().is_some() {
            self.testbed.kill_processes().await?;
            // Restore both before and after the start: a starting process may read and write the tables.
            self.testbed.database.keep_id_blocks(false);
            self.restore().await?;
            self.testbed.database.keep_id_blocks(self.testbed.restarts.cause().is_none());
            self.testbed.router.set_mode(Mode::Free);
            self.testbed.start(self.cast.processes()).await?;
            self.testbed.restarts.note_use();
        } else if self.testbed.restarts.is_used() {
            self.restart_memory_stores().await?;
        }
        self.renew_pops().await?;
        self.await_first_heartbeats().await?;
        self.testbed.quiesce().await?;
        if self.testbed.restarts.is_used() {
            self.restore().await?;
        }
        self.testbed.restarts.note_use();
        self.renew_tokens().await?;
        self.begin_run();
        self.testbed.router.unscheduled.clear();
        self.testbed.gate().take_start_statements();
        self.testbed.router.heartbeats.resume_all();
        self.testbed.refresh_heartbeats(true).await?;
        self.testbed.restarts.note_reset();
        Ok(())
    }

    /// Whether this is one of several services, and has used no database, Redis, broker or other service.
    pub(crate) fn keeps_state_in_memory(&self, process: ProcessId) -> bool {
        let reaches_others = |name: String| name.starts_with("service") || name.starts_with("redis");
        self.cast.service_name(process).is_some()
            && !self.testbed.fleet.slot(process).has_connected
            && !self.testbed.brokers.ask(|broker| broker.has_served(process.get()))
            && !self.cast.launch(&self.file, process).placeholders().any(reaches_others)
    }

    /// In a test with several services, restarts those that keep their state only in memory. If setup
    /// requests built that state, the service keeps running and the test becomes inconclusive.
    async fn restart_memory_stores(&mut self) -> Result<(), Failure> {
        let is_store = |process: &ProcessId| self.keeps_state_in_memory(*process);
        let is_filled = |process: &ProcessId| self.testbed.fleet.slot(*process).has_served_setup;
        let (filled, stores): (Vec<_>, Vec<_>) = self.cast.processes().filter(is_store).partition(is_filled);
        for process in filled {
            self.doubts
                .add(Reason::MemoryNotReset { process: self.cast.title(process) }.at(self.line_of(process)));
        }
        // Preserve the restart state, so that these restarts do not trigger a warm-up run.
        let restarts = self.testbed.restarts.clone();
        for process in &stores {
            self.testbed.kill(*process).await?;
        }
        self.testbed.start(stores.into_iter()).await?;
        self.testbed.restarts = restarts;
        Ok(())
    }

    pub(crate) async fn restore(&mut self) -> Result<(), Failure> {
        self.testbed.note_written();
        self.testbed.fleet.with_redis(Server::restore)?;
        self.testbed.brokers.change(Broker::restore);
        if !self.testbed.database.restore().await? {
            let cause = "the service creates, alters or drops tables while it runs, so the database cannot be reset; do \
                         that in [setup], for example with a [[setup.request]]";
            return Err(failure_at(self.cast.line_of_system(), cause));
        }
        let mut edits = self.testbed.router.registrations.edits(self.testbed.database.tables().all());
        edits.extend(self.testbed.router.heartbeats.restore());
        if !edits.is_empty()
            && let Err(refusal) = self.testbed.database.edit(&edits).await?
        {
            let cause = format!(
                "the row that a worker inserted as it started could not be put back after a reset: {}",
                refusal.message
            );
            return Err(failure_at(self.cast.line_of_system(), cause));
        }
        Ok(())
    }

    /// Lets the requests of an aborted run finish, and restarts the processes if they do not.
    pub(crate) async fn abandon_run(&mut self) -> Result<(), Failure> {
        self.testbed.router.set_mode(Mode::Free);
        let is_answered =
            |testbed: &Testbed| !testbed.fleet.has_open_request() && testbed.brokers.are_consumers_done();
        let deadline = Instant::now() + waits::QUIESCE;
        while !self.testbed.wait_until(waits::FREE_DISMISS_PAUSE, is_answered).await?
            && Instant::now() < deadline
        {
            for process in self.cast.processes() {
                self.testbed.gate().dismiss_polls(process);
            }
        }
        let is_starting =
            self.cast.processes().any(|process| self.testbed.router.phase(process) != Phase::Ready);
        self.testbed.run_free(Duration::ZERO).await?;
        let is_fetching = self.renew_fetches().await?;
        if !is_answered(&self.testbed)
            || !is_fetching
            || is_starting
            || self.testbed.fleet.first_exit().is_some()
        {
            self.testbed.restarts.request();
            return self.reset().await;
        }
        self.testbed.quiesce().await.map(drop)
    }

    /// Makes Kafka consumers fetch again, since a client discards the answer to a fetch that it sent before a
    /// seek. Returns false if one does not, as when it has paused its partition.
    async fn renew_fetches(&mut self) -> Result<bool, Failure> {
        for process in self.cast.processes() {
            if self.testbed.brokers.ask(|broker| broker.may_seek(process.get())) {
                self.testbed.brokers.change(|broker| broker.expect_fetch(process.get()));
                let has_fetched =
                    |testbed: &Testbed| !testbed.brokers.ask(|broker| broker.owes_fetch(process.get()));
                if !self.testbed.wait_until(waits::QUIESCE, has_fetched).await? {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Kills all processes and restores the saved state. Every later operation is held for the sampler.
    pub(crate) async fn reset_for_sample(&mut self) -> Result<(), Failure> {
        self.testbed.kill_processes().await?;
        self.testbed.router = Router::new(self.cast.clone());
        self.testbed.database.keep_id_blocks(false);
        self.restore().await?;
        self.begin_run();
        self.testbed.router.set_mode(Mode::Watching);
        Ok(())
    }

    /// Times out old blocking Redis pops between runs, so that no client's socket timeout fires during one.
    async fn renew_pops(&mut self) -> Result<(), Failure> {
        let channels = self
            .testbed
            .fleet
            .redis()
            .map(|server| server.time_out_pops(waits::PARKED_POP))
            .unwrap_or_default();
        let all_pop = |testbed: &Testbed| {
            let is_late = |process: ProcessId| {
                testbed.router.phase(process) == Phase::Ready && testbed.fleet.owes_a_pop(process)
            };
            !testbed.cast.declared_processes().any(is_late)
        };
        if channels.is_empty() && all_pop(&self.testbed) {
            return Ok(());
        }
        self.testbed.restarts.note_use();
        self.testbed.router.set_mode(Mode::Free);
        for id in channels {
            self.testbed.router.route(id);
        }
        self.testbed.wait_until(waits::NEXT_POP, all_pop).await?;
        self.testbed.run_free(Duration::ZERO).await
    }

    /// Lets one real heartbeat through for each process whose heartbeat row is not yet known.
    async fn await_first_heartbeats(&mut self) -> Result<(), Failure> {
        for process in self.cast.processes() {
            let Some(interval) = self.testbed.router.heartbeat_interval(process) else { continue };
            let is_known = |testbed: &Testbed| testbed.router.heartbeats.stands_in_for(process);
            if is_known(&self.testbed) || self.testbed.fleet.slot(process).was_awaited_for_heartbeat {
                continue;
            }
            self.testbed.fleet.slot_mut(process).was_awaited_for_heartbeat = true;
            self.testbed.restarts.note_use();
            self.testbed.router.set_mode(Mode::Free);
            // Pretend that the process is starting, since the router lets heartbeats through in that phase.
            self.testbed.router.set_phase(process, Phase::Starting);
            let beats =
                self.testbed.router.background.rounds_of(process).filter(|(_, round)| round.is_heartbeat);
            for id in
                beats.filter_map(|(round, _)| self.testbed.router.parked(process, round)).collect::<Vec<_>>()
            {
                self.testbed.router.assign(id, Owner::Unscheduled);
            }
            self.testbed.wait_until(waits::for_next_round(interval), is_known).await?;
            self.testbed.await_idle(process).await?;
            self.testbed.router.set_phase(process, Phase::Ready);
        }
        Ok(())
    }

    /// Publishes the file's messages, and drops the output and the calls of earlier runs.
    fn begin_run(&mut self) {
        self.guard.note_run();
        self.testbed.router.background.has_news |= self.testbed.brokers.begin_run(&self.client.variables);
        self.adopt_default_faults();
        self.testbed.fleet.clear_output();
        self.testbed.calls.borrow_mut().clear();
    }

    /// Gives a file without the key `faults` the fault `crash`, once a process consumes from a broker. Every
    /// broker may deliver a message again, so runs without a redelivery would prove too little.
    pub(crate) fn adopt_default_faults(&mut self) {
        if self.file.names_faults || self.file.has_faults() {
            return;
        }
        if self.cast.processes().any(|process| self.testbed.brokers.consumes(process)) {
            self.file = Arc::new(Parts { faults: vec![FaultKind::Crash], ..Parts::clone(&self.file) });
            self.testbed.file = Arc::clone(&self.file);
        }
    }
}
