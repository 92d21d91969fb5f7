//! A scratch database on MySQL or MariaDB, its login, and the lock watch.

mod connection;
mod named_locks;
mod scope;
mod snapshot;
mod stored_code;

use std::collections::BTreeMap;
use std::str::FromStr;

pub(crate) use connection::{Connection, Effect};
pub(crate) use snapshot::Snapshot;
use sqlx::mysql::MySqlConnectOptions;
pub(crate) use stored_code::needs_administrator;

use super::{Waits, name, patiently};
use crate::Failure;
use crate::syntax::dumped_database::refuse_database;
use crate::syntax::statement::Statement;

/// Everything within one database, except events, which would outlive the sessions.
const PRIVILEGES: &str = "select, insert, update, delete, create, drop, alter, index, references, trigger, \
    create view, show view, create routine, alter routine, execute, create temporary tables, lock tables";
/// An anonymous `''@'localhost'` would win over `'%'` alone.
const HOSTS: [&str; 2] = ["%", "localhost"];
const CONNECTIONS_MAX: usize = 32;

/// The process list shows a wait until the thread that got the lock has run again.
const STATE_LAG: std::time::Duration = std::time::Duration::from_millis(5);

/// `blocking_thread_id` names the thread that created the lock, which for a freshly inserted row is the waiter itself.
/// A transaction's table locks are always its own.
const ROW_LOCK_WAITS: &str =
    "select waiter.processlist_id, blocker.processlist_id from performance_schema.data_lock_waits
    join performance_schema.threads waiter on waiter.thread_id = requesting_thread_id
    left join performance_schema.data_locks held
        on held.engine_transaction_id = blocking_engine_transaction_id and held.lock_type = 'TABLE'
    left join performance_schema.threads blocker on blocker.thread_id = held.thread_id";
const OTHER_LOCK_WAITS: &str = "select id from information_schema.processlist where state like 'Waiting for%lock' or state = 'User lock'";

pub(crate) struct Scratch {
    pub version: String,
    admin: Connection,
    admin_options: MySqlConnectOptions,
    /// The scratch database, and the login that the script runs under.
    options: MySqlConnectOptions,
    name: String,
    has_login: bool,
    /// The connection id of each session.
    ids: BTreeMap<usize, u64>,
}

impl Scratch {
    /// The script gets a login of its own wherever possible, since one connection reaches every database of the server.
    pub(crate) async fn create(url: &str, untrusted: bool) -> Result<Self, Failure> {
        let admin_options = MySqlConnectOptions::from_str(url)
            .map_err(|error| Failure::Engine(format!("The URL of MySQL cannot be read: {error}.")))?
            .pipes_as_concat(false);
        let mut admin = patiently(Connection::open(&admin_options)).await?;
        let name = name::new();
        // The lock shows a sweep that this check is alive.
        admin.query(&format!("do get_lock('{name}', 0)")).await?;
        sweep(&mut admin).await;
        admin.query(&format!("create database {name}")).await.map_err(|error| {
            Failure::Engine(format!("No scratch database can be created; the login needs CREATE. {error}"))
        })?;
        let number = admin.version.split('-').next().unwrap_or_default();
        let mut scratch = Self {
            version: format!("{} {number}", if admin.is_mariadb() { "MariaDB" } else { "MySQL" }),
            admin,
            options: admin_options.clone().database(&name),
            admin_options,
            name,
            has_login: false,
            ids: BTreeMap::new(),
        };
        match scratch.prepare(untrusted).await {
            Ok(()) => Ok(scratch),
            Err(error) => scratch.remove().await.and(Err(error)),
        }
    }

