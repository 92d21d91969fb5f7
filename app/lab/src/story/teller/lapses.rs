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
            Event::LeaseGranted { lease, .. } => {
                let is_it = |grant: &Entry| matches!(&grant.event, Event::LeaseGranted { lease: held, .. } if held == lease);
                let before = self.holders.iter().find(|(_, grant)| is_it(grant));
                let before = before.map(|(holder, _)| holder.clone());
                if let Some(before) = before.filter(|before| before != actor) {
                    self.holders.remove(&before);
                    self.run_out.insert(before, entry.clone());
                }
                self.run_out.remove(actor);
                self.leased.insert(actor.clone());
                self.holders.insert(actor.clone(), entry.clone());
            }
            Event::LeaseReleased(LeaseReleased { was_held, no_majority, .. }) => {
                let grant = self.holders.remove(actor);
                self.run_out.remove(actor);
                let is_gone = !was_held && no_majority.is_none();
                let first = self.stood_holding.as_ref().filter(|pause| pause.actor == entry.actor);
                let since = grant.filter(|_| is_gone).map_or(u64::MAX, |grant| grant.seq);
                if let Some(pause) =
                    first.into_iter().chain(self.stood.get(actor)).find(|pause| pause.seq > since)
                {
                    self.slept_over.entry(pause.seq).or_insert(entry.seq);
                }
            }
            Event::Paused { .. } if !self.seen.caveats.leases.is_too_short(entry) => {
                self.stood_still(actor, entry)
            }
            // What it is handed afterwards it has not slept over.
            Event::Delivered { .. } => drop(self.stood.remove(actor)),
            Event::OperationBegan { .. } | Event::TransactionBegan { .. } | Event::Conflict { .. } => {
                self.readers.remove(actor);
            }
            Event::Read { .. } if self.readers.insert(actor.clone()) => self.reads_anew(actor),
            Event::Rebalanced(_) => self.moved = Some(entry.clone()),
            Event::Wrote { .. } | Event::Stored { .. } | Event::Published { .. } | Event::Committed
                if is_wanted =>
            {
                // A relay has a whole batch in hand.
                let is_of_it = |pause: &&Entry| {
                    pause.operation.is_none() || pause.operation == entry.operation || is_relay(entry)
                };
                let pause = self.stood.get(actor).filter(is_of_it);
                let is_old_owner = |moved: &&Entry| matches!(&moved.event, Event::Rebalanced(change) if change.from == *actor);
                let moved = self.moved.as_ref().filter(is_old_owner);
                let next = self.run_out.get(actor);
                self.lapses.insert(entry.seq, pause.into_iter().chain(moved).chain(next).cloned().collect());
            }
            _ => {}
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

    /// What somebody reads after a standstill it has not slept over, unless it had a lease or a partition to lose.
    fn reads_anew(&mut self, actor: &Text) {
        if !self.leased.contains(actor) && !self.seen.consumers.iter().any(|other| actor == other) {
            self.stood.remove(actor);
        }
    }

    /// Keeps who stood still, and whether a lease ran out over it. Its entry stands at its end.
    fn stood_still(&mut self, actor: &Text, entry: &Entry) {
        self.stood.insert(actor.clone(), entry.clone());
        let waited = self.waited_in_vain(entry);
        self.waited_for.extend(waited);
        let (grant, next) = (self.holders.get(actor), self.run_out.get(actor));
        let is_over = |grant: &&Entry| matches!(grant.event, Event::LeaseGranted { until_us: Some(until), .. } if until <= entry.at_us);
        if let Some(shown) = next.or_else(|| grant.filter(is_over)) {
            self.slept_over.insert(entry.seq, shown.seq);
        }
        if grant.or(next).is_some() {
            self.stood_leased.insert(entry.seq);
            self.stood_holding.get_or_insert_with(|| entry.clone());
        }
    }
}
