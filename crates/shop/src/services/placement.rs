//! Runs an order's first transaction, with its idempotency key and its retries.

use std::time::Duration;

use model::journal::event::{Effect, Event, Value};
use model::shop::{OrderPlaced, Protections, Stock, Traffic};
use model::spec::names::ORDERS;
use model::spec::retry::{Policy, Retry};

use super::orders::{OrderService, Request, actor, event};
use crate::faults::breakpoints::Point;
use crate::services::connections::{Worker, recover};
use crate::services::protections;
use crate::services::protections::{Permit, idempotency_key};
use crate::state::error::ShopError;
use crate::state::schema::{locking, looked, order_name, query, row, status, stored, text};
use crate::state::switches::Pinned;
use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Halt, integer};

pub(crate) use crate::services::stock::{Overlap, Write};

/// The retries after a fenced write, a lease that was not granted, or an error of the database.
const RETRY: Retry = Retry { policy: Policy::ExponentialJitter, attempts_max: 12, base_ms: 5 };
/// The attempts of an order for a ticket. Each conflict means that another ticket was sold, so a buyer gets one or
/// "sold out" long before.
const TICKET_ATTEMPTS_MAX: u64 = 1_000;
/// The longest wait before a retry.
const RETRY_WAIT_MAX: Duration = Duration::from_millis(200);

/// The outcome of one attempt. No transaction is open afterwards.
pub(crate) enum Attempt {
    Placed,
    /// Another request has the idempotency key.
    KeyTaken,
    SoldOut,
    Conflict,
    Failed(ShopError),
}

/// One request on its way to an order.
pub(crate) struct Placement<'a> {
    pub service: &'a OrderService,
    pub request: &'a Request,
    /// The protections of the current attempt.
    pub protections: Protections,
    /// `None` between attempts, when a switch may take effect.
    pinned: Option<Pinned>,
    /// `None` between attempts, and after the last.
    permit: Option<Permit>,
    pub id: u64,
    pub attempt: u64,
    /// Borrowed for statements, and given back during waits outside a transaction or a lease.
    pub worker: Option<Worker>,
}

impl<'a> Placement<'a> {
    /// Waits until the first attempt may begin.
    pub(crate) async fn start(service: &'a OrderService, request: &'a Request, id: u64) -> Self {
        Self::start_attempt(service, request, id, 1).await
    }

    async fn start_attempt(service: &'a OrderService, request: &'a Request, id: u64, attempt: u64) -> Self {
        service.breakpoints.pass(id, Point::BeforeAttempt(attempt)).await;
        loop {
            let permit = service.locks.permit(&request.product, request.client.unwrap_or(id), Some(id)).await;
            let (pinned, worker) = service.start_operation().await;
            if permit.is_valid(&pinned) {
                return Self {
                    service,
                    request,
                    protections: pinned.protections,
                    pinned: Some(pinned),
                    permit: Some(permit),
                    id,
                    attempt,
                    worker: Some(worker),
                };
            }
        }
    }

    pub(crate) async fn ctx(&mut self) -> &mut ActorContext {
        let mut worker = match self.worker.take() {
            Some(worker) => worker,
            None => self.service.pool.borrow().await,
        };
        worker.work_as(actor(self.id), order_name(self.id), self.attempt);
        self.worker.insert(worker)
    }

    /// Records an event that needs no connection.
    pub(crate) async fn note(&mut self, event: Event) {
        self.service.journal.note(self.id, None, event).await;
    }

    /// Waits at this point if a trigger has set a breakpoint there.
    pub(crate) async fn pass(&mut self, point: Point) {
        self.service.breakpoints.pass(self.id, point).await;
    }

    /// Whether a trigger or the user decides when this order goes on.
    pub(crate) fn is_stepped(&self) -> bool {
        self.service.breakpoints.is_set_for(self.id)
    }

    /// Gives the connection back to the pool for the time of a wait.
    pub(crate) fn return_connection(&mut self) {
        self.worker = None;
    }

    pub(crate) async fn run(&mut self) -> Result<OrderPlaced, ShopError> {
        let response = self.respond().await;
        self.permit = None;
        response
    }