    async fn prepare(&mut self, untrusted: bool) -> Result<(), Failure> {
        let blind = |cause: String| Failure::Engine(format!("Lock waits cannot be seen: {cause}"));
        self.waits().await.map_err(|error| {
            blind(format!("the login needs PROCESS, and on MySQL SELECT on performance_schema. {error}"))
        })?;
        if !self.admin.is_mariadb()
            && self.admin.query("select @@performance_schema").await?.concat() != ["1"]
        {
            return Err(blind("performance_schema is off.".into()));
        }
        match self.add_login().await {
            Err(error) if untrusted => Err(Failure::Engine(format!(
                "No login without privileges can be created for the script; that needs CREATE USER and GRANT OPTION. \
                 `interleave check` runs it under your own login. {error}"
            ))),
            _ => Ok(()),
        }
    }

    async fn add_login(&mut self) -> Result<(), Failure> {
        // The prefix satisfies password policies.
        let (name, password) = (self.name.clone(), format!("Aa1-{}", name::secret()));
        for host in HOSTS {
            let user = format!("'{name}'@'{host}'");
            let create = format!(
                "create user {user} identified by '{password}' with max_user_connections {CONNECTIONS_MAX}"
            );
            self.admin.query(&create).await?;
            self.has_login = true;
            self.admin.query(&format!("grant {PRIVILEGES} on `{name}`.* to {user}")).await?;
        }
        self.options = self.options.clone().username(&name).password(&password);
        Ok(())
    }

    pub(crate) fn has_own_login(&self) -> bool {
        self.options.get_username() == self.name
    }

    /// Refuses the first statement that names another database, or may change the server itself. That is for the login
    /// of `--engine`, which no privilege stops.
    pub(crate) async fn confine(
        &mut self,
        statements: impl IntoIterator<Item = &Statement>,
    ) -> Result<(), Failure> {
        let mut others = self.admin.query("show databases").await?.concat();
        others.retain(|other| *other != self.name && other != "information_schema");
        for statement in statements {
            refuse_database(statement, &others)?;
            scope::check(statement)?;
        }
        Ok(())
    }

    pub(crate) async fn connect(&mut self, session: Option<usize>) -> Result<Connection, Failure> {
        let connection = Connection::open(&self.options).await?;
        self.ids.extend(session.map(|session| (session, connection.id)));
        Ok(connection)
    }

    pub(crate) fn wipe_sql(&self) -> String {
        format!("drop database if exists {0}; create database {0}; use {0}", self.name)
    }

    fn session_of(&self, id: &str) -> Option<usize> {
        let id: u64 = id.parse().ok()?;
        self.ids.iter().find(|(_, known)| **known == id).map(|(session, _)| *session)
    }

    /// `information_schema.innodb_trx` is of no use here: it is a cache that never refreshes while it is polled.
    pub(crate) async fn waits(&mut self) -> Result<Waits, Failure> {
        let mut waits = BTreeMap::<usize, Vec<usize>>::new();
        if self.admin.is_mariadb() {
            let status = self.admin.query("show engine innodb status").await?.concat().concat();
            let holders: Vec<(usize, bool)> = lock_holders(&status)
                .filter_map(|(id, is_waiting)| Some((self.session_of(id)?, is_waiting)))
                .collect();
            for (waiter, _) in holders.iter().filter(|(_, is_waiting)| *is_waiting) {
                // MariaDB does not name the blocker, so it is known only where there is one candidate.
                let others = holders.iter().map(|(session, _)| *session).filter(|session| session != waiter);
                waits.insert(*waiter, if holders.len() == 2 { others.collect() } else { Vec::new() });
            }
        } else {
            for row in self.admin.query(ROW_LOCK_WAITS).await? {
                if let Some(waiter) = self.session_of(&row[0]) {
                    waits
                        .entry(waiter)
                        .or_default()
                        .extend(self.session_of(&row[1]).filter(|blocker| *blocker != waiter));
                }
            }
        }
        let mut others = self.admin.query(OTHER_LOCK_WAITS).await?;
        if others.iter().any(|row| self.session_of(&row[0]).is_some()) {
            tokio::time::sleep(STATE_LAG).await;
            others = self.admin.query(OTHER_LOCK_WAITS).await?;
        }
        for waiter in others.iter().filter_map(|row| self.session_of(&row[0])) {
            waits.entry(waiter).or_default();
        }
        Ok(waits.into_iter().collect())
    }

