//! Caches the database state after a setup, for other test files and, with `[setup] cache`, on disk.
//!
//! The cache holds a `pg_dump`, so it outlives a temporary server. State that a dump would lose is not
//! cached.

mod dump;
mod folder;
mod key;
#[cfg(test)]
mod tests;
mod writes;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use super::{Database, Result};
use crate::limits::{CACHED_SETUP_MIN, DUMP_BYTES_MAX, SETUP_TIMEOUT};
use dump::Dump;
use folder::Folder;
pub(crate) use key::SetupKey;
use parking_lot::Mutex;

/// A query for the server's part of the cache key: its version, encoding, locale, and the login's settings.
const SERVER: &str = "
select concat_ws(' ', version(), current_user, current_setting('is_superuser'), encoding, datcollate, datctype,
    (select rolcreaterole from pg_roles where rolname = current_user),
    array(select setconfig::text from pg_db_role_setting where setdatabase = 0
        and setrole in (0, (select oid from pg_roles where rolname = current_user)) order by setrole))
from pg_database where datname = current_database()";
const ROLES: &str = "select array_agg(oid) from pg_roles";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Loaded {
    Hit,
    Miss,
    /// The cache entry was unusable for the given reason and was removed, so the setup must run.
    Damaged(String),
}

/// The cache of setup dumps, shared by all test files of one invocation. Clones share their entries.
#[derive(Clone)]
pub(crate) struct SetupCache {
    dumps: Arc<Mutex<HashMap<String, Arc<Dump>>>>,
    /// The on-disk cache. `None` if neither `XDG_CACHE_HOME` nor `HOME` names a folder.
    folder: Option<Folder>,
}

/// The facts needed to detect side effects of a setup that a cached dump could not reproduce.
#[derive(Default)]
pub(crate) struct Traces {
    /// When the setup command started, to find the files that it wrote. `None` if there is no command.
    pub command_began: Option<SystemTime>,
    /// The ports given to the setup command. A dump that contains one would be wrong for the next test.
    pub ports: Vec<u16>,
}

/// The server's settings and roles before the setup ran, to detect changes that a dump would miss.
pub(super) struct BeforeSetup {
    time: Instant,
    server: String,
    /// The OIDs of the existing roles, as a PostgreSQL array literal.
    roles: String,
}

impl Default for SetupCache {
    fn default() -> Self {
        Self { dumps: Arc::default(), folder: Folder::of_user() }
    }
}

impl SetupCache {
    /// Loads the cached setup into a new database, which stays empty unless the result is a hit.
    pub(crate) async fn load(&self, key: &SetupKey, database: &mut Database) -> Result<Loaded> {
        let server = value(database, SERVER).await?;
        let name = key.entry_name(&server);
        let problem = match self.find(key, &name) {
            Ok(None) => None,
            Ok(Some(dump)) => match database.external.load_dump(&dump.sql, &dump.database).await? {
                None => return Ok(Loaded::Hit),
                Some(error) => Some(format!("the server refuses the cached setup: {}", error.message)),
            },
            Err(cause) => Some(cause),
        };
        if problem.is_some() {
            self.dumps.lock().remove(&name);
            if let Some(folder) = &self.folder {
                folder.remove(&name);
            }
        }
        let roles = value(database, ROLES).await?;
        database.before_setup = Some(BeforeSetup { time: Instant::now(), server, roles });
        Ok(problem.map_or(Loaded::Miss, Loaded::Damaged))
    }

    /// Caches the database after [`Self::load`] and the setup, and before the service starts. Does nothing
    /// after a hit or a fast setup. Returns a note for the report if the state cannot be cached.
    pub(crate) async fn store(
        &self,
        key: &SetupKey,
        database: &mut Database,
        traces: &Traces,
    ) -> Option<String> {
        let before =
            database.before_setup.take().filter(|before| before.time.elapsed() >= CACHED_SETUP_MIN)?;
        let stored =
            tokio::time::timeout(SETUP_TIMEOUT, self.try_store(key, database, &before, traces)).await;
        let stored = stored
            .unwrap_or_else(|_| Err(format!("pg_dump did not end within {} s", SETUP_TIMEOUT.as_secs())));
        stored.err().map(|cause| format!("The setup is not cached: {}.", cause.trim_end_matches('.')))
    }

    async fn try_store(
        &self,
        key: &SetupKey,
        database: &mut Database,
        before: &BeforeSetup,
        traces: &Traces,
    ) -> Result<(), String> {
        key.check_unchanged()?;
        traces.command_began.map_or(Ok(()), |began| self.check_for_build(key, began))?;
        if value(database, SERVER).await.map_err(|failure| failure.to_string())? != before.server {
            return Err("it changes the login, which is no part of the database".into());
        }
        let dump = Arc::new(Dump::take(database, &before.roles).await?);
        if has_address(&dump.sql, &traces.ports) {
            return Err(
                "it stores an address of this test, such as {{outside}}, and the next test has another"
                    .into(),
            );
        }
        let name = key.entry_name(&before.server);
        let mut dumps = self.dumps.lock();
        if dumps.values().chain([&dump]).map(|dump| dump.sql.len()).sum::<usize>() > DUMP_BYTES_MAX {
            dumps.clear();
        }
        dumps.insert(name.clone(), Arc::clone(&dump));
        drop(dumps);
        match &self.folder {
            _ if !key.outlives_command() => Ok(()),
            Some(folder) => folder.write(&name, &dump),
            None => Err("neither XDG_CACHE_HOME nor HOME names a folder".into()),
        }
    }

    /// Refuses to cache a setup whose command has ever written project files: a cache hit would skip that.
    fn check_for_build(&self, key: &SetupKey, began: SystemTime) -> Result<(), String> {
        const ADVICE: &str =
            "and the cache would skip that work. Run a build before the test, and not in the setup";
        let (name, folder) = (key.setup_name(), self.folder.as_ref().filter(|_| key.outlives_command()));
        if let Some(file) = writes::written_file(key.folder(), began)? {
            folder.map_or(Ok(()), |folder| folder.mark(&name))?;
            return Err(format!("its command wrote {file} in the project, {ADVICE}"));
        }
        let Some(mark) = folder.and_then(|folder| folder.mark_of(&name)) else { return Ok(()) };
        Err(format!(
            "its command has written files in the project before, {ADVICE}. If it no longer does, delete {}",
            mark.display()
        ))
    }

    fn find(&self, key: &SetupKey, name: &str) -> Result<Option<Arc<Dump>>, String> {
        let known = self.dumps.lock().get(name).cloned();
        match &self.folder {
            Some(folder) if known.is_none() && key.outlives_command() => Ok(folder.read(name)?.map(Arc::new)),
            _ => Ok(known),
        }
    }
}

/// Whether `text` contains both `127.0.0.1` and one of `ports`, not necessarily next to each other.
fn has_address(text: &str, ports: &[u16]) -> bool {
    let mut numbers =
        text.split(|letter: char| !letter.is_ascii_digit()).filter_map(|number| number.parse().ok());
    text.contains("127.0.0.1") && numbers.any(|number| number != 0 && ports.contains(&number))
}

/// Runs a query that returns a single value. NULL becomes an empty string.
async fn value(database: &mut Database, sql: &str) -> Result<String> {
    match database.query(sql).await? {
        Ok(rows) => Ok(rows.into_iter().flatten().flatten().collect()),
        Err(error) => Err(sql_check::Failure::Engine(format!("The database answered: {}.", error.message))),
    }
}
