//! Sets up PostgreSQL as people run it, with another application beside Interleave.
//!
//! The server requires TLS and a password, and has the default of 100 connections. Our login is no superuser. The other
//! application uses the same login, so no privilege check protects it from us.

use lab_runner::backends::store::postgres::resolve_url;
use lab_runner::{LabRunner, Priority};
use model::shop::Status;
use serde_json::{Value, json};
use shop::{Shop, Shops};
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use tempfile::TempDir;

use crate::harness::{Server, certificates, eventually, is_full_tier, open, path};

/// The number of the other application's connections.
const NEIGHBOURS: usize = 8;

pub(crate) struct Profile {
    pub lab: LabRunner,
    pub shops: Shops,
    /// The URL that the lab uses.
    pub url: String,
    /// A superuser's connection to the lab's database.
    pub admin: PgConnection,
    neighbours: Vec<PgConnection>,
    _folders: [TempDir; 2],
    server: Server,
}

pub(crate) async fn connect(url: &str) -> PgConnection {
    PgConnection::connect_with(&resolve_url(url).await.expect("the URL resolves"))
        .await
        .expect("a connection")
}

pub(crate) async fn execute(connection: &mut PgConnection, sql: &str) {
    sqlx::raw_sql(AssertSqlSafe(sql.to_owned())).execute(connection).await.expect(sql);
}

/// Returns the integer that a query selects.
pub(crate) async fn count(connection: &mut PgConnection, sql: &str) -> i64 {
    sqlx::query_scalar(AssertSqlSafe(sql.to_owned())).fetch_one(connection).await.expect(sql)
}

impl Profile {
    pub(crate) async fn start() -> Self {
        let certificates = certificates();
        let variables = [("PG_TLS", &*path(&certificates, "")), ("PG_OPTIONS", "-c max_connections=100")];
        let server = Server::start("postgres", &variables);
        // SCRAM takes a large part of a second for each connection in an unoptimised build.
        let method = if is_full_tier() { "scram-sha-256" } else { "md5" };
        let mut admin = connect(&server.url).await;
        for sql in [
            &format!("set password_encryption to '{method}'"),
            "create role app login password 'secret'",
            "create database interleave owner app",
            "create database billing owner app",
        ] {
            execute(&mut admin, sql).await;
        }
        let url = format!("postgres://app:secret@127.0.0.1:{}/interleave", server.port);
        let (lab, data) = open(&url).await.expect("the lab opens");
        let (shops, admin) = (Shops::new(lab.clone()), connect_admin(&server).await);
        let mut profile =
            Self { lab, shops, url, admin, neighbours: Vec::new(), _folders: [certificates, data], server };
        profile.connect_neighbours().await;
        for neighbour in &mut profile.neighbours[..2] {
            execute(neighbour, "create table invoices as select 42::bigint as total").await;
        }
        profile
    }

    /// Connects the other application: alternately to our database and to its own.
    async fn connect_neighbours(&mut self) {
        let options = resolve_url(&self.url).await.expect("the URL resolves");
        self.neighbours.clear();
        for database in ["interleave", "billing"].into_iter().cycle().take(NEIGHBOURS) {
            let connected = PgConnection::connect_with(&options.clone().database(database)).await;
            self.neighbours.push(connected.expect("the other application connects"));
        }
    }

    /// Restarts the server, and reconnects the administrator and the other application.
    pub(crate) async fn restart(&mut self) {
        self.server.restart();
        self.connect_neighbours().await;
        self.admin = connect_admin(&self.server).await;
    }

    /// Checks that the other application still has each of its connections, and its rows.
    pub(crate) async fn assert_neighbours_survive(&mut self) {
        for neighbour in &mut self.neighbours {
            assert_eq!(count(neighbour, "select total from invoices").await, 42);
        }
    }

    /// Starts a shop on PostgreSQL, without background traffic.
    pub(crate) async fn try_shop(&self) -> Result<Shop, shop::ShopError> {
        let settings = json!({ "engine": { "store": "postgres" }, "traffic": { "orders_per_s": 0 } });
        self.shops.start(serde_json::from_value(settings).expect("settings"), Priority::InTurn).await
    }
}

async fn connect_admin(server: &Server) -> PgConnection {
    connect(&format!("postgres://{}@127.0.0.1:{}/interleave", server.login(), server.port)).await
}

pub(crate) async fn trigger(shop: &Shop, action: Value) {
    let accepted = shop.trigger(serde_json::from_value(action.clone()).expect("an action")).await;
    accepted.unwrap_or_else(|error| panic!("{action}: {error}"));
}

/// Waits until the shop is connected and has no work left.
pub(crate) async fn settled(shop: &Shop) -> Status {
    let is_settled = |status: &Status| status.idle && status.down.unreachable.is_empty();
    eventually("the system is idle", async || Some(shop.report()).filter(is_settled)).await
}

/// Returns the name of a shop's schema.
pub(crate) fn schema_of(shop: &Shop) -> String {
    format!("interleave_run_{}", shop.id().replace('-', ""))
}

/// Returns the `from` clause that finds the granted advisory lock on a schema's name.
pub(crate) fn lock_on(schema: &str) -> String {
    format!(
        "from pg_locks where locktype = 'advisory' and granted \
         and (classid::bigint << 32 | objid::bigint) = hashtextextended('{schema}', 0)"
    )
}

/// Terminates the connection that holds a schema's lock, as an administrator or a firewall might.
pub(crate) async fn terminate_owner(admin: &mut PgConnection, schema: &str) {
    let sql = format!("select count(pg_terminate_backend(pid, 30000)) {}", lock_on(schema));
    assert_eq!(count(admin, &sql).await, 1);
}

pub(crate) async fn has_schema(admin: &mut PgConnection, schema: &str) -> bool {
    count(admin, &format!("select count(*) from pg_namespace where nspname = '{schema}'")).await == 1
}
