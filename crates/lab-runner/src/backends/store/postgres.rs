//! Gives each run its own schema in a PostgreSQL database that is marked for this program.
//!
//! Statements really wait inside the server. In scheduled runs, the lock watch sees which actor waits for which. The
//! deadlock timeout is short, so the victim is always the actor that closed the cycle.

mod backend;
mod cable;
mod counter_sql;
mod database;
mod errors;
mod listener;
mod lock_watch;
mod logical;
mod owner;
mod pgoutput;
mod pool;
mod proxy;
mod required_lock;
mod schemas;
mod session;
mod slot;
pub(crate) mod socket_folder;
mod sql;
mod watchdog;
mod xmin;

use std::sync::Arc;

use backend::Backend;
use futures::future::BoxFuture;
use model::journal::event::Sql;
use owner::{Owner, Tenant};
use pool::{Pool, PooledConnection};
use sqlx::postgres::PgConnectOptions;
use sqlx::{AssertSqlSafe, Connection, PgConnection, Row};
use tokio::sync::OwnedSemaphorePermit;

use super::cable::DatabaseLink;
use super::{BackendError, Contents, Layout, Listener, LockWatch, RunDatabase, Session};
pub use database::Database;
pub use pg_connect::{DatabaseError, resolve_url};

/// The deadlock timeout of scheduled runs, in milliseconds.
const DEADLOCK_TIMEOUT_MS: u64 = 20;
/// A wait counts as settled this many microseconds after the deadlock timeout. The deadlock detector runs in the
/// waiting backend, which may be late on a busy machine.
const SETTLE_MARGIN_US: u64 = 15_000;

/// The schema of one run or dashboard shop, and its connections.
pub struct PostgresRunDatabase {
    database: Database,
    options: PgConnectOptions,
    schema: String,
    /// Whether the run has its own database, which is named like its schema.
    has_own_database: bool,
    version: String,
    deadlock_timeout_ms: u64,
    remarks: Vec<String>,
    scheduled: bool,
    backends: cable::ActorBackends,
    owner: Arc<Owner>,
    /// The connections of finished actors. The lock watch knows their backend ids until the run ends, so no other run
    /// may use them.
    finished_actors: Arc<Pool>,
    /// The link through which the actors' connections can be cut, if outages may be injected.
    cable: Option<Arc<cable::ProxiedLink>>,
    _reserved: Reserved,
    /// A shop's part of the connections that all shops share.
    _shop_share: Option<OwnedSemaphorePermit>,
}

/// The server's resources that a run holds until it ends.
pub struct Reserved {
    /// Its connections ([`Database::reserve`]).
    pub connections: OwnedSemaphorePermit,
    /// Its replication slot ([`Database::reserve_slot`]), if it reads the WAL. It then has its own database.
    pub slot: Option<OwnedSemaphorePermit>,
}

impl From<OwnedSemaphorePermit> for Reserved {
    fn from(connections: OwnedSemaphorePermit) -> Self {
        Self { connections, slot: None }
    }
}

impl PostgresRunDatabase {
    /// Creates the run's schema: in the marked database, or in a new database if the run has a replication slot.
    ///
    /// # Errors
    /// When the server does not answer or refuses the schema or the database.
    pub async fn open(
        database: &Database,
        run: &str,
        reserved: impl Into<Reserved>,
        scheduled: bool,
    ) -> Result<Self, BackendError> {
        Self::open_for(Tenant::Run, database, run, reserved.into(), scheduled).await
    }

    /// Creates the schema of a dashboard shop, whose connections can be cut.
    pub(crate) async fn open_for_shop(
        database: &Database,
        id: &str,
        reserved: database::ShopConnections,
    ) -> Result<Self, BackendError> {
        let tenant = Tenant::Shop { connections: reserved.count };
        let mut opened = Self::open_for(tenant, database, id, reserved.of_all.into(), false).await?;
        opened._shop_share = reserved.of_shops;
        opened.lay_cable().await?;
        Ok(opened)
    }

    async fn open_for(
        tenant: Tenant,
        database: &Database,
        run: &str,
        reserved: Reserved,
        scheduled: bool,
    ) -> Result<Self, BackendError> {
        let at = pg_connect::address(&database.options());
        tokio::select! {
            created = Self::create(tenant, database, run, reserved, scheduled) => created,
            silent = watchdog::until_silent(&at, || database.probe()) => Err(silent),
        }
    }

