//! Runs the setup, and decides what of it must be repeated for each run.

use super::{Harness, connected, creates_roles, execute, fault};
use crate::database::catalog::Relation;
use crate::database::snapshot::{Snapshot, Workload};
use crate::database::words::Words;
use crate::database::{Connection, Hints, Keep, Scratch, SqlError, mysql};
use crate::syntax::statement::{Kind, Statement};
use crate::{Database, Failure};

const CLOCKS: &str = "now current_timestamp current_time current_date localtime localtimestamp clock_timestamp \
    statement_timestamp transaction_timestamp timeofday sysdate curtime curdate utc_timestamp utc_date utc_time \
    unix_timestamp unixepoch";
/// SQLite reads the clock where these have no argument.
const BARE_CLOCKS: [&str; 3] = ["time()", "date()", "julianday()"];
/// With one of these a run may change what a snapshot neither sees nor restores.
const UNRESTORABLE: &str = "track_counts pg_stat_reset pg_stat_reset_single_table_counters";
/// Extensions that need a superuser and only observe the server.
const MONITORS: &str =
    "pg_stat_statements pg_buffercache pgstattuple pg_prewarm pg_repack pgaudit adminpack amcheck";
/// Settings of dumps and migrations, which are meant for the setup alone.
const SETUP_SETTINGS: &str = "statement_timeout lock_timeout idle_in_transaction_session_timeout transaction_timeout \
    client_encoding standard_conforming_strings check_function_bodies xmloption client_min_messages row_security \
    default_tablespace default_table_access_method default_with_oids escape_string_warning search_path names \
    character_set_client character_set_results collation_connection foreign_key_checks unique_checks sql_notes \
    journal_mode synchronous busy_timeout user_version application_id session_replication_role \
    local constraints";

impl<'a> Harness<'a> {
    /// Runs the setup for the first time, reads the catalog, and takes the snapshot if there can be one.
    ///
    /// Saved rows grow older. So if the sessions read a clock, and the setup's last writes store one, the snapshot is taken
    /// before those, and they are repeated after each restore.
    pub(super) async fn set_up_first(&mut self) -> Result<(), Failure> {
        let setup = &self.script.setup[..];
        let only_writes = |statement: &Statement| {
            matches!(statement.kind, Kind::Write | Kind::Begin | Kind::Commit)
                || statement.kind == Kind::Read && statement.has("setval")
        };
        let (head, mut tail) =
            setup.split_at(setup.iter().rposition(|one| !only_writes(one)).map_or(0, |last| last + 1));
        self.builder = Some(self.scheduler.scratch.connect(None).await?);
        let opened = self.run_statements(head, None).await?;
        if opened.is_some() || !setup.iter().chain(self.statements()).any(|one| reads_clock(&one.sql)) {
            let opened = self.run_statements(std::mem::take(&mut tail), opened).await?;
            is_closed(opened)?;
        }
        self.keep_search_path().await?;
        self.keep_foreign_keys().await?;
        self.keeper = Some(self.scheduler.scratch.connect_keeper().await?);
        self.hand_over().await?;
        self.read_catalog().await?;
        let clocks = Clocks::new(self);
        let ages = |statements: &[Statement]| statements.iter().any(|statement| clocks.ages(statement));
        let is_restorable = self.is_restorable() && !ages(&setup[..setup.len() - tail.len()]);
        if is_restorable && ages(tail) {
            self.repeated = tail;
            self.take_snapshot().await?;
            self.repeat().await?;
            if self.snapshot.is_some() {
                return Ok(());
            }
            self.repeated = &[];
            return self.reset_builder().await;
        }
        is_closed(self.run_statements(tail, None).await?)?;
        self.reset_builder().await?;
        // A trigger may have created a table.
        if !tail.is_empty() && !self.catalog.functions.is_empty() {
            self.hand_over().await?;
            self.read_catalog().await?;
        }
        if is_restorable { self.take_snapshot().await } else { Ok(()) }
    }

    /// Runs the whole setup in an empty database.
    pub(super) async fn set_up(&mut self) -> Result<(), Failure> {
        is_closed(self.run_statements(&self.script.setup, None).await?)?;
        self.reset_builder().await?;
        self.hand_over().await
    }

