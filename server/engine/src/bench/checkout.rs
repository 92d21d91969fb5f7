//! Steps of a checkout saga: calls to three services with separate transactions, and the coordinator's log.
//!
//! Every call carries the order's id as its key, so that asking again is the same as having asked. A cancelled row stays:
//! it is the tombstone that refuses a step which arrives late.

use lab::event::{Effect, Event, Fields, NoAnswer, Record, RowRef, Text, Value};
use lab::names::{
    CANCELLED, CONFIRMED, DECLINED, NEEDS_A_PERSON, NOTHING, OPEN, ORDERS, PARCELS, PAYMENTS, PREVIOUS_STATE,
    RESERVATIONS, SAGAS, TAKEN,
};
use lab::spec::HardshipKind;

use super::calls::LOST_KNOB;
use super::outbox::claimed;
use super::{Halt, Tools, fields};
use crate::backends::store::table::Overwrite;
use crate::backends::store::{Locking, Statement, Table, WhenThere, Which};

/// The setting for calls that never reach their service, in per cent.
const UNANSWERED_KNOB: &str = "unanswered";
/// What a saga that is over says of its next step.
const NO_MORE: &str = "nothing more";
/// The most sagas that a coordinator takes up at once after it was away.
const SAGAS_MAX: u64 = 100;

/// One of the services.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Service {
    /// Keeps goods for an order.
    Warehouse,
    /// Takes money for an order.
    Payment,
    /// Gives the goods to a carrier. That cannot be compensated.
    Shipping,
}

impl Service {
    /// What people call it.
    fn name(self) -> &'static str {
        match self {
            Self::Warehouse => "warehouse",
            Self::Payment => "payment service",
            Self::Shipping => "carrier",
        }
    }

    /// Its table, the label of its step, and the setting for how often it declines, in per cent.
    fn means(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Warehouse => (RESERVATIONS, "reserve", "sold_out"),
            Self::Payment => (PAYMENTS, "pay", "declined"),
            Self::Shipping => (PARCELS, "ship", "unshippable"),
        }
    }
}

/// How an order ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum End {
    /// Everything was done.
    Confirmed,
    /// Everything that was done was taken back.
    Cancelled,
    /// A step could not be compensated, so a person must look at it.
    NeedsAPerson,
}

impl End {
    fn words(self) -> &'static str {
        match self {
            Self::Confirmed => CONFIRMED,
            Self::Cancelled => CANCELLED,
            Self::NeedsAPerson => NEEDS_A_PERSON,
        }
    }
}

impl Tools {
    /// Asks a service for its step; true if it says that the step was taken, now or before. It may decline, and it refuses
    /// what was cancelled. Where no answer comes it is asked again as the retry policy says. When the attempts run out,
    /// false: but the service may have taken the step, and only its answer was lost.
    ///
    /// # Errors
    /// When the engine refuses, the connection is lost, or the process dies.
    pub async fn call(&mut self, service: Service, order: &str) -> Result<bool, Halt> {
        loop {
            let answer = self.ask(service, order).await?;
            if answer.is_none() && self.retry().await? {
                continue;
            }
            self.operation.attempt = 1;
            return Ok(answer.unwrap_or(false));
        }
    }

    /// One call: whether the step was taken; `None` where no answer comes.
    async fn ask(&mut self, service: Service, order: &str) -> Result<Option<bool>, Halt> {
        let (table, label, knob) = service.means();
        if self.draws(UNANSWERED_KNOB, &["unanswered", label, order, &self.operation.attempt.to_string()]) {
            self.act(label, |_| (Event::Unreachable { port: service.name().into() }, Vec::new())).await?;
            return Ok(None);
        }
        let declines = self.dice.below(&[knob, order], 100) < self.spec.knob(knob);
        let fields = state_fields(if declines { DECLINED } else { TAKEN });
        let effect = self.put(label, table, order, fields, WhenThere::Leave).await?;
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

    /// Whether the answer to the call that was made last is lost: because the spec says so, or because the seed does.
    fn loses_answer_to(&self, label: &str, order: &str) -> bool {
        let step = self.steps.latest_name(label);
        self.is_asked_at(&step, HardshipKind::LostAnswer)
            || self.draws(LOST_KNOB, &["lost-answer", label, order, &self.operation.attempt.to_string()])
    }

    /// Takes a step back, or sees to it that it is not taken any more. False if the service cannot do that now.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn cancel(&mut self, service: Service, order: &str) -> Result<bool, Halt> {
        let (table, label, _) = service.means();
        let (label, sticks) = match label {
            "reserve" => ("release", self.dice.below(&["stuck", order], 100) < self.spec.knob("stuck")),
            _ => ("refund", false),
        };
        if sticks {
            self.act(label, |_| (Event::Unreachable { port: "warehouse".into() }, Vec::new())).await?;
            return Ok(false);
        }
        let how = WhenThere::Overwrite(keeping(&[("state", PREVIOUS_STATE)]));
        self.put(label, table, order, state_fields(CANCELLED), how).await.map(|_| true)
    }

