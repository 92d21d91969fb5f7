//! Keeps the test's Redis in step with the database, and offers its pops and messages.

use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use script::Failure;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::router::Mode;
use super::slot::free_port;
use super::{Phase, World};
use crate::file::{Parts, failure_at};
use crate::transport::redis::Server;

/// How long a worker gets to pop again after its pop has timed out.
const POP_TIMEOUT: Duration = Duration::from_secs(3);

/// The test's Redis, which starts when it is first needed.
pub struct Redis {
    pub password: String,
    folder: PathBuf,
    server: OnceCell<Rc<Server>>,
}

pub fn is_named(file: &Parts) -> bool {
    ["redis_url", "redis_host", "redis_port"].into_iter().any(|placeholder| file.names(placeholder))
}

impl Redis {
    /// Starts the server at once if the file names it.
    pub async fn of(file: &Parts) -> Result<Self, Failure> {
        let password = uuid::Uuid::new_v4().simple().to_string();
        let redis = Self { password, folder: file.setup.folder.clone(), server: OnceCell::new() };
        if is_named(file) {
            let line = file.launches().next().map_or(1, |launch| launch.command.line);
            redis.start().await.map_err(|cause| failure_at(line, cause))?;
        }
        Ok(redis)
    }

    pub fn get(&self) -> Option<&Rc<Server>> {
        self.server.get()
    }

    /// The error is a sentence for the user.
    pub async fn start(&self) -> Result<(), String> {
        let start = async || {
            let port = free_port().map_err(|error| format!("the test's Redis cannot listen: {error}."))?;
            Server::start(port, self.password.clone(), &self.folder).await.map(Rc::new)
        };
        self.server.get_or_try_init(start).await.map(drop)
    }
}

impl World {
    pub fn redis(&self) -> Option<&Server> {
        self.shared.redis.get().map(Rc::as_ref)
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
        self.pump_until(Instant::now() + POP_TIMEOUT, all_pop).await?;
        self.run_free(Duration::ZERO).await
    }
}
