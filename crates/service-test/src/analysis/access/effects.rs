//! Tells what SQL may do from its tokens alone: the tables and functions that it names, and the locks that it takes.

use std::collections::BTreeSet;

use super::filter::{Constant, Filter, Kind};
use super::query;
use super::schema::{Relation, Schema};
use crate::step::ids::{BodyId, ColumnId, TableId};
use crate::step::tokens::{self, Token, has, word, word_at};

/// Built-in functions and catalogs whose dependencies the SQL does not show. They read a query or table given
/// as a value, inspect or stop other sessions, or expose all sequences or large objects.
const SEES_EVERYTHING: [&str; 20] = [
    "query_to_xml",
    "query_to_xml_and_xmlschema",
    "table_to_xml",
    "table_to_xml_and_xmlschema",
    "cursor_to_xml",
    "schema_to_xml",
    "database_to_xml",
    "ts_stat",
    "pg_locks",
    "pg_stat_activity",
    "pg_blocking_pids",
    "pg_terminate_backend",
    "pg_cancel_backend",
    "txid_current_snapshot",
    "txid_status",
    "pg_current_snapshot",
    "pg_xact_status",
    "pg_export_snapshot",
    "pg_sequences",
    "pg_largeobject",
];
/// A fake sequence oid for transaction ids, which behave like a sequence. No user sequence has this oid.
const TRANSACTION_IDS: u32 = 1;
/// Statements of a function's body that change the schema or end the transaction.
const UNKNOWN_STATEMENTS: [&str; 9] =
    ["create", "alter", "drop", "truncate", "refresh", "commit", "rollback", "grant", "do"];

/// PostgreSQL's row lock modes, weakest first. Other kinds of lock map to the mode with the same conflicts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mode {
    KeyShare,
    Share,
    NoKeyUpdate,
    Update,
}

