//! Steps that begin and end transactions, read and write counter rows, and retry.

use model::journal::event::{Basis, Counter, Event, Lock, RowRef, Sale};
use smol_str::format_smolstr;

use super::{Halt, Purchase, Tools};
use crate::backends::store::{Guard, Isolation, Locking, Statement, StatementResult};
use crate::schedule::live::Work;

/// The setting that runs a single write with an explicit `BEGIN` and `COMMIT`, instead of in autocommit mode.
pub(crate) const OPENED_SETTING: &str = "opened";
/// The setting for the lock timeout, where a strategy has one.
pub(crate) const LOCK_TIMEOUT_SETTING: &str = "lock_timeout_ms";

/// The result of a write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Written {
    /// The row was written, and now holds this.
    Applied(Counter),
    /// The row had changed since the read: nothing was written.
    Conflict,
    /// Too few units were left: nothing was written.
    TooFew,
    /// The row's fence is higher than the writer's token: nothing was written.
    Fenced,
}

impl Tools {
    /// Opens a transaction.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost.
    pub async fn begin(&mut self, isolation: Isolation) -> Result<(), Halt> {
        // A relay that publishes inside transactions can rest only here.
        self.rest_before(Work::Publication).await;
        self.note_isolation(isolation);
        let mode = self.database.session.begin_mode(isolation).to_owned();
        let event = |_: &Self, _: &StatementResult| (Event::TransactionBegan { mode }, Vec::new());
        self.step("begin", &Statement::Begin { isolation }, event).await.map(drop)
    }

    /// Commits the open transaction.
    ///
    /// # Errors
    /// When the database refuses; then the whole transaction is rolled back.
    pub async fn commit(&mut self) -> Result<(), Halt> {
        self.step("commit", &Statement::Commit, |_, _| (Event::Committed, Vec::new())).await.map(drop)
    }

    /// Rolls the open transaction back; does nothing when none is open, as after a refused commit.
    ///
    /// # Errors
    /// When the connection is lost.
    pub async fn rollback(&mut self) -> Result<(), Halt> {
        if !self.database.session.in_transaction() {
            return Ok(());
        }
        self.step("rollback", &Statement::Rollback, |_, _| (Event::RolledBack, Vec::new())).await.map(drop)
    }

    /// Reads a row, without locking it.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the row is not there.
    pub async fn read(&mut self, row: &RowRef) -> Result<Counter, Halt> {
        self.read_locking(row, Locking::None).await?.ok_or_else(|| missing(row))
    }

    /// Reads a row and locks it until the transaction ends. A database without row locks already holds a wider lock.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the row is not there.
    pub async fn read_for_update(&mut self, row: &RowRef) -> Result<Counter, Halt> {
        self.read_locking(row, Locking::Wait).await?.ok_or_else(|| missing(row))
    }

    /// Like [`Tools::read_for_update`], but fails at once if the row is locked.
    ///
    /// # Errors
    /// When another transaction has locked the row, and as [`Tools::read_for_update`].
    pub(crate) async fn read_for_update_or_refuse(&mut self, row: &RowRef) -> Result<Counter, Halt> {
        self.read_locking(row, Locking::NoWait).await?.ok_or_else(|| missing(row))
    }

    /// Like [`Tools::read_for_update`], but fails after the workload's `lock_timeout_ms`.
    ///
    /// # Errors
    /// When the wait took too long, and as [`Tools::read_for_update`].
    pub(crate) async fn read_for_update_or_time_out(&mut self, row: &RowRef) -> Result<Counter, Halt> {
        let ms = self.spec.setting(LOCK_TIMEOUT_SETTING) * self.turn.stretch();
        self.read_locking(row, Locking::Within(ms)).await?.ok_or_else(|| missing(row))
    }

    /// Reads and locks a row. A row that another transaction has locked is skipped, as if it did not exist.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost.
    pub(crate) async fn read_skip_locked(&mut self, row: &RowRef) -> Result<Option<Counter>, Halt> {
        self.read_locking(row, Locking::SkipLocked).await
    }

