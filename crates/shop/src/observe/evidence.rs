//! Keeps the journal entries of recent orders, and picks those that explain an anomaly.

use std::collections::{BTreeMap, HashMap, VecDeque};

use model::journal::event::{Entry, Event, Outcome, Text};
use model::journal::manual::InFlightActionKind;
use model::shop::{AnomalyKind, Evidence, Excerpt, Protection, Setting};
use smol_str::format_smolstr;

use crate::state::actors::SERVICE_ACTOR;
use crate::state::marks::Mark;
use crate::state::schema::{LAST_VERSION, event_id, order_name, order_of};

/// The entries of at most this many orders are kept; the oldest go first.
const ORDERS_MAX: usize = 1_000;
/// The most entries of one order.
const ENTRIES_MAX: usize = 120;
/// Of the orders that have settled, this many keep their entries for an anomaly that a later order reveals.
const SETTLED_MAX: usize = 32;

#[derive(Default)]
pub(crate) struct EvidenceLog {
    by_order: BTreeMap<u64, Vec<Entry>>,
    settled: VecDeque<u64>,
    /// For each product, the first lost update since the audit last asked.
    overwrites: HashMap<Text, Overwrite>,
}

/// Two orders of which the second replaced a stock write that it had not read.
struct Overwrite {
    orders: Vec<u64>,
    entries: Vec<Entry>,
    is_reported: bool,
}

impl EvidenceLog {
    pub(crate) fn see(&mut self, entry: Entry) {
        let Some(order) = entry.operation.as_deref().and_then(order_of) else { return };
        let outcome = match &entry.event {
            Event::OperationEnded { outcome } => Some(outcome.clone()),
            _ => None,
        };
        append(self.by_order.entry(order).or_default(), entry);
        match outcome {
            Some(Outcome::Done) => {
                self.keep_overwrite(order);
            }
            // The request has failed, so there is no order to explain.
            Some(_) => {
                self.by_order.remove(&order);
            }
            None => {}
        }
        if self.by_order.len() > ORDERS_MAX {
            self.by_order.pop_first();
        }
    }

    /// Keeps both operations if this order's stock write replaced a version that it had not read.
    fn keep_overwrite(&mut self, order: u64) -> Option<()> {
        // The search runs backwards: first to the order's last write, and from there to the read before it.
        let mut events = self.by_order.get(&order)?.iter().rev().map(|entry| &entry.event);
        let (row, replaced, written) = events.find_map(|event| match event {
            Event::Wrote { row, overwrote, now, .. } => Some((row, overwrote, now.version)),
            _ => None,
        })?;
        let read = events.find_map(|event| match event {
            Event::Read { found, .. } => found.as_ref(),
            _ => None,
        })?;
        if written == read.version + 1 {
            return None;
        }
        if self.overwrites.get(&row.key).is_some_and(|known| !known.is_reported) {
            return None;
        }
        let earlier = order_of(replaced)?;
        // The replaced write is that of a request, or of an event whose consumer returned a unit.
        let mut entries = self.requests(&[order]);
        entries.extend(self.of_operations(earlier, std::slice::from_ref(replaced)).cloned());
        let overwrite = Overwrite { entries, orders: vec![earlier, order], is_reported: false };
        self.overwrites.insert(row.key.clone(), overwrite);
        Some(())
    }

    pub(crate) fn settle(&mut self, order: u64) {
        self.settled.push_back(order);
        if self.settled.len() > SETTLED_MAX
            && let Some(oldest) = self.settled.pop_front()
        {
            self.by_order.remove(&oldest);
        }
    }

    /// The entries of an order that are still kept.
    pub(crate) fn entries(&self, order: u64) -> &[Entry] {
        self.by_order.get(&order).map_or(&[], Vec::as_slice)
    }

    /// The entries that an order has written in these operations. An operation is the request or one of the events.
    fn of_operations(&self, order: u64, operations: &[Text]) -> impl Iterator<Item = &Entry> {
        let is_wanted = move |entry: &&Entry| {
            entry.operation.as_ref().is_some_and(|operation| operations.contains(operation))
        };
        self.entries(order).iter().filter(is_wanted)
    }

    /// The entries of these orders' first transactions.
    fn requests(&self, orders: &[u64]) -> Vec<Entry> {
        let mut entries = Vec::new();
        for &order in orders {
            entries.extend(self.of_operations(order, &[order_name(order)]).cloned());
        }
        entries
    }

    /// The entries of these events, from their publish to their consumer.
    fn deliveries(&self, order: u64, versions: &[u64]) -> Vec<Entry> {
        let events: Vec<Text> = versions.iter().map(|version| event_id(order, *version)).collect();
        let is_of_service =
            |entry: &Entry| entry.actor.as_ref().is_some_and(|actor| actor.starts_with(SERVICE_ACTOR));
        let is_wanted =
            |entry: &&Entry| matches!(entry.event, Event::Published { .. }) || !is_of_service(entry);
        self.of_operations(order, &events).filter(is_wanted).cloned().collect()
    }

