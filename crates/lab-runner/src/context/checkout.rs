//! Steps of a checkout saga: calls to three services with separate transactions, and the coordinator's log.
//!
//! Every call carries the order's id as its key, so a retry is idempotent. A cancelled row remains as a tombstone,
//! which refuses a step that arrives late.

use model::journal::event::{Effect, Event, Fields, NoAnswer, Record, RowRef, Text, Value};
use model::spec::FaultKind;
use model::spec::names::{
    CANCELLED, CONFIRMED, DECLINED, NEEDS_A_PERSON, NOTHING, OPEN, ORDERS, PARCELS, PAYMENTS, PREVIOUS_STATE,
    RESERVATIONS, SAGAS, TAKEN,
};

use super::calls::LOST_SETTING;
use super::outbox::claimed;
use super::{Halt, Tools, fields};
use crate::backends::store::table::Overwrite;
use crate::backends::store::{Locking, OnExisting, RecordFilter, Statement, Table};

/// The setting for the percentage of calls that never reach their service.
const UNANSWERED_SETTING: &str = "unanswered";
/// The next step of a saga that has ended.
const NO_MORE: &str = "nothing more";
/// The most sagas that a coordinator recovers at once after a restart.
const SAGAS_MAX: u64 = 100;

/// A service that takes part in the checkout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Service {
    /// Reserves goods for an order.
    Warehouse,
    /// Charges the customer.
    Payment,
    /// Hands the goods to a carrier, which cannot be compensated.
    Shipping,
}

impl Service {
    /// Returns the service's name for the journal.
    fn name(self) -> &'static str {
        match self {
            Self::Warehouse => "warehouse",
            Self::Payment => "payment service",
            Self::Shipping => "carrier",
        }
    }

    /// Returns the service's table, the label of its step, and the setting for the percentage of calls that it
    /// declines.
    fn table_label_and_setting(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Warehouse => (RESERVATIONS, "reserve", "sold_out"),
            Self::Payment => (PAYMENTS, "pay", "declined"),
            Self::Shipping => (PARCELS, "ship", "unshippable"),
        }
    }
}

/// The final state of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// Every step succeeded.
    Confirmed,
    /// Every step that was taken has been compensated.
    Cancelled,
    /// A step could not be compensated, so a person must look at it.
    NeedsAPerson,
}

impl End {
    fn status(self) -> &'static str {
        match self {
            Self::Confirmed => CONFIRMED,
            Self::Cancelled => CANCELLED,
            Self::NeedsAPerson => NEEDS_A_PERSON,
        }
    }
}

impl Tools {
    /// Calls a service. Returns true if the service has taken its step, now or earlier. It may decline, and it refuses
    /// a cancelled order. A call without a response is retried by the retry policy. When the attempts run out, this
    /// returns false, although the service may have taken the step and only its response was lost.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the process crashes.
    pub async fn call(&mut self, service: Service, order: &str) -> Result<bool, Halt> {
        loop {
            let answer = self.call_once(service, order).await?;
            if answer.is_none() && self.retry().await? {
                continue;
            }
            self.operation.attempt = 1;
            return Ok(answer.unwrap_or(false));
        }
    }

    /// Calls a service once. Returns whether the step was taken, or `None` if no response comes.
    async fn call_once(&mut self, service: Service, order: &str) -> Result<Option<bool>, Halt> {
        let (table, label, setting) = service.table_label_and_setting();
        if self.draws(UNANSWERED_SETTING, &["unanswered", label, order, &self.operation.attempt.to_string()])
        {
            self.act(label, |_| (Event::Unreachable { port: service.name().into() }, Vec::new())).await?;
            return Ok(None);
        }
        let declines = self.dice.below(&[setting, order], 100) < self.spec.setting(setting);
        let fields = state_fields(if declines { DECLINED } else { TAKEN });
        let effect = self.put(label, table, order, fields, OnExisting::Leave).await?;
        if self.loses_answer_to(label, order) {
            let reason = "the network lost it".to_owned();
            self.turn.note(self.draft(Event::NoAnswer(NoAnswer { reason, answered: true }))).await?;
            return Ok(None);
        }
        match effect {
            Effect::Unchanged => Ok(Some(self.state_of(table, order).await?.as_deref() == Some(TAKEN))),
            _ => Ok(Some(!declines)),
        }
    }

    /// Whether the spec or the seed loses the response to the latest call.
    fn loses_answer_to(&self, label: &str, order: &str) -> bool {
        let step = self.steps.latest_name(label);
        self.has_fault_at(&step, FaultKind::LostAnswer)
            || self.draws(LOST_SETTING, &["lost-answer", label, order, &self.operation.attempt.to_string()])
    }

