//! Steps for stock in which each unit is a row of its own.

use model::journal::event::{Event, RowRef, Text};

use super::{Halt, Locking, Purchase, Tools};
use crate::backends::store::{Statement, StatementResult};

impl Tools {
    /// Finds the wanted number of unsold units in key order, with one statement for each. Returns `None` if there are
    /// too few; those already found stay locked until the transaction ends.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the engine has no such locks.
    pub(crate) async fn find_units(
        &mut self,
        buy: &Purchase,
        locking: Locking,
    ) -> Result<Option<Vec<Purchase>>, Halt> {
        let mut units = Vec::new();
        let mut after = None;
        for _ in 0..buy.quantity {
            let Some(row) = self.find_unit(&buy.row, after.take(), locking).await? else {
                return Ok(None);
            };
            after = Some(row.key.clone());
            units.push(Purchase { row, quantity: 1 });
        }
        Ok(Some(units))
    }

    async fn find_unit(
        &mut self,
        product: &RowRef,
        after: Option<Text>,
        locking: Locking,
    ) -> Result<Option<RowRef>, Halt> {
        let event = |_: &Self, answer: &StatementResult| {
            let row = answer.found.as_ref().unwrap_or(product).clone();
            let locking = locking != Locking::None;
            (Event::Read { row, found: answer.row.clone(), locking }, Vec::new())
        };
        let statement = Statement::Find { product: product.clone(), after, locking };
        let (answer, seq) = self.step("read", &statement, event).await?;
        if let Some(row) = &answer.found {
            self.rows.note_read(row, seq);
        }
        Ok(answer.found)
    }
}
