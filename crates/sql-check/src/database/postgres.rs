//! A scratch database on PostgreSQL, its login, and the lock watch.

mod access;
mod application;
mod connect;
mod copy;
mod environment;
mod guard;
mod reach;
mod removal;
mod reuse;
mod roles;
mod snapshot;
mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

pub(crate) use access::{Access, Client};
pub(crate) use connect::Target;
pub use connect::Upstream;
pub(crate) use guard::Login;
pub use guard::{Refusal, refusal};
pub(crate) use snapshot::{Snapshot, Written};
pub(crate) use wire::{Connection, Event, Events};

use super::{Keep, Waits, name, patiently};
use crate::value::{identifier, quote};
use crate::{Database, Failure};
use application::Application;
use guard::Guard;
use reuse::Reuse;
use roles::Roles;

/// Connections of the scratch login: every session of a spec, and a few of ours.
const CONNECTIONS_MAX: usize = 70;
/// Temporary files of one untrusted connection.
const TEMP_FILES_MAX: &str = "256MB";

/// The parts of DISCARD ALL, which cannot share a query string.
const DISCARD: &str =
    "close all; set session authorization default; reset role; reset all; deallocate all; unlisten *;
    select pg_catalog.pg_advisory_unlock_all(); discard plans; discard temp; discard sequences;";
/// The statistics are sent before the connection is ready for the next query. It needs PostgreSQL 15.
const REPORT_WRITES: &str = "select pg_catalog.pg_stat_force_next_flush();";
/// A pooler lends sessions that it has started itself, so the server never sees our startup parameters. Its sessions
/// have other process ids than it reports, and may change between two transactions.
const HAS_STARTUP_PARAMETERS: &str =
    "select 1 from pg_catalog.pg_settings where name = 'client_encoding' and source = 'client'";

const WIPE: &str = "do $$ declare statement text; begin
    for statement in
        select format('drop extension if exists %I cascade', extname) from pg_catalog.pg_extension where oid >= 16384
        union all select format('drop publication %I', pubname) from pg_catalog.pg_publication
        union all select format('drop schema if exists %I cascade', nspname) from pg_catalog.pg_namespace
        where nspname !~ '^pg_' and nspname <> 'information_schema'
    loop execute statement; end loop;
    create schema public;
    grant usage on schema public to public;
end $$";

pub(crate) struct Scratch {
    pub version: String,
    /// Connected to the database of the URL. It never runs the script's SQL.
    admin: Connection,
    admin_target: Target,
    /// The scratch database, and the login of the setup and the invariants.
    target: Target,
    /// The role of the sessions, if it is another.
    application: Option<Application>,
    guard: Arc<Guard>,
    name: String,
    has_login: bool,
    /// The backend of each session.
    pids: BTreeMap<usize, i32>,
    roles: Roles,
    /// The custom settings that the script may read, as SQL literals.
    custom_settings: BTreeSet<String>,
    /// The administrator is a superuser.
    is_superuser: bool,
    /// The administrator's connection to the scratch database. It never runs the script's SQL either.
    inside: Option<Connection>,
    reuse: Reuse,
}