    /// Compensates a step, or prevents it from being taken later. Returns false if the service cannot do that now.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn cancel(&mut self, service: Service, order: &str) -> Result<bool, Halt> {
        let (table, label, _) = service.table_label_and_setting();
        let (label, fails) = match label {
            "reserve" => ("release", self.dice.below(&["stuck", order], 100) < self.spec.setting("stuck")),
            _ => ("refund", false),
        };
        if fails {
            self.act(label, |_| (Event::Unreachable { port: "warehouse".into() }, Vec::new())).await?;
            return Ok(false);
        }
        let how = OnExisting::Overwrite(keeping(&[("state", PREVIOUS_STATE)]));
        self.put(label, table, order, state_fields(CANCELLED), how).await.map(|_| true)
    }

    /// Prevents any later shipment of an order. False if it has been shipped, which cannot be compensated.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub(crate) async fn forbid_parcel(&mut self, order: &str) -> Result<bool, Halt> {
        match self.put("forbid", PARCELS, order, state_fields(CANCELLED), OnExisting::Leave).await? {
            Effect::Unchanged => Ok(self.state_of(PARCELS, order).await?.as_deref() != Some(TAKEN)),
            _ => Ok(true),
        }
    }

    /// Stores the final state of an order.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn conclude(&mut self, order: &str, end: End) -> Result<(), Halt> {
        let status = end.status();
        let fields = fields([
            ("status", Value::Text(status.into())),
            ("previous_status", Value::Text(NOTHING.into())),
        ]);
        let how = OnExisting::Overwrite(keeping(&[("status", "previous_status")]));
        self.put("conclude", ORDERS, order, fields, how).await.map(drop)
    }

    /// Logs the coordinator's next step before it takes it.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub(crate) async fn intend(&mut self, order: &str, next: &str) -> Result<(), Halt> {
        self.log(order, OPEN, next).await
    }

    /// Logs that an order's saga has ended.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub(crate) async fn close_saga(&mut self, order: &str, end: End) -> Result<(), Halt> {
        self.log(order, end.status(), NO_MORE).await
    }

    async fn log(&mut self, order: &str, state: &str, next: &str) -> Result<(), Halt> {
        let fields = fields([
            ("state", Value::Text(state.into())),
            ("next", Value::Text(next.into())),
            ("coordinator", Value::Text(self.actor.clone())),
            ("previous_next", Value::Text(NOTHING.into())),
        ]);
        let how = OnExisting::Overwrite(keeping(&[("next", "previous_next")]));
        self.put("log", SAGAS, order, fields, how).await.map(drop)
    }

    /// Returns this coordinator's unfinished sagas: each order, and its next step.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub(crate) async fn open_sagas(&mut self) -> Result<Vec<(String, String)>, Halt> {
        let sagas = self.all_open_sagas().await?;
        let own = |record: &&Record| record.text("coordinator") == self.actor;
        Ok(sagas.iter().filter(own).map(order_and_next_step).collect())
    }

    /// Returns the unfinished sagas of all coordinators: each order, and its next step.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub(crate) async fn sagas_of_all(&mut self) -> Result<Vec<(String, String)>, Halt> {
        Ok(self.all_open_sagas().await?.iter().map(order_and_next_step).collect())
    }

    async fn all_open_sagas(&mut self) -> Result<Vec<Record>, Halt> {
        self.operation.id = Text::default();
        let statement = Statement::Waiting {
            table: &SAGAS_TABLE,
            which: RecordFilter::State(OPEN),
            limit: SAGAS_MAX,
            locking: Locking::None,
        };
        Ok(self.step("recover", &statement, claimed).await?.0.records)
    }

    /// Reads an order's state from a service's table, as a step of its own.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub(crate) async fn state_of(&mut self, table: &str, order: &str) -> Result<Option<String>, Halt> {
        let row = RowRef { table: table.into(), key: order.into() };
        Ok(self.look_up(row).await?.map(|record| record.text("state").to_owned()))
    }
}

/// Returns the order and the next step from a row of the coordinator's log.
fn order_and_next_step(record: &Record) -> (String, String) {
    (record.row.key.to_string(), record.text("next").to_owned())
}

/// Returns the fields of a service's row.
fn state_fields(state: &str) -> Fields {
    fields([("state", Value::Text(state.into())), (PREVIOUS_STATE, Value::Text(NOTHING.into()))])
}

/// Returns an overwrite that copies old values into other columns.
fn keeping(keep: &'static [(&'static str, &'static str)]) -> Overwrite {
    Overwrite { keep, ..Overwrite::default() }
}

/// The coordinator's log.
pub(crate) static SAGAS_TABLE: Table = Table {
    name: SAGAS,
    columns: &[
        ("state", crate::backends::store::Column::Text),
        ("next", crate::backends::store::Column::Text),
        ("coordinator", crate::backends::store::Column::Text),
        ("previous_next", crate::backends::store::Column::Text),
    ],
    numbered: false,
};
