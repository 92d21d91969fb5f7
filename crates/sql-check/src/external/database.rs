//! A scratch database on PostgreSQL that other programs connect to.

mod logged;
mod setup;

use std::sync::Arc;
use std::time::Duration;

use super::{Analyzer, Connector};
use crate::database::catalog::Catalog;
use crate::database::postgres::{self, Access, Snapshot};
use crate::database::{Answer, Cause, Connection, Keep, Waits, patiently};
use crate::failure::clip;
use crate::findings::values;
use crate::harness::{sorted_table, truth};
use crate::{Database, Failure, InvariantResult, InvariantValue, Table};

/// The longest that an invariant or the reading of a table may take.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

/// The server's answer to SQL of the user that failed.
#[derive(Debug)]
pub struct SetupError {
    /// The message and the SQLSTATE.
    pub message: String,
    /// Lines of the SQL before the fault.
    pub lines_before: usize,
    /// It names a table that does not exist.
    pub lacks_table: bool,
}

impl SetupError {
    fn of(sql: &str, answer: &Answer) -> Option<Self> {
        let error = answer.error.as_ref()?;
        let lines_before =
            sql.chars().take(error.offset.unwrap_or(0)).filter(|letter| *letter == '\n').count();
        Some(Self { message: error.to_string(), lines_before, lacks_table: error.code == "42P01" })
    }
}

/// A scratch database. Call [`Self::remove`] in every case.
pub struct ExternalDatabase {
    pub(super) scratch: postgres::Scratch,
    pub(super) access: Arc<Access>,
    keeper: Option<Connection>,
    /// For queries that may break their connection.
    reader: Option<postgres::Connection>,
    snapshot: Snapshot,
    /// Each table's rows when the state was saved.
    initial: Vec<Table>,
}

impl ExternalDatabase {
    /// # Errors
    /// The server cannot be reached, is too old, or refuses a scratch database.
    pub async fn create(url: &str) -> Result<Self, Failure> {
        let mut scratch = postgres::Scratch::create(url, false).await?;
        let tuned = if scratch.reports_writes() {
            scratch.add_application().await.and(scratch.tune(true).await)
        } else {
            Err(Failure::Engine(format!(
                "The server is {}; testing a service needs 15 or newer.",
                scratch.version
            )))
        };
        match tuned {
            Ok(_) => Ok(Self {
                access: Access::new(&scratch).into(),
                scratch,
                keeper: None,
                reader: None,
                snapshot: Snapshot::default(),
                initial: Vec::new(),
            }),
            Err(failure) => scratch.remove().await.and(Err(failure)),
        }
    }

    /// The server's name and version.
    pub fn version(&self) -> &str {
        &self.scratch.version
    }

    /// The database's name.
    pub fn name(&self) -> &str {
        self.scratch.name()
    }

    /// Opens the service's connections, as an ordinary role that owns the tables if the server lets us create one.
    pub fn connector(&self) -> Connector {
        Connector::for_service(&self.access)
    }

