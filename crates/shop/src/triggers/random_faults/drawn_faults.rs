//! Draws at most one fault for each background order, and places the order with it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

use super::random_below;
use crate::faults::overlap::Overlap;
use crate::faults::wiring::Wiring;
use crate::observe::observer::Observer;
use crate::state::error::ShopError;
use crate::state::journal::Journal;
use crate::state::progress::{Progress, TargetedFault};
use crate::state::shared::Shared;
use crate::traffic::storefront::{PlannedOrder, Storefront};
use crate::triggers::lose_response;

/// The cards of the deck from which faults are drawn, with their numbers. Unlike dice, a deck leaves no long gap between
/// two faults of one kind. It lasts for 20 orders, which is a second of the default traffic.
const DECK: [(Option<OrderFault>, usize); 5] = [
    (Some(OrderFault::Contention), 3),
    (Some(OrderFault::Duplicate), 2),
    (Some(OrderFault::LostResponse), 2),
    (Some(OrderFault::Reorder), 5),
    (None, 5),
];
/// How long one of two contending orders waits for the other. A switch may have to wait as long.
const RIVAL_WAIT_MAX: Duration = Duration::from_millis(250);

/// A fault of a background order.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OrderFault {
    /// The next order comes early, and competes for the same stock row.
    Contention,
    Duplicate,
    LostResponse,
    Reorder,
}

impl OrderFault {
    /// The background orders that the fault takes from the traffic's rate.
    pub(crate) fn orders(self) -> u8 {
        if self == Self::Contention { 2 } else { 1 }
    }
}

/// The faults of one shop's background orders.
pub(super) struct OrderFaults {
    /// The cards that are left.
    deck: Mutex<Vec<Option<OrderFault>>>,
    /// The order of the latest reordering.
    reordered: Mutex<Option<u64>>,
    /// Whether a fault was aimed since the last withdrawal.
    has_aimed: AtomicBool,
    orders: Arc<Storefront>,
    progress: Arc<Progress>,
    journal: Arc<Journal>,
    observer: Arc<Observer>,
}

impl OrderFaults {
    pub(super) fn new(wiring: &Wiring, orders: Arc<Storefront>) -> Self {
        let Wiring { shared, observer, .. } = wiring.clone();
        let Shared { progress, journal, .. } = shared;
        let (deck, reordered, has_aimed) = Default::default();
        Self { deck, reordered, has_aimed, orders, progress, journal, observer }
    }

    pub(super) fn draw(&self) -> Option<OrderFault> {
        let mut deck = self.deck.lock();
        if deck.is_empty() {
            deck.extend(DECK.into_iter().flat_map(|(card, count)| std::iter::repeat_n(card, count)));
        }
        let index = usize::try_from(random_below(deck.len() as u64)).unwrap_or(0);
        deck.swap_remove(index)
    }

    /// Spares the orders whose duplicate or reordering is still to come.
    pub(crate) fn withdraw(&self) {
        if self.has_aimed.swap(false, Ordering::SeqCst) {
            self.progress.withdraw_random_faults();
        }
    }

    pub(crate) async fn strike(&self, fault: OrderFault, request: PlannedOrder) -> Result<(), ShopError> {
        match fault {
            OrderFault::Contention => self.contend(request).await,
            OrderFault::LostResponse => {
                lose_response::order_unanswered(&self.orders, &self.journal, &request).await?;
                let retry = PlannedOrder { id: Some(self.progress.begin_with_random_fault(None)), ..request };
                self.orders.order(&retry).await.map(drop)
            }
            OrderFault::Duplicate => {
                self.orders.order(&self.aim(TargetedFault::Duplicate, request)).await.map(drop)
            }
            OrderFault::Reorder => self.orders.order(&self.aim_reordering(request)).await.map(drop),
        }
    }

    fn aim(&self, fault: TargetedFault, request: PlannedOrder) -> PlannedOrder {
        let id = self.progress.begin_with_random_fault(Some(fault));
        self.has_aimed.store(true, Ordering::SeqCst);
        PlannedOrder { id: Some(id), aim: Some(fault), ..request }
    }

    /// Spares the order while another reordering is open. On RabbitMQ each delayed event occupies a prefetch slot.
    fn aim_reordering(&self, request: PlannedOrder) -> PlannedOrder {
        let mut reordered = self.reordered.lock();
        if reordered.is_some_and(|order| self.progress.is_in_flight(order)) {
            return request;
        }
        let request = self.aim(TargetedFault::Reorder, request);
        *reordered = request.id;
        request
    }

    /// Places a burst of two orders.
    async fn contend(&self, first: PlannedOrder) -> Result<(), ShopError> {
        let product = first.product.clone();
        let second = self.orders.own_request(Some(product.row.key.as_str())).await?;
        let _no_restock = product.orders.read().await;
        let overlap =
            Arc::new(Overlap::new(2, self.observer.counters().lock_waits).waiting_at_most(RIVAL_WAIT_MAX));
        let first = PlannedOrder { overlap: Some(overlap.clone()), client: Some(0), ..first };
        let second = PlannedOrder { overlap: Some(overlap), client: Some(1), ..second };
        let (one, other) = tokio::join!(self.orders.place(&first), self.orders.place(&second));
        one.and(other).map(drop)
    }
}
