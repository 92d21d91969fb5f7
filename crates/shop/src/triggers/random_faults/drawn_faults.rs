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
const DECK: [(Option<DrawnFault>, usize); 5] = [
    (Some(DrawnFault::Contention), 3),
    (Some(DrawnFault::Duplicate), 2),
    (Some(DrawnFault::LostResponse), 2),
    (Some(DrawnFault::Reorder), 5),
    (None, 5),
];
/// How long one of two contending orders waits for the other. A switch may have to wait as long.
const RIVAL_WAIT_MAX: Duration = Duration::from_millis(250);

/// A fault of a background order.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DrawnFault {
    /// The next order comes early, and competes for the same stock row.
    Contention,
    Duplicate,
    LostResponse,
    Reorder,
}

impl DrawnFault {
    /// The background orders that the fault takes from the traffic's rate.
    pub(crate) fn orders(self) -> u8 {
        if self == Self::Contention { 2 } else { 1 }
    }
}

/// The faults of one shop's background orders.
pub(super) struct DrawnFaults {
    /// The cards that are left.
    deck: Mutex<Vec<Option<DrawnFault>>>,
    /// The order of the latest reordering.
    reordered: Mutex<Option<u64>>,
    /// Whether a fault was aimed since the last withdrawal.
    has_aimed: AtomicBool,
    storefront: Arc<Storefront>,
    progress: Arc<Progress>,
    journal: Arc<Journal>,
    observer: Arc<Observer>,
}

impl DrawnFaults {
    pub(super) fn new(wiring: &Wiring, storefront: Arc<Storefront>) -> Self {
        let Wiring { shared, observer, .. } = wiring.clone();
        let Shared { progress, journal, .. } = shared;
        Self {
            deck: Mutex::default(),
            reordered: Mutex::default(),
            has_aimed: AtomicBool::new(false),
            storefront,
            progress,
            journal,
            observer,
        }
    }

    /// Takes a random card from the deck, which is filled again when it is empty.
    pub(super) fn draw(&self) -> Option<DrawnFault> {
        let mut deck = self.deck.lock();
        if deck.is_empty() {
            for (card, count) in DECK {
                deck.extend(std::iter::repeat_n(card, count));
            }
        }
        let index = usize::try_from(random_below(deck.len() as u64)).unwrap_or(0);
        deck.swap_remove(index)
    }

    /// Spares the orders whose duplicate or reordering is still to come.
    pub(super) fn withdraw(&self) {
        if self.has_aimed.swap(false, Ordering::SeqCst) {
            self.progress.withdraw_random_faults();
        }
    }

    pub(super) async fn strike(&self, fault: DrawnFault, request: PlannedOrder) -> Result<(), ShopError> {
        let request = match fault {
            DrawnFault::Contention => return self.contend(request).await,
            DrawnFault::LostResponse => {
                lose_response::order_unanswered(&self.storefront, &self.journal, &request).await?;
                // The customer sends the same request again.
                let retry_id = self.progress.begin_with_random_fault(None);
                PlannedOrder { id: Some(retry_id), ..request }
            }
            DrawnFault::Duplicate => self.aim(TargetedFault::Duplicate, request),
            DrawnFault::Reorder => self.aim_reordering(request),
        };
        self.storefront.order(&request).await.map(drop)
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
        let second = self.storefront.own_request(Some(product.row.key.as_str())).await?;
        let _no_restock = product.orders.read().await;
        let lock_waits = self.observer.counters().lock_waits;
        let overlap = Arc::new(Overlap::new(2, lock_waits).waiting_at_most(RIVAL_WAIT_MAX));
        let first = PlannedOrder { overlap: Some(overlap.clone()), client: Some(0), ..first };
        let second = PlannedOrder { overlap: Some(overlap), client: Some(1), ..second };
        let (one, other) = tokio::join!(self.storefront.place(&first), self.storefront.place(&second));
        one.and(other).map(drop)
    }
}
