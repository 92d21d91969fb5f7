//! Splits SQL into terms, such as one condition or one assignment, and notes which times each is made of.
//!
//! It works on tokens and not on a syntax tree, because it must also read PL/pgSQL, MySQL's routines and `\if`.

use std::collections::{HashMap, HashSet};

use crate::failure::clip;
use crate::syntax::tokens::{Class, Token};
use crate::syntax::volatility::{is_call, is_clock, reads_clock};

const ORDERINGS: [&str; 9] = ["<", ">", "<=", ">=", "between", "overlaps", "@>", "<@", "&&"];
const EQUALITIES: [&str; 5] = ["=", "==", "<>", "!=", "in"];
/// Operators and functions that add an offset to a time, or take the difference of two.
const SHIFTS: [&str; 16] = [
    "+",
    "-",
    "interval",
    "age",
    "adddate",
    "addtime",
    "date_add",
    "date_sub",
    "date_subtract",
    "datediff",
    "make_interval",
    "subdate",
    "subtime",
    "timediff",
    "timestampadd",
    "timestampdiff",
];
/// The name of a reading that comes straight from the clock.
const CLOCK: &str = "the clock";

/// What a value has to do with the clock. Its names are clipped, since they are copied for each use.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Time {
    /// Where its new reading of the clock comes from.
    new: Option<String>,
    /// Where its earlier reading was kept.
    stored: Option<String>,
    is_shifted: bool,
}

impl Time {
    /// The readings of the clock in a list of expressions.
    pub(crate) fn of_clocks(tokens: &[Token]) -> Self {
        let mut names = Names::new(HashMap::new());
        let mut reader = Reader::new(&mut names, tokens);
        reader.read();
        reader.total
    }

    fn is_some(&self) -> bool {
        self.new.is_some() || self.stored.is_some()
    }

    fn add(&mut self, other: &Self) {
        self.is_shifted |= other.is_shifted;
        self.stored = self.stored.take().or_else(|| other.stored.clone());
        match (&self.new, &other.new) {
            (None, _) => self.new.clone_from(&other.new),
            // Of two readings, a variable has kept the earlier one.
            (Some(one), Some(another)) if one != another => {
                self.stored.get_or_insert_with(|| if one == CLOCK { another } else { one }.clone());
            }
            _ => {}
        }
    }

    /// The stored reading, if the value changes as that grows older.
    fn deadline(&self) -> Option<&String> {
        self.stored.as_ref().filter(|_| self.new.is_some() && self.is_shifted)
    }
}

/// The columns, aliases, variables and functions that hold a time.
pub(super) struct Names<'a> {
    times: HashMap<String, Time>,
    /// The script's functions that read the clock.
    functions: HashMap<&'a str, Time>,
    columns: HashMap<&'a str, HashSet<&'a str>>,
    /// Those of `\gset`.
    pub prefixes: HashSet<&'a str>,
    pub has_changed: bool,
}

impl<'a> Names<'a> {
    pub(super) fn new(columns: HashMap<&'a str, HashSet<&'a str>>) -> Self {
        Self {
            times: HashMap::new(),
            functions: HashMap::new(),
            columns,
            prefixes: HashSet::new(),
            has_changed: false,
        }
    }

    pub(crate) fn add_function(&mut self, name: &'a str, body: &[Token]) {
        if reads_clock(body) {
            let is_shifted = body.iter().any(is_shift);
            self.functions.insert(name, Time { new: Some(CLOCK.into()), stored: None, is_shifted });
        }
    }

    /// Notes what these tokens assign, and returns the first deadline that they test. `variable` gets their value.
    pub(super) fn read(&mut self, tokens: &[Token], variable: Option<&str>) -> Option<String> {
        let mut reader = Reader::new(self, tokens);
        reader.read();
        let Reader { total, deadline, .. } = reader;
        variable.into_iter().for_each(|variable| self.bind(variable, &total));
        deadline
    }

    /// A column gets this value.
    pub(super) fn store(&mut self, column: &str, time: &Time) {
        if time.is_some() {
            self.merge(column, &Time { new: None, stored: Some(clip(column)), is_shifted: time.is_shifted });
        }
    }

