//! Decides which steps commute, so that the search may skip interleavings that differ only in their order.
//!
//! A statement touches every table whose name occurs in it, and all tables linked to those by foreign keys. If any
//! statement of the script may do more than that (a view, a trigger, an unknown function, DDL), nothing commutes.

mod logs;

use std::collections::HashMap;
use std::ops::BitOr;

pub(crate) use self::logs::ORDER_WORDS;
use super::Database;
use super::database::catalog::{Catalog, Relation};
use super::failure::{Place, clip};
use super::syntax::Parts;
use super::syntax::program::Operation;
use super::syntax::settings::is_local_call;
use super::syntax::statement::{Kind, Statement};
use super::syntax::tokens::{Class, Token, tokenize};
use super::syntax::volatility::{is_volatile, reads_clock};

/// Keywords and types that may stand before a parenthesis, and built-in functions that read only their arguments.
const PURE: &str = "select from where and or not in exists any all some values value as on using join lateral set by \
    having when then else case between like ilike is distinct union intersect except over filter group partition \
    limit offset returning conflict key index row array materialized interval cast convert varchar char numeric \
    decimal count sum min max avg total bool_and bool_or every array_agg string_agg group_concat json_agg jsonb_agg \
    row_number rank dense_rank lag lead coalesce nullif ifnull iif if greatest least abs ceil ceiling floor round \
    trunc mod power sqrt sign lower upper length char_length concat concat_ws substr substring trim ltrim rtrim \
    replace left right position repeat format md5 hashtext hashtextextended extract date_trunc date_part date_add \
    date_sub generate_series unnest cardinality array_length array_append array_remove int4range int8range numrange \
    daterange tsrange tstzrange isempty to_jsonb jsonb_set jsonb_build_object json_build_object json_object \
    json_extract json_set";
/// Built-in functions and keywords that read a clock, a sequence or a random source, and touch no table.
const CHANGING: &str = "now current_timestamp current_time current_date localtime localtimestamp clock_timestamp \
    statement_timestamp transaction_timestamp sysdate curtime curdate utc_timestamp unix_timestamp random rand uuid \
    gen_random_uuid nextval";
/// Names that show the state of the server or the physical place of a row.
const INTERNAL: &str = "information_schema performance_schema mysql sys xmin xmax cmin cmax ctid tablesample";
/// With one of these a session can tell itself from its copies without `:client_id`.
const IDENTITY: [&str; 6] =
    ["pg_backend_pid", "connection_id", "pg_stat_", "pg_locks", "processlist", "pg_my_temp"];
/// PostgreSQL cuts longer names, so another word could mean the same table.
const NAME_BYTES_MAX: usize = 63;

/// Clocks, sequences and random sources, as one resource.
const CHANGING_BIT: u128 = 1;
/// All tables, as one resource.
const DATABASE_BIT: u128 = 2;
/// All advisory locks of transactions, as one resource.
const ADVISORY_BIT: u128 = 1 << 127;
const ADVISORY_LOCKS: [&str; 2] = ["pg_advisory_xact_lock", "pg_try_advisory_xact_lock"];

/// The resources that a step may touch, one bit each.
///
/// A plain read neither sees an uncommitted write nor waits for it, so it conflicts only with the commit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Footprint {
    reads: u128,
    /// What it may write, lock or unlock.
    locks: u128,
    /// What it may change for readers.
    publishes: u128,
}

impl Footprint {
    /// That of a step that may do anything.
    pub const ALL: Self = Self { reads: u128::MAX, locks: u128::MAX, publishes: 0 };

    fn new(reads: u128, locks: u128) -> Self {
        Self { reads, locks, publishes: 0 }
    }

    /// Whether the order of the two steps makes no difference.
    pub(crate) fn commutes_with(self, other: Self) -> bool {
        self.locks & other.locks == 0
            && self.publishes & other.reads == 0
            && other.publishes & self.reads == 0
    }

    /// Everything that it touches, as a read.
    pub(crate) fn as_reads(self) -> Self {
        Self::new(self.reads | self.locks, 0)
    }

