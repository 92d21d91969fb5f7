//! Shows that a schema is in use, so that no sweep drops it.
//!
//! Other processes see an advisory lock on the schema's name. That lock ends with its connection, for example when the
//! server restarts, so it is taken again. This process does not rely on the lock: it keeps a list of its own schemas.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use sqlx::{Connection, PgConnection};
use tokio::sync::{MappedMutexGuard, Mutex, MutexGuard};
use tokio::time::timeout;

use super::database::Database;
use super::errors::lost;
use super::pool::PooledConnection;
use crate::backends::store::BackendError;

/// The time limit for each half of a shop's lock check: testing the old connection, and opening a new one.
const CHECK_MAX: Duration = Duration::from_secs(5);

/// The user of a schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tenant {
    Run,
    /// A dashboard shop, which outlasts outages and keeps this many connections until it stops.
    Shop {
        connections: u32,
    },
}

/// The owners of the schemas that this process is using, by the schema's name.
#[derive(Debug, Default)]
pub(super) struct Owners(parking_lot::Mutex<HashMap<String, Weak<Owner>>>);

impl Owners {
    pub(super) fn contains(&self, schema: &str) -> bool {
        self.by_schema().contains_key(schema)
    }

    /// Returns the number of connections that dashboard shops have reserved.
    pub(crate) fn shop_connections(&self) -> u32 {
        let connections = |owner: &Arc<Owner>| match owner.tenant {
            Tenant::Run => 0,
            Tenant::Shop { connections } => connections,
        };
        self.all().iter().map(connections).sum()
    }

    /// Takes the lock of each dashboard shop again if it was lost. A run's watchdog does that for the run.
    pub(crate) async fn restore_shop_locks(&self) {
        let owners = self.all();
        let shops = owners.iter().filter(|owner| owner.is_shop());
        futures::future::join_all(shops.map(|owner| owner.restore_lock())).await;
    }

    fn all(&self) -> Vec<Arc<Owner>> {
        self.by_schema().values().filter_map(Weak::upgrade).collect()
    }

    fn by_schema(&self) -> parking_lot::MutexGuard<'_, HashMap<String, Weak<Owner>>> {
        self.0.lock()
    }
}

/// Marks one schema as in use until it is dropped. Its connection bypasses the proxy, so it works during an injected
/// outage.
pub(super) struct Owner {
    database: Database,
    schema: String,
    tenant: Tenant,
    session: Mutex<LockSession>,
}

struct LockSession {
    connection: PooledConnection,
    /// False while another session holds the lock: a sweep, or our old backend that has not yet noticed its end.
    has_lock: bool,
}

impl Owner {
    /// Locks the name of a schema that is about to be created.
    pub(super) async fn claim(
        database: &Database,
        schema: &str,
        tenant: Tenant,
    ) -> Result<Arc<Self>, BackendError> {
        let mut connection = database.checkout().await.map_err(lost)?;
        let lock = sqlx::query("select pg_advisory_lock(hashtextextended($1, 0))").bind(schema);
        lock.execute(&mut *connection).await.map_err(lost)?;
        let session = Mutex::new(LockSession { connection, has_lock: true });
        let owner = Arc::new(Self { database: database.clone(), schema: schema.to_owned(), tenant, session });
        database.owners().by_schema().insert(schema.to_owned(), Arc::downgrade(&owner));
        Ok(owner)
    }

    pub(super) fn is_shop(&self) -> bool {
        self.tenant != Tenant::Run
    }

    /// Returns the connection, after replacing it and taking the lock again if it was lost.
    pub(super) async fn connection(&self) -> Result<MappedMutexGuard<'_, PooledConnection>, BackendError> {
        let mut session = self.session.lock().await;
        let is_alive = session.connection.ping().await.is_ok();
        self.repair(&mut session, is_alive).await.map_err(lost)?;
        Ok(MutexGuard::map(session, |session| &mut session.connection))
    }

    /// Like [`Self::connection`], but also replaces a connection that a firewall has dropped silently.
    async fn restore_lock(&self) {
        // A caller that is using the connection has just checked it.
        let Ok(mut session) = self.session.try_lock() else { return };
        let is_alive = matches!(timeout(CHECK_MAX, session.connection.ping()).await, Ok(Ok(())));
        if !matches!(timeout(CHECK_MAX, self.repair(&mut session, is_alive)).await, Ok(Ok(()))) {
            tracing::debug!(self.schema, "the lock of a schema was not restored yet");
        }
    }

    async fn repair(&self, session: &mut LockSession, is_alive: bool) -> Result<(), sqlx::Error> {
        if !is_alive {
            *session = LockSession { connection: self.database.checkout().await?, has_lock: false };
        }
        if !session.has_lock {
            session.has_lock = try_lock(&mut session.connection, &self.schema).await?;
        }
        Ok(())
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.database.owners().by_schema().remove(&self.schema);
    }
}

/// Takes the advisory lock on a name if it is free, and returns whether it was.
pub(super) async fn try_lock(connection: &mut PgConnection, name: &str) -> Result<bool, sqlx::Error> {
    let text = "select pg_try_advisory_lock(hashtextextended($1, 0))";
    sqlx::query_scalar(text).bind(name).fetch_one(connection).await
}

/// Releases the advisory lock on a name.
pub(super) async fn unlock(connection: &mut PgConnection, name: &str) -> Result<(), sqlx::Error> {
    let text = "select pg_advisory_unlock(hashtextextended($1, 0))";
    sqlx::query(text).bind(name).execute(connection).await.map(drop)
}
