//! Opens the database for runs, which must be empty or marked for this program.

use std::collections::BTreeSet;
use std::sync::Arc;

use sqlx::postgres::PgConnectOptions;
use sqlx::{AssertSqlSafe, Connection, PgConnection, Row};
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};

use super::logical::{self, Slots};
use super::owner::Owners;
use super::pool::{Pool, PooledConnection};
use super::schemas::{self, MARK, Unlocked};
use pg_connect::{DatabaseError, address, in_time};

/// A database is marked as ours by a schema of this name with the comment [`MARK`].
const MARK_SCHEMA: &str = "interleave";
/// The server's timeouts, which are turned off. In manual mode or during a pause, the user may take minutes, and a run
/// that lost its owner connection would be swept as a leftover. A server before version 14 rejects the second setting,
/// and also lacks `pg_locks.waitstart`, which the lock watch reads.
const TIMEOUTS: [&str; 4] =
    ["idle_in_transaction_session_timeout", "idle_session_timeout", "statement_timeout", "lock_timeout"];
/// Another timeout that is turned off, and the first server version that has it.
const TRANSACTION_TIMEOUT: (&str, i64) = ("transaction_timeout", 170_000);
/// The number of the server's connections that no run may reserve: [`SHARED_CONNECTIONS`], and the rest for other
/// applications.
const UNRESERVED_CONNECTIONS: i64 = 8;
/// The connections that belong to no run: one for the sweep, and one for health checks.
const SHARED_CONNECTIONS: i64 = 2;
/// The most connections that all runs together take, however many the server offers.
const CONNECTIONS_MAX: u32 = 200;
/// The connections that a run needs besides its actors': the owner, the lock watch, and one for setup and the final
/// read.
const RUN_OVERHEAD: u32 = 3;

/// Manual runs may use one in this many connections, because they hold them for as long as the user takes.
const MANUAL_SHARE_DIVISOR: u32 = 2;

/// The connections that dashboard shops leave to runs: enough for one run with nine actors.
const CONNECTIONS_FOR_RUNS: u32 = 12;

/// The connections that one dashboard shop has reserved.
pub(crate) struct ShopConnections {
    pub(super) count: u32,
    /// The permit from the budget of all runs and shops.
    pub(super) of_all: OwnedSemaphorePermit,
    /// The permit from the share of shops; a scratch shop has none.
    pub(super) of_shops: Option<OwnedSemaphorePermit>,
}

/// A PostgreSQL database that is marked as ours.
#[derive(Debug, Clone)]
pub struct Database {
    options: PgConnectOptions,
    version: String,
    connections: Arc<Semaphore>,
    connections_max: u32,
    idle: Arc<Pool>,
    /// Held during a health check, for which one connection is reserved.
    health_check: Arc<Mutex<()>>,
    /// The connections that manual runs may use.
    manual: Arc<Semaphore>,
    manual_max: u32,
    /// The connections that dashboard shops may use.
    shops: Arc<Semaphore>,
    owners: Arc<Owners>,
    /// The schemas that this process's shops have tried to drop. No sweep takes them while the process lives. The set
    /// stays small, because no shop starts while the server is down.
    undropped: Arc<parking_lot::Mutex<BTreeSet<String>>>,
    /// The findings of the last sweep. It is locked during a sweep.
    unlocked: Arc<Mutex<Unlocked>>,
    /// The replication slots for runs, or the reason why there are none.
    slots: Result<Slots, String>,
}

impl Database {
    /// The connections that one dashboard shop reserves: 14 for its actors, and those that every run needs.
    pub const SHOP_CONNECTIONS: u32 = 14 + RUN_OVERHEAD;

