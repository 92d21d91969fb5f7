//! Records the steps of an order that need no connection. Statements and messages are recorded by the `ctx` that runs them.

use lab_runner::journal::recorder::{Draft, Recorder};
use model::journal::event::{Event, Outcome, Reason, RowRef, Sql, Text};
use model::shop::OrderPlaced;

use crate::state::actors;
use crate::state::error::ShopError;
use crate::state::marks::Mark;
use crate::state::schema::order_name;

/// The writing end of one shop's journal.
pub(crate) struct Journal {
    recorder: Recorder,
}

impl Journal {
    pub(crate) fn new(recorder: Recorder) -> Self {
        Self { recorder }
    }

    /// The time on the journal's clock.
    pub(crate) fn now_us(&self) -> u64 {
        self.recorder.elapsed_us()
    }

    /// Records the start of a request, with its replica if there are several.
    pub(crate) async fn begin_request(&self, order: u64, row: RowRef, replica: Option<u8>) {
        let mut draft = Draft::of_run(0, Event::OperationBegan { row, quantity: 1, to: None });
        if let Some(replica) = replica {
            draft.raw = Mark::Routed { replica }.draft().raw;
        }
        self.write_for_request(order, draft).await;
    }

    /// Records the response to a request that arrived at `began_us`.
    pub(crate) async fn end_request(
        &self,
        order: u64,
        began_us: u64,
        response: &Result<OrderPlaced, ShopError>,
    ) {
        let outcome = match response {
            Ok(_) => Outcome::Done,
            Err(ShopError::SoldOut(_)) => Outcome::Refused(Reason::SoldOut),
            Err(ShopError::OutOfRetries(_)) => Outcome::Refused(Reason::GaveUp),
            Err(_) => Outcome::Refused(Reason::EngineRefused),
        };
        self.note(order, Some(began_us), Event::OperationEnded { outcome }).await;
    }

    /// Records an event of an order's request.
    pub(crate) async fn note(&self, order: u64, began_us: Option<u64>, event: Event) {
        self.write_for_request(order, Draft { began_us, ..Draft::of_run(0, event) }).await;
    }

    /// Records a step of an order's request.
    pub(crate) async fn mark(&self, order: u64, mark: Mark) {
        self.write_for_request(order, mark.draft()).await;
    }

    /// Records a statement about an order that runs outside the order service and the consumers.
    pub(crate) async fn mark_statement(&self, order: u64, mark: Mark, sql: Sql) {
        self.write("client".into(), order_name(order), Draft { sql: vec![sql], ..mark.draft() }).await;
    }

    /// Records a consumer's step.
    pub(crate) async fn mark_event(&self, consumer: Text, event: Text, mark: Mark) {
        self.write(consumer, event, mark.draft()).await;
    }

    async fn write_for_request(&self, order: u64, draft: Draft) {
        self.write(actors::request(order), order_name(order), draft).await;
    }

    async fn write(&self, actor: Text, operation: Text, draft: Draft) {
        // The write fails only when the shop stops.
        let _ = self.recorder.write(Draft { actor: Some(actor), operation: Some(operation), ..draft }).await;
    }
}
