//! Steps that read and change account rows for a transfer.

use std::collections::BTreeMap;

use model::journal::event::{Counter, Event, RowRef, Sale, Text};

use super::{Halt, Purchase, Tools, Written};
use crate::Error;
use crate::backends::store::{Guard, Statement};

/// A transfer of money from one account to another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transfer {
    /// The account to debit.
    pub from: RowRef,
    /// The account to credit.
    pub to: RowRef,
    /// The amount to move.
    pub amount: i64,
    /// The payer's other account, if there is one. The sum of the payer's two balances must not be negative.
    pub partner: Option<RowRef>,
}

/// The change that a transfer makes to one account. A change by 0 still writes the row and raises its version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The account's row.
    pub row: RowRef,
    /// The amount to add.
    pub by: i64,
}

/// The balances and versions of accounts as they were read.
#[derive(Debug, Clone, Default)]
pub struct Accounts {
    found: BTreeMap<RowRef, Counter>,
}

impl Accounts {
    /// Returns an account's balance, or 0 if it was not read.
    pub fn balance(&self, row: &RowRef) -> i64 {
        self.found.get(row).map_or(0, |counter| counter.amount)
    }

    /// Adds the accounts from another read.
    pub fn add(&mut self, others: Self) {
        self.found.extend(others.found);
    }
}

impl Transfer {
    /// Whether the payer's balance after the transfer, together with its partner account's, is not negative.
    pub(crate) fn is_covered(&self, seen: &Accounts) -> bool {
        let left = seen.balance(&self.from) - self.amount;
        match &self.partner {
            Some(partner) if *partner == self.to => left + seen.balance(partner) + self.amount >= 0,
            Some(partner) => left + seen.balance(partner) >= 0,
            None => left >= 0,
        }
    }

    /// Returns the two accounts of the transfer, in request order.
    pub fn moved(&self) -> Vec<RowRef> {
        vec![self.from.clone(), self.to.clone()]
    }

    /// Returns the two accounts and the payer's partner account, in request order.
    pub(crate) fn all_read(&self) -> Vec<RowRef> {
        let partner = self.partner.iter().filter(|partner| **partner != self.to).cloned();
        std::iter::once(self.from.clone()).chain(partner).chain([self.to.clone()]).collect()
    }

    /// Returns the change to each of these accounts, in the same order.
    pub fn changes(&self, rows: Vec<RowRef>) -> Vec<Change> {
        let by = |row: &RowRef| match row {
            row if *row == self.from => -self.amount,
            row if *row == self.to => self.amount,
            _ => 0,
        };
        rows.into_iter().map(|row| Change { by: by(&row), row }).collect()
    }
}

/// Sorts rows by key, so that every actor takes them in the same order.
pub(crate) fn in_key_order(mut rows: Vec<RowRef>) -> Vec<RowRef> {
    rows.sort();
    rows
}

impl Tools {
    /// Starts a transfer as the current operation.
    pub(crate) async fn begin_transfer(&mut self, operation: Text, order: &Transfer) -> Result<(), Error> {
        let (row, to) = (order.from.clone(), Some(order.to.clone()));
        self.start_operation(operation, Event::OperationBegan { row, quantity: order.amount, to }).await
    }

    /// Reads accounts one by one, in this order, without locking them.
    ///
    /// # Errors
    /// As [`Tools::read`].
    pub(crate) async fn read_all(&mut self, rows: &[RowRef]) -> Result<Accounts, Halt> {
        let mut seen = Accounts::default();
        for row in rows {
            let counter = self.read(row).await?;
            seen.found.insert(row.clone(), counter);
        }
        Ok(seen)
    }

    /// Reads and locks accounts one by one, in this order, until the transaction ends.
    ///
    /// # Errors
    /// As [`Tools::read_for_update`].
    pub(crate) async fn lock_all(&mut self, rows: &[RowRef]) -> Result<Accounts, Halt> {
        let mut seen = Accounts::default();
        for row in rows {
            let counter = self.read_for_update(row).await?;
            seen.found.insert(row.clone(), counter);
        }
        Ok(seen)
    }

    /// Sets an account to the balance that was read plus the change, and records the posting.
    ///
    /// # Errors
    /// As [`Tools::write`].
    pub async fn change(&mut self, change: &Change, seen: &Accounts) -> Result<(), Halt> {
        self.write_account(change, seen, Guard::Nothing).await.map(drop)
    }

    /// Like [`Tools::change`], but only if the account still has the version that was read. Returns false if it does
    /// not.
    ///
    /// # Errors
    /// As [`Tools::write`].
    pub(crate) async fn change_if_version(&mut self, change: &Change, seen: &Accounts) -> Result<bool, Halt> {
        let version = seen.found.get(&change.row).map_or(0, |counter| counter.version);
        let written = self.write_account(change, seen, Guard::Version(version)).await?;
        Ok(matches!(written, Written::Applied(_)))
    }

    async fn write_account(
        &mut self,
        change: &Change,
        seen: &Accounts,
        guard: Guard,
    ) -> Result<Written, Halt> {
        let row = change.row.clone();
        let sale = Sale { operation: self.operation.id.clone(), key: row.key.clone(), quantity: -change.by };
        let amount = seen.balance(&row) + change.by;
        let taken = Purchase { row: row.clone(), quantity: -change.by };
        self.put_counter(&taken, Statement::Write { row, amount, guard, sale }).await
    }
}
