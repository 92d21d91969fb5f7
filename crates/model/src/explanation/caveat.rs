//! Reports problems that break no invariant because chance hid them or they await manual repair.
//!
//! Without these caveats, a run in which every invariant holds could teach the wrong lesson.

use std::collections::BTreeMap;

use hashbrown::HashSet;

use super::delivery_order::DeliveryOrder;
use super::leases::Leases;
use super::observations::Observations;
use super::phrases::{actor_of, compares_stamps, operation};
use super::unresolved::{self, UnresolvedOrders};
use super::{Counted, Sentence, SentenceKind};
use crate::checks::{final_view_correct, no_event_lost};
use crate::journal::event::{Entry, Event, Message, Text};
use crate::spec::catalog::{GuaranteeValue, StrategyCard};
use crate::spec::{FaultKind, Spec};

/// The most events that are tracked as acknowledged by a consumer that then crashed. One of them is reported.
const DROPPED_MAX: usize = 16;

/// Tracks the leases, partitions and acknowledgements that caveats are about.
#[derive(Debug, Default)]
pub(super) struct Caveats {
    /// Writes and releases after a lease had expired.
    pub leases: Leases,
    /// The orders that need manual repair, and their completed steps.
    pub unresolved_orders: UnresolvedOrders,
    /// Each consumer's current delivery.
    deliveries: BTreeMap<Text, CurrentDelivery>,
    /// The first write by a consumer that had lost its partition: the rebalance and the write.
    write_after_rebalance: Option<[Entry; 2]>,
    /// Acknowledgements of events that the view still lacked, each with the crash that followed.
    dropped: Vec<[Entry; 2]>,
    /// Acknowledged messages, including lost acks, each with its partition, since a forwarder acknowledges too.
    /// Bounded by the deliveries.
    acknowledged: HashSet<(Text, u64)>,
    /// The partition of each dead letter.
    dead_letters: BTreeMap<Text, u64>,
    /// The first crash loop.
    crash_loop: Option<Entry>,
}

/// A consumer's current delivery, and what happened since.
#[derive(Debug)]
struct CurrentDelivery {
    message: Message,
    partition: u64,
    ack: Option<Entry>,
    /// The rebalance that moved its partition to another consumer.
    moved: Option<Entry>,
}

impl Caveats {
    /// Observes the next entry, which `delivery_order` has already observed.
    pub(super) fn observe(&mut self, entry: &Entry, delivery_order: &DeliveryOrder) {
        self.leases.observe(entry);
        self.unresolved_orders.observe(entry);
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            Event::Delivered { message, partition, .. } => {
                let delivery = CurrentDelivery {
                    message: message.clone(),
                    partition: *partition,
                    ack: None,
                    moved: None,
                };
                self.deliveries.insert(actor.clone(), delivery);
            }
            Event::Rebalanced(change) => {
                let delivery = self
                    .deliveries
                    .get_mut(&change.from)
                    .filter(|delivery| delivery.partition == change.partition);
                delivery.into_iter().for_each(|delivery| delivery.moved = Some(entry.clone()));
            }
            Event::Wrote { .. } => self.wrote(actor, entry),
            Event::Acked { message } | Event::AckLost { message } => {
                let Some(delivery) = self.deliveries.get_mut(actor) else { return };
                self.acknowledged.insert((message.clone(), delivery.partition));
                delivery.ack = matches!(entry.event, Event::Acked { .. }).then(|| entry.clone());
            }
            Event::DeadLettered(letter) => {
                self.dead_letters.insert(letter.message.clone(), letter.partition);
            }
            Event::CrashLooped { .. } => {
                self.crash_loop.get_or_insert_with(|| entry.clone());
            }
            Event::Crashed => {
                let delivery = self
                    .deliveries
                    .remove(actor)
                    .filter(|delivery| delivery_order.is_ahead_of_the_view(&delivery.message));
                let ack =
                    delivery.and_then(|delivery| delivery.ack).filter(|ack| ack.operation == entry.operation);
                if self.dropped.len() < DROPPED_MAX {
                    self.dropped.extend(ack.map(|ack| [ack, entry.clone()]));
                }
            }
            _ => {}
        }
    }

    fn wrote(&mut self, actor: &Text, write: &Entry) {
        let both = |before: &Entry| [before.clone(), write.clone()];
        if self.write_after_rebalance.is_none() {
            self.write_after_rebalance =
                self.deliveries.get(actor).and_then(|delivery| delivery.moved.as_ref()).map(both);
        }
    }
}

