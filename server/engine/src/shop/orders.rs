//! Takes an order from its request to its last version: placed, paid and shipped, or placed and cancelled.

use std::sync::Arc;
use std::time::Duration;

use lab::event::{Effect, Event, Message, Outcome, Reason, Text};
use lab::names::ORDERS;
use lab::shop::{Compensation, OrderPlaced, OrderRequest, Process, Publishing};
use smol_str::format_smolstr;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::sleep;

use super::breakpoints::Point;
use super::marks::Mark;
use super::placement::{Overlap, Placement};
use super::products::Product;
use super::progress::{TargetedFault, Work};
use super::protections::outbox;
use super::schema::{
    CANCELLED, LAST_VERSION, STATUSES, event_id, locking, order_name, row, status, stored, text,
};
use super::state::{Scope, Shop};
use super::switches::Pinned;
use super::triggers::hold;
use super::workers::{Worker, recover};
use super::{SystemError, locked};
use crate::bench::{Bench, Halt, Isolation, fields, integer};
use crate::journal::recorder::Draft;

/// The time from one version of an order to the next.
const NEXT_VERSION: Duration = Duration::from_millis(150);
/// The same for an order that a trigger has placed, whose effect should show at once.
const NEXT_VERSION_AIMED: Duration = Duration::from_millis(20);
/// The most orders whose last version is not yet written.
const UNFINISHED_MAX: usize = 4_096;
/// The actors of the order service are named after the order that they work on.
pub(super) const SERVICE_ACTOR: &str = "request-";

/// One request for one unit.
#[derive(Clone)]
pub(super) struct Request {
    pub body: OrderRequest,
    pub key: Option<String>,
    pub product: Arc<Product>,
    pub payment_check: Duration,
    /// Why the product was not on sale when the request arrived. A retry still gets its stored response.
    pub not_on_sale: Option<&'static str>,
    pub aim: Option<TargetedFault>,
    pub overlap: Option<Arc<Overlap>>,
    /// The trigger that sends it.
    pub action: Option<u64>,
    /// The order's id, if the trigger has allotted it to set a breakpoint.
    pub id: Option<u64>,
    /// The client's number in a burst. Clients go to the replicas in turn, and other orders by their ids.
    pub client: Option<u64>,
}

/// A place in the order service's queue.
pub(super) struct Queued {
    _place: OwnedSemaphorePermit,
    _work: Work,
}

pub(super) fn actor(order: u64) -> Text {
    format_smolstr!("{SERVICE_ACTOR}{order}")
}

/// The event of an order's version.
pub(super) fn event(order: u64, version: u64, status: &str) -> Message {
    let body = fields([("status", text(status))]);
    Message { id: event_id(order, version), key: order_name(order), version, body }
}

impl Shop {
    /// Takes a place in the queue, unless the shop is overloaded or its database is down. The journal never sees
    /// such a refusal, so it is counted here.
    pub fn enqueue(&self) -> Result<Queued, SystemError> {
        self.try_enqueue().inspect_err(|_| {
            locked(&self.meter).counters.refused += 1;
            self.results.count_failure();
        })
    }

    fn try_enqueue(&self) -> Result<Queued, SystemError> {
        self.health.check_database()?;
        let most = self.limits.outbox_depth;
        if self.findings().gauges.outbox_depth > most {
            return Err(SystemError::Busy(format!(
                "The outbox holds more than {most} unsent events; orders are taken again when it has drained."
            )));
        }
        let place = self.queue.clone().try_acquire_owned().ok();
        let place = place.filter(|_| self.progress.unfinished() < UNFINISHED_MAX).ok_or_else(|| {
            let most = self.limits.orders_in_flight;
            SystemError::Busy(format!(
                "The order service is full: it queues at most {most} orders. Try again shortly."
            ))
        })?;
        Ok(Queued { _place: place, _work: self.progress.work() })
    }

    /// Resolves the product of a request.
    pub async fn request(&self, body: OrderRequest, key: Option<String>) -> Result<Request, SystemError> {
        let product = match &body.product {
            Some(name) => self.products.named(name)?,
            None => self.pick_product().await?,
        };
        let check = self.payment_check(&product);
        let (payment_check, not_on_sale) = (check.unwrap_or_default(), check.err());
        Ok(Request {
            body,
            key,
            product,
            payment_check,
            not_on_sale,
            aim: None,
            overlap: None,
            action: None,
            id: None,
            client: None,
        })
    }

    /// Waits for a connection, and pins the protections for one operation on it. An operation that still waits lets a
    /// switch go first; otherwise the switch would have to wait for the whole queue.
    pub async fn start_operation(&self) -> (Pinned, Worker) {
        let _turn = self.pool.wait_for_turn().await;
        loop {
            let pinned = self.switches.pin_service().await;
            tokio::select! {
                biased;
                worker = self.pool.borrow() => return (pinned, worker),
                () = self.switches.until_service_switch_waits() => {}
            }
        }
    }

    /// Places an order. Its later versions follow in the background.
    pub async fn order(self: &Arc<Self>, request: &Request) -> Result<OrderPlaced, SystemError> {
        let began_us = self.recorder.elapsed_us();
        let _no_restock = request.product.orders.read().await;
        self.place(request, began_us).await
    }

