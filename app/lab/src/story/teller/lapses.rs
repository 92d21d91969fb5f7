//! What happened to somebody without its knowing: a standstill, and the loss of a lease or a partition.

use super::Teller;
use crate::checks::mail::is_relay;
use crate::event::{Entry, Event, LeaseReleased, Text};

impl Teller<'_> {
    /// Keeps what may have taken somebody's lease or partition away without its knowing.
    pub(super) fn lapse(&mut self, entry: &Entry) {
        let Some(actor) = &entry.actor else { return };
        let is_wanted = self.is_late_commit(actor, entry) || self.wanted.contains(&entry.seq);
        match &entry.event {
            Event::LeaseGranted { lease, until_us, .. } => self.granted(actor, entry, lease, *until_us),
            Event::LeaseReleased(LeaseReleased { was_held, no_majority, .. }) => {
                self.run_out.remove(actor);
                if self.holders.remove(actor).is_some() && !was_held && no_majority.is_none() {
                    self.session_ended(actor, entry);
                }
            }
            Event::Paused { for_us } if !self.seen.caveats.leases.is_too_short(entry) => {
                self.stood_still(actor, entry, *for_us)
            }
            Event::Delivered { .. } => self.handed(actor, entry, is_wanted),
            Event::OperationBegan { .. } | Event::TransactionBegan { .. } | Event::Conflict { .. } => {
                self.readers.remove(actor);
            }
            Event::Read { .. } if self.readers.insert(actor.clone()) => self.reads_anew(actor),
            // What was left over in the partition has not come to its new owner.
            Event::DeadLettered(_) | Event::NothingThere => drop(self.taken_over.remove(actor)),
            Event::Rebalanced(change) => {
                self.taken_over.insert(change.to.clone(), entry.clone());
                self.moved = Some(entry.clone());
            }
            Event::Wrote { .. } | Event::Stored { .. } | Event::Published { .. } | Event::Committed
                if is_wanted =>
            {
                // A relay has a whole batch in hand.
                let is_of_it = |pause: &&Entry| {
                    pause.operation.is_none() || pause.operation == entry.operation || is_relay(entry)
                };
                let pauses =
                    [&self.stood_in_lease, &self.stood].map(|stood| stood.get(actor).filter(is_of_it));
                let is_old_owner = |moved: &&Entry| matches!(&moved.event, Event::Rebalanced(change) if change.from == *actor);
                let moved = self.moved.as_ref().filter(is_old_owner);
                let next = self.run_out.get(actor);
                self.lapses.insert(
                    entry.seq,
                    pauses.into_iter().flatten().chain(moved).chain(next).cloned().collect(),
                );
            }
            _ => {}
        }
    }

    /// Whoever had the lease before has lost it.
    fn granted(&mut self, actor: &Text, grant: &Entry, lease: &Text, until_us: Option<u64>) {
        let is_it =
            |held: &Entry| matches!(&held.event, Event::LeaseGranted { lease: name, .. } if name == lease);
        let before = self.holders.iter().find(|(_, held)| is_it(held)).map(|(holder, _)| holder.clone());
        if let Some(before) = before.filter(|before| before != actor) {
            self.holders.remove(&before);
            self.session_ended(&before, grant);
            self.run_out.insert(before, grant.clone());
        }
        self.run_out.remove(actor);
        self.stood_in_lease.remove(actor);
        self.leased.insert(actor.clone(), until_us);
        self.holders.insert(actor.clone(), grant.clone());
    }

    /// An entry shows that somebody's lease is gone. If that was to last as long as its session, a standstill has ended it.
    fn session_ended(&mut self, actor: &Text, shown: &Entry) {
        if let Some(pause) = self.stood_in_lease.get(actor).filter(|_| self.until_us(actor).is_none()) {
            self.slept_over.entry(pause.seq).or_insert(shown.seq);
        }
    }

    /// What somebody is handed after a standstill it has not slept over. It may come because its partition has changed hands.
    fn handed(&mut self, actor: &Text, delivery: &Entry, is_cited: bool) {
        self.stood.remove(actor);
        self.stood_in_lease.remove(actor);
        let Some(moved) = self.taken_over.remove(actor).filter(|_| is_cited) else { return };
        if let (Event::Rebalanced(change), Event::Delivered { partition, delivery: 2.., .. }) =
            (&moved.event, &delivery.event)
            && change.partition == *partition
        {
            self.handed_over.insert(delivery.seq, moved);
        }
    }

    /// Whether it commits a cited write, and its lease has run out: that may have happened between the two.
    fn is_late_commit(&mut self, actor: &Text, entry: &Entry) -> bool {
        match entry.event {
            Event::Wrote { committed: false, .. } if self.wanted.contains(&entry.seq) => {
                self.uncommitted.insert(actor.clone(), entry.seq);
            }
            Event::TransactionBegan { .. } => drop(self.uncommitted.remove(actor)),
            Event::Committed if self.run_out.contains_key(actor) => {
                let Some(write) = self.uncommitted.remove(actor) else { return false };
                self.late_commits.insert(write, entry.clone());
                return true;
            }
            _ => {}
        }
        false
    }

    /// What somebody reads after a standstill it has not slept over, unless it had a partition to lose. One that may have cost it
    /// a lease is kept apart.
    fn reads_anew(&mut self, actor: &Text) {
        if !self.seen.consumers.iter().any(|other| actor == other) {
            self.stood.remove(actor);
        }
    }

    /// Keeps who stood still, and whether a lease ran out over it. Its entry stands at its end.
    fn stood_still(&mut self, actor: &Text, entry: &Entry, for_us: u64) {
        self.stood.insert(actor.clone(), entry.clone());
        let waited = self.waited_in_vain(entry);
        self.waited_for.extend(waited);
        if !self.was_in_force(actor, entry.at_us.saturating_sub(for_us)) {
            return;
        }
        let is_over = self.until_us(actor).is_some_and(|until_us| until_us <= entry.at_us);
        if let Some(shown) = self.run_out.get(actor).or_else(|| self.holders.get(actor).filter(|_| is_over)) {
            self.slept_over.insert(entry.seq, shown.seq);
        }
        self.stood_leased.insert(entry.seq);
        self.stood_in_lease.insert(actor.clone(), entry.clone());
        let did_harm = |pause: &Entry| self.slept_over.contains_key(&pause.seq);
        if self.stood_holding.as_ref().is_none_or(|first| did_harm(entry) && !did_harm(first)) {
            self.stood_holding = Some(entry.clone());
        }
    }

    /// When somebody's latest lease ends, if it has an end of its own.
    fn until_us(&self, actor: &Text) -> Option<u64> {
        *self.leased.get(actor)?
    }

    /// Whether the lease that somebody believes to have was still in force at a moment.
    fn was_in_force(&self, actor: &Text, at_us: u64) -> bool {
        let next = self.run_out.get(actor);
        let believes = next.is_some() || self.holders.contains_key(actor);
        believes
            && match self.until_us(actor) {
                Some(until_us) => at_us < until_us,
                // An earlier standstill that counts has ended its session.
                None => {
                    !self.stood_in_lease.contains_key(actor) && next.is_none_or(|next| at_us < next.at_us)
                }
            }
    }
}
