//! Steps that remember handled messages, in memory or in the inbox table, and expire them.

use std::collections::BTreeMap;

use model::journal::event::{Effect, Event, Message, Pruned, RowRef, Text, Value};
use model::spec::names::INBOX;

use super::records::fields;
use super::{Halt, Tools};
use crate::backends::store::{Column, Isolation, OnExisting, Statement, StatementResult, Table};

/// The column for the run time at which a message was handled.
const HANDLED_US: &str = "handled_us";
/// The setting for how long ids are retained, in milliseconds of run time; 0 means forever.
pub(crate) const RETENTION_SETTING: &str = model::spec::settings::KEPT_MS;

/// The inbox: the ids of handled messages.
pub const INBOX_TABLE: Table = Table {
    name: INBOX,
    columns: &[("handled_by", Column::Text), (HANDLED_US, Column::Integer)],
    numbered: false,
};

/// The setting that runs the inbox's transactions at REPEATABLE READ.
pub(crate) const ONE_SNAPSHOT_SETTING: &str = "one_snapshot";

/// A process's in-memory cache of handled messages: their ids, and the run time at which each was handled.
#[derive(Debug, Default)]
pub(super) struct Memory(BTreeMap<Text, u64>);

impl Memory {
    fn insert(&mut self, id: &Text, now_us: u64) {
        self.0.insert(id.clone(), now_us);
    }

    /// Evicts the ids that are older than `kept_us`, then looks one up.
    fn recall(&mut self, id: &Text, now_us: u64, kept_us: u64) -> bool {
        self.0.retain(|_, since_us| now_us.saturating_sub(*since_us) <= kept_us);
        self.0.contains_key(id)
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }
}

impl Tools {
    /// Begins the transaction that stores a message's id together with its effect, at the spec's isolation level.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the process crashes.
    pub(crate) async fn begin_with_inbox(&mut self) -> Result<(), Halt> {
        let uses_snapshot = self.spec.setting(ONE_SNAPSHOT_SETTING) == 1;
        self.begin(if uses_snapshot { Isolation::RepeatableRead } else { Isolation::Standard }).await
    }

    /// Inserts a message's id into the inbox. Returns false if it was already there.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the process crashes.
    pub async fn remember(&mut self, message: &Message) -> Result<bool, Halt> {
        let fields = fields([
            ("handled_by", Value::Text(self.actor.clone())),
            (HANDLED_US, Value::Integer(i64::try_from(self.now_us).unwrap_or(i64::MAX))),
        ]);
        let effect = self.put("remember", INBOX, &message.id, fields, OnExisting::Leave).await?;
        Ok(effect == Effect::Inserted)
    }

    /// Whether the inbox has a message's id.
    ///
    /// # Errors
    /// As [`Tools::remember`].
    pub(crate) async fn was_handled(&mut self, message: &Message) -> Result<bool, Halt> {
        let row = RowRef { table: INBOX.into(), key: message.id.clone() };
        Ok(self.look_up(row).await?.is_some())
    }

    /// Deletes the ids that are older than the retention time, if there is one.
    ///
    /// # Errors
    /// As [`Tools::remember`].
    pub(crate) async fn prune(&mut self) -> Result<(), Halt> {
        let Some(kept_us) = kept_us(&self.spec, self.turn.stretch()) else { return Ok(()) };
        let before = i64::try_from(self.now_us.saturating_sub(kept_us)).unwrap_or(i64::MAX);
        let statement = Statement::Prune { table: INBOX, column: HANDLED_US, before };
        let event = |ctx: &Self, answer: &StatementResult| {
            let rows = answer.records.iter().map(|record| record.row.key.clone()).collect();
            let committed = !ctx.database.session.in_transaction();
            (Event::Pruned(Pruned { table: INBOX.into(), rows, committed }), Vec::new())
        };
        self.step("prune", &statement, event).await.map(drop)
    }

    /// Whether the in-memory cache has a message's id, and it has not expired.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn recall(&mut self, message: &Message) -> Result<bool, Halt> {
        let mut known = false;
        self.act("recall", |ctx| {
            let kept_us = kept_us(&ctx.spec, ctx.turn.stretch()).unwrap_or(u64::MAX);
            known = ctx.memory.recall(&message.id, ctx.now_us, kept_us);
            (Event::Recalled { message: message.id.clone(), known }, Vec::new())
        })
        .await?;
        Ok(known)
    }

    /// Adds a message's id to the in-memory cache, which a crash empties.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn memorise(&mut self, message: &Message) -> Result<(), Halt> {
        self.act("memorise", |ctx| {
            ctx.memory.insert(&message.id, ctx.now_us);
            (Event::Memorised { message: message.id.clone() }, Vec::new())
        })
        .await
        .map(drop)
    }
}

/// Returns how long ids are retained, in microseconds of run time, or `None` for forever.
pub(crate) fn kept_us(spec: &model::spec::Spec, stretch: u64) -> Option<u64> {
    let kept_ms = spec.setting(RETENTION_SETTING);
    (kept_ms > 0).then_some(kept_ms * 1_000 * stretch)
}
