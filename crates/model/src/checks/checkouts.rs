//! Collects what each service did for an order, and how the order ended.

use hashbrown::HashMap;
use text::counted;

use super::Finding;
use super::history::{History, Operation};
use super::mail::{ObservedFault, RecordWrite};
use crate::journal::event::{Effect, Fields, Record, Value};
use crate::journal::verdict::{EVIDENCE_MAX, Evidence};
use crate::spec::names::{CANCELLED, NEEDS_A_PERSON, ORDERS, PARCELS, PAYMENTS, RESERVATIONS, TAKEN};

/// The pieces of evidence that remain beside the order's request and final state, which are always cited.
const MIDDLE_PIECES_MAX: usize = EVIDENCE_MAX - 2;

/// Whether an order breaks a rule.
pub(crate) type Breaks = fn(&Checkout<'_>) -> bool;

/// The final state of an order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Checkout<'a> {
    /// The order's status; empty if none was written.
    pub status: &'a str,
    /// Whether goods are reserved for it.
    pub is_kept: bool,
    /// Whether it is paid.
    pub is_paid: bool,
    /// Whether its parcel was sent.
    pub is_sent: bool,
}

impl Checkout<'_> {
    /// Whether the order is marked for manual repair.
    fn needs_a_person(&self) -> bool {
        self.status == NEEDS_A_PERSON
    }
}

/// Finds the orders that break a rule at the end of the run. Orders marked for manual repair break none.
pub(super) fn finding(history: &History, expected: &str, breaks: Breaks) -> Finding {
    let all = if history.final_seq.is_some() { checkouts(history) } else { Vec::new() };
    let waiting = all.iter().filter(|(_, checkout)| checkout.needs_a_person()).count();
    let broken: Vec<_> =
        all.iter().filter(|(_, checkout)| !checkout.needs_a_person() && breaks(checkout)).collect();
    let mut found = match broken.first() {
        Some((request, first)) => format!("{} is {}", request.id, describe(first)),
        None => format!("no violation in {}", counted(all.len() - waiting, "order")),
    };
    if waiting > 0 {
        found += &format!("; {} marked for manual repair", counted(waiting, "order"));
    }
    Finding {
        expected: expected.to_owned(),
        found,
        count: broken.len() as u64,
        evidence: broken
            .first()
            .map(|(request, first)| evidence(history, request, first))
            .unwrap_or_default(),
    }
}

/// Whether an order is marked for manual repair at the end of the run.
pub(super) fn needs_a_person(history: &History) -> bool {
    history.mail.table(ORDERS).any(|order| order.text("status") == NEEDS_A_PERSON)
}

/// Returns each order's request and final state.
fn checkouts(history: &History) -> Vec<(&Operation, Checkout<'_>)> {
    let records = history.mail.records.iter().map(|(_, record)| record);
    let rows: HashMap<(&str, &str), &Record> =
        records.map(|record| ((record.row.table.as_str(), record.row.key.as_str()), record)).collect();
    let of = |table: &'static str, order: &'_ str, column: &'static str| {
        rows.get(&(table, order)).map_or("", |record| record.text(column))
    };
    let checkout = |request: &'_ Operation| -> (bool, bool, bool) {
        let is = |table| of(table, &request.id, "state") == TAKEN;
        (is(RESERVATIONS), is(PAYMENTS), is(PARCELS))
    };
    let orders = history.operations.iter().filter(|operation| operation.row.table == ORDERS);
    orders
        .map(|request| {
            let (is_kept, is_paid, is_sent) = checkout(request);
            (request, Checkout { status: of(ORDERS, &request.id, "status"), is_kept, is_paid, is_sent })
        })
        .collect()
}

fn describe(checkout: &Checkout<'_>) -> String {
    let word = |is: bool, yes: &'static str, no: &'static str| if is { yes } else { no };
    let status = if checkout.status.is_empty() { "unfinished" } else { checkout.status };
    format!(
        "{status} ({}, {}, {})",
        word(checkout.is_kept, "reserved", "not reserved"),
        word(checkout.is_paid, "paid", "not paid"),
        word(checkout.is_sent, "shipped", "not shipped")
    )
}

