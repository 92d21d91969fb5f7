//! Describes orders that are marked for manual repair, which no invariant covers.

use std::collections::{BTreeMap, BTreeSet};

use super::invariant_held::counted;
use super::observations::Observations;
use super::phrases::{Stored, field, listed, stored};
use super::{Counted, Sentence, SentenceKind};
use crate::checks::checkouts::{Breaks, Checkout};
use crate::checks::{no_order_half_way, nobody_charged_for_nothing, nothing_kept_unpaid};
use crate::journal::event::{Effect, Entry, Text};
use crate::spec::names::{NEEDS_A_PERSON, ORDERS, PARCELS, PAYMENTS, RESERVATIONS, TAKEN};

/// The services' tables, each with the clause for a step that is still in effect.
const SERVICES: [(&str, &str); 3] = [
    (RESERVATIONS, "the goods are still reserved"),
    (PAYMENTS, "the payment is still taken"),
    (PARCELS, "the parcel was shipped"),
];

/// The invariants that judge an order by its steps in effect, each with its rule.
const RULES: [(&str, Breaks); 3] = [
    (no_order_half_way::CHECK.name, no_order_half_way::breaks),
    (nobody_charged_for_nothing::CHECK.name, nobody_charged_for_nothing::breaks),
    (nothing_kept_unpaid::CHECK.name, nothing_kept_unpaid::breaks),
];

/// The steps that services have done for each order. Its size is bounded by the run's orders.
#[derive(Debug, Default)]
pub(super) struct UnresolvedOrders {
    /// For each order and service, the entry of its step, unless that was compensated.
    steps: BTreeMap<Text, [Option<u64>; SERVICES.len()]>,
    /// The orders that need manual repair.
    unresolved: BTreeSet<Text>,
}

impl UnresolvedOrders {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        let Some(Stored { row, effect, now }) = stored(entry) else { return };
        if row.table == ORDERS && field(now, "status").as_deref() == Some(NEEDS_A_PERSON) {
            self.unresolved.insert(row.key.clone());
        }
        let service = SERVICES.iter().position(|(table, _)| row.table == *table);
        // The `payments` scenario has a table of the same name, without a state column.
        if let (Some(service), Some(state), false) =
            (service, field(now, "state"), effect == Effect::Unchanged)
        {
            self.steps.entry(row.key.clone()).or_default()[service] = (state == TAKEN).then_some(entry.seq);
        }
    }

    /// Whether an order that needs manual repair would break this invariant if it were judged.
    pub(super) fn would_break(&self, invariant: &str) -> bool {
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
pub(super) fn sentence(kind: SentenceKind, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let occurrences = seen.occurrences(Counted::Unresolved)?;
    let entry = occurrences.first.last()?;
    let order = &stored(entry)?.row.key;
    let in_effect = seen.caveats.unresolved_orders.of(order);
    let although =
        if in_effect.is_empty() { String::new() } else { format!(", although {}", listed(&in_effect)) };
    let text = format!(
        "{order} needs manual repair [{}]: a compensation could not reach its service. The checks skip it{although}",
        entry.seq
    );
    Some(counted(kind, Counted::Unresolved, occurrences, &text, about))
}
