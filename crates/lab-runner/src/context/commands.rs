//! Steps that send a purchase as a command to its product's single writer and wait for the reply.
//!
//! The reply goes directly to the buyer, together with the ack. No network fault is simulated there.

use std::sync::Arc;

use hashbrown::HashMap;
use model::journal::event::{Counter, Message, Outcome, RowRef, Text, Value};
use model::spec::names::REPEAT_SEPARATOR;
use parking_lot::Mutex;

use super::{Delivery, Halt, Purchase, Tools, Written, fields};
use crate::Error;
use crate::backends::store::Guard;

/// The field of a command that holds the number of units.
const QUANTITY: &str = "quantity";

/// A purchase that its product's writer has received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Command {
    /// The requested purchase.
    pub purchase: Purchase,
    /// The delivery that carried the command.
    pub delivery: Delivery,
}

/// The first reply to each command, by the command's id.
#[derive(Debug, Clone, Default)]
pub struct Replies(Arc<Mutex<HashMap<Text, Outcome>>>);

impl Replies {
    fn insert(&self, command: &str, outcome: Outcome) {
        self.0.lock().entry(command.into()).or_insert(outcome);
    }

    fn get(&self, command: &str) -> Option<Outcome> {
        self.0.lock().get(command).cloned()
    }
}

impl Command {
    /// Returns the message that requests a purchase. Its key is the product.
    pub(crate) fn message(id: &str, purchase: &Purchase) -> Message {
        let body = fields([(QUANTITY, Value::Integer(purchase.quantity))]);
        Message { id: id.into(), key: purchase.row.key.clone(), version: 1, body }
    }

    /// Reads the command from a delivery. Its product is a row in this table.
    pub(crate) fn of(delivery: &Delivery, table: &str) -> Self {
        let row = RowRef { table: table.into(), key: delivery.message.key.clone() };
        let quantity = delivery.message.number(QUANTITY);
        Self { purchase: Purchase { row, quantity }, delivery: delivery.clone() }
    }

    /// Returns the operation id under which this delivery writes. A redelivered command is recorded as another sale,
    /// because nothing in a command says that it was executed before.
    pub(crate) fn operation(&self) -> String {
        let Delivery { message, number, .. } = &self.delivery;
        if *number == 1 {
            message.id.to_string()
        } else {
            format!("{}{REPEAT_SEPARATOR}{number}", message.id)
        }
    }

    /// Returns the fencing token of the partition's owner.
    fn fence(&self) -> i64 {
        i64::try_from(self.delivery.generation).unwrap_or(i64::MAX)
    }
}

impl Tools {
    /// Waits for the reply to the current command. If all actors become idle without one, the outcome is unknown.
    pub(crate) async fn await_answer(&mut self) -> Result<Outcome, Error> {
        let command = self.operation.id.clone();
        loop {
            if let Some(outcome) = self.replies.get(&command) {
                return Ok(outcome);
            }
            let (replies, id) = (self.replies.clone(), command.clone());
            let is_there = move || replies.get(&id).is_some();
            let woken = self.turn.wait(self.now_us, None, is_there).await?;
            self.now_us = self.now_us.max(woken.at_us);
            if woken.alone && self.replies.get(&command).is_none() {
                return Ok(Outcome::Unknown("no answer came".into()));
            }
        }
    }

    /// Acknowledges a command and replies to its buyer, who uses the first reply.
    ///
    /// # Errors
    /// When the process crashes; then neither is sent.
    pub async fn answer(&mut self, command: &Command, outcome: Outcome) -> Result<(), Halt> {
        let (replies, id) = (self.replies.clone(), command.delivery.message.id.clone());
        // The buyer checks as soon as the ack is recorded, so the answer must be stored first.
        self.ack_after(&command.delivery, || replies.insert(&id, outcome)).await
    }

    /// Raises the row's fence to the generation of the command's partition, and reads the row. Returns `None` if a
    /// later owner of the partition has raised it further.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the process crashes.
    pub(crate) async fn raise_generation(&mut self, command: &Command) -> Result<Option<Counter>, Halt> {
        self.raise_fence_to(&command.purchase.row, command.fence(), true).await
    }

    /// Sets the row to an amount, only if its fence is still at the generation of the command's partition, and records
    /// the sale.
    ///
    /// # Errors
    /// As [`Tools::raise_generation`]. A raised fence is a result, not an error.
    pub(crate) async fn write_if_generation(
        &mut self,
        command: &Command,
        amount: i64,
    ) -> Result<Written, Halt> {
        self.write_guarded(&command.purchase, amount, Guard::FenceAt(command.fence())).await
    }
}
