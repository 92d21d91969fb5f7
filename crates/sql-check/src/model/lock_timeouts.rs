//! Finds a session that goes on writing after its wait for a lock has timed out. The search lets no wait time out.
//!
//! A timeout that ends the session is like any uncaught error, and is no doubt.

use std::collections::HashSet;

use super::code::Code;
use crate::failure::Place;
use crate::syntax::budget::Budget;
use crate::syntax::program::{ERROR, ERROR_CODE, Operation, Program, ROW_COUNT, SQLSTATE};
use crate::syntax::statement::{Kind, Outputs};
use crate::syntax::tokens::Token;
use crate::syntax::volatility::{calls, is_call};
use crate::value::Value;
use crate::{Database, ScriptError};

const SETTINGS: [&str; 7] = [
    "lock_timeout",
    "statement_timeout",
    "innodb_lock_wait_timeout",
    "lock_wait_timeout",
    "max_execution_time",
    "max_statement_time",
    "busy_timeout",
];
const WAITING_CALLS: [&str; 4] =
    ["pg_advisory_lock", "pg_advisory_lock_shared", "pg_advisory_xact_lock", "pg_advisory_xact_lock_shared"];
/// MySQL's waits time out without a setting too.
const MYSQL_TIMEOUT: &str = "1205";

/// How a session learns that its wait has timed out.
#[derive(Clone, Copy)]
enum Outcome<'a> {
    /// `GET_LOCK` returns 0, into these variables.
    Zero(&'a Outputs),
    Error {
        state: &'static str,
        code: &'static str,
    },
}

/// `code` has an item for each statement of the program.
pub(super) fn doubt(program: &Program, code: &[Code<'_>], database: Database) -> Option<ScriptError> {
    let writes = code.iter().filter(|code| writes(code)).map(|code| code.operation).collect();
    let rest = Rest { program, writes };
    let mut has_timeout = database == Database::Mysql && tests_for_mysql_timeout(program);
    for code in code {
        let index = code.operation;
        let statement = code.statement;
        has_timeout |= code.pieces().any(sets_timeout);
        let goes_on_without_named_lock = database == Database::Mysql
            && code.pieces().any(waits_for_named_lock)
            && (rest.writes.contains(&index)
                || rest.may_write(index, Outcome::Zero(&Outputs::of(statement))));
        let is_caught =
            statement.catches && errors(database).iter().any(|error| rest.may_write(index, *error));
        let goes_on_after_error = has_timeout && may_wait(code) && (is_caught || handles_timeout(code));
        if goes_on_without_named_lock || goes_on_after_error {
            return Some(message(statement.place));
        }
    }
    None
}

fn message(place: Place) -> ScriptError {
    place.error(
        "this wait for a lock can time out and the session then still writes, but no wait times out during a run; \
         try the lock without waiting, or let the session give up",
    )
}

fn errors(database: Database) -> &'static [Outcome<'static>] {
    match database {
        Database::Postgres => &[
            Outcome::Error { state: "55P03", code: "55P03" },
            Outcome::Error { state: "57014", code: "57014" },
        ],
        Database::Mysql => &[
            Outcome::Error { state: "HY000", code: MYSQL_TIMEOUT },
            Outcome::Error { state: "HY000", code: "3024" },
            Outcome::Error { state: "70100", code: "1969" },
        ],
        Database::Sqlite => &[Outcome::Error { state: "40001", code: "SQLITE_BUSY" }],
    }
}

fn tests_for_mysql_timeout(program: &Program) -> bool {
    program.operations.iter().any(|operation| {
        matches!(operation, Operation::If { condition, .. }
            if condition.tokens.iter().any(|token| token.text == MYSQL_TIMEOUT))
    })
}

/// Whether it sets a timeout other than 0, or has MariaDB's `WAIT n`.
fn sets_timeout(tokens: &[Token]) -> bool {
    tokens.iter().enumerate().any(|(index, token)| {
        let name = token.text.trim_start_matches('@');
        let is_setting = SETTINGS.iter().any(|setting| name.eq_ignore_ascii_case(setting));
        let value = || tokens[index + 1..].iter().find(|token| !token.is_any(&["=", "to", ",", "("]));
        let is_wait = token.is("wait") && value().is_some_and(|seconds| seconds.text.parse::<f64>().is_ok());
        (is_setting || is_wait) && value().is_some_and(|value| value.text != "0")
    })
}

