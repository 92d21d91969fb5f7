//! The order service. It takes an order from its request to its last version: placed, paid and shipped, or placed and
//! cancelled. Each version commits in a transaction of its own, and has one event.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::context::{ActorContext, Halt, Isolation, integer};
use model::journal::event::{Effect, Message, Value};
use model::shop::{Compensation, Engines, OrderPlaced, Publishing, Stock};
use model::spec::dice::NamedRng;
use model::spec::names::ORDERS;
use model::spec::retry::{Policy, Retry};
use tokio::time::sleep;

use crate::services::connections::{Pool, recover};
use crate::services::placement::{Attempt, Placement};
use crate::services::points::{Fate, OrderPoints};
use crate::services::protections::outbox::Outbox;
use crate::services::protections::{StockLocks, idempotency_key, replica_of};
use crate::services::request::{Course, Request};
use crate::services::stock::Write;
use crate::services::{protections, stock};
use crate::state::actors;
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::state::progress::Progress;
use crate::state::schema::{
    CANCELLED, PAID, PLACED, SHIPPED, event, locking, order_name, query, row, stored, text,
};
use crate::state::shared::Shared;
use crate::state::switches::Switches;
use crate::state::tasks::Tasks;

/// The retries after a fenced write, a lease that was not granted, or an error of the database. Optimistic locking takes
/// its retries from the shop's settings instead.
const RETRY: Retry = Retry { policy: Policy::ExponentialJitter, attempts_max: 12, base_ms: 5 };
/// The attempts of an order for a ticket. Each conflict means that another ticket was sold, so a buyer gets one or
/// "sold out" long before.
const TICKET_ATTEMPTS_MAX: u64 = 1_000;
/// The longest wait before a retry.
const RETRY_WAIT_MAX: Duration = Duration::from_millis(200);

/// The order service of one shop.
pub(crate) struct OrderService {
    pub(super) pool: Pool,
    pub(super) locks: Arc<StockLocks>,
    outbox: Arc<Outbox>,
    /// The jitter of retries.
    dice: NamedRng,
    pub(super) engines: Engines,
    pub(super) switches: Arc<Switches>,
    pub(super) journal: Arc<Journal>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    tasks: Tasks,
}

impl OrderService {
    pub(crate) fn new(shared: &Shared, pool: Pool, locks: Arc<StockLocks>, outbox: Arc<Outbox>) -> Self {
        let Shared { engines, switches, journal, progress, health, tasks, .. } = shared.clone();
        Self {
            pool,
            locks,
            outbox,
            dice: NamedRng::new(0),
            engines,
            switches,
            journal,
            progress,
            health,
            tasks,
        }
    }

    pub(crate) fn close_connections(&self) {
        self.pool.close();
    }

    /// Answers a request as soon as its order is placed. The later versions follow in the background.
    pub(crate) async fn respond(self: &Arc<Self>, request: &Request<'_>) -> Result<OrderPlaced, ShopError> {
        let replicas = self.switches.traffic().replicas;
        let replica = if replicas > 1 { Some(replica_of(request.client, replicas)) } else { None };
        self.journal.begin_request(request.id, request.product.row.clone(), replica).await;

        let response = match self.admit(request).await {
            Ok(()) => self.place(request).await,
            Err(refusal) => {
                self.progress.end_placing(request.id, false);
                Err(refusal)
            }
        };
        self.journal.end_request(request.id, request.arrived_us, &response).await;
        response
    }

    /// Refuses a request before its first attempt if the queue of its product is full.
    async fn admit(&self, request: &Request<'_>) -> Result<(), ShopError> {
        request.points.on_arrival().await?;
        // A whole class may queue for a ticket.
        if request.product.is_ticket {
            return Ok(());
        }
        self.locks.writers().check_room(&request.product.row.key)
    }