    async fn create(
        tenant: Tenant,
        database: &Database,
        run: &str,
        reserved: Reserved,
        scheduled: bool,
    ) -> Result<Self, BackendError> {
        let (mut options, schema) = (database.options(), schemas::name_of(run));
        let owner = Owner::claim(database, &schema, tenant).await?;
        let mut connection = owner.connection().await?;
        let has_own_database = reserved.slot.is_some();
        if has_own_database {
            logical::create_database(&mut connection, &schema, &database.name())
                .await
                .map_err(errors::lost)?;
            options = options.database(&schema);
            let mut inside = PgConnection::connect_with(&options).await.map_err(errors::lost)?;
            schemas::create(&mut inside, &schema, tenant).await.map_err(errors::lost)?;
        } else {
            schemas::create(&mut connection, &schema, tenant).await.map_err(errors::lost)?;
        }
        drop(connection);
        let mut run_database = Self {
            database: database.clone(),
            options,
            schema,
            has_own_database,
            version: database.version(),
            deadlock_timeout_ms: DEADLOCK_TIMEOUT_MS,
            remarks: Vec::new(),
            scheduled,
            backends: Arc::default(),
            owner,
            finished_actors: Arc::new(database.empty_pool()),
            cable: None,
            _reserved: reserved,
            _shop_share: None,
        };
        if scheduled {
            run_database.learn_deadlock_timeout().await?;
        }
        Ok(run_database)
    }

    /// Setting the timeout needs a privilege. Without it the server's value applies, and a remark says so.
    async fn learn_deadlock_timeout(&mut self) -> Result<(), BackendError> {
        let mut owner = self.owner.connection().await?;
        if sqlx::raw_sql(AssertSqlSafe(set_deadlock_timeout())).execute(&mut **owner).await.is_ok() {
            return Ok(());
        }
        let row =
            sqlx::query("select setting::bigint as ms from pg_settings where name = 'deadlock_timeout'")
                .fetch_one(&mut **owner)
                .await
                .map_err(errors::lost)?;
        self.deadlock_timeout_ms = row.try_get::<i64, _>("ms").map_err(errors::lost)?.unsigned_abs();
        self.remarks.push(format!(
            "This role may not set deadlock_timeout, so a wait settles only after the server's {} ms.",
            self.deadlock_timeout_ms
        ));
        Ok(())
    }

    /// Routes the actors' connections through a proxy, so that they can be cut.
    ///
    /// # Errors
    /// When the proxy's socket cannot be created.
    pub(crate) async fn lay_cable(&mut self) -> Result<(), BackendError> {
        let proxy = proxy::Proxy::open(&self.options).map_err(|error| {
            BackendError::Broken(format!("the socket of the proxy to PostgreSQL cannot be created: {error}"))
        })?;
        let (backends, owner) = (self.backends.clone(), self.owner.clone());
        self.cable = Some(Arc::new(cable::ProxiedLink { proxy, backends, owner }));
        Ok(())
    }

    /// Returns the options of an actor's connection.
    fn actor_options(&self) -> PgConnectOptions {
        self.cable.as_ref().map_or_else(|| self.options.clone(), |cable| cable.proxy.options(&self.options))
    }

    /// Opens a connection that bypasses the proxy.
    async fn connect(&self) -> Result<PooledConnection, BackendError> {
        let connected = if self.has_own_database {
            PooledConnection::unpooled(&self.options).await
        } else {
            self.database.checkout().await
        };
        self.configure(connected).await
    }

    /// Opens an actor's connection.
    async fn connect_actor(&self) -> Result<PooledConnection, BackendError> {
        if self.cable.is_some() {
            return self.configure(PooledConnection::unpooled(&self.actor_options()).await).await;
        }
        let mut connection = self.connect().await?;
        connection.return_to(&self.finished_actors);
        Ok(connection)
    }

    async fn configure(
        &self,
        connected: Result<PooledConnection, sqlx::Error>,
    ) -> Result<PooledConnection, BackendError> {
        let mut connection = connected.map_err(errors::lost)?;
        let mut settings = vec![
            format!("set search_path to {}", self.schema),
            "set plan_cache_mode to force_generic_plan".to_owned(),
            "set default_transaction_isolation to 'read committed'".to_owned(),
        ];
        if self.has_own_database || self.cable.is_some() {
            // A commit must be flushed before it is confirmed: logical decoding reads only flushed WAL, and a run that
            // waits for its database would continue after a real crash that lost such commits.
            settings.push("set synchronous_commit to on".to_owned());
        }
        if self.scheduled && self.remarks.is_empty() {
            settings.push(set_deadlock_timeout());
        }
        sqlx::raw_sql(AssertSqlSafe(settings.join("; ")))
            .execute(&mut *connection)
            .await
            .map_err(errors::lost)?;
        Ok(connection)
    }
}

