//! Finds the values behind a false invariant, by selecting the two sides of its comparison.

use text::{clip, clip_to, one_line};

use crate::database::{Answer, Hints, Keep};
use crate::failure::Place;
use crate::harness::Harness;
use crate::syntax::statement::Kind;
use crate::syntax::tokens::{Class, Token, tokenize};
use crate::text::{row, value};
use crate::{Database, Failure, InvariantResult, InvariantValue};

/// Conditions of one invariant that are looked into.
const CONDITIONS_MAX: usize = 8;
/// The values of one invariant, which may include whole rows.
const FOUND_CHARACTERS_MAX: usize = 2_000;
const COMPARISONS: [&str; 8] = ["=", "==", "<>", "!=", "<", "<=", ">", ">="];
/// They end the select list.
const CLAUSES: [&str; 6] = ["from", "where", "group", "having", "order", "limit"];
/// With one of these outside parentheses, a comparison is not the condition's outermost operator.
const LOOSER: [&str; 14] =
    ["or", "xor", "between", "case", "not", "is", "in", "like", "any", "all", "some", "distinct", "&&", ","];

/// A query that shows why a condition is false.
#[derive(Debug, PartialEq)]
pub(crate) enum Probe {
    /// It selects the condition and its two sides.
    Comparison { sql: String, left: String, operator: String, right: String, is_literal: bool },
    /// It selects a row that must not exist.
    Row { sql: String },
}

pub(crate) async fn read(
    harness: &mut Harness<'_>,
    results: &[InvariantResult],
) -> Result<Vec<InvariantValue>, Failure> {
    let (script, mut values) = (harness.script, Vec::new());
    for (invariant, result) in script.invariants.iter().zip(results) {
        if invariant.query.kind != Kind::Read || !["false", "null"].contains(&result.returned.as_str()) {
            continue;
        }
        let mut found = Vec::new();
        for probe in probes(&invariant.query.sql, script.database).unwrap_or_default() {
            let answer = harness.execute(probe.sql(), Hints::own(Kind::Read, Keep::Table)).await?;
            found.extend(probe.describe(&answer));
        }
        if !found.is_empty() {
            values.push(InvariantValue {
                invariant: invariant.name.clone(),
                found: clip_to(&found.join("; "), FOUND_CHARACTERS_MAX),
            });
        }
    }
    Ok(values)
}

impl Probe {
    pub(crate) fn sql(&self) -> &str {
        let (Self::Comparison { sql, .. } | Self::Row { sql }) = self;
        sql
    }

    /// None if the condition is true, or its query failed.
    pub(crate) fn describe(self, answer: &Answer) -> Option<String> {
        let rows = if answer.error.is_none() { answer.text_rows() } else { Vec::new() };
        let Probe::Comparison { left, operator, right, is_literal, .. } = self else {
            return rows.first().map(|first| format!("it found `{}`", row(&answer.columns, first)));
        };
        let is_true = |row: &&Vec<Option<String>>| matches!(row.first(), Some(Some(truth)) if truth == "true" || truth == "1");
        let Some([_, one, other]) = rows.iter().find(|row| !is_true(row)).map(Vec::as_slice) else {
            return None;
        };
        let code = |sql: &str| format!("`{}`", clip(&one_line(&sql.replace('`', ""))));
        let must_differ = ["<>", "!="].contains(&operator.as_str());
        if must_differ && !is_literal && one == other {
            return Some(format!(
                "{} and {} are both {}, but must differ",
                code(&left),
                code(&right),
                value(one.as_deref())
            ));
        }
        let (one, other) = (value(one.as_deref()), value(other.as_deref()));
        let expected = if is_literal { other } else { format!("{other} ({})", code(&right)) };
        let operator = match operator.as_str() {
            _ if must_differ => "a value other than ".to_owned(),
            "=" | "==" => String::new(),
            _ => operator + " ",
        };
        Some(format!("{} is {one}, expected {operator}{expected}", code(&left)))
    }
}

