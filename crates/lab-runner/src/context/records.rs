//! Steps that read and write records, such as the view and the shipments.

use model::journal::event::{Effect, Event, Fields, Message, Record, RowRef, Value};
use model::spec::names::{EVENT, PROGRESS, REVISION, SHIPMENTS, VIEW};

use super::{Delivery, Halt, Operation, STAMP, Tools};
use crate::backends::store::table::Overwrite;
use crate::backends::store::{OnExisting, Put, Statement, StatementResult, Table};

impl Tools {
    /// Applies an event to the view, whatever the view holds.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the process crashes.
    pub async fn apply(&mut self, event: &Message) -> Result<Effect, Halt> {
        self.overwrite_view(event, None).await
    }

    /// Applies an event in one statement, which changes nothing if the view's version is the same or higher.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn apply_if_newer(&mut self, event: &Message) -> Result<Effect, Halt> {
        self.overwrite_view(event, Some("version")).await
    }

    /// Applies an event in one statement, which changes nothing if the view's timestamp is the same or later.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn apply_if_later(&mut self, event: &Message) -> Result<Effect, Halt> {
        self.overwrite_view(event, Some(STAMP)).await
    }

    async fn overwrite_view(
        &mut self,
        event: &Message,
        if_higher: Option<&'static str>,
    ) -> Result<Effect, Halt> {
        let (fields, how) = view_update(event);
        let how = Overwrite { if_higher, ..how };
        self.put("apply", VIEW, &event.key, fields, OnExisting::Overwrite(how)).await
    }

    pub(super) async fn look_up(&mut self, row: RowRef) -> Result<Option<Record>, Halt> {
        let event = |_: &Self, answer: &StatementResult| {
            let found = answer.records.first().map(|record| record.fields.clone());
            (Event::Looked { row: row.clone(), found }, Vec::new())
        };
        let (answer, _) = self.step("look", &Statement::Look { row: row.clone() }, event).await?;
        Ok(answer.records.into_iter().next())
    }

    /// Ships an order: inserts a shipment, even if there already is one.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub async fn ship(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        let event = &delivery.message;
        let fields = fields([(EVENT, Value::Text(event.id.clone()))]);
        // Each delivery that ships has its own row, so the table does not prevent a second shipment.
        let key = format!("{}-{}-{}", event.id, delivery.place.offset, delivery.number);
        self.put("ship", SHIPMENTS, &key, fields, OnExisting::Refuse).await.map(drop)
    }

    /// Stores an event's version as its order's progress. Returns false if the stored version is the same or higher.
    ///
    /// # Errors
    /// As [`Tools::apply`].
    pub(crate) async fn is_newest(&mut self, event: &Message) -> Result<bool, Halt> {
        let fields = fields([(REVISION, Value::Integer(version(event)))]);
        let how = Overwrite { if_higher: Some(REVISION), ..Overwrite::default() };
        let effect = self.put("version", PROGRESS, &event.key, fields, OnExisting::Overwrite(how)).await?;
        Ok(effect != Effect::Unchanged)
    }

    /// Makes this the current operation.
    pub(crate) fn set_operation(&mut self, operation: &str) {
        self.operation = Operation::new(operation.into());
    }

    pub(super) async fn put(
        &mut self,
        label: &'static str,
        table: &str,
        key: &str,
        fields: Fields,
        when_there: OnExisting,
    ) -> Result<Effect, Halt> {
        Ok(self.put_and_read(label, table, key, fields, when_there).await?.0)
    }

    /// Deletes a record.
    pub(super) async fn delete_record(&mut self, label: &'static str, row: RowRef) -> Result<(), Halt> {
        let statement = Statement::Remove { row: row.clone() };
        let event = |ctx: &Self, answer: &StatementResult| {
            let effect = answer.effect.unwrap_or(Effect::Unchanged);
            let committed = !ctx.database.session.in_transaction();
            (Event::Stored { row, effect, now: Fields::new(), committed }, Vec::new())
        };
        self.step(label, &statement, event).await.map(drop)
    }

    /// Writes a record, and returns the row's new contents.
    pub(super) async fn put_and_read(
        &mut self,
        label: &'static str,
        table: &str,
        key: &str,
        fields: Fields,
        when_there: OnExisting,
    ) -> Result<(Effect, Fields), Halt> {
        let row = RowRef { table: table.into(), key: key.into() };
        let statement = Statement::Put(Put { row: row.clone(), fields, when_there });
        let event = |ctx: &Self, answer: &StatementResult| {
            let effect = answer.effect.unwrap_or(Effect::Unchanged);
            let now = answer.records.first().map(|record| record.fields.clone()).unwrap_or_default();
            let committed = !ctx.database.session.in_transaction();
            (Event::Stored { row, effect, now, committed }, Vec::new())
        };
        let (answer, _) = self.step(label, &statement, event).await?;
        let now = answer.records.into_iter().next().map(|record| record.fields).unwrap_or_default();
        Ok((answer.effect.unwrap_or(Effect::Unchanged), now))
    }
}

/// Converts a number to a column value.
pub fn integer(number: u64) -> Value {
    Value::Integer(i64::try_from(number).unwrap_or(i64::MAX))
}

/// Returns the view's fields for an event, and how they overwrite the existing row.
pub(super) fn view_update(event: &Message) -> (Fields, Overwrite) {
    // A full state carries the number of steps; a delta adds one.
    let is_whole = event.body.contains_key("steps");
    let steps = if is_whole { event.number("steps") } else { 1 };
    let fields = fields([
        ("status", Value::Text(event.text("status").into())),
        ("version", Value::Integer(version(event))),
        ("steps", Value::Integer(steps)),
        (STAMP, Value::Integer(event.number(STAMP))),
        ("previous_version", Value::Integer(0)),
    ]);
    let add: &[&str] = if is_whole { &[] } else { &["steps"] };
    (fields, Overwrite { add, keep: &[("version", "previous_version")], ..Overwrite::default() })
}

/// Returns the version that an event's source gave it, as a database integer.
pub(super) fn version(event: &Message) -> i64 {
    i64::try_from(event.source_version()).unwrap_or(i64::MAX)
}

/// Builds fields from pairs of a column and a value.
pub fn fields<const N: usize>(pairs: [(&str, Value); N]) -> Fields {
    pairs.into_iter().map(|(column, value)| (column.into(), value)).collect()
}

/// The table of each order's highest handled version.
pub const PROGRESS_TABLE: Table = Table {
    name: PROGRESS,
    columns: &[(REVISION, crate::backends::store::Column::Integer)],
    numbered: false,
};
