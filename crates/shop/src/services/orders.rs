//! Takes an order from its request to its last version: placed, paid and shipped, or placed and cancelled.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use model::journal::event::{Effect, Event, Message, Outcome, Reason, Text};
use model::shop::{Compensation, Engines, HOT_PRODUCT, OrderPlaced, OrderRequest, Process, Publishing};
use model::spec::dice::NamedRng;
use model::spec::names::ORDERS;
use smol_str::format_smolstr;
use tokio::time::sleep;
use uuid::Uuid;

use super::placement::{Overlap, Placement};
use crate::faults::breakpoints::{Breakpoints, Point};
use crate::faults::wiring::{Tasks, Wiring};
use crate::observe::observer::Journal;
use crate::observe::results::Results;
use crate::services::connections::{Pool, Worker, recover};
use crate::services::protections::{StockLocks, replica_of};
use crate::state::error::ShopError;
use crate::state::health::Health;
use crate::state::marks::Mark;
use crate::state::products::{Inventory, Product, Products, REGULAR};
use crate::state::progress::{Progress, TargetedFault};
use crate::state::race::Races;
use crate::state::schema::{
    CANCELLED, LAST_VERSION, STATUSES, event_id, locking, order_name, row, status, stored, text,
};
use crate::state::switches::{Pinned, Switches};
use crate::triggers::held_orders::Messaging;
use lab_runner::context::{ActorContext, Halt, Isolation, fields, integer};

/// The time from one version of an order to the next.
const NEXT_VERSION: Duration = Duration::from_millis(150);
/// The time between the versions of an order that a trigger has placed, whose effect should show at once.
const NEXT_VERSION_AIMED: Duration = Duration::from_millis(20);
/// The actors of the order service are named after the order that they work on.
pub(crate) const SERVICE_ACTOR: &str = "request-";

/// One request for one unit.
#[derive(Clone)]
pub(crate) struct Request {
    pub body: OrderRequest,
    pub key: Option<String>,
    pub product: Arc<Product>,
    pub payment_check: Duration,
    /// Why the product was not on sale when the request arrived. A retry still gets its stored response.
    pub not_on_sale: Option<&'static str>,
    pub aim: Option<TargetedFault>,
    pub overlap: Option<Arc<Overlap>>,
    /// The trigger that sends the request.
    pub action: Option<u64>,
    /// The order's id, if the trigger has allotted it to set a breakpoint.
    pub id: Option<u64>,
    /// The client's number in a burst. Clients go to the replicas in turn, and other orders by their ids.
    pub client: Option<u64>,
    pub sender: Sender,
}

/// The source of a request.
#[derive(Clone, Copy)]
pub(crate) enum Sender {
    /// A caller, a trigger or a scene.
    Caller,
    /// A background customer, who may have sent it before.
    Customer(Option<Resend>),
}

/// Says that a request repeats one that had no response in time.
#[derive(Clone, Copy)]
pub(crate) struct Resend {
    pub after_ms: u32,
}

pub(crate) fn actor(order: u64) -> Text {
    format_smolstr!("{SERVICE_ACTOR}{order}")
}

/// The event of an order's version.
pub(crate) fn event(order: u64, version: u64, status: &str) -> Message {
    let body = fields([("status", text(status))]);
    Message { id: event_id(order, version), key: order_name(order), version, body }
}

/// The order service of one shop.
pub(crate) struct OrderService {
    /// Every shop has the same seed, so that both sides of a scene order the same product.
    pub dice: NamedRng,
    /// Keeps the shop's own idempotency keys apart from those of callers.
    key_prefix: u64,
    has_repeatable_keys: AtomicBool,
    last_number: AtomicU64,
    pub pool: Pool,
    inventory: Arc<Inventory>,
    pub locks: Arc<StockLocks>,
    pub messaging: Arc<Messaging>,
    pub engines: Engines,
    products: Arc<Products>,
    pub switches: Arc<Switches>,
    progress: Arc<Progress>,
    pub health: Arc<Health>,
    pub breakpoints: Arc<Breakpoints>,
    races: Arc<Races>,
    pub journal: Arc<Journal>,
    results: Arc<Results>,
    tasks: Tasks,
}

impl OrderService {
    pub(crate) fn new(
        wiring: &Wiring,
        pool: Pool,
        inventory: Arc<Inventory>,
        locks: Arc<StockLocks>,
        messaging: Arc<Messaging>,
    ) -> Self {
        let Wiring {
            engines,
            products,
            switches,
            progress,
            health,
            breakpoints,
            races,
            journal,
            results,
            tasks,
            ..
        } = wiring.clone();
        Self {
            dice: NamedRng::new(0),
            key_prefix: Uuid::now_v7().as_u64_pair().1 & 0xffff,
            has_repeatable_keys: AtomicBool::new(false),
            last_number: AtomicU64::new(0),
            pool,
            inventory,
            locks,
            messaging,
            engines,
            products,
            switches,
            progress,
            health,
            breakpoints,
            races,
            journal,
            results,
            tasks,
        }
    }