    /// A computed column holds the times of the columns that its formula names.
    pub(super) fn compute(&mut self, column: &str, formula: &[Token]) {
        let mut reader = Reader::new(self, formula);
        reader.read();
        let time = reader.total;
        if time.stored.is_some() {
            self.store(column, &time);
        }
    }

    /// A variable or an alias gets this value.
    fn bind(&mut self, name: &str, time: &Time) {
        if time.is_some() {
            self.merge(name, &Time { new: time.new.as_ref().map(|_| clip(name)), ..time.clone() });
        }
    }

    fn merge(&mut self, name: &str, time: &Time) {
        let known = self.times.entry(name.into()).or_default();
        let before = known.clone();
        known.add(time);
        self.has_changed |= *known != before;
    }

    fn time(&self, tokens: &[Token], index: usize) -> Time {
        let (token, name) = (&tokens[index], tokens[index].text.as_str());
        let mut time = Time { is_shifted: is_shift(token), ..Time::default() };
        if is_call(tokens, index) || token.class == Class::String && !follows(tokens, index, ":") {
            // With one argument, PostgreSQL's `age` counts from today.
            time.new = (is_clock(tokens, index) || token.is("age")).then(|| CLOCK.into());
            self.functions.get(name).into_iter().for_each(|function| time.add(function));
        } else if follows(tokens, index, ":") {
            let bare = self.prefixes.iter().filter_map(|prefix| name.strip_prefix(prefix));
            let known = [name].into_iter().chain(bare).find_map(|name| self.times.get(name));
            known.into_iter().for_each(|known| time.add(known));
        } else if is_clock(tokens, index) {
            time.new = Some(CLOCK.into());
        } else if is_value_name(tokens, index) {
            self.times.get(name).into_iter().for_each(|known| time.add(known));
        }
        time
    }
}

/// What the terms of a clause are.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Clause {
    /// The start of a statement, which in a routine may be an assignment.
    Start,
    Outputs,
    Assignments,
    /// The variables of `SELECT ... INTO`.
    Receivers,
    Conditions,
    #[default]
    Other,
}

/// The text outside all parentheses, or what stands between two, or between CASE and END.
#[derive(Default)]
struct Group {
    /// The index of its `(` or CASE.
    opener: Option<usize>,
    clause: Clause,
    term: Term,
    /// The times in the values of its finished terms.
    value: Time,
}

#[derive(Default)]
struct Term {
    start: usize,
    /// The index of its `=`, if it is an assignment.
    assigns_at: Option<usize>,
    time: Time,
    /// The part of `time` since the last test for equality.
    operand: Time,
    has_ordering: bool,
    has_equality: bool,
    /// The deadline in an operand of a test for equality, such as the whole minutes since a lock was taken.
    elapsed: Option<String>,
    /// The next AND belongs to a BETWEEN.
    is_in_between: bool,
}

struct Reader<'r, 'a> {
    names: &'r mut Names<'a>,
    tokens: &'r [Token],
    group: Group,
    outer: Vec<Group>,
    /// The present statement has an UPDATE or an INSERT, so it assigns columns and not variables.
    is_write: bool,
    /// The index behind each INSERT INTO of the present statement.
    inserts: Vec<usize>,
    total: Time,
    deadline: Option<String>,
}

impl<'r, 'a> Reader<'r, 'a> {
    fn new(names: &'r mut Names<'a>, tokens: &'r [Token]) -> Self {
        Self {
            names,
            tokens,
            group: Group { clause: Clause::Start, ..Group::default() },
            outer: Vec::new(),
            is_write: false,
            inserts: Vec::new(),
            total: Time::default(),
            deadline: None,
        }
    }

    fn read(&mut self) {
        let tokens = self.tokens;
        for (index, token) in tokens.iter().enumerate() {
            let is_in_case = self.group.opener.is_some_and(|opener| tokens[opener].is("case"));
            if token.is(";") {
                self.end_statement(index);
            } else if token.is("(") || token.is("case") && !follows(tokens, index, "end") {
                let term = Term { start: index + 1, ..Term::default() };
                let inner = Group { opener: Some(index), term, ..Group::default() };
                self.outer.push(std::mem::replace(&mut self.group, inner));
            } else if token.is(")") || token.is("end") && is_in_case {
                self.close(index);
            } else if token.is("and") && self.group.term.is_in_between {
                self.group.term.is_in_between = false;
            } else if let Some(clause) = self.clause_behind(index) {
                self.end_term(index);
                self.group.clause = clause;
            } else {
                self.add(index);
            }
        }
        self.end_statement(tokens.len());
    }

