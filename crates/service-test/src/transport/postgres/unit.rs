//! Makes units of work from the service's frames, and remembers its prepared statements.

use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::rc::Rc;

use sql_check::external::{Analyzer, Role, StatementFacts, fill_parameters};
use text::clip_to;

use super::draws;
use super::wire::{Bind, ClientMessage, Column, Fields, Frame, is_binary, values};
use crate::limits::{CACHED_MAX, PARAMETERS_KEPT, PREPARED_MAX, TEXT_CHARACTERS_MAX};
use crate::step::hash;
use crate::transport::{Recording, is_steady};

/// The tag by which Describe and Close refer to a prepared statement, as opposed to a portal.
const STATEMENT: &[u8] = b"S";
/// The longest SQL string whose analysis is cached.
const CACHED_BYTES_MAX: usize = 8 * 1024;

/// Analyses SQL strings, and caches the results.
#[derive(Default)]
pub(super) struct Analyses {
    analyzer: Analyzer,
    known: HashMap<Rc<str>, Rc<[StatementFacts]>>,
    /// The block-allocating sequences, whose `nextval` calls bypass the scheduler.
    unscheduled: Vec<String>,
    /// The block-allocating sequences on which a process has called `nextval`.
    pub(super) drawn: BTreeSet<String>,
}

impl Analyses {
    pub(super) fn new(analyzer: Analyzer) -> Self {
        Self { analyzer, ..Self::default() }
    }

    pub(crate) fn pass_draws_from(&mut self, sequences: Vec<String>) {
        if self.unscheduled != sequences {
            self.unscheduled = sequences;
            self.known.clear();
        }
    }

    pub(crate) fn takes_snapshots(&self) -> bool {
        self.analyzer.takes_snapshots()
    }

    fn of(&mut self, sql: &Rc<str>) -> Rc<[StatementFacts]> {
        if let Some(known) = self.known.get(sql) {
            return Rc::clone(known);
        }
        if self.known.len() >= CACHED_MAX {
            self.known.clear();
        }
        let mut facts = self.analyzer.analyze(sql);
        if let [only] = &mut facts[..]
            && !self.unscheduled.is_empty()
            && let Some(name) = draws::sequence_of(&only.sql).filter(|name| self.unscheduled.contains(name))
        {
            self.drawn.insert(name);
            (only.role, only.locks, only.writes) = (Role::Ping, false, false);
        }
        let facts: Rc<[StatementFacts]> = facts.into();
        if sql.len() <= CACHED_BYTES_MAX {
            self.known.insert(Rc::clone(sql), Rc::clone(&facts));
        }
        facts
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A query of the simple protocol, or one of its statements.
    Query,
    /// Parse, Bind, Describe and Close frames, and at most one Execute at their end.
    Extended,
    /// A Sync message, which commits the implicit transaction unless BEGIN has opened a block.
    Sync,
    /// The COMMIT that the proxy adds after an autocommit query, so that the commit is scheduled separately.
    Commit,
    Rollback,
    /// Queries of the proxy. The service sees none of their replies.
    Own,
    Close,
}

/// A prepared statement, with what the server has said about it.
#[derive(Default)]
pub(super) struct Prepared {
    sql: Rc<str>,
    pub parameter_types: Vec<u32>,
    pub columns: Vec<Column>,
    /// The server's RowDescription frame for the statement's result columns.
    pub description: Option<Frame>,
}

#[derive(Clone)]
struct Portal {
    prepared: Rc<RefCell<Prepared>>,
    bind: Frame,
    has_run: bool,
}

pub(super) struct Unit {
    pub kind: Kind,
    pub frames: Vec<Frame>,
    pub sql: Option<Rc<str>>,
    /// The analysis of every statement in `sql`. This unit runs only those in the range `part`.
    facts: Rc<[StatementFacts]>,
    part: Range<usize>,
    text: OnceCell<String>,
    pub prepared: Option<Rc<RefCell<Prepared>>>,
    /// The prepared statement that each Describe frame refers to. A driver may prepare several at once.
    pub described: Vec<Option<Rc<RefCell<Prepared>>>>,
    pub bind: Option<Frame>,
    /// Whether the unit executes something, rather than only preparing or describing a statement.
    pub executes: bool,
    /// Whether the unit fetches more rows from a portal that was already executed.
    pub continues_portal: bool,
    /// Whether the proxy sends BEGIN first, to turn an autocommit query into an explicit transaction.
    pub begins: bool,
    /// Whether the unit is one statement of a simple query that the proxy has split.
    pub is_part: bool,
    /// Whether the buffered replies and ReadyForQuery go to the client when this unit completes.
    pub ends_exchange: bool,
    /// Whether the scheduler controls this unit, rather than the proxy forwarding it at once.
    pub is_step: bool,
    /// A recorded reply that the client gets instead of the statement being executed.
    pub substitute: Option<Recording>,
}

impl Unit {
    fn new(kind: Kind, frames: Vec<Frame>) -> Self {
        Self {
            kind,
            frames,
            sql: None,
            facts: Rc::default(),
            part: 0..0,
            text: OnceCell::new(),
            prepared: None,
            described: Vec::new(),
            bind: None,
            executes: kind != Kind::Extended,
            continues_portal: false,
            begins: false,
            is_part: false,
            ends_exchange: !matches!(kind, Kind::Extended | Kind::Own),
            is_step: false,
            substitute: None,
        }
    }

