//! Tracks how far each order has come, so that the audit knows which orders have settled.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use model::shop::{AnomalyKind, COMPENSATIONS};
use model::spec::names::{ORDERS, SHIPMENTS, VIEW};
use parking_lot::Mutex;

use crate::state::schema::STATUSES;

/// The most ids that are skipped in search of one that a trigger can use.
const SKIPPED_IDS_MAX: u64 = 1_000;

/// A fault that a trigger has aimed at one order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TargetedFault {
    CrashService,
    CrashRelay,
    CrashConsumer,
    Duplicate,
    Reorder,
    Stall,
    Rebalance,
    Poison {
        version: u64,
    },
    Hold,
    DeclinePayment,
    /// No fault: the order stays paid, as one does that waits for the warehouse.
    StayPaid,
    /// The request arrives while the database is cut off.
    Outage,
}

/// The anomalies that the audit has found in one order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct OrderFindings {
    pub lost_events: u32,
    /// Whether the lost events have left the order without its effect or its latest view.
    pub misses_events: bool,
    pub surplus_shipments: u32,
    pub is_stale: bool,
    pub is_stranded: bool,
    pub surplus_compensations: u32,
}

impl OrderFindings {
    /// The lost events that have left no wrong row.
    pub(crate) fn harmless_events(self) -> u64 {
        if self.misses_events { 0 } else { self.lost_events.into() }
    }

    /// The anomalies that have wrong rows. Lost events count once, if they have left the order incomplete.
    pub(crate) fn open_counts(self) -> [(AnomalyKind, u64); 5] {
        Self { lost_events: self.misses_events.into(), ..self }.counts()
    }

    /// The number of anomalies of each kind.
    pub(crate) fn counts(self) -> [(AnomalyKind, u64); 5] {
        [
            (AnomalyKind::LostEvents, self.lost_events.into()),
            (AnomalyKind::DoubleShipments, self.surplus_shipments.into()),
            (AnomalyKind::StaleViews, self.is_stale.into()),
            (AnomalyKind::StrandedUnits, self.is_stranded.into()),
            (AnomalyKind::DoubleCompensations, self.surplus_compensations.into()),
        ]
    }
}

/// One order's progress through the service and the broker.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Order {
    /// The fault that is aimed at the order, until it strikes.
    aim: Option<TargetedFault>,
    /// Whether a random fault is aimed at the order, or has struck it.
    has_random_fault: bool,
    /// Whether the service has written its last version.
    is_done: bool,
    /// Whether the order will be cancelled, and took its unit while the saga was on.
    has_saga: bool,
    /// When each version's event went into the outbox, in milliseconds on the shop's clock.
    queued_ms: [Option<u32>; STATUSES.len()],
    /// Whether each version's event has reached the broker.
    pub reached: [bool; STATUSES.len()],
    /// The highest version that a consumer has committed and acknowledged.
    pub handled: u8,
    /// By version, its messages that the broker has and no consumer has acknowledged.
    stored: [u16; STATUSES.len()],
    /// Its deliveries in the network or at a consumer. After a rebalance, one message has two.
    open: u16,
    /// Its publishes that failed and that the broker may have stored all the same.
    in_doubt: u16,
    /// Its dead letters and held events, which wait for the user.
    parked: u16,
    /// Rises with every change, so that the audit notices one during its query.
    changes: u32,
    pub found: OrderFindings,
    /// Whether an earlier order has the same request key.
    pub is_duplicate: bool,
    /// Whether a later order has the same request key.
    has_duplicate: bool,
    /// The customer's timeout in milliseconds, if the request repeats one that had no response by then.
    resent_after_ms: Option<u32>,
    /// Whether the inbox has taken the id of the event that ships the order or returns its unit.
    is_remembered: bool,
    /// The inbox's retention in seconds, if it had forgotten that id when the event came again.
    pub forgotten_after_s: Option<u16>,
}

/// The state of an order, as a trigger's result sees it.
#[derive(Debug, Clone, Copy)]
pub(crate) enum OrderState {
    /// Its first transaction has not ended.
    Placing,
    /// It has no row: it was refused, or it got a stored response.
    Refused,
    InFlight,
    /// It waits for a redrive, or its events are held.
    Parked,
    Settled(Order),
}

impl OrderState {
    pub(crate) fn is_placed(&self) -> bool {
        !matches!(self, Self::Placing | Self::Refused)
    }
}