/// A probe for each of the conditions that AND joins in a query's only column.
pub(crate) fn probes(sql: &str, database: Database) -> Option<Vec<Probe>> {
    let tokens = tokenize(sql, Place::START, database).ok()?;
    let text = |tokens: &[Token]| sql.get(tokens.first()?.range.start..tokens.last()?.range.end);
    let select = *outermost(&tokens, &["select"]).first()?;
    if !outermost(&tokens, &["union", "intersect", "except"]).is_empty() {
        return None;
    }
    let end = outermost(&tokens, &CLAUSES).into_iter().find(|index| *index > select).unwrap_or(tokens.len());
    let (head, tail) = (text(&tokens[..=select])?, text(&tokens[end..]).unwrap_or_default());
    let mut column = &tokens[select + 1..end];
    if let [expression @ .., keyword, _] = column
        && keyword.is("as")
    {
        column = expression;
    }
    if let [function, rest @ ..] = column
        && function.is_any(&["bool_and", "every"])
    {
        column = enclosed(rest)?;
    }
    if !outermost(column, &["or", "xor", "between", "case"]).is_empty() {
        return None;
    }
    let ends = outermost(column, &["and"]).into_iter().chain([column.len()]);
    let conditions = ends.scan(0, |start, end| Some(&column[std::mem::replace(start, end + 1)..end]));
    let probe = |condition: &[Token]| {
        let condition = enclosed(condition).filter(|inner| !inner[0].is("select")).unwrap_or(condition);
        if let [not, exists, query @ ..] = condition
            && not.is("not")
            && exists.is("exists")
        {
            // What the subquery selects means nothing, so its tables' columns are shown.
            let query = enclosed(query).filter(|query| query[0].is("select"))?;
            let from = *outermost(query, &["from"]).first()?;
            let is_plain =
                outermost(query, &["group", "having", "limit", "union", "intersect", "except"]).is_empty();
            let is_blank = query[1..from].iter().all(is_literal);
            let sql = match (is_blank, is_plain) {
                (true, true) => format!("{head} * {} limit 1", text(&query[from..])?),
                (false, _) => format!("{head} * from ({}) as found_row limit 1", text(query)?),
                (true, false) => return None,
            };
            return Some(Probe::Row { sql });
        }
        let [at] = outermost(condition, &COMPARISONS)[..] else { return None };
        let (left, right) = (text(&condition[..at])?, text(&condition[at + 1..])?);
        let is_outermost =
            outermost(condition, &LOOSER).is_empty() && outermost(condition, &["and"]).is_empty();
        is_outermost.then(|| Probe::Comparison {
            sql: format!("{head} {left} {} {right}, {left}, {right} {tail}", condition[at].text),
            left: left.to_owned(),
            operator: condition[at].text.clone(),
            right: right.to_owned(),
            is_literal: matches!(&condition[at + 1..], [only] if is_literal(only)),
        })
    };
    Some(conditions.take(CONDITIONS_MAX).filter_map(probe).collect())
}

fn is_literal(token: &Token) -> bool {
    token.class == Class::String || token.is_any(&["true", "false"]) || token.text.parse::<f64>().is_ok()
}

/// The indexes of these words outside parentheses.
fn outermost(tokens: &[Token], words: &[&str]) -> Vec<usize> {
    let mut depth = 0_i32;
    let is_found = |index: &usize| {
        let token = &tokens[*index];
        depth += i32::from(token.is_any(&["(", "["])) - i32::from(token.is_any(&[")", "]"]));
        depth == 0 && token.is_any(words)
    };
    (0..tokens.len()).filter(is_found).collect()
}

/// What stands between a pair of parentheses that encloses all of `tokens`.
fn enclosed(tokens: &[Token]) -> Option<&[Token]> {
    let is_enclosed =
        tokens.len() > 2 && tokens[0].is("(") && outermost(tokens, &[")"]) == [tokens.len() - 1];
    is_enclosed.then(|| &tokens[1..tokens.len() - 1])
}
