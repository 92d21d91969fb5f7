//! A fake channel that runs one statement or call of a scripted process against the in-memory state.

use std::rc::Rc;

use serde_json::json;
use sql_check::external::Role;
use tokio::sync::oneshot;
use typed_index_collections::TiVec;

use super::database::{Memory, Outcome};
use super::lock::{LOCK, UNLOCK};
use crate::step::ids::{ChannelId, DatabaseId, ProcessId, TransactionId};
use crate::step::rows::Row;
use crate::step::{CallError, Http, Outage, Statement, StepBody, TransactionEnd, hash};
use crate::transport::outside::CallLog;
use crate::transport::postgres::SqlProbe;
use crate::transport::{
    Backend, Channel, Effect, Finished, Operation, OperationKind, Probe, Recording, Reporter, Stage,
};

pub(super) struct Exchange {
    pub id: ChannelId,
    pub process: ProcessId,
    /// The SQL of a statement, or the URL path of an HTTP call.
    pub text: Rc<str>,
    pub stage: Stage,
    pub outcome: Outcome,
    /// Sends the result rows to the waiting process. Dropped to signal a failure.
    pub answer: Option<oneshot::Sender<Vec<Row>>>,
    pub memory: Rc<Memory>,
    pub calls: CallLog,
    pub reporter: Reporter,
}

impl Exchange {
    fn is_call(&self) -> bool {
        self.text.starts_with('/')
    }

    fn close(&mut self, rows: Option<Vec<Row>>) {
        self.answer.take().zip(rows).map(|(answer, rows)| answer.send(rows));
        self.stage = Stage::Closed;
    }
}

impl Channel for Exchange {
    fn stage(&self) -> Stage {
        match (self.stage, self.memory.lock.place_of(self.id)) {
            (Stage::Done, Some(1..)) => Stage::Running,
            // Keep the lock holder's connection open, so that it can appear as a waiter's blocker.
            (Stage::Closed, Some(_)) => Stage::Idle,
            (stage, _) => stage,
        }
    }

    fn operation(&self) -> Option<Operation> {
        let shape = hash(self.text.replace(|letter: char| letter.is_ascii_digit(), ""));
        let kind = if self.is_call() { OperationKind::Call } else { OperationKind::Statement };
        let effect = match &*self.text {
            LOCK | UNLOCK => Effect::Tentative,
            text if text.starts_with("select") => Effect::Reads,
            _ => Effect::Durable,
        };
        (self.stage() != Stage::Idle).then_some(Operation { number: 1, kind, shape, key: shape, effect })
    }

    fn step(&self) -> Option<StepBody> {
        if self.is_call() {
            return Some(StepBody::Call(Http {
                method: "POST".into(),
                target: self.text.to_string(),
                ..Http::default()
            }));
        }
        let (Outcome { columns, rows, changes, error, .. }, is_finished) =
            (&self.outcome, self.stage == Stage::Done);
        Some(StepBody::Statement(Box::new(Statement {
            database: DatabaseId::FIRST,
            source: Rc::clone(&self.text),
            parameters: Vec::new(),
            sql: self.text.to_string(),
            role: Role::Data,
            is_implicit: false,
            connection: self.id,
            transaction: TransactionId::new(self.id.get()),
            has_snapshot: false,
            end: is_finished.then_some(if error.is_some() {
                TransactionEnd::RolledBack
            } else {
                TransactionEnd::Committed
            }),
            waits_for: None,
            resumed_after: None,
            is_finished,
            columns: columns.clone().into(),
            rows: rows.clone(),
            row_count: Some(rows.len().max(changes.len()) as u64),
            error: error.clone(),
            changes: changes.clone(),
        })))
    }

    fn start(&mut self) {
        self.stage = Stage::Done;
        if self.is_call() {
            self.calls.borrow_mut().push(json!({ "path": *self.text }));
            self.outcome.has_written = true;
        } else if &*self.text == LOCK {
            self.memory.lock.request(self.id, self.process, self.reporter.clone());
        } else if &*self.text == UNLOCK {
            self.memory.lock.unlock();
        } else {
            self.outcome = self.memory.run(&self.text, self.process);
        }
    }

    fn finish(&mut self) -> Option<Finished> {
        let (step, rows) = (self.step()?, self.outcome.rows.clone());
        let cells: Vec<_> = rows.iter().map(|row| &row.raw).collect();
        let reply = Recording(vec![json!(cells).to_string().into()]);
        let finished = Finished { step, answer: hash(&rows), reply, has_effect: self.outcome.has_written };
        self.close(self.outcome.error.is_none().then_some(rows));
        Some(finished)
    }

    fn dismiss(&mut self, reply: &Recording) {
        let cells: Option<Vec<Vec<Option<String>>>> = serde_json::from_slice(&reply.0[0]).ok();
        self.close(cells.map(|cells| cells.into_iter().map(TiVec::from).collect()));
    }

    fn lose_answer(&mut self) {
        self.close(None);
    }

    fn fail(&mut self, error: CallError) -> Option<Outage> {
        let StepBody::Call(call) = self.step()? else { return None };
        self.close(None);
        Some(Outage::Call(call, error, 1))
    }

    fn probe(&self) -> Option<Probe> {
        (!self.is_call()).then(|| Probe::Sql(Rc::new(SqlProbe::of_text(Rc::clone(&self.text)))))
    }

    fn backend(&self) -> Option<Backend> {
        let (is_in_transaction, may_hold_locks, has_uncommitted_writes, has_lock_timeout) =
            Default::default();
        let pid = self.id.get() as i32;
        Some(Backend {
            pid,
            has_begun: false,
            is_in_transaction,
            may_hold_locks,
            has_uncommitted_writes,
            has_lock_timeout,
            asked_database: 0,
        })
    }
}
