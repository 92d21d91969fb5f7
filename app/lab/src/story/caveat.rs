//! Reports problems that break no invariant because chance hid them or they await manual repair.
//!
//! Without these caveats, a run in which every invariant holds could teach the wrong lesson.

use std::collections::BTreeMap;

use hashbrown::HashSet;

use super::delivery_order::Post;
use super::leases::Leases;
use super::observations::Seen;
use super::phrases::{compares_stamps, operation, who};
use super::unresolved::{self, Standing};
use super::{Counted, Kind, Sentence};
use crate::checks::{final_view_correct, no_event_lost};
use crate::journal::event::{Entry, Event, Message, Text};
use crate::spec::catalog::{PromiseValue, StrategyCard};
use crate::spec::{HardshipKind, Spec};

/// The most events that are tracked as acknowledged by a consumer that then crashed. One of them is reported.
const DROPPED_MAX: usize = 16;

/// Follows leases, partitions and acknowledgements.
#[derive(Debug, Default)]
pub(super) struct Caveats {
    /// Who wrote without its lease.
    pub leases: Leases,
    /// What services have done for orders.
    pub standing: Standing,
    /// By consumer: its current delivery.
    hands: BTreeMap<Text, Hand>,
    /// The first write by a consumer that had lost its partition: the rebalance and the write.
    deposed: Option<[Entry; 2]>,
    /// Acknowledgements of events that the view still lacked, each with the crash that followed.
    dropped: Vec<[Entry; 2]>,
    /// Acknowledged messages, including lost acks, each with its partition, since a forwarder acknowledges too.
    /// Bounded by the deliveries.
    acknowledged: HashSet<(Text, u64)>,
    /// By dead letter: its partition.
    letters: BTreeMap<Text, u64>,
    /// The first crash loop.
    looped: Option<Entry>,
}

/// A consumer's current delivery, and what happened since.
#[derive(Debug)]
struct Hand {
    message: Message,
    partition: u64,
    ack: Option<Entry>,
    /// That its partition went to another one.
    moved: Option<Entry>,
}

impl Caveats {
    /// Takes one entry into account; `post` has done so already.
    pub fn see(&mut self, entry: &Entry, post: &Post) {
        self.leases.see(entry);
        self.standing.see(entry);
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            Event::Delivered { message, partition, .. } => {
                let hand = Hand { message: message.clone(), partition: *partition, ack: None, moved: None };
                self.hands.insert(actor.clone(), hand);
            }
            Event::Rebalanced(change) => {
                let hand = self.hands.get_mut(&change.from).filter(|hand| hand.partition == change.partition);
                hand.into_iter().for_each(|hand| hand.moved = Some(entry.clone()));
            }
            Event::Wrote { .. } => self.wrote(actor, entry),
            Event::Acked { message } | Event::AckLost { message } => {
                let Some(hand) = self.hands.get_mut(actor) else { return };
                self.acknowledged.insert((message.clone(), hand.partition));
                hand.ack = matches!(entry.event, Event::Acked { .. }).then(|| entry.clone());
            }
            Event::DeadLettered(letter) => {
                self.letters.insert(letter.message.clone(), letter.partition);
            }
            Event::CrashLooped { .. } => {
                self.looped.get_or_insert_with(|| entry.clone());
            }
            Event::Crashed => {
                let hand = self.hands.remove(actor).filter(|hand| post.is_ahead_of_the_view(&hand.message));
                let ack = hand.and_then(|hand| hand.ack).filter(|ack| ack.operation == entry.operation);
                if self.dropped.len() < DROPPED_MAX {
                    self.dropped.extend(ack.map(|ack| [ack, entry.clone()]));
                }
            }
            _ => {}
        }
    }

    fn wrote(&mut self, actor: &Text, write: &Entry) {
        let both = |before: &Entry| [before.clone(), write.clone()];
        if self.deposed.is_none() {
            self.deposed = self.hands.get(actor).and_then(|hand| hand.moved.as_ref()).map(both);
        }
    }
}