    /// The same for a caller that already holds [`Product::orders`].
    pub async fn place(
        self: &Arc<Self>,
        request: &Request,
        began_us: u64,
    ) -> Result<OrderPlaced, SystemError> {
        let id = request.id.unwrap_or_else(|| self.progress.begin(request.aim));
        let row = request.product.row.clone();
        if let Some(action) = request.action {
            locked(&self.network.held).assign(action, id);
            self.results.add(action, [id]);
        } else if request.product.is_ticket && request.not_on_sale.is_none() {
            self.results.add_to_sale(&row.key, id);
        }
        self.note(id, None, Event::OperationBegan { row, quantity: 1, to: None }).await;
        let result = match self.admit(request) {
            Ok(()) => self.commit_order(request, id).await,
            Err(refusal) => {
                self.progress.end_placing(id, false);
                Err(refusal)
            }
        };
        let outcome = match &result {
            Ok(_) => Outcome::Done,
            Err(SystemError::SoldOut(_)) => Outcome::Refused(Reason::SoldOut),
            Err(SystemError::OutOfRetries(_)) => Outcome::Refused(Reason::GaveUp),
            Err(_) => Outcome::Refused(Reason::EngineRefused),
        };
        self.note(id, Some(began_us), Event::OperationEnded { outcome }).await;
        result
    }

    /// Refuses a request before its first attempt.
    fn admit(&self, request: &Request) -> Result<(), SystemError> {
        if request.aim == Some(TargetedFault::Outage) {
            self.health.check_database()?;
        }
        self.writers.check_room(&request.product.row.key)
    }

    async fn commit_order(self: &Arc<Self>, request: &Request, id: u64) -> Result<OrderPlaced, SystemError> {
        let mut placement = Placement::start(self, request, id).await;
        let result = placement.run().await;
        let is_placed = result.as_ref().is_ok_and(|placed| !placed.replayed);
        if request.aim == Some(TargetedFault::DeclinePayment)
            && placement.protections.compensation == Compensation::Saga
        {
            self.progress.begin_saga(id);
        }
        self.progress.end_placing(id, is_placed);
        if is_placed && self.scope == Scope::Whole {
            let publishing = placement.protections.publishing;
            self.announce(placement.bench().await, id, &event(id, 1, status(1)), publishing).await;
            let pause = if request.aim.is_some() { NEXT_VERSION_AIMED } else { NEXT_VERSION };
            self.spawn(self.clone().advance(id, pause));
        }
        result
    }

    /// Records an event of an order's request that needs no connection.
    pub async fn note(&self, order: u64, began_us: Option<u64>, event: Event) {
        let (actor, operation) = (Some(actor(order)), Some(order_name(order)));
        // It fails only when the shop stops.
        let _ = self.recorder.write(Draft { actor, operation, began_us, ..Draft::of_run(0, event) }).await;
    }

    /// Passes a committed event on: wakes the relay, or publishes once.
    async fn announce(&self, bench: &mut Bench, order: u64, event: &Message, publishing: Publishing) {
        self.results.add_to_outage(order);
        if publishing == Publishing::Outbox {
            return self.outbox_written.notify_one();
        }
        bench.work_as(actor(order), event.id.clone(), 1);
        // Nothing remembers an event whose publish fails. That is the flaw of a dual write.
        if !matches!(bench.publish(event).await, Ok(true)) {
            hold::give_up_holding(self, order, event.version);
        }
        // The outage may have begun during the publish.
        self.results.add_to_outage(order);
    }

    async fn advance(self: Arc<Self>, order: u64, pause: Duration) {
        let is_declined = self.progress.take_fault(order, TargetedFault::DeclinePayment);
        let statuses = if is_declined { &[CANCELLED] } else { &STATUSES[1..] };
        for (version, status) in (2..).zip(statuses) {
            sleep(pause).await;
            self.breakpoints.pass(order, Point::BeforeVersion(version)).await;
            let event = event(order, version, status);
            let (pinned, mut bench) = self.start_operation().await;
            if is_declined {
                Mark::PaymentDeclined.record(&self, order).await;
            }
            let publishing = pinned.protections.publishing;
            bench.work_as(actor(order), event_id(order, version), 1);
            while let Err(halt) = self.write_version(&mut bench, order, &event, publishing).await {
                recover(&mut bench, &halt).await;
            }
            if version < LAST_VERSION || !self.progress.take_fault(order, TargetedFault::CrashService) {
                self.announce(&mut bench, order, &event, publishing).await;
                continue;
            }
            if let Err(halt) = bench.crash_before("publish").await {
                recover(&mut bench, &halt).await;
            }
            drop((bench, pinned));
            let text = format!("The order service crashed after committing order {order} as shipped.");
            self.health.restart(Process::Service, text).await;
        }
        self.progress.finish(order);
    }

    /// Commits an order's next version. It may be repeated after a commit whose answer was lost.
    async fn write_version(
        &self,
        bench: &mut Bench,
        order: u64,
        event: &Message,
        publishing: Publishing,
    ) -> Result<(), Halt> {
        let row = row(ORDERS, order_name(order));
        let update = "update orders set status = $1, version = $2 where id = $3 and version < $2 returning *";
        let update =
            locking(&row, update, [text(event.text("status")), integer(event.version), integer(order)]);
        bench.begin(Isolation::Standard).await?;
        let written = bench.run_sql("change", update, |answer| stored(row, Effect::Updated, answer)).await?;
        if publishing == Publishing::Outbox && !written.records.is_empty() {
            outbox::write(self, bench, order, event).await?;
        }
        bench.commit().await
    }
}
