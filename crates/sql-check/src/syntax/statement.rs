//! One SQL statement: where it ends, what kind it is, and which variables it uses.

use std::collections::HashSet;
use std::ops::Range;

use super::settings;
use super::tokens::{Class, Token};
use crate::failure::{Place, clip};
use crate::limits::RESULT_BYTES_MAX;
use crate::value::Value;
use crate::{Database, ScriptError};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Begin,
    Commit,
    Rollback,
    /// A savepoint, an isolation level, or a setting that affects only this session.
    Setting,
    Read,
    /// INSERT, UPDATE, DELETE, MERGE, REPLACE, or a WITH that modifies data.
    Write,
    /// Anything else, which may do anything.
    Other,
}

/// A `:name` in a statement or an expression.
#[derive(Debug, Clone)]
pub(crate) struct Use {
    /// In lower case.
    pub name: String,
    pub place: Place,
    /// Bytes of [`Statement::sql`].
    range: Range<usize>,
    /// Inside square brackets it may be the end of an array slice instead.
    pub may_be_slice: bool,
    /// It is added, subtracted or multiplied.
    is_operand: bool,
    /// It is written `:'name'`.
    is_quoted: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Statement {
    pub sql: String,
    pub place: Place,
    pub kind: Kind,
    pub tokens: Vec<Token>,
    pub uses: Vec<Use>,
    /// The prefix of `\gset`, if the statement ends with one.
    pub gset: Option<String>,
    /// The next line tests `:ERROR` or `:SQLSTATE`, so an error does not end the session.
    pub catches: bool,
}

impl Statement {
    /// The statement that these tokens of `text` make; none if there are no tokens.
    pub(crate) fn new(text: &str, tokens: &[Token]) -> Option<Self> {
        let (first, last) = (tokens.first()?, tokens.last()?);
        let sql = text.get(first.range.start..last.range.end)?.to_owned();
        let (kind, uses) = (kind(tokens), uses(tokens));
        Some(Self {
            sql,
            place: first.place,
            kind,
            tokens: tokens.to_vec(),
            uses,
            gset: None,
            catches: false,
        })
    }

    /// The same place with other tokens, for analysis only.
    pub(crate) fn with_tokens(&self, tokens: Vec<Token>) -> Self {
        Self { kind: kind(&tokens), tokens, ..self.clone() }
    }

    /// Whether its first tokens are these keywords.
    pub(crate) fn starts_with(&self, words: &[&str]) -> bool {
        self.tokens.len() >= words.len() && self.tokens.iter().zip(words).all(|(token, word)| token.is(word))
    }

    pub(crate) fn has(&self, word: &str) -> bool {
        self.tokens.iter().any(|token| token.is(word))
    }

    pub(crate) fn has_pair(&self, first: &str, second: &str) -> bool {
        self.tokens.windows(2).any(|pair| pair[0].is(first) && pair[1].is(second))
    }

    /// Replaces these bytes of its SQL by spaces. Everything else keeps its place.
    pub(crate) fn blank(&mut self, range: Range<usize>) {
        let spaces: String =
            self.sql[range.clone()].bytes().map(|byte| if byte == b'\n' { '\n' } else { ' ' }).collect();
        self.sql.replace_range(range, &spaces);
    }

    /// Whether it ends a transaction and begins the next.
    pub(crate) fn chains(&self) -> bool {
        matches!(self.kind, Kind::Commit | Kind::Rollback) && self.has_pair("and", "chain")
    }

    /// Whether its last part is a ROLLBACK of the whole transaction. A block of a spec may have several parts.
    pub(crate) fn ends_with_rollback(&self) -> bool {
        let last = self.tokens.rsplit(|token| token.is(";")).next().unwrap_or_default();
        last.first().is_some_and(|first| first.is_any(&["rollback", "abort"]))
            && !last.iter().any(|token| token.is("to"))
    }

    /// MySQL's user variables that it names, each with its `@`.
    pub(crate) fn user_variables(&self) -> impl Iterator<Item = String> {
        self.tokens.windows(2).filter_map(|pair| match (&pair[0], &pair[1]) {
            (_, name) if name.class != Class::String && name.text.len() > 1 && name.text.starts_with('@') => {
                (!name.text.starts_with("@@")).then(|| name.text.to_lowercase())
            }
            (at, name) => at.is("@").then(|| format!("@{}", name.text.to_lowercase())),
        })
    }

    /// The name of the temporary table that it creates.
    pub(crate) fn temporary_table(&self) -> Option<&str> {
        let start = self.tokens.iter().position(|token| token.is_any(&["temp", "temporary"]))?;
        let is_creation =
            self.starts_with(&["create"]) && start <= 3 || start > 0 && self.tokens[start - 1].is("into");
        let name = self.tokens[start + 1..]
            .iter()
            .find(|token| !token.is_any(&["table", "view", "if", "not", "exists"]));
        name.filter(|_| is_creation).map(|name| name.text.as_str())
    }

