//! Tracks the current operation, and records its start and its outcome.

use model::journal::event::{Event, Outcome, RowRef, Text};

use super::{Halt, Tools};
use crate::Error;
use crate::schedule::live::Work;

/// The operation that an actor is working on.
#[derive(Debug)]
pub(super) struct Operation {
    /// The operation's id, which is empty between operations.
    pub id: Text,
    /// The attempt number, from 1.
    pub attempt: u64,
}

impl Operation {
    /// Creates an operation at its first attempt.
    pub(super) fn new(id: Text) -> Self {
        Self { id, attempt: 1 }
    }
}

impl Default for Operation {
    fn default() -> Self {
        Self::new(Text::default())
    }
}

impl Tools {
    /// Starts an operation on a row, and records that.
    pub(crate) async fn begin_operation(
        &mut self,
        operation: Text,
        row: RowRef,
        quantity: i64,
    ) -> Result<(), Error> {
        self.start_operation(operation, Event::OperationBegan { row, quantity, to: None }).await
    }

    pub(super) async fn start_operation(&mut self, operation: Text, event: Event) -> Result<(), Error> {
        self.rest_before(Work::Operation).await;
        self.operation = Operation::new(operation);
        self.rows.forget_reads();
        self.turn.note(self.draft(event)).await.map(drop)
    }

    /// Ends the operation: rolls back an open transaction, and records the outcome that the client gets.
    pub(crate) async fn end_operation(&mut self, result: Result<Outcome, Halt>) -> Result<(), Error> {
        let mut outcome = match result {
            Ok(outcome) => outcome,
            Err(Halt::Refused(_)) => Outcome::Refused(model::journal::event::Reason::EngineRefused),
            Err(Halt::Lost(reason)) if self.may_be_cut_off() => Outcome::Unknown(reason),
            // This run injects no connection loss, so a real one ends it.
            Err(halt @ Halt::Lost(_)) => return Err(halt.into_error()),
            Err(Halt::Crashed) => Outcome::Unknown("the process died".into()),
            Err(Halt::Broken(error)) => return Err(error),
        };
        let must_roll_back =
            self.database.session.in_transaction() && !matches!(outcome, Outcome::Unknown(_));
        let rolled_back = if must_roll_back { self.rollback().await } else { Ok(()) };
        let died = matches!(rolled_back, Err(Halt::Crashed));
        let cut_off = matches!(rolled_back, Err(Halt::Lost(_))) && self.may_be_cut_off();
        match rolled_back {
            Ok(()) => {}
            // The database rolls back the transaction of a lost connection.
            Err(Halt::Lost(_)) if cut_off => {}
            // The database rolls back a crashed process's transaction, and the client gets no answer.
            Err(Halt::Crashed) => outcome = Outcome::Unknown("the process died".into()),
            Err(halt) => return Err(halt.into_error()),
        }
        self.turn.note(self.draft(Event::OperationEnded { outcome })).await?;
        match (died, cut_off) {
            (true, _) => self.restart().await,
            (_, true) => self.reconnect().await,
            _ => Ok(()),
        }
    }
}