    /// A unit of one frame.
    pub(super) fn bare(kind: Kind, frame: Frame) -> Self {
        Self::new(kind, vec![frame])
    }

    /// Builds the proxy's own queries as a named statement. A simple query would destroy the client's unnamed
    /// statement and portal, which a driver may prepare in one round trip and use in the next.
    pub(super) fn own(queries: &[&str]) -> Self {
        const NAME: &str = "interleave_own\0";
        let frames = |sql: &&str| {
            [
                (ClientMessage::Parse, format!("{NAME}{sql}\0\0\0")),
                (ClientMessage::Bind, format!("{NAME}{NAME}\0\0\0\0\0\0")),
                (ClientMessage::Execute, format!("{NAME}\0\0\0\0")),
                (ClientMessage::Close, format!("P{NAME}")),
                (ClientMessage::Close, format!("S{NAME}")),
            ]
            .map(|(message, body)| message.frame(body.as_bytes()))
        };
        Self::new(
            Kind::Own,
            queries.iter().flat_map(frames).chain([ClientMessage::Sync.frame(&[])]).collect(),
        )
    }

    /// Builds a unit from a simple Query, or from another frame that the server answers with ReadyForQuery.
    pub(super) fn query(frame: Frame, analyses: &mut Analyses) -> Self {
        let sql = frame.fields().string().filter(|_| frame.request() == ClientMessage::Query);
        let mut unit = Self::bare(Kind::Query, frame);
        if let Some(sql) = sql {
            unit.analyze(sql.into(), analyses);
        }
        unit
    }

    fn analyze(&mut self, sql: Rc<str>, analyses: &mut Analyses) {
        self.facts = analyses.of(&sql);
        self.part = 0..self.facts.len();
        self.sql = Some(sql);
    }

    pub(super) fn statements(&self) -> &[StatementFacts] {
        &self.facts[self.part.clone()]
    }

    /// The analysis of the unit's main statement: the first that accesses data, or else the last.
    pub(super) fn facts(&self) -> Option<&StatementFacts> {
        let statements = self.statements();
        statements
            .iter()
            .find(|facts| matches!(facts.role, Role::Data | Role::Procedure))
            .or(statements.last())
    }

    pub(crate) fn result_formats(&self) -> Vec<u16> {
        self.bind.as_ref().and_then(Bind::read).map(|bind| bind.result_formats).unwrap_or_default()
    }

