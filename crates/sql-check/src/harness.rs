//! A script in its scratch database: the setup before each run, and the invariants and tables after it.

mod counted;
mod prepared;
mod privileges;
mod reset;
mod setup;
mod spare;
mod tables;

use std::time::Duration;

use super::conflicts::Conflicts;
use super::database::catalog::Catalog;
use super::database::snapshot::Snapshot;
use super::database::words::Words;
use super::database::{Answer, Cause, Connection, Hints, Keep, Scratch, SqlError, postgres};
use super::failure::{Place, clip};
use super::model::Model;
use super::scheduler::Scheduler;
use super::syntax::statement::{Kind, Statement};
use super::syntax::{COMPARE_NUMBER, Invariant, Parts};
use super::value::Value;
use super::{Database, Failure, InvariantResult, Options, Script, ScriptError};
pub(crate) use spare::Spare;
pub(crate) use tables::shorten;
pub(crate) use tables::{glance, sorted_table};

pub(crate) struct Harness<'a> {
    pub script: &'a Parts,
    pub options: &'a Options,
    pub scheduler: Scheduler,
    pub catalog: Catalog,
    pub conflicts: Conflicts,
    /// PostgreSQL looks for a deadlock one millisecond into each wait.
    pub detects_deadlocks_at_once: bool,
    /// Runs that have started, serial orders included.
    pub runs: u64,
    pub model: Model,
    /// PostgreSQL's `deadlock_timeout` for the next run only, and for the present one, if it is not the usual.
    pub next_deadlock_timeout: Option<Duration>,
    pub deadlock_timeout: Option<Duration>,
    /// A deadlock could not be repeated with another victim.
    pub missed_victim: bool,
    /// The statements with a late lock wait for it; see [`crate::model::late_locks`].
    pub delays_locks: bool,
    /// A session may leave locks or other state on its connection.
    pub keeps_state: bool,
    /// The databases of other jobs that could not be dropped, a sentence each.
    pub warnings: Vec<String>,
    /// The first statement of the setup in which a foreign key of SQLite acted, although the script has not chosen that.
    pub unchosen_foreign_key: Option<Place>,
    row_security_doubt: Option<ScriptError>,
    /// Runs the setup, under the script's login.
    builder: Option<Connection>,
    /// Runs the invariants and holds the snapshot, under the script's login.
    keeper: Option<Connection>,
    snapshot: Option<Snapshot>,
    /// The setup's last statements, if they run again after each restore.
    repeated: &'a [Statement],
    tables: tables::Cache,
    /// By invariant: whether the keeper has prepared it.
    prepared: Vec<bool>,
    /// Whether the database is as the setup left it.
    is_fresh: bool,
}

impl<'a> Harness<'a> {
    /// Calls `work` with the script set up in a new scratch database, and drops the database afterwards.
    pub(crate) async fn with<T>(
        script: &'a Script,
        options: &'a Options,
        work: impl AsyncFnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let (result, warnings) = Self::with_warnings(script, options, work).await?;
        warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        Ok(result)
    }

