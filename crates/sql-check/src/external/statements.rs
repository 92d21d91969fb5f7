//! Tells what the statements of another program do, as far as their tokens and the catalog show it.

use std::collections::HashSet;
use std::hash::{Hash, Hasher};

use xxhash_rust::xxh3::Xxh3Default;

use crate::Database;
use crate::conflicts::{self, Footprint};
use crate::database::catalog::Catalog;
use crate::failure::Place;
use crate::syntax::statement::{self, Kind, Statement};
use crate::syntax::tokens::{Class, Token, tokenize};

/// Statements that change only their own connection.
const LOCAL: [&str; 11] = [
    "set",
    "reset",
    "show",
    "discard",
    "deallocate",
    "prepare",
    "listen",
    "unlisten",
    "savepoint",
    "release",
    "close",
];
/// Built-in functions whose effect other connections can notice, besides advisory locks.
const EFFECTIVE: [&str; 12] = [
    "nextval",
    "setval",
    "pg_notify",
    "lo_create",
    "lo_creat",
    "lo_from_bytea",
    "lo_import",
    "lo_put",
    "lowrite",
    "lo_truncate",
    "lo_truncate64",
    "lo_unlink",
];
/// Built-in functions that read a large object. `lo_open` also takes the snapshot for later reads.
const LARGE_OBJECT_READS: [&str; 6] = ["lo_get", "lo_open", "loread", "lo_lseek", "lo_lseek64", "lo_export"];
/// Relations of the catalog that show what other sessions write and lock.
const SHARED_CATALOG: [&str; 3] = ["pg_largeobject", "pg_largeobject_metadata", "pg_locks"];
/// The advisory lock functions, without `_shared`.
const ADVISORY: [&str; 6] = [
    "pg_advisory_lock",
    "pg_try_advisory_lock",
    "pg_advisory_xact_lock",
    "pg_try_advisory_xact_lock",
    "pg_advisory_unlock",
    "pg_advisory_unlock_all",
];
/// Statements besides queries and writes that behave the same inside a transaction block.
const TRANSACTIONAL: [&str; 3] = ["execute", "truncate", "notify"];

/// What a statement means to a scheduler.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// It begins a transaction.
    Begin,
    /// It commits one.
    Commit,
    /// It rolls one back.
    Rollback,
    /// It rolls back to a savepoint, which releases locks.
    RollbackTo,
    /// No other connection can notice it: a setting, a savepoint, a query of the catalog.
    Local,
    /// A query of no table, such as `select 1`. It may take a transaction's snapshot.
    Ping,
    /// It reads, writes or locks.
    Data,
    /// CALL or DO, which may run several transactions.
    Procedure,
    /// It would change the server beyond the scratch database; [`refusal`](super::refusal) says how.
    Forbidden,
}

/// One statement, and what it may do.
#[derive(Debug, Clone)]
pub struct StatementFacts {
    /// Its text.
    pub sql: String,
    /// What it means to a scheduler.
    pub role: Role,
    /// A hash of its tokens without the literals.
    pub shape: u64,
    /// What it may read and lock.
    pub footprint: Footprint,
    /// It may write or lock until its transaction ends.
    pub locks: bool,
    /// If it counts rows, it has changed them.
    pub writes: bool,
    /// BEGIN and COMMIT around it change nothing.
    pub fits_in_transaction: bool,
    /// It asks for REPEATABLE READ or SERIALIZABLE.
    pub asks_for_snapshot: bool,
    /// A setting that it makes ends with the transaction.
    pub is_for_transaction: bool,
}

/// Knows the tables and functions of a scratch database. The default knows none.
#[derive(Default)]
pub struct Analyzer {
    catalog: Catalog,
    relations: HashSet<String>,
    /// Transactions are REPEATABLE READ or SERIALIZABLE unless they say otherwise.
    takes_snapshots: bool,
}

impl Analyzer {
    pub(super) fn new(catalog: Catalog, takes_snapshots: bool) -> Self {
        let relations = catalog.relations.iter().map(|relation| relation.word.clone()).collect();
        Self { catalog, relations, takes_snapshots }
    }

    /// Whether the database's default isolation level is above READ COMMITTED.
    pub fn takes_snapshots(&self) -> bool {
        self.takes_snapshots
    }

