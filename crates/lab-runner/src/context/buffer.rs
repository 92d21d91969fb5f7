//! Steps that buffer early events in a table and apply them to the view in version order.

use model::journal::event::{Effect, Message, Record, RowRef, Value};
use model::spec::names::{BUFFER, VIEW};

use super::outbox::claimed;
use super::records::{fields, version, view_update};
use super::{Halt, STAMP, Tools};
use crate::backends::store::{Column, Locking, OnExisting, RecordFilter, Statement, Table};

/// The table of events that arrived before their predecessors, keyed by order and version. `since_us` is run time.
pub(crate) const BUFFER_TABLE: Table = Table {
    name: BUFFER,
    columns: &[
        ("event", Column::Text),
        ("order_id", Column::Text),
        ("version", Column::Integer),
        ("status", Column::Text),
        ("steps", Column::Integer),
        (STAMP, Column::Integer),
        ("since_us", Column::Integer),
    ],
    numbered: false,
};

/// The setting for how many versions ahead of the view an event may be and still be buffered.
const SPAN_SETTING: &str = "buffer_span";
/// The setting for how long a buffered event waits for its predecessor; 0 means no limit.
const TIMEOUT_SETTING: &str = "buffer_ms";
/// The most events of one order that are read from the buffer at once: no order has more steps.
const READ_MAX: u64 = 100;

/// An event that waits in the buffer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Buffered {
    /// The buffered event.
    pub event: Message,
    /// Whether it has waited longer than the timeout.
    pub overdue: bool,
    row: RowRef,
}

impl Tools {
    /// Applies an event to the view in one statement, which changes nothing unless the view has the previous version.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn apply_if_next(&mut self, event: &Message) -> Result<Effect, Halt> {
        let (fields, how) = view_update(event);
        let when_there = match version(event) {
            1 => OnExisting::Leave,
            version => OnExisting::Advance("version", version - 1, how),
        };
        self.put("apply", VIEW, &event.key, fields, when_there).await
    }

    /// Returns the version that the view has for an event's order, or 0 if it has no row.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub async fn shown_version(&mut self, event: &Message) -> Result<u64, Halt> {
        let row = RowRef { table: VIEW.into(), key: event.key.clone() };
        let found = self.look_up(row).await?;
        Ok(found.map_or(0, |record| record.number("version").unsigned_abs()))
    }

    /// Returns how many versions ahead of the view an event may be and still be buffered.
    pub fn buffer_span(&self) -> u64 {
        self.spec.setting(SPAN_SETTING)
    }

    /// Stores an event that came too early.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn put_into_buffer(&mut self, event: &Message) -> Result<(), Halt> {
        let waiting = fields([
            ("event", Value::Text(event.id.clone())),
            ("order_id", Value::Text(event.key.clone())),
            ("version", Value::Integer(version(event))),
            ("status", Value::Text(event.text("status").into())),
            // 0 for a delta, which carries no number of steps.
            ("steps", Value::Integer(event.number("steps"))),
            (STAMP, Value::Integer(event.number(STAMP))),
            ("since_us", Value::Integer(i64::try_from(self.now_us).unwrap_or(i64::MAX))),
        ]);
        let key = format!("{}-{:03}", event.key, event.source_version());
        self.put("buffer", BUFFER, &key, waiting, OnExisting::Leave).await.map(drop)
    }

    /// Returns the first buffered event of the same order.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn first_in_buffer(&mut self, event: &Message) -> Result<Option<Buffered>, Halt> {
        let which = RecordFilter::Holding("order_id", event.key.clone());
        let statement =
            Statement::Waiting { table: &BUFFER_TABLE, which, limit: READ_MAX, locking: Locking::None };
        let (answer, _) = self.step("claim", &statement, claimed).await?;
        let (now_us, timeout_us) =
            (self.now_us, self.spec.setting(TIMEOUT_SETTING) * 1_000 * self.turn.stretch());
        let is_overdue =
            |row: &Record| timeout_us > 0 && row.number("since_us").unsigned_abs() + timeout_us <= now_us;
        Ok(answer.records.first().map(|row| Buffered {
            event: event_in(row),
            overdue: is_overdue(row),
            row: row.row.clone(),
        }))
    }

    /// Applies a buffered event if it is the next one. An overdue event is applied if it is newer than the view.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn apply_buffered(&mut self, waiting: &Buffered) -> Result<Effect, Halt> {
        let current = std::mem::replace(&mut self.operation.id, waiting.event.id.clone());
        let applied = if waiting.overdue {
            self.apply_if_newer(&waiting.event).await
        } else {
            self.apply_if_next(&waiting.event).await
        };
        self.operation.id = current;
        applied
    }

    /// Deletes an event from the buffer.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn take_out_of_buffer(&mut self, waiting: &Buffered) -> Result<(), Halt> {
        self.delete_record("unbuffer", waiting.row.clone()).await
    }
}

fn event_in(row: &Record) -> Message {
    let mut body = fields([
        ("status", Value::Text(row.text("status").into())),
        (STAMP, Value::Integer(row.number(STAMP))),
    ]);
    if row.number("steps") > 0 {
        body.insert("steps".into(), Value::Integer(row.number("steps")));
    }
    Message {
        id: row.text("event").into(),
        key: row.text("order_id").into(),
        version: row.number("version").unsigned_abs(),
        body,
    }
}