    /// Runs the writes that the snapshot lacks.
    pub(super) async fn repeat(&mut self) -> Result<(), Failure> {
        if !self.repeated.is_empty() {
            is_closed(self.run_statements(self.repeated, None).await?)?;
            connected(&mut self.builder)?.report_writes().await?;
        }
        Ok(())
    }

    /// Returns the statement that began the transaction that is open afterwards.
    async fn run_statements(
        &mut self,
        statements: &'a [Statement],
        mut opened: Option<&'a Statement>,
    ) -> Result<Option<&'a Statement>, Failure> {
        for statement in statements {
            let hints = Hints::of(statement, Keep::Nothing);
            let answer = execute(&mut self.builder, self.options, &statement.sql, hints).await?;
            if answer.has_unchosen_foreign_key {
                self.unchosen_foreign_key.get_or_insert(statement.place);
            }
            let mut error = answer.error;
            if let Some(sql) = error
                .as_ref()
                .and_then(|error| for_user_triggers(statement, error))
                .filter(|_| opened.is_none())
            {
                error = execute(&mut self.builder, self.options, &sql, hints).await?.error;
            }
            if let (Scratch::Mysql(scratch), Some(Connection::Mysql(builder)), Some(refusal)) =
                (&mut self.scheduler.scratch, &mut self.builder, &error)
                && !self.options.untrusted
                && scratch.has_own_login()
                && mysql::needs_administrator(statement, refusal)
            {
                error = scratch.run_as_administrator(statement, builder).await?.error;
            }
            // In a transaction, PostgreSQL would refuse all that follows.
            if let Some(error) = error.filter(|error| opened.is_some() || !is_harmless(statement, error)) {
                return Err(fault(statement, &statement.sql, "the setup failed: ", &error).into());
            }
            let is_open = connected(&mut self.builder)?.in_transaction();
            opened = opened.or(Some(statement)).filter(|_| is_open);
        }
        Ok(opened)
    }

    pub(super) async fn reset_builder(&mut self) -> Result<(), Failure> {
        let keeps_no_state = |statement: &Statement| {
            (statement.kind == Kind::Write
                || statement.starts_with(&["create"])
                || statement.starts_with(&["alter"]))
                && !["temp", "temporary", ";"].iter().any(|word| statement.has(word))
        };
        if !self.script.setup.iter().all(keeps_no_state) {
            self.scheduler.scratch.reset(connected(&mut self.builder)?, None).await?;
        }
        Ok(())
    }

    /// Gives later connections the search path that the setup has left. An old dump ends with the path of its last schema,
    /// so `public` stays on it.
    async fn keep_search_path(&mut self) -> Result<(), Failure> {
        let Scratch::Postgres(scratch) = &mut self.scheduler.scratch else { return Ok(()) };
        let changed =
            "select setting from pg_catalog.pg_settings where name = 'search_path' and setting <> reset_val";
        if self.script.mentions(&["search_path", "set schema"]) {
            let path = connected(&mut self.builder)?.query(changed).await?.concat().concat();
            if !path.trim_matches('"').is_empty() {
                let has_public = path.split(',').any(|schema| schema.trim().trim_matches('"') == "public");
                scratch.set_search_path(if has_public { path } else { format!("{path}, public") });
            }
        }
        Ok(())
    }

    /// Gives later connections the `PRAGMA foreign_keys` that the setup has left.
    async fn keep_foreign_keys(&mut self) -> Result<(), Failure> {
        if let (Scratch::Sqlite(scratch), Some(Connection::Sqlite(builder))) =
            (&mut self.scheduler.scratch, &mut self.builder)
            && !self.script.starts_with_foreign_keys
        {
            scratch.foreign_keys = builder.chosen_foreign_keys().await?;
        }
        Ok(())
    }

    /// Whether the setup has switched SQLite's foreign keys off for the sessions.
    pub(crate) fn has_foreign_keys_off(&self) -> bool {
        matches!(&self.scheduler.scratch, Scratch::Sqlite(scratch) if scratch.foreign_keys == Some(false))
    }

    /// Sentences for the report.
    pub(crate) fn notes(&self) -> Vec<String> {
        let is_lost = |statement: &&Statement| {
            let sets = statement.starts_with(&["set"])
                || statement.starts_with(&["pragma"]) && !statement.has("foreign_keys")
                || statement.kind == Kind::Read && statement.has("set_config");
            sets && !statement.sql.contains('@') && !Words::of([&*statement.sql]).has_any(SETUP_SETTINGS)
        };
        let lines =
            Vec::from_iter(self.script.setup.iter().filter(is_lost).map(|statement| statement.place.line));
        let note = |line| {
            format!(
                "The setting on line {line} applies only to the setup. If the sessions need it, put it into each of them."
            )
        };
        let mut notes: Vec<String> = lines.iter().take(3).map(note).collect();
        // The output of `.dump` begins with that pragma, so the user may not know of it.
        if self.has_foreign_keys_off() {
            notes.push(
                "Foreign keys are off in the sessions, because the setup leaves PRAGMA foreign_keys off."
                    .into(),
            );
        }
        notes
    }

    /// The statements of the sessions and the invariants.
    pub(super) fn statements(&self) -> impl Iterator<Item = &'a Statement> + use<'a> {
        self.script.statements().chain(self.script.invariants.iter().map(|invariant| &invariant.query))
    }

    fn is_restorable(&self) -> bool {
        const BEYOND_ROWS: &str =
            "create alter drop rename grant revoke prepare execute analyze vacuum optimize cluster reindex";
        let (script, is_postgres) = (self.script, self.script.database == Database::Postgres);
        let goes_beyond_rows = |statement: &Statement| {
            let is_temporary =
                statement.tokens.get(1).is_some_and(|token| token.is_any(&["temp", "temporary"]));
            // PostgreSQL's statistics show what a prepared statement did.
            let is_seen =
                is_postgres && (statement.starts_with(&["prepare"]) || statement.starts_with(&["execute"]));
            statement.kind == Kind::Other
                && !((is_temporary || is_seen) && !statement.has(";"))
                && Words::of([&*statement.sql]).has_any(BEYOND_ROWS)
        };
        let may_create_roles = creates_roles(script) && !self.catalog.functions.is_empty();
        let has_statistics = script.database == Database::Mysql
            && script.setup.iter().any(|one| one.starts_with(&["analyze"]));
        !(self.statements().any(goes_beyond_rows)
            || may_create_roles
            || has_statistics
            || Words::of([&*script.text]).has_any(UNRESTORABLE))
    }

    /// A snapshot that cannot be taken only costs time.
    async fn take_snapshot(&mut self) -> Result<(), Failure> {
        let statements = || self.statements().chain(self.repeated);
        let workload = Workload {
            writes: Words::of(statements().filter(|one| one.kind != Kind::Read).map(|one| &*one.sql)),
            all: Words::of(statements().map(|one| &*one.sql)),
        };
        connected(&mut self.builder)?.report_writes().await?;
        let taken = Snapshot::take(connected(&mut self.keeper)?, &self.catalog, &workload);
        match self.options.cancel.run_until_cancelled(taken).await.ok_or(Failure::Cancelled)? {
            Ok(snapshot) => self.snapshot = snapshot,
            Err(failure) => {
                tracing::debug!("the setup will run again for each run: {failure}");
                self.renew_keeper().await?;
            }
        }
        Ok(())
    }
}