    /// Connects, checks that the database is empty or ours, marks it, and drops what killed runs left behind.
    ///
    /// # Errors
    /// See [`DatabaseError`].
    pub async fn reach(url: &str) -> Result<Self, DatabaseError> {
        // Startup parameters outlast `discard all`.
        let adjust = |options: PgConnectOptions| {
            options.application_name("interleave").options(TIMEOUTS.map(|name| (name, 0)))
        };
        let (options, mut connection) = pg_connect::connect(url, adjust).await?;
        let at = address(&options);
        let unreachable = |error| DatabaseError::of(&options, &error);
        if !is_our_own_session(&mut connection).await.map_err(unreachable)? {
            return Err(DatabaseError::Pooled { at });
        }
        let version = server_version(&mut connection).await.map_err(unreachable)?;
        if let Some(found) = foreign_table(&mut connection).await.map_err(unreachable)? {
            return Err(DatabaseError::NotOurs { at, found });
        }
        mark(&mut connection).await.map_err(unreachable)?;
        let owners = Arc::<Owners>::default();
        let unlocked = sweep(&mut connection, &owners, Unlocked::new()).await.map_err(unreachable)?;
        let slots = logical::slots(&options).await.map_err(unreachable)?;
        let connections_max = connections_max(&mut connection).await.map_err(unreachable)?;
        let manual_max = connections_max / MANUAL_SHARE_DIVISOR;
        let connections = Arc::new(Semaphore::new(connections_max as usize));
        let (name, since) = TRANSACTION_TIMEOUT;
        Ok(Self {
            options: options.options((version.0 >= since).then_some((name, 0))),
            version: format!("PostgreSQL {}", version.1),
            idle: Arc::new(Pool::new(connections.clone())),
            health_check: Arc::default(),
            undropped: Arc::default(),
            connections,
            connections_max,
            manual: Arc::new(Semaphore::new(manual_max as usize)),
            manual_max,
            shops: Arc::new(Semaphore::new(shops_share(connections_max) as usize)),
            owners,
            unlocked: Arc::new(Mutex::new(unlocked)),
            slots,
        })
    }

    /// Returns why no run can read this server's WAL, as the end of a sentence that begins with "because".
    pub(crate) fn why_no_log(&self) -> Option<&str> {
        self.slots.as_ref().err().map(String::as_str)
    }

    /// Drops what killed runs left behind, and closes the idle pooled connections. A dashboard shop's schema is
    /// dropped only by the third call in a row that finds it unused.
    ///
    /// # Errors
    /// [`DatabaseError::Unreachable`], [`DatabaseError::Refuses`].
    pub async fn drop_leftovers(&self) -> Result<(), DatabaseError> {
        self.idle.close();
        let unreachable = |error| DatabaseError::of(&self.options, &error);
        let mut unlocked = self.unlocked.lock().await;
        // If this sweep fails, the counts start again: the owners may not reach the server either.
        let before = std::mem::take(&mut *unlocked);
        let mut connection = in_time(&self.options, PgConnection::connect_with(&self.options)).await?;
        *unlocked = sweep(&mut connection, &self.owners, before).await.map_err(unreachable)?;
        connection.close().await.map_err(unreachable)
    }

    /// Takes the advisory lock of each dashboard shop again if it was lost.
    pub(crate) async fn restore_shop_locks(&self) {
        self.owners.restore_shop_locks().await;
    }

    /// Drops the schemas of this process's shops that ended while the server was down.
    pub(crate) async fn drop_ended_shops(&self) -> Result<(), DatabaseError> {
        let mut ended = self.undropped().clone();
        ended.retain(|schema| !self.owners.contains(schema));
        if ended.is_empty() {
            return Ok(());
        }
        // The connection is the one that is reserved for the sweep.
        let _no_sweep = self.unlocked.lock().await;
        let mut connection = in_time(&self.options, PgConnection::connect_with(&self.options)).await?;
        for schema in ended {
            if let Err(error) = schemas::remove(&mut connection, &schema).await {
                // A server that still answers has refused, for instance for a user's view, and would refuse again.
                in_time(&self.options, connection.ping()).await?;
                tracing::warn!(schema, %error, "a leftover schema was not dropped");
            }
            self.undropped().remove(&schema);
        }
        in_time(&self.options, connection.close()).await
    }