    /// Reads a row and takes its advisory lock, in one statement.
    ///
    /// # Errors
    /// As [`Tools::take_lock`].
    pub(crate) async fn read_with_lock(&mut self, row: &RowRef) -> Result<Counter, Halt> {
        self.read_locking(row, Locking::ByName).await?.ok_or_else(|| missing(row))
    }

    async fn read_locking(&mut self, row: &RowRef, locking: Locking) -> Result<Option<Counter>, Halt> {
        // A lock outlives its statement only inside a transaction.
        let locks =
            !matches!(locking, Locking::None | Locking::ByName) && self.database.session.in_transaction();
        let event = |_: &Self, answer: &StatementResult| {
            (Event::Read { row: row.clone(), found: answer.row.clone(), locking: locks }, Vec::new())
        };
        let (answer, seq) = self.step("read", &Statement::Read { row: row.clone(), locking }, event).await?;
        self.rows.note_read(row, seq);
        Ok(answer.row)
    }

    /// Takes the row's advisory lock until the transaction ends.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the engine has no such locks.
    pub(crate) async fn take_lock(&mut self, row: &RowRef) -> Result<(), Halt> {
        let name = format_smolstr!("{row}");
        let lock = Lock::Advisory { name: name.clone() };
        let event = |_: &Self, _: &StatementResult| (Event::Locked { lock }, Vec::new());
        self.step("lock", &Statement::TakeLock { name }, event).await.map(drop)
    }

    /// Sets the row to a previously computed amount, whatever it holds now, and records the sale.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost.
    pub async fn write(&mut self, buy: &Purchase, amount: i64) -> Result<Written, Halt> {
        self.write_guarded(buy, amount, Guard::Nothing).await
    }

    /// Like [`Tools::write`], but only if the row still has the version that was read.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost. A changed version is a result, not an error.
    pub(crate) async fn write_if_version(
        &mut self,
        buy: &Purchase,
        amount: i64,
        version: i64,
    ) -> Result<Written, Halt> {
        self.write_guarded(buy, amount, Guard::Version(version)).await
    }

    pub(super) async fn write_guarded(
        &mut self,
        buy: &Purchase,
        amount: i64,
        guard: Guard,
    ) -> Result<Written, Halt> {
        let sale = self.sale(buy);
        self.put_counter(buy, Statement::Write { row: buy.row.clone(), amount, guard, sale }).await
    }

    /// Subtracts the units in the statement, only if enough are left, and records the sale.
    ///
    /// # Errors
    /// When the database refuses, or the connection is lost. Too few units is a result, not an error.
    pub(crate) async fn take_if_enough(&mut self, buy: &Purchase) -> Result<Written, Halt> {
        let sale = self.sale(buy);
        self.put_counter(buy, Statement::Take { row: buy.row.clone(), guarded: true, sale }).await
    }

    /// Subtracts the units in the statement, however many are left, and records the sale.
    ///
    /// # Errors
    /// When the database refuses, for example because of a `CHECK` constraint, or the connection is lost.
    pub async fn take(&mut self, buy: &Purchase) -> Result<Written, Halt> {
        let sale = self.sale(buy);
        self.put_counter(buy, Statement::Take { row: buy.row.clone(), guarded: false, sale }).await
    }

    /// Simulates work outside the database, for a seeded time between 0.5 and 1.5 times the workload's `think_ms`.
    ///
    /// # Errors
    /// When the run is over.
    pub(crate) async fn think(&mut self) -> Result<(), Halt> {
        let mean_us = self.spec.setting("think_ms") * 1_000;
        if mean_us == 0 {
            return Ok(());
        }
        let name = ["think", &self.operation.id, &self.operation.attempt.to_string()];
        let for_us = (mean_us / 2 + self.dice.below(&name, mean_us + 1)) * self.turn.stretch();
        let began_us = self.turn.sleep(for_us).await?;
        let mut draft = self.draft(Event::Thought { for_us });
        draft.began_us = Some(began_us);
        self.turn.note(draft).await?;
        Ok(())
    }