impl Scratch {
    pub(crate) async fn create(url: &str, untrusted: bool) -> Result<Self, Failure> {
        let admin_target = Target::resolve(url).await?;
        let mut admin = patiently(admin_target.connect()).await?;
        if admin.query(HAS_STARTUP_PARAMETERS).await?.is_empty() {
            let at = pg_connect::address(&admin_target.options);
            return Err(Failure::Engine(pg_connect::DatabaseError::Pooled { at }.to_string()));
        }
        let name = name::new();
        let greet = format!(
            "set application_name = '{name}';
             select split_part(current_setting('server_version'), ' ', 1), current_setting('is_superuser')"
        );
        let server = admin.query(&greet).await?.concat();
        removal::sweep(&mut admin).await?;
        admin.query(&format!("create database {name} template template0")).await.map_err(|error| {
            Failure::Engine(format!("No scratch database can be created; the login needs CREATEDB. {error}"))
        })?;
        let roles = Roles::default();
        let mut scratch = Self {
            version: format!("PostgreSQL {}", server[0]),
            admin,
            target: Target { database: Some(name.clone()), ..admin_target.clone() },
            application: None,
            guard: Arc::new(Guard::new(admin_target.clone(), name.clone(), roles.clone())),
            admin_target,
            name,
            has_login: false,
            pids: BTreeMap::new(),
            roles,
            custom_settings: BTreeSet::new(),
            is_superuser: server[1] == "on",
            inside: None,
            reuse: Reuse::default(),
        };
        if untrusted && let Err(error) = scratch.add_login().await {
            scratch.remove().await?;
            return Err(Failure::Engine(format!(
                "No login without privileges can be created for the script; that needs CREATEROLE. \
                 `interleave check` runs it under your own login. {error}"
            )));
        }
        Ok(scratch)
    }

    async fn add_login(&mut self) -> Result<(), Failure> {
        let (name, password) = (self.name.clone(), name::secret());
        let create = format!(
            "create role {name} login password '{password}' connection limit {CONNECTIONS_MAX} role current_user;
             revoke all on database {name} from public;
             grant connect, create, temporary on database {name} to {name}"
        );
        self.admin.query(&create).await?;
        self.has_login = true;
        // The login must own the public schema to drop it between runs.
        let mut inside = patiently(self.target.connect()).await?;
        inside.query(&format!("alter schema public owner to {name}")).await?;
        self.try_setting("temp_file_limit", TEMP_FILES_MAX).await?;
        self.target = Target { user: name, password, ..self.target.clone() };
        Ok(())
    }

    /// Sets a default of the scratch database, and tells whether the administrator may.
    async fn try_setting(&mut self, setting: &str, value: &str) -> Result<bool, Failure> {
        let sql = format!("alter database {} set {setting} = '{value}'", self.name);
        Ok(patiently(self.admin.execute(&sql, Keep::Nothing)).await?.error.is_none())
    }

    /// Makes commits cheap, and deadlocks quick to detect. Tells whether the latter worked: it needs a superuser.
    pub(crate) async fn tune(&mut self, detects_deadlocks_at_once: bool) -> Result<bool, Failure> {
        self.try_setting("synchronous_commit", "off").await?;
        Ok(detects_deadlocks_at_once && self.try_setting("deadlock_timeout", "1ms").await?)
    }

    /// The server's own `deadlock_timeout`.
    pub(crate) async fn deadlock_timeout(&mut self) -> Result<Duration, Failure> {
        let setting =
            self.admin.query("select setting from pg_settings where name = 'deadlock_timeout'").await?;
        Ok(Duration::from_millis(setting.concat().concat().parse().unwrap_or_default()))
    }

    /// Sets how long new connections wait before they look for a deadlock, and tells whether the administrator may.
    pub(crate) async fn set_deadlock_timeout(&mut self, timeout: Duration) -> Result<bool, Failure> {
        self.reuse.connections.clear();
        self.try_setting("deadlock_timeout", &format!("{}ms", timeout.as_millis())).await
    }

    /// Gives new connections this search path. It is the script's text, so the administrator's connection never gets it.
    pub(crate) fn set_search_path(&mut self, path: String) {
        if let Some(application) = &mut self.application {
            application.target.search_path = Some(path.clone());
        }
        self.target.search_path = Some(path);
    }

    /// Notes the roles that this SQL may create, so that they are dropped with the database.
    pub(crate) async fn expect_roles(&mut self, sql: &str) -> Result<(), Failure> {
        for role in roles::created_by(sql) {
            let existing = format!("select 1 from pg_roles where rolname = {}", literal(&role));
            if self.admin.query(&existing).await?.is_empty() {
                self.roles.expect([role]);
            }
        }
        Ok(())
    }