impl Order {
    pub(crate) fn is_wrong(&self) -> bool {
        self.is_duplicate || self.found != OrderFindings::default()
    }

    /// Whether its rows show an anomaly of this kind. A duplicate order shows only beside the order that it repeats.
    pub(crate) fn shows(&self, kind: AnomalyKind) -> bool {
        if kind == AnomalyKind::DuplicateOrders {
            return self.is_duplicate || self.has_duplicate;
        }
        self.found.open_counts().iter().any(|(own, count)| *own == kind && *count > 0)
    }

    /// The anomaly that its rows in a table are part of.
    pub(crate) fn anomaly_in(&self, table: &str) -> Option<AnomalyKind> {
        let has_lost_events = self.found.lost_events > 0;
        match table {
            ORDERS if self.is_duplicate => Some(AnomalyKind::DuplicateOrders),
            ORDERS if self.found.is_stranded => Some(AnomalyKind::StrandedUnits),
            COMPENSATIONS if self.found.surplus_compensations > 0 => Some(AnomalyKind::DoubleCompensations),
            ORDERS if has_lost_events => Some(AnomalyKind::LostEvents),
            VIEW if self.found.is_stale => Some(AnomalyKind::StaleViews),
            VIEW if has_lost_events && self.reached.last() == Some(&false) => Some(AnomalyKind::LostEvents),
            SHIPMENTS if self.found.surplus_shipments > 0 => Some(AnomalyKind::DoubleShipments),
            _ => None,
        }
    }

    /// Whether the service is done with the order, and neither the broker nor a consumer has a message of it.
    fn is_at_rest(&self) -> bool {
        self.is_done && self.stored == [0; STATUSES.len()] && self.open == 0 && self.in_doubt == 0
    }

    /// Whether the service, the relay or a consumer still has work to do on the order.
    fn is_in_flight(&self) -> bool {
        !self.is_at_rest() || self.awaits_relay()
    }

    /// Whether an event of the order is in the outbox, and has not reached the broker.
    fn awaits_relay(&self) -> bool {
        self.queued_ms.iter().zip(self.reached).any(|(queued, reached)| queued.is_some() && !reached)
    }

    fn reach(&mut self, version: u64) {
        if let Some(reached) = self.reached.get_mut(index(version)) {
            *reached = true;
        }
    }
}

/// The place of a version in an order's arrays. Versions count from 1, so version 0 is out of range.
fn index(version: u64) -> usize {
    usize::try_from(version).unwrap_or(0).wrapping_sub(1)
}

/// The orders that are not yet pruned, and the work in flight.
#[derive(Debug, Default)]
pub(crate) struct Progress(Mutex<ProgressState>);

#[derive(Debug, Default)]
struct ProgressState {
    last_id: u64,
    orders: BTreeMap<u64, Order>,
    /// Orders whose first transaction has not ended.
    placing: BTreeSet<u64>,
    /// Orders that the audit has not judged since their last change.
    unsettled: BTreeSet<u64>,
    /// Orders whose last version is not yet written.
    unfinished: usize,
    /// Requests and triggers in flight.
    work: usize,
    /// Rises with every change of anything above.
    revision: u64,
}

/// Keeps the shop from being idle until it is dropped.
pub(crate) struct Work(Arc<Progress>);

impl Drop for Work {
    fn drop(&mut self) {
        self.0.change(|state| state.work -= 1);
    }
}

impl Progress {
    fn change<T>(&self, change: impl FnOnce(&mut ProgressState) -> T) -> T {
        let mut state = self.0.lock();
        state.revision += 1;
        change(&mut state)
    }

    /// Changes an order, which then has to be audited again.
    fn change_order(&self, id: u64, change: impl FnOnce(&mut Order)) {
        self.change(|state| {
            if let Some(order) = state.orders.get_mut(&id) {
                change(order);
                order.changes = order.changes.wrapping_add(1);
                state.unsettled.insert(id);
            }
        });
    }

    pub(crate) fn work(self: &Arc<Self>) -> Work {
        self.change(|state| state.work += 1);
        Work(self.clone())
    }

    /// Allots the id of a new order. As with a sequence, a refused order leaves a gap.
    pub(crate) fn begin(&self, aim: Option<TargetedFault>) -> u64 {
        self.begin_where(aim, |_| true)
    }