    /// Whether a calculation with its constants and variables could leave the range of PostgreSQL's `int4`.
    fn may_overflow(&self, variable: &impl Fn(&str) -> Option<Value>) -> bool {
        /// A larger number overflows when a column of the same size multiplies it.
        const FACTOR_MAX: f64 = 46_340.0;
        let operands =
            self.uses.iter().filter(|used| used.is_operand).filter_map(|used| variable(&used.name)?.text());
        let constants =
            self.tokens.iter().filter(|token| token.class == Class::Other).map(|token| token.text.clone());
        let sizes = operands.chain(constants).filter_map(|text| text.parse::<f64>().ok());
        sizes.map(|size| size.abs().max(1.0)).product::<f64>() > FACTOR_MAX
    }

    /// The SQL with a literal in place of each variable.
    pub(crate) fn render(
        &self,
        database: Database,
        variable: impl Fn(&str) -> Option<Value>,
    ) -> Result<String, ScriptError> {
        let (mut sql, mut done) = (String::new(), 0);
        for used in &self.uses {
            let value = variable(&used.name).ok_or_else(|| unset(&used.name, used.place))?;
            sql.push_str(&self.sql[done..used.range.start]);
            // `limit:n` must not become one word.
            if sql.ends_with(|letter: char| letter.is_alphanumeric() || "_'$".contains(letter)) {
                sql.push(' ');
            }
            // As in psql, a quoted number takes the type that its place needs.
            let value = match value {
                Value::Number(digits)
                    if used.is_quoted && !used.is_operand && database == Database::Postgres =>
                {
                    Value::Text(digits)
                }
                other => other,
            };
            sql.push_str(&value.literal(database));
            // Elsewhere a bare number is better: a function that takes an integer does not accept a bigint.
            if matches!(value, Value::Typed(_, "int8")) && used.is_operand && self.may_overflow(&variable) {
                sql.push_str("::int8");
            }
            done = used.range.end;
            if sql.len() > RESULT_BYTES_MAX {
                return Err(self
                    .place
                    .error("with its variables the statement is larger than the limit of 1 MiB"));
            }
        }
        sql.push_str(&self.sql[done..]);
        Ok(sql)
    }
}

/// The variables that a statement's `\gset` may set. Only the database knows the columns for certain.
#[derive(Default)]
pub(crate) struct Outputs {
    prefix: Option<String>,
    may_be_any: bool,
    words: HashSet<String>,
    aliases: HashSet<String>,
}

impl Outputs {
    pub(crate) fn of(statement: &Statement) -> Self {
        let (Some(prefix), tokens) = (&statement.gset, &statement.tokens) else { return Self::default() };
        let is_wildcard = |pair: &[Token]| {
            pair[1].is("*") && pair[0].is_any(&["select", "distinct", "all", "returning", ",", ".", ")"])
        };
        Self {
            prefix: Some(prefix.clone()),
            may_be_any: !tokens[0].is_any(&["select", "with", "insert", "update", "delete"])
                || tokens.windows(2).any(is_wildcard),
            words: tokens.iter().map(|token| token.text.to_lowercase()).collect(),
            aliases: tokens
                .windows(2)
                .filter(|pair| pair[0].is("as"))
                .map(|pair| format!("{prefix}{}", pair[1].text))
                .collect(),
        }
    }

    pub(crate) fn may_set(&self, name: &str) -> bool {
        let column = self.prefix.as_ref().and_then(|prefix| name.strip_prefix(prefix.as_str()));
        column.is_some_and(|column| self.may_be_any || self.words.contains(column))
    }

    /// Whether the statement spells out this variable's column.
    pub(crate) fn names(&self, name: &str) -> bool {
        self.prefix
            .as_ref()
            .and_then(|prefix| name.strip_prefix(prefix.as_str()))
            .is_some_and(|column| self.words.contains(column))
    }

    /// The one variable of a `\set`.
    pub(crate) fn single(name: &str) -> Self {
        let names = HashSet::from([name.to_owned()]);
        Self { prefix: Some(String::new()), may_be_any: false, words: names.clone(), aliases: names }
    }

    /// Whether this variable is the only one that it names with AS.
    pub(crate) fn is_only_alias(&self, name: &str) -> bool {
        self.aliases.len() == 1 && self.has_alias(name)
    }