    /// As [`Self::with`]. The result comes with a sentence for each thing that could not be dropped.
    pub(crate) async fn with_warnings<T>(
        script: &'a Script,
        options: &'a Options,
        work: impl AsyncFnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<(T, Vec<String>), Failure> {
        Self::in_scratch(script, options, None, work).await
    }

    /// As [`Self::with`], in the spare database if there is one. The database is the spare afterwards, if it can be.
    pub(crate) async fn with_spare<T>(
        script: &'a Script,
        options: &'a Options,
        spare: &mut Spare,
        work: impl AsyncFnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let (result, warnings) = Self::in_scratch(script, options, Some(spare), work).await?;
        warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        Ok(result)
    }

    async fn in_scratch<T>(
        script: &'a Script,
        options: &'a Options,
        mut spare: Option<&mut Spare>,
        work: impl AsyncFnOnce(&mut Self) -> Result<T, Failure>,
    ) -> Result<(T, Vec<String>), Failure> {
        let script = &*script.0;
        script
            .setup
            .iter()
            .chain(script.statements())
            .try_for_each(|statement| confine(statement, script.database))?;
        let mut scratch = match spare.as_mut().and_then(|spare| spare.0.take()) {
            Some(scratch) => scratch,
            None => Scratch::create(script.database, options).await?,
        };
        if let (Scratch::Postgres(scratch), Some(_)) = (&mut scratch, &spare) {
            scratch.limit_size();
        }
        let scheduler = Scheduler::new(scratch, options);
        let mut harness = Self {
            script,
            options,
            scheduler,
            catalog: Catalog::default(),
            conflicts: Conflicts::default(),
            detects_deadlocks_at_once: false,
            runs: 0,
            model: Model::default(),
            next_deadlock_timeout: None,
            deadlock_timeout: None,
            missed_victim: false,
            delays_locks: false,
            keeps_state: reset::keeps_state(script),
            warnings: Vec::new(),
            unchosen_foreign_key: None,
            row_security_doubt: None,
            builder: None,
            keeper: None,
            snapshot: None,
            repeated: &[],
            tables: tables::Cache::default(),
            prepared: Vec::new(),
            is_fresh: true,
        };
        let result = match harness.prepare().await {
            Ok(()) => work(&mut harness).await,
            Err(failure) => Err(failure),
        };
        let is_kept = spare.is_some() && result.is_ok() && harness.recycle().await.unwrap_or(false);
        drop((harness.builder, harness.keeper));
        let mut warnings = harness.warnings;
        match spare.filter(|_| is_kept) {
            Some(spare) => spare.0 = Some(harness.scheduler.scratch),
            None => warnings.extend(harness.scheduler.close().await.err().map(|failure| failure.to_string())),
        }
        if result.is_err() {
            warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        }
        match result {
            Ok(result) => Ok((result, warnings)),
            Err(Failure::Script(error)) => Err(Failure::Script(script.locate(error))),
            Err(other) => Err(other),
        }
    }

    async fn prepare(&mut self) -> Result<(), Failure> {
        let script = self.script;
        match &mut self.scheduler.scratch {
            Scratch::Postgres(scratch) => {
                self.detects_deadlocks_at_once = scratch.tune(true).await?;
                scratch.add_application().await?;
                scratch.expect_settings(&self.script.text);
            }
            Scratch::Sqlite(scratch) => {
                scratch.takes_quoted_strings = script.is_stored;
                // Without a foreign key there is nothing to watch.
                let has_foreign_key =
                    script.setup.iter().chain(script.statements()).any(|one| one.has("references"));
                scratch.foreign_keys = if has_foreign_key { None } else { Some(true) };
                scratch.guard(&Words::of([&*script.text]), self.options.untrusted)?
            }
            Scratch::Mysql(scratch) if !scratch.has_own_login() => {
                let invariants = script.invariants.iter().map(|invariant| &invariant.query);
                let statements = script.setup.iter().chain(&script.teardown).chain(script.statements());
                scratch.confine(statements.chain(invariants)).await?;
            }
            Scratch::Mysql(_) => {}
        }
        let invariants = script.invariants.iter().map(|invariant| &invariant.query);
        self.admit(script.setup.iter().chain(&script.teardown).chain(invariants), postgres::Login::Engine)
            .await?;
        self.set_up_first().await?;
        self.choose_role().await?;
        self.conflicts = Conflicts::analyze(self.script, &self.catalog);
        self.model = Model::new(self.script, &self.catalog, connected(&mut self.keeper)?).await?;
        self.count_writes_if_possible().await?;
        for _ in &self.script.sessions {
            self.scheduler.add_session().await?;
        }
        Ok(())
    }

    async fn read_catalog(&mut self) -> Result<(), Failure> {
        self.catalog = Catalog::read(connected(&mut self.keeper)?, self.script.database).await?;
        Ok(())
    }

    /// Runs SQL that may call the script's code, within the statement timeout.
    pub(crate) async fn execute(&mut self, sql: &str, hints: Hints) -> Result<Answer, Failure> {
        execute(&mut self.keeper, self.options, sql, hints).await
    }

    /// Why a search that finds no violation proves nothing.
    pub(crate) fn doubts(&self) -> Vec<ScriptError> {
        let doubts = self.model.doubts().iter().chain(&self.row_security_doubt);
        doubts.map(|doubt| self.script.locate(doubt.clone())).collect()
    }

    /// Whether a session may have created, changed or dropped tables.
    pub(crate) fn changes_schema(&self) -> bool {
        const DDL: [&str; 6] = ["create", "alter", "drop", "rename", "grant", "revoke"];
        self.script
            .statements()
            .any(|statement| statement.kind == Kind::Other && DDL.iter().any(|word| statement.has(word)))
    }

    pub(crate) async fn invariants(&mut self) -> Result<Vec<InvariantResult>, Failure> {
        let mut results = Vec::new();
        self.prepare_invariants().await?;
        for (index, Invariant { name, query }) in self.script.invariants.iter().enumerate() {
            let prepared = self.prepared_invariant(index);
            let sql = prepared.as_ref().unwrap_or(&query.sql);
            let answer = self.read_all_rows(sql, Hints::of(query, Keep::Result)).await?;
            let returned = match &answer.error {
                // A race can cause this, for example a duplicate row in a scalar subquery.
                Some(error) if matches!(error.cause, Cause::Data | Cause::Conflict) => {
                    format!("an error: {error}")
                }
                Some(error) if error.cause == Cause::Name && self.runs == 0 && self.changes_schema() => {
                    "null".into()
                }
                Some(error) => return Err(fault(query, &query.sql, "the invariant failed: ", error).into()),
                None => truth(&answer, self.script.database)
                    .map_err(|found| {
                        query.place.error(format!(
                            "the invariant {:?} must return one boolean, but it returns {found}",
                            clip(name)
                        ))
                    })?
                    .to_owned(),
            };
            results.push(InvariantResult { name: name.clone(), returned });
        }
        Ok(results)
    }
}

/// Whether two scratch databases of this script would disturb each other: roles belong to the whole server.
pub(crate) fn needs_one_job(script: &Script) -> bool {
    creates_roles(&script.0)
}

fn creates_roles(script: &Parts) -> bool {
    script.database == Database::Postgres
        && script.setup.iter().chain(script.statements()).any(|one| postgres::creates_roles(&one.sql))
}

async fn execute(
    connection: &mut Option<Connection>,
    options: &Options,
    sql: &str,
    hints: Hints,
) -> Result<Answer, Failure> {
    let timeout = options.statement_timeout;
    let answer = tokio::time::timeout(timeout, connected(connection)?.execute(sql, hints));
    let answer = options.cancel.run_until_cancelled(answer).await.ok_or(Failure::Cancelled)?;
    answer.unwrap_or_else(|_| Ok(Answer::failed(SqlError::timeout(timeout))))
}

fn connected(connection: &mut Option<Connection>) -> Result<&mut Connection, Failure> {
    connection.as_mut().ok_or_else(|| Failure::Engine("The scratch database is not connected.".into()))
}

/// The error of a statement that was sent as `sql`, at the place that the server names.
pub(crate) fn fault(statement: &Statement, sql: &str, prefix: &str, error: &SqlError) -> ScriptError {
    let before: String = sql.chars().take(error.offset.unwrap_or(0)).collect();
    let place = statement.place.after(&before);
    // Behind a variable the columns of what was sent are not those of the script.
    let place = if statement.sql.starts_with(&before) {
        place
    } else {
        Place { line: place.line.min(statement.place.after(&statement.sql).line), column: 1 }
    };
    place.error(format!("{prefix}{error}"))
}

/// Refuses the statements by which a pasted dump would leave the scratch database, or keep it from being dropped.
fn confine(statement: &Statement, database: Database) -> Result<(), ScriptError> {
    let names_database = ["create", "drop"].iter().any(|verb| {
        statement.starts_with(&[verb, "database"])
            || database == Database::Mysql && statement.starts_with(&[verb, "schema"])
    });
    if names_database || statement.starts_with(&["use"]) {
        return Err(statement.place.error("a script runs in a scratch database and cannot create, drop or use another; remove this statement"));
    }
    if statement.has_pair("xa", "prepare") || statement.has_pair("prepare", "transaction") {
        return Err(statement.place.error("prepared transactions are not supported"));
    }
    Ok(())
}

/// What an invariant's rows amount to. All of them must be true.
pub(crate) fn truth(answer: &Answer, database: Database) -> Result<&'static str, String> {
    if answer.columns.len() > 1 || answer.columns.is_empty() && database != Database::Mysql {
        return Err(format!("{} columns", answer.columns.len()));
    }
    let mut all = if answer.rows.is_empty() { "no row" } else { "true" };
    for value in answer.rows.iter().flatten() {
        let one = match value {
            Value::Null => "null",
            Value::Bool(true) => "true",
            Value::Bool(false) => "false",
            Value::Number(digits) if database != Database::Postgres && digits == "1" => "true",
            Value::Number(digits) if database != Database::Postgres && digits == "0" => "false",
            Value::Number(digits) => return Err(format!("{:?}; {COMPARE_NUMBER}", clip(digits))),
            other => return Err(format!("{:?}", clip(&other.lossy()))),
        };
        all = if all == "true" { one } else { all };
    }
    Ok(all)
}