fn set_deadlock_timeout() -> String {
    format!("set deadlock_timeout to '{DEADLOCK_TIMEOUT_MS}ms'")
}

impl RunDatabase for PostgresRunDatabase {
    fn version(&self) -> String {
        self.version.clone()
    }

    fn remarks(&self) -> Vec<String> {
        self.remarks.clone()
    }

    fn set_up<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Vec<Sql>, BackendError>> {
        Box::pin(async move {
            let mut connection = self.connect().await?;
            let mut transaction = connection.begin().await.map_err(errors::lost)?;
            let statements = sql::set_up(layout);
            for sql in &statements {
                session::query(sql).execute(&mut *transaction).await.map_err(errors::lost)?;
            }
            transaction.commit().await.map_err(errors::lost)?;
            if let Some(logged) = &layout.logged {
                slot::set_up(&mut connection, &self.schema, logged).await?;
            }
            connection.mark_idle();
            Ok(statements)
        })
    }

    fn session<'a>(
        &'a self,
        number: usize,
        _actor: &'a str,
    ) -> BoxFuture<'a, Result<Box<dyn Session>, BackendError>> {
        Box::pin(async move {
            let mut connection = self.connect_actor().await?;
            let backend = Some(Backend::of(&mut connection).await?);
            let mut backends = self.backends.lock().await;
            let opened = backends.len();
            match backends.get_mut(number) {
                Some(previous) => {
                    cable::terminate(&self.owner, previous).await?;
                    *previous = backend;
                }
                None if opened == number => backends.push(backend),
                None => return Err(BackendError::Broken(format!("actor {number} was opened out of order"))),
            }
            let slot_timeout = (!self.scheduled).then_some(slot::CREATE_TIMEOUT);
            let session = session::PostgresSession::new(connection, slot::Reader::new(slot_timeout));
            Ok(Box::new(session) as Box<dyn Session>)
        })
    }

    fn listener(&self) -> BoxFuture<'_, Result<Box<dyn Listener>, BackendError>> {
        Box::pin(async move {
            let channel = format!("{}.outbox", self.schema);
            let listener = listener::PostgresListener::open(self.actor_options(), &channel).await?;
            Ok(Box::new(listener) as Box<dyn Listener>)
        })
    }

    fn watch(&self) -> BoxFuture<'_, Result<Option<Box<dyn LockWatch>>, BackendError>> {
        Box::pin(async move {
            let settled_after_us = self.deadlock_timeout_ms * 1_000 + SETTLE_MARGIN_US;
            let watch = lock_watch::PostgresWatch::new(
                self.connect().await?,
                self.backends.clone(),
                settled_after_us,
            );
            Ok(Some(Box::new(watch) as Box<dyn LockWatch>))
        })
    }

    fn contents<'a>(&'a self, layout: &'a Layout) -> BoxFuture<'a, Result<Contents, BackendError>> {
        Box::pin(async move {
            let mut connection = self.connect().await?;
            let contents = session::contents(&mut connection, layout).await?;
            connection.mark_idle();
            Ok(contents)
        })
    }

    fn cable(&self) -> Option<Arc<dyn DatabaseLink>> {
        self.cable.clone().map(|cable| cable as Arc<dyn DatabaseLink>)
    }

    fn revive(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move { self.owner.connection().await.map(drop) })
    }

    fn until_frozen(&self) -> BoxFuture<'_, BackendError> {
        Box::pin(async move {
            // An open connection shows a frozen backend, and a new one a frozen postmaster. The first
            // check also restores a lost lock.
            let probe = || async {
                drop(self.owner.connection().await);
                self.database.probe().await;
            };
            watchdog::until_silent(&pg_connect::address(&self.options), probe).await
        })
    }

    fn notices_deaths(&self) -> bool {
        false
    }

    fn tear_down(&self) -> BoxFuture<'_, Result<(), BackendError>> {
        Box::pin(async move {
            if self.owner.is_shop() {
                // First, because the caller may stop waiting for a server that is down.
                self.database.undropped().insert(self.schema.clone());
            }
            let mut owner = self.owner.connection().await?;
            if self.has_own_database {
                return logical::drop_database(&mut owner, &self.schema).await;
            }
            schemas::remove(&mut owner, &self.schema).await.map_err(errors::lost)?;
            self.database.undropped().remove(&self.schema);
            // Its advisory lock is released when the connection is reused.
            owner.mark_idle();
            self.database.take_back(&self.finished_actors);
            Ok(())
        })
    }
}
