//! Makes up orders, and sends each to the order service together with the faults that are planned for it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use model::shop::{HOT_PRODUCT, OrderPlaced, OrderRequest};
use model::spec::dice::NamedRng;
use uuid::Uuid;

use crate::faults::order_faults::OrderFaults;
use crate::faults::overlap::Overlap;
use crate::faults::wiring::Wiring;
use crate::services::orders::OrderService;
use crate::services::request::{Course, Request};
use crate::state::error::ShopError;
use crate::state::products::{Product, REGULAR};
use crate::state::progress::TargetedFault;
use crate::traffic::inventory::Inventory;

/// The time from one version of an order to the next.
const BETWEEN_VERSIONS: Duration = Duration::from_millis(150);
/// The same for an order with a fault, whose effect should show at once.
const BETWEEN_VERSIONS_AIMED: Duration = Duration::from_millis(20);

/// A request for one unit, and what is to happen to it.
#[derive(Clone)]
pub(crate) struct PlannedOrder {
    pub body: OrderRequest,
    pub key: Option<String>,
    pub product: Arc<Product>,
    pub payment_check: Duration,
    /// Why the product was not on sale when the request was made.
    pub not_on_sale: Option<&'static str>,
    /// The fault that is to strike the order.
    pub aim: Option<TargetedFault>,
    /// The burst that the order belongs to.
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
    /// A background customer. `resent_after_ms` is their timeout, if an earlier send of this request timed out.
    Customer { resent_after_ms: Option<u32> },
}

/// The one way into a shop's order service.
pub(crate) struct Storefront {
    /// Every shop has the same seed, so that both sides of a scene order the same product.
    dice: NamedRng,
    /// Keeps the shop's own idempotency keys apart from those of callers.
    key_prefix: u64,
    has_repeatable_keys: AtomicBool,
    last_number: AtomicU64,
    service: Arc<OrderService>,
    inventory: Arc<Inventory>,
    wiring: Arc<Wiring>,
}

impl Storefront {
    pub(crate) fn new(wiring: &Wiring, service: Arc<OrderService>, inventory: Arc<Inventory>) -> Self {
        Self {
            dice: NamedRng::new(0),
            key_prefix: Uuid::now_v7().as_u64_pair().1 & 0xffff,
            has_repeatable_keys: AtomicBool::new(false),
            last_number: AtomicU64::new(0),
            service,
            inventory,
            wiring: Arc::new(wiring.clone()),
        }
    }

    /// A caller's request, for the product that it names or for any regular one.
    pub(crate) async fn request(
        &self,
        body: OrderRequest,
        key: Option<String>,
    ) -> Result<PlannedOrder, ShopError> {
        let product = match &body.product {
            Some(name) => self.wiring.shared.products.named(name)?,
            None => self.pick_product(0).await?,
        };
        Ok(self.request_for(product, body, key))
    }

    /// A request under an idempotency key of the shop's own, for one product or for any regular one.
    pub(crate) async fn own_request(&self, product: Option<&str>) -> Result<PlannedOrder, ShopError> {
        let body = OrderRequest { product: product.map(str::to_owned), customer: None };
        self.request(body, Some(self.new_key())).await
    }

    /// The request of a background customer.
    pub(crate) async fn background_request(&self) -> Result<PlannedOrder, ShopError> {
        let key = self.new_key();
        let product = self.pick_product(self.wiring.shared.switches.traffic().hot_share).await?;
        let request = self.request_for(product, OrderRequest::default(), Some(key));
        Ok(PlannedOrder { sender: Sender::Customer { resent_after_ms: None }, ..request })
    }

    /// Has a request's payment declined and its unit returned, even while the saga is off. The request must be placed.
    pub(crate) fn decline_with_saga(&self, request: &mut PlannedOrder) {
        let progress = &self.wiring.shared.progress;
        request.aim = Some(TargetedFault::DeclinePayment);
        let id = progress.begin(request.aim);
        progress.begin_saga(id);
        request.id = Some(id);
    }

    /// Places one order for the trigger `action`, with a fault aimed at it, and returns the order's id.
    pub(crate) async fn aim(&self, action: u64, aim: Option<TargetedFault>) -> Result<u64, ShopError> {
        let request = self.own_request(None).await?;
        let request = PlannedOrder { aim, action: Some(action), ..request };
        let placed = self.order(&request).await?;
        Ok(placed.id)
    }

