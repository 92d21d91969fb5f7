//! Recognises a session that would only wait for the lock with which its handler starts.
//!
//! Such a statement reads nothing, and its session holds nothing. So waiting in it is the same as starting it once the lock
//! is free.

use super::Run;
use crate::Step;
use crate::findings::statement_of;
use crate::session::Next;
use crate::syntax::statement::{Kind, Statement};
use crate::syntax::tokens::{Class, Token};

/// The functions that may calculate the key of a lock.
const KEY_FUNCTIONS: [&str; 6] = ["hashtext", "hashtextextended", "least", "greatest", "int", "bigint"];

impl Run<'_, '_> {
    /// Whether a session's first statement asks for a lock that another holds through the same statement.
    pub(super) fn would_wait_at_guard(&self, index: usize) -> bool {
        let (script, session) = (self.harness.script, &self.sessions[index]);
        let Next::Statement(statement) = session.next else { return false };
        if !self.harness.model.guards_are_pure || !is_guard(statement) {
            return false;
        }
        let steps_of =
            |index: usize| self.steps.iter().filter(move |step| step.session == script.sessions[index].name);
        let is_begin = |step: &Step| statement_of(script, step).is_some_and(|one| one.kind == Kind::Begin);
        let Ok(sql) = statement.render(script.database, |name| session.variable(name)) else { return false };
        let lasts_for_session = statement.has("pg_advisory_lock");
        let may_release = |step: &Step| match statement_of(script, step) {
            Some(one) if lasts_for_session => {
                one.has("pg_advisory_unlock") || one.has("pg_advisory_unlock_all")
            }
            Some(one) => {
                step.error.is_some() || matches!(one.kind, Kind::Begin | Kind::Commit | Kind::Rollback)
            }
            None => !lasts_for_session,
        };
        let holds = |other: usize| {
            let mut latest = steps_of(other).rev().take_while(|step| !may_release(step));
            (lasts_for_session || self.sessions[other].opened.is_some())
                && !self.sessions[other].has_ended()
                && latest.any(|step| step.finished && step.error.is_none() && step.sql == sql)
        };
        steps_of(index).all(is_begin) && (0..self.sessions.len()).any(holds)
    }
}

/// Whether a statement does nothing but wait for locks that exclude their like.
fn is_guard(statement: &Statement) -> bool {
    const LOCKS: [&str; 2] = ["pg_advisory_xact_lock", "pg_advisory_lock"];
    let is_key = |(index, token): (usize, &Token)| {
        token.class != Class::Word && token.class != Class::Quoted
            || token.is_any(&KEY_FUNCTIONS)
            || statement.tokens[index - 1].is(":")
    };
    match &statement.tokens[..] {
        [select, function, ..] if select.is("select") && function.is_any(&LOCKS) => {
            statement.tokens.iter().enumerate().skip(2).all(is_key)
        }
        [lock, ..] if lock.is("lock") => {
            let is_weak =
                statement.has("mode") && !statement.has("exclusive") || statement.has_pair("in", "row");
            !is_weak && !statement.has("nowait") && !statement.has(",") && !statement.has(";")
        }
        _ => false,
    }
}
