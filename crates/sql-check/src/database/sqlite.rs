//! A confined SQLite database in a temporary folder.
//!
//! All connections share one thread. Where SQLite would sleep in its busy handler, the statement is parked instead, and
//! tried again when a transaction ends.

mod folder;
mod foreign_keys;
mod guard;
mod snapshot;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};

use rusqlite::config::DbConfig;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use rusqlite::limits::Limit;
use rusqlite::types::ValueRef;
use rusqlite::{ErrorCode, ffi};
pub(crate) use snapshot::Snapshot;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::words::Words;
use super::{Answer, Cause, Keep, SqlError, Waits, name};
use crate::limits::{RESULT_BYTES_MAX, SQLITE_BYTES_MAX, SQLITE_HEAP_BYTES_MAX, TABLES_BYTES_MAX};
use crate::value::{Value, identifier};
use crate::{Failure, Options};
use folder::Folder;
use foreign_keys::Watch;
use guard::Guard;
use parking_lot::{Mutex, MutexGuard};
use snapshot::Writes;
use text::clip_to;

/// Virtual machine instructions between two looks at the clock.
const INSTRUCTIONS_PER_LOOK: i32 = 500;
/// An error can quote a whole value.
const MESSAGE_CHARACTERS_MAX: usize = 1_000;
/// The names of the columns of one result. Without an alias, the name is the whole expression.
const NAMES_BYTES_MAX: usize = 2 * RESULT_BYTES_MAX;
const PAGE_BYTES: usize = 4096;
/// The time of these functions grows with the product of their arguments' sizes.
const SLOW_FUNCTIONS: &str = "trim ltrim rtrim instr replace like glob unhex json_patch jsonb_patch match";
/// The slowest of them, which take most of an hour for values of 1 MiB, and at most seconds for values of this size.
const TRIM: (&str, usize) = ("trim ltrim rtrim unhex", 64 * 1024);
const LIMITS: [(Limit, i32); 5] = [
    (Limit::SQLITE_LIMIT_COLUMN, 250),
    (Limit::SQLITE_LIMIT_ATTACHED, 0),
    (Limit::SQLITE_LIMIT_VDBE_OP, 250_000),
    (Limit::SQLITE_LIMIT_TRIGGER_DEPTH, 50),
    (Limit::SQLITE_LIMIT_LIKE_PATTERN_LENGTH, 1_000),
];
/// Pragmas that stay within the connection or the scratch database.
const ALLOWED_PRAGMAS: &str = "foreign_keys defer_foreign_keys recursive_triggers query_only read_uncommitted \
    case_sensitive_like ignore_check_constraints legacy_alter_table user_version application_id data_version table_info \
    table_xinfo table_list index_list index_info index_xinfo foreign_key_list foreign_key_check integrity_check quick_check";
/// Pragmas that applications set and that are fixed here. Setting one does nothing.
const FIXED_PRAGMAS: &str = "journal_mode synchronous busy_timeout cache_size page_size temp_store mmap_size auto_vacuum \
    wal_autocheckpoint journal_size_limit encoding optimize";

thread_local! {
    /// Set by the busy handler, which SQLite calls only where waiting can help.
    static WOULD_WAIT: Cell<bool> = const { Cell::new(false) };
}

pub(crate) fn version() -> String {
    format!("SQLite {}", rusqlite::version())
}

/// The write lock, as the connections see it.
#[derive(Default)]
struct Lock {
    holder: Cell<Option<usize>>,
    waiters: RefCell<Vec<usize>>,
    released: Notify,
}

pub(crate) struct Scratch {
    /// Whether SQLite may take an unknown `"name"` for a string, as it does by default. That hides a misspelt column.
    pub takes_quoted_strings: bool,
    /// Whether new connections enforce foreign keys. If nothing has chosen, they do, and each answer says if one acted.
    pub foreign_keys: Option<bool>,
    folder: Folder,
    lock: Rc<Lock>,
    writes: Arc<Mutex<Writes>>,
    guard: Option<Rc<Guard>>,
    value_bytes_max: usize,
    timeout: Duration,
    cancel: CancellationToken,
}

