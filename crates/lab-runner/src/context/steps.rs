//! Runs one step: waits for the actor's turn, injects the faults that are due, acts, and records the entry.

use std::collections::BTreeMap;

use model::journal::event::{Event, Text};
use model::spec::FaultKind;
use model::spec::names::{RETURN, VIEW};
use smol_str::format_smolstr;

use super::causal_order::{lock_effect, lock_taken};
use super::{Halt, LEASE_TABLE, Tools};
use crate::backends::store::{LockNeed, Statement, StatementResult};
use crate::journal::recorder::Draft;
use crate::schedule::message::LockEffect;

/// Numbers an actor's steps, and describes the next one.
#[derive(Debug, Default)]
pub(super) struct Steps {
    /// The line of the strategy's file that last used the context; `None` if it was used from another file.
    pub line: Option<u32>,
    /// The subject of the next step, shown in manual mode.
    pub about: Option<Text>,
    counts: BTreeMap<&'static str, u64>,
}

impl Steps {
    /// Counts a step and returns its name, such as `read#2`.
    fn next_name(&mut self, label: &'static str) -> Text {
        let count = self.counts.entry(label).or_default();
        *count += 1;
        format_smolstr!("{label}#{count}")
    }

    /// Returns the name of the latest step with this label.
    pub(crate) fn latest_name(&self, label: &str) -> String {
        format!("{label}#{}", self.counts.get(label).copied().unwrap_or_default())
    }
}

impl Tools {
    /// Takes a database step: waits for the turn, runs the statement, and records the entry. `describe` builds the
    /// event and its causes from the result. The returned result has no SQL, which has moved to the entry.
    pub(super) async fn step(
        &mut self,
        label: &'static str,
        statement: &Statement,
        describe: impl FnOnce(&Self, &StatementResult) -> (Event, Vec<u64>) + Send,
    ) -> Result<(StatementResult, u64), Halt> {
        let need = self.database.session.need(statement);
        // A live run has no scheduler to show this to.
        self.steps.about = match statement {
            _ if !self.turn.is_scheduled() => None,
            // Several consumers may write one row of the view, and only their events distinguish them.
            Statement::Put(put) if put.row.table == VIEW => Some(self.operation.id.clone()),
            Statement::Put(put) if put.row.table == LEASE_TABLE.name => Some(put.row.key.clone()),
            _ => statement.subject(),
        };
        let draft = self.start_database_step(label, need.clone()).await?;
        self.run_and_record(draft, need, statement, describe).await
    }

    /// Runs a statement and records its entry, once the turn is granted.
    pub(super) async fn run_and_record(
        &mut self,
        mut draft: Draft,
        need: Option<LockNeed>,
        statement: &Statement,
        describe: impl FnOnce(&Self, &StatementResult) -> (Event, Vec<u64>) + Send,
    ) -> Result<(StatementResult, u64), Halt> {
        let was_open = self.database.session.in_transaction();
        let lock = need.as_ref().filter(|need| need.waits).map(LockNeed::waited_for);
        self.turn.sent(|| draft.clone(), lock);
        let result = match self.run_statement(statement).await {
            Err(Halt::Lost(reason)) => return Err(self.cut_off(draft, reason).await?),
            Ok(Ok(_)) if self.loses_answer_at(draft.step.as_deref()) => {
                return Err(self.lose_answer(draft).await?);
            }
            other => other?,
        };
        let is_open = self.database.session.in_transaction();
        let held = lock_effect(statement, need.as_ref(), result.as_ref().ok(), was_open, is_open);
        match result {
            Ok(mut answer) => {
                let lock = lock_taken(statement, need.as_ref(), &answer);
                self.wait_for_causes(statement, lock.clone(), &answer).await;
                (draft.event, draft.causes) = describe(self, &answer);
                draft.sql = std::mem::take(&mut answer.sql);
                draft.raw = std::mem::take(&mut answer.raw);
                let seq = self.submit_entry(draft, held, lock).await?;
                Ok((answer, seq))
            }
            Err(refused) => {
                draft.event = Event::EngineRefused { refusal: refused.refusal, code: refused.code };
                draft.sql = refused.sql;
                draft.raw.insert("message".into(), refused.message);
                self.submit_entry(draft, held, None).await?;
                Err(Halt::Refused(refused.refusal))
            }
        }
    }

    /// Takes a step that uses no backend: waits for the turn, acts, and records the entry. Returns its sequence number.
    pub(super) async fn act(
        &mut self,
        label: &'static str,
        action: impl FnOnce(&mut Self) -> (Event, Vec<u64>) + Send,
    ) -> Result<u64, Halt> {
        let mut draft = self.start_step(label, None).await?;
        (draft.event, draft.causes) = action(self);
        Ok(self.turn.answered(draft, LockEffect::Same).await?)
    }

    /// Waits for the turn to take a step, and injects the faults that are due before it. Returns the entry's draft.
    pub(super) async fn start_step(
        &mut self,
        label: &'static str,
        need: Option<LockNeed>,
    ) -> Result<Draft, Halt> {
        self.wait_for_turn(label, need, false).await
    }

    /// Passes on the result of a service's operation, unless the spec crashes the service before it returns. With an
    /// outbox, no other step follows the commit.
    pub(crate) async fn return_with<T: Send>(&mut self, result: Result<T, Halt>) -> Result<T, Halt> {
        let nth = self.steps.counts.get(RETURN).copied().unwrap_or_default() + 1;
        if result.is_ok() && self.has_fault_at(&format!("{RETURN}#{nth}"), FaultKind::Crash) {
            self.start_step(RETURN, None).await?;
        } else {
            self.steps.counts.insert(RETURN, nth);
        }
        result
    }

    /// Like [`Tools::start_step`], for a step that uses the database.
    pub(super) async fn start_database_step(
        &mut self,
        label: &'static str,
        need: Option<LockNeed>,
    ) -> Result<Draft, Halt> {
        self.wait_for_turn(label, need, true).await
    }

    async fn wait_for_turn(
        &mut self,
        label: &'static str,
        need: Option<LockNeed>,
        asks_database: bool,
    ) -> Result<Draft, Halt> {
        let step = self.steps.next_name(label);
        let about = self.steps.about.take();
        self.pause_before(&step).await?;
        self.vanish_before(&step).await?;
        let began_us = self.turn.ask(&step, self.steps.line, about, need, asks_database).await?;
        self.now_us = began_us;
        self.begin_outages_before_step(&step, began_us).await?;
        let mut draft = self.draft(Event::Committed);
        draft.began_us = Some(began_us);
        let dies = self.crashes_before(&step);
        self.process.life.steps += 1;
        draft.step = Some(step);
        if dies {
            self.crash(draft).await?;
            return Err(Halt::Crashed);
        }
        Ok(draft)
    }

    pub(super) fn draft(&self, event: Event) -> Draft {
        Draft {
            actor: Some(self.actor.clone()),
            operation: (!self.operation.id.is_empty()).then(|| self.operation.id.clone()),
            attempt: (self.operation.attempt > 1).then_some(self.operation.attempt),
            line: self.steps.line,
            ..Draft::of_run(0, event)
        }
    }
}