    /// The statements of a query string. One that cannot be read is a single statement that may do anything.
    pub fn analyze(&self, sql: &str) -> Vec<StatementFacts> {
        let Ok(mut tokens) = tokenize(sql, Place::START, Database::Postgres) else {
            return vec![StatementFacts { role: Role::Data, locks: true, ..unknown(sql.to_owned(), 0) }];
        };
        tokens.retain(|token| token.class != Class::Directive);
        let (mut statements, mut rest) = (Vec::new(), &tokens[..]);
        while !rest.is_empty() {
            let length = statement::length(rest);
            statements.extend(Statement::new(sql, &rest[..length]).map(|statement| self.facts(statement)));
            rest = rest.get(length + 1..).unwrap_or_default();
        }
        statements
    }

    fn facts(&self, statement: Statement) -> StatementFacts {
        let (role, tokens) = (self.role(&statement), &statement.tokens);
        let mut facts = StatementFacts { role, ..unknown(statement.sql.clone(), shape(tokens)) };
        let names_level = |token: &Token| {
            let text = token.text.to_lowercase();
            text.starts_with("repeatable") || text == "serializable"
        };
        facts.asks_for_snapshot = role != Role::Data && tokens.iter().any(names_level);
        facts.is_for_transaction = role == Role::Begin || statement.starts_with(&["set", "transaction"]);
        if !matches!(role, Role::Data | Role::Procedure) {
            facts.footprint = Footprint::default();
            return facts;
        }
        let calls_code = self.calls_code(tokens);
        let has_advisory_lock = tokens.iter().any(is_advisory);
        let is_read = statement.kind == Kind::Read;
        // A cursor's query runs, and takes its locks, while it is fetched.
        let uses_cursor = tokens[0].is_any(&["declare", "fetch", "move"]);
        facts.writes = statement.kind == Kind::Write || calls_code || !is_read && !uses_cursor;
        facts.locks = !is_read
            || calls_code
            || statement.has("for")
            || tokens.iter().any(|token| is_advisory(token) && token.text.contains("xact"));
        facts.fits_in_transaction = statement.kind != Kind::Other || tokens[0].is_any(&TRANSACTIONAL);
        let unknown =
            if facts.locks || has_advisory_lock { Footprint::ALL } else { Footprint::ALL.as_reads() };
        facts.footprint = conflicts::of_statement(&self.catalog, &statement).unwrap_or(unknown);
        facts
    }

    fn role(&self, statement: &Statement) -> Role {
        let (tokens, first) = (&statement.tokens, &statement.tokens[0]);
        match statement.kind {
            _ if super::refusal(&statement.sql).is_some() => Role::Forbidden,
            Kind::Begin => Role::Begin,
            Kind::Commit => Role::Commit,
            Kind::Rollback => Role::Rollback,
            Kind::Setting if first.is("rollback") => Role::RollbackTo,
            _ if first.is_any(&["call", "do"]) => Role::Procedure,
            // It runs the checks and triggers that were deferred.
            _ if statement.starts_with(&["set", "constraints"]) && statement.has("immediate") => Role::Data,
            _ if first.is_any(&LOCAL) && !statement.starts_with(&["prepare", "transaction"]) => Role::Local,
            Kind::Read if tokens.iter().any(is_advisory) => Role::Data,
            Kind::Read if self.calls_code(tokens) || calls_any(tokens, &LARGE_OBJECT_READS) => Role::Data,
            Kind::Read if self.reads_only_catalog(tokens) => Role::Local,
            Kind::Read if !tokens.iter().any(|token| self.is_relation(token)) => {
                // A table that the catalog does not know may be a temporary one, or may not exist.
                if statement.has("from") || self.may_call_unknown_code(tokens) {
                    Role::Data
                } else {
                    Role::Ping
                }
            }
            _ => Role::Data,
        }
    }

    /// Without a catalog, any function but the usual ones of a ping may be the user's.
    fn may_call_unknown_code(&self, tokens: &[Token]) -> bool {
        const PINGS: [&str; 9] = [
            "pg_backend_pid",
            "pg_is_in_recovery",
            "pg_sleep",
            "select",
            "now",
            "version",
            "current_setting",
            "set_config",
            "current_schema",
        ];
        let is_unknown = |pair: &[Token]| pair[1].is("(") && pair[0].is_name() && !pair[0].is_any(&PINGS);
        self.relations.is_empty() && tokens.windows(2).any(is_unknown)
    }

