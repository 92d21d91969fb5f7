//! Keeps the results of recent triggers: the orders that each placed or struck, and what the audit found in them.

mod reading;
mod record;

use std::collections::VecDeque;
use std::sync::Arc;

use model::journal::event::Entry;
use model::shop::{
    Action, ActionResult, AnomalyKind, EXCERPTS_KEPT, Evidence, Excerpt, Link, Protection, Protections,
    RESULTS_KEPT,
};
use parking_lot::Mutex;

use self::record::Record;
use crate::state::progress::Progress;
use crate::state::schema::order_of;
use crate::state::switches::Switches;

/// A feed's snapshot has this many results.
const SNAPSHOT_RESULTS_MAX: usize = 24;

/// The results of one shop.
pub(crate) struct Results {
    /// The records, oldest first. This lock may be held while that of [`Progress`] is taken.
    records: Mutex<VecDeque<Record>>,
    progress: Arc<Progress>,
    switches: Arc<Switches>,
}

/// Whether a trigger ends an earlier one that is still ongoing. A second cut of a link, or a second sale, takes over
/// from the first.
fn ends(trigger: &Action, earlier: &Action) -> bool {
    match (trigger, earlier) {
        (Action::Cut { target }, Action::Cut { target: earlier_target }) => target == earlier_target,
        (Action::FlashSale { .. } | Action::EndSale {}, Action::FlashSale { .. }) => true,
        _ => false,
    }
}

impl Results {
    pub(crate) fn new(progress: Arc<Progress>, switches: Arc<Switches>) -> Self {
        Self { records: Mutex::default(), progress, switches }
    }

    /// Changes one result, if it is still kept.
    fn change(&self, action: u64, change: impl FnOnce(&mut Record)) {
        self.change_newest(|record| record.result.action == action, change);
    }

    fn change_newest(&self, is_meant: impl Fn(&Record) -> bool, change: impl FnOnce(&mut Record)) {
        if let Some(record) = self.records.lock().iter_mut().rev().find(|record| is_meant(record)) {
            change(record);
            record.is_unsent = true;
        }
    }

    /// Starts the result of a trigger that was accepted.
    pub(crate) fn begin(&self, action: u64, trigger: &Action) {
        let protections = self.switches.protections();
        let traffic = self.switches.traffic();
        let mut records = self.records.lock();
        let mut record = Record::new(ActionResult::new(action, trigger.clone(), protections));
        record.result.replicas = traffic.replicas;
        record.result.inbox_keeps_s = traffic.inbox_keeps_s;
        record.result.ongoing = trigger.description().is_ongoing;
        for earlier in records.iter_mut() {
            if earlier.result.ongoing && ends(trigger, &earlier.result.trigger) {
                earlier.end();
            }
        }
        records.push_back(record);

        for older in records.iter_mut().rev().skip(EXCERPTS_KEPT) {
            older.entries = None;
        }
        if records.len() > RESULTS_KEPT {
            // An outage that lasts must go on collecting its orders.
            let oldest = records.iter().position(|record| !record.result.ongoing).unwrap_or(0);
            records.remove(oldest);
        }
    }

    /// The trigger has placed all the orders that it will, or has failed.
    pub(crate) fn finish(&self, action: u64, error: Option<String>) {
        self.change(action, |record| {
            record.is_running = false;
            if error.is_some() {
                record.result.ongoing = false;
            }
            record.result.error = error;
        });
    }

    /// Lets a trigger write what only it knows into its result.
    pub(crate) fn report(&self, action: u64, write: impl FnOnce(&mut ActionResult)) {
        self.change(action, |record| write(&mut record.result));
    }

    /// Adds orders to a trigger's result.
    pub(crate) fn add(&self, action: u64, orders: impl IntoIterator<Item = u64>) {
        self.change(action, |record| {
            for order in orders {
                record.add(order);
            }
        });
    }

    /// Adds old orders to the result of a replay or a repair. Results that have settled keep what they found in them.
    pub(crate) fn hand_over(&self, action: u64, orders: &[u64]) {
        for record in self.records.lock().iter_mut().filter(|record| !record.result.is_open()) {
            record.handed_over.extend(orders.iter().filter(|order| record.orders.contains_key(order)));
        }
        self.add(action, orders.iter().copied());
    }

