//! One connection to MySQL or MariaDB, through sqlx's text protocol.

use futures::TryStreamExt;
use sqlx::mysql::{MySqlConnectOptions, MySqlConnection, MySqlDatabaseError, MySqlRow};
use sqlx::{
    AssertSqlSafe, Column, ConnectOptions, Either, Executor, Row, SqlSafeStr, Statement as _, TypeInfo,
};

use super::named_locks::Namespace;
use crate::Failure;
use crate::database::{Answer, Cause, Hints, Keep, SqlError, patiently};
use crate::syntax::statement::{Kind, Statement};
use crate::value::Value;

/// What a statement does to the transaction. sqlx does not pass the server's status on, so it is worked out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Effect {
    None,
    Begins,
    Ends,
    /// It begins a transaction if autocommit is off.
    Accesses,
    SetsAutocommit,
    /// A procedure may do anything. Only MariaDB can be asked afterwards.
    Unknown,
}

impl Effect {
    pub(crate) fn of_kind(kind: Kind) -> Self {
        match kind {
            Kind::Begin => Self::Begins,
            Kind::Commit | Kind::Rollback => Self::Ends,
            _ => Self::None,
        }
    }

    pub(crate) fn of(statement: &Statement) -> Self {
        let starts = |words: &[&str]| statement.tokens[0].is_any(words);
        match statement.kind {
            Kind::Commit | Kind::Rollback if statement.has_pair("and", "chain") => Self::Begins,
            Kind::Read | Kind::Write => Self::Accesses,
            // The BEGIN that is put before a lone write would release the table locks.
            Kind::Other if starts(&["lock"]) => Self::Begins,
            Kind::Other if starts(&["unlock"]) => Self::Ends,
            Kind::Other if starts(&["create", "alter", "drop", "truncate", "rename"]) => {
                if statement.has("temporary") { Self::None } else { Self::Ends }
            }
            Kind::Other if starts(&["set"]) && statement.sql.to_lowercase().contains("autocommit") => {
                Self::SetsAutocommit
            }
            Kind::Other if starts(&["select"]) => Self::Accesses,
            Kind::Other if starts(&["call", "execute", "xa"]) || statement.has(";") => Self::Unknown,
            kind => Self::of_kind(kind),
        }
    }
}

pub(crate) struct Connection {
    inner: MySqlConnection,
    pub(super) id: u64,
    pub(super) version: String,
    in_transaction: bool,
    autocommit: bool,
    locks: Namespace,
}

impl Connection {
    pub(super) async fn open(options: &MySqlConnectOptions) -> Result<Self, Failure> {
        let inner = options.clone().disable_statement_logging().statement_cache_capacity(0).connect().await;
        let inner = inner.map_err(|error| {
            Failure::Engine(format!(
                "MySQL at {}:{} cannot be reached: {error}.",
                options.get_host(),
                options.get_port()
            ))
        })?;
        let locks = Namespace::new("", false);
        let mut connection =
            Self { inner, id: 0, version: String::new(), in_transaction: false, autocommit: true, locks };
        // The SET comes last, so that ROW_COUNT() starts at 0.
        if let [id, version] =
            &connection.query("select connection_id(), version(); set autocommit = 1").await?.concat()[..]
        {
            (connection.id, connection.version) = (id.parse().unwrap_or_default(), version.clone());
        }
        connection.locks =
            Namespace::new(options.get_database().unwrap_or_default(), connection.is_mariadb());
        Ok(connection)
    }

    /// Releases all that a closed connection would.
    pub(crate) async fn release(&mut self) -> Result<(), Failure> {
        self.query("rollback; unlock tables; do release_all_locks()").await.map(drop)
    }

    pub(crate) async fn close(self) {
        // The server also notices a socket that just closes, but it logs a warning then.
        drop(patiently(async { Ok(sqlx::Connection::close(self.inner).await) }).await);
    }

    pub(super) fn is_mariadb(&self) -> bool {
        self.version.contains("MariaDB")
    }

    pub(crate) fn in_transaction(&self) -> bool {
        self.in_transaction
    }

    pub(crate) fn autocommit(&self) -> bool {
        self.autocommit
    }

    /// Runs one of our own queries, which must succeed.
    pub(super) async fn query(&mut self, sql: &str) -> Result<Vec<Vec<String>>, Failure> {
        patiently(self.fetch(sql, Keep::Table)).await?.strings()
    }