    /// The evidence for lost updates, and for the oversell that follows from them.
    pub(crate) fn of_stock(&mut self, kind: AnomalyKind, product: &str, text: String) -> Evidence {
        let mut orders = Vec::new();
        let mut entries = Vec::new();
        if let Some(overwrite) = self.overwrites.get_mut(product) {
            overwrite.is_reported = true;
            orders.clone_from(&overwrite.orders);
            entries.clone_from(&overwrite.entries);
        }
        let product = Some(product.to_owned());
        Evidence { product, ..evidence(kind, text, vec![Protection::Stock], orders, entries) }
    }

    pub(crate) fn of_duplicate_order(&self, first: u64, second: u64, text: String) -> Evidence {
        let entries = self.requests(&[first, second]);
        evidence(AnomalyKind::DuplicateOrders, text, vec![Protection::Requests], vec![first, second], entries)
    }

    pub(crate) fn of_lost_events(&self, order: u64, versions: &[u64], text: String) -> Evidence {
        let mut operations: Vec<Text> = versions.iter().map(|version| event_id(order, *version)).collect();
        if versions.contains(&1) {
            // The first event is written by the request itself.
            operations.push(order_name(order));
        }
        let entries = self.of_operations(order, &operations).cloned().collect();
        evidence(AnomalyKind::LostEvents, text, vec![Protection::Publishing], vec![order], entries)
    }

    pub(crate) fn of_double_shipment(&self, order: u64, version: u64, text: String) -> Evidence {
        let entries = self.deliveries(order, &[version]);
        evidence(AnomalyKind::DoubleShipments, text, vec![Protection::Dedup], vec![order], entries)
    }

    /// The evidence for a cancelled order whose unit was not returned exactly once.
    pub(crate) fn of_cancellation(
        &self,
        kind: AnomalyKind,
        missing: Protection,
        order: u64,
        text: String,
    ) -> Evidence {
        let entries = self.of_operations(order, &[order_name(order), event_id(order, 2)]).cloned().collect();
        evidence(kind, text, vec![missing], vec![order], entries)
    }

    pub(crate) fn of_stale_view(
        &self,
        order: u64,
        shown: u64,
        handled: u64,
        has_new_partition: bool,
        text: String,
    ) -> Evidence {
        let is_race = is_race_of_consumers(&self.deliveries(order, &[shown, handled]), has_new_partition);
        // The order's other event may have written the view before these two, or between them.
        let entries = self.deliveries(order, &Vec::from_iter(1..=handled));
        let mut protections = vec![Protection::Ordering];
        if is_race {
            protections.push(Protection::Routing);
        }
        evidence(AnomalyKind::StaleViews, text, protections, vec![order], entries)
    }
}

/// Adds an entry to those of its order. Repeated tries are thinned out, so that the order's end still has room.
fn append(trail: &mut Vec<Entry>, entry: Entry) {
    // A long outage, or a long wait for a lease, repeats failed tries; only the first is kept.
    let is_failed_try = matches!(entry.event, Event::Unreachable { .. } | Event::LeaseRefused { .. });
    let is_same = |other: &Entry| other.event == entry.event && other.operation == entry.operation;
    let is_repeat = is_failed_try && trail.last().is_some_and(is_same);

    // Of very many tries, the first and the last are kept.
    if trail.len() > ENTRIES_MAX / 2 && ends_try(&entry) {
        let ends_earlier_try = |earlier: &Entry| ends_try(earlier) && earlier.operation == entry.operation;
        if let Some(previous) = trail.iter().rposition(ends_earlier_try) {
            trail.truncate(previous);
        }
    }
    if trail.len() < ENTRIES_MAX && !is_repeat {
        trail.push(entry);
    }
}

/// Picks from the entries of a trigger's orders those that evidence for an anomaly of this kind would have.
pub(crate) fn excerpt(kind: AnomalyKind, all: &[Entry], own_order: u64) -> Excerpt {
    let mut log = EvidenceLog::default();
    let mut writers = Vec::new();
    for entry in all {
        let Some(order) = entry.operation.as_deref().and_then(order_of) else { continue };
        log.by_order.entry(order).or_default().push(entry.clone());
        if matches!(entry.event, Event::Wrote { .. }) && !writers.contains(&order) {
            writers.push(order);
        }
    }
    let text = String::new();
    let Evidence { orders, entries, .. } = match kind {
        // The second to write is the first that has met a rival.
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => {
            writers.truncate(2);
            evidence(kind, text, Vec::new(), writers.clone(), log.requests(&writers))
        }
        AnomalyKind::DuplicateOrders => {
            let retry = log.by_order.keys().last().copied().unwrap_or(own_order);
            log.of_duplicate_order(own_order, retry, text)
        }
        AnomalyKind::LostEvents => log.of_lost_events(own_order, &[LAST_VERSION], text),
        AnomalyKind::DoubleShipments => log.of_double_shipment(own_order, LAST_VERSION, text),
        AnomalyKind::StaleViews => {
            let entries = log.deliveries(own_order, &Vec::from_iter(1..=LAST_VERSION));
            evidence(kind, text, Vec::new(), vec![own_order], entries)
        }
        AnomalyKind::StrandedUnits | AnomalyKind::DoubleCompensations => {
            log.of_cancellation(kind, kind.protection(), own_order, text)
        }
    };
    Excerpt { orders, entries }
}