    /// Allots the id of a background order that a random fault is aimed at. A retried request needs no `aim`.
    pub(crate) fn begin_with_random_fault(&self, aim: Option<TargetedFault>) -> u64 {
        let id = self.begin(aim);
        self.change_order(id, |order| order.has_random_fault = true);
        id
    }

    /// Removes the random faults that have not struck yet.
    pub(crate) fn withdraw_random_faults(&self) {
        for order in self.0.lock().orders.values_mut() {
            if order.has_random_fault && order.aim.is_some() {
                order.aim = None;
                order.has_random_fault = false;
            }
        }
    }

    pub(crate) fn has_random_fault(&self, id: u64) -> bool {
        self.0.lock().orders.get(&id).is_some_and(|order| order.has_random_fault)
    }

    /// Allots the next id that a trigger can use, and skips those before it.
    pub(crate) fn begin_where(&self, aim: Option<TargetedFault>, is_usable: impl Fn(u64) -> bool) -> u64 {
        self.change(|state| {
            let next = state.last_id + 1;
            let id = (next..next + SKIPPED_IDS_MAX).find(|id| is_usable(*id)).unwrap_or(next);
            state.last_id = id;
            state.orders.insert(id, Order { aim, ..Order::default() });
            state.placing.insert(id);
            state.unsettled.insert(id);
            state.unfinished += 1;
            id
        })
    }

    /// The order's first transaction has ended, with or without a row.
    pub(crate) fn end_placing(&self, id: u64, is_placed: bool) {
        self.change(|state| {
            state.placing.remove(&id);
            if !is_placed {
                state.orders.remove(&id);
                state.unsettled.remove(&id);
                state.unfinished -= 1;
            }
        });
    }

    /// The service has done all that it will for this order.
    pub(crate) fn finish(&self, id: u64) {
        self.change_order(id, |order| order.is_done = true);
        self.change(|state| state.unfinished -= 1);
    }

    /// An event goes into the outbox.
    pub(crate) fn queued(&self, id: u64, version: u64, at_ms: u64) {
        self.change_order(id, |order| {
            if let Some(queued) = order.queued_ms.get_mut(index(version)) {
                *queued = Some(u32::try_from(at_ms).unwrap_or(u32::MAX));
            }
        });
    }

    pub(crate) fn queued_ms(&self, id: u64, version: u64) -> Option<u64> {
        let state = self.0.lock();
        let order = state.orders.get(&id)?;
        let queued_ms = order.queued_ms.get(index(version))?;
        queued_ms.map(u64::from)
    }

    /// The broker has one message with this event more, or one less. A broker that has lost an ack delivers a message
    /// that no longer counts, and its second ack then changes nothing.
    pub(crate) fn stored(&self, id: u64, version: u64, change: i16) {
        self.change_order(id, |order| {
            if let Some(stored) = order.stored.get_mut(index(version)) {
                *stored = stored.saturating_add_signed(change);
            }
        });
    }

    /// One more delivery of the order is on its way.
    pub(crate) fn opened(&self, id: u64) {
        self.change_order(id, |order| order.open = order.open.saturating_add(1));
    }

    /// The broker has stored, or delivered, this event.
    pub(crate) fn reached(&self, id: u64, version: u64) {
        self.change_order(id, |order| order.reach(version));
    }

    /// A delivery has ended; `handled` is its version if a consumer has handled it.
    pub(crate) fn closed(&self, id: u64, handled: Option<u64>) {
        self.change_order(id, |order| {
            order.open = order.open.saturating_sub(1);
            if let Some(version) = handled {
                order.handled = order.handled.max(u8::try_from(version).unwrap_or(0));
            }
        });
    }

    /// The order has one publish with an unknown outcome more, or one less.
    pub(crate) fn in_doubt(&self, id: u64, change: i16) {
        self.change_order(id, |order| order.in_doubt = order.in_doubt.saturating_add_signed(change));
    }

    pub(crate) fn note_resend(&self, id: u64, after_ms: u32) {
        self.change_order(id, |order| order.resent_after_ms = Some(after_ms));
    }

    pub(crate) fn resent_after_ms(&self, id: u64) -> Option<u32> {
        self.0.lock().orders.get(&id)?.resent_after_ms
    }