    /// Tells why a statement of a script is refused. Otherwise it does what [`Self::expect_roles`] does.
    pub(crate) async fn admit(&self, sql: &str, login: Login) -> Result<Option<Refusal>, Failure> {
        Ok(self.guard.admit(sql, login).await?.map(|new_roles| self.roles.expect(new_roles)).err())
    }

    /// Notes the custom settings, such as `app.tenant`, of a script that reads settings.
    pub(crate) fn expect_settings(&mut self, sql: &str) {
        const BEFORE: [&str; 7] =
            ["current_setting", "show", "set_config", "set", "local", "session", "reset"];
        let sql = sql.to_lowercase().replace('"', "");
        let words = sql.split(|letter: char| !letter.is_alphanumeric() && !"_.".contains(letter));
        let words = Vec::from_iter(
            words.filter(|word| !word.is_empty()).map(|word| word.trim_start_matches("pg_catalog.")),
        );
        if words.iter().any(|word| BEFORE[..2].contains(word)) {
            let named = words.windows(2).filter(|pair| BEFORE.contains(&pair[0]) && pair[1].contains('.'));
            self.custom_settings = named.map(|pair| format!("'{}'", pair[1])).collect();
        }
    }

    pub(crate) async fn connect(&mut self, session: Option<usize>) -> Result<Connection, Failure> {
        let application = self.application.as_ref().filter(|_| session.is_some());
        let mut connection = match self.reuse.connections.pop() {
            Some(connection) => connection,
            None => application.map_or(&self.target, |application| &application.target).connect().await?,
        };
        connection.roles = self.roles.clone();
        self.pids.extend(session.map(|session| (session, connection.pid)));
        Ok(connection)
    }

    /// If the administrator may allow it, the connection fires no triggers and checks no foreign keys.
    pub(crate) async fn connect_keeper(&mut self) -> Result<Connection, Failure> {
        if let Some(mut keeper) = self.reuse.keeper.take() {
            keeper.query("set row_security = off").await?;
            return Ok(keeper);
        }
        self.reuse.connections.clear();
        let is_replica = self.try_setting("session_replication_role", "replica").await?;
        let mut keeper = self.connect(None).await?;
        if is_replica {
            self.admin.query(&format!("alter database {} reset session_replication_role", self.name)).await?;
        }
        keeper.query("set row_security = off").await?;
        Ok(keeper)
    }

    /// Resets a connection, and tells whether it is as good as new. A custom setting that was once set stays an empty
    /// string, where a new connection has NULL.
    pub(crate) async fn discard(&self, connection: &mut Connection) -> Result<bool, Failure> {
        let report = if connection.reports_writes { REPORT_WRITES } else { "" };
        let names = Vec::from_iter(self.custom_settings.iter().cloned()).join(",");
        let left = match names.as_str() {
            "" => "select where false".into(),
            _ => format!("select 1 from unnest(array[{names}]) name where current_setting(name, true) = ''"),
        };
        Ok(connection.query(&format!("{DISCARD}{report}{left}")).await?.is_empty())
    }