/// What is needed to tell whether the age of the setup's rows matters.
struct Clocks<'h> {
    relations: &'h [Relation],
    functions: &'h [String],
    /// The words of the sessions and the invariants.
    used: Words,
    are_read: bool,
    /// A function, view, trigger, rule or policy reads a clock.
    is_in_code: bool,
}

impl<'h> Clocks<'h> {
    fn new(harness: &'h Harness<'_>) -> Self {
        let setup = || harness.script.setup.iter().filter(|statement| reads_clock(&statement.sql));
        let mut clocks = Self {
            relations: &harness.catalog.relations,
            functions: &harness.catalog.functions,
            used: Words::of(harness.statements().map(|statement| &*statement.sql)),
            are_read: harness.statements().any(|statement| reads_clock(&statement.sql)),
            is_in_code: setup().any(defines_code),
        };
        let updates_itself =
            harness.script.database == Database::Mysql && setup().any(|one| one.has_pair("on", "update"));
        clocks.are_read |= clocks.is_in_code && clocks.runs_code(&clocks.used)
            || updates_itself && clocks.has_default(&clocks.used);
        clocks
    }

    fn named(&self, words: &Words) -> Vec<&'h Relation> {
        self.relations.iter().filter(|relation| words.has(&relation.word)).collect()
    }

    fn runs_code(&self, words: &Words) -> bool {
        self.functions.iter().any(|function| words.has(function))
            || self.named(words).iter().any(|one| !one.is_plain)
    }

    fn has_default(&self, words: &Words) -> bool {
        self.named(words).iter().any(|relation| reads_clock(&relation.expressions))
    }

    /// Whether this statement of the setup may store a time that the sessions compare with the clock.
    fn ages(&self, statement: &Statement) -> bool {
        let stores_rows = matches!(statement.kind, Kind::Read | Kind::Write)
            || ["call", "do", "copy"].iter().any(|verb| statement.starts_with(&[verb]))
            || statement.starts_with(&["set"]) && statement.sql.contains('@')
            || statement.starts_with(&["create"])
                && statement.has("select")
                && (!defines_code(statement) || statement.has("materialized"));
        if !self.are_read || !stores_rows {
            return false;
        }
        let words = Words::of([&*statement.sql]);
        let stores_time = reads_clock(&statement.sql)
            || self.has_default(&words)
            || self.is_in_code && self.runs_code(&words);
        let named = self.named(&words);
        let is_used = named.is_empty() || named.iter().any(|relation| self.used.has(&relation.word));
        stores_time && (is_used || self.runs_code(&self.used) || self.runs_code(&words))
    }
}