/// Whether it calls `GET_LOCK` with a timeout that is neither 0 nor negative, which means for ever.
fn waits_for_named_lock(tokens: &[Token]) -> bool {
    let mut starts =
        (0..tokens.len()).filter(|index| tokens[*index].is("get_lock") && is_call(tokens, *index));
    starts.any(|start| {
        let mut depth = 0_usize;
        let mut rest = tokens[start + 1..].iter().skip_while(|token| {
            depth = (depth + usize::from(token.is("("))).saturating_sub(usize::from(token.is(")")));
            depth != 1 || !token.is(",")
        });
        rest.nth(1).is_some_and(|timeout| !timeout.is_any(&["0", "-"]))
    })
}

fn may_wait(code: &Code<'_>) -> bool {
    let statement = code.statement;
    let takes_lock = code.has_any(&["for", "lock", "immediate", "exclusive"])
        || code.pieces().any(|tokens| calls(tokens, &WAITING_CALLS));
    let never_waits = statement.has("nowait") || statement.has_pair("skip", "locked");
    (takes_lock || writes(code) || statement.kind == Kind::Commit) && !never_waits
}

/// Whether a routine has a handler that catches a timeout.
fn handles_timeout(code: &Code<'_>) -> bool {
    let names_timeout = |token: &Token| {
        token.is_any(&["lock_not_available", "query_canceled", "others", "sqlexception", MYSQL_TIMEOUT])
            || ["55P03", "57014"].contains(&token.text.as_str())
    };
    code.has_any(&["exception", "handler"]) && code.pieces().flatten().any(names_timeout)
}

fn writes(code: &Code<'_>) -> bool {
    let statement = code.statement;
    let is_setting = ["set", "reset", "pragma", "unlock"].iter().any(|verb| statement.starts_with(&[verb]));
    let routine_writes = code
        .reached
        .iter()
        .copied()
        .flatten()
        .any(|token| token.is_any(&["insert", "update", "delete", "merge"]));
    statement.kind == Kind::Write || statement.kind == Kind::Other && !is_setting || routine_writes
}

/// What follows a wait in a program.
struct Rest<'a> {
    program: &'a Program,
    /// The operations that may write.
    writes: HashSet<usize>,
}

impl Rest<'_> {
    /// Whether a write can be reached after the operation `wait` had this outcome. A condition that the outcome does not
    /// decide may go both ways.
    fn may_write(&self, wait: usize, outcome: Outcome<'_>) -> bool {
        let (mut pending, mut seen) = (vec![(wait + 1, Some(outcome))], HashSet::new());
        let mut budget = Budget::default();
        while let Some((index, outcome)) = pending.pop() {
            if self.writes.contains(&index) {
                return true;
            }
            if !seen.insert((index, outcome.is_some())) {
                continue;
            }
            match self.program.operations.get(index) {
                Some(Operation::If { condition, otherwise }) => {
                    let truth = condition.is_true(&|name| outcome?.variable(name), &mut budget).ok();
                    pending.extend((truth != Some(false)).then_some((index + 1, outcome)));
                    pending.extend((truth != Some(true)).then_some((*otherwise, outcome)));
                }
                Some(Operation::Jump(target)) => pending.push((*target, outcome)),
                Some(Operation::Statement(statement)) => {
                    let stays = matches!(outcome, Some(Outcome::Zero(_))) && statement.gset.is_none();
                    pending.push((index + 1, outcome.filter(|_| stays)));
                }
                Some(Operation::Set { .. }) => pending.push((index + 1, None)),
                Some(Operation::Retry(_)) | None => {}
            }
        }
        false
    }
}

impl Outcome<'_> {
    fn variable(self, name: &str) -> Option<Value> {
        match (self, name) {
            (Self::Zero(outputs), _) => outputs.is_only_alias(name).then(|| Value::Number("0".into())),
            (Self::Error { .. }, ERROR) => Some(Value::Bool(true)),
            (Self::Error { .. }, ROW_COUNT) => Some(Value::Number("0".into())),
            (Self::Error { state, .. }, SQLSTATE) => Some(Value::Text(state.into())),
            (Self::Error { code, .. }, ERROR_CODE) => Some(Value::Text(code.into())),
            (Self::Error { .. }, _) => None,
        }
    }
}