    pub(crate) fn close_connections(&self) {
        self.pool.close();
    }

    fn next_number(&self) -> u64 {
        self.last_number.fetch_add(1, Ordering::Relaxed) + 1
    }

    /// Makes the shop's own keys short, and the same in every run. This suits only a small shop without callers.
    pub(crate) fn use_repeatable_keys(&self) {
        self.has_repeatable_keys.store(true, Ordering::Relaxed);
    }

    fn new_key(&self) -> String {
        if self.has_repeatable_keys.load(Ordering::Relaxed) {
            // An odd factor scatters the first 65,536 numbers without a collision.
            return format!("key-{:04x}", self.next_number().wrapping_mul(0x9e37) & 0xffff);
        }
        format!("key-{:04x}-{}", self.key_prefix, self.next_number())
    }

    /// A regular product for an order that names none: in `hot_share` percent of all cases the hot one.
    async fn pick_product(&self, hot_share: u64) -> Result<Arc<Product>, ShopError> {
        let (number, products) = (self.next_number().to_string(), REGULAR.len() as u64);
        // The even draw gives the hot product its usual share, so only the rest of `hot_share` is added.
        let added = (hot_share * products).saturating_sub(100);
        let is_hot = added > 0 && self.dice.below(&["hot", &number], 100 * (products - 1)) < added;
        let even = usize::try_from(self.dice.below(&["product", &number], products)).unwrap_or(0);
        let (before, from_draw) = REGULAR.split_at(if is_hot { HOT_PRODUCT } else { even });
        let free = from_draw.iter().chain(before).find(|name| !self.races.reserves(name));
        self.inventory.regular_product(free.unwrap_or(&from_draw[0])).await
    }

    /// A request with a key of its own, for one product or for any regular one.
    pub(crate) async fn own_request(&self, product: Option<&str>) -> Result<Request, ShopError> {
        let body = OrderRequest { product: product.map(str::to_owned), customer: None };
        self.request(body, Some(self.new_key())).await
    }

    /// The request of a background customer.
    pub(crate) async fn background_request(&self) -> Result<Request, ShopError> {
        let key = self.new_key();
        let product = self.pick_product(self.switches.traffic().hot_share).await?;
        let request = self.request_for(product, OrderRequest::default(), Some(key));
        Ok(Request { sender: Sender::Customer(None), ..request })
    }

    /// Has a request's payment declined and its unit returned, even while the saga is off. The request must be placed.
    pub(crate) fn decline_with_saga(&self, request: &mut Request) {
        request.aim = Some(TargetedFault::DeclinePayment);
        let id = self.progress.begin(request.aim);
        self.progress.begin_saga(id);
        request.id = Some(id);
    }

    /// Resolves the product of a request.
    pub(crate) async fn request(
        &self,
        body: OrderRequest,
        key: Option<String>,
    ) -> Result<Request, ShopError> {
        let product = match &body.product {
            Some(name) => self.products.named(name)?,
            None => self.pick_product(0).await?,
        };
        Ok(self.request_for(product, body, key))
    }

    fn request_for(&self, product: Arc<Product>, body: OrderRequest, key: Option<String>) -> Request {
        let check = self.inventory.payment_check(&product);
        let (payment_check, not_on_sale) = (check.unwrap_or_default(), check.err());
        Request {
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
            sender: Sender::Caller,
        }
    }

