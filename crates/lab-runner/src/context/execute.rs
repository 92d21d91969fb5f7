//! Runs a statement on the database, and repeats it after a wait for a lock.

use model::journal::event::{Refusal, Sql};

use super::{Halt, Tools};
use crate::Error;
use crate::backends::store::{BackendError, Statement, StatementResult};
use crate::schedule::turn::Turn;

/// An error that the database returned for a statement.
pub(super) struct DatabaseRefusal {
    pub refusal: Refusal,
    pub code: String,
    pub message: String,
    /// The SQL that was sent.
    pub sql: Vec<Sql>,
}

impl Tools {
    /// Runs a statement until the database returns a result. In a scheduled run, a statement that finds its lock taken
    /// waits in the scheduler and is then repeated.
    pub(super) async fn run_statement(
        &mut self,
        statement: &Statement,
    ) -> Result<Result<StatementResult, DatabaseRefusal>, Halt> {
        loop {
            match self.database.session.run(statement).await {
                Ok(answer) => return Ok(Ok(answer)),
                Err(BackendError::Refused { may_wait: true, .. })
                    if matches!(self.turn, Turn::Scheduled { .. }) =>
                {
                    self.turn.wait_for_lock().await?;
                }
                Err(BackendError::Refused { refusal, code, message, sql, .. }) => {
                    return Ok(Err(DatabaseRefusal { refusal, code, message, sql }));
                }
                Err(BackendError::Lost(reason)) => return Err(Halt::Lost(reason)),
                Err(BackendError::NoRoom(reason)) => return Err(Halt::Broken(Error::of_full_disk(reason))),
                Err(BackendError::Broken(reason)) => return Err(Halt::Broken(Error::new(reason))),
            }
        }
    }
}
