//! Keeps SQLite's single writer from passing a handler that would race on PostgreSQL.
//!
//! - At READ COMMITTED, the reads that open a transaction protect nothing. So its BEGIN moves behind them.
//! - From its first write on, a transaction has all of SQLite to itself, but only some rows of PostgreSQL. Whatever may
//!   rely on more than those rows is a doubt.

use sql_check::ScriptError;

use super::tables;
use super::tokens::{Kind, Token};

const BEGIN_WORDS: [&str; 5] = ["begin", "deferred", "immediate", "exclusive", "transaction"];
/// The variables that a BEGIN would reset.
const RESULT_VARIABLES: [&str; 4] = ["row_count", "error", "sqlstate", "error_code"];
const UNLOCKED_READ: &str = "on PostgreSQL another transaction can change what this statement has read";
const QUERY_IN_WRITE: &str = "on PostgreSQL the query inside this write keeps no other writer out";
const MISSING_ROW: &str =
    "on PostgreSQL a write that finds no row locks nothing, so two requests can reach this INSERT";
const UNMATCHED_GUARD: &str = "on PostgreSQL an UPDATE whose condition is false locks nothing, so two requests can \
    both skip it before either writes the row";

/// A BEGIN that runs after the reads which follow it. The offsets are bytes of the handler.
#[derive(Debug)]
pub(crate) struct LateBegin {
    pub line: usize,
    pub written: std::ops::Range<usize>,
    pub runs_at: usize,
}

/// What a handler owes to the single writer.
#[derive(Debug, Default)]
pub(crate) struct Reliance {
    pub late_begins: Vec<LateBegin>,
    /// Why holding on SQLite would prove nothing.
    pub doubt: Option<ScriptError>,
}

/// An open transaction, on one path through the handler.
#[derive(Clone, Default)]
struct Transaction<'a> {
    /// The table and the condition of each UPDATE and DELETE.
    locked: Vec<(&'a str, Vec<&'a str>)>,
    /// The tables of those statements, also if each branch has its own condition.
    written: Vec<&'a str>,
    /// The tables of the INSERTs that wait for a conflicting row, but do not lock it.
    claimed: Vec<&'a str>,
    /// A read of such a table. It is safe unless a write depends on it.
    unlocked_read: Option<&'a Token>,
    /// The table and the start of each UPDATE that tests, without an earlier lock, what another request writes.
    unlocked_guards: Vec<(&'a str, &'a Token)>,
}

/// An `\if` that has not ended.
struct Branching<'a> {
    before: Option<Transaction<'a>>,
    /// A transaction that one of its earlier branches left open.
    left_open: Option<Transaction<'a>>,
    has_else: bool,
}

/// `parts` are the statements and the backslash commands. `is_table` knows the exercise's tables.
pub(crate) fn reliance(parts: &[&[Token]], is_table: &dyn Fn(&str) -> bool) -> Reliance {
    let mut reliance = Reliance::default();
    let mut open = None::<Transaction>;
    let mut branchings = Vec::new();
    let changing: Vec<&str> = parts.iter().copied().flat_map(assigned).collect();
    let mut index = 0;
    while let Some(part) = parts.get(index) {
        let first = &part[0];
        index += 1;
        if first.kind == Kind::Command {
            branch(first, &mut open, &mut branchings);
        } else if first.is(&["begin", "savepoint"]) {
            open.get_or_insert_default();
            if let Some(reads) = leading_reads(part, &parts[index..]) {
                let written = first.offset..parts[index][0].offset;
                index += reads;
                let runs_at = parts[index][0].offset;
                reliance.late_begins.push(LateBegin { line: first.line, written, runs_at });
            }
        } else if first.is(&["commit", "end", "rollback"]) && !has(part, &["to"]) {
            open = None;
        } else if reliance.doubt.is_none() {
            reliance.doubt = doubt(part, open.as_mut(), is_table, &changing);
        }
    }
    reliance
}

/// Follows a backslash command. After `\endif`, a transaction is open if any branch has left it open.
fn branch<'a>(command: &Token, open: &mut Option<Transaction<'a>>, branchings: &mut Vec<Branching<'a>>) {
    match command.text.as_str() {
        "if" => branchings.push(Branching { before: open.clone(), left_open: None, has_else: false }),
        "elif" | "else" => {
            let Some(branching) = branchings.last_mut() else { return };
            let ended = std::mem::replace(open, branching.before.clone());
            branching.left_open = merged(branching.left_open.take(), ended);
            branching.has_else |= command.text == "else";
        }
        "endif" => {
            let Some(Branching { before, left_open, has_else }) = branchings.pop() else { return };
            let skipped = before.filter(|_| !has_else);
            *open = merged(merged(left_open, skipped), open.take());
        }
        _ => {}
    }
}