    /// None unless the token at `index` ends a term.
    fn clause_behind(&mut self, index: usize) -> Option<Clause> {
        let token = &self.tokens[index];
        if !matches!(token.class, Class::Word | Class::Other) || follows(self.tokens, index, ":") {
            return None;
        }
        Some(match token.text.as_str() {
            "," | "and" | "or" => self.group.clause,
            "select" | "returning" => Clause::Outputs,
            "set" => Clause::Assignments,
            "update" if !follows(self.tokens, index, "for") => {
                self.is_write = true;
                if follows(self.tokens, index, "key") { Clause::Assignments } else { Clause::Other }
            }
            "insert" | "replace" if token.is("insert") || !is_call(self.tokens, index) => {
                self.is_write = true;
                self.inserts.push(index + 1);
                Clause::Other
            }
            "into" if self.group.clause == Clause::Outputs => Clause::Receivers,
            "if" if is_call(self.tokens, index) && self.group.clause != Clause::Start => return None,
            "where" | "on" | "having" | "when" | "if" | "elsif" | "elseif" | "while" | "order" => {
                Clause::Conditions
            }
            "then" | "else" | "begin" | "declare" | "loop" if self.outer.is_empty() => Clause::Start,
            "then" | "else" | "from" | "join" | "limit" | "group" => Clause::Other,
            _ => return None,
        })
    }

    fn add(&mut self, index: usize) {
        let (token, clause) = (&self.tokens[index], self.group.clause);
        let term = &mut self.group.term;
        let starts_with_name =
            is_value_name(self.tokens, term.start) || is_trigger_row(&self.tokens[term.start]);
        let may_assign = clause == Clause::Assignments
            || clause == Clause::Start
                && starts_with_name
                && !self.tokens[term.start].is_any(&["return", "not"]);
        if term.assigns_at.is_none() && (token.is(":=") || may_assign && token.is_any(&["=", "default"])) {
            *term = Term { start: term.start, assigns_at: Some(index), ..Term::default() };
        } else if token.is_any(&EQUALITIES) {
            term.has_equality = true;
            term.elapsed = term.elapsed.take().or(std::mem::take(&mut term.operand).deadline().cloned());
        } else if token.is_any(&ORDERINGS) {
            term.has_ordering = true;
            term.is_in_between |= token.is("between");
        } else if clause == Clause::Receivers && is_value_name(self.tokens, index) {
            self.names.bind(&token.text, &self.group.value);
        } else if !follows(self.tokens, index, "as") {
            let time = self.names.time(self.tokens, index);
            term.time.add(&time);
            term.operand.add(&time);
        }
    }

    fn end_term(&mut self, end: usize) {
        let term = std::mem::replace(&mut self.group.term, Term { start: end + 1, ..Term::default() });
        let tested = if term.has_ordering {
            term.time.deadline()
        } else {
            term.elapsed.as_ref().or(term.operand.deadline()).filter(|_| term.has_equality)
        };
        self.deadline = self.deadline.take().or(tested.cloned());
        if let Some(sign) = term.assigns_at {
            let is_column = self.is_write || is_trigger_row(&self.tokens[term.start]);
            let targets = (term.start..sign).filter(|index| is_value_name(self.tokens, *index));
            // In a declaration, a type follows the name.
            for target in targets.take(if is_column { usize::MAX } else { 1 }) {
                let name = &self.tokens[target].text;
                if is_column { self.names.store(name, &term.time) } else { self.names.bind(name, &term.time) }
            }
            return;
        }
        if term.has_ordering || term.has_equality || self.group.clause == Clause::Conditions {
            return;
        }
        if let Some(alias) = alias(self.tokens.get(term.start..end).unwrap_or_default())
            .filter(|_| self.group.clause == Clause::Outputs)
        {
            self.names.bind(alias, &term.time);
        }
        // An offset can be an argument of its own, as in `datetime('now', '+1 hour')`.
        if term.time.is_some() || self.function().is_some() {
            self.group.value.add(&term.time);
        }
    }

