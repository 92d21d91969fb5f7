//! Works out and caches what each statement of a query string may read, write and lock.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::rc::Rc;

use super::effects::{self, Effects, Mode};
use super::filter::{Condition, Constant, Origin};
use super::query::{self, Insertion, LockedRows, Ordering, Parsed, RowLock, Scan};
use super::schema::Schema;
use crate::limits::{ANALYSED_BYTES_MAX, CACHED_MAX};
use crate::step::ids::{BodyId, ChannelId, DatabaseId, TableId};
use crate::step::tokens::{self, Token, word, word_at};

/// Statements that by themselves touch no row.
const CONTROL: [&str; 16] = [
    "begin",
    "start",
    "commit",
    "end",
    "rollback",
    "abort",
    "savepoint",
    "release",
    "set",
    "reset",
    "show",
    "close",
    "deallocate",
    "listen",
    "unlisten",
    "discard",
];

/// The possible reads, writes and locks of one statement, including the functions and triggers that it runs.
#[derive(Debug, Default)]
pub(super) struct Access {
    /// All table reads of the statement, including those in [`Self::effects`].
    pub scans: Vec<Scan>,
    pub insertions: Vec<Insertion>,
    pub effects: Effects,
    pub ordering: Ordering,
    /// The tables in which the statement may write unique keys that [`Self::insertions`] do not show.
    pub rekeyed: BTreeSet<TableId>,
    /// The functions and views that the statement names directly.
    pub named_code: BTreeSet<BodyId>,
    pub names: BTreeSet<String>,
    /// The integer literals in the statement.
    pub integers: BTreeSet<u64>,
    pub command: Command,
    unknown_tables: Vec<String>,
}

/// The kinds of statement that need special handling, such as cursors and prepared statements.
#[derive(Debug, Default)]
pub(super) enum Command {
    #[default]
    Other,
    /// A statement that takes no snapshot, such as BEGIN, SET or LOCK.
    Control,
    /// CALL or DO, with its label for messages, such as `CALL transfer`.
    Procedure(String),
    CreateTemporary(String),
    Declare(String),
    Fetch(String),
    Prepare(String, Rc<Access>),
    Execute(String, Vec<Option<Constant>>),
}

impl Access {
    pub(crate) fn of_source(schema: &Schema, source: &str) -> Vec<Rc<Self>> {
        let Some(tokens) = tokens::tokenize(source) else { return vec![Rc::new(Self::opaque())] };
        let statements = tokens.split(|token| *token == Token::SemiColon).filter(|tokens| !tokens.is_empty());
        statements.map(|tokens| Rc::new(Self::of_statement(schema, tokens))).collect()
    }

    fn opaque() -> Self {
        Self { effects: Effects::opaque(), ..Self::default() }
    }

    fn of_statement(schema: &Schema, tokens: &[Token]) -> Self {
        let only = |command| Self { command, ..Self::default() };
        let name = |index: usize| tokens.get(index).and_then(tokens::name).unwrap_or_default().to_owned();
        let after = |keyword: &str| {
            tokens::position(tokens, &[keyword]).map_or(&[][..], |index| &tokens[index + 1..])
        };
        let arguments = tokens.iter().position(|token| *token == Token::LParen).unwrap_or(tokens.len());
        match word_at(tokens, 0) {
            // Two-phase commits move a transaction away from its connection, and SET CONSTRAINTS runs deferred checks.
            "commit" | "rollback" if word_at(tokens, 1) == "prepared" => Self::opaque(),
            "set" if word_at(tokens, 1) == "constraints" && tokens::has(tokens, &["immediate"]) => {
                Self::opaque()
            }
            "prepare" if word_at(tokens, 1) == "transaction" => Self::opaque(),
            first if CONTROL.contains(&first) => only(Command::Control),
            "declare" => Self { command: Command::Declare(name(1)), ..Self::of_query(schema, after("for")) },
            "fetch" | "move" => only(Command::Fetch(name(tokens.len() - 1))),
            "prepare" => only(Command::Prepare(name(1), Rc::new(Self::of_query(schema, after("as"))))),
            "execute" => {
                let arguments =
                    tokens::arguments(&tokens[arguments..]).into_iter().map(query::constant_of_tokens);
                only(Command::Execute(name(1), arguments.collect()))
            }
            "call" => Self {
                command: Command::Procedure(format!("CALL {}", name(arguments - 1))),
                ..Self::of_tokens(schema, tokens)
            },
            "do" => Self { command: Command::Procedure("DO".to_owned()), ..Self::opaque() },
            "lock" => Self { command: Command::Control, ..Self::of_tokens(schema, tokens) },
            "notify" | "copy" | "explain" => Self::of_tokens(schema, tokens),
            _ => match effects::temporary_table(tokens) {
                Some(table) => Self {
                    command: Command::CreateTemporary(table.to_owned()),
                    ..Self::of_tokens(schema, tokens)
                },
                None => Self::of_query(schema, tokens),
            },
        }
    }