/// What is certain after either of two paths.
fn merged<'a>(one: Option<Transaction<'a>>, other: Option<Transaction<'a>>) -> Option<Transaction<'a>> {
    match (one, other) {
        (Some(mut one), Some(other)) => {
            one.locked.retain(|lock| other.locked.contains(lock));
            one.written.retain(|table| other.written.contains(table));
            one.claimed.retain(|table| other.claimed.contains(table));
            one.unlocked_read = one.unlocked_read.or(other.unlocked_read);
            one.unlocked_guards.extend(other.unlocked_guards);
            one.unlocked_guards.sort_by_key(|(_, start)| start.offset);
            one.unlocked_guards.dedup_by_key(|(_, start)| start.offset);
            Some(one)
        }
        (one, other) => one.or(other),
    }
}

/// The number of parts after a BEGIN that are reads or their `\gset`, if it can move behind them.
fn leading_reads(begin: &[Token], after: &[&[Token]]) -> Option<usize> {
    let is_gset = |part: &[Token]| part[0].kind == Kind::Command && ["gset", "g"].contains(&&*part[0].text);
    let count = after.iter().position(|part| !is_read(part) && !is_gset(part))?;
    let rest = &after[count..];
    let next_statement = rest.iter().position(|part| part[0].kind != Kind::Command)?;
    let is_result = |token: &Token| token.kind == Kind::Variable && RESULT_VARIABLES.contains(&&*token.text);
    let uses_result = rest[..=next_statement].iter().any(|part| part.iter().any(is_result));
    let is_plain_begin = begin.iter().all(|token| token.is(&BEGIN_WORDS));
    (count > 0 && is_plain_begin && !uses_result).then_some(count)
}

/// Why a statement may rely on the single writer. It notes the statement's locks in the transaction.
/// `changing` are the columns that the handler assigns.
fn doubt<'a>(
    statement: &'a [Token],
    transaction: Option<&mut Transaction<'a>>,
    is_table: &dyn Fn(&str) -> bool,
    changing: &[&str],
) -> Option<ScriptError> {
    let first = &statement[0];
    let named = tables::named(statement).into_iter().map(|token| token.text.as_str());
    let named: Vec<&str> = named.filter(|name| is_table(name)).collect();
    let table = *named.first()?;
    if is_read(statement) {
        let transaction = transaction?;
        if named.len() == 1 && transaction.locked.contains(&(table, condition(statement))) {
            return None;
        }
        if named.len() == 1 && transaction.claimed.contains(&table) {
            transaction.unlocked_read = Some(first);
            return None;
        }
        return Some(first.error(UNLOCKED_READ));
    }
    if named.len() > 1 {
        return Some(first.error(QUERY_IN_WRITE));
    }
    let transaction = transaction?;
    if let Some(read) = transaction.unlocked_read {
        return Some(read.error(UNLOCKED_READ));
    }
    if !has(statement, &["into"]) {
        if let Some((_, guard)) = transaction.unlocked_guards.iter().find(|(tested, _)| *tested == table) {
            return Some(guard.error(UNMATCHED_GUARD));
        }
        if !transaction.written.contains(&table) {
            transaction.written.push(table);
            if first.is(&["update"]) && tests_other_writes(statement, changing) {
                transaction.unlocked_guards.push((table, first));
            }
        }
        transaction.locked.push((table, condition(statement)));
    } else if transaction.locked.iter().any(|(locked, _)| *locked == table) {
        return Some(first.error(MISSING_ROW));
    } else if has(statement, &["conflict", "ignore"]) {
        transaction.claimed.push(table);
    }
    None
}

/// Whether an UPDATE's condition tests more of the changing columns than a single one that it assigns itself.
fn tests_other_writes(update: &[Token], changing: &[&str]) -> bool {
    let clause = update.iter().skip_while(|token| !token.is(&["where"]));
    let tested: Vec<&str> = clause
        .take_while(|token| !token.is(&["returning"]))
        .filter(|token| matches!(token.kind, Kind::Word | Kind::Quoted))
        .map(|token| token.text.as_str())
        .filter(|name| changing.contains(name))
        .collect();
    let own = assigned(update);
    tested.iter().any(|name| *name != tested[0] || !own.contains(name))
}

/// The columns in a statement's SET clause.
fn assigned(statement: &[Token]) -> Vec<&str> {
    let from_set = statement.windows(3).skip_while(|three| !three[0].is(&["set"]));
    from_set
        .take_while(|three| !three[0].is(&["where", "returning"]))
        .filter(|three| three[0].is(&["set", ","]) && three[2].is(&["="]))
        .map(|three| three[1].text.as_str())
        .collect()
}

fn is_read(statement: &[Token]) -> bool {
    statement[0].is(&["select", "with"]) && !has(statement, &["into", "update", "delete"])
}

fn has(statement: &[Token], words: &[&str]) -> bool {
    statement.iter().any(|token| token.is(words))
}

/// The tokens of the WHERE clause.
fn condition(statement: &[Token]) -> Vec<&str> {
    let clause = statement.iter().skip_while(|token| !token.is(&["where"]));
    clause.take_while(|token| !token.is(&["returning"])).map(|token| token.text.as_str()).collect()
}
