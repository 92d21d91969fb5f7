//! Steps that read committed changes from a replication slot and advance it.

use model::journal::event::{Event, Message, Record, RowRef};
use model::spec::names::OUTBOX;

use super::outbox::{OUTBOX_TABLE, claimed};
use super::{Halt, Tools};
use crate::backends::store::{SlotOp, Statement, StatementResult};

impl Tools {
    /// Reads the outbox rows that were committed after the slot's position, in commit order, even if they have changed
    /// since. The slot does not advance. The read ends at the first commit at or after this many lines of the log.
    ///
    /// # Errors
    /// When there is no slot, another reader is using it, the connection is lost, or the process crashes.
    pub(crate) async fn peek_log(&mut self, lines: u64) -> Result<Vec<Record>, Halt> {
        self.reset_relay_progress();
        let peek = Statement::Slot(SlotOp::Peek { table: &OUTBOX_TABLE, lines });
        Ok(self.step("peek", &peek, claimed).await?.0.records)
    }

    /// Advances the slot past the transaction that wrote this event, so the database need not retain it.
    ///
    /// # Errors
    /// As [`Tools::peek_log`].
    pub(crate) async fn advance_slot(&mut self, behind: &Message) -> Result<(), Halt> {
        self.set_operation(&behind.id);
        let text = format!("the slot stands behind {} now", behind.id);
        let advance = Statement::Slot(SlotOp::Advance { behind: behind.id.clone() });
        self.step("advance", &advance, note(text)).await.map(drop)
    }

    /// Creates the slot, which retains all later commits for its reader, but no earlier ones.
    ///
    /// # Errors
    /// When the slot is there already, transactions stay open for too long, the connection is lost, or the process crashes.
    pub(crate) async fn make_slot(&mut self) -> Result<(), Halt> {
        self.reset_relay_progress();
        let text = "a slot keeps what is committed from now on".to_owned();
        self.step("slot", &Statement::Slot(SlotOp::Make), note(text)).await.map(drop)
    }

    /// Drops the slot, and discards the changes that were not read.
    pub(crate) async fn drop_slot(&mut self) -> Result<(), Halt> {
        let text = "the slot is dropped: nobody keeps what was not read from it".to_owned();
        self.step("drop", &Statement::Slot(SlotOp::Drop), note(text)).await.map(drop)
    }

    /// Reads an event's outbox row as it is now, which may differ from the log.
    ///
    /// # Errors
    /// As [`Tools::peek_log`].
    pub(crate) async fn row_now(&mut self, event: &Message) -> Result<Option<Record>, Halt> {
        self.set_operation(&event.id);
        self.look_up(RowRef { table: OUTBOX.into(), key: event.id.clone() }).await
    }
}

fn note(text: String) -> impl FnOnce(&Tools, &StatementResult) -> (Event, Vec<u64>) + Send {
    move |_, _| (Event::Note { text }, Vec::new())
}