    /// The same before its commit.
    pub fn uncommitted(self) -> Self {
        Self { publishes: 0, ..self }
    }

    /// The same with its writes made visible.
    pub fn committed(self) -> Self {
        Self { publishes: self.locks, ..self }
    }
}

impl BitOr for Footprint {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self {
            reads: self.reads | other.reads,
            locks: self.locks | other.locks,
            publishes: self.publishes | other.publishes,
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Conflicts {
    /// Why nothing is known to commute. The footprints mean nothing then.
    pub opaque: Option<String>,
    /// By program and operation.
    pub steps: Vec<Vec<Footprint>>,
    /// By program: the union of its steps.
    pub programs: Vec<Footprint>,
    /// By program: whether its copies are interchangeable.
    pub is_symmetric: Vec<bool>,
    /// Indexes of the relations that the sessions may change.
    pub written: Vec<usize>,
}

impl Conflicts {
    /// Whether a query may do more than read and lock rows.
    pub(crate) fn queries_have_effects(&self) -> bool {
        self.opaque.is_some() || self.programs.iter().any(|program| program.locks & ADVISORY_BIT != 0)
    }

    pub(crate) fn analyze(script: &Parts, catalog: &Catalog) -> Self {
        let has_identity = script.mentions(&IDENTITY);
        let is_symmetric =
            script.programs.iter().map(|program| !program.uses_client_id && !has_identity).collect();
        let mut analysis = Analysis::new(script, catalog);
        let steps = script.programs.iter().map(|program| analysis.program(&program.operations));
        match steps.collect::<Result<Vec<_>, _>>() {
            Ok(steps) => Self {
                opaque: None,
                programs: steps
                    .iter()
                    .map(|steps| steps.iter().copied().fold(Footprint::default(), BitOr::bitor).committed())
                    .collect(),
                steps,
                is_symmetric,
                written: (0..catalog.relations.len())
                    .filter(|index| analysis.written[analysis.groups[*index]])
                    .collect(),
            },
            Err(reason) => Self { opaque: Some(reason), is_symmetric, ..Self::default() },
        }
    }
}

/// The footprint of a statement on PostgreSQL at READ COMMITTED; none if it may do more than it names.
pub(crate) fn of_statement(catalog: &Catalog, statement: &Statement) -> Option<Footprint> {
    let footprint = Analysis::of_catalog(Database::Postgres, catalog).statement(statement).ok();
    footprint.filter(|_| !catalog.hides_code)
}

struct Analysis<'a> {
    database: Database,
    catalog: &'a Catalog,
    /// For each relation, the first of those that foreign keys link it with.
    groups: Vec<usize>,
    /// By group.
    written: Vec<bool>,
    /// SQLite has one write lock. Serializable transactions can abort each other through a third, and at READ UNCOMMITTED
    /// a read sees writes before their commit.
    is_one_resource: bool,
    /// SQLite's views, triggers and defaults are not looked into, so any clock in the script counts for all of it.
    always_changes: bool,
    /// On PostgreSQL, now() is the time of BEGIN. That matters only if a session or a default reads a clock.
    begin_reads_clock: bool,
    /// The caller follows what a transaction holds until it ends, so it can follow advisory and table locks too.
    knows_locks: bool,
    /// The tables that are no resource, because the sessions only append to them.
    logs: Vec<String>,
    /// The plain reads of the program that is analysed may lock, or abort another transaction.
    reads_are_tracked: bool,
}

impl<'a> Analysis<'a> {
    fn of_catalog(database: Database, catalog: &'a Catalog) -> Self {
        let index: HashMap<&str, usize> =
            catalog.relations.iter().map(|relation| relation.sql.as_str()).zip(0..).collect();
        let mut groups: Vec<usize> = (0..catalog.relations.len()).collect();
        for (from, to) in &catalog.links {
            if let (Some(from), Some(to)) = (index.get(from.as_str()), index.get(to.as_str())) {
                let (kept, merged) = (groups[*from].min(groups[*to]), groups[*from].max(groups[*to]));
                groups.iter_mut().filter(|group| **group == merged).for_each(|group| *group = kept);
            }
        }
        let written = vec![false; groups.len()];
        Self {
            database,
            catalog,
            written,
            groups,
            is_one_resource: false,
            always_changes: false,
            begin_reads_clock: false,
            knows_locks: false,
            logs: Vec::new(),
            reads_are_tracked: true,
        }
    }