    fn is_relation(&self, token: &Token) -> bool {
        token.is_name() && self.relations.contains(&token.text)
    }

    /// A column or an alias in a query of the catalog may have the name of a user's table.
    fn reads_only_catalog(&self, tokens: &[Token]) -> bool {
        let name_at = |index: usize| {
            let is_qualified = tokens.get(index + 1).is_some_and(|next| next.is("."));
            let name = tokens.get(index + 2).filter(|_| is_qualified);
            name.map_or((None, &tokens[index]), |name| (Some(tokens[index].text.as_str()), name))
        };
        let is_catalog = |index: &usize| match name_at(*index) {
            (Some(schema), _) => matches!(schema, "pg_catalog" | "information_schema"),
            (None, name) => !self.is_relation(name) && self.catalog.system_relations.contains(&name.text),
        };
        let is_shared = |index: &usize| {
            let (_, name) = name_at(*index);
            SHARED_CATALOG.contains(&name.text.as_str()) || !is_catalog(index) && self.is_relation(name)
        };
        let takes_lock =
            |pair: &[Token]| pair[0].is_any(&["for", "key"]) && pair[1].is_any(&["update", "share"]);
        let sources = sources(tokens);
        sources.iter().any(is_catalog) && !sources.iter().any(is_shared) && !tokens.windows(2).any(takes_lock)
    }

    fn calls_code(&self, tokens: &[Token]) -> bool {
        let is_users = |pair: &[Token]| {
            pair[1].is("(") && pair[0].is_name() && self.catalog.functions.contains(&pair[0].text)
        };
        calls_any(tokens, &EFFECTIVE) || tokens.windows(2).any(is_users)
    }
}

fn unknown(sql: String, shape: u64) -> StatementFacts {
    StatementFacts {
        sql,
        role: Role::Data,
        shape,
        footprint: Footprint::ALL,
        locks: false,
        writes: false,
        fits_in_transaction: false,
        asks_for_snapshot: false,
        is_for_transaction: false,
    }
}

fn is_advisory(token: &Token) -> bool {
    let function = token.text.strip_suffix("_shared").unwrap_or(&token.text);
    token.is_name() && ADVISORY.contains(&function)
}

fn calls_any(tokens: &[Token], functions: &[&str]) -> bool {
    tokens
        .windows(2)
        .any(|pair| pair[1].is("(") && pair[0].is_name() && functions.contains(&pair[0].text.as_str()))
}

/// The indexes at which the items of all FROM clauses start.
fn sources(tokens: &[Token]) -> Vec<usize> {
    const CLAUSES: [&str; 10] =
        ["select", "where", "group", "having", "window", "order", "limit", "union", "intersect", "except"];
    // For each open parenthesis: whether a comma in it separates such items.
    let mut is_in_from = vec![false];
    let mut expects_item = false;
    let mut sources = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        if token.is_any(&["(", "["]) {
            is_in_from.push(expects_item);
        } else if token.is_any(&[")", "]"]) {
            is_in_from.pop();
        } else if token.is_any(&["from", "join", "table"]) || token.is_any(&CLAUSES) {
            expects_item = !token.is_any(&CLAUSES);
            is_in_from.pop();
            is_in_from.push(expects_item);
        } else if token.is(",") {
            expects_item = is_in_from.last() == Some(&true);
        } else if expects_item && !token.is_any(&["only", "lateral"]) {
            sources.push(index);
            expects_item = false;
        }
    }
    sources
}

/// Only keywords and names count. Drivers number or invent the names of cursors and savepoints, so digits do not.
fn shape(tokens: &[Token]) -> u64 {
    let mut hasher = Xxh3Default::new();
    let length = if tokens[0].is("rollback") { tokens.len().min(2) } else { tokens.len() };
    for token in tokens[..length].iter().filter(|token| token.is_name()) {
        if !token.is_any(&["null", "true", "false"]) {
            token.text.replace(|letter: char| letter.is_ascii_digit(), "").hash(&mut hasher);
        }
    }
    hasher.finish()
}