    /// The function whose arguments the present group has.
    fn function(&self) -> Option<&'r Token> {
        let name = &self.tokens[self.group.opener?.checked_sub(1)?];
        Some(name).filter(|name| name.is_name() && !name.is_any(&["values", "value", "row"]))
    }

    fn close(&mut self, end: usize) {
        let is_in_modifier =
            self.function().is_some_and(|name| name.is_any(&["datetime", "julianday", "unixepoch"]))
                && self.tokens.get(self.group.term.start).is_some_and(|first| first.is(":"))
                && follows(self.tokens, self.group.term.start, ",");
        self.end_term(end);
        // The function itself may compare its argument with the clock.
        if let Some(function) = self.function().and_then(|name| self.names.functions.get(name.text.as_str()))
        {
            let mut time = function.clone();
            time.add(&self.group.value);
            self.deadline = self.deadline.take().or(time.deadline().cloned());
        }
        if let Some(outer) = self.outer.pop() {
            let mut value = std::mem::replace(&mut self.group, outer).value;
            value.is_shifted |= is_in_modifier;
            self.group.term.time.add(&value);
            self.group.term.operand.add(&value);
        }
    }

    fn end_statement(&mut self, end: usize) {
        while !self.outer.is_empty() {
            self.close(end);
        }
        self.end_term(end);
        let value = std::mem::take(&mut self.group.value);
        for start in std::mem::take(&mut self.inserts).into_iter().filter(|_| value.is_some()) {
            self.insert(&self.tokens[start..end], &value);
        }
        self.total.add(&value);
        self.group.clause = Clause::Start;
        self.is_write = false;
    }

    /// Any column of an INSERT may be the one that gets the time. `rest` follows the word INSERT.
    fn insert(&mut self, rest: &[Token], value: &Time) {
        let Some(table) = table_name(rest) else { return };
        let columns: Vec<&str> = match &rest[table + 1..] {
            [open, list @ ..] if open.is("(") && list.first().is_some_and(|first| !first.is("select")) => {
                let names = list.iter().take_while(|token| token.is_name() || token.is(","));
                names.filter(|token| token.is_name()).map(|name| name.text.as_str()).collect()
            }
            _ => self.names.columns.get(rest[table].text.as_str()).into_iter().flatten().copied().collect(),
        };
        columns.into_iter().for_each(|column| self.names.store(column, value));
    }
}

/// The index of the table's own name in what follows INSERT or TABLE.
pub(super) fn table_name(tokens: &[Token]) -> Option<usize> {
    const MODIFIERS: [&str; 8] = ["into", "ignore", "or", "replace", "if", "not", "exists", "only"];
    (0..tokens.len()).find(|index| {
        let is_schema = tokens.get(index + 1).is_some_and(|next| next.is("."));
        tokens[*index].is_name() && !tokens[*index].is_any(&MODIFIERS) && !is_schema
    })
}

/// The name of a result's column. Without an alias, PostgreSQL names it after its function.
fn alias(term: &[Token]) -> Option<&str> {
    let name = match term {
        [.., before, last] if last.is_name() && before.is_any(&["as", ")"]) => last,
        [first, ..] if first.is_name() && (is_call(term, 0) || is_clock(term, 0)) => first,
        _ => return None,
    };
    Some(&name.text)
}

fn is_shift(token: &Token) -> bool {
    token.is_any(&SHIFTS) || token.class == Class::String && token.text.starts_with(['+', '-'])
}

fn is_trigger_row(token: &Token) -> bool {
    token.is("new")
}

/// Whether the token at `index` names a column or a variable, and not a table or a function.
fn is_value_name(tokens: &[Token], index: usize) -> bool {
    let token = &tokens[index];
    let is_user_variable = token.class == Class::Other && token.text.len() > 1 && token.text.starts_with('@');
    (token.is_name() || is_user_variable)
        && !tokens.get(index + 1).is_some_and(|next| next.is_any(&[".", "("]))
}

fn follows(tokens: &[Token], index: usize, text: &str) -> bool {
    index > 0 && tokens[index - 1].is(text)
}