    pub(crate) async fn execute(&mut self, sql: &str, hints: Hints) -> Result<Answer, Failure> {
        let private = self.locks.enter(sql);
        let mut answer = self.fetch(private.as_deref().unwrap_or(sql), hints.keep).await?;
        if private.is_some() {
            answer.columns.iter_mut().for_each(|column| *column = self.locks.leave(column));
        }
        let has_succeeded = answer.error.is_none();
        if hints.needs_columns && has_succeeded && answer.rows.is_empty() {
            let described = self.inner.prepare(AssertSqlSafe(sql.to_owned()).into_sql_str()).await;
            let names = described.iter().flat_map(|statement| statement.columns());
            answer.columns = names.map(|column| column.name().to_owned()).collect();
        }
        match hints.effect {
            Effect::Begins if has_succeeded => self.in_transaction = true,
            Effect::Ends => self.in_transaction = false,
            Effect::Accesses => self.in_transaction |= !self.autocommit,
            Effect::SetsAutocommit if has_succeeded => {
                let is_on = self.query("select @@autocommit + 0").await?.concat() == ["1"];
                self.in_transaction &= self.autocommit || !is_on;
                self.autocommit = is_on;
            }
            Effect::Unknown
                if self.is_mariadb()
                    && answer.error.as_ref().is_none_or(|error| error.cause != Cause::Script) =>
            {
                self.in_transaction = self.query("select @@in_transaction").await?.concat() == ["1"];
            }
            _ => {}
        }
        Ok(answer)
    }

    async fn fetch(&mut self, sql: &str, keep: Keep) -> Result<Answer, Failure> {
        let mut answer = Answer::default();
        let mut results = self.inner.fetch_many(sqlx::raw_sql(AssertSqlSafe(sql.to_owned())));
        loop {
            match results.try_next().await {
                Ok(None) => return Ok(answer),
                Ok(Some(Either::Left(done))) if answer.columns.is_empty() => {
                    answer.row_count = done.rows_affected()
                }
                Ok(Some(Either::Left(_))) => answer.row_count = answer.rows.len() as u64,
                Ok(Some(Either::Right(row))) => {
                    if answer.columns.is_empty() {
                        answer.columns =
                            row.columns().iter().map(|column| column.name().to_owned()).collect();
                    }
                    if let Err(error) =
                        answer.push((0..row.len()).map(|index| value(&row, index)).collect(), keep)
                    {
                        return Ok(Answer::failed(error));
                    }
                }
                Err(error) => {
                    let known = error.as_database_error().and_then(|error| error.try_downcast_ref());
                    let lost = || Failure::Engine(format!("The connection to MySQL was lost: {error}."));
                    return known.map(|error| Answer::failed(explain(error))).ok_or_else(lost);
                }
            }
        }
    }
}

fn value(row: &MySqlRow, index: usize) -> Value {
    const NUMBERS: [&str; 6] = ["INT", "BOOLEAN", "DECIMAL", "FLOAT", "DOUBLE", "YEAR"];
    let Ok(Some(bytes)) = row.try_get_unchecked::<Option<Vec<u8>>, _>(index) else { return Value::Null };
    let name = row.column(index).type_info().name();
    match String::from_utf8(bytes) {
        Ok(text) if NUMBERS.iter().any(|number| name.contains(number)) => Value::number(text),
        Ok(text) if name == "BIT" => {
            Value::Number(text.bytes().fold(0, |all, byte| all << 8 | u128::from(byte)).to_string())
        }
        // Text with a binary collation is reported as binary too, so the bytes decide.
        Ok(text) if !text.contains('\0') => Value::Text(text),
        Ok(text) => Value::Bytes(text.into_bytes()),
        Err(error) => Value::Bytes(error.into_bytes()),
    }
}

fn explain(error: &MySqlDatabaseError) -> SqlError {
    let state = error.code().unwrap_or_default();
    let cause = match error.number() {
        // A deadlock, and MariaDB's "record has changed since last read".
        1213 | 1020 => Cause::Conflict,
        // A SELECT INTO with several rows.
        1172 => Cause::Data,
        // Syntax; an ambiguous column; column counts; misused aggregates, tables and variables.
        1064 | 1052 | 1136 | 1241 | 1222 | 1111 | 1093 | 1096 | 1193 | 1100 | 1364 | 1568 => Cause::Script,
        _ if state.starts_with("42") || state.starts_with("28") || state == "0A000" => Cause::Name,
        _ => Cause::Data,
    };
    // Access to a database, a table or a routine was denied.
    let is_elsewhere = matches!(error.number(), 1044 | 1142 | 1370);
    let advice =
        if is_elsewhere { "; a script runs in a scratch database, so it may name no other" } else { "" };
    SqlError {
        code: error.number().to_string(),
        state: state.to_owned(),
        message: format!("{}{advice}", error.message()),
        cause,
        offset: None,
    }
}