    /// Writes what the planner knows about tables and indexes: for each, its oid, pages, rows and all-visible pages.
    async fn set_estimates(&mut self, numbers: &[f64]) -> Result<(), Failure> {
        let inside = match &mut self.inside {
            Some(inside) => inside,
            none => {
                let (database, search_path) = (Some(self.name.clone()), Some("pg_catalog".into()));
                none.insert(
                    patiently(Target { database, search_path, ..self.admin_target.clone() }.connect())
                        .await?,
                )
            }
        };
        let rows = numbers
            .as_chunks()
            .0
            .iter()
            .map(|[oid, pages, rows, visible]| format!("({oid}, {pages}, {rows}, {visible})"));
        let update = format!(
            "update pg_class set relpages = pages, reltuples = tuples, relallvisible = visible
             from (values {}) saved (id, pages, tuples, visible) where oid = id::oid and oid >= 16384; {REPORT_WRITES}",
            Vec::from_iter(rows).join(", ")
        );
        inside.query(&update).await.map(drop)
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Whether the server can be made to send its statistics at once.
    pub(crate) fn reports_writes(&self) -> bool {
        self.admin.reports_writes
    }

    /// Gives the lock watch the backend of each session, where others have opened the connections.
    pub(crate) fn watch(&mut self, pids: BTreeMap<usize, i32>) {
        self.pids = pids;
    }

    /// Ends these backends, and waits until they are gone. A stranger's backend that has one of the pids by now is in
    /// another database.
    pub(crate) async fn end_backends(&mut self, pids: &[i32]) -> Result<(), Failure> {
        let end = format!(
            "select pg_terminate_backend(pid) from pg_stat_activity where pid = any('{{{}}}') and datname = '{}'",
            Vec::from_iter(pids.iter().map(i32::to_string)).join(","),
            self.name
        );
        while !self.admin.query(&end).await?.is_empty() {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        Ok(())
    }

    pub(crate) fn session_of(&self, pid: i32) -> Option<usize> {
        self.pids.iter().find(|(_, known)| **known == pid).map(|(session, _)| *session)
    }

    /// Waits for a lock or for a safe snapshot. A wait for a stranger, such as autovacuum, ends by itself and does not count.
    pub(crate) async fn waits(&mut self) -> Result<Waits, Failure> {
        self.check_size().await?;
        let pids: Vec<String> = self.pids.values().map(i32::to_string).collect();
        let sql = format!(
            "select pid, unnest(pg_blocking_pids(pid) || pg_safe_snapshot_blocking_pids(pid)) from unnest('{{{}}}'::int[]) pid",
            pids.join(",")
        );
        let mut waits = BTreeMap::<usize, Vec<usize>>::new();
        for row in self.admin.query(&sql).await? {
            let mut sessions = row.iter().map(|pid| self.session_of(pid.parse().ok()?));
            if let (Some(Some(waiter)), Some(Some(blocker))) = (sessions.next(), sessions.next()) {
                waits.entry(waiter).or_default().push(blocker);
            }
        }
        Ok(waits.into_iter().collect())
    }

    pub(crate) async fn cancel(&mut self, session: usize) -> Result<(), Failure> {
        let Some(pid) = self.pids.get(&session) else { return Ok(()) };
        // The backend may have ended, and a stranger's may have its pid.
        let name = &self.name;
        let cancel = format!(
            "select pg_cancel_backend(pid) from pg_stat_activity where pid = {pid} and datname = '{name}'"
        );
        self.admin.query(&cancel).await.map(drop)
    }

    pub(crate) async fn wipe(&mut self, connection: &mut super::Connection) -> Result<(), Failure> {
        connection.query(WIPE).await?;
        for role in self.roles.created() {
            let sql = format!("drop owned by {0}; drop role {0}", identifier(&role));
            // It fails if the transaction that created the role was rolled back.
            patiently(connection.execute(&sql, super::Hints::own(super::Kind::Other, Keep::Nothing))).await?;
            self.roles.forget(&role);
        }
        Ok(())
    }
}

/// Whether this SQL may create a role.
pub(crate) fn creates_roles(sql: &str) -> bool {
    roles::created_by(sql).next().is_some()
}

fn literal(text: &str) -> String {
    quote(text, Database::Postgres)
}

/// An SQL array that can also stand between dollar quotes.
fn text_array(texts: &BTreeSet<String>) -> String {
    let escape = |text: &String| text.replace('\\', "\\\\").replace('\'', "''").replace('$', "\\x24");
    let literals = Vec::from_iter(texts.iter().map(|text| format!("E'{}'", escape(text))));
    format!("array[{}]::text[]", literals.join(", "))
}
