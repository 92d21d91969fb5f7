//! What went wrong in a run that no invariant counts: chance covered it up, or it waits for a person. Whoever read that every
//! invariant holds, and no more, would learn the wrong thing.

use std::collections::BTreeMap;

use super::cause::compares_stamps;
use super::deed::{operation, stored, who};
use super::held::told;
use super::seen::Seen;
use super::{Counted, Kind, Sentence};
use crate::catalog::{PromiseValue, StrategyCard};
use crate::checks::{final_view_correct, no_event_lost};
use crate::event::{Entry, Event, Text};
use crate::spec::{HardshipKind, Spec};

/// So many events are followed that were acknowledged by somebody who died with them; one of them is told.
const DROPPED_MAX: usize = 16;

/// Follows leases and acknowledgements.
#[derive(Debug, Default)]
pub(super) struct Caveats {
    /// By actor: the grant of the lease that it believes to have.
    grants: BTreeMap<Text, Entry>,
    /// The first write after a lease had run out: the grant, and the write.
    overrun: Option<[Entry; 2]>,
    /// By actor: its latest acknowledgement.
    acks: BTreeMap<Text, Entry>,
    /// Acknowledgements, each with the crash that came while its event was still in hand.
    dropped: Vec<[Entry; 2]>,
}

impl Caveats {
    /// Takes one entry into account.
    pub fn see(&mut self, entry: &Entry) {
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            Event::LeaseGranted { .. } => drop(self.grants.insert(actor.clone(), entry.clone())),
            Event::LeaseReleased { .. } => drop(self.grants.remove(actor)),
            Event::Wrote { .. } if self.overrun.is_none() => {
                let is_over = |grant: &&Entry| matches!(grant.event, Event::LeaseGranted { until_us: Some(until), .. } if until < entry.at_us);
                self.overrun =
                    self.grants.get(actor).filter(is_over).map(|grant| [grant.clone(), entry.clone()]);
            }
            Event::Acked { .. } => drop(self.acks.insert(actor.clone(), entry.clone())),
            Event::Delivered { .. } => drop(self.acks.remove(actor)),
            Event::Crashed => {
                self.grants.remove(actor);
                let ack = self.acks.remove(actor).filter(|ack| ack.operation == entry.operation);
                if self.dropped.len() < DROPPED_MAX {
                    self.dropped.extend(ack.map(|ack| [ack, entry.clone()]));
                }
            }
            _ => {}
        }
    }
}

/// The caveats of a run in which these invariants hold and none broke, the weightiest first.
pub(super) fn sentences(
    spec: &Spec,
    card: Option<&StrategyCard>,
    seen: &Seen,
    kept: &[&str],
) -> Vec<Sentence> {
    // Where a view is kept and no event is lost, one that nobody applied was superseded, or lies with the dead letters.
    let is_covered =
        [final_view_correct::CHECK.name, no_event_lost::CHECK.name].iter().all(|name| kept.contains(name));
    let covered = [dropped(seen), turned_away(seen)].into_iter().flatten().filter(|_| is_covered);
    // In a live run an entry is written after its statement, and the lease may have run out in between.
    let overrun = overrun(seen).filter(|_| spec.is_scheduled() && card.is_some_and(breaks_by_standstill));
    let about: Vec<String> = kept.iter().map(|name| (*name).to_owned()).collect();
    let texts = covered.chain(overrun).chain(dead_letter(seen));
    let others = texts.map(|text| Sentence::new(Kind::Caveat, text, about.clone()));
    unresolved(seen, &about).into_iter().chain(others).collect()
}

/// What nobody but a person can bring to an end.
fn unresolved(seen: &Seen, about: &[String]) -> Option<Sentence> {
    told(Kind::Caveat, Counted::Unresolved, seen.sight(Counted::Unresolved)?, about, |entry| {
        Some(format!(
            "{} is not resolved: what was done for it could not be taken back, and it is on record that it needs a person [{}]",
            stored(entry)?.row.key,
            entry.seq
        ))
    })
}

/// Whether a lease that runs out is a danger to a strategy: a fence makes it none.
fn breaks_by_standstill(card: &StrategyCard) -> bool {
    let breaches = card.promises.iter().filter(|cell| cell.value == PromiseValue::Breaks);
    let mut hardships = breaches.flat_map(|cell| &cell.witness).flat_map(|witness| &witness.hardships);
    hardships.any(|hardship| hardship.kind == HardshipKind::Pause)
}

/// Why an event that nobody applied counts as no loss.
const COVERED: &str = "No invariant broke only because a later event of that order carried all of its state.";

fn dropped(seen: &Seen) -> Option<String> {
    let [ack, crash] =
        seen.caveats.dropped.iter().find(|[ack, _]| seen.mishaps.is_nowhere(operation(ack)))?;
    Some(format!(
        "{} acknowledged {} [{}] and crashed before it had applied it [{}], and nobody ever did. {COVERED}",
        who(ack),
        operation(ack),
        ack.seq,
        crash.seq
    ))
}

/// The first event that was taken for an old one, if nobody applied it later.
pub(super) fn turned_away(seen: &Seen) -> Option<String> {
    let [shown, left] = seen.sight(Counted::TurnedAway)?.first.as_slice() else { return None };
    let why = if compares_stamps(left) { ", because its time stamp was no later" } else { "" };
    seen.mishaps.is_nowhere(operation(left)).then(|| {
        format!(
            "{} threw {} away [{}]{why}, though it is newer than {}, which the view showed [{}]. {COVERED}",
            who(left),
            operation(left),
            left.seq,
            operation(shown),
            shown.seq
        )
    })
}

fn overrun(seen: &Seen) -> Option<String> {
    let [grant, write] = seen.caveats.overrun.as_ref()?;
    Some(format!(
        "{} wrote [{}] after its lease had run out [{}], and did not notice. That nothing broke was luck: a lease that has run out keeps nobody away.",
        who(write),
        write.seq,
        grant.seq
    ))
}

fn dead_letter(seen: &Seen) -> Option<String> {
    let (message, seq) = seen.mishaps.left_letter()?;
    Some(format!(
        "{message} went to the dead letters [{seq}] and is still there: no invariant counts it as lost, and it waits for a person."
    ))
}