    /// The inbox has taken the id of the order's last event. It does so twice only if it has forgotten the id.
    pub(crate) fn note_remembered(&self, id: u64, keeps_s: u64) {
        self.change_order(id, |order| {
            if order.is_remembered && keeps_s > 0 {
                order.forgotten_after_s = u16::try_from(keeps_s).ok();
            }
            order.is_remembered = true;
        });
    }

    pub(crate) fn begin_saga(&self, id: u64) {
        self.change_order(id, |order| order.has_saga = true);
    }

    pub(crate) fn has_saga(&self, id: u64) -> bool {
        self.0.lock().orders.get(&id).is_some_and(|order| order.has_saga)
    }

    /// Whether the broker has stored this event.
    pub(crate) fn has_reached(&self, id: u64, version: u64) -> bool {
        self.0.lock().orders.get(&id).is_some_and(|order| order.reached.get(index(version)) == Some(&true))
    }

    /// Whether the service has finished an order, and its event "shipped" is neither in the outbox nor in the broker.
    pub(crate) fn has_lost_last_event(&self, id: u64) -> bool {
        let is_lost =
            |order: &Order| order.is_done && order.reached.last() == Some(&false) && !order.awaits_relay();
        self.0.lock().orders.get(&id).is_some_and(is_lost)
    }

    pub(crate) fn is_in_doubt(&self, id: u64) -> bool {
        self.0.lock().orders.get(&id).is_some_and(|order| order.in_doubt > 0)
    }

    /// Whether the service took this order. Pruned orders are forgotten.
    pub(crate) fn is_placed(&self, id: u64) -> bool {
        self.0.lock().orders.contains_key(&id)
    }

    /// The order has one dead letter or held event more, or one less.
    pub(crate) fn park(&self, id: u64, change: i16) {
        self.change_order(id, |order| order.parked = order.parked.saturating_add_signed(change));
    }

    /// Whether the order has a dead letter or a held event.
    pub(crate) fn is_parked(&self, id: u64) -> bool {
        self.0.lock().orders.get(&id).is_some_and(|order| order.parked > 0)
    }

    /// The order's highest version that a consumer has committed and acknowledged, or 0.
    pub(crate) fn handled(&self, id: u64) -> u64 {
        self.0.lock().orders.get(&id).map_or(0, |order| order.handled.into())
    }

    /// Whether this fault is aimed at the order. It is then removed, so it happens once.
    pub(crate) fn take_fault(&self, id: u64, aim: TargetedFault) -> bool {
        let mut state = self.0.lock();
        let Some(order) = state.orders.get_mut(&id) else { return false };
        order.aim.take_if(|aimed| *aimed == aim).is_some()
    }

    /// Notes that an order repeats the request key of an earlier one.
    pub(crate) fn mark_duplicate(&self, id: u64, first: u64) {
        let orders = &mut self.0.lock().orders;
        if let Some(order) = orders.get_mut(&id) {
            order.is_duplicate = true;
        }
        if let Some(order) = orders.get_mut(&first) {
            order.has_duplicate = true;
        }
    }

    /// The anomaly that an order's rows in a table are part of.
    pub(crate) fn anomaly_in(&self, table: &str, id: u64) -> Option<AnomalyKind> {
        self.0.lock().orders.get(&id)?.anomaly_in(table)
    }

    /// The newest orders among `ids` that meet a condition.
    pub(crate) fn newest_orders(
        &self,
        ids: RangeInclusive<u64>,
        is_wanted: impl Fn(&Order) -> bool,
        limit: usize,
    ) -> Vec<u64> {
        let state = self.0.lock();
        let wanted = state.orders.range(ids).rev().filter(|(_, order)| is_wanted(order));
        wanted.map(|(id, _)| *id).take(limit).collect()
    }

    /// Updates the states of some orders. One that was pruned stays as it was.
    pub(crate) fn update_states(&self, orders: &mut BTreeMap<u64, OrderState>) {
        let state = self.0.lock();
        for (id, known) in orders {
            *known = match state.orders.get(id) {
                None if known.is_placed() => *known,
                None => OrderState::Refused,
                Some(_) if state.placing.contains(id) => OrderState::Placing,
                Some(order) if !state.unsettled.contains(id) => OrderState::Settled(*order),
                Some(order) if order.is_at_rest() && order.parked > 0 && !order.awaits_relay() => {
                    OrderState::Parked
                }
                Some(_) => OrderState::InFlight,
            };
        }
    }

