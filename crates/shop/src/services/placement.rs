//! Holds what a request needs while it tries to place its order: a connection, a permit, and protections that stay put.

use std::time::Duration;

use lab_runner::backends::store::{Custom, StatementResult};
use lab_runner::context::{ActorContext, Halt};
use model::journal::event::{Event, RowRef};
use model::shop::Protections;
use tokio::time::sleep;

use crate::services::connections::{Worker, recover};
use crate::services::orders::OrderService;
use crate::services::protections::Permit;
use crate::services::request::Request;
use crate::state::actors;
use crate::state::error::ShopError;
use crate::state::schema::{looked, order_name};
use crate::state::switches::Pinned;

/// The outcome of one attempt. No transaction is open afterwards.
pub(super) enum Attempt {
    Placed,
    /// Another request has the idempotency key.
    KeyTaken,
    SoldOut,
    /// Another attempt may succeed.
    Conflict,
    Failed(ShopError),
}

/// One request on its way to an order.
pub(super) struct Placement<'a> {
    pub service: &'a OrderService,
    pub request: &'a Request<'a>,
    /// The protections of the current attempt.
    pub protections: Protections,
    /// The number of the current attempt, from 1.
    pub attempt: u64,
    /// `None` between attempts, when a switch may take effect.
    pinned: Option<Pinned>,
    /// `None` between attempts, and after the last one.
    permit: Option<Permit>,
    /// Borrowed for statements, and given back during waits outside a transaction or a lease.
    worker: Option<Worker>,
}

impl<'a> Placement<'a> {
    /// Waits until the first attempt may begin.
    pub(super) async fn start(service: &'a OrderService, request: &'a Request<'a>) -> Self {
        Self::start_attempt(service, request, 1).await
    }

    async fn start_attempt(service: &'a OrderService, request: &'a Request<'a>, attempt: u64) -> Self {
        request.points.before_attempt(attempt).await;
        loop {
            let permit = service.locks.permit(request.product, request.client, Some(request.id)).await;
            let (pinned, worker) = service.pool.start_operation(&service.switches).await;
            // The stock's protection may have been switched during these waits.
            if permit.is_valid(&pinned) {
                return Self {
                    service,
                    request,
                    protections: pinned.protections,
                    attempt,
                    pinned: Some(pinned),
                    permit: Some(permit),
                    worker: Some(worker),
                };
            }
        }
    }

    /// Lets go of everything, waits, and returns when the next attempt may begin.
    pub(super) async fn retry_after(&mut self, wait: Duration) {
        self.worker = None;
        self.pinned = None;
        self.permit = None;
        let next_attempt = self.attempt + 1;
        let wait_us = u64::try_from(wait.as_micros()).unwrap_or(u64::MAX);
        self.note(Event::RetryPlanned { next_attempt, wait_us }).await;
        sleep(wait).await;
        *self = Self::start_attempt(self.service, self.request, next_attempt).await;
    }

    /// The request's connection. It is borrowed from the pool if the request has none.
    pub(super) async fn ctx(&mut self) -> &mut ActorContext {
        let mut worker = match self.worker.take() {
            Some(worker) => worker,
            None => self.service.pool.borrow().await,
        };
        let id = self.request.id;
        worker.work_as(actors::request(id), order_name(id), self.attempt);
        self.worker.insert(worker)
    }

    /// Gives the connection back to the pool for the time of a wait.
    pub(super) fn return_connection(&mut self) {
        self.worker = None;
    }

    /// Lets the next order at the same mutex or writer go on.
    pub(super) fn release_permit(&mut self) {
        self.permit = None;
    }

    /// Records an event that needs no connection.
    pub(super) async fn note(&mut self, event: Event) {
        self.service.journal.note(self.request.id, None, event).await;
    }

    /// Reads outside a transaction, across any outage.
    pub(super) async fn look_up(&mut self, row: RowRef, select: Custom) -> StatementResult {
        let ctx = self.ctx().await;
        loop {
            match ctx.run_sql("look", select.clone(), |answer| looked(row.clone(), answer)).await {
                Ok(answer) => return answer,
                Err(halt) => recover(ctx, &halt).await,
            }
        }
    }

    /// Ends the open transaction without an order.
    pub(super) async fn roll_back(&mut self, outcome: Attempt) -> Result<Attempt, Halt> {
        self.ctx().await.rollback().await?;
        Ok(outcome)
    }
}
