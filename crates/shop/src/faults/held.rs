//! Keeps the events that wait for the user to deliver them.
//!
//! A held event is acknowledged in the broker, so that its partition goes on.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use lab_runner::backends::broker::Delivery;
use model::shop::{HELD_ORDERS_MAX, HeldEvent};

use crate::state::schema::{LAST_VERSION, order_of};
use crate::state::validation::echo;

/// Held events are released after this long without a hold or a delivery.
pub(crate) const UNATTENDED_MAX: Duration = Duration::from_mins(5);
/// The most times that one event is delivered and kept.
const COPIES_MAX: u64 = 16;

/// The held orders of one shop.
#[derive(Default)]
pub(crate) struct HeldEvents {
    /// By the number of the hold.
    holds: BTreeMap<u64, Hold>,
    /// When the user last began a hold or delivered an event.
    attended: Option<Instant>,
}

#[derive(Default)]
struct Hold {
    /// `None` until its order has an id.
    order: Option<u64>,
    /// The versions that were ever held, or will not come. A redelivery of one of them passes.
    arrived: Vec<u64>,
    /// The held events, by version. The `number` of each counts its deliveries so far.
    waiting: BTreeMap<u64, Delivery>,
}

/// A held event that is to be delivered now.
pub(crate) struct Taken {
    pub action: u64,
    pub delivery: Delivery,
    /// Whether its hold has nothing more to deliver.
    pub was_last: bool,
}

/// A hold that has ended, with what it still held.
pub(crate) struct Released {
    pub action: u64,
    pub order: Option<u64>,
    pub deliveries: Vec<Delivery>,
}

impl HeldEvents {
    pub(crate) fn is_full(&self) -> bool {
        self.holds.len() >= HELD_ORDERS_MAX
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.holds.is_empty()
    }

    /// Tells a hold that its order will be cancelled, and so has no last version.
    pub(crate) fn expect_cancellation(&mut self, action: u64) {
        if let Some(hold) = self.holds.get_mut(&action) {
            hold.arrived.push(LAST_VERSION);
        }
    }

    pub(crate) fn begin(&mut self, action: u64, now: Instant) {
        self.holds.insert(action, Hold::default());
        self.attended = Some(now);
    }

    /// Names the order of a hold. Another trigger's number is ignored.
    pub(crate) fn assign(&mut self, action: u64, order: u64) {
        if let Some(hold) = self.holds.get_mut(&action) {
            hold.order = Some(order);
        }
    }

    pub(crate) fn cancel(&mut self, action: u64) {
        self.holds.remove(&action);
    }

    /// Whether this event is to be held when the broker delivers it.
    pub(super) fn wants(&self, order: u64, version: u64) -> bool {
        self.holds.values().any(|hold| hold.order == Some(order) && !hold.arrived.contains(&version))
    }

    /// Holds an event; false if its hold has ended meanwhile.
    pub(super) fn hold(&mut self, order: u64, delivery: &Delivery) -> bool {
        let Some(hold) = self.holds.values_mut().find(|hold| hold.order == Some(order)) else { return false };
        hold.arrived.push(delivery.message.version);
        hold.waiting.insert(delivery.message.version, Delivery { number: 0, ..delivery.clone() });
        true
    }

    /// Stops waiting for an event that was not published. Returns the number of its hold if that ends with it.
    pub(super) fn give_up(&mut self, order: u64, version: u64) -> Option<u64> {
        let (&action, hold) = self.holds.iter_mut().find(|(_, hold)| hold.order == Some(order))?;
        if !hold.arrived.contains(&version) {
            hold.arrived.push(version);
        }
        if !hold.waiting.is_empty() || self.is_filling(action) {
            return None;
        }
        self.cancel(action);
        Some(action)
    }

    /// Whether a hold still waits for events of its order.
    pub(crate) fn is_filling(&self, action: u64) -> bool {
        self.holds.get(&action).is_some_and(|hold| (hold.arrived.len() as u64) < LAST_VERSION)
    }

