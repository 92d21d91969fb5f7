//! Finds what the comparison with serial orders cannot see. It matters only for a script without invariants.

use super::routines::Reach;
use crate::ScriptError;
use crate::failure::Place;
use crate::syntax::Parts;
use crate::syntax::program::Program;
use crate::syntax::statement::{Kind, Statement};
use crate::syntax::volatility::calls;

/// `executed` is what `statement` runs, and `reach` is the code that it reaches.
pub(crate) fn blind_spot(
    program: &Program,
    statement: &Statement,
    executed: &Statement,
    reach: &Reach,
) -> Option<ScriptError> {
    let is_prepared = statement.starts_with(&["execute"]);
    let earlier = program.statements().take_while(|other| other.place != statement.place);
    let is_in_transaction = earlier.fold(false, |is_open, other| match other.kind {
        Kind::Begin => true,
        Kind::Commit | Kind::Rollback => false,
        _ => is_open,
    });
    let is_last = program.statements().last().is_some_and(|last| last.place == statement.place);
    let cause = if executed.starts_with(&["refresh"]) || calls(&executed.tokens, &["setval"]) {
        "materialized views and sequences are not compared with serial orders"
    } else if reach.uses_variables || is_prepared && executed.user_variables().next().is_some() {
        "serial orders cannot follow a user variable through a routine or a prepared statement"
    } else if reach.checks_and_raises && executed.kind != Kind::Write && !is_in_transaction && !is_last {
        "this call may be a check that later statements rely on, and serial orders do not keep them together"
    } else {
        return None;
    };
    Some(statement.place.error(format!("{cause}; add an @invariant")))
}

/// A comment that was probably meant as `-- @invariant`.
pub(crate) fn forgotten_at_sign(script: &Parts) -> Option<ScriptError> {
    let is_invariant = |line: &str| {
        let word = line.trim().strip_prefix("--").and_then(|comment| comment.split_whitespace().next());
        word.is_some_and(|word| word.trim_end_matches(':').eq_ignore_ascii_case("invariant"))
    };
    let place = Place { line: script.text.lines().position(is_invariant)? + 1, column: 1 };
    Some(place.error("the script has no invariant, because this line is a comment; write -- @invariant NAME"))
}
