//! Reads the shop's tables on a connection whose statements stay out of the journal.

use std::sync::Arc;
use std::time::Duration;

use lab::event::Record;
use tokio::sync::Mutex;
use tokio::time::timeout;

use super::SystemError;
use crate::backends::store::{BackendError, Custom, RunDatabase, Session, Statement};

/// A database that has not answered for this long counts as down.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(8);
/// The number of the inspector's connection among the shop's.
pub(super) const INSPECTOR: usize = 0;

/// The connection of the audit and of table views.
pub(super) struct Inspector {
    ground: Arc<dyn RunDatabase>,
    session: Mutex<Option<Box<dyn Session>>>,
}

impl Inspector {
    pub fn new(ground: Arc<dyn RunDatabase>) -> Self {
        Self { ground, session: Mutex::default() }
    }

    /// Runs one statement outside any transaction, and connects first if it has to.
    pub async fn run(&self, statement: Custom) -> Result<Vec<Record>, BackendError> {
        let statement = Statement::Custom(statement);
        let mut kept = self.session.lock().await;
        let asked = async {
            if let Some(mut session) = kept.take() {
                match session.run(&statement).await {
                    // The connection may have died in an outage that is over.
                    Err(BackendError::Lost(_)) => {}
                    answer => return Ok((answer?, session)),
                }
            }
            self.ground.revive().await?;
            let mut session = self.ground.session(INSPECTOR, "audit").await?;
            Ok((session.run(&statement).await?, session))
        };
        let silent = || Err(BackendError::Lost(format!("no answer within {} s", ANSWER_WAIT_MAX.as_secs())));
        let (answer, session) = timeout(ANSWER_WAIT_MAX, asked).await.unwrap_or_else(|_| silent())?;
        *kept = Some(session);
        Ok(answer.records)
    }

    /// Cuts the link of all the shop's connections, if the database has one.
    pub async fn cut_link(&self) {
        if let Some(cable) = self.ground.cable() {
            // The sockets are closed in any case; an error only says that the server was not told.
            let _ = cable.cut().await;
        }
    }

    pub fn restart_lock_timeouts(&self) {
        self.ground.restart_lock_timeouts();
    }

    pub fn restore_link(&self) {
        self.ground.cable().iter().for_each(|cable| cable.lift());
    }

    /// Closes this connection, and ends those that the shop's actors have left behind.
    pub async fn close(&self) {
        self.session.lock().await.take();
        // PostgreSQL would keep the locks of a backend that still waits.
        self.cut_link().await;
        self.restore_link();
    }
}

pub(super) fn unavailable(error: BackendError) -> SystemError {
    SystemError::Unavailable(format!("The database does not answer: {}", error.into_sentence()))
}
