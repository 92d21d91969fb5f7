//! Starts the test's Redis.

use std::path::PathBuf;
use std::rc::Rc;

use sql_check::Failure;
use tokio::sync::OnceCell;

use super::slot::free_port;
use crate::file::{Parts, failure_at};
use crate::step::ids::LineNumber;
use crate::transport::redis::Server;

/// The test's Redis, which starts when it is first needed.
pub(super) struct Redis {
    pub password: String,
    folder: PathBuf,
    server: OnceCell<Rc<Server>>,
}

pub(super) fn is_named(file: &Parts) -> bool {
    ["redis_url", "redis_host", "redis_port"].into_iter().any(|placeholder| file.names(placeholder))
}

impl Redis {
    /// Generates the Redis password, and starts the server now if the test file uses a Redis placeholder.
    pub(super) async fn of(file: &Parts) -> Result<Self, Failure> {
        let password = uuid::Uuid::new_v4().simple().to_string();
        let redis = Self { password, folder: file.setup.folder.clone(), server: OnceCell::new() };
        if is_named(file) {
            let line = file.launches().next().map_or(LineNumber::FIRST, |launch| launch.command.line);
            redis.start().await.map_err(|cause| failure_at(line, cause))?;
        }
        Ok(redis)
    }

    pub(super) fn get(&self) -> Option<&Rc<Server>> {
        self.server.get()
    }

    /// Starts the Redis server unless it is running. The error is a message for the user.
    pub(super) async fn start(&self) -> Result<(), String> {
        let start = async || {
            let port = free_port().map_err(|error| format!("the test's Redis cannot listen: {error}."))?;
            Server::start(port, self.password.clone(), &self.folder).await.map(Rc::new)
        };
        self.server.get_or_try_init(start).await.map(drop)
    }
}