    pub(super) fn undropped(&self) -> parking_lot::MutexGuard<'_, BTreeSet<String>> {
        self.undropped.lock()
    }

    pub(super) fn owners(&self) -> &Owners {
        &self.owners
    }

    /// Checks that the server answers.
    ///
    /// # Errors
    /// [`DatabaseError::Unreachable`], [`DatabaseError::Refuses`].
    pub async fn answers(&self) -> Result<(), DatabaseError> {
        let check = async {
            let _alone = self.health_check.lock().await;
            self.checkout().await.map(|mut connection| connection.mark_idle())
        };
        in_time(&self.options, check).await
    }

    /// Opens and closes a connection. It returns when the server accepts or refuses it, and has no time limit.
    pub(super) async fn probe(&self) {
        let _alone = self.health_check.lock().await;
        if let Ok(connection) = PgConnection::connect_with(&self.options).await {
            let _ = connection.close().await;
        }
    }

    /// Waits until a run can have this many connections for its actors, and those that every run needs. Dropping the
    /// permit frees them. Returns `None` if the server's limit is too low.
    pub async fn reserve(&self, connections: u64) -> Option<OwnedSemaphorePermit> {
        let reserved = take(&self.connections, self.connections_max, connections).await;
        self.idle.make_room();
        reserved
    }

    /// Borrows a connection with default settings from the pool.
    pub(super) async fn checkout(&self) -> Result<PooledConnection, sqlx::Error> {
        self.idle.checkout(&self.options).await
    }

    /// Waits until a run can have a replication slot. Dropping the permit frees it. Returns `None` if the server offers
    /// none.
    pub async fn reserve_slot(&self) -> Option<OwnedSemaphorePermit> {
        self.slots.as_ref().ok()?.free.clone().acquire_owned().await.ok()
    }

    /// Like [`Self::reserve`], but from the share of the connections that manual runs may use.
    pub(crate) async fn reserve_manual(&self, connections: u64) -> Option<OwnedSemaphorePermit> {
        take(&self.manual, self.manual_max, connections).await
    }

    /// Like [`Self::reserve`], for a dashboard shop. Shops have their own share, because they keep their
    /// connections until they stop.
    pub(crate) async fn reserve_for_shop(&self, actors: u64) -> Option<ShopConnections> {
        let of_shops = take(&self.shops, shops_share(self.connections_max), actors).await?;
        Some(ShopConnections { of_shops: Some(of_shops), ..self.reserve_for_scratch_shop(actors).await? })
    }

    /// Reserves as a run does, so that a comparison is possible while shops have used up their share.
    pub(crate) async fn reserve_for_scratch_shop(&self, actors: u64) -> Option<ShopConnections> {
        let of_all = self.reserve(actors).await?;
        Some(ShopConnections { count: with_overhead(actors), of_all, of_shops: None })
    }

    /// Returns the most dashboard shops that this server has connections for.
    pub fn shops_max(&self) -> u32 {
        shops_share(self.connections_max) / Self::SHOP_CONNECTIONS
    }

    /// Explains why a shop with this many actors got no connections.
    pub(crate) fn why_no_shop(&self, actors: u64) -> String {
        format!(
            "A system needs {} of PostgreSQL's connections, and too few are free: systems may reserve {} in all, and \
             have reserved {}. Delete another system, wait for runs to end, use SQLite, or raise max_connections.",
            with_overhead(actors),
            shops_share(self.connections_max),
            self.shop_connections(),
        )
    }

    /// Returns the number of connections that dashboard shops have reserved.
    pub(crate) fn shop_connections(&self) -> u32 {
        self.owners.shop_connections()
    }

    /// Returns an empty pool, for connections that other runs may not use yet.
    pub(super) fn empty_pool(&self) -> Pool {
        Pool::new(self.connections.clone())
    }

    /// Moves a run's idle connections to the shared pool.
    pub(super) fn take_back(&self, other: &Pool) {
        self.idle.take_over(other);
    }

    /// Returns the most connections that the actors of one run can have now. Those of dashboard shops do not count,
    /// because a run could wait for them for hours.
    pub fn connections_of_actors_max(&self, is_manual: bool) -> u32 {
        let most = if is_manual { self.manual_max } else { self.connections_max };
        most.min(self.connections_max.saturating_sub(self.shop_connections())).saturating_sub(RUN_OVERHEAD)
    }

    /// Returns the product name and version.
    pub fn version(&self) -> String {
        self.version.clone()
    }

    /// Returns the name of the database.
    pub(super) fn name(&self) -> String {
        self.options.get_database().unwrap_or_else(|| self.options.get_username()).to_owned()
    }

    pub(super) fn options(&self) -> PgConnectOptions {
        self.options.clone()
    }
}

async fn take(connections: &Arc<Semaphore>, most: u32, actors: u64) -> Option<OwnedSemaphorePermit> {
    let wanted = with_overhead(actors);
    if wanted > most {
        return None;
    }
    connections.clone().acquire_many_owned(wanted).await.ok()
}