/// The statement with these literals in place of `$1`, `$2` and so on.
pub fn fill_parameters(sql: &str, literals: &[String]) -> String {
    let tokens =
        if literals.is_empty() { None } else { tokenize(sql, Place::START, Database::Postgres).ok() };
    let (mut filled, mut done) = (String::new(), 0);
    for token in tokens.unwrap_or_default().iter().filter(|token| token.class == Class::Other) {
        let number = token.text.strip_prefix('$').and_then(|digits| digits.parse::<usize>().ok());
        if let Some(literal) = number.and_then(|number| literals.get(number.checked_sub(1)?)) {
            filled.extend([&sql[done..token.range.start], literal]);
            done = token.range.end;
        }
    }
    filled + &sql[done..]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::catalog::Relation;

    fn facts(sql: &str) -> StatementFacts {
        let table = |name: &str| Relation {
            word: name.into(),
            sql: name.into(),
            is_plain: true,
            ..Relation::default()
        };
        let catalog = Catalog {
            relations: vec![table("stock"), table("name"), table("pg_wallet")],
            functions: vec!["buy".into(), "pg_charge".into()],
            system_relations: ["pg_class", "pg_type", "pg_locks"].map(String::from).into(),
            ..Catalog::default()
        };
        Analyzer::new(catalog, false).analyze(sql).remove(0)
    }

    #[test]
    fn housekeeping_is_told_from_work() {
        for (sql, role) in [
            ("SELECT 1", Role::Ping),
            ("select typname as name from pg_catalog.pg_type t", Role::Local),
            ("select 1 from pg_class join public.stock on true", Role::Data),
            ("select pg_try_advisory_lock(1)", Role::Data),
            ("select buy(1)", Role::Data),
            ("SAVEPOINT \"s1\"", Role::Local),
            ("rollback to savepoint a", Role::RollbackTo),
            ("set constraints all immediate", Role::Data),
            ("set constraints all deferred", Role::Local),
            ("create database other", Role::Forbidden),
        ] {
            assert_eq!(facts(sql).role, role, "{sql}");
        }
        assert!(facts("select buy(1)").locks && facts("select * from stock for update").locks);
        assert!(!facts("select * from stock").locks);
    }

    #[test]
    fn the_catalog_is_told_by_its_names_and_not_by_their_prefix() {
        for (sql, role) in [
            ("select n from pg_wallet", Role::Data),
            ("select n from public.pg_wallet", Role::Data),
            ("select n from pg_created_later", Role::Data),
            ("select n from pg_temp.basket", Role::Data),
            ("select pg_charge(1)", Role::Data),
            ("select 1 from pg_class c, stock", Role::Data),
            ("select 1 from (pg_class join pg_type on true), only stock", Role::Data),
            ("select buy(oid) from pg_class", Role::Data),
            ("select pg_advisory_xact_lock(oid::int) from pg_class", Role::Data),
            ("select 1 from pg_class for update", Role::Data),
            ("select count(*) from pg_locks", Role::Data),
            ("select relname, name from pg_class, pg_type order by 1, name", Role::Local),
            ("select 1 from information_schema.tables", Role::Local),
        ] {
            assert_eq!(facts(sql).role, role, "{sql}");
        }
    }

    #[test]
    fn a_fetch_is_a_step_that_may_lock() {
        for sql in ["fetch c", "FETCH FORWARD 100 FROM \"c1\"", "move next in c"] {
            let facts = facts(sql);
            assert_eq!((facts.role, facts.locks, facts.writes), (Role::Data, true, false), "{sql}");
        }
    }

    #[test]
    fn large_objects_are_read_written_and_locked() {
        let read = facts("select lo_get(1)");
        let write = facts("select pg_catalog.lo_put(1, 0, 'a')");
        assert_eq!((read.role, read.writes), (Role::Data, false));
        assert_eq!((write.role, write.writes, write.locks), (Role::Data, true, true));
        assert!(!read.footprint.commutes_with(write.footprint.committed()));
    }

    #[test]
    fn literals_are_no_part_of_a_shape() {
        assert_eq!(
            facts("select * from stock where id in (1, 'a')").shape,
            facts("select * from stock where id in ($1)").shape
        );
        assert_ne!(facts("select * from stock").shape, facts("select * from name").shape);
    }

    #[test]
    fn parameters_in_strings_stay() {
        assert_eq!(
            fill_parameters("select '$1', $2::int, $1", &["'é'".into(), "7".into()]),
            "select '$1', 7::int, 'é'"
        );
    }
}