    fn new(script: &Parts, catalog: &'a Catalog) -> Self {
        let is_sqlite = script.database == Database::Sqlite;
        Self {
            knows_locks: script.database == Database::Postgres,
            logs: logs::of(script, catalog),
            is_one_resource: is_sqlite
                || catalog.has_unusual_isolation
                || script.mentions(&["serializable", "uncommitted"]),
            begin_reads_clock: script.database == Database::Postgres
                && (script.statements().any(|statement| reads_clock(&statement.tokens))
                    || catalog.relations.iter().any(|relation| {
                        let tokens = tokenize(&relation.expressions, Place::START, script.database);
                        tokens.ok().is_none_or(|tokens| reads_clock(&tokens))
                    })),
            always_changes: is_sqlite
                && script
                    .setup
                    .iter()
                    .chain(script.statements())
                    .any(|statement| is_volatile(&statement.tokens)),
            ..Self::of_catalog(script.database, catalog)
        }
    }

    fn program(&mut self, operations: &[Operation]) -> Result<Vec<Footprint>, String> {
        if self.catalog.hides_code {
            return Err("the schema can run code that a statement does not name".into());
        }
        let may_be_serializable = |operation: &Operation| matches!(operation, Operation::Statement(one) if one.has("serializable") || one.kind == Kind::Setting || one.has("set_config"));
        self.reads_are_tracked = self.database != Database::Postgres
            || self.catalog.has_unusual_isolation
            || operations.iter().any(may_be_serializable);
        let mut steps = Vec::new();
        for operation in operations {
            steps.push(match operation {
                Operation::Statement(statement) => self
                    .statement(statement)
                    .map_err(|reason| format!("line {} {reason}", statement.place.line))?,
                _ => Footprint::default(),
            });
        }
        // BEGIN fixes the value of now().
        if self.begin_reads_clock && steps.iter().any(|step| step.locks & CHANGING_BIT != 0) {
            for (step, operation) in steps.iter_mut().zip(operations) {
                if matches!(operation, Operation::Statement(statement) if statement.kind != Kind::Read && statement.kind != Kind::Write)
                {
                    step.locks |= CHANGING_BIT;
                }
            }
        }
        Ok(steps)
    }

    fn statement(&mut self, statement: &Statement) -> Result<Footprint, String> {
        let takes_locks =
            ["immediate", "exclusive", "snapshot", "chain"].iter().any(|word| statement.has(word));
        match statement.kind {
            // It may keep even a plain read waiting.
            Kind::Other if self.knows_locks && statement.starts_with(&["lock"]) && !statement.has(";") => {
                Ok(Footprint::ALL.committed())
            }
            Kind::Other => Err("is neither a query nor a write".into()),
            _ if statement.tokens.iter().any(|token| token.class == Class::Executable) => {
                Err("has an executable comment".into())
            }
            Kind::Begin | Kind::Commit | Kind::Rollback | Kind::Setting if takes_locks => Ok(Footprint::ALL),
            // On SQLite a savepoint outside a transaction begins one, which changes no more than BEGIN does.
            Kind::Begin | Kind::Commit | Kind::Rollback | Kind::Setting => Ok(Footprint::default()),
            Kind::Read if self.database == Database::Sqlite && !self.always_changes => {
                Ok(Footprint::new(DATABASE_BIT, 0))
            }
            _ if self.database == Database::Sqlite => Ok(Footprint::new(DATABASE_BIT, DATABASE_BIT)),
            Kind::Read | Kind::Write => self.access(statement),
        }
    }

