//! Finds a deadline that the setup or a session sets, and that a session tests. It never passes during a run.
//!
//! Readings of the clock are followed through columns, aliases and variables, by name. A deadline is a comparison that
//! has a stored reading, a new reading and an offset, on whichever side and in whichever statement they came together.

mod terms;

use std::collections::{HashMap, HashSet};

use self::terms::{Names, Time};
use super::code::Code;
use super::routines::Routines;
use crate::database::catalog::{Catalog, Relation};
use crate::failure::Place;
use crate::syntax::Parts;
use crate::syntax::program::Operation;
use crate::syntax::statement::Kind;
use crate::syntax::tokens::{Token, tokenize};
use crate::{Database, ScriptError};

/// A pass follows a reading forwards through a session. Each step back, or to an earlier session, needs another.
const PASSES_MAX: usize = 8;

/// `code` has an item for each statement of each program.
pub(super) fn doubt(
    script: &Parts,
    code: &[Vec<Code<'_>>],
    catalog: &Catalog,
    routines: &Routines,
) -> Option<ScriptError> {
    let pieces = pieces(script, code);
    let mut names = Names::new(columns(script));
    names.prefixes = script.statements().filter_map(|statement| statement.gset.as_deref()).collect();
    for (name, body) in routines.functions() {
        names.add_function(name, body);
    }
    for relation in catalog.relations.iter().filter(|relation| takes_defaults(relation, script, code)) {
        let defaults = tokenize(&relation.expressions, Place::START, script.database).unwrap_or_default();
        let time = Time::of_clocks(&defaults);
        relation.generated.iter().for_each(|column| names.store(&column.to_lowercase(), &time));
    }
    let formulas = catalog.relations.iter().flat_map(|relation| &relation.formulas);
    let formulas = Vec::from_iter(
        formulas
            .map(|(column, sql)| (column, tokenize(sql, Place::START, script.database).unwrap_or_default())),
    );
    for statement in script.setup.iter().filter(|statement| writes_rows(&statement.tokens)) {
        names.read(&statement.tokens, None);
    }
    for _ in 0..PASSES_MAX {
        formulas.iter().for_each(|(column, formula)| names.compute(column, formula));
        for piece in &pieces {
            if let Some(deadline) = names.read(piece.tokens, piece.variable) {
                return Some(piece.place.error(format!(
                    "{deadline} is a deadline, and it never passes during a run; add a session that moves it into the past, \
                     and compare it with a time from a table and not with the clock"
                )));
            }
        }
        if !std::mem::take(&mut names.has_changed) {
            break;
        }
    }
    None
}

fn writes_rows(tokens: &[Token]) -> bool {
    tokens.first().is_some_and(|verb| verb.is_any(&["insert", "update"]))
}

/// SQL or an expression, with the place in a session that runs it.
struct Piece<'a> {
    place: Place,
    tokens: &'a [Token],
    /// The variable of a `\set`.
    variable: Option<&'a str>,
}

fn pieces<'a>(script: &'a Parts, code: &'a [Vec<Code<'_>>]) -> Vec<Piece<'a>> {
    let (mut pieces, mut seen) = (Vec::new(), HashSet::new());
    for (program, code) in script.programs.iter().zip(code) {
        let mut code = code.iter();
        for operation in &program.operations {
            let (expression, variable) = match operation {
                Operation::If { condition, .. } => (condition, None),
                Operation::Set { assignment, .. } => (&assignment.value, Some(assignment.name.as_str())),
                Operation::Statement(statement) => {
                    let all = code.next().into_iter().flat_map(Code::pieces);
                    let new = all.filter(|tokens| seen.insert(tokens.as_ptr()));
                    pieces.extend(new.map(|tokens| Piece { place: statement.place, tokens, variable: None }));
                    continue;
                }
                Operation::Jump(_) | Operation::Retry(_) => continue,
            };
            pieces.push(Piece { place: expression.place, tokens: &expression.tokens, variable });
        }
    }
    pieces
}

/// By table: the names that may be its columns, for an INSERT that lists none.
fn columns(script: &Parts) -> HashMap<&str, HashSet<&str>> {
    let mut columns = HashMap::<_, HashSet<_>>::new();
    for statement in script.setup.iter().filter(|one| one.kind == Kind::Other) {
        let Some(keyword) = statement.tokens.iter().position(|token| token.is("table")) else { continue };
        let rest = &statement.tokens[keyword + 1..];
        let Some(table) = terms::table_name(rest) else { continue };
        let starts = rest.windows(2).filter(|pair| pair[0].is_any(&["(", ",", "add", "column", "to", "as"]));
        let names = starts.filter(|pair| pair[1].is_name()).map(|pair| pair[1].text.as_str());
        columns.entry(rest[table].text.as_str()).or_default().extend(names);
    }
    columns
}

/// Whether the setup or a session may fill columns of this table from their defaults, or by MySQL's `ON UPDATE`.
fn takes_defaults(relation: &Relation, script: &Parts, code: &[Vec<Code<'_>>]) -> bool {
    let verbs: &[&str] = if script.database == Database::Mysql {
        &["insert", "replace", "update"]
    } else {
        &["insert", "replace", "default"]
    };
    let fills = |tokens: &[Token]| {
        let is_target =
            |index: usize| tokens[index].text == relation.word && super::routines::is_written(tokens, index);
        tokens.iter().any(|token| token.is_any(verbs)) && (0..tokens.len()).any(is_target)
    };
    let mut of_setup =
        script.setup.iter().map(|statement| &statement.tokens[..]).filter(|tokens| writes_rows(tokens));
    !relation.generated.is_empty()
        && (of_setup.any(fills) || code.iter().flatten().flat_map(Code::pieces).any(fills))
}