    /// Waits for the retry policy's backoff. Returns false if the attempts have run out.
    ///
    /// # Errors
    /// When the run is over.
    pub async fn retry(&mut self) -> Result<bool, Halt> {
        let name = ["retry", &self.operation.id, &self.operation.attempt.to_string()];
        let wait_us = self.spec.retry.wait_us(self.operation.attempt, &self.dice, &name);
        let Some(wait_us) = wait_us.map(|wait_us| wait_us * self.turn.stretch()) else { return Ok(false) };
        let next_attempt = self.operation.attempt + 1;
        self.turn.note(self.draft(Event::RetryPlanned { next_attempt, wait_us })).await?;
        self.operation.attempt = next_attempt;
        self.rows.forget_reads();
        if wait_us > 0 {
            self.turn.sleep(wait_us).await?;
        }
        Ok(true)
    }

    pub(super) async fn put_counter(
        &mut self,
        buy: &Purchase,
        statement: Statement,
    ) -> Result<Written, Halt> {
        if self.spec.setting(OPENED_SETTING) == 0 || self.database.session.in_transaction() {
            return self.put_counter_now(buy, statement).await;
        }
        // Show autocommit as three steps: `BEGIN`, the statement and `COMMIT`.
        self.begin(Isolation::ToWrite).await?;
        match self.put_counter_now(buy, statement).await {
            Ok(written) => self.commit().await.map(|()| written),
            Err(Halt::Refused(refusal)) => {
                self.rollback().await?;
                Err(Halt::Refused(refusal))
            }
            Err(halt) => Err(halt),
        }
    }

    async fn put_counter_now(&mut self, buy: &Purchase, statement: Statement) -> Result<Written, Halt> {
        let describe = |ctx: &Self, answer: &StatementResult| ctx.describe_write(buy, &statement, answer);
        let (answer, seq) = self.step("write", &statement, describe).await?;
        match (answer.overwrote, answer.row) {
            (Some(_), Some(counter)) => {
                let open_by = self.database.session.in_transaction().then_some(self.number);
                self.rows.causal_order.wrote(&self.operation.id, &buy.row, seq, open_by);
                Ok(Written::Applied(counter))
            }
            (None, Some(_)) => Ok(refused_by(&statement)),
            _ => Err(Halt::Broken(crate::Error::new(format!("{} is not there", buy.row)))),
        }
    }

    fn describe_write(
        &self,
        buy: &Purchase,
        statement: &Statement,
        answer: &StatementResult,
    ) -> (Event, Vec<u64>) {
        let row = buy.row.clone();
        let read = self.rows.latest_read(&row);
        let in_statement = matches!(statement, Statement::Take { .. } | Statement::Insert { .. });
        match (statement, &answer.overwrote, &answer.row) {
            (_, Some(overwrote), Some(now)) => {
                let basis = if in_statement { Basis::Statement } else { Basis::EarlierRead };
                let committed = !self.database.session.in_transaction();
                let event =
                    Event::Wrote { row, overwrote: overwrote.clone(), now: now.clone(), basis, committed };
                (event, read.into_iter().collect())
            }
            (Statement::Write { guard: Guard::Version(expected), .. }, _, Some(found)) => {
                let causes =
                    read.into_iter().chain(self.rows.causal_order.write_of(&found.last_op, &row)).collect();
                let (found, found_op) = (found.version, found.last_op.clone());
                (Event::Conflict { row, expected: *expected, found, found_op }, causes)
            }
            (Statement::Write { guard: Guard::FenceUpTo(token) | Guard::FenceAt(token), .. }, ..) => {
                (Event::Fenced { row, token: *token }, read.into_iter().collect())
            }
            _ => (Event::Insufficient { row, wanted: buy.quantity }, Vec::new()),
        }
    }

    fn sale(&self, buy: &Purchase) -> Sale {
        Sale { operation: self.operation.id.clone(), key: buy.row.key.clone(), quantity: buy.quantity }
    }
}

/// Returns the result of a write whose condition did not match.
fn refused_by(statement: &Statement) -> Written {
    match statement {
        Statement::Write { guard: Guard::Version(_), .. } => Written::Conflict,
        Statement::Write { .. } => Written::Fenced,
        _ => Written::TooFew,
    }
}

fn missing(row: &RowRef) -> Halt {
    Halt::Broken(crate::Error::new(format!("{row} is not there")))
}