impl Mode {
    pub(super) fn conflicts_with(self, other: Self) -> bool {
        match self.max(other) {
            Self::Update => true,
            Self::NoKeyUpdate => self.min(other) != Self::KeyShare,
            Self::Share | Self::KeyShare => false,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Event {
    Insert,
    Update,
    Delete,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum AdvisoryAction {
    LockForTransaction,
    LockForSession,
    Unlock,
}

/// A call of an advisory lock function.
#[derive(Debug, Clone)]
pub(super) struct Advisory {
    pub action: AdvisoryAction,
    pub mode: Mode,
    /// The lock key's constant arguments, as (column, type, value). Filters see the key as a row with two columns
    /// for each argument: the first for a number, the second for a `hashtext` call.
    key: Vec<(ColumnId, Kind, Constant)>,
    /// The call is `pg_advisory_xact_lock`, which always gets its lock, and all its arguments are in `key`.
    is_certain: bool,
}

impl Advisory {
    fn new(function: &str, arguments: &[&[Token]]) -> Option<Self> {
        let base = function.strip_suffix("_shared");
        let action = match base.unwrap_or(function) {
            "pg_advisory_lock" | "pg_try_advisory_lock" => AdvisoryAction::LockForSession,
            "pg_advisory_xact_lock" | "pg_try_advisory_xact_lock" => AdvisoryAction::LockForTransaction,
            "pg_advisory_unlock" | "pg_advisory_unlock_all" => AdvisoryAction::Unlock,
            _ => return None,
        };
        let part = |(position, argument): (usize, &&[Token])| {
            let is_hashed = word_at(argument, 0) == "hashtext" && argument.last() == Some(&Token::RParen);
            if is_hashed {
                Some((
                    ColumnId::new(2 * position + 1),
                    Kind::Text,
                    query::constant_of_tokens(&argument[1..])?,
                ))
            } else {
                Some((ColumnId::new(2 * position), Kind::Integer, query::constant_of_tokens(argument)?))
            }
        };
        let mode = if base.is_some() { Mode::Share } else { Mode::Update };
        let key: Vec<_> = arguments.iter().enumerate().filter_map(part).collect();
        let is_certain = function == "pg_advisory_xact_lock" && key.len() == arguments.len();
        Some(Self { action, mode, key, is_certain })
    }

    /// The lock key, if the call certainly holds it exclusively until the transaction ends.
    pub(crate) fn exclusive_key(&self, parameters: &[Option<String>]) -> Option<Filter> {
        let is_known = |(_, kind, constant): &(ColumnId, Kind, Constant)| {
            constant.values(*kind, parameters).is_some_and(|values| values.len() == 1)
        };
        (self.is_certain && self.key.iter().all(is_known)).then(|| self.filter(parameters))
    }

    pub(super) fn filter(&self, parameters: &[Option<String>]) -> Filter {
        Filter::all(self.key.iter().map(|(slot, kind, constant)| {
            constant.values(*kind, parameters).map_or(Filter::Any, |values| Filter::among(*slot, values))
        }))
    }

    /// A copy without the key parts that are parameters: in a function body, `$1` is not the statement's.
    fn without_parameters(&self) -> Self {
        let mut advisory = Self { is_certain: false, ..self.clone() };
        advisory.key.retain(|(_, kind, constant)| constant.text(*kind, &[]).is_some());
        advisory
    }
}

/// The possible effects of some SQL at table level, and on sequences, advisory locks and notifications.
#[derive(Debug, Clone, Default)]
pub(super) struct Effects {
    /// The SQL could not be analysed, so it may read, write and lock anything.
    pub is_opaque: bool,
    pub reads: BTreeSet<TableId>,
    /// The tables in which any row may be locked.
    pub locks: BTreeSet<TableId>,
    pub writes: BTreeSet<(TableId, Event)>,
    /// The tables in which an insert may hit a duplicate key without failing.
    pub upserts: BTreeSet<TableId>,
    pub table_locks: BTreeSet<(TableId, Mode)>,
    pub advisory: Vec<Advisory>,
    /// The oids of the sequences that the SQL names. None stands for an unknown sequence.
    pub sequences: BTreeSet<Option<u32>>,
    pub large_objects: Option<Mode>,
    pub notifies: bool,
    /// The functions, views and policies that the SQL runs.
    pub calls: BTreeSet<BodyId>,
}

impl Effects {
    pub(crate) fn opaque() -> Self {
        Self { is_opaque: true, ..Self::default() }
    }

    /// Collects the effects of the function calls in `tokens`.
    pub(crate) fn of_calls(schema: &Schema, tokens: &[Token]) -> Self {
        let mut effects = Self { notifies: word_at(tokens, 0) == "notify", ..Self::default() };
        for (index, token) in tokens.iter().enumerate() {
            let Some(name) = tokens::name(token) else { continue };
            effects.is_opaque |= SEES_EVERYTHING.contains(&name);
            let rest = &tokens[index + 1..];
            let is_call = rest.first() == Some(&Token::LParen);
            // In PostgreSQL, `row.f` can be the function call `f(row)`.
            let is_field = index > 0 && tokens[index - 1] == Token::Period && !schema.has_column(name);
            if is_call || is_field {
                effects.calls.extend(schema.routines(name));
            }
            if is_call {
                effects.add_builtin(schema, name, rest);
            }
        }
        effects
    }

    fn add_builtin(&mut self, schema: &Schema, function: &str, rest: &[Token]) {
        match function {
            "pg_notify" => self.notifies = true,
            "txid_current" | "pg_current_xact_id" => self.sequences.extend([Some(TRANSACTION_IDS)]),
            "lo_get" | "loread" | "lo_open" | "lo_lseek" | "lo_lseek64" | "lo_export" => {
                self.large_objects = self.large_objects.max(Some(Mode::Share));
            }
            "lo_put" | "lowrite" | "lo_create" | "lo_creat" | "lo_from_bytea" | "lo_import" | "lo_unlink"
            | "lo_truncate" | "lo_truncate64" => self.large_objects = Some(Mode::Update),
            // `currval` and `lastval` are left out, since they only read their own session's state.
            "nextval" | "setval" | "pg_sequence_last_value" => {
                let named = sequences_named(schema, rest);
                if named.is_empty() {
                    self.sequences.insert(None);
                }
                self.sequences.extend(named.into_iter().map(Some));
            }
            _ if Advisory::new(function, &[]).is_some() => {
                self.advisory.extend(Advisory::new(function, &tokens::arguments(rest)));
            }
            _ => {}
        }
    }

    /// Estimates the effects of one unparsed statement from its tokens, at top level or in a function body.
    pub(super) fn of_statement(schema: &Schema, tokens: &[Token]) -> Self {
        let mut effects = Self::of_calls(schema, tokens);
        let first = word_at(tokens, 0);
        effects.is_opaque |= UNKNOWN_STATEMENTS.contains(&first) && temporary_table(tokens).is_none();
        effects.is_opaque |= dynamic_sql(tokens).is_some();
        let names_tables = |token: &Token| {
            matches!(
                word(token),
                "select" | "perform" | "insert" | "update" | "delete" | "merge" | "table" | "lock" | "copy"
            )
        };
        if !tokens.iter().any(names_tables) {
            return effects;
        }
        let locks_rows = has_locking_clause(tokens);
        let is_upsert = has(tokens, &["on", "conflict"]) || has(tokens, &["merge", "into"]);
        let is_exclusive = !has(tokens, &["mode"]) || has(tokens, &["access", "exclusive"]);
        for (start, relation) in relations_named(schema, tokens) {
            let events = events_at(tokens, start);
            let Relation::Table(table) = relation else {
                effects.is_opaque |= locks_rows || !events.is_empty() || first == "lock";
                effects.read_other(relation);
                continue;
            };
            effects.writes.extend(events.iter().map(|event| (table, *event)));
            if first == "lock" {
                effects
                    .table_locks
                    .insert((table, if is_exclusive { Mode::Update } else { Mode::NoKeyUpdate }));
            } else if events.is_empty() {
                effects.reads.insert(table);
                if locks_rows {
                    effects.locks.insert(table);
                }
            } else if is_upsert || events != [Event::Insert] {
                effects.reads.insert(table);
                effects.locks.insert(table);
                if is_upsert {
                    effects.upserts.insert(table);
                }
            }
        }
        effects
    }

    /// Adds a read of a view or a sequence.
    pub(crate) fn read_other(&mut self, relation: Relation) {
        match relation {
            Relation::View(body) => self.calls.extend([body]),
            Relation::Sequence(oid) => self.sequences.extend([Some(oid)]),
            Relation::Table(_) => {}
        }
    }

    /// Merges in the effects of another statement that has the same parameters.
    pub(super) fn add(&mut self, other: &Self) {
        self.add_body(other);
        self.advisory.truncate(self.advisory.len() - other.advisory.len());
        self.advisory.extend(other.advisory.iter().cloned());
    }

    /// Merges in the effects of called code, whose parameters are not those of the caller.
    pub(crate) fn add_body(&mut self, other: &Self) {
        self.is_opaque |= other.is_opaque;
        self.reads.extend(&other.reads);
        self.locks.extend(&other.locks);
        self.writes.extend(&other.writes);
        self.upserts.extend(&other.upserts);
        self.table_locks.extend(&other.table_locks);
        self.advisory.extend(other.advisory.iter().map(Advisory::without_parameters));
        self.sequences.extend(&other.sequences);
        self.large_objects = self.large_objects.max(other.large_objects);
        self.notifies |= other.notifies;
        self.calls.extend(&other.calls);
    }
}

/// The sequences that the first argument names, if it is a plain string.
fn sequences_named(schema: &Schema, call: &[Token]) -> Vec<u32> {
    let text = match tokens::arguments(call).first() {
        Some([text] | [text, Token::DoubleColon, _]) => tokens::string(text),
        _ => None,
    };
    let name = text.and_then(tokens::tokenize).unwrap_or_default();
    let sequence = |(_, relation)| match relation {
        Relation::Sequence(oid) => Some(oid),
        _ => None,
    };
    relations_named(schema, &name).into_iter().filter_map(sequence).collect()
}

/// The relations that the names in `tokens` may refer to, each with the index of the name's first token.
pub(crate) fn relations_named(schema: &Schema, tokens: &[Token]) -> Vec<(usize, Relation)> {
    let mut named = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let Some(name) = tokens::name(token) else { continue };
        if tokens.get(index + 1) == Some(&Token::Period) {
            continue;
        }
        let is_qualified = index >= 2 && tokens[index - 1] == Token::Period;
        let start = if is_qualified { index - 2 } else { index };
        if !may_be_relation(tokens, start) {
            continue;
        }
        let qualifier = tokens::name(&tokens[start]).filter(|_| is_qualified);
        named.extend(schema.relations(qualifier, name).map(|relation| (start, relation)));
    }
    named
}

/// Whether SQL allows a relation name at `start`. Elsewhere, the same name is an alias or a variable.
fn may_be_relation(tokens: &[Token], start: usize) -> bool {
    const BEFORE: [&str; 9] = ["from", "join", "into", "update", "using", "only", "table", "lock", "copy"];
    let previous = tokens[..start].iter().rfind(|token| **token != Token::LParen);
    previous
        .is_none_or(|token| matches!(token, Token::Comma | Token::Period) || BEFORE.contains(&word(token)))
}

/// How the statement writes the table whose name starts at this index.
pub(crate) fn events_at(tokens: &[Token], start: usize) -> &'static [Event] {
    let mut before = tokens[..start].iter().rev().map(word).skip_while(|word| *word == "only");
    match (before.next().unwrap_or_default(), before.next().unwrap_or_default()) {
        ("into", "insert") if has(tokens, &["do", "update"]) => &[Event::Insert, Event::Update],
        ("into", "insert") => &[Event::Insert],
        ("copy", _) if has(tokens, &["from"]) => &[Event::Insert],
        ("into", "merge") => &[Event::Insert, Event::Update, Event::Delete],
        ("update", _) => &[Event::Update],
        ("from", "delete") => &[Event::Delete],
        _ => &[],
    }
}

pub(crate) fn has_locking_clause(tokens: &[Token]) -> bool {
    tokens
        .windows(2)
        .any(|pair| matches!(word(&pair[0]), "for" | "key") && matches!(word(&pair[1]), "update" | "share"))
}

/// The tokens after PL/pgSQL's EXECUTE, if the statement runs dynamic SQL.
pub(crate) fn dynamic_sql(tokens: &[Token]) -> Option<&[Token]> {
    tokens::position(tokens, &["execute"]).map(|index| &tokens[index + 1..])
}

/// The name of the temporary table that the statement creates.
pub(crate) fn temporary_table(tokens: &[Token]) -> Option<&str> {
    let mut rest =
        tokens.iter().filter(|token| !matches!(word(token), "local" | "global" | "if" | "not" | "exists"));
    match [rest.next()?, rest.next()?, rest.next()?].map(word) {
        ["create", "temp" | "temporary", "table"] => tokens::name(rest.next()?),
        _ => None,
    }
}