impl Scratch {
    pub(crate) fn create(options: &Options) -> Result<Self, Failure> {
        let parent = std::env::temp_dir();
        folder::sweep(&parent);
        let path = parent.join(name::new());
        let folder = Folder::create(&path).map_err(|error| {
            Failure::Engine(format!("The scratch folder {} cannot be created: {error}.", path.display()))
        })?;
        Ok(Self {
            takes_quoted_strings: false,
            foreign_keys: None,
            folder,
            lock: Rc::default(),
            writes: Arc::default(),
            guard: None,
            value_bytes_max: RESULT_BYTES_MAX,
            timeout: options.statement_timeout,
            cancel: options.cancel.clone(),
        })
    }

    /// Makes the limits hold inside function calls too. That costs a thread switch for each statement, so a trusted
    /// script pays it only if it may call a slow function.
    pub(crate) fn guard(&mut self, script: &Words, untrusted: bool) -> Result<(), Failure> {
        if untrusted && guard::abandoned() >= guard::ABANDONED_MAX {
            return Err(Failure::Engine(
                "SQLite is still busy with statements that outlasted their limit; try again later.".into(),
            ));
        }
        if untrusted {
            // One statement can hold thousands of values. SQLite has no such limit for a single connection.
            let limit = format!("pragma hard_heap_limit = {SQLITE_HEAP_BYTES_MAX}");
            rusqlite::Connection::open_in_memory()
                .and_then(|any| any.execute_batch(&limit))
                .map_err(unusable)?;
        }
        if untrusted && script.has_any(TRIM.0) {
            self.value_bytes_max = TRIM.1;
        }
        if untrusted || script.has_any(SLOW_FUNCTIONS) {
            let unstarted = |error| Failure::Engine(format!("SQLite's thread cannot be started: {error}."));
            self.guard = Some(Rc::new(Guard::start().map_err(unstarted)?));
        }
        Ok(())
    }

    pub(crate) fn connect(&self, session: Option<usize>) -> Result<Connection, Failure> {
        let started = Arc::new(Mutex::new(Instant::now()));
        let foreign_keys = Arc::new(Watch::new(self.foreign_keys.is_some()));
        let inner = self.open(Arc::clone(&started), Arc::clone(&foreign_keys)).map_err(unusable)?;
        Ok(Connection {
            inner: Arc::new(Mutex::new(inner)),
            foreign_keys,
            session,
            in_transaction: false,
            lock: Rc::clone(&self.lock),
            writes: Arc::clone(&self.writes),
            guard: self.guard.clone(),
            started,
            value_bytes_max: self.value_bytes_max,
            timeout: self.timeout,
            cancel: self.cancel.clone(),
        })
    }

    fn open(
        &self,
        started: Arc<Mutex<Instant>>,
        foreign_keys: Arc<Watch>,
    ) -> rusqlite::Result<rusqlite::Connection> {
        let mut connection = rusqlite::Connection::open(self.folder.path.join("scratch.db"))?;
        let pages = SQLITE_BYTES_MAX / PAGE_BYTES;
        let is_enforced = self.foreign_keys.unwrap_or(true);
        connection.execute_batch(&format!(
            "pragma synchronous = off; pragma page_size = {PAGE_BYTES}; pragma journal_mode = wal;
             pragma foreign_keys = {is_enforced}; pragma max_page_count = {pages}; pragma temp.max_page_count = {pages};"
        ))?;
        connection.set_prepared_statement_cache_capacity(64);
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DML, self.takes_quoted_strings)?;
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DQS_DDL, self.takes_quoted_strings)?;
        for (limit, value) in
            LIMITS.into_iter().chain([(Limit::SQLITE_LIMIT_LENGTH, self.value_bytes_max as i32)])
        {
            connection.set_limit(limit, value)?;
        }
        connection.busy_handler(Some(|_| {
            WOULD_WAIT.set(true);
            false
        }))?;
        let (timeout, cancel) = (self.timeout, self.cancel.clone());
        let is_over = move || cancel.is_cancelled() || started.lock().elapsed() > timeout;
        connection.progress_handler(INSTRUCTIONS_PER_LOOK, Some(is_over))?;
        let writes = Arc::clone(&self.writes);
        connection.authorizer(Some(move |context: AuthContext<'_>| {
            writes.lock().record(&context);
            foreign_keys.record(&context);
            authorize(context)
        }))?;
        Ok(connection)
    }

    pub(crate) fn holder(&self) -> Option<usize> {
        self.lock.holder.get()
    }

    pub(crate) fn waits(&self) -> Waits {
        let holder = Vec::from_iter(self.lock.holder.get());
        self.lock.waiters.borrow().iter().map(|waiter| (*waiter, holder.clone())).collect()
    }
}