    /// The unit's SQL as the client wrote it, without the parameter values.
    pub(super) fn source(&self) -> Rc<str> {
        match &self.sql {
            Some(sql) if self.part.len() == self.facts.len() => Rc::clone(sql),
            _ => self.statements_text().into(),
        }
    }

    fn statements_text(&self) -> String {
        self.statements().iter().map(|facts| &*facts.sql).collect::<Vec<_>>().join("; ")
    }

    pub(crate) fn parameter_types(&self) -> Vec<u32> {
        self.prepared.as_ref().map(|prepared| prepared.borrow().parameter_types.clone()).unwrap_or_default()
    }

    /// Calls `show` with the bytes, the type and the format of each parameter.
    fn show_parameters<T>(&self, show: impl Fn(Option<&[u8]>, u32, bool) -> T) -> Vec<T> {
        let Some(bind) = self.bind.as_ref().and_then(Bind::read) else { return Vec::new() };
        let types = self.parameter_types();
        let type_of = |index: usize| types.get(index).copied().unwrap_or(0);
        let parameters = bind.parameters.iter().take(PARAMETERS_KEPT).enumerate();
        parameters
            .map(|(index, value)| show(*value, type_of(index), is_binary(&bind.formats, index)))
            .collect()
    }

    pub(super) fn parameters(&self) -> Vec<Option<String>> {
        self.show_parameters(|value, type_oid, is_binary| Some(values::text(value?, type_oid, is_binary)))
    }

    /// The unit's SQL with the parameter values filled in, shortened for a transcript.
    pub(super) fn text(&self) -> &str {
        self.text.get_or_init(|| {
            let literals = self.show_parameters(values::literal);
            clip_to(&fill_parameters(&self.statements_text(), &literals), TEXT_CHARACTERS_MAX)
        })
    }

    /// Hashes the parameters and string literals that stay the same between polls, such as a queue's name.
    pub(crate) fn steady_values(&self) -> u64 {
        let parameters = self.parameters();
        let quoted = self.statements().iter().flat_map(|facts| facts.sql.split('\'').skip(1).step_by(2));
        let values = parameters.iter().flatten().map(String::as_str).chain(quoted);
        hash(values.filter(|value| is_steady(value)).collect::<Vec<_>>())
    }

    /// Replaces the statement with a no-op, and arranges for the client to get `reply` as its result.
    pub(crate) fn replace_result(&mut self, reply: Recording) {
        let placeholder = match self.kind {
            Kind::Query => Frame::query(""),
            Kind::Extended if self.executes => ClientMessage::Close.frame(b"Pinterleave_none\0"),
            _ => return,
        };
        self.frames.pop();
        self.frames.push(placeholder);
        self.substitute = Some(reply);
    }