    pub(crate) fn has_alias(&self, name: &str) -> bool {
        self.aliases.contains(name)
    }
}

pub(crate) fn unset(name: &str, place: Place) -> ScriptError {
    place.error(format!("unknown variable :{}; no \\gset or \\set of this session has set it", clip(name)))
}

/// How many tokens the first statement has. It ends at a semicolon, a backslash command or the end. Semicolons inside
/// the body of a trigger, routine or rule belong to it.
pub(crate) fn length(tokens: &[Token]) -> usize {
    const WITH_BODY: [&str; 5] = ["trigger", "procedure", "function", "event", "rule"];
    let mut head =
        tokens.iter().take(12).take_while(|token| !token.is_any(&[";", "(", "table", "view", "index"]));
    let has_body =
        tokens.first().is_some_and(|first| first.is("create")) && head.any(|token| token.is_any(&WITH_BODY));
    let (mut blocks, mut parentheses) = (0_usize, 0_usize);
    for (index, token) in tokens.iter().enumerate() {
        if token.is("\\") || token.is(";") && blocks == 0 && parentheses == 0 {
            return index;
        }
        let follows = |words: &[&str]| index > 0 && tokens[index - 1].is_any(words);
        if !has_body || follows(&["."]) {
            continue;
        }
        let ends_other =
            tokens.get(index + 1).is_some_and(|next| next.is_any(&["if", "loop", "while", "repeat"]));
        if token.is("(") {
            parentheses += 1;
        } else if token.is(")") {
            parentheses = parentheses.saturating_sub(1);
        } else if parentheses == 0 && (token.is("begin") || token.is("case") && !follows(&["end"])) {
            blocks += 1;
        } else if parentheses == 0 && token.is("end") && !ends_other {
            blocks = blocks.saturating_sub(1);
        }
    }
    tokens.len()
}

fn kind(tokens: &[Token]) -> Kind {
    let has = |word: &str| tokens.iter().any(|token| token.is(word));
    let first = tokens.iter().find(|token| !token.is("(")).filter(|token| token.class == Class::Word);
    let second = |word: &str| tokens.get(1).is_some_and(|token| token.is(word));
    if has(";") {
        return Kind::Other;
    }
    match first.map_or("", |token| token.text.as_str()) {
        "begin" if !has("atomic") => Kind::Begin,
        "start" if second("transaction") => Kind::Begin,
        "commit" | "end" if !has("prepared") => Kind::Commit,
        "rollback" if has("to") => Kind::Setting,
        "rollback" | "abort" if !has("prepared") => Kind::Rollback,
        "savepoint" | "release" => Kind::Setting,
        "set" if (second("transaction") || second("session") && has("transaction")) && !has("snapshot") => {
            Kind::Setting
        }
        "set" if settings::is_local_set(tokens) => Kind::Setting,
        "insert" | "update" | "delete" | "merge" | "replace" => Kind::Write,
        "with" if modifies(tokens) => Kind::Write,
        "select" | "with" | "values" | "table" if !has("into") || selects_into_variable(tokens) => Kind::Read,
        _ => Kind::Other,
    }
}

fn selects_into_variable(tokens: &[Token]) -> bool {
    tokens.windows(2).any(|pair| pair[0].is("into") && pair[1].text.starts_with('@'))
}

fn modifies(tokens: &[Token]) -> bool {
    tokens.windows(3).any(|three| {
        three[1].is_any(&["insert", "update", "delete", "merge", "replace"])
            && !three[0].is_any(&["for", "key", "."])
            && !three[2].is("(")
    })
}

/// The variables in these tokens: `:name`, or `:'name'` as in psql.
pub(crate) fn uses(tokens: &[Token]) -> Vec<Use> {
    let origin = tokens.first().map_or(0, |first| first.range.start);
    let (mut uses, mut brackets) = (Vec::new(), 0_usize);
    for (index, pair) in tokens.windows(2).enumerate() {
        let (colon, name) = (&pair[0], &pair[1]);
        brackets = (brackets + usize::from(colon.is("["))).saturating_sub(usize::from(colon.is("]")));
        if colon.is(":")
            && matches!(name.class, Class::Word | Class::String)
            && colon.range.end == name.range.start
        {
            let follows_value = index > 0 && !tokens[index - 1].is_any(&[",", "(", "+", "-", "*", "/", ":"]);
            let is_operator = |token: &Token| token.is_any(&["+", "-", "*"]);
            let before = tokens[..index].iter().rev().find(|token| !token.is("("));
            let after = tokens[index + 2..].iter().find(|token| !token.is(")"));
            let is_argument = index > 1 && tokens[index - 1].is("(") && tokens[index - 2].is_name()
                || index > 0 && tokens[index - 1].is(",");
            let is_operand = before.is_some_and(is_operator)
                || if is_argument { tokens.get(index + 2) } else { after }.is_some_and(is_operator);
            uses.push(Use {
                is_operand,
                is_quoted: name.class == Class::String,
                name: name.text.to_lowercase(),
                place: colon.place,
                range: colon.range.start - origin..name.range.end - origin,
                may_be_slice: brackets > 0 && follows_value,
            });
        }
    }
    uses
}
