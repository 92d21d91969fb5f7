//! Brings the world to rest after a run, and back to the saved state before the next.

use std::rc::Rc;
use std::time::Duration;

use broker::Broker;
use script::Failure;
use tokio::time::Instant;

use super::router::{Line, Mode, Owner, Surprise};
use super::{Phase, World};
use crate::file::failure_at;
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::transport::Stage;
use crate::transport::redis::Server;
use crate::world::driver::Waits;

impl World {
    /// Restores the saved state, with every process ready and every step held.
    pub async fn reset(&mut self) -> Result<(), Failure> {
        self.needs_restart |= self.has_lost_a_consumer();
        if self.needs_restart || self.first_exit().is_some() || self.restarts_for_each_run && !self.is_fresh {
            self.kill_processes().await?;
            // A process may read the tables when it starts, and may write them.
            self.database.keep_id_blocks(false);
            self.restore().await?;
            self.database.keep_id_blocks(!self.restarts_for_each_run);
            self.router.set_mode(Mode::Free);
            self.start(self.cast.processes()).await?;
            self.is_fresh = false;
        } else if !self.is_fresh {
            self.restart_memory_stores().await?;
        }
        self.renew_pops().await?;
        self.await_first_heartbeats().await?;
        self.quiesce().await?;
        if !std::mem::take(&mut self.is_fresh) {
            self.restore().await?;
        }
        self.renew_tokens().await?;
        self.publish_messages();
        self.clear_output();
        self.calls().borrow_mut().clear();
        self.router.unscheduled.clear();
        self.router.start_reads.clear();
        self.router.heartbeats.resume_all();
        self.refresh_heartbeats().await?;
        self.needs_restart = false;
        Ok(())
    }

    /// One of several services that stores nothing and calls no other has all its state in its memory, which only a
    /// restart resets. That would also lose what the setup's requests left there.
    async fn restart_memory_stores(&mut self) -> Result<(), Failure> {
        let is_store = |process: &usize| {
            let launch = self.cast.launch(&self.file, *process);
            let reaches_others = |name: String| name.starts_with("service") || name.starts_with("redis");
            self.cast.service_name(*process).is_some()
                && !self.slots[*process].has_connected
                && !self.ask_broker(|broker| broker.has_served(*process))
                && !launch.placeholders().any(reaches_others)
        };
        let (filled, stores): (Vec<_>, Vec<_>) =
            self.cast.processes().filter(is_store).partition(|process| self.slots[*process].has_served_setup);
        for process in filled {
            self.doubts
                .add(Reason::MemoryNotReset { process: self.cast.title(process) }.at(self.line_of(process)));
        }
        let was_cold = self.has_cold_process;
        for process in &stores {
            self.kill(*process).await?;
        }
        self.start(stores.into_iter()).await?;
        self.has_cold_process = was_cold;
        Ok(())
    }

    pub async fn restore(&mut self) -> Result<(), Failure> {
        self.note_written();
        self.with_redis(Server::restore)?;
        self.change_broker(Broker::restore);
        if self.database.restore().await? {
            return self.restore_registrations().await;
        }
        let cause = "the service creates, alters or drops tables while it runs, so the database cannot be reset; do that \
                     in [setup], for example with a [[setup.request]]";
        Err(failure_at(self.line_of(0), cause))
    }

    async fn restore_registrations(&mut self) -> Result<(), Failure> {
        let mut edits = self.router.registrations.edits(self.database.tables().all());
        edits.extend(self.router.heartbeats.restore());
        if !edits.is_empty()
            && let Err(refusal) = self.database.edit(&edits).await?
        {
            let cause = format!(
                "the row that a worker inserted as it started could not be put back after a reset: {}",
                refusal.message
            );
            return Err(failure_at(self.line_of(0), cause));
        }
        Ok(())
    }

    /// Tells the database what the proxy has seen written.
    pub fn note_written(&mut self) {
        self.written.extend(self.database.take_written());
        for (database, connection, source) in self.database.take_preparations() {
            self.analysis.note_local(database, connection, &source);
        }
    }

    /// A read that was ignored, and whose table a run has written since.
    pub fn take_outdated_read(&mut self) -> Option<Surprise> {
        self.note_written();
        self.router.background.take_outdated(&self.written)
    }