    /// Places an order, whose later versions follow in the background.
    pub(crate) async fn order(&self, request: &PlannedOrder) -> Result<OrderPlaced, ShopError> {
        let arrived_us = self.wiring.shared.journal.now_us();
        let _no_restock = request.product.orders.read().await;
        self.send(request, arrived_us).await
    }

    /// Places an order for a caller that already holds [`Product::orders`].
    pub(crate) async fn place(&self, request: &PlannedOrder) -> Result<OrderPlaced, ShopError> {
        self.send(request, self.wiring.shared.journal.now_us()).await
    }

    /// Turns a planned order into the service's [`Request`], whose points carry the faults, and awaits the response.
    async fn send(&self, planned: &PlannedOrder, arrived_us: u64) -> Result<OrderPlaced, ShopError> {
        let id = planned.id.unwrap_or_else(|| self.wiring.shared.progress.begin(planned.aim));
        self.add_to_result(planned, id);

        let (payment_check, resent_after_ms) = match planned.sender {
            Sender::Caller => (Some(planned.payment_check), None),
            // A queued customer gets the check that is set by then. Otherwise a change of that setting would show only
            // when the queue has drained.
            Sender::Customer { resent_after_ms } => (None, resent_after_ms),
        };
        let course = match planned.aim {
            Some(TargetedFault::DeclinePayment) => Course::PaymentDeclined,
            Some(TargetedFault::StayPaid) => Course::StaysPaid,
            _ => Course::PaidAndShipped,
        };
        let faults = OrderFaults {
            order: id,
            aim: planned.aim,
            overlap: planned.overlap.clone(),
            resent_after_ms,
            wiring: self.wiring.clone(),
        };
        let request = Request {
            id,
            body: &planned.body,
            key: planned.key.as_deref(),
            product: &planned.product,
            not_on_sale: planned.not_on_sale,
            client: planned.client.unwrap_or(id),
            arrived_us,
            payment_check,
            course,
            between_versions: if planned.aim.is_some() { BETWEEN_VERSIONS_AIMED } else { BETWEEN_VERSIONS },
            points: Arc::new(faults),
        };
        self.service.respond(&request).await
    }

    /// Makes an order a part of its trigger, or of its flash sale.
    fn add_to_result(&self, planned: &PlannedOrder, id: u64) {
        let Wiring { network, results, .. } = &*self.wiring;
        if let Some(action) = planned.action {
            network.held.lock().assign(action, id);
            results.add_own(action, id);
        } else if planned.product.is_ticket && planned.not_on_sale.is_none() {
            results.add_to_sale(&planned.product.row.key, id);
        }
    }

    fn request_for(&self, product: Arc<Product>, body: OrderRequest, key: Option<String>) -> PlannedOrder {
        let payment_check = self.inventory.payment_check(&product);
        PlannedOrder {
            body,
            key,
            product,
            payment_check: payment_check.unwrap_or_default(),
            not_on_sale: payment_check.err(),
            aim: None,
            overlap: None,
            action: None,
            id: None,
            client: None,
            sender: Sender::Caller,
        }
    }

    /// A regular product for an order that names none. In `hot_share` percent of all cases, it is the hot one.
    async fn pick_product(&self, hot_share: u64) -> Result<Arc<Product>, ShopError> {
        let number = self.next_number().to_string();
        let products = REGULAR.len() as u64;
        // The even draw gives the hot product its usual share, so only the rest of `hot_share` is added.
        let added = (hot_share * products).saturating_sub(100);
        let is_hot = added > 0 && self.dice.below(&["hot", &number], 100 * (products - 1)) < added;
        let even = usize::try_from(self.dice.below(&["product", &number], products)).unwrap_or(0);

        // If a race by hand has reserved the product that was drawn, the order takes the next free one.
        let drawn = if is_hot { HOT_PRODUCT } else { even };
        let (before, from_draw) = REGULAR.split_at(drawn);
        let free = from_draw.iter().chain(before).find(|name| !self.wiring.shared.races.reserves(name));
        self.inventory.regular_product(free.unwrap_or(&from_draw[0])).await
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

    fn next_number(&self) -> u64 {
        self.last_number.fetch_add(1, Ordering::Relaxed) + 1
    }
}
