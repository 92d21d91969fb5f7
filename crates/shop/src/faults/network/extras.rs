//! Keeps the deliveries that reach their consumers out of turn: copies, delayed events, and events delivered by hand.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use lab_runner::backends::broker::Delivery;
use tokio::sync::oneshot;

use crate::state::progress::Progress;
use crate::state::schema::{LAST_VERSION, order_of_event};
use crate::state::switches::Switches;

/// Random faults add no copy while the network has this many deliveries of its own.
const EXTRAS_MAX: usize = 500;
/// A delayed event goes on after this, even if the event that should overtake it never came.
const DELAY_MAX: Duration = Duration::from_secs(30);
/// The `card` of a delivery that comes from the broker.
const BROKER_CARD: u64 = 1;
/// The `card` of a delivery that the broker does not wait for. Deliveries by hand get the numbers above it.
const EXTRA_CARD: u64 = 2;

/// Whether only the network has a delivery, so that the broker expects no ack for it.
pub(super) const fn is_extra(delivery: &Delivery) -> bool {
    delivery.card != BROKER_CARD
}

/// The deliveries that the network keeps until they are due.
#[derive(Default)]
pub(super) struct Extras {
    /// Deliveries that only the network has; one for each fault or delivery by hand at most.
    own: Vec<Pending>,
    /// Deliveries of the broker that stay unacknowledged, and go back to the broker when they are due.
    set_aside: Vec<Pending>,
    /// The number of deliveries by hand so far.
    manual_deliveries: u64,
    /// The callers who wait until their delivery by hand has been handled, by its `card`.
    awaited: HashMap<u64, oneshot::Sender<()>>,
}

impl Extras {
    /// Whether a random fault may add a copy.
    pub(super) fn has_room(&self) -> bool {
        self.own.len() < EXTRAS_MAX
    }

    /// Adds a delivery that is due at once.
    pub(super) fn add_now(&mut self, delivery: Delivery) {
        self.own.push(Pending::now(Delivery { card: EXTRA_CARD, ..delivery }));
    }

    /// Adds a delivery that follows its order's last event, and is at least this late.
    pub(super) fn add_behind(&mut self, delivery: Delivery, late: Duration) {
        self.own.push(Pending::behind(Delivery { card: EXTRA_CARD, ..delivery }, late));
    }

    /// Adds a delivery by hand, which is due at once. The signal tells when it has been handled.
    pub(super) fn add_manual(&mut self, delivery: Delivery) -> oneshot::Receiver<()> {
        let (handled, signal) = oneshot::channel();
        self.manual_deliveries += 1;
        let card = EXTRA_CARD + self.manual_deliveries;
        self.awaited.insert(card, handled);
        self.own.push(Pending::now(Delivery { card, ..delivery }));
        signal
    }

    /// Whether an event of this order has left the user's hands and not yet reached its consumer.
    pub(super) fn has_manual(&self, order: u64) -> bool {
        self.own.iter().any(|Pending { delivery, .. }| {
            delivery.card > EXTRA_CARD && order_of_event(&delivery.message) == order
        })
    }

    /// Tells the caller who has delivered an event by hand that its consumer is done with it.
    pub(super) fn end_manual(&mut self, delivery: &Delivery) {
        if let Some(handled) = self.awaited.remove(&delivery.card) {
            // It fails only if the caller has stopped waiting.
            let _ = handled.send(());
        }
    }

    /// Whether one of the network's own deliveries is due for this consumer.
    pub(super) fn has_due(&self, consumer: u64, switches: &Switches, progress: &Progress) -> bool {
        self.first_due(consumer, switches, progress).is_some()
    }

    /// Takes the oldest of the network's own deliveries that is due for this consumer.
    pub(super) fn take_due(
        &mut self,
        consumer: u64,
        switches: &Switches,
        progress: &Progress,
    ) -> Option<Delivery> {
        let index = self.first_due(consumer, switches, progress)?;
        Some(self.own.remove(index).delivery)
    }

    fn first_due(&self, consumer: u64, switches: &Switches, progress: &Progress) -> Option<usize> {
        let is_for_consumer =
            |pending: &Pending| pending.delivery.place.partition % switches.traffic().consumers == consumer;
        let now = Instant::now();
        self.own.iter().position(|pending| {
            pending.not_before <= now && is_for_consumer(pending) && pending.has_waited_enough(progress)
        })
    }

    /// Keeps a delivery of the broker unacknowledged until its order's last event has overtaken it.
    pub(super) fn set_aside(&mut self, delivery: Delivery) {
        self.set_aside.push(Pending::behind(delivery, Duration::ZERO));
    }

    pub(super) fn has_set_aside(&self) -> bool {
        !self.set_aside.is_empty()
    }

    /// Stops the deliveries that were set aside from waiting to be overtaken.
    pub(super) fn make_set_aside_due(&mut self) {
        for pending in &mut self.set_aside {
            pending.deadline = Instant::now();
        }
    }

    /// Takes the deliveries that were set aside, once they are overtaken or their time limit has passed.
    pub(super) fn take_overtaken(&mut self, progress: &Progress) -> Vec<Delivery> {
        let overtaken = self.set_aside.extract_if(.., |pending| pending.has_waited_enough(progress));
        overtaken.map(|pending| pending.delivery).collect()
    }
}

/// A delivery that waits for its order's last event.
struct Pending {
    delivery: Delivery,
    /// The delivery is never due before this.
    not_before: Instant,
    /// From this on, the delivery no longer waits for the last event.
    deadline: Instant,
}

impl Pending {
    fn now(delivery: Delivery) -> Self {
        let now = Instant::now();
        Self { delivery, not_before: now, deadline: now }
    }

    fn behind(delivery: Delivery, late: Duration) -> Self {
        let not_before = Instant::now() + late;
        Self { delivery, not_before, deadline: not_before + DELAY_MAX }
    }

    /// Whether the order's last event has been handled or is lost, or the deadline has passed.
    fn has_waited_enough(&self, progress: &Progress) -> bool {
        let order = order_of_event(&self.delivery.message);
        progress.handled(order) == LAST_VERSION
            || progress.has_lost_last_event(order)
            || Instant::now() >= self.deadline
    }
}