    /// Holds all further steps, waits for work that is passing, and drops what is left open. Tells whether a transaction
    /// that had written was left open.
    pub async fn quiesce(&mut self) -> Result<bool, Failure> {
        self.router.set_mode(Mode::Scheduled);
        self.notice_standbys().await?;
        let is_passing = |line: &Line| {
            let may_lock =
                line.backend().is_some_and(|backend| backend.is_in_transaction && backend.may_hold_locks);
            matches!(line.stage(), Stage::Running | Stage::Busy) && line.owner != Some(Owner::Standby)
                || line.owner == Some(Owner::Unscheduled) && may_lock
        };
        let is_quiet = |world: &Self| !world.router.lines().any(|(_, line)| is_passing(line));
        self.pump_until(Instant::now() + waits::QUIESCE, is_quiet).await?;
        let has_writes = |line: &Line| line.backend().is_some_and(|backend| backend.has_uncommitted_writes);
        let was_left_open = self.router.lines().any(|(_, line)| has_writes(line));
        let at_work = self.router.lines().filter(|(_, line)| line.owner != Some(Owner::Standby));
        for id in Vec::from_iter(at_work.map(|(id, _)| id)) {
            self.router.channel(id).inspect(|channel| channel.borrow_mut().end_run());
            self.router.route(id);
        }
        self.pump_until(Instant::now() + waits::QUIESCE, is_quiet).await?;
        self.end_closed_backends().await?;
        Ok(was_left_open)
    }

    /// Lets the requests of a run that was halted come to their end.
    pub async fn abandon_run(&mut self) -> Result<(), Failure> {
        self.router.set_mode(Mode::Free);
        let is_answered = |world: &Self| Rc::strong_count(&world.requests) == 1 && world.are_consumers_done();
        let deadline = Instant::now() + waits::QUIESCE;
        while !self.pump_until(Instant::now() + waits::FREE_DISMISS_PAUSE, is_answered).await?
            && Instant::now() < deadline
        {
            self.cast.processes().for_each(|process| self.router.dismiss_all(process));
        }
        let is_starting = self.cast.processes().any(|process| self.router.phase(process) != Phase::Ready);
        self.run_free(Duration::ZERO).await?;
        if !is_answered(self) || is_starting || self.first_exit().is_some() {
            self.needs_restart = true;
            return self.reset().await;
        }
        self.quiesce().await.map(drop)
    }

    /// Lets everything but known polls pass, until the processes are idle and `linger` has gone by.
    pub async fn run_free(&mut self, linger: Duration) -> Result<(), Failure> {
        self.is_fresh = false;
        self.router.set_mode(Mode::Free);
        self.pump_until(Instant::now() + linger, |_| false).await?;
        for process in self.cast.processes() {
            self.await_idle(process).await?;
        }
        Ok(())
    }

    /// Waits until the backends of closed connections are gone, and their locks with them.
    pub async fn end_closed_backends(&mut self) -> Result<(), Failure> {
        let closed = self.router.take_closed();
        if closed.is_empty() { Ok(()) } else { self.database.end_backends(&closed).await }
    }

    pub async fn waits(&mut self) -> Result<Waits, Failure> {
        self.end_closed_backends().await?;
        let backends = self.router.lines().filter_map(|(id, line)| Some((id, line.backend()?.pid)));
        let mut waits = self.database.waits(backends.collect()).await?;
        waits.iter_mut().for_each(|(_, blockers)| blockers.sort_unstable());
        Ok(waits)
    }

    /// Waits until every notification that a commit has sent is held.
    pub async fn fetch_notifications(&mut self) -> Result<(), Failure> {
        let listeners = self.router.lines().filter(|(_, line)| line.channel.borrow().listens());
        let listeners = Vec::from_iter(listeners.map(|(id, line)| (id, line.channel.clone())));
        listeners.iter().for_each(|(_, channel)| channel.borrow_mut().fetch_notifications());
        let have_answered =
            |world: &Self| listeners.iter().all(|(id, _)| world.router.stage(*id) != Stage::Busy);
        self.pump_until(Instant::now() + waits::QUIESCE, have_answered).await.map(drop)
    }
}