    /// Runs a query string on a connection of its own, in one transaction unless it says otherwise. It may be the
    /// output of `pg_dump`, in the plain format.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn set_up(&mut self, sql: &str) -> Result<Option<SetupError>, Failure> {
        let mut connection = patiently(self.scratch.connect(None)).await?;
        self.reader = None;
        let script = setup::adapt(sql, &mut connection, self.scratch.name()).await?;
        if let Some(postgres::Refusal { message, lines_before }) =
            self.setup_connector().admit(&script.sql).await?
        {
            return Ok(Some(SetupError { message, lines_before, lacks_table: false }));
        }
        let answer = connection.execute_with_input(&script.sql, &script.inputs).await?;
        let error = SetupError::of(&script.sql, &answer);
        if error.is_none() && connection.in_transaction() {
            let message = "it leaves a transaction open; add COMMIT".into();
            return Ok(Some(SetupError { message, lines_before: 0, lacks_table: false }));
        }
        if error.is_none() {
            connection.report_writes().await?;
            self.access.hand_over().await?;
        }
        Ok(error)
    }

    /// Saves the rows and sequences. `own_objects` is SQL that creates views; they are no part of the state.
    ///
    /// # Errors
    /// The state cannot be saved.
    pub async fn save(&mut self, own_objects: &str) -> Result<Analyzer, Failure> {
        let (catalog, keeps_snapshots) = self.open_keeper().await?;
        self.own_query(own_objects).await?;
        self.snapshot = Snapshot::take_for_strangers(inner(&mut self.keeper)?).await?.ok_or_else(|| {
            Failure::Engine(
                "The database cannot be reset between runs: that needs track_counts, and a superuser if the schema has \
                 event triggers."
                    .into(),
            )
        })?;
        for relation in catalog.relations.iter().filter(|relation| relation.has_rows) {
            let table = self.read(&relation.sql, &relation.name).await?;
            self.initial.push(table);
        }
        Ok(Analyzer::new(catalog, keeps_snapshots))
    }

    /// Returns the catalog, and whether a transaction keeps one snapshot by default.
    async fn open_keeper(&mut self) -> Result<(Catalog, bool), Failure> {
        self.access.end_setup().await?;
        self.reader = None;
        let keeper = self.keeper.insert(Connection::Postgres(Box::new(self.scratch.connect_keeper().await?)));
        let catalog = Catalog::read(keeper, Database::Postgres).await?;
        let level = keeper.query("show default_transaction_isolation").await?.concat().concat();
        Ok((catalog, level == "repeatable read" || level == "serializable"))
    }

    /// Says that a connection may have written without reporting it, so that every table is read and restored next.
    pub fn suspect_all(&mut self) {
        self.snapshot.suspect_all();
    }

    /// Puts the saved state back. Tells whether that was possible: it is not after a table was added, altered or dropped.
    ///
    /// # Errors
    /// The server refuses.
    pub async fn restore(&mut self) -> Result<bool, Failure> {
        self.snapshot.restore(&mut self.scratch, inner(&mut self.keeper)?).await
    }

    /// All tables as they were saved. One that is too large to read is `truncated`.
    pub fn initial_tables(&self) -> Vec<Table> {
        self.initial.clone()
    }

    async fn read(&mut self, sql: &str, name: &str) -> Result<Table, Failure> {
        const ROWS_MAX: usize = 20_000;
        // A result beyond the limit of its size would end the connection, so the server measures it first.
        const BYTES_MAX: usize = 4 * 1024 * 1024;
        let rows = format!("select * from only {sql} limit {}", ROWS_MAX + 1);
        let query = format!(
            "with r as materialized ({rows}) select * from r
             where (select count(*) <= {ROWS_MAX} and sum(octet_length(row(r.*)::text) + 200) <= {BYTES_MAX} from r)"
        );
        let answer = self.execute(&query, Keep::Table).await?;
        let is_hidden = answer.error.as_ref().is_some_and(|error| error.cause == Cause::Name);
        if let Some(error) = answer.error.as_ref().filter(|_| !is_hidden) {
            return Err(Failure::Engine(format!("The rows of {} cannot be read: {error}.", clip(name))));
        }
        let any = format!("select from only {sql} limit 1");
        let truncated =
            is_hidden || answer.rows.is_empty() && self.execute(&any, Keep::Table).await?.row_count > 0;
        Ok(Table { truncated, ..sorted_table(name.to_owned(), answer) })
    }

    async fn execute(&mut self, sql: &str, keep: Keep) -> Result<Answer, Failure> {
        let answer =
            tokio::time::timeout(QUERY_TIMEOUT, inner(&mut self.keeper)?.read_all_rows(sql, keep)).await;
        answer.unwrap_or_else(|_| Ok(Answer::failed(crate::database::SqlError::timeout(QUERY_TIMEOUT))))
    }

    /// Gives settings to the connection that runs the invariants.
    ///
    /// # Errors
    /// The server refuses.
    pub async fn set(&mut self, settings: &[(&str, String)]) -> Result<(), Failure> {
        let sets = settings
            .iter()
            .map(|(name, value)| format!("set {name} = {};", crate::value::quote(value, Database::Postgres)));
        self.keeper.as_mut().ok_or_else(not_saved)?.query(&String::from_iter(sets)).await.map(drop)
    }

    /// Runs an invariant by the rules of a check. If it is false, the values that it compared come with it.
    ///
    /// # Errors
    /// The server cannot be reached. The inner error is the query's own.
    pub async fn invariant(
        &mut self,
        name: &str,
        sql: &str,
    ) -> Result<Result<(InvariantResult, Option<InvariantValue>), SetupError>, Failure> {
        if let Some(postgres::Refusal { message, lines_before }) = self.setup_connector().admit(sql).await? {
            return Ok(Err(SetupError { message, lines_before, lacks_table: false }));
        }
        let answer = self.execute(sql, Keep::Result).await?;
        let returned = match (&answer.error, truth(&answer, Database::Postgres)) {
            (Some(error), _) if matches!(error.cause, Cause::Data | Cause::Conflict) => {
                format!("an error: {error}")
            }
            (None, Ok(truth)) => truth.to_owned(),
            (_, found) => {
                let message =
                    format!("it must return one boolean, but it returns {}", found.err().unwrap_or_default());
                let wrong_type = SetupError { message, lines_before: 0, lacks_table: false };
                return Ok(Err(SetupError::of(sql, &answer).unwrap_or(wrong_type)));
            }
        };
        let mut found = Vec::new();
        if ["false", "null"].contains(&returned.as_str()) {
            for probe in
                values::probes(sql.trim_end().trim_end_matches(';'), Database::Postgres).unwrap_or_default()
            {
                let answer = self.execute(probe.sql(), Keep::Table).await?;
                found.extend(probe.describe(&answer));
            }
        }
        let value = (!found.is_empty())
            .then(|| InvariantValue { invariant: name.to_owned(), found: found.join("; ") });
        Ok(Ok((InvariantResult { name: name.to_owned(), returned }, value)))
    }

    /// Moves every sequence ahead, which shows the columns that sequences fill.
    ///
    /// # Errors
    /// The server refuses.
    pub async fn advance_sequences(&mut self) -> Result<(), Failure> {
        self.execute(crate::serial::ADVANCE_SEQUENCES, Keep::Nothing).await.map(drop)
    }

    /// The lock watch: for each of these backends that waits, those of them that it waits for.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn waits(
        &mut self,
        backends: impl IntoIterator<Item = (usize, i32)>,
    ) -> Result<Waits, Failure> {
        self.scratch.watch(backends.into_iter().collect());
        patiently(self.scratch.waits()).await
    }

    /// Interrupts the statement of one of this database's backends.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn cancel(&mut self, pid: i32) -> Result<(), Failure> {
        self.scratch.watch([(0, pid)].into());
        patiently(self.scratch.cancel(0)).await
    }

    /// Ends these backends of this database. When it returns, their locks are free and their writes are reported.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn end_backends(&mut self, pids: &[i32]) -> Result<(), Failure> {
        patiently(self.scratch.end_backends(pids)).await
    }

    /// Ends all connections and drops the database.
    ///
    /// # Errors
    /// It cannot be dropped.
    pub async fn remove(self) -> Result<(), Failure> {
        drop(self.keeper);
        self.scratch.remove().await
    }
}

fn inner(keeper: &mut Option<Connection>) -> Result<&mut postgres::Connection, Failure> {
    match keeper {
        Some(Connection::Postgres(keeper)) => Ok(keeper),
        _ => Err(not_saved()),
    }
}

fn not_saved() -> Failure {
    Failure::Engine("The state of the scratch database has not been saved.".into())
}