    /// Commits the order's first version, and passes its event on.
    async fn place(self: &Arc<Self>, request: &Request<'_>) -> Result<OrderPlaced, ShopError> {
        let id = request.id;
        let mut order = Placement::start(self, request).await;
        let response = self.attempt_until_answered(&mut order).await;
        order.release_permit();

        let is_new_order = response.as_ref().is_ok_and(|placed| !placed.replayed);
        if request.course == Course::PaymentDeclined && order.protections.compensation == Compensation::Saga {
            self.progress.begin_saga(id);
        }
        self.progress.end_placing(id, is_new_order);
        if !is_new_order {
            return response;
        }

        self.health.note_commit();
        let placed = event(id, 1, PLACED);
        let publishing = order.protections.publishing;
        let ctx = order.ctx().await;
        if request.points.before_publish(ctx, &placed).await == Fate::GoesOn {
            self.pass_on(ctx, id, &placed, publishing, &*request.points).await;
        }
        let points = request.points.clone();
        self.tasks.spawn(self.clone().advance(id, request.course, request.between_versions, points));
        response
    }

    /// Tries the order's first transaction until it has committed, or the request must be refused.
    async fn attempt_until_answered(&self, order: &mut Placement<'_>) -> Result<OrderPlaced, ShopError> {
        // A retry of an earlier request gets the earlier response, and orders nothing.
        if let Some(response) = idempotency_key::stored_response(order).await {
            return response;
        }
        let request = order.request;
        if let Some(sentence) = request.not_on_sale {
            return Err(ShopError::SoldOut(sentence.into()));
        }

        let mut outcome = self.attempt(order).await;
        while matches!(outcome, Attempt::Conflict)
            && let Some(wait) = self.wait_before_retry(order)
        {
            order.retry_after(wait).await;
            outcome = self.attempt(order).await;
        }

        let product = request.product.row.key.to_string();
        let refusal = match outcome {
            Attempt::Placed => return Ok(OrderPlaced { id: request.id, product, replayed: false }),
            Attempt::Failed(error) => return Err(error),
            Attempt::SoldOut if request.product.is_ticket => {
                ShopError::SoldOut("The tickets are sold out.".into())
            }
            Attempt::SoldOut => ShopError::SoldOut(format!("{product} is sold out.")),
            Attempt::Conflict | Attempt::KeyTaken => ShopError::OutOfRetries(format!(
                "The order for {product} failed in each of {} attempts; try again.",
                order.attempt
            )),
        };
        // A concurrent request with the same key may have taken the last unit.
        idempotency_key::stored_response(order).await.unwrap_or(Err(refusal))
    }

    /// Makes one attempt. The stock's protection reads the stock in its own way, and then calls [`commit_order`]
    /// or, if it has begun the transaction itself, [`finish_order`].
    async fn attempt(&self, order: &mut Placement<'_>) -> Attempt {
        let halt = match protections::buy(order, &self.locks).await {
            Ok(outcome) => return outcome,
            Err(halt) => halt,
        };
        let full_disk = self.health.note_failed_write(&halt);
        recover(order.ctx().await, &halt).await;

        // The answer to a commit can be lost, so only the table knows whether the order exists.
        let id = order.request.id;
        let select = query("select id from orders where id = $1", [integer(id)]);
        let found = order.look_up(row(ORDERS, order_name(id)), select).await;
        if !found.records.is_empty() {
            return Attempt::Placed;
        }
        match full_disk {
            Some(error) => Attempt::Failed(error),
            None => Attempt::Conflict,
        }
    }

    /// The wait before the order's next attempt; `None` if it has used up its attempts.
    fn wait_before_retry(&self, order: &Placement<'_>) -> Option<Duration> {
        let mut retry = RETRY;
        if order.protections.stock == Stock::Optimistic {
            let settings = self.switches.traffic();
            retry = Retry {
                policy: settings.backoff.into(),
                attempts_max: settings.attempts,
                base_ms: settings.backoff_ms,
            };
        }
        if order.request.product.is_ticket {
            retry.attempts_max = TICKET_ATTEMPTS_MAX;
        }
        let draw = ["retry", &order_name(order.request.id), &order.attempt.to_string()];
        let wait_us = retry.wait_us(order.attempt, &self.dice, &draw)?;
        Some(Duration::from_micros(wait_us).min(RETRY_WAIT_MAX))
    }