fn reads_clock(sql: &str) -> bool {
    Words::of([sql]).has_any(CLOCKS) || BARE_CLOCKS.iter().any(|call| sql.to_lowercase().contains(call))
}

/// The words before the first parenthesis decide. A dump may have them in executable comments.
pub(super) fn defines_code(statement: &Statement) -> bool {
    let head = Words::of(statement.sql.split('(').next());
    head.has("create") && head.has_any("function procedure trigger view rule policy package")
}

fn is_closed(opened: Option<&Statement>) -> Result<(), Failure> {
    opened.map_or(Ok(()), |begin| {
        Err(begin.place.error("the setup leaves this transaction open; add COMMIT").into())
    })
}

/// `pg_dump --disable-triggers` needs a superuser to switch foreign keys off too. Valid rows load the same with them on.
fn for_user_triggers(statement: &Statement, error: &SqlError) -> Option<String> {
    let is_denied = error.code == "42501" && statement.starts_with(&["alter", "table"]);
    let ends_with_all =
        matches!(&statement.tokens[..], [.., trigger, all] if trigger.is("trigger") && all.is("all"));
    let start = statement.sql.get(..statement.sql.len().checked_sub("all".len())?)?;
    (is_denied && ends_with_all).then(|| format!("{start}user"))
}

/// Whether the error is that of a dump's line which needs a newer server or a privilege, and changes no session's result.
fn is_harmless(statement: &Statement, error: &SqlError) -> bool {
    let starts = |words: &[&str]| statement.starts_with(words);
    let is_optional = starts(&["comment", "on"])
        || starts(&["security", "label"])
        || starts(&["create", "publication"])
        || starts(&["alter", "publication"])
        || starts(&["create", "extension"]) && Words::of([&*statement.sql]).has_any(MONITORS);
    match error.code.as_str() {
        // An unknown setting or object.
        "42704" => starts(&["set"]) || is_optional,
        "42501" => is_optional || starts(&["set", "session", "authorization"]),
        "22023" => starts(&["set", "session", "authorization"]),
        _ => false,
    }
}
