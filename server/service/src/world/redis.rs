//! Keeps the test's Redis in step with the database, and offers its pops and messages.

use std::time::Duration;

use script::Failure;
use tokio::time::Instant;

use super::router::Mode;
use super::{Phase, World};
use crate::file::failure_at;
use crate::limits::waits;
use crate::transport::redis::Server;

impl World {
    pub fn redis(&self) -> Option<&Server> {
        self.processes.redis()
    }

    /// Does something with the server if there is one, and fails if it has failed, now or before.
    pub fn with_redis(&self, work: impl FnOnce(&Server)) -> Result<(), Failure> {
        let Some(server) = self.redis() else { return Ok(()) };
        work(server);
        server.failure().map_or(Ok(()), |cause| {
            Err(failure_at(self.line_of(0), format!("the test's Redis failed: {cause}.")))
        })
    }

    /// Holds, as a step of its worker, each parked pop that would find something and each message that has come.
    pub fn offer_pops(&mut self) -> Result<(), Failure> {
        let mut channels = Vec::new();
        self.with_redis(|server| {
            channels = server.offer(|process| self.router.phase(process) == Phase::Ready)
        })?;
        channels.into_iter().for_each(|id| self.router.route(id));
        Ok(())
    }

    pub fn owes_a_pop(&self, process: usize) -> bool {
        self.redis().is_some_and(|server| server.owes_a_pop(process))
    }

    /// Lets old pops time out between two runs, so that no client gives up on its connection during one.
    pub(super) async fn renew_pops(&mut self) -> Result<(), Failure> {
        let channels = self.redis().map(Server::time_out_pops).unwrap_or_default();
        let all_pop = |world: &Self| {
            let is_late =
                |process: usize| world.router.phase(process) == Phase::Ready && world.owes_a_pop(process);
            !(world.cast.service_processes..world.cast.setup_process()).any(is_late)
        };
        if channels.is_empty() && all_pop(self) {
            return Ok(());
        }
        self.is_fresh = false;
        self.router.set_mode(Mode::Free);
        channels.into_iter().for_each(|id| self.router.route(id));
        self.pump_until(Instant::now() + waits::NEXT_POP, all_pop).await?;
        self.run_free(Duration::ZERO).await
    }
}