    /// Commits the versions after "placed", and passes their events on.
    async fn advance(
        self: Arc<Self>,
        id: u64,
        course: Course,
        pause: Duration,
        points: Arc<dyn OrderPoints>,
    ) {
        let statuses: &[&str] = match course {
            Course::PaidAndShipped => &[PAID, SHIPPED],
            Course::StaysPaid => &[PAID],
            Course::PaymentDeclined => &[CANCELLED],
        };
        for (version, status) in (2..).zip(statuses) {
            sleep(pause).await;
            points.before_version(version).await;
            let (pinned, mut ctx) = self.pool.start_operation(&self.switches).await;
            if course == Course::PaymentDeclined {
                self.journal.mark(id, Mark::PaymentDeclined).await;
            }

            let event = event(id, version, status);
            let publishing = pinned.protections.publishing;
            ctx.work_as(actors::request(id), event.id.clone(), 1);
            while let Err(halt) = self.commit_version(&mut ctx, id, &event, publishing).await {
                self.health.note_failed_write(&halt);
                recover(&mut ctx, &halt).await;
            }

            match points.before_publish(&mut ctx, &event).await {
                Fate::GoesOn => self.pass_on(&mut ctx, id, &event, publishing, &*points).await,
                Fate::Interrupted => {
                    drop((ctx, pinned));
                    points.until_restarted().await;
                }
            }
        }
        self.progress.finish(id);
    }

    /// Commits an order's next version with its event. The call may be repeated after a commit whose answer was lost.
    async fn commit_version(
        &self,
        ctx: &mut ActorContext,
        id: u64,
        event: &Message,
        publishing: Publishing,
    ) -> Result<(), Halt> {
        let row = row(ORDERS, order_name(id));
        let update = "update orders set status = $1, version = $2 \
                      where id = $3 and version < $2 and status <> 'cancelled' returning *";
        let update = locking(&row, update, [text(event.text("status")), integer(event.version), integer(id)]);

        ctx.begin(Isolation::Standard).await?;
        let updated = ctx.run_sql("change", update, |answer| stored(row, Effect::Updated, answer)).await?;
        if !updated.records.is_empty() && publishing == Publishing::Outbox {
            self.outbox.write(ctx, id, event).await?;
        }
        ctx.commit().await
    }

    /// Passes a committed event on to the relay, or directly to the broker if the outbox is off.
    async fn pass_on(
        &self,
        ctx: &mut ActorContext,
        id: u64,
        event: &Message,
        publishing: Publishing,
        points: &dyn OrderPoints,
    ) {
        if publishing == Publishing::Outbox {
            return self.outbox.wake_relay();
        }
        // This is a dual write. If the publish fails, nothing remembers the event.
        ctx.work_as(actors::request(id), event.id.clone(), 1);
        let is_published = matches!(ctx.publish(event).await, Ok(true));
        points.after_direct_publish(event, is_published);
    }
}

/// Runs an order's first transaction. The idempotency key, the stock, the order and its event commit together.
pub(super) async fn commit_order(order: &mut Placement<'_>, write: Write) -> Result<Attempt, Halt> {
    order.ctx().await.begin(Isolation::Standard).await?;
    if !idempotency_key::claim(order).await? {
        return order.roll_back(Attempt::KeyTaken).await;
    }
    finish_order(order, write).await
}

/// The rest of that transaction, once it has claimed the key. The row lock reads the stock between the two halves.
pub(super) async fn finish_order(order: &mut Placement<'_>, write: Write) -> Result<Attempt, Halt> {
    let outcome = stock::write(order, write).await?;
    if !matches!(outcome, Attempt::Placed) {
        return order.roll_back(outcome).await;
    }

    let Request { id, body, key, product, .. } = *order.request;
    let row = row(ORDERS, order_name(id));
    let insert = "insert into orders (id, product, customer, request_key, status, version) \
                  values ($1, $2, $3, $4, $5, 1) returning *";
    let customer = body.customer.as_deref().map_or(Value::Null, text);
    let key = key.map_or(Value::Null, text);
    let insert = locking(&row, insert, [integer(id), text(&product.row.key), customer, key, text(PLACED)]);

    let outbox = &order.service.outbox;
    let publishing = order.protections.publishing;
    let ctx = order.ctx().await;
    ctx.run_sql("order", insert, |answer| stored(row, Effect::Inserted, answer)).await?;
    if publishing == Publishing::Outbox {
        outbox.write(ctx, id, &event(id, 1, PLACED)).await?;
    }
    ctx.commit().await?;
    Ok(Attempt::Placed)
}