    /// The orders on which the service, the relay or a consumer still has work to do.
    pub(crate) fn in_flight(&self) -> Vec<u64> {
        let state = self.0.lock();
        let is_busy = |id: &u64| state.orders.get(id).is_some_and(Order::is_in_flight);
        state.unsettled.iter().copied().filter(is_busy).collect()
    }

    /// Whether the service, the relay or a consumer still has work to do on this order.
    pub(crate) fn is_in_flight(&self, id: u64) -> bool {
        self.0.lock().orders.get(&id).is_some_and(Order::is_in_flight)
    }

    /// Whether the audit has found more shipments of an order than when it was `seen`.
    pub(crate) fn has_more_shipments(&self, id: u64, seen: &Order) -> bool {
        let state = self.0.lock();
        let Some(order) = state.orders.get(&id) else { return false };
        order.found.surplus_shipments > seen.found.surplus_shipments
    }

    pub(crate) fn last_id(&self) -> u64 {
        self.0.lock().last_id
    }

    pub(crate) fn unfinished(&self) -> usize {
        self.0.lock().unfinished
    }

    pub(crate) fn revision(&self) -> u64 {
        self.0.lock().revision
    }

    /// Whether every order has settled, and no other work is in progress.
    pub(crate) fn is_settled(&self) -> bool {
        let state = self.0.lock();
        state.work == 0 && state.unsettled.is_empty()
    }

    /// Every order up to this id is either in the table or refused.
    pub(crate) fn placed_up_to(&self) -> u64 {
        let state = self.0.lock();
        state.placing.first().map_or(state.last_id, |first| first - 1)
    }

    /// At most `limit` orders that seem to have settled. Those that wait for the relay are left out while the
    /// outbox has a backlog.
    pub(crate) fn settling(&self, has_backlog: bool, limit: usize) -> Vec<(u64, Order)> {
        let state = self.0.lock();
        let orders = state.unsettled.iter().filter_map(|id| Some((*id, *state.orders.get(id)?)));
        let waits = |order: &Order| order.parked > 0 || (has_backlog && order.awaits_relay());
        orders.filter(|(_, order)| order.is_at_rest() && !waits(order)).take(limit).collect()
    }

    /// Stores what the audit found; false if the order has changed since `seen`.
    pub(crate) fn settle(&self, id: u64, seen: &Order, found: OrderFindings) -> bool {
        let mut state = self.0.lock();
        let Some(order) = state.orders.get_mut(&id) else { return false };
        if order.changes != seen.changes {
            return false;
        }
        order.found = found;
        // A random fault whose event was lost must not strike the repair that publishes the event again.
        if order.has_random_fault {
            order.aim = None;
        }
        state.unsettled.remove(&id)
    }

    /// Whether nothing has changed since `revision`, and only parked orders are unsettled.
    pub(crate) fn is_quiet_since(&self, revision: u64) -> bool {
        let state = self.0.lock();
        let is_parked =
            |id: &u64| state.orders.get(id).is_some_and(|order| order.is_at_rest() && order.parked > 0);
        state.revision == revision && state.work == 0 && state.unsettled.iter().all(is_parked)
    }

    /// The oldest unbroken range of settled orders beyond the newest `kept`: at most `limit`, none above `up_to`.
    pub(crate) fn surplus(&self, kept: usize, up_to: u64, limit: usize) -> Option<RangeInclusive<u64>> {
        let state = self.0.lock();
        let settled = state.orders.len() - state.unsettled.len();
        let surplus = settled.saturating_sub(kept);
        let ids = state.orders.range(..=up_to).map(|(id, _)| *id);
        let is_settled = |id: &u64| !state.unsettled.contains(id);
        let mut run = ids.skip_while(|id| !is_settled(id)).take_while(is_settled).take(surplus.min(limit));
        let first = run.next()?;
        let last = run.last().unwrap_or(first);
        Some(first..=last)
    }

    /// Forgets orders whose rows are gone, and returns them.
    pub(crate) fn forget(&self, ids: RangeInclusive<u64>) -> Vec<Order> {
        let mut state = self.0.lock();
        let mut forgotten = Vec::new();
        for id in ids {
            state.unsettled.remove(&id);
            if let Some(order) = state.orders.remove(&id) {
                forgotten.push(order);
            }
        }
        forgotten
    }
}