fn unusable(error: rusqlite::Error) -> Failure {
    Failure::Engine(format!("The scratch database cannot be used: {error}."))
}

fn authorize(context: AuthContext<'_>) -> Authorization {
    let is_in =
        |list: &str, name: &str| list.split_whitespace().any(|listed| listed.eq_ignore_ascii_case(name));
    match context.action {
        // VACUUM attaches its target, so this denies VACUUM INTO as well.
        AuthAction::Attach { .. } | AuthAction::Unknown { code: ffi::SQLITE_ATTACH, .. } => {
            Authorization::Deny
        }
        AuthAction::Function { function_name } if is_in("load_extension fts3_tokenizer", function_name) => {
            Authorization::Deny
        }
        AuthAction::Pragma { pragma_name, pragma_value } if is_in(FIXED_PRAGMAS, pragma_name) => {
            if pragma_value.is_some() {
                Authorization::Ignore
            } else {
                Authorization::Allow
            }
        }
        AuthAction::Pragma { pragma_name, .. } if !is_in(ALLOWED_PRAGMAS, pragma_name) => Authorization::Deny,
        _ => Authorization::Allow,
    }
}

pub(crate) struct Connection {
    /// A thread that was left behind keeps it locked.
    inner: Arc<Mutex<rusqlite::Connection>>,
    foreign_keys: Arc<Watch>,
    session: Option<usize>,
    in_transaction: bool,
    lock: Rc<Lock>,
    writes: Arc<Mutex<Writes>>,
    guard: Option<Rc<Guard>>,
    started: Arc<Mutex<Instant>>,
    value_bytes_max: usize,
    timeout: Duration,
    cancel: CancellationToken,
}

impl Connection {
    pub(crate) fn in_transaction(&self) -> bool {
        self.in_transaction
    }

    /// Whether foreign keys are on, if the script has switched them on or off for this connection.
    pub(crate) async fn chosen_foreign_keys(&mut self) -> Result<Option<bool>, Failure> {
        if !self.foreign_keys.is_chosen() {
            return Ok(None);
        }
        Ok(Some(self.query("pragma foreign_keys").await?.concat() == ["1"]))
    }