    /// Splits a simple query into statements and a commit, if safe. Becomes the first part; returns the rest.
    pub(super) fn split(&mut self, is_in_block: bool) -> Vec<Self> {
        let all = Rc::clone(&self.facts);
        let is_whole_query = self.kind == Kind::Query && !self.is_part;
        let is_text = self.sql.as_ref().is_some_and(|sql| !sql.contains(char::REPLACEMENT_CHARACTER));
        let Some((_, leading)) = all.split_last().filter(|_| is_whole_query && is_text) else {
            return Vec::new();
        };
        let is_end = |facts: &StatementFacts| matches!(facts.role, Role::Commit | Role::Rollback);
        let is_plain = |facts: &StatementFacts| {
            facts.fits_in_transaction || matches!(facts.role, Role::Local | Role::Ping)
        };
        let is_single = leading.is_empty();
        let wraps = !is_in_block && all.iter().all(is_plain) && (all[0].locks || !is_single);
        let is_one_block = (is_in_block || all[0].role == Role::Begin) && !leading.iter().any(is_end);
        if !wraps && (is_single || !is_one_block) {
            return Vec::new();
        }
        // A single statement keeps its comments, which a log or an extension may read.
        let frame = |facts: &StatementFacts| {
            if is_single { self.frames[0].clone() } else { Frame::query(&facts.sql) }
        };
        let mut parts: Vec<_> = all
            .iter()
            .enumerate()
            .map(|(index, facts)| Self {
                sql: self.sql.clone(),
                facts: Rc::clone(&all),
                part: index..index + 1,
                begins: wraps && index == 0,
                is_part: true,
                ends_exchange: !wraps && index == leading.len(),
                ..Self::bare(Kind::Query, frame(facts))
            })
            .collect();
        if wraps {
            parts.push(Self::bare(Kind::Commit, Frame::query("commit")));
        }
        *self = parts.remove(0);
        parts
    }
}

/// The prepared statements and portals of one connection.
#[derive(Default)]
pub(super) struct Statements {
    prepared: HashMap<String, Rc<RefCell<Prepared>>>,
    portals: HashMap<String, Portal>,
}

impl Statements {
    /// Makes a unit from frames of the extended query protocol.
    pub(super) fn extended(&mut self, frames: Vec<Frame>, analyses: &mut Analyses) -> Unit {
        let mut unit = Unit::new(Kind::Extended, Vec::new());
        for frame in frames {
            // Forward a malformed frame anyway, and let the server report the error.
            let _ = self.read(&frame, &mut unit);
            if frame.request() == ClientMessage::Describe {
                unit.described.push(unit.prepared.clone());
            }
            unit.frames.push(frame);
        }
        let only_asks =
            |frame: &Frame| matches!(frame.request(), ClientMessage::Describe | ClientMessage::Close);
        let has_work = !unit.frames.iter().all(only_asks);
        let sql = unit.prepared.as_ref().map(|prepared| Rc::clone(&prepared.borrow().sql));
        // We do not track statements from SQL's PREPARE or DECLARE, so assume that they may do anything.
        if let Some(sql) = sql.or(unit.executes.then(|| "execute unknown".into())).filter(|_| has_work) {
            unit.analyze(sql, analyses);
        }
        unit
    }

    fn read(&mut self, frame: &Frame, unit: &mut Unit) -> Option<()> {
        let mut fields = frame.fields();
        match frame.request() {
            ClientMessage::Parse => {
                let (name, sql): (String, Rc<str>) = (fields.string()?, fields.string()?.into());
                let parameter_types = fields.list(Fields::u32)?;
                let prepared =
                    Rc::new(RefCell::new(Prepared { sql, parameter_types, ..Prepared::default() }));
                unit.prepared = Some(Rc::clone(&prepared));
                remember(&mut self.prepared, name, prepared);
            }
            ClientMessage::Bind => {
                let bind = Bind::read(frame)?;
                self.portals.remove(&bind.portal);
                let prepared = Rc::clone(self.prepared.get(&bind.statement)?);
                unit.prepared = Some(Rc::clone(&prepared));
                unit.bind = Some(frame.clone());
                remember(
                    &mut self.portals,
                    bind.portal,
                    Portal { prepared, bind: frame.clone(), has_run: false },
                );
            }
            ClientMessage::Execute => {
                unit.executes = true;
                unit.prepared = None;
                let portal = self.portals.get_mut(&fields.string()?)?;
                unit.prepared = Some(Rc::clone(&portal.prepared));
                unit.bind = Some(portal.bind.clone());
                unit.continues_portal = std::mem::replace(&mut portal.has_run, true);
            }
            message => match (message, fields.bytes(1)?, fields.string()?) {
                (ClientMessage::Describe, STATEMENT, name) => {
                    unit.prepared = self.prepared.get(&name).cloned()
                }
                (ClientMessage::Describe, _, name) => {
                    unit.prepared = self.portals.get(&name).map(|portal| Rc::clone(&portal.prepared))
                }
                (_, STATEMENT, name) => drop(self.prepared.remove(&name)),
                (_, _, name) => drop(self.portals.remove(&name)),
            },
        }
        Some(())
    }
}

fn remember<T>(known: &mut HashMap<String, T>, name: String, item: T) {
    if known.len() >= PREPARED_MAX {
        known.clear();
    }
    known.insert(name, item);
}