    fn access(&mut self, statement: &Statement) -> Result<Footprint, String> {
        let log = logs::target(statement).filter(|table| self.logs.contains(table));
        let writes =
            statement.kind == Kind::Write && log.is_none() || statement.has("for") || statement.has("lock");
        let is_advisory = |token: &Token| self.knows_locks && token.is_any(&ADVISORY_LOCKS);
        let advisory = if statement.tokens.iter().any(is_advisory) { ADVISORY_BIT } else { 0 };
        let mut changes = false;
        for piece in statement.tokens.split(is_advisory) {
            changes |= self.scan(piece)?;
        }
        let (relations, mut tables) = (&self.catalog.relations, 0);
        let is_named = |relation: &Relation| {
            statement.tokens.iter().any(|token| token.is_name() && token.text == relation.word)
        };
        for (named, relation) in relations.iter().enumerate().filter(|(_, relation)| is_named(relation)) {
            let group = self.groups[named];
            let is_log = log == Some(&relation.word);
            // Groups share a bit if there are too many, which only adds conflicts.
            tables |= if is_log { 0 } else { 4 << (group % 125) };
            let writes = writes || is_log;
            self.written[group] |= writes;
            let reached = relations
                .iter()
                .enumerate()
                .filter(|(index, _)| *index == named || writes && self.groups[*index] == group);
            for (_, reached) in reached {
                if !reached.is_plain {
                    return Err(format!(
                        "reaches {}, which is not a plain table without triggers",
                        clip(&reached.name)
                    ));
                }
                if writes {
                    let unknown = |_| {
                        format!("writes {}, whose defaults or checks may do anything", clip(&relation.name))
                    };
                    let tokens = tokenize(&reached.expressions, Place::START, self.database)
                        .map_err(|_| String::new());
                    changes |= tokens.and_then(|tokens| self.scan(&tokens)).map_err(unknown)?;
                }
            }
        }
        let changing = advisory | if changes { CHANGING_BIT } else { 0 };
        Ok(match (self.is_one_resource, writes) {
            (_, false) if tables == 0 && log.is_some() => Footprint::new(0, changing),
            (true, false) if !self.reads_are_tracked => Footprint::new(DATABASE_BIT, changing),
            (true, _) => Footprint::new(DATABASE_BIT, DATABASE_BIT | changing),
            (false, true) => Footprint::new(tables, tables | changing),
            (false, false) => Footprint::new(tables, changing),
        })
    }

    /// Tells whether these tokens read a clock, a sequence or a random source, and fails if they may do more.
    fn scan(&self, tokens: &[Token]) -> Result<bool, String> {
        let mut changes = false;
        for (index, token) in tokens.iter().enumerate() {
            let is_in = |list: &str| list.split_whitespace().any(|word| word == token.text);
            let precedes = |symbol: &str| tokens.get(index + 1).is_some_and(|next| next.is(symbol));
            let is_alias = index > 0 && tokens[index - 1].is_any(&["as", "::"]);
            let is_unknown = if token.is_name() {
                let is_table = || self.catalog.relations.iter().any(|relation| relation.word == token.text);
                changes |= is_in(CHANGING);
                self.catalog.functions.contains(&token.text)
                    || is_in(INTERNAL)
                    || self.catalog.system_relations.contains(&token.text)
                    // What is no table of the user may be a function of the server.
                    || token.text.starts_with("pg_") && (!is_table() || precedes("("))
                    || token.text.starts_with('@')
                    || token.text.len() > NAME_BYTES_MAX
                    || token.text == "u" && precedes("&")
                    || precedes("(")
                        && !(is_in(PURE)
                            || is_in(CHANGING)
                            || is_alias
                            || is_table()
                            || is_local_call(tokens, index))
            } else {
                changes |= token.class == Class::String && token.text.trim().eq_ignore_ascii_case("now");
                self.database == Database::Mysql && token.class == Class::Other && token.text.starts_with('@')
            };
            if is_unknown {
                return Err(format!("uses {}, whose effects are not known", clip(&token.text)));
            }
        }
        Ok(changes)
    }
}
