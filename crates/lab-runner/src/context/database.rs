//! Holds an actor's connections to the run's database.

use std::sync::Arc;

use futures::future::BoxFuture;

use crate::backends::store::{
    BackendError, Isolation, Listener, LockNeed, RunDatabase, Session, Statement, StatementResult,
};

/// One actor's access to the database.
pub(super) struct Database {
    pub run_database: Arc<dyn RunDatabase>,
    pub session: Box<dyn Session>,
    /// Receives notifications, once the actor listens.
    pub listener: Option<Box<dyn Listener>>,
    is_connected: bool,
}

impl Database {
    pub(super) fn new(run_database: Arc<dyn RunDatabase>, session: Box<dyn Session>) -> Self {
        Self { run_database, session, listener: None, is_connected: true }
    }

    /// False from [`Database::disconnect`] until the next successful [`Database::connect`].
    pub(crate) fn is_connected(&self) -> bool {
        self.is_connected
    }

    /// Opens a new session for the actor.
    pub(super) async fn connect(&mut self, number: usize, actor: &str) -> Result<(), BackendError> {
        self.session = self.run_database.session(number, actor).await?;
        self.is_connected = true;
        Ok(())
    }

    /// Takes the session out, for the caller to drop or abort.
    pub(super) fn disconnect(&mut self) -> Box<dyn Session> {
        self.is_connected = false;
        std::mem::replace(&mut self.session, Box::new(Disconnected))
    }
}

/// A placeholder for the session while the actor has no connection.
struct Disconnected;

impl Session for Disconnected {
    fn run<'a>(
        &'a mut self,
        _statement: &'a Statement,
    ) -> BoxFuture<'a, Result<StatementResult, BackendError>> {
        Box::pin(async { Err(BackendError::Lost("the process is dead".into())) })
    }

    fn need(&self, _statement: &Statement) -> Option<LockNeed> {
        None
    }

    fn in_transaction(&self) -> bool {
        false
    }

    fn begin_mode(&self, _isolation: Isolation) -> &'static str {
        ""
    }

    fn break_off(self: Box<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async {})
    }
}