fn with_overhead(actors: u64) -> u32 {
    u32::try_from(actors).unwrap_or(u32::MAX).saturating_add(RUN_OVERHEAD)
}

/// Returns the connections that all shops together may reserve. On a small server it is still half of them.
fn shops_share(connections_max: u32) -> u32 {
    connections_max.saturating_sub(CONNECTIONS_FOR_RUNS).max(connections_max / 2)
}

/// Whether the server received our startup parameters. A pooler lends sessions that others have started, and may
/// switch them between two statements: a run would lose its schema, and write to any table of that name. Nothing is
/// prepared here, because such a session may already have the statement's name.
async fn is_our_own_session(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    let text = "select 1 from pg_settings where name = 'lock_timeout' and source = 'client'";
    Ok(!sqlx::raw_sql(text).fetch_all(connection).await?.is_empty())
}

async fn server_version(connection: &mut PgConnection) -> Result<(i64, String), sqlx::Error> {
    let text = "select current_setting('server_version_num')::bigint as number, \
                split_part(current_setting('server_version'), ' ', 1) as words";
    let row = sqlx::query(text).fetch_one(connection).await?;
    Ok((row.try_get("number")?, row.try_get("words")?))
}

/// Returns the most connections for runs, within the limits of the server, the role and the database. The last two are
/// -1 if unset, and do not apply to a superuser.
async fn connections_max(connection: &mut PgConnection) -> Result<u32, sqlx::Error> {
    let text = "select least(current_setting('max_connections')::bigint \
                - current_setting('superuser_reserved_connections')::bigint - $1, \
                case when not rolsuper then nullif(rolconnlimit, -1) - $2 end, \
                case when not rolsuper then nullif(datconnlimit, -1) - $2 end) as most \
                from pg_roles, pg_database where rolname = session_user and datname = current_database()";
    let query = sqlx::query(text).bind(UNRESERVED_CONNECTIONS).bind(SHARED_CONNECTIONS);
    let most: i64 = query.fetch_one(connection).await?.try_get("most")?;
    Ok(u32::try_from(most).unwrap_or_default().min(CONNECTIONS_MAX))
}

/// Returns the first table of an unmarked database. A marked database has no foreign table by definition.
async fn foreign_table(connection: &mut PgConnection) -> Result<Option<String>, sqlx::Error> {
    let text = "select format('%s.%s', n.nspname, c.relname) as name from pg_class c \
                join pg_namespace n on n.oid = c.relnamespace \
                where c.relkind in ('r', 'p', 'v', 'm', 'f') and n.nspname !~ '^pg_' \
                and n.nspname <> 'information_schema' and not exists \
                (select from pg_namespace m where m.nspname = $1 and obj_description(m.oid, 'pg_namespace') = $2) \
                order by 1 limit 1";
    let row = sqlx::query(text).bind(MARK_SCHEMA).bind(MARK).fetch_optional(connection).await?;
    row.map(|row| row.try_get("name")).transpose()
}

async fn mark(connection: &mut PgConnection) -> Result<(), sqlx::Error> {
    // Only the schema's owner may rewrite the mark, and that may be another role. The query still checks that this role
    // may create schemas.
    let text = "select 1 from pg_namespace where nspname = $1 and obj_description(oid, 'pg_namespace') = $2 \
                and has_database_privilege(current_database(), 'create') \
                and current_setting('transaction_read_only') = 'off'";
    if sqlx::query(text).bind(MARK_SCHEMA).bind(MARK).fetch_optional(&mut *connection).await?.is_some() {
        return Ok(());
    }
    // Two servers may mark the same database at once; the lock makes the second one find it done.
    let text = format!(
        "begin; set local client_min_messages to warning; \
         select pg_advisory_xact_lock(hashtextextended('{MARK_SCHEMA}', 0)); \
         create schema if not exists {MARK_SCHEMA}; comment on schema {MARK_SCHEMA} is '{}'; commit",
        MARK.replace('\'', "''")
    );
    sqlx::raw_sql(AssertSqlSafe(text)).execute(connection).await.map(drop)
}

/// Drops the schemas and databases whose owner is gone.
async fn sweep(
    connection: &mut PgConnection,
    in_use: &Owners,
    before: Unlocked,
) -> Result<Unlocked, sqlx::Error> {
    let unlocked = schemas::sweep(connection, in_use, before).await?;
    logical::sweep(connection, in_use).await?;
    Ok(unlocked)
}