    pub(crate) fn list(&self) -> Vec<HeldEvent> {
        let mut events = Vec::new();
        for hold in self.holds.values() {
            let Some(order) = hold.order else { continue };
            events.extend(hold.waiting.keys().map(|version| HeldEvent::new(order, *version)));
        }
        events.sort_by_key(|event| (event.order_id, event.version));
        events
    }

    /// Takes an event for delivery, or says in a sentence why it cannot.
    pub(crate) fn take(&mut self, event: &str, keep: bool, now: Instant) -> Result<Taken, String> {
        let not_held = || {
            format!("The event {} is not held: it is unknown, or has been delivered already.", echo(event))
        };
        let order = order_of(event).ok_or_else(not_held)?;
        let (&action, hold) =
            self.holds.iter_mut().find(|(_, hold)| hold.order == Some(order)).ok_or_else(not_held)?;
        let held = hold.waiting.values_mut().find(|held| held.message.id == event).ok_or_else(not_held)?;
        if keep && held.number >= COPIES_MAX {
            return Err(format!(
                "The event {} was copied {COPIES_MAX} times, the most that it may be.",
                echo(event)
            ));
        }
        let delivery = next_delivery(held);
        if !keep {
            hold.waiting.remove(&delivery.message.version);
        }
        let was_last = hold.waiting.is_empty() && !self.is_filling(action);
        if was_last {
            self.holds.remove(&action);
        }
        self.attended = Some(now);
        Ok(Taken { action, delivery, was_last })
    }

    /// Ends all holds.
    pub(crate) fn release(&mut self) -> Vec<Released> {
        let mut released = Vec::new();
        for (action, mut hold) in std::mem::take(&mut self.holds) {
            let deliveries = hold.waiting.values_mut().map(next_delivery).collect();
            released.push(Released { action, order: hold.order, deliveries });
        }
        released
    }

    /// Whether something is held that nobody has attended to for too long.
    pub(crate) fn is_abandoned(&self, now: Instant) -> bool {
        !self.holds.is_empty() && self.attended.is_some_and(|at| now.duration_since(at) >= UNATTENDED_MAX)
    }
}

/// Counts one more delivery of a held event, and returns that delivery. All but the first are copies.
fn next_delivery(held: &mut Delivery) -> Delivery {
    held.number += 1;
    Delivery { copy: held.number > 1, ..held.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::schema::event;
    use lab_runner::backends::broker::MessagePosition;

    fn holding(versions: &[u64], now: Instant) -> HeldEvents {
        let mut held = HeldEvents::default();
        held.begin(1, now);
        held.assign(1, 7);
        for version in versions {
            let delivery = Delivery {
                message: event(7, *version, "placed"),
                seq: 1,
                place: MessagePosition { partition: 0, offset: *version },
                generation: 1,
                number: 1,
                attempt: 1,
                redriven: false,
                copy: false,
                card: 1,
            };
            assert!(held.wants(7, *version));
            assert!(held.hold(7, &delivery));
            assert!(!held.wants(7, *version));
        }
        held
    }

    #[test]
    fn a_delivery_postpones_the_release() {
        let start = Instant::now();
        let mut held = holding(&[1, 2, 3], start);
        assert!(!held.is_abandoned(start + UNATTENDED_MAX / 2));
        assert!(held.is_abandoned(start + UNATTENDED_MAX));
        held.take("order-7.3", false, start + UNATTENDED_MAX / 2).expect("it is held");
        assert!(!held.is_abandoned(start + UNATTENDED_MAX));
        assert!(held.is_abandoned(start + UNATTENDED_MAX * 2));
        held.release();
        assert!(!held.is_abandoned(start + UNATTENDED_MAX * 2));
    }

    #[test]
    fn a_hold_lasts_while_events_may_still_arrive() {
        let now = Instant::now();
        assert!(!holding(&[1], now).take("order-7.1", false, now).expect("it is held").was_last);
    }

    #[test]
    fn copies_are_limited() {
        let now = Instant::now();
        let mut held = holding(&[1, 2, 3], now);
        assert!((0..COPIES_MAX).all(|_| held.take("order-7.1", true, now).is_ok()));
        assert!(held.take("order-7.1", true, now).is_err());
        assert!(held.take("order-7.1", false, now).is_ok());
    }
}
