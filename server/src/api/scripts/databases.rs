//! Finds out which databases can run a caller's scripts, and why the others cannot.

use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::Serialize;
use sql_check::Database;
use tokio::sync::Mutex;

use super::runner::{Caller, Runner};

/// How long a probe's result is reused. A probe creates and drops a database and a login.
pub(super) const PROBE_AGE_MAX: Duration = Duration::from_secs(30);

/// The latest probe of each database, in the order of [`Database::ALL`].
#[derive(Default)]
pub(super) struct Probes([Arc<Mutex<Option<Probe>>>; Database::ALL.len()]);

struct Probe {
    at: Instant,
    /// The server's name and version, or why it cannot be used.
    result: Result<String, String>,
}

/// One entry of `GET /scripts/databases`.
#[derive(Serialize)]
pub(super) struct Availability {
    name: Database,
    title: &'static str,
    available: bool,
    server: Option<String>,
    reason: Option<String>,
}

pub(super) async fn describe(runner: &Runner, database: Database, caller: Caller) -> Availability {
    let result = match runner.permit(database, caller) {
        // Listing the databases must not start one.
        Ok(()) if database == Database::Postgres && runner.postgres_state().is_pending() => {
            Ok(database.title().to_owned())
        }
        Ok(()) => probe(runner, database).await.map_err(|sentence| runner.masked(&sentence)),
        Err(refusal) => Err(refusal.to_string()),
    };
    let (server, reason) = (result.clone().ok(), result.err());
    Availability { name: database, title: database.title(), available: server.is_some(), server, reason }
}

async fn probe(runner: &Runner, database: Database) -> Result<String, String> {
    let mut latest = runner.probes.0[database as usize].clone().lock_owned().await;
    if let Some(probe) = latest.as_ref().filter(|probe| probe.at.elapsed() < PROBE_AGE_MAX) {
        return probe.result.clone();
    }
    let options = runner.options();
    // In a task, so that only one probe runs at a time even if its caller disconnects.
    let task = runner.tasks.spawn(async move {
        let result = sql_check::probe(database, &options).await.map_err(|failure| failure.to_string());
        *latest = Some(Probe { at: Instant::now(), result: result.clone() });
        result
    });
    task.await.unwrap_or_else(|error| Err(format!("The database could not be tested: {error}.")))
}
