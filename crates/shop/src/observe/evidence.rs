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
        let outcome =
            if let Event::OperationEnded { outcome } = &entry.event { Some(outcome.clone()) } else { None };
        let trail = self.by_order.entry(order).or_default();
        // A long outage, or a long wait for a lease, repeats failed tries; only the first is kept.
        let is_repeat = matches!(entry.event, Event::Unreachable { .. } | Event::LeaseRefused { .. })
            && trail
                .last()
                .is_some_and(|last| last.event == entry.event && last.operation == entry.operation);
        // Of very many tries, the first and the last are kept.
        if trail.len() > ENTRIES_MAX / 2
            && ends_try(&entry)
            && let Some(previous) =
                trail.iter().rposition(|it| ends_try(it) && it.operation == entry.operation)
        {
            trail.truncate(previous);
        }
        if trail.len() < ENTRIES_MAX && !is_repeat {
            trail.push(entry);
        }
        match outcome {
            Some(Outcome::Done) => self.find_overwrite(order).unwrap_or(()),
            Some(_) => drop(self.by_order.remove(&order)),
            None => {}
        }
        if self.by_order.len() > ORDERS_MAX {
            self.by_order.pop_first();
        }
    }

    /// Keeps both operations if this order's stock write replaced a version that it had not read.
    fn find_overwrite(&mut self, order: u64) -> Option<()> {
        let mut events = self.by_order.get(&order)?.iter().rev().map(|entry| &entry.event);
        let (row, replaced, written) = events.find_map(|event| match event {
            Event::Wrote { row, overwrote, now, .. } => Some((row, overwrote, now.version)),
            _ => None,
        })?;
        let read = events
            .find_map(|event| if let Event::Read { found, .. } = event { found.as_ref() } else { None })?;
        if written == read.version + 1
            || self.overwrites.get(&row.key).is_some_and(|known| !known.is_reported)
        {
            return None;
        }
        let earlier = order_of(replaced)?;
        // The replaced write is that of a request, or of an event whose consumer returned a unit.
        let mut entries = self.requests(&[order]);
        entries.extend(self.of(earlier, std::slice::from_ref(replaced)).cloned());
        let overwrite = Overwrite { entries, orders: vec![earlier, order], is_reported: false };
        self.overwrites.insert(row.key.clone(), overwrite);
        Some(())
    }

    pub(crate) fn settle(&mut self, order: u64) {
        self.settled.push_back(order);
        if self.settled.len() > SETTLED_MAX {
            self.settled.pop_front().and_then(|oldest| self.by_order.remove(&oldest));
        }
    }

    /// The entries of an order that are still kept.
    pub(crate) fn entries(&self, order: u64) -> &[Entry] {
        self.by_order.get(&order).map_or(&[], Vec::as_slice)
    }

    fn of(&self, order: u64, operations: &[Text]) -> impl Iterator<Item = &Entry> {
        let is_wanted =
            move |entry: &&Entry| entry.operation.as_ref().is_some_and(|it| operations.contains(it));
        self.by_order.get(&order).into_iter().flatten().filter(is_wanted)
    }

    /// The entries of these orders' first transactions.
    fn requests(&self, orders: &[u64]) -> Vec<Entry> {
        orders
            .iter()
            .flat_map(|order| self.of(*order, &[order_name(*order)]).cloned().collect::<Vec<_>>())
            .collect()
    }

    /// The entries of these events, from their publish to their consumer.
    fn deliveries(&self, order: u64, versions: &[u64]) -> Vec<Entry> {
        let events: Vec<Text> = versions.iter().map(|version| event_id(order, *version)).collect();
        let is_of_service =
            |entry: &Entry| entry.actor.as_ref().is_some_and(|it| it.starts_with(SERVICE_ACTOR));
        let is_wanted =
            |entry: &&Entry| matches!(entry.event, Event::Published { .. }) || !is_of_service(entry);
        self.of(order, &events).filter(is_wanted).cloned().collect()
    }

    /// The evidence for lost updates, and for the oversell that follows from them.
    pub(crate) fn of_stock(&mut self, kind: AnomalyKind, product: &str, text: String) -> Evidence {
        let (orders, entries) = self.overwrites.get_mut(product).map_or_else(Default::default, |overwrite| {
            overwrite.is_reported = true;
            (overwrite.orders.clone(), overwrite.entries.clone())
        });
        let product = Some(product.to_owned());
        Evidence { product, ..evidence(kind, text, vec![Protection::Stock], orders, entries) }
    }

    pub(crate) fn of_duplicate_order(&self, first: u64, second: u64, text: String) -> Evidence {
        let entries = self.requests(&[first, second]);
        evidence(AnomalyKind::DuplicateOrders, text, vec![Protection::Requests], vec![first, second], entries)
    }

    pub(crate) fn of_lost_events(&self, order: u64, versions: &[u64], text: String) -> Evidence {
        let mut operations: Vec<Text> = versions.iter().map(|version| event_id(order, *version)).collect();
        operations.extend(versions.contains(&1).then(|| order_name(order)));
        let entries = self.of(order, &operations).cloned().collect();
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
        let entries = self.of(order, &[order_name(order), event_id(order, 2)]).cloned().collect();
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
        protections.extend(is_race.then_some(Protection::Routing));
        evidence(AnomalyKind::StaleViews, text, protections, vec![order], entries)
    }
}