/// The caveats of a run in which these invariants hold and none broke, the weightiest first.
pub(super) fn sentences(
    spec: &Spec,
    card: Option<&StrategyCard>,
    seen: &Seen,
    kept: &[String],
) -> Vec<Sentence> {
    // With a view and no lost event, an unapplied event was superseded or dead-lettered.
    let is_covered = [final_view_correct::CHECK.name, no_event_lost::CHECK.name]
        .iter()
        .all(|name| kept.iter().any(|held| held == name));
    let covered =
        [dropped(seen), turned_away(seen), never_handled(seen)].into_iter().flatten().filter(|_| is_covered);
    // An actor that is alone needs no luck.
    let overrun = seen
        .caveats
        .leases
        .overrun()
        .filter(|_| seen.any(&[Counted::AtOnce]))
        .or_else(|| deposed(seen).filter(|_| spec.is_scheduled()))
        .filter(|_| card.is_some_and(breaks_by_standstill));

    let texts = covered
        .chain(seen.caveats.leases.freed_by_another().or(overrun))
        .chain(crash_loop(seen))
        .chain(dead_letter(seen))
        .chain(unprotected_writer(seen));
    let others = texts.map(|text| Sentence::new(Kind::Caveat, text, kept.to_vec()));
    unresolved::sentence(Kind::Caveat, seen, kept).into_iter().chain(others).collect()
}

/// Whether a lease or a partition that is lost is a danger to a strategy: a fence makes it none.
fn breaks_by_standstill(card: &StrategyCard) -> bool {
    let breaches = card.promises.iter().filter(|cell| cell.value == PromiseValue::Breaks);
    let mut hardships = breaches.flat_map(|cell| &cell.witness).flat_map(|witness| &witness.hardships);
    hardships.any(|hardship| hardship.kind == HardshipKind::Pause)
}

/// Why an unapplied event does not count as lost.
fn covered(seen: &Seen) -> &'static str {
    if seen.refetch.is_used {
        "Nothing broke only because the full state was fetched for another event."
    } else {
        "Nothing broke only because a later event carried the full state."
    }
}

fn dropped(seen: &Seen) -> Option<String> {
    let [ack, crash] = seen.caveats.dropped.iter().find(|[ack, _]| seen.faults.is_nowhere(operation(ack)))?;
    Some(format!(
        "{} acknowledged {} [{}] and crashed before applying it [{}]. {}",
        who(ack),
        operation(ack),
        ack.seq,
        crash.seq,
        covered(seen)
    ))
}

fn never_handled(seen: &Seen) -> Option<String> {
    let entry = seen.sight(Counted::Stuck)?.first.last()?;
    let Event::Stuck(stuck) = &entry.event else { return None };
    let message = Some(&stuck.message).filter(|message| seen.faults.is_nowhere(message))?;
    Some(format!("{message} was never applied [{}]. {}", entry.seq, covered(seen)))
}

/// The first event that was wrongly discarded as stale and never applied: the view's last write, and the skipped one.
fn thrown_away(seen: &Seen) -> Option<[&Entry; 2]> {
    let [shown, left] = seen.sight(Counted::TurnedAway)?.first.as_slice() else { return None };
    seen.faults.is_nowhere(operation(left)).then_some([shown, left])
}

fn turned_away(seen: &Seen) -> Option<String> {
    let [shown, left] = thrown_away(seen)?;
    let why = if compares_stamps(left) { " by its timestamp" } else { "" };
    Some(format!(
        "{} discarded {}{why} [{}], although it is newer than {} [{}]. {}",
        who(left),
        operation(left),
        left.seq,
        operation(shown),
        shown.seq,
        covered(seen)
    ))
}

fn deposed(seen: &Seen) -> Option<String> {
    let [moved, write] = seen.caveats.deposed.as_ref()?;
    Some(format!(
        "{} wrote [{}] after its partition had moved to {} [{}]. There were two writers, and nothing broke only by luck.",
        who(write),
        write.seq,
        who(moved),
        moved.seq
    ))
}

fn unprotected_writer(seen: &Seen) -> Option<String> {
    let (outsider, seq) = seen
        .outsider
        .as_ref()
        .filter(|_| seen.any(&[Counted::AtOnce]) && !seen.any(&[Counted::Overlaps, Counted::Waits]))?;
    Some(format!("{outsider} bypassed the strategy [{seq}], and happened to collide with no other write."))
}

fn crash_loop(seen: &Seen) -> Option<String> {
    let looped = seen.caveats.looped.as_ref()?;
    Some(format!(
        "{} was in a crash loop until the lab stopped killing it [{}]. A relay must live long enough to record its progress.",
        who(looped),
        looped.seq
    ))
}

/// A dead letter that was never processed. Others are there only because their acknowledgement was late or lost.
fn dead_letter(seen: &Seen) -> Option<String> {
    let Caveats { acknowledged, letters, .. } = &seen.caveats;
    let is_open = |(message, _): &(&Text, u64)| {
        letters
            .get(*message)
            .is_none_or(|partition| !acknowledged.contains(&((*message).clone(), *partition)))
    };
    let (message, seq) = seen.faults.left_letters().filter(is_open).min_by_key(|(_, seq)| *seq)?;
    Some(format!(
        "{message} is still in the dead-letter queue [{seq}]. It does not count as lost, but it needs an operator."
    ))
}
