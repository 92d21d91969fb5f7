//! Creates and drops the schemas of runs and shops, and sweeps those that killed processes left behind.

use std::collections::HashMap;

use sqlx::{AssertSqlSafe, PgConnection};

use super::owner::{Owners, Tenant, try_lock, unlock};
use crate::backends::heartbeat::Heartbeat;

/// The prefix of every schema and database that a run or a shop creates.
pub(super) const RUN_PREFIX: &str = "interleave_run_";
/// The comment on a run's schema, and on the schema that marks the whole database as ours.
pub(super) const MARK: &str = "Interleave's mark: runs may make and drop schemas in this database.";
/// The comment on a dashboard shop's schema. A heartbeat follows it, except in schemas of earlier versions.
const SHOP_MARK: &str = "Interleave's mark: the tables of one dashboard system.";
/// A shop's schema is dropped only if this many sweeps in a row find its lock free. One is no proof: a shop outlasts
/// a restart of the server, and needs a moment to take its lock again.
const SHOP_SWEEPS_MIN: u32 = 3;

/// For each shop's schema, the number of sweeps in a row that found its lock free.
pub(super) type Unlocked = HashMap<String, u32>;

/// Returns the name of a run's schema.
pub(super) fn name_of(run: &str) -> String {
    let name: String = run.chars().filter(char::is_ascii_alphanumeric).collect();
    format!("{RUN_PREFIX}{}", name.to_ascii_lowercase())
}

/// Creates a schema and marks it, in one transaction.
pub(super) async fn create(
    connection: &mut PgConnection,
    schema: &str,
    tenant: Tenant,
) -> Result<(), sqlx::Error> {
    let mark = if tenant == Tenant::Run { MARK.to_owned() } else { Heartbeat::appended_to(SHOP_MARK) };
    let text = format!("create schema {schema}; {}", marking_statement(schema, &mark));
    sqlx::raw_sql(AssertSqlSafe(text)).execute(connection).await.map(drop)
}

fn marking_statement(schema: &str, mark: &str) -> String {
    format!("comment on schema {schema} is '{}'", mark.replace('\'', "''"))
}

async fn renew_heartbeat(connection: &mut PgConnection, schema: &str) {
    let text = marking_statement(schema, &Heartbeat::appended_to(SHOP_MARK));
    if let Err(error) = sqlx::raw_sql(AssertSqlSafe(text)).execute(connection).await {
        tracing::debug!(schema, %error, "a heartbeat was not renewed yet");
    }
}

/// Drops a schema with its tables, in one transaction. There is no CASCADE: if a user's view or foreign key depends on
/// a table, this fails and drops nothing.
pub(super) async fn remove(connection: &mut PgConnection, schema: &str) -> Result<(), sqlx::Error> {
    let list = "select string_agg(format('%s.%I', $1::text, relname), ', ') from pg_class \
                where relnamespace = to_regnamespace($1::text) and relkind = 'r'";
    let tables: Option<String> = sqlx::query_scalar(list).bind(schema).fetch_one(&mut *connection).await?;
    let tables = tables.map(|tables| format!("drop table {tables};")).unwrap_or_default();
    let text = format!("set client_min_messages to warning; {tables} drop schema if exists {schema}");
    sqlx::raw_sql(AssertSqlSafe(text)).execute(connection).await.map(drop)
}

/// Drops the marked schemas whose owner is gone, and renews the heartbeats of our own.
/// Takes the counts of the sweep before, and returns the new ones.
pub(super) async fn sweep(
    connection: &mut PgConnection,
    in_use: &Owners,
    before: Unlocked,
) -> Result<Unlocked, sqlx::Error> {
    let text = "select nspname::text, mark from pg_namespace, obj_description(oid, 'pg_namespace') mark \
                where nspname ~ $1 and (mark = $2 or starts_with(mark, $3)) \
                and pg_has_role(nspowner, 'usage') order by 1";
    let query = sqlx::query_as(text).bind(name_pattern()).bind(MARK).bind(SHOP_MARK);
    let marked: Vec<(String, String)> = query.fetch_all(&mut *connection).await?;
    let mut unlocked = Unlocked::new();
    for (schema, mark) in marked {
        let (is_shop, heartbeat) = (mark != MARK, Heartbeat::after(SHOP_MARK, &mark));
        if in_use.contains(&schema) {
            if heartbeat.is_some_and(|heartbeat| heartbeat.is_due()) {
                renew_heartbeat(connection, &schema).await;
            }
            continue;
        }
        let may_be_dropped =
            !is_shop || mark == SHOP_MARK || heartbeat.is_some_and(|heartbeat| heartbeat.is_of_dead_shop());
        if !may_be_dropped || !try_lock(connection, &schema).await? {
            continue;
        }
        let sweeps = before.get(&schema).map_or(1, |sweeps| sweeps + 1);
        if is_shop && sweeps < SHOP_SWEEPS_MIN {
            unlocked.insert(schema.clone(), sweeps);
        } else if let Err(error) = remove(connection, &schema).await {
            tracing::warn!(schema, %error, "a leftover schema was not dropped");
        }
        unlock(connection, &schema).await?;
    }
    Ok(unlocked)
}

/// Returns a regular expression for the names that [`name_of`] gives. They need no quotes in SQL.
pub(super) fn name_pattern() -> String {
    format!("^{RUN_PREFIX}[a-z0-9]+$")
}