/// Whether an entry ends a failed try of a request or of a consumer.
fn ends_try(entry: &Entry) -> bool {
    matches!(entry.event, Event::RetryPlanned { .. })
        || matches!(Mark::of(entry), Some(Mark::CarrierRefused { .. }))
}

/// Names the inbox's retention as the cause, if the inbox was on and had forgotten the event's id.
pub(crate) fn blame_retention(evidence: Evidence, forgotten_after_s: Option<u16>) -> Evidence {
    let Some(keeps_s) = forgotten_after_s else { return evidence };
    let text =
        format!("{} The inbox keeps ids for {keeps_s} s, and the event came again later.", evidence.text);
    Evidence { text, protections: Vec::new(), setting: Some(Setting::InboxKeepsS), ..evidence }
}

/// Names the customers' timeout as the cause, if it made the customer send the request again.
pub(crate) fn blame_timeout(evidence: Evidence, resent_after_ms: Option<u32>) -> Evidence {
    let Some(after_ms) = resent_after_ms else { return evidence };
    let text =
        format!("{} The customer had no response within {after_ms} ms, and sent it again.", evidence.text);
    Evidence { text, setting: Some(Setting::ClientTimeoutMs), ..evidence }
}

/// Whether two events were published once each and in order, and went to different consumers without a delay in the
/// network. Only then would partitioning have kept their order.
///
/// On Kafka, events without a key take different partitions. So do events with one key if a partition was added between
/// them, and partitioning is no fix for that.
fn is_race_of_consumers(entries: &[Entry], has_new_partition: bool) -> bool {
    let mut published = Vec::new();
    let mut consumers = Vec::new();
    for entry in entries {
        match &entry.event {
            Event::Published { message, partition, .. } => published.push((message.version, partition)),
            Event::Delivered { .. } => consumers.push(&entry.actor),
            Event::InFlight(fault) if fault.act == InFlightActionKind::Hold => return false,
            _ => {}
        }
    }
    let [(first_version, first_partition), (second_version, second_partition)] = published[..] else {
        return false;
    };
    let [first_consumer, second_consumer] = consumers[..] else { return false };
    let may_be_repartitioned = has_new_partition && first_partition != second_partition;
    first_version < second_version && first_consumer != second_consumer && !may_be_repartitioned
}

/// Makes evidence whose entries read as a run of their own: their numbers start at 1, and their clock at 0.
fn evidence(
    kind: AnomalyKind,
    text: String,
    protections: Vec<Protection>,
    orders: Vec<u64>,
    mut entries: Vec<Entry>,
) -> Evidence {
    entries.sort_by_key(|entry| entry.seq);
    renumber_entries(&mut entries);
    renumber_steps(&mut entries);
    restart_clock(&mut entries);
    let mut evidence = Evidence::new(kind, text, orders, entries);
    evidence.protections = protections;
    evidence
}

/// Numbers the entries from 1. A cause that is not among them is left out.
fn renumber_entries(entries: &mut [Entry]) {
    let new_numbers: HashMap<u64, u64> = entries.iter().map(|entry| entry.seq).zip(1..).collect();
    for (entry, seq) in entries.iter_mut().zip(1..) {
        entry.seq = seq;
        entry.causes = entry.causes.iter().filter_map(|cause| new_numbers.get(cause).copied()).collect();
    }
}

/// Counts each actor's steps of one label from 1, so that `read#57` becomes `read#1`.
fn renumber_steps(entries: &mut [Entry]) {
    let mut counts: HashMap<(Option<Text>, Text), u64> = HashMap::new();
    for entry in entries {
        let Some(step) = &entry.step else { continue };
        let Some((label, _)) = step.split_once('#') else { continue };
        let count = counts.entry((entry.actor.clone(), label.into())).or_default();
        entry.step = Some(format_smolstr!("{label}#{}", *count + 1));
        // A blocked step has a second entry when it goes on, and both have the same number.
        if !matches!(entry.event, Event::Blocked { .. }) {
            *count += 1;
        }
    }
}

fn restart_clock(entries: &mut [Entry]) {
    let start_us = entries.iter().map(|entry| entry.began_us.unwrap_or(entry.at_us)).min().unwrap_or(0);
    for entry in entries {
        entry.at_us = entry.at_us.saturating_sub(start_us);
        entry.wall_us = entry.at_us;
        if matches!(entry.event, Event::OperationEnded { .. }) {
            // A request's end carries the time of its start for the latency; it is not a step of that length.
            entry.began_us = None;
        } else if let Some(began_us) = entry.began_us {
            entry.began_us = Some(began_us.saturating_sub(start_us));
        }
    }
}