    async fn respond(&mut self) -> Result<OrderPlaced, ShopError> {
        let product = self.request.product.row.key.to_string();
        if let Some(response) = idempotency_key::stored_response(self).await {
            return response;
        }
        if let Some(sentence) = self.request.not_on_sale {
            return Err(ShopError::SoldOut(sentence.into()));
        }
        loop {
            let refusal = match self.try_once().await {
                Attempt::Placed => return Ok(OrderPlaced { id: self.id, product, replayed: false }),
                Attempt::Failed(error) => return Err(error),
                Attempt::Conflict if self.back_off().await => continue,
                Attempt::SoldOut if self.request.product.is_ticket => {
                    ShopError::SoldOut("The tickets are sold out.".into())
                }
                Attempt::SoldOut => ShopError::SoldOut(format!("{product} is sold out.")),
                Attempt::Conflict | Attempt::KeyTaken => ShopError::OutOfRetries(format!(
                    "The order for {product} failed in each of {} attempts; try again.",
                    self.attempt
                )),
            };
            // A concurrent request with the same key may have taken the last unit.
            return idempotency_key::stored_response(self).await.unwrap_or(Err(refusal));
        }
    }

    async fn try_once(&mut self) -> Attempt {
        let service = self.service;
        let halt = match protections::buy(self, &service.locks).await {
            Ok(attempt) => return attempt,
            Err(halt) => halt,
        };
        let no_room = service.health.note_failed_write(&halt);
        recover(self.ctx().await, &halt).await;
        // Only the table knows whether the order committed: a commit's answer can be lost.
        let exists = query("select id from orders where id = $1", [integer(self.id)]);
        let found = self.look_up(row(ORDERS, order_name(self.id)), exists).await;
        if found.records.is_empty() {
            no_room.map_or(Attempt::Conflict, Attempt::Failed)
        } else {
            Attempt::Placed
        }
    }

    /// Waits before the next attempt; false when there is none.
    async fn back_off(&mut self) -> bool {
        let name = ["retry", &order_name(self.id), &self.attempt.to_string()];
        let Traffic { attempts, backoff, backoff_ms, .. } = self.service.switches.traffic();
        let retry = match self.protections.stock {
            Stock::Optimistic => {
                Retry { policy: backoff.into(), attempts_max: attempts, base_ms: backoff_ms }
            }
            _ => RETRY,
        };
        let retry = if self.request.product.is_ticket {
            Retry { attempts_max: TICKET_ATTEMPTS_MAX, ..retry }
        } else {
            retry
        };
        let Some(wait_us) = retry.wait_us(self.attempt, &self.service.dice, &name) else { return false };
        let wait = Duration::from_micros(wait_us).min(RETRY_WAIT_MAX);
        self.attempt += 1;
        (self.worker, self.pinned, self.permit) = (None, None, None);
        let wait_us = u64::try_from(wait.as_micros()).unwrap_or(u64::MAX);
        self.note(Event::RetryPlanned { next_attempt: self.attempt, wait_us }).await;
        tokio::time::sleep(wait).await;
        *self = Self::start_attempt(self.service, self.request, self.id, self.attempt).await;
        true
    }

    /// Reads outside a transaction, across any outage.
    pub(crate) async fn look_up(
        &mut self,
        row: model::journal::event::RowRef,
        select: lab_runner::backends::store::Custom,
    ) -> StatementResult {
        let ctx = self.ctx().await;
        loop {
            match ctx.run_sql("look", select.clone(), |answer| looked(row.clone(), answer)).await {
                Ok(answer) => return answer,
                Err(halt) => recover(ctx, &halt).await,
            }
        }
    }

    /// Commits the order if the stock write succeeded, and rolls everything back otherwise.
    pub(crate) async fn end(&mut self, attempt: Attempt) -> Result<Attempt, Halt> {
        let (service, request, id, publishing) =
            (self.service, self.request, self.id, self.protections.publishing);
        let ctx = self.ctx().await;
        if !matches!(attempt, Attempt::Placed) {
            return ctx.rollback().await.map(|()| attempt);
        }
        let row = row(ORDERS, order_name(id));
        let optional = |value: &Option<String>| value.as_deref().map_or(Value::Null, text);
        let (customer, key) = (optional(&request.body.customer), optional(&request.key));
        let insert = "insert into orders (id, product, customer, request_key, status, version) \
                      values ($1, $2, $3, $4, $5, 1) returning *";
        let values = [integer(id), text(&request.product.row.key), customer, key, text(status(1))];
        ctx.run_sql("order", locking(&row, insert, values), |answer| stored(row, Effect::Inserted, answer))
            .await?;
        service.messaging.before_commit(ctx, id, &event(id, 1, status(1)), publishing).await?;
        ctx.commit().await.map(|()| attempt)
    }
}