    pub(crate) async fn cancel(&mut self, session: usize) -> Result<(), Failure> {
        let Some(id) = self.ids.get(&session) else { return Ok(()) };
        // Behind a proxy the id may be a stranger's by now.
        let ours =
            format!("select 1 from information_schema.processlist where id = {id} and db = '{}'", self.name);
        if !self.admin.query(&ours).await?.is_empty() {
            self.admin.query(&format!("kill query {id}")).await?;
        }
        Ok(())
    }

    pub(crate) async fn remove(self) -> Result<(), Failure> {
        let name = &self.name;
        let dropped = async {
            // The first connection may have been cut off in the middle of a query.
            let mut admin = patiently(Connection::open(&self.admin_options)).await?;
            // A login may always end its own connections; the administrator may lack that privilege.
            let mut own = patiently(Connection::open(&self.options)).await.ok();
            let connections = format!(
                "select id from information_schema.processlist where db = '{name}' or user = '{name}'"
            );
            let own_id = own.as_ref().map(|own| own.id.to_string());
            for id in
                admin.query(&connections).await?.concat().into_iter().filter(|id| Some(id) != own_id.as_ref())
            {
                // It fails if the connection has ended meanwhile.
                drop(own.as_mut().unwrap_or(&mut admin).query(&format!("kill {id}")).await);
            }
            if let Some(own) = own {
                own.close().await;
            }
            for host in HOSTS.iter().filter(|_| self.has_login) {
                admin.query(&format!("drop user if exists '{name}'@'{host}'")).await?;
            }
            // Last, because a sweep finds the login by its database.
            admin.query(&format!("drop database if exists {name}")).await?;
            admin.close().await;
            Ok(())
        };
        let dropped = dropped.await;
        self.admin.close().await;
        dropped.map_err(|error: Failure| {
            Failure::Engine(format!("The scratch database {name} or its login could not be dropped. {error}"))
        })
    }
}

/// Drops what killed checks left behind. An error only means that it stays.
async fn sweep(admin: &mut Connection) {
    let list = format!("show databases like '{}%'", name::PREFIX);
    let names = admin.query(&list).await.unwrap_or_default().concat();
    let mut swept = 0;
    for name in names.iter().filter(|name| name::is_ours(name)) {
        if swept < name::SWEPT_MAX && is_unused(admin, name).await == Ok(true) {
            swept += 1;
            for host in HOSTS {
                drop(admin.query(&format!("drop user if exists '{name}'@'{host}'")).await);
            }
            drop(admin.query(&format!("drop database if exists {name}")).await);
        }
    }
}

async fn is_unused(admin: &mut Connection, name: &str) -> Result<bool, Failure> {
    let users =
        format!("select 1 from information_schema.processlist where db = '{name}' or user = '{name}'");
    // A node of a cluster does not see the locks and connections of the others.
    let cluster = "show variables where variable_name = 'wsrep_on' and value = 'ON'
        or variable_name = 'group_replication_group_name' and value <> ''";
    Ok(admin.query(&format!("select is_free_lock('{name}')")).await?.concat() == ["1"]
        && admin.query(&users).await?.is_empty()
        && admin.query(cluster).await?.is_empty())
}

/// The connection ids in InnoDB's status that hold or want locks, and whether each is waiting.
fn lock_holders(status: &str) -> impl Iterator<Item = (&str, bool)> {
    // The last deadlock is described earlier in the text, in the same words.
    let list = status.split_once("\nLIST OF TRANSACTIONS FOR EACH SESSION:").map_or("", |(_, list)| list);
    list.split("\n---TRANSACTION ").filter_map(|transaction| {
        let (head, rest) = transaction.split_once(" thread id ")?;
        let holds_locks = head.contains(" lock struct(s)") && !head.contains("\n0 lock struct(s)");
        holds_locks.then_some((rest.split(',').next()?, head.contains("\nLOCK WAIT ")))
    })
}