    fn writes(&self) -> MutexGuard<'_, Writes> {
        self.writes.lock()
    }

    /// Runs several of our own statements, which must succeed.
    pub(crate) fn run_batch(&self, sql: &str) -> Result<(), Failure> {
        *self.started.lock() = Instant::now();
        self.inner.lock().execute_batch(sql).map_err(unusable)
    }

    /// Makes the authorizer see each statement again.
    pub(crate) fn forget_statements(&self) {
        self.with(rusqlite::Connection::flush_prepared_statement_cache);
    }

    /// Switches triggers and foreign keys on or off for this connection.
    async fn enforce(&mut self, is_on: bool) -> Result<(), Failure> {
        let switched =
            self.with(move |inner| inner.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_TRIGGER, is_on));
        switched.transpose().map_err(unusable)?;
        self.query(&format!("pragma foreign_keys = {is_on}")).await.map(drop)
    }

    /// Runs one of our own queries, which must succeed.
    async fn query(&mut self, sql: &str) -> Result<Vec<Vec<String>>, Failure> {
        self.execute(sql, Keep::Table).await?.strings()
    }

    /// Calls SQLite. Returns none if the call has outlasted a limit.
    fn with<T: Send + 'static>(
        &self,
        work: impl FnOnce(&rusqlite::Connection) -> T + Send + 'static,
    ) -> Option<T> {
        let started = Instant::now();
        *self.started.lock() = started;
        let Some(guard) = &self.guard else { return Some(work(&self.inner.lock())) };
        let inner = Arc::clone(&self.inner);
        guard.run(
            move || work(&inner.lock()),
            || self.cancel.is_cancelled() || started.elapsed() > self.timeout,
        )
    }

    pub(crate) async fn execute(&mut self, sql: &str, keep: Keep) -> Result<Answer, Failure> {
        loop {
            let owned = sql.to_owned();
            let foreign_keys = Arc::clone(&self.foreign_keys);
            let attempted = self.with(move |inner| {
                WOULD_WAIT.set(false);
                let observed = foreign_keys.observe(inner, &owned, || attempt(inner, &owned, keep));
                (observed, WOULD_WAIT.get(), !inner.is_autocommit())
            });
            if self.cancel.is_cancelled() {
                return Err(Failure::Cancelled);
            }
            let Some(((result, has_foreign_key_acted), would_wait, in_transaction)) = attempted else {
                return Ok(Answer::failed(SqlError::timeout(self.timeout)));
            };
            self.in_transaction = in_transaction;
            let (mut answer, writes) =
                result.unwrap_or_else(|error| (Answer::failed(self.explain(sql, &error)), false));
            answer.has_unchosen_foreign_key = has_foreign_key_acted;
            // A write to a temporary table takes no lock, but looks the same here. Only the blocker's name can be wrong then.
            if writes && in_transaction {
                self.lock.holder.set(self.lock.holder.get().or(self.session));
            }
            let is_busy = answer.error.as_ref().is_some_and(|error| error.cause == Cause::Conflict);
            if let Some(session) = self.session.filter(|_| is_busy && would_wait) {
                self.lock.waiters.borrow_mut().push(session);
                self.lock.released.notified().await;
                continue;
            }
            if !in_transaction {
                self.lock.holder.set(self.lock.holder.get().filter(|holder| Some(*holder) != self.session));
                self.lock.waiters.borrow_mut().clear();
                self.lock.released.notify_waiters();
            }
            return Ok(answer);
        }
    }

    fn explain(&self, sql: &str, error: &rusqlite::Error) -> SqlError {
        let message = match error {
            rusqlite::Error::InvalidParameterCount(..) => {
                "the statement has a placeholder such as ? or $1; write a value or a :variable instead".into()
            }
            // Its own text would repeat the statement.
            rusqlite::Error::SqlInputError { msg, .. } => clip_to(msg, MESSAGE_CHARACTERS_MAX),
            _ => clip_to(&error.to_string(), MESSAGE_CHARACTERS_MAX),
        };
        let has = |pieces: &[&str]| pieces.iter().any(|piece| message.contains(piece));
        let (code, cause) = match error.sqlite_error_code() {
            Some(ErrorCode::DatabaseBusy) => ("SQLITE_BUSY", Cause::Conflict),
            Some(ErrorCode::ConstraintViolation) => ("SQLITE_CONSTRAINT", Cause::Data),
            Some(ErrorCode::TypeMismatch) => ("SQLITE_MISMATCH", Cause::Data),
            Some(ErrorCode::ReadOnly) => ("SQLITE_READONLY", Cause::Data),
            Some(ErrorCode::OperationInterrupted) => return SqlError::timeout(self.timeout),
            Some(ErrorCode::DiskFull) => {
                return SqlError::limit(format!(
                    "the database is larger than the limit of {} MiB",
                    SQLITE_BYTES_MAX >> 20
                ));
            }
            Some(ErrorCode::OutOfMemory) => {
                let limit = SQLITE_HEAP_BYTES_MAX >> 20;
                return SqlError::limit(format!("SQLite needs more memory than the limit of {limit} MiB"));
            }
            Some(ErrorCode::TooBig) if self.value_bytes_max == TRIM.1 => {
                let limit = TRIM.1 / 1024;
                return SqlError::limit(format!(
                    "a value is larger than the limit of {limit} KiB for untrusted scripts that use trim or unhex"
                ));
            }
            Some(ErrorCode::TooBig) => {
                return SqlError::limit("a value is larger than the limit of 1 MiB".into());
            }
            _ if has(&["not authorized", "authorization denied", "too many attached"]) => {
                let denied = "ATTACH, VACUUM, extensions and most pragmas are not allowed in a script";
                return SqlError::limit(format!("not authorized: {denied}"));
            }
            _ if has(&["integer overflow", "malformed JSON"]) => ("SQLITE_ERROR", Cause::Data),
            _ if has(&["no such table", "no such column", "no such index", "already exists"]) => {
                ("SQLITE_ERROR", Cause::Name)
            }
            _ => ("SQLITE_ERROR", Cause::Script),
        };
        let near =
            message.strip_prefix("near \"").and_then(|rest| rest.split_once("\": ")).map(|(near, _)| near);
        let offset =
            near.filter(|near| sql.matches(near).count() == 1).and_then(|near| sql.split(near).next());
        SqlError {
            code: code.into(),
            state: String::new(),
            offset: offset.map(|before| before.chars().count()),
            message,
            cause,
        }
    }
}

