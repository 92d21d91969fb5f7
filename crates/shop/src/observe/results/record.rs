//! Follows the orders of one trigger until the audit has judged them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use model::journal::event::{Entry, Event, Text};
use model::shop::{
    Action, ActionResult, Anomalies, AnomalyKind, Evidence, Link, Protection, Protections, RESULT_ORDERS_MAX,
    WrongRow, order_of_row,
};

use crate::observe::meter::Meter;
use crate::state::progress::{OrderState, Progress};

/// A result keeps the entries of the orders with this many ids, from its first own order on.
const ORDERS_WITH_ENTRIES: u64 = 24;
/// The most entries that a result keeps.
const ENTRIES_MAX: usize = 1_500;

/// One trigger's result, and the state that is needed to complete it.
#[derive(Clone)]
pub(super) struct Record {
    pub result: ActionResult,
    pub orders: BTreeMap<u64, OrderState>,
    /// The orders that a later replay or repair has taken up. Its effects belong to its own result.
    pub handed_over: BTreeSet<u64>,
    /// The first order that the trigger placed itself. The stage draws no order from before it.
    pub first_own: Option<u64>,
    /// The orders that the tracer does not know of yet.
    pub joined: Vec<u64>,
    /// How often a held event was delivered, or a switch took one out of the buffer.
    pub resumptions: u64,
    pub meter: Meter,
    pub evidence: Vec<Evidence>,
    /// The first entries of its orders from `first_own` on; `None` once it is too old to keep them.
    pub entries: Option<Vec<Entry>>,
    /// The product of a flash sale.
    pub ticket: Option<String>,
    /// The switches since a sale's orders settled. They count only if another order follows.
    switched_while_idle: BTreeSet<Protection>,
    /// The product whose stock row is read with the rows of the orders.
    pub shown_product: Option<String>,
    /// The product of each request that has no response yet.
    requested: BTreeMap<u64, Text>,
    /// Whether the trigger may still place orders.
    pub is_running: bool,
    /// Whether the feed has not yet sent the latest change.
    pub is_unsent: bool,
    pub rows_read: Instant,
}

impl Record {
    pub(super) fn new(result: ActionResult) -> Self {
        Self {
            result,
            orders: BTreeMap::new(),
            handed_over: BTreeSet::new(),
            first_own: None,
            joined: Vec::new(),
            resumptions: 0,
            meter: Meter::default(),
            evidence: Vec::new(),
            entries: Some(Vec::new()),
            ticket: None,
            switched_while_idle: BTreeSet::new(),
            shown_product: None,
            requested: BTreeMap::new(),
            is_running: true,
            is_unsent: true,
            rows_read: Instant::now(),
        }
    }

    pub(super) fn has(&self, order: u64) -> bool {
        self.orders.contains_key(&order)
    }

    pub(crate) fn is_outage_of(&self, target: Link) -> bool {
        self.result.ongoing && self.result.trigger == Action::Cut { target }
    }

    pub(super) fn add(&mut self, order: u64) {
        if self.has(order) {
            return;
        }
        if self.orders.len() >= RESULT_ORDERS_MAX {
            self.result.truncated = true;
            return;
        }
        if !self.result.is_open() {
            self.meter.counters = self.result.counters;
        }
        self.orders.insert(order, OrderState::Placing);
        self.joined.push(order);
        self.result.settled = false;
        let switched = std::mem::take(&mut self.switched_while_idle);
        self.note_switched(switched);
    }

    fn note_switched(&mut self, protections: impl IntoIterator<Item = Protection>) {
        self.result.switched.extend(protections);
        self.result.switched.sort_unstable();
        self.result.switched.dedup();
    }

    /// Counts a journal entry of one of the result's orders.
    pub(super) fn count(&mut self, order: u64, entry: &Entry) {
        self.meter.count(entry);
        let is_among_first =
            self.first_own.is_some_and(|first| (first..first + ORDERS_WITH_ENTRIES).contains(&order));
        if is_among_first
            && let Some(entries) = &mut self.entries
            && entries.len() < ENTRIES_MAX
        {
            entries.push(entry.clone());
        }
        self.time_request(order, entry);
    }

    /// Keeps the longest time that a request for each product has taken.
    fn time_request(&mut self, order: u64, entry: &Entry) {
        match &entry.event {
            Event::OperationBegan { row, .. } => {
                self.requested.insert(order, row.key.clone());
            }
            Event::OperationEnded { .. } => {
                let Some(began_us) = entry.began_us else { return };
                let Some(product) = self.requested.remove(&order) else { return };
                let took_ms = entry.at_us.saturating_sub(began_us).div_ceil(1_000);
                let slowest_ms = self.result.slowest_ms.entry(product.into()).or_default();
                *slowest_ms = took_ms.max(*slowest_ms);
            }
            _ => {}
        }
    }

    /// Ends the result's outage or sale. The audit then reads its rows once more.
    pub(super) fn end(&mut self) {
        self.result.ongoing = false;
        self.result.settled = false;
        self.is_unsent = true;
    }

    /// A held event is delivered with these switches. A consumer's protection counts as on only if it always was.
    pub(super) fn resume(&mut self, was_last: bool, now: Protections) {
        let result = &mut self.result;
        if !now.is_on(Protection::Dedup) {
            result.protections.dedup = now.dedup;
        }
        if !now.is_on(Protection::Ordering) {
            result.protections.ordering = now.ordering;
        }
        result.settled = false;
        if was_last {
            result.ongoing = false;
        }
        self.resumptions += 1;
    }