    fn of_query(schema: &Schema, tokens: &[Token]) -> Self {
        let first = tokens.iter().find(|token| **token != Token::LParen).map_or("", word);
        if !matches!(first, "select" | "with" | "values" | "table" | "insert" | "update" | "delete" | "merge")
        {
            return Self::opaque();
        }
        let Some(mut parsed) = query::parse(schema, tokens) else {
            tracing::debug!(
                first,
                tokens = tokens.len(),
                "a statement is not parsed, so it conflicts by table"
            );
            return Self::of_tokens(schema, tokens);
        };
        parsed.effects.add(&Effects::of_calls(schema, tokens));
        for scan in &parsed.scans {
            parsed.effects.calls.extend(&schema.tables[scan.table].policies);
        }
        Self::with_called_code(schema, parsed, tokens)
    }

    fn of_tokens(schema: &Schema, tokens: &[Token]) -> Self {
        let effects = Effects::of_statement(schema, tokens);
        let rekeyed = effects.writes.iter().map(|(table, _)| *table).collect();
        let ordering = Ordering { uses_whole_rows: true, ..Ordering::default() };
        Self::with_called_code(schema, Parsed { effects, rekeyed, ordering, ..Parsed::default() }, tokens)
    }

    fn of_bodies(schema: &Schema, bodies: &[BodyId]) -> Self {
        let effects = Effects { calls: bodies.iter().copied().collect(), ..Effects::default() };
        Self::with_called_code(schema, Parsed { effects, ..Parsed::default() }, &[])
    }

    /// Completes a parsed statement with the effects of the functions, views and triggers that it runs.
    fn with_called_code(schema: &Schema, parsed: Parsed, tokens: &[Token]) -> Self {
        let Parsed { mut scans, insertions, mut effects, ordering, mut rekeyed, unknown_tables } = parsed;
        let named_code = effects.calls.clone();
        effects.calls.extend(&schema.implicit);
        effects.is_opaque |= schema.is_incomplete;
        schema.add_called_effects(&mut effects);
        let inner_writes = effects.calls.iter().flat_map(|body| &schema.bodies[*body].effects.writes);
        rekeyed.extend(inner_writes.map(|(table, _)| *table));
        scans.extend(effects.reads.iter().map(|table| {
            Scan {
                table: *table,
                condition: Condition::Any,
                lock: effects
                    .locks
                    .contains(table)
                    .then_some(RowLock { mode: Mode::Update, rows: LockedRows::Guessed }),
                uses_all_columns: true,
                is_in_key_order: false,
            }
        }));
        let names = tokens.iter().filter_map(tokens::name).map(str::to_owned).collect();
        let integers = tokens.iter().filter_map(integer).collect();
        let command = Command::Other;
        Self {
            scans,
            insertions,
            effects,
            ordering,
            rekeyed,
            named_code,
            names,
            integers,
            command,
            unknown_tables,
        }
    }

    pub(super) fn uses(&self, scan: &Scan, column: &str) -> bool {
        scan.uses_all_columns || self.names.contains(column)
    }
}

/// One statement of a step's query string, or the triggers that it fires, with the bind parameters.
#[derive(Clone)]
pub(super) struct Part {
    pub access: Rc<Access>,
    pub parameters: Rc<[Option<String>]>,
    /// The statement could not be analysed, so it may read, write and lock anything.
    pub is_opaque: bool,
    /// The step's `row_count` is exactly the number of rows that this statement returned or changed.
    pub is_counted: bool,
}

/// A database and a query string: the key of the analysis cache.
type Source = (DatabaseId, Rc<str>);

/// The analysed statements, and the names that connections gave to cursors, statements and temporary tables.
#[derive(Default)]
pub(super) struct Statements {
    by_source: HashMap<Source, Rc<[Rc<Access>]>>,
    source_bytes: usize,
    by_bodies: HashMap<Vec<BodyId>, Rc<Access>>,
    cursors: HashMap<(ChannelId, String), Part>,
    prepared: HashMap<(ChannelId, String), Rc<Access>>,
    temporary_tables: HashSet<String>,
}