    /// Waits for a connection, and pins the protections for one operation on it. An operation that still waits lets a
    /// switch go first; otherwise the switch would have to wait for the whole queue.
    pub(super) async fn start_operation(&self) -> (Pinned, Worker) {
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

    /// Places one order for the trigger `action`, with a fault aimed at it, and returns the order's id.
    pub(crate) async fn aim(
        self: &Arc<Self>,
        action: u64,
        aim: Option<TargetedFault>,
    ) -> Result<u64, ShopError> {
        Ok(self.order(&Request { aim, action: Some(action), ..self.own_request(None).await? }).await?.id)
    }

    /// Places an order, whose later versions follow in the background.
    pub(crate) async fn order(self: &Arc<Self>, request: &Request) -> Result<OrderPlaced, ShopError> {
        let began_us = self.journal.now_us();
        let _no_restock = request.product.orders.read().await;
        self.respond(request, began_us).await
    }

    /// Places an order for a caller that already holds [`Product::orders`].
    pub(crate) async fn place(self: &Arc<Self>, request: &Request) -> Result<OrderPlaced, ShopError> {
        self.respond(request, self.journal.now_us()).await
    }

    async fn respond(self: &Arc<Self>, request: &Request, began_us: u64) -> Result<OrderPlaced, ShopError> {
        let id = request.id.unwrap_or_else(|| self.progress.begin(request.aim));
        let row = request.product.row.clone();
        if let Some(action) = request.action {
            self.messaging.held().assign(action, id);
            self.results.add_own(action, id);
        } else if request.product.is_ticket && request.not_on_sale.is_none() {
            self.results.add_to_sale(&row.key, id);
        }
        let replicas = self.switches.traffic().replicas;
        let replica = (replicas > 1).then(|| replica_of(request.client.unwrap_or(id), replicas));
        self.journal.begin_request(id, row, replica).await;
        if let Sender::Customer(Some(Resend { after_ms })) = request.sender {
            self.progress.note_resend(id, after_ms);
            self.journal.mark(id, Mark::Resent { after_ms }).await;
        }
        let result = match self.admit(request) {
            Ok(()) => self.commit_order(request, id).await,
            Err(refusal) => {
                self.progress.end_placing(id, false);
                Err(refusal)
            }
        };
        let outcome = match &result {
            Ok(_) => Outcome::Done,
            Err(ShopError::SoldOut(_)) => Outcome::Refused(Reason::SoldOut),
            Err(ShopError::OutOfRetries(_)) => Outcome::Refused(Reason::GaveUp),
            Err(_) => Outcome::Refused(Reason::EngineRefused),
        };
        self.journal.note(id, Some(began_us), Event::OperationEnded { outcome }).await;
        result
    }

    /// Refuses a request before its first attempt.
    fn admit(&self, request: &Request) -> Result<(), ShopError> {
        if request.aim == Some(TargetedFault::Outage) {
            self.health.check_database()?;
        }
        // The whole class may queue for a ticket.
        if request.product.is_ticket {
            return Ok(());
        }
        self.locks.writers().check_room(&request.product.row.key)
    }

    async fn commit_order(self: &Arc<Self>, request: &Request, id: u64) -> Result<OrderPlaced, ShopError> {
        let mut placement = Placement::start(self, request, id).await;
        let result = placement.run().await;
        let is_placed = result.as_ref().is_ok_and(|placed| !placed.replayed);
        if request.aim == Some(TargetedFault::DeclinePayment)
            && placement.protections.compensation == Compensation::Saga
        {
            self.progress.begin_saga(id);
        }
        self.progress.end_placing(id, is_placed);
        if is_placed {
            self.health.note_commit();
            let publishing = placement.protections.publishing;
            self.messaging
                .after_commit(placement.ctx().await, id, &event(id, 1, status(1)), publishing)
                .await;
            let pause = if request.aim.is_some() { NEXT_VERSION_AIMED } else { NEXT_VERSION };
            self.tasks.spawn(self.clone().advance(id, pause));
        }
        result
    }

    async fn advance(self: Arc<Self>, order: u64, pause: Duration) {
        let is_declined = self.progress.take_fault(order, TargetedFault::DeclinePayment);
        let end = if self.progress.take_fault(order, TargetedFault::StayPaid) { 2 } else { STATUSES.len() };
        let statuses = if is_declined { &[CANCELLED] } else { &STATUSES[1..end] };
        for (version, status) in (2..).zip(statuses) {
            sleep(pause).await;
            self.breakpoints.pass(order, Point::BeforeVersion(version)).await;
            let event = event(order, version, status);
            let (pinned, mut ctx) = self.start_operation().await;
            if is_declined {
                self.journal.mark(order, Mark::PaymentDeclined).await;
            }
            let publishing = pinned.protections.publishing;
            ctx.work_as(actor(order), event_id(order, version), 1);
            while let Err(halt) = self.write_version(&mut ctx, order, &event, publishing).await {
                self.health.note_failed_write(&halt);
                recover(&mut ctx, &halt).await;
            }
            if version < LAST_VERSION || !self.progress.take_fault(order, TargetedFault::CrashService) {
                self.messaging.after_commit(&mut ctx, order, &event, publishing).await;
                continue;
            }
            if let Err(halt) = ctx.crash_before("publish").await {
                recover(&mut ctx, &halt).await;
            }
            drop((ctx, pinned));
            let text = format!("The order service crashed after committing order {order} as shipped.");
            self.health.restart(Process::Service, text).await;
        }
        self.progress.finish(order);
    }

    /// Commits an order's next version. The call may be repeated after a commit whose answer was lost.
    async fn write_version(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
        publishing: Publishing,
    ) -> Result<(), Halt> {
        let row = row(ORDERS, order_name(order));
        let update = "update orders set status = $1, version = $2 \
                      where id = $3 and version < $2 and status <> 'cancelled' returning *";
        let update =
            locking(&row, update, [text(event.text("status")), integer(event.version), integer(order)]);
        ctx.begin(Isolation::Standard).await?;
        let written = ctx.run_sql("change", update, |answer| stored(row, Effect::Updated, answer)).await?;
        if !written.records.is_empty() {
            self.messaging.before_commit(ctx, order, event, publishing).await?;
        }
        ctx.commit().await
    }
}