    /// Adds an order that a trigger places itself.
    pub(crate) fn add_own(&self, action: u64, order: u64) {
        self.change(action, |record| {
            record.first_own.get_or_insert(order);
            record.add(order);
        });
    }

    /// Adds orders to the result of the trigger that was aimed at `target`.
    pub(crate) fn add_beside(&self, target: u64, orders: impl IntoIterator<Item = u64>) {
        let is_aimed =
            |record: &Record| matches!(record.result.trigger, Action::Crash { .. }) && record.has(target);
        self.add_bystanders(is_aimed, orders);
    }

    /// Adds an order to the broker outage, if there is one.
    pub(crate) fn add_to_outage(&self, order: u64) {
        self.add_bystanders(|record| record.is_outage_of(Link::Broker), [order]);
    }

    /// Adds an order whose shipment the carrier has refused to that outage.
    pub(crate) fn add_to_carrier_outage(&self, order: u64) {
        self.add_bystanders(|record| record.result.trigger == Action::CarrierDown {}, [order]);
    }

    /// Adds the orders in flight to a trigger's result.
    pub(crate) fn add_in_flight(&self, action: u64) {
        self.add_bystanders(|record| record.result.action == action, self.progress.in_flight());
    }

    /// Adds orders that a trigger has met, except those with a random fault, whose damage is not the trigger's.
    fn add_bystanders(&self, is_meant: impl Fn(&Record) -> bool, orders: impl IntoIterator<Item = u64>) {
        self.change_newest(is_meant, |record| {
            for order in orders {
                if !self.progress.has_random_fault(order) {
                    record.add(order);
                }
            }
        });
    }

    /// Names the product of a sale.
    pub(crate) fn open_sale(&self, action: u64, product: &str) {
        self.change(action, |record| record.ticket = Some(product.to_owned()));
    }

    /// Has a result show a product's stock row, as it is when the result settles.
    pub(crate) fn show_stock(&self, action: u64, product: &str) {
        self.change(action, |record| record.shown_product = Some(product.to_owned()));
    }

    /// Adds an order to the sale of its product.
    pub(crate) fn add_to_sale(&self, product: &str, order: u64) {
        self.change_newest(|record| record.ticket.as_deref() == Some(product), |record| record.add(order));
    }

    /// Counts an order that failed in the database outage, if there is one.
    pub(crate) fn count_failure(&self) {
        let count = |record: &mut Record| record.meter.counters.refused += 1;
        self.change_newest(|record| record.is_outage_of(Link::Database), count);
    }

    /// Ends an outage. The result of the trigger that ends it takes over its orders.
    pub(crate) fn end_outage(&self, link: Link, action: Option<u64>) {
        let mut outage = None;
        self.change_newest(
            |record| record.is_outage_of(link),
            |record| {
                record.end();
                outage = Some(record.clone());
            },
        );
        if let Some(action) = action
            && let Some(outage) = outage
        {
            self.change(action, |record| record.take_over(outage));
        }
    }

    /// A held event is on its way, so the result of its hold must settle again. The last one ends the hold.
    pub(crate) fn resume_hold(&self, action: u64, was_last: bool) {
        self.change(action, |record| record.resume(was_last, self.switches.protections()));
    }

    /// An order's rows have changed without a delivery, so its ongoing results must settle again.
    pub(crate) fn read_again(&self, order: u64) {
        for record in self.records.lock().iter_mut() {
            if record.result.ongoing && record.has(order) {
                record.result.settled = false;
                record.is_unsent = true;
                record.resumptions += 1;
            }
        }
    }

    /// Whether any trigger but a reset has a result.
    pub(crate) fn has_trigger(&self) -> bool {
        self.records.lock().iter().any(|record| record.result.trigger != Action::Reset {})
    }

    /// Whether a result that can still change meets a condition.
    pub(crate) fn has_open(&self, is_meant: impl Fn(&ActionResult) -> bool) -> bool {
        self.records.lock().iter().any(|record| record.result.is_open() && is_meant(&record.result))
    }

    /// Whether random faults are on, and no trigger follows this order.
    pub(crate) fn is_left_to_random_faults(&self, order: u64) -> bool {
        self.switches.traffic().random_faults && !self.records.lock().iter().any(|record| record.has(order))
    }