/// Returns the caveats of a run in which the `kept` invariants held and none broke, the most important first.
pub(super) fn sentences(
    spec: &Spec,
    card: Option<&StrategyCard>,
    seen: &Observations,
    held_invariants: &[String],
) -> Vec<Sentence> {
    // With a view and no lost event, an unapplied event was superseded or dead-lettered.
    let is_covered = [final_view_correct::CHECK.name, no_event_lost::CHECK.name]
        .iter()
        .all(|name| held_invariants.iter().any(|held| held == name));
    let covered = [dropped(seen), wrongly_discarded(seen), never_handled(seen)]
        .into_iter()
        .flatten()
        .filter(|_| is_covered);
    // Without a concurrent actor, a late write is harmless by design and not by luck.
    let overrun = seen
        .caveats
        .leases
        .overrun()
        .filter(|_| seen.any(&[Counted::AtOnce]))
        .or_else(|| write_after_rebalance(seen).filter(|_| spec.is_scheduled()))
        .filter(|_| card.is_some_and(breaks_on_pause));

    let texts = covered
        .chain(seen.caveats.leases.freed_by_another().or(overrun))
        .chain(crash_loop(seen))
        .chain(dead_letter(seen))
        .chain(unprotected_writer(seen));
    let others = texts.map(|text| Sentence::new(SentenceKind::Caveat, text, held_invariants.to_vec()));
    unresolved::sentence(SentenceKind::Caveat, seen, held_invariants).into_iter().chain(others).collect()
}

/// Whether a process pause can break the strategy, by costing it a lease or a partition. A fence prevents that.
fn breaks_on_pause(card: &StrategyCard) -> bool {
    let breaches = card.guarantees.iter().filter(|guarantee| guarantee.value == GuaranteeValue::Breaks);
    let mut faults = breaches.flat_map(|guarantee| &guarantee.witness).flat_map(|witness| &witness.faults);
    faults.any(|fault| fault.kind == FaultKind::Pause)
}

/// Returns the reason why an unapplied event does not count as lost.
fn covered(seen: &Observations) -> &'static str {
    if seen.refetch.is_used {
        "Nothing broke only because the full state was fetched for another event."
    } else {
        "Nothing broke only because a later event carried the full state."
    }
}

fn dropped(seen: &Observations) -> Option<String> {
    let [ack, crash] =
        seen.caveats.dropped.iter().find(|[ack, _]| seen.faults.is_unaccounted(operation(ack)))?;
    Some(format!(
        "{} acknowledged {} [{}] and crashed before applying it [{}]. {}",
        actor_of(ack),
        operation(ack),
        ack.seq,
        crash.seq,
        covered(seen)
    ))
}

fn never_handled(seen: &Observations) -> Option<String> {
    let entry = seen.occurrences(Counted::Stuck)?.first.last()?;
    let Event::Stuck(stuck) = &entry.event else { return None };
    let message = Some(&stuck.message).filter(|message| seen.faults.is_unaccounted(message))?;
    Some(format!("{message} was never applied [{}]. {}", entry.seq, covered(seen)))
}

/// Returns the view's last write and the skipped write, for the first event that was wrongly discarded as stale and
/// never applied.
fn thrown_away(seen: &Observations) -> Option<[&Entry; 2]> {
    let [shown, left] = seen.occurrences(Counted::TurnedAway)?.first.as_slice() else { return None };
    seen.faults.is_unaccounted(operation(left)).then_some([shown, left])
}

fn wrongly_discarded(seen: &Observations) -> Option<String> {
    let [shown, left] = thrown_away(seen)?;
    let why = if compares_stamps(left) { " by its timestamp" } else { "" };
    Some(format!(
        "{} discarded {}{why} [{}], although it is newer than {} [{}]. {}",
        actor_of(left),
        operation(left),
        left.seq,
        operation(shown),
        shown.seq,
        covered(seen)
    ))
}

fn write_after_rebalance(seen: &Observations) -> Option<String> {
    let [moved, write] = seen.caveats.write_after_rebalance.as_ref()?;
    Some(format!(
        "{} wrote [{}] after its partition had moved to {} [{}]. There were two writers, and nothing broke only by luck.",
        actor_of(write),
        write.seq,
        actor_of(moved),
        moved.seq
    ))
}

fn unprotected_writer(seen: &Observations) -> Option<String> {
    let (outsider, seq) = seen
        .outsider
        .as_ref()
        .filter(|_| seen.any(&[Counted::AtOnce]) && !seen.any(&[Counted::Overlaps, Counted::Waits]))?;
    Some(format!("{outsider} bypassed the strategy [{seq}], and happened to collide with no other write."))
}

fn crash_loop(seen: &Observations) -> Option<String> {
    let crash_loop = seen.caveats.crash_loop.as_ref()?;
    Some(format!(
        "{} was in a crash loop until the lab stopped killing it [{}]. A relay must live long enough to record its progress.",
        actor_of(crash_loop),
        crash_loop.seq
    ))
}

/// Describes a dead letter that was never processed. Other dead letters only had a late or lost acknowledgement.
fn dead_letter(seen: &Observations) -> Option<String> {
    let Caveats { acknowledged, dead_letters, .. } = &seen.caveats;
    let is_open = |(message, _): &(&Text, u64)| {
        dead_letters
            .get(*message)
            .is_none_or(|partition| !acknowledged.contains(&((*message).clone(), *partition)))
    };
    let (message, seq) = seen.faults.dead_letters_left().filter(is_open).min_by_key(|(_, seq)| *seq)?;
    Some(format!(
        "{message} is still in the dead-letter queue [{seq}]. It does not count as lost, but it needs an operator."
    ))
}