impl Statements {
    pub(crate) fn accesses(&mut self, schema: &Schema, source: &Rc<str>) -> Rc<[Rc<Access>]> {
        let key = (schema.database, Rc::clone(source));
        if let Some(known) = self.by_source.get(&key) {
            return known.clone();
        }
        if self.by_source.len() >= CACHED_MAX || self.source_bytes >= ANALYSED_BYTES_MAX {
            self.by_source.clear();
            self.source_bytes = 0;
        }
        self.source_bytes += source.len();
        self.by_source.entry(key).or_insert(Access::of_source(schema, source).into()).clone()
    }

    pub(crate) fn is_opaque(&self, access: &Access) -> bool {
        access.effects.is_opaque
            || !access.unknown_tables.iter().all(|name| self.temporary_tables.contains(name))
    }

    /// Forgets the cursors of the previous run.
    pub(super) fn start_run(&mut self) {
        self.cursors.clear();
    }

    /// Wraps the effects of trigger bodies as an extra [`Part`] of the step that fires them.
    pub(super) fn triggers(&mut self, schema: &Schema, bodies: Vec<BodyId>) -> Part {
        if self.by_bodies.len() >= CACHED_MAX {
            self.by_bodies.clear();
        }
        let access = self
            .by_bodies
            .entry(bodies)
            .or_insert_with_key(|bodies| Rc::new(Access::of_bodies(schema, bodies)));
        let access = access.clone();
        self.part(access, Rc::from([]))
    }

    fn part(&self, access: Rc<Access>, parameters: Rc<[Option<String>]>) -> Part {
        Part { is_opaque: self.is_opaque(&access), access, parameters, is_counted: false }
    }

    /// The statements that a connection runs with this query string. FETCH and EXECUTE stand for what they
    /// refer to.
    pub(super) fn parts(
        &mut self,
        schema: &Schema,
        connection: ChannelId,
        source: &Rc<str>,
        parameters: &[Option<String>],
    ) -> Vec<Part> {
        // Clearing is safe: a statement that uses a forgotten name conflicts with everything.
        if self.cursors.len() + self.prepared.len() + self.temporary_tables.len() >= CACHED_MAX {
            self.cursors.clear();
            self.prepared.clear();
            self.temporary_tables.clear();
        }
        let accesses = self.accesses(schema, source);
        let parameters: Rc<[Option<String>]> = parameters.into();
        let mut parts = Vec::new();
        for access in accesses.iter() {
            let own = self.part(access.clone(), parameters.clone());
            let opaque = || Part { is_opaque: true, ..own.clone() };
            parts.push(match &access.command {
                Command::Fetch(name) => {
                    self.cursors.get(&(connection, name.clone())).cloned().unwrap_or_else(opaque)
                }
                Command::Execute(name, arguments) => {
                    let values = arguments.iter().map(|argument| argument_text(argument.as_ref()?));
                    let prepared = self.prepared.get(&(connection, name.clone()));
                    let known = prepared.zip(values.collect::<Option<_>>());
                    known.map_or_else(opaque, |(prepared, values)| self.part(prepared.clone(), values))
                }
                Command::Declare(name) => {
                    self.cursors.insert((connection, name.clone()), own.clone());
                    own
                }
                Command::Prepare(name, prepared) => {
                    self.prepared.insert((connection, name.clone()), prepared.clone());
                    own
                }
                Command::CreateTemporary(name) => {
                    self.temporary_tables.insert(name.clone());
                    own
                }
                _ => Part { is_counted: accesses.len() == 1, ..own },
            });
        }
        parts
    }
}

fn integer(token: &Token) -> Option<u64> {
    match token {
        Token::Number(text, _) | Token::SingleQuotedString(text) => text.parse().ok(),
        _ => None,
    }
}

/// The literal value of an EXECUTE argument, if no cast can change it. `Some(None)` is NULL.
fn argument_text(argument: &Constant) -> Option<Option<String>> {
    let Origin::Literal(text) = &argument.origin else { return None };
    let is_canonical = |text: &String| text.parse::<i64>().is_ok_and(|number| number.to_string() == *text);
    let is_plain = argument.cast.is_none() || text.as_ref().is_some_and(is_canonical);
    (is_plain && argument.length_max.is_none()).then(|| text.clone())
}