    pub(crate) fn is_ongoing(&self, action: u64) -> bool {
        self.records.lock().iter().any(|record| record.result.action == action && record.result.ongoing)
    }

    /// The orders that have joined a result since the last call, each after the number of its trigger.
    pub(crate) fn take_joined(&self) -> Vec<(u64, u64)> {
        let mut joined = Vec::new();
        for record in self.records.lock().iter_mut() {
            joined.extend(record.joined.drain(..).map(|order| (record.result.action, order)));
        }
        joined
    }

    /// Notes a switch in the results that have not settled.
    pub(crate) fn switch(&self, now: Protections, replicas: u64, changed: &[Protection]) {
        for record in self.records.lock().iter_mut().filter(|record| record.result.is_open()) {
            record.switch(now, replicas, changed);
        }
    }

    /// Notes in the results that have not settled that the inbox forgets its ids.
    pub(crate) fn note_retention(&self, keeps_s: u64) {
        for record in self.records.lock().iter_mut().filter(|record| record.result.is_open()) {
            let shortest = record.result.inbox_keeps_s.map_or(keeps_s, |known| known.min(keeps_s));
            record.result.inbox_keeps_s = Some(shortest);
            record.is_unsent = true;
        }
    }

    /// Counts journal entries for the results of their orders.
    pub(crate) fn count(&self, entries: &[Entry]) {
        for record in self.records.lock().iter_mut().filter(|record| record.result.is_open()) {
            for entry in entries {
                if let Some(order) = entry.operation.as_deref().and_then(order_of)
                    && record.has(order)
                {
                    record.count(order, entry);
                }
            }
        }
    }

    /// Gives an anomaly's evidence to the open results of its orders. The evidence then lasts as long as they do.
    pub(crate) fn keep_evidence(&self, evidence: &Evidence) {
        for record in self.records.lock().iter_mut().filter(|record| record.result.is_open()) {
            let is_first = record.evidence.iter().all(|kept| kept.kind != evidence.kind);
            if is_first && evidence.orders.iter().any(|order| record.has(*order)) {
                record.evidence.push(evidence.clone());
                record.is_unsent = true;
            }
        }
    }

    pub(crate) fn evidence(&self, id: u64) -> Option<Evidence> {
        self.records
            .lock()
            .iter()
            .flat_map(|record| &record.evidence)
            .find(|evidence| evidence.id == id)
            .cloned()
    }

    /// The newest trigger that has placed or struck one of these orders.
    pub(crate) fn trigger_of(&self, orders: &[u64]) -> Option<Action> {
        let records = self.records.lock();
        let record = records.iter().rfind(|record| orders.iter().any(|order| record.has(*order)))?;
        Some(record.result.trigger.clone())
    }

    /// The entries in which one of the newest triggers' orders met the fault behind a kind of anomaly.
    pub(crate) fn excerpt(&self, action: u64, kind: AnomalyKind) -> Option<Excerpt> {
        let records = self.records.lock();
        let record = records.iter().find(|record| record.result.action == action)?;
        Some(super::evidence::excerpt(kind, record.entries.as_ref()?, record.first_own?))
    }

    /// The complete result of one trigger.
    pub(crate) fn get(&self, action: u64) -> Option<ActionResult> {
        let mut records = self.records.lock();
        let record = records.iter_mut().find(|record| record.result.action == action)?;
        record.follow(&self.progress);
        Some(record.result.clone())
    }

    /// The short form of the newest results, for a snapshot.
    pub(crate) fn newest(&self) -> Vec<ActionResult> {
        let records = self.records.lock();
        let older = records.len().saturating_sub(SNAPSHOT_RESULTS_MAX);
        records.iter().skip(older).map(Record::brief).collect()
    }

    /// The short form of the results that have changed since the last call, for a sample.
    pub(crate) fn take_unsent(&self) -> Vec<ActionResult> {
        let mut unsent = Vec::new();
        for record in self.records.lock().iter_mut() {
            record.follow(&self.progress);
            if record.is_unsent {
                record.is_unsent = false;
                unsent.push(record.brief());
            }
        }
        unsent
    }
}