/// Picks from the entries of a trigger's orders those that evidence for an anomaly of this kind would have.
pub(crate) fn excerpt(kind: AnomalyKind, all: &[Entry], own_order: u64) -> Excerpt {
    let (mut log, mut writers) = (EvidenceLog::default(), Vec::new());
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
    let (mut published, mut consumers) = (Vec::new(), Vec::new());
    for entry in entries {
        match &entry.event {
            Event::Published { message, partition, .. } => published.push((message.version, partition)),
            Event::Delivered { .. } => consumers.push(&entry.actor),
            Event::InFlight(fault) if fault.act == InFlightActionKind::Hold => return false,
            _ => {}
        }
    }
    let ([(first, partition), (second, next_partition)], [one, other]) = (&published[..], &consumers[..])
    else {
        return false;
    };
    let may_be_repartitioned = has_new_partition && partition != next_partition;
    first < second && one != other && !may_be_repartitioned
}

/// Renumbers the entries and their steps, and starts their clock at 0, so that they read as a run of their own.
fn evidence(
    kind: AnomalyKind,
    text: String,
    protections: Vec<Protection>,
    orders: Vec<u64>,
    mut entries: Vec<Entry>,
) -> Evidence {
    entries.sort_by_key(|entry| entry.seq);
    let numbers: HashMap<u64, u64> = entries.iter().map(|entry| entry.seq).zip(1..).collect();
    let start_us = entries.iter().map(|entry| entry.began_us.unwrap_or(entry.at_us)).min().unwrap_or(0);
    let mut steps: HashMap<(Option<Text>, Text), u64> = HashMap::new();
    for (entry, seq) in entries.iter_mut().zip(1..) {
        entry.seq = seq;
        entry.causes = entry.causes.iter().filter_map(|cause| numbers.get(cause).copied()).collect();
        entry.at_us = entry.at_us.saturating_sub(start_us);
        entry.wall_us = entry.at_us;
        // A request's end carries the time of its start for the latency; it is not a step of that length.
        let is_step = !matches!(entry.event, Event::OperationEnded { .. });
        entry.began_us = entry.began_us.filter(|_| is_step).map(|began_us| began_us.saturating_sub(start_us));
        if let Some((label, _)) = entry.step.clone().as_ref().and_then(|step| step.split_once('#')) {
            let count = steps.entry((entry.actor.clone(), label.into())).or_default();
            entry.step = Some(format_smolstr!("{label}#{}", *count + 1));
            *count += u64::from(!matches!(entry.event, Event::Blocked { .. }));
        }
    }
    let mut evidence = Evidence::new(kind, text, orders, entries);
    evidence.protections = protections;
    evidence
}
