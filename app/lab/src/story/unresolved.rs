//! Describes orders that are marked for manual repair, which no invariant covers.

use std::collections::{BTreeMap, BTreeSet};

use super::invariant_held::counted;
use super::observations::Seen;
use super::phrases::{Stored, field, listed, stored};
use super::{Counted, Kind, Sentence};
use crate::checks::checkouts::{Breaks, Checkout};
use crate::checks::{no_order_half_way, nobody_charged_for_nothing, nothing_kept_unpaid};
use crate::journal::event::{Effect, Entry, Text};
use crate::spec::names::{NEEDS_A_PERSON, ORDERS, PARCELS, PAYMENTS, RESERVATIONS, TAKEN};

/// The services' tables, each with what it means that its step stands.
const SERVICES: [(&str, &str); 3] = [
    (RESERVATIONS, "the goods are still reserved"),
    (PAYMENTS, "the payment is still taken"),
    (PARCELS, "the parcel was shipped"),
];

/// The invariants that judge an order by what stands of it, each with its rule.
const RULES: [(&str, Breaks); 3] = [
    (no_order_half_way::CHECK.name, no_order_half_way::breaks),
    (nobody_charged_for_nothing::CHECK.name, nobody_charged_for_nothing::breaks),
    (nothing_kept_unpaid::CHECK.name, nothing_kept_unpaid::breaks),
];

/// What services have done. It holds at most as many orders as a run has.
#[derive(Debug, Default)]
pub(super) struct Standing {
    /// By order and service: the entry of its step, unless that was taken back.
    steps: BTreeMap<Text, [Option<u64>; SERVICES.len()]>,
    /// The orders that need a person.
    unresolved: BTreeSet<Text>,
}

impl Standing {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let Some(Stored { row, effect, now }) = stored(entry) else { return };
        if row.table == ORDERS && field(now, "status").as_deref() == Some(NEEDS_A_PERSON) {
            self.unresolved.insert(row.key.clone());
        }
        let service = SERVICES.iter().position(|(table, _)| row.table == *table);
        // The duplicates' payments are in a table of the same name, and have no state.
        if let (Some(service), Some(state), false) =
            (service, field(now, "state"), effect == Effect::Unchanged)
        {
            self.steps.entry(row.key.clone()).or_default()[service] = (state == TAKEN).then_some(entry.seq);
        }
    }

    /// Whether an order that needs a person would break this invariant if it were judged.
    pub fn would_break(&self, invariant: &str) -> bool {
        let Some((_, breaks)) = RULES.iter().find(|(name, _)| *name == invariant) else { return false };
        self.unresolved.iter().filter_map(|order| self.steps.get(order)).any(|steps| {
            let [is_kept, is_paid, is_sent] = steps.map(|step| step.is_some());
            breaks(&Checkout { status: NEEDS_A_PERSON, is_kept, is_paid, is_sent })
        })
    }

    fn of(&self, order: &Text) -> Vec<String> {
        let steps = self.steps.get(order).into_iter().flatten().zip(SERVICES);
        steps.filter_map(|(seq, (_, words))| Some(format!("{words} [{}]", (*seq)?))).collect()
    }
}

/// Describes the first order that needs manual repair.
pub(super) fn sentence(kind: Kind, seen: &Seen, about: &[String]) -> Option<Sentence> {
    let sight = seen.sight(Counted::Unresolved)?;
    let entry = sight.first.last()?;
    let order = &stored(entry)?.row.key;
    let stands = seen.caveats.standing.of(order);
    let although = if stands.is_empty() { String::new() } else { format!(", although {}", listed(&stands)) };
    let text = format!(
        "{order} needs manual repair [{}]: a compensation could not reach its service. The checks skip it{although}",
        entry.seq
    );
    Some(counted(kind, Counted::Unresolved, sight, &text, about))
}
