//! Scratch databases for tests, and a connection that stands in for the service and its proxy.

use std::ops::ControlFlow;

use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::{ErrorFields, Message};
use postgres_protocol::message::frontend;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use sqlx_core::net::{BufferedSocket, Socket};

use super::{Database, Tables};
use crate::step::rows::{Row, RowChange};

pub(crate) fn superuser_url() -> String {
    test_support::POSTGRES.url()
}

pub(crate) async fn administer(sql: &str) {
    let mut connection = PgConnection::connect(&superuser_url()).await.unwrap();
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut connection).await.unwrap();
}

pub(crate) fn unique_name() -> String {
    format!("rows_{}", uuid::Uuid::new_v4().simple())
}

/// Runs `test` with the URL of a new login that has only CREATEDB.
pub(crate) async fn with_login(name: &str, test: impl AsyncFnOnce(&str)) {
    administer(&format!("create role {name} login createdb password 'secret'")).await;
    let mut url = sqlx_core::Url::parse(&superuser_url()).unwrap();
    url.set_username(name).unwrap();
    url.set_password(Some("secret")).unwrap();
    test(url.as_str()).await;
    administer(&format!("drop role {name}")).await;
}

pub(crate) async fn with_database(url: &str, test: impl AsyncFnOnce(&mut Database)) {
    let mut database = Database::create(url).await.unwrap();
    test(&mut database).await;
    database.into_external().remove().await.unwrap();
}

/// Creates a database, runs `setup` and saves the state. Then runs `test` with a connected client.
pub(crate) async fn with_saved(url: &str, setup: &str, test: impl AsyncFnOnce(&mut Database, &mut Client)) {
    with_database(url, async |database| {
        set_up(database, setup).await;
        let mut client = Client::connect(database).await;
        database.save().await.unwrap();
        client.tables = database.tables();
        test(database, &mut client).await;
    })
    .await;
}

/// Runs `test` on a saved database of a superuser, and on one of a login that has only CREATEDB.
pub(crate) async fn with_both_logins(setup: &str, test: impl AsyncFn(&mut Database, &mut Client)) {
    with_saved(&superuser_url(), setup, &test).await;
    with_login(&unique_name(), async |url| with_saved(url, setup, &test).await).await;
}

pub(crate) async fn set_up(database: &mut Database, sql: &str) {
    let error = database.set_up(sql).await.unwrap();
    assert!(error.is_none(), "{error:?}");
}

/// The rows of a query, as [`text`] prints them.
pub(super) async fn select(database: &mut Database, sql: &str) -> String {
    text(&database.query(sql).await.unwrap().unwrap())
}

pub(super) fn text(rows: &[Row]) -> String {
    let row =
        |row: &Row| row.iter().map(|cell| cell.as_deref().unwrap_or("NULL")).collect::<Vec<_>>().join("|");
    rows.iter().map(row).collect::<Vec<_>>().join("; ")
}

pub(super) struct Client {
    socket: BufferedSocket<Box<dyn Socket>>,
    pub tables: Tables,
}

impl Client {
    pub(super) async fn connect(database: &mut Database) -> Self {
        let upstream = database.external().connector().open(&[]).await.unwrap();
        Self { socket: BufferedSocket::new(upstream.socket), tables: database.tables() }
    }

    /// Runs SQL that must succeed, and returns the changes that it reported.
    pub(super) async fn run(&mut self, sql: &str) -> Vec<RowChange> {
        let mut query = BytesMut::new();
        frontend::query(sql, &mut query).unwrap();
        self.socket.write_buffer_mut().put_slice(&query);
        self.socket.flush().await.unwrap();
        let mut changes = Vec::new();
        loop {
            let message = self.socket.try_read(|buffer| {
                Ok(Message::parse(buffer)?
                    .map_or(ControlFlow::Continue(buffer.len() + 1), ControlFlow::Break))
            });
            match message.await.unwrap() {
                Message::NoticeResponse(body) => {
                    let (sqlstate, message) = (field(body.fields(), b'C'), field(body.fields(), b'M'));
                    changes.extend(self.tables.read_notice(&sqlstate, &message).unwrap_or_default());
                }
                Message::ErrorResponse(body) => panic!("{sql}: {}", field(body.fields(), b'M')),
                Message::ReadyForQuery(_) => return changes,
                _ => {}
            }
        }
    }
}

fn field(mut fields: ErrorFields<'_>, tag: u8) -> String {
    let field = fields.find(|field| Ok(field.type_() == tag)).unwrap().unwrap();
    String::from_utf8_lossy(field.value_bytes()).into_owned()
}
