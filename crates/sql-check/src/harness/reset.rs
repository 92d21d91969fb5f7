//! Brings the database and the sessions' connections back to their state after the setup.

use std::time::Duration;

use super::setup::defines_code;
use super::{Harness, connected, execute, fault};
use crate::database::words::Words;
use crate::database::{Cause, Hints, Keep, Scratch};
use crate::syntax::Parts;
use crate::syntax::statement::{Kind, Statement};
use crate::{Database, Failure};

/// Built-in functions that read or write what a connection remembers.
const STATEFUL: &str = "last_insert_rowid changes total_changes last_insert_id row_count found_rows lastval previous \
    get_lock set_config sql_calc_found_rows";

impl Harness<'_> {
    /// Brings the database to the state after the setup, for a run that starts now.
    pub(crate) async fn begin_run(&mut self) -> Result<(), Failure> {
        self.runs += 1;
        let cancel = &self.options.cancel;
        cancel.run_until_cancelled(self.reset()).await.ok_or(Failure::Cancelled)?
    }

    async fn reset(&mut self) -> Result<(), Failure> {
        self.end_sessions().await?;
        let timeout = self.next_deadlock_timeout.take();
        if let Scratch::Postgres(scratch) = &mut self.scheduler.scratch
            && std::mem::replace(&mut self.deadlock_timeout, timeout) != timeout
        {
            scratch.set_deadlock_timeout(timeout.unwrap_or(Duration::from_millis(1))).await?;
            self.scheduler.reconnect().await?;
        }
        if std::mem::take(&mut self.is_fresh) {
            return Ok(());
        }
        if let Some(snapshot) = &mut self.snapshot {
            match snapshot.restore(&mut self.scheduler.scratch, connected(&mut self.keeper)?).await {
                Ok(true) => return self.repeat().await,
                outcome => tracing::debug!("the setup will run again for each run: {outcome:?}"),
            }
            (self.snapshot, self.repeated) = (None, &[]);
            self.renew_keeper().await?;
            self.reset_builder().await?;
        }
        if let Some(teardown) = &self.script.teardown {
            // The wipe removes whatever a failed teardown leaves.
            let hints = Hints::of(teardown, Keep::Nothing);
            let error = execute(&mut self.builder, self.options, &teardown.sql, hints).await?.error;
            if let Some(error) = error.filter(|error| error.cause == Cause::Script) {
                return Err(fault(teardown, &teardown.sql, "the teardown failed: ", &error).into());
            }
        }
        self.scheduler.scratch.wipe(connected(&mut self.builder)?).await?;
        self.set_up().await
    }

    /// Resets the connections that a run has used, unless that can make no difference. PostgreSQL's also report their writes.
    pub(super) async fn end_sessions(&mut self) -> Result<(), Failure> {
        if self.counts_writes() {
            self.scheduler.roll_back_all().await?;
        } else if self.keeps_state || self.script.database == Database::Postgres {
            self.scheduler.reset_all().await?;
        }
        Ok(())
    }

    /// Replaces a keeper that may be in a transaction, or in the middle of a query.
    pub(super) async fn renew_keeper(&mut self) -> Result<(), Failure> {
        self.prepared.fill(false);
        if let Some(old) = self.keeper.take() {
            old.close().await;
        }
        self.keeper = Some(self.scheduler.scratch.connect_keeper().await?);
        Ok(())
    }
}

/// Whether a session may leave something on its connection, or look at what an earlier one left.
pub(super) fn keeps_state(script: &Parts) -> bool {
    let is_plain = |statement: &Statement| {
        matches!(statement.kind, Kind::Read | Kind::Write | Kind::Begin | Kind::Commit | Kind::Rollback)
            || ["savepoint", "release", "rollback"].iter().any(|verb| statement.starts_with(&[verb]))
    };
    let is_stateful = |statement: &Statement| {
        // `:ROW_COUNT` is a variable of ours.
        let sql = statement.sql.to_lowercase().replace(":row_count", "");
        Words::of([&*sql]).has_any(STATEFUL)
            || sql.contains("advisory_lock")
            || script.database == Database::Mysql && (sql.contains('@') || sql.contains("/*"))
    };
    // A default of SQLite may call a function too.
    let code = script
        .setup
        .iter()
        .filter(|one| defines_code(one) || script.database == Database::Sqlite && one.kind == Kind::Other);
    !script.statements().all(is_plain) || script.statements().chain(code).any(is_stateful)
}