fn evidence(history: &History, request: &Operation, checkout: &Checkout<'_>) -> Vec<Evidence> {
    let services = [RESERVATIONS, PAYMENTS, PARCELS, ORDERS];
    let is_of_order = |s: &&RecordWrite| s.row.key == request.id && services.contains(&s.row.table.as_str());
    // A retry that found its work done adds nothing.
    let has_changed = |stored: &&RecordWrite| stored.effect != Effect::Unchanged;
    let all: Vec<&RecordWrite> = history.mail.stored.iter().filter(is_of_order).collect();
    let theirs: Vec<&RecordWrite> = all.iter().copied().filter(has_changed).collect();
    let is_harm = |fault: &&ObservedFault| !was_recovered(history, fault, &all);
    let troubles: Vec<&ObservedFault> = history.mail.troubles_of(&request.id).filter(is_harm).collect();
    let writes = theirs.iter().map(|stored| {
        let sentence = format!("{} writes {}: {}.", stored.actor, stored.row, state(&stored.now));
        (relevance(stored, &theirs), Evidence { seq: stored.seq, sentence })
    });
    let last = troubles.last().map(|fault| fault.seq);
    let faults = troubles.iter().map(|fault| {
        let relevance = if Some(fault.seq) == last { Relevance::LastFault } else { Relevance::Superseded };
        (relevance, fault.evidence())
    });
    let mut between: Vec<(Relevance, Evidence)> = writes.chain(faults).collect();
    between.sort_by_key(|(relevance, piece)| (*relevance, std::cmp::Reverse(piece.seq)));
    between.truncate(MIDDLE_PIECES_MAX);
    let sentence = format!("{} begins {}.", request.actor, request.id);
    let mut pieces = vec![Evidence { seq: request.began_seq, sentence }];
    pieces.extend(between.into_iter().map(|(_, piece)| piece));
    let sentence = format!("At the end {} is {}.", request.id, describe(checkout));
    pieces.push(Evidence { seq: history.seq_of(ORDERS, &request.id), sentence });
    pieces
}

/// Whether a caller without a response retried and learned the result, so that the fault did no harm.
fn was_recovered(history: &History, fault: &ObservedFault, all: &[&RecordWrite]) -> bool {
    let own = || all.iter().filter(|stored| stored.actor == fault.actor);
    let later = || own().filter(|stored| stored.seq > fault.seq);
    // A coordinator that gives up does not call this service again: it compensates, or writes the order's status.
    let is_answer = |stored: &&RecordWrite| {
        stored.effect == Effect::Inserted && stored.row.table != ORDERS && state(&stored.now) != CANCELLED
    };
    if fault.is_unreached && later().next().is_some_and(is_answer) {
        return true;
    }
    let Some(request) = own().rfind(|stored| stored.seq < fault.seq) else { return false };
    let is_retry = |stored: &&&RecordWrite| stored.row == request.row && stored.effect == Effect::Unchanged;
    let Some(retry) = later().take_while(is_retry).last() else { return false };
    let next = later().find(|stored| stored.seq > retry.seq).map_or(u64::MAX, |next| next.seq);
    (fault.is_of_asker || fault.is_unreached)
        && history.mail.passage.saw(&fault.actor, &fault.operation, retry.seq, next)
}

/// Ranks the entries of an order that has too many to cite, the most important first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    /// A step that is still in effect.
    InEffect,
    /// The last fault.
    LastFault,
    /// The order's final status.
    Concluded,
    /// A step that was compensated or declined.
    Undone,
    /// A released reservation. Unlike a refund, it breaks no rule.
    Released,
    /// A write or a fault that a later one superseded.
    Superseded,
}

fn relevance(stored: &RecordWrite, all: &[&RecordWrite]) -> Relevance {
    let is_old = all.iter().any(|later| later.row == stored.row && later.seq > stored.seq);
    match (stored.row.table.as_str(), state(&stored.now)) {
        _ if is_old => Relevance::Superseded,
        (_, TAKEN) => Relevance::InEffect,
        (ORDERS, _) => Relevance::Concluded,
        (RESERVATIONS, CANCELLED) => Relevance::Released,
        _ => Relevance::Undone,
    }
}

fn state(now: &Fields) -> &str {
    match now.get("state").or_else(|| now.get("status")) {
        Some(Value::Text(text)) => text,
        _ => "",
    }
}
