//! An ordinary driver, as an application would use it.

use futures::TryStreamExt;
use rusqlite::types::ValueRef;
use sql_check::Database;
use sqlx::mysql::MySqlConnectOptions;
use sqlx::postgres::PgConnectOptions;
use sqlx::{AssertSqlSafe, ConnectOptions, Connection, Either, Executor, MySqlConnection, PgConnection, Row};

use crate::options;

pub(crate) type Rows = Vec<Vec<Option<String>>>;

pub(crate) enum Plain {
    Sqlite(rusqlite::Connection),
    Postgres(PgConnection),
    Mysql(MySqlConnection),
}

macro_rules! fetch {
    ($connection:expr, $sql:expr) => {{
        let results = $connection.fetch_many(sqlx::raw_sql(AssertSqlSafe($sql.to_owned())));
        let results: Vec<_> = results.try_collect().await.map_err(|error| error.to_string())?;
        let (mut rows, mut count) = (Rows::new(), 0);
        for result in results {
            match result {
                Either::Left(done) => count = done.rows_affected(),
                Either::Right(row) => {
                    rows.push((0..row.len()).map(|index| row.try_get_unchecked(index).unwrap()).collect())
                }
            }
        }
        Ok((rows, count))
    }};
}

impl Plain {
    pub(crate) async fn admin(database: Database) -> Self {
        Self::open(database, None).await
    }

    /// `name` is that of a database, or the path of SQLite's file.
    pub(crate) async fn open(database: Database, name: Option<&str>) -> Self {
        match database {
            Database::Sqlite => {
                let connection = rusqlite::Connection::open(name.unwrap()).unwrap();
                connection.execute_batch("pragma synchronous = off; pragma foreign_keys = on").unwrap();
                Self::Sqlite(connection)
            }
            Database::Postgres => {
                let server: PgConnectOptions = options().postgres.unwrap().parse().unwrap();
                Self::Postgres(
                    name.into_iter().fold(server, PgConnectOptions::database).connect().await.unwrap(),
                )
            }
            Database::Mysql => {
                let server =
                    options().mysql.unwrap().parse::<MySqlConnectOptions>().unwrap().pipes_as_concat(false);
                Self::Mysql(
                    name.into_iter().fold(server, MySqlConnectOptions::database).connect().await.unwrap(),
                )
            }
        }
    }

    /// The rows that a statement returns, and how many it wrote.
    pub(crate) async fn run(&mut self, sql: &str) -> Result<(Rows, u64), String> {
        match self {
            Self::Sqlite(connection) => sqlite(connection, sql).map_err(|error| error.to_string()),
            Self::Postgres(connection) => fetch!(connection, sql),
            Self::Mysql(connection) => fetch!(connection, sql),
        }
    }

    /// The values of a statement that must succeed.
    pub(crate) async fn must(&mut self, sql: &str) -> Vec<String> {
        let (rows, _) = self.run(sql).await.unwrap_or_else(|error| panic!("{sql}: {error}"));
        rows.into_iter().flatten().flatten().collect()
    }

    pub(crate) async fn close(self) {
        match self {
            Self::Sqlite(_) => {}
            Self::Postgres(connection) => connection.close().await.unwrap(),
            Self::Mysql(connection) => connection.close().await.unwrap(),
        }
    }
}

fn sqlite(connection: &rusqlite::Connection, sql: &str) -> rusqlite::Result<(Rows, u64)> {
    let text = |value: ValueRef<'_>| match value {
        ValueRef::Null => None,
        ValueRef::Integer(number) => Some(number.to_string()),
        ValueRef::Real(number) => Some(format!("{number:?}")),
        ValueRef::Text(bytes) | ValueRef::Blob(bytes) => Some(String::from_utf8_lossy(bytes).into_owned()),
    };
    let mut statement = connection.prepare(sql)?;
    let columns = statement.column_count();
    let (mut rows, mut all) = (statement.query([])?, Rows::new());
    while let Some(row) = rows.next()? {
        all.push((0..columns).map(|index| text(row.get_ref_unwrap(index))).collect());
    }
    Ok((all, connection.changes()))
}
