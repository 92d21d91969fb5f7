//! Reads the shop's tables on a connection whose statements stay out of the journal.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::backends::store::{BackendError, Custom, Isolation, RunDatabase, Session, Statement};
use model::journal::event::Record;
use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::state::error::ShopError;
use crate::state::health::full_disk;

/// A database that has not answered for this long counts as down.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(8);
/// The number of the inspector's connection among the shop's.
pub(crate) const INSPECTOR: usize = 0;

/// The connection of the audit and of table views.
pub(crate) struct Inspector {
    run_database: Arc<dyn RunDatabase>,
    session: Mutex<Option<Box<dyn Session>>>,
}

impl Inspector {
    pub(crate) fn new(run_database: Arc<dyn RunDatabase>) -> Self {
        Self { run_database, session: Mutex::default() }
    }

    /// Runs one statement outside any transaction, and connects first if it has to.
    pub(crate) async fn run(&self, statement: Custom) -> Result<Vec<Record>, BackendError> {
        self.run_all(Statement::Custom(statement), Vec::new()).await
    }

    /// Runs statements in one transaction, and returns the rows of the last.
    pub(crate) async fn transaction(&self, statements: Vec<Custom>) -> Result<Vec<Record>, BackendError> {
        let rest = statements.into_iter().map(Statement::Custom).chain([Statement::Commit]).collect();
        self.run_all(Statement::Begin { isolation: Isolation::ToWrite }, rest).await
    }

    /// Runs statements on one connection. A failure closes the connection, which rolls back what is open.
    async fn run_all(&self, first: Statement, rest: Vec<Statement>) -> Result<Vec<Record>, BackendError> {
        let mut kept = self.session.lock().await;
        let asked = async {
            let (mut records, mut session) = self.run_first(kept.take(), &first).await?;
            for statement in &rest {
                let answer = session.run(statement).await?;
                if !matches!(statement, Statement::Commit) {
                    records = answer.records;
                }
            }
            Ok((records, session))
        };
        let Ok(answer) = timeout(ANSWER_WAIT_MAX, asked).await else {
            return Err(BackendError::Lost(format!("no answer within {} s", ANSWER_WAIT_MAX.as_secs())));
        };
        let (records, session) = answer?;
        *kept = Some(session);
        Ok(records)
    }

    /// Runs a statement on the connection that was kept, or on a new one if that is gone. Returns the connection too.
    async fn run_first(
        &self,
        kept: Option<Box<dyn Session>>,
        statement: &Statement,
    ) -> Result<(Vec<Record>, Box<dyn Session>), BackendError> {
        if let Some(mut session) = kept {
            match session.run(statement).await {
                // The connection may have died in an outage that is over.
                Err(BackendError::Lost(_)) => {}
                answer => return Ok((answer?.records, session)),
            }
        }
        self.run_database.revive().await?;
        let mut session = self.run_database.session(INSPECTOR, "audit").await?;
        Ok((session.run(statement).await?.records, session))
    }

    /// Cuts the link of all the shop's connections, if the database has one.
    pub(crate) async fn cut_link(&self) {
        if let Some(cable) = self.run_database.cable() {
            // The sockets are closed in any case; an error only says that the server was not told.
            let _ = cable.cut().await;
        }
    }

    pub(crate) fn restart_lock_timeouts(&self) {
        self.run_database.restart_lock_timeouts();
    }

    pub(crate) fn restore_link(&self) {
        if let Some(cable) = self.run_database.cable() {
            cable.lift();
        }
    }

    /// Closes this connection, and ends those that the shop's actors have left behind.
    pub(crate) async fn close(&self) {
        self.session.lock().await.take();
        // PostgreSQL would keep the locks of a backend that still waits.
        self.cut_link().await;
        self.restore_link();
    }
}

pub(crate) fn unavailable(error: BackendError) -> ShopError {
    ShopError::Unavailable(match error {
        BackendError::NoRoom(error) => full_disk(&error),
        other => format!("The database does not answer: {}", other.into_sentence()),
    })
}
