//! Checks that the server allows logical decoding, and manages the databases of the runs that use it.
//!
//! A slot belongs to a database and sees every transaction in it, so a run that reads the WAL has its own database.
//! That is named like the run's schema, and its comment names the database from which it was created.

use std::sync::Arc;

use sqlx::postgres::PgConnectOptions;
use sqlx::{AssertSqlSafe, Connection, PgConnection, Row};
use tokio::sync::Semaphore;

use super::backend::{POLL_EVERY, POLLS_MAX};
use super::errors::lost;
use super::owner::{Owners, try_lock, unlock};
use super::schemas;
use crate::backends::store::BackendError;

/// The comment on a run's own database. The name of the database from which it was created follows.
const MARK: &str = "Interleave's mark: the database of one run, made from the database ";
/// The most slots of all runs together. Each makes the server retain WAL.
const SLOTS_MAX: u32 = 16;
/// The time limit for a trial slot. A slot that takes longer is waiting for open transactions, so it has passed all
/// checks.
const TRIAL_MAX: &str = "2s";

/// The replication slots that runs may use.
#[derive(Debug, Clone)]
pub(super) struct Slots {
    /// A permit for each free slot.
    pub free: Arc<Semaphore>,
}

/// Returns the server's free slots, or why runs cannot use any, as the end of a sentence that begins with "because".
pub(super) async fn slots(options: &PgConnectOptions) -> Result<Result<Slots, String>, sqlx::Error> {
    let mut connection = PgConnection::connect_with(options).await?;
    let text = "select current_setting('wal_level') as level, current_user::text as role, \
        current_setting('max_replication_slots')::bigint as most, \
        (select count(*) from pg_replication_slots) as taken, \
        (select rolsuper or rolcreatedb from pg_roles where rolname = current_user) as makes_databases";
    let row = sqlx::query(text).fetch_one(&mut connection).await?;
    let (level, role): (String, String) = (row.try_get("level")?, row.try_get("role")?);
    if level != "logical" {
        return Ok(Err(format!("its wal_level is {level}; set wal_level = logical and restart PostgreSQL")));
    }
    if !row.try_get::<bool, _>("makes_databases")? {
        return Ok(Err(format!(
            "the role {role} may not create databases, and change data capture needs one for each run; allow it with \
             `alter role {role} createdb`"
        )));
    }
    let (most, taken): (i64, i64) = (row.try_get("most")?, row.try_get("taken")?);
    let free = u32::try_from(most - taken).unwrap_or_default().min(SLOTS_MAX);
    if free == 0 {
        return Ok(Err(format!(
            "all of its {most} replication slots are taken; raise max_replication_slots and restart PostgreSQL"
        )));
    }
    let refused = trial(&mut connection, &role).await?;
    // The trial slot goes with its connection, and must be gone before a run asks for one.
    connection.close().await?;
    Ok(refused.map_or_else(|| Ok(Slots { free: Arc::new(Semaphore::new(free as usize)) }), Err))
}

/// Creates a temporary slot, and returns the reason if the server refuses.
async fn trial(connection: &mut PgConnection, role: &str) -> Result<Option<String>, sqlx::Error> {
    let set = AssertSqlSafe(format!("set statement_timeout to '{TRIAL_MAX}'"));
    sqlx::raw_sql(set).execute(&mut *connection).await?;
    let text = "select from pg_create_logical_replication_slot('interleave_trial_' || pg_backend_pid(), 'pgoutput', true)";
    let Err(error) = sqlx::query(text).execute(connection).await else { return Ok(None) };
    let code = error.as_database_error().and_then(|error| error.code()).unwrap_or_default().into_owned();
    match code.as_str() {
        "57014" => Ok(None),
        "42501" => Ok(Some(format!(
            "the role {role} may not use replication slots; allow it with `alter role {role} replication`"
        ))),
        "" => Err(error),
        _ => Ok(Some(format!("it refuses a replication slot ({error})"))),
    }
}

/// Creates a run's own database. `connection` leads to `home`, and holds the run's lock.
pub(super) async fn create_database(
    connection: &mut PgConnection,
    name: &str,
    home: &str,
) -> Result<(), sqlx::Error> {
    let make = format!("create database {name} template template0");
    sqlx::raw_sql(AssertSqlSafe(make)).execute(&mut *connection).await?;
    let mark = format!("comment on database {name} is '{}'", format!("{MARK}{home}").replace('\'', "''"));
    sqlx::raw_sql(AssertSqlSafe(mark)).execute(connection).await.map(drop)
}

/// Drops a run's own database, after its slots.
pub(super) async fn drop_database(connection: &mut PgConnection, name: &str) -> Result<(), BackendError> {
    // One statement finds and terminates a slot's reader, so no process ID is remembered.
    let text = "select slot_name::text as name, pg_terminate_backend(active_pid) from pg_replication_slots \
                where database = $1";
    let mut are_gone = false;
    for _ in 0..POLLS_MAX {
        let slots = sqlx::query(text).bind(name).fetch_all(&mut *connection).await.map_err(lost)?;
        are_gone = slots.is_empty();
        if are_gone {
            break;
        }
        for slot in slots {
            let slot: String = slot.try_get("name").map_err(lost)?;
            // Another process may be dropping it, or its reader may not have exited yet; the next check shows that.
            let dropped = sqlx::query("select pg_drop_replication_slot($1)")
                .bind(&slot)
                .execute(&mut *connection)
                .await;
            if let Err(error) = dropped {
                tracing::debug!(slot, %error, "a slot was not dropped yet");
                tokio::time::sleep(POLL_EVERY).await;
            }
        }
    }
    if !are_gone {
        return Err(BackendError::Broken(format!(
            "the replication slot of the database {name} is still in use"
        )));
    }
    let text = format!("drop database if exists {name} with (force)");
    sqlx::raw_sql(AssertSqlSafe(text)).execute(connection).await.map(drop).map_err(lost)
}

/// Drops the marked databases whose owner is gone: its advisory lock is free.
pub(super) async fn sweep(connection: &mut PgConnection, in_use: &Owners) -> Result<(), sqlx::Error> {
    let text = "select datname::text as name from pg_database where datname ~ $1 \
        and shobj_description(oid, 'pg_database') = $2 || current_database() order by 1";
    let rows = sqlx::query(text).bind(schemas::name_pattern()).bind(MARK).fetch_all(&mut *connection).await?;
    for row in rows {
        let name: String = row.try_get("name")?;
        if in_use.contains(&name) || !try_lock(connection, &name).await? {
            continue;
        }
        if let Err(error) = drop_database(connection, &name).await {
            tracing::warn!(name, %error, "a leftover database was not dropped");
        }
        unlock(connection, &name).await?;
    }
    Ok(())
}