    /// Prevents any later shipment of an order. False if it has been shipped, which cannot be compensated.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn forbid_parcel(&mut self, order: &str) -> Result<bool, Halt> {
        match self.put("forbid", PARCELS, order, state_fields(CANCELLED), WhenThere::Leave).await? {
            Effect::Unchanged => Ok(self.state_of(PARCELS, order).await?.as_deref() != Some(TAKEN)),
            _ => Ok(true),
        }
    }

    /// Writes down what became of an order.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn conclude(&mut self, order: &str, end: End) -> Result<(), Halt> {
        let status = end.words();
        let fields = fields([
            ("status", Value::Text(status.into())),
            ("previous_status", Value::Text(NOTHING.into())),
        ]);
        let how = WhenThere::Overwrite(keeping(&[("status", "previous_status")]));
        self.put("conclude", ORDERS, order, fields, how).await.map(drop)
    }

    /// Writes into the coordinator's log what it is about to do: before it does it.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn intend(&mut self, order: &str, next: &str) -> Result<(), Halt> {
        self.log(order, OPEN, next).await
    }

    /// Writes into the coordinator's log that an order needs nothing more.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn close_saga(&mut self, order: &str, end: End) -> Result<(), Halt> {
        self.log(order, end.words(), NO_MORE).await
    }

    async fn log(&mut self, order: &str, state: &str, next: &str) -> Result<(), Halt> {
        let fields = fields([
            ("state", Value::Text(state.into())),
            ("next", Value::Text(next.into())),
            ("coordinator", Value::Text(self.actor.clone())),
            ("previous_next", Value::Text(NOTHING.into())),
        ]);
        let how = WhenThere::Overwrite(keeping(&[("next", "previous_next")]));
        self.put("log", SAGAS, order, fields, how).await.map(drop)
    }

    /// This coordinator's sagas that are not over: each order, and what was about to be done.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn open_sagas(&mut self) -> Result<Vec<(String, String)>, Halt> {
        let sagas = self.all_open_sagas().await?;
        let own = |record: &&Record| record.text("coordinator") == self.actor;
        Ok(sagas.iter().filter(own).map(standing).collect())
    }

    /// All unfinished sagas: each order, and its next step.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub(crate) async fn sagas_of_all(&mut self) -> Result<Vec<(String, String)>, Halt> {
        Ok(self.all_open_sagas().await?.iter().map(standing).collect())
    }

    async fn all_open_sagas(&mut self) -> Result<Vec<Record>, Halt> {
        self.operation.id = Text::default();
        let statement = Statement::Waiting {
            table: &SAGAS_TABLE,
            which: Which::State(OPEN),
            limit: SAGAS_MAX,
            locking: Locking::None,
        };
        Ok(self.step("recover", &statement, claimed).await?.0.records)
    }

    /// What a service's table says of an order, read between two steps of others.
    ///
    /// # Errors
    /// As [`Tools::call`].
    pub async fn state_of(&mut self, table: &str, order: &str) -> Result<Option<String>, Halt> {
        let row = RowRef { table: table.into(), key: order.into() };
        Ok(self.look_up(row).await?.map(|record| record.text("state").to_owned()))
    }
}

/// An order of the coordinator's log, and what was about to be done.
fn standing(record: &Record) -> (String, String) {
    (record.row.key.to_string(), record.text("next").to_owned())
}

/// The fields of a service's row.
fn state_fields(state: &str) -> Fields {
    fields([("state", Value::Text(state.into())), (PREVIOUS_STATE, Value::Text(NOTHING.into()))])
}

/// Overwrites a row and keeps what it said before.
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
