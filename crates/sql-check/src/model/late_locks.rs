//! Finds statements on PostgreSQL that try a lock without waiting, and read from a snapshot that is older than the try.
//!
//! The holder can commit between the two. The statement then gets the lock, and does not see what the holder wrote. As one
//! step it never shows that, so a second search lets it wait for the lock, which is the same as a pause before the try.

use super::code::Code;
use super::routines::{Routines, is_written};
use crate::Database;
use crate::failure::Place;
use crate::syntax::tokens::{Token, tokenize};
use crate::syntax::volatility::is_call;

const TRY: &str = "pg_try_advisory_";

pub(crate) enum Found {
    /// In the text that the session sends.
    InStatement,
    /// In a routine, a view or a prepared statement.
    InCode,
}

/// With `keeps_snapshot`, the later statements of a transaction may read from the snapshot of its first.
pub(crate) fn find(code: &Code<'_>, routines: &Routines, keeps_snapshot: bool) -> Option<Found> {
    let is_late = |tokens: &[Token]| {
        let tables = tables(tokens, routines);
        // A row that is locked or written is read again in its latest version.
        let reads_other_rows = tables.iter().filter(|(_, is_written)| !is_written).count() > 1
            || tables.iter().any(|(name, _)| *name != tables[0].0);
        tries_named_lock(tokens) && (keeps_snapshot || !tables.is_empty())
            || (0..tokens.len()).any(|index| impatience(tokens, index) > 0)
                && (keeps_snapshot || reads_other_rows)
    };
    let has_try_in_call = code.reached.iter().any(|body| tries_named_lock(body));
    let mut statements = code.pieces().flat_map(|body| body.split(|token| token.is_any(&[";", "then"])));
    if is_late(&code.statement.tokens) && !code.statement.starts_with(&["prepare"]) {
        Some(Found::InStatement)
    } else if statements.any(is_late)
        || has_try_in_call && !tables(&code.statement.tokens, routines).is_empty()
    {
        Some(Found::InCode)
    } else {
        None
    }
}

/// Each table that a statement reads or writes, and whether it writes it there.
fn tables<'a>(tokens: &'a [Token], routines: &Routines) -> Vec<(&'a str, bool)> {
    const BEFORE: [&str; 8] = ["from", "join", "using", "into", "update", "only", ",", "."];
    let is_table = |index: &usize| {
        tokens[*index].is_name()
            && routines.is_relation(&tokens[*index].text)
            && tokens[index - 1].is_any(&BEFORE)
            && !tokens.get(index + 1).is_some_and(|next| next.is("."))
    };
    (1..tokens.len())
        .filter(is_table)
        .map(|index| (&*tokens[index].text, is_written(tokens, index)))
        .collect()
}

fn tries_named_lock(tokens: &[Token]) -> bool {
    (0..tokens.len()).any(|index| is_try(tokens, index))
}

fn is_try(tokens: &[Token], index: usize) -> bool {
    is_call(tokens, index) && tokens[index].text.starts_with(TRY)
}

/// The number of tokens of the SKIP LOCKED or NOWAIT at `index`, or 0. LOCK TABLE takes no snapshot.
fn impatience(tokens: &[Token], index: usize) -> usize {
    match &tokens[index..] {
        [skip, locked, ..] if skip.is("skip") && locked.is("locked") => 2,
        [nowait, ..] if nowait.is("nowait") && !tokens[0].is("lock") => 1,
        _ => 0,
    }
}

/// The same statement, but it waits for its locks. A try that is a whole column keeps its name.
pub(crate) fn waiting(sql: &str) -> String {
    let tokens = tokenize(sql, Place::START, Database::Postgres).unwrap_or_default();
    let (mut changed, mut done) = (String::new(), 0);
    for (index, token) in tokens.iter().enumerate().filter(|(_, token)| token.range.start > 0) {
        if token.range.start < done {
            continue;
        }
        if let length @ 1.. = impatience(&tokens, index) {
            changed.push_str(&sql[done..token.range.start]);
            done = tokens[index + length - 1].range.end;
        } else if let Some(close) = is_try(&tokens, index).then(|| closing(&tokens, index + 1)).flatten() {
            let first = if index > 2 && tokens[index - 1].is(".") { index - 2 } else { index };
            let is_column = tokens[first - 1].is_any(&["select", ","])
                && depth(&tokens[..first]) == 0
                && tokens.get(close + 1).is_none_or(|next| next.is_any(&[",", "from"]));
            let alias = if is_column { format!(" as {}", token.text) } else { String::new() };
            let name = token.text.replace(TRY, "pg_advisory_");
            let arguments = &sql[token.range.end..tokens[close].range.end];
            changed.push_str(&format!(
                "{}({name}{arguments} is not null){alias}",
                &sql[done..tokens[first].range.start]
            ));
            done = tokens[close].range.end;
        }
    }
    changed + &sql[done..]
}

fn depth(tokens: &[Token]) -> i32 {
    tokens.iter().map(|token| i32::from(token.is("(")) - i32::from(token.is(")"))).sum()
}

/// The index of the parenthesis that closes the one at `open`.
fn closing(tokens: &[Token], open: usize) -> Option<usize> {
    (open..tokens.len()).find(|index| tokens[*index].is(")") && depth(&tokens[open..=*index]) == 0)
}

#[cfg(test)]
mod tests {
    use super::waiting;

    #[test]
    fn tries_become_waits() {
        for (sql, expected) in [
            ("select 1 from a for update skip locked limit 1", "select 1 from a for update  limit 1"),
            ("select 'nowait' from a for share nowait", "select 'nowait' from a for share "),
            (
                "delete from a where pg_catalog.pg_try_advisory_xact_lock(abs(id))",
                "delete from a where (pg_advisory_xact_lock(abs(id)) is not null)",
            ),
            (
                "select pg_try_advisory_lock(1)",
                "select (pg_advisory_lock(1) is not null) as pg_try_advisory_lock",
            ),
        ] {
            assert_eq!(waiting(sql), expected);
        }
    }
}