/// The answer, and whether the statement writes.
fn attempt(connection: &rusqlite::Connection, sql: &str, keep: Keep) -> rusqlite::Result<(Answer, bool)> {
    let mut statement = match connection.prepare_cached(sql) {
        Err(rusqlite::Error::MultipleStatement) => {
            return connection.execute_batch(sql).map(|()| (Answer::default(), false));
        }
        prepared => prepared?,
    };
    let (mut answer, writes) = (Answer::default(), !statement.readonly());
    if statement.column_names().map(str::len).sum::<usize>() > NAMES_BYTES_MAX {
        let cause = format!("the columns' names are larger than the limit of {} MiB", NAMES_BYTES_MAX >> 20);
        return Ok((Answer::failed(SqlError::limit(cause)), false));
    }
    let mut rows = statement.query([])?;
    while let Some(row) = rows.next()? {
        answer.row_count += 1;
        if let Err(error) = answer.push(values(row)?, keep) {
            return Ok((Answer::failed(error), false));
        }
    }
    drop(rows);
    answer.columns = statement.column_names().map(str::to_owned).collect();
    if writes && answer.columns.is_empty() {
        answer.row_count = connection.changes();
    }
    Ok((answer, writes))
}

/// A row that is too large for any result is cut short, where it is still too large.
fn values(row: &rusqlite::Row<'_>) -> rusqlite::Result<Vec<Value>> {
    let (mut values, mut bytes) = (Vec::new(), 0);
    for index in 0..row.as_ref().column_count() {
        let value = value(row.get_ref(index)?);
        bytes += value.size();
        values.push(value);
        if bytes > TABLES_BYTES_MAX {
            break;
        }
    }
    Ok(values)
}

fn value(value: ValueRef<'_>) -> Value {
    match value {
        ValueRef::Null => Value::Null,
        ValueRef::Integer(number) => Value::Number(number.to_string()),
        ValueRef::Real(number) => Value::number(format!("{number:?}")),
        ValueRef::Text(text) => Value::Text(String::from_utf8_lossy(text).into_owned()),
        ValueRef::Blob(bytes) => Value::Bytes(bytes.to_vec()),
    }
}

pub(crate) async fn wipe(connection: &mut super::Connection) -> Result<(), Failure> {
    let super::Connection::Sqlite(connection) = connection else { return Ok(()) };
    let list = r"select iif(type = 'view', 'view', 'table'), name from pragma_table_list
        where schema = 'main' and type <> 'shadow' and name not like 'sqlite\_%' escape '\'";
    let drops = connection.query(list).await?;
    let drops: String = drops.iter().map(|row| format!("drop {} {};", row[0], identifier(&row[1]))).collect();
    connection.enforce(false).await?;
    connection
        .query(&format!("begin; {drops} pragma user_version = 0; pragma application_id = 0; commit"))
        .await?;
    connection.enforce(true).await
}