    /// Continues with the orders of an outage.
    pub(super) fn take_over(&mut self, outage: Self) {
        self.result.protections = outage.result.protections;
        self.result.switched = outage.result.switched;
        self.result.truncated = outage.result.truncated;
        self.orders = outage.orders;
        self.meter = outage.meter;
        self.evidence = outage.evidence;
        self.first_own = outage.first_own;
        self.entries = outage.entries;
        self.joined = self.orders.keys().copied().collect();
    }

    pub(super) fn switch(&mut self, now: Protections, replicas: u64, changed: &[Protection]) {
        // A trigger that has had no effect yet will run wholly under the new switches. A burst or a slow consumer may
        // still wait for the one before it, a sale for its first order, and a hold for its first delivery.
        let is_untouched_hold = self.result.trigger == Action::Hold {} && self.resumptions == 0;
        let is_outage = matches!(self.result.trigger, Action::Cut { .. });
        let awaits_first_order = self.orders.is_empty() && !is_outage;
        if is_untouched_hold || awaits_first_order {
            self.result.protections = now;
            self.result.replicas = replicas;
        } else if self.ticket.is_some() && self.result.settled {
            self.switched_while_idle.extend(changed);
        } else {
            self.note_switched(changed.iter().copied());
        }
        self.is_unsent = true;
    }

    /// Brings the orders, the anomalies and the counters up to date, unless the result is final.
    pub(super) fn follow(&mut self, progress: &Progress) {
        if !self.result.is_open() {
            if !self.has_shipped_again(progress) {
                return;
            }
            self.result.settled = false;
            self.meter.counters = self.result.counters;
        }
        self.update_orders(progress);
        self.update_totals();
    }

    /// Fetches the state of each order. One that was handed over keeps the state that it had then.
    fn update_orders(&mut self, progress: &Progress) {
        let mut set_aside = Vec::new();
        for id in &self.handed_over {
            set_aside.extend(self.orders.remove_entry(id));
        }
        progress.update_states(&mut self.orders);
        self.orders.extend(set_aside);
    }

    /// Sums the orders up into the result.
    fn update_totals(&mut self) {
        // These two belong to a product, not to an order, so the orders cannot supply them.
        let mut anomalies = Anomalies {
            lost_updates: self.result.anomalies.lost_updates,
            oversold: self.result.anomalies.oversold,
            ..Anomalies::default()
        };
        let mut missing_events = 0;
        for state in self.orders.values() {
            if let OrderState::Settled(order) = state {
                missing_events += u64::from(order.found.misses_events);
                anomalies.duplicate_orders += u64::from(order.is_duplicate);
                for (kind, count) in order.found.counts() {
                    *anomalies.of_mut(kind) += count;
                }
            }
        }

        let placed = self.orders.iter().filter(|(_, state)| state.is_placed());
        let result = &mut self.result;
        result.orders = placed.map(|(id, _)| *id).collect();
        let mut counters = self.meter.counters;
        counters.orders = result.orders.len() as u64;
        if anomalies != result.anomalies || counters != result.counters {
            self.is_unsent = true;
        }
        result.anomalies = anomalies;
        result.counters = counters;
        result.orders_missing_events = (anomalies.lost_events > 0).then_some(missing_events);
        result.evidence = self.evidence.iter().map(|evidence| evidence.id).collect();
    }

    /// A real broker can lose an acknowledgement, and deliver an event again after the result has settled.
    fn has_shipped_again(&self, progress: &Progress) -> bool {
        let is_outdated = |(id, state): (&u64, &OrderState)| match state {
            OrderState::Settled(order) if !self.handed_over.contains(id) => {
                progress.has_more_shipments(*id, order)
            }
            _ => false,
        };
        let may_ship_again =
            !self.result.protections.is_on(Protection::Dedup) || self.result.inbox_keeps_s.is_some();
        may_ship_again && self.orders.iter().any(is_outdated)
    }

    /// At most `limit` of the result's orders: the wrong ones, then the oldest from the trigger's own on.
    pub(super) fn examples(&self, limit: usize) -> Vec<u64> {
        let mut orders = self.result.orders.clone();
        let is_wrong =
            |id: &u64| matches!(self.orders.get(id), Some(OrderState::Settled(order)) if order.is_wrong());
        orders.sort_by_key(|id| (!is_wrong(id), Some(*id) < self.first_own));
        orders.truncate(limit);
        orders.sort_unstable();
        orders
    }

    /// The result with only the orders and rows that a card shows.
    pub(super) fn brief(&self) -> ActionResult {
        let description = self.result.trigger.description();
        let is_about_several =
            description.is_race() || description.anomalies.contains(&AnomalyKind::DuplicateOrders);
        let orders = self.examples(if is_about_several { 2 } else { 1 });
        let mut brief = ActionResult::clone(&self.result);
        brief.wrong.clear();
        for (table, rows) in &mut brief.rows {
            for (index, row) in std::mem::take(rows).into_iter().enumerate() {
                let is_shown = order_of_row(table, &row).is_none_or(|order| orders.contains(&order));
                if !is_shown {
                    continue;
                }
                if let Some(kind) = self.result.mark(table, index) {
                    let mark = WrongRow { index: rows.len(), kind };
                    brief.wrong.entry(table.clone()).or_default().push(mark);
                }
                rows.push(row);
            }
        }
        brief.orders = orders;
        brief
    }
}
