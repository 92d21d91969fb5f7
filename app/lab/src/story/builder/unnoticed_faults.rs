//! Tracks faults that an actor cannot notice: a process pause, and the loss of a lease or partition.

use std::collections::{BTreeMap, BTreeSet};

use super::lease_terms::Tenures;
use crate::checks::mail::is_relay;
use crate::journal::event::{Entry, Event, LeaseReleased, Text};

/// Follows what each actor has missed, and keeps it where the verdict cites what that actor did next.
#[derive(Debug, Default)]
pub(super) struct Lapses {
    /// By cited entry: the standstill, or the loss of a partition or a lease, before somebody did this without knowing of it.
    pub before: BTreeMap<u64, Vec<Entry>>,
    /// By cited delivery: the change of owner by which its message came once more.
    pub handed_over: BTreeMap<u64, Entry>,
    /// By cited write: its commit, if the lease had run out by then.
    pub late_commits: BTreeMap<u64, Entry>,
    /// Everybody's lease.
    pub tenures: Tenures,
    /// By actor: when it stood still last.
    stood: BTreeMap<Text, Entry>,
    /// Who has read a row since its operation or its attempt began.
    readers: BTreeSet<Text>,
    /// The latest partition that changed its owner.
    moved: Option<Entry>,
    /// By consumer who was handed nothing since: how it came by its latest partition.
    taken_over: BTreeMap<Text, Entry>,
    /// By actor: its cited write that is not committed yet.
    uncommitted: BTreeMap<Text, u64>,
}

impl Lapses {
    /// Takes one entry into account, in a run with these consumers.
    pub fn see(&mut self, entry: &Entry, is_cited: bool, consumers: &[String]) {
        let Some(actor) = &entry.actor else { return };
        let is_cited = self.is_late_commit(actor, entry, is_cited) || is_cited;
        match &entry.event {
            Event::LeaseGranted { .. } => self.tenures.granted(actor, entry),
            Event::LeaseReleased(LeaseReleased { was_held, no_majority, .. }) => {
                self.tenures.released(actor, entry, !was_held && no_majority.is_none());
            }
            Event::Paused { for_us } => {
                self.stood.insert(actor.clone(), entry.clone());
                self.tenures.stood_still(actor, entry, *for_us);
            }
            Event::Delivered { .. } => self.handed(actor, entry, is_cited),
            Event::OperationBegan { .. } | Event::TransactionBegan { .. } | Event::Conflict { .. } => {
                self.readers.remove(actor);
            }
            // What somebody reads after a standstill it has not slept over, unless it had a partition to lose.
            Event::Read { .. }
                if self.readers.insert(actor.clone()) && !consumers.iter().any(|other| actor == other) =>
            {
                self.stood.remove(actor);
            }
            // What was left over in the partition has not come to its new owner.
            Event::DeadLettered(_) | Event::NothingThere => drop(self.taken_over.remove(actor)),
            Event::Rebalanced(change) => {
                self.taken_over.insert(change.to.clone(), entry.clone());
                self.moved = Some(entry.clone());
            }
            Event::Wrote { .. } | Event::Stored { .. } | Event::Published { .. } | Event::Committed
                if is_cited =>
            {
                self.before.insert(entry.seq, self.missed(actor, entry));
            }
            _ => {}
        }
    }

    /// What somebody does not know of as it does this.
    fn missed(&self, actor: &Text, act: &Entry) -> Vec<Entry> {
        // A relay has a whole batch in hand.
        let is_of_it =
            |pause: &&Entry| pause.operation.is_none() || pause.operation == act.operation || is_relay(act);
        let pauses = self.tenures.standstill(actor).into_iter().chain(self.stood.get(actor)).filter(is_of_it);
        let was_its =
            |moved: &&Entry| matches!(&moved.event, Event::Rebalanced(change) if change.from == *actor);
        let moved = self.moved.as_ref().filter(was_its);
        pauses.chain(moved).chain(self.tenures.lost_by(actor)).cloned().collect()
    }

    /// What somebody is handed after a standstill it has not slept over. It may come because its partition has changed hands.
    fn handed(&mut self, actor: &Text, delivery: &Entry, is_cited: bool) {
        self.stood.remove(actor);
        self.tenures.forget_standstill(actor);
        let Some(moved) = self.taken_over.remove(actor).filter(|_| is_cited) else { return };
        if let (Event::Rebalanced(change), Event::Delivered { partition, delivery: 2.., .. }) =
            (&moved.event, &delivery.event)
            && change.partition == *partition
        {
            self.handed_over.insert(delivery.seq, moved);
        }
    }

    /// Whether it commits a cited write, and its lease has run out: that may have happened between the two.
    fn is_late_commit(&mut self, actor: &Text, entry: &Entry, is_cited: bool) -> bool {
        match entry.event {
            Event::Wrote { committed: false, .. } if is_cited => {
                self.uncommitted.insert(actor.clone(), entry.seq);
            }
            Event::TransactionBegan { .. } => drop(self.uncommitted.remove(actor)),
            Event::Committed if self.tenures.lost_by(actor).is_some() => {
                let Some(write) = self.uncommitted.remove(actor) else { return false };
                self.late_commits.insert(write, entry.clone());
                return true;
            }
            _ => {}
        }
        false
    }
}
