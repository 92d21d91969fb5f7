//! Draws each lease as a span and each fenced write as a mark.

use std::collections::BTreeMap;

use super::{FoldedRun, MarkKind, Span, SpanKind};
use crate::journal::event::{Entry, Event, FenceRaised, LeaseReleased, Text};

/// The SQL fragment with which an UPDATE also sets the row's fence.
const RAISES_FENCE: &str = ", fence = ";

/// The state of a run's lock service, and what its clients believe.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Leases {
    /// The lock service's name in a spec.
    pub service: String,
    /// Whether any actor uses it, now or later in the run.
    pub is_used: bool,
    /// For each lease, its holder's lane and the run time at which it expires.
    pub(super) ends: BTreeMap<Text, (usize, u64)>,
    /// For each actor lane, the token that it was granted and has not released.
    believed: BTreeMap<usize, u64>,
    /// The entries that are responses of the lock service, in order; at most one for each mark.
    answers: Vec<u64>,
    /// The entries that raised a fence, in order, each with its token; at most one for each mark.
    fences: Vec<(u64, i64)>,
    /// The value of each row's fence.
    fence_values: BTreeMap<Text, i64>,
    /// For each lease, the latest token and the run time at which it expires.
    latest: BTreeMap<Text, (i64, u64)>,
    /// The entries in which a release succeeded although the lease had expired, in order.
    overdue: Vec<u64>,
    /// The last entries of the leases that expired or were taken away, in order.
    lost: Vec<u64>,
    /// The fences that open transactions have raised: the actor's lane, the entry, the row and the previous value.
    uncommitted: Vec<(usize, u64, Text, i64)>,
}

impl Leases {
    /// Whether an entry is a response from the lock service.
    pub fn answered(&self, seq: u64) -> bool {
        self.answers.binary_search(&seq).is_ok()
    }

    /// Returns the token to which an entry raised a fence, if it raised one.
    pub fn fence(&self, seq: u64) -> Option<i64> {
        self.fences.binary_search_by_key(&seq, |(seq, _)| *seq).ok().map(|index| self.fences[index].1)
    }

    /// Whether any fence has been raised.
    pub fn has_fences(&self) -> bool {
        !self.fences.is_empty()
    }

    /// Whether an entry releases an expired lease that no other actor had taken.
    pub fn was_overdue(&self, seq: u64) -> bool {
        self.overdue.binary_search(&seq).is_ok()
    }

    /// Returns the lanes of the lease holders, according to the lock service.
    pub fn holders(&self) -> impl Iterator<Item = usize> {
        self.ends.iter().map(|(_, (lane, _))| *lane)
    }

    /// The token that a lane's actor believes it holds. It is not notified when its lease expires.
    pub fn believed(&self, actor: usize) -> Option<u64> {
        self.believed.get(&actor).copied()
    }

    /// Whether the run has more than one lease. Each lease has its own tokens.
    pub fn are_several(&self) -> bool {
        self.latest.iter().nth(1).is_some()
    }

    /// Whether a lease ended without a release.
    fn was_lost(&self, lease: &Span) -> bool {
        lease.to_seq.is_some_and(|last| self.lost.binary_search(&last).is_ok())
    }

    /// Whether a lease expired at a known time, between its last entry and the next one.
    pub fn ran_out(&self, lease: &Span) -> bool {
        self.have_expiry() && self.was_lost(lease)
    }

    /// Whether a grant has an end time. Otherwise it lasts as long as a session, which ends without notice.
    fn have_expiry(&self) -> bool {
        self.latest.iter().any(|(_, (_, until_us))| *until_us != u64::MAX)
    }

    /// Ends an actor's transaction, and reverts its fences unless it committed.
    pub(super) fn end_transaction(&mut self, lane: usize, committed: bool) {
        while let Some(index) = self.uncommitted.iter().rposition(|(of, ..)| *of == lane) {
            let (_, raised, row, before) = self.uncommitted.remove(index);
            if !committed {
                self.fences.retain(|(seq, _)| *seq != raised);
                self.fence_values.insert(row, before);
            }
        }
    }

    fn observe(&mut self, lane: usize, entry: &Entry, is_open: bool) {
        match &entry.event {
            Event::LeaseGranted { lease, token, until_us } => {
                self.believed.insert(lane, u64::try_from(*token).unwrap_or_default());
                self.latest.insert(lease.clone(), (*token, until_us.unwrap_or(u64::MAX)));
            }
            Event::LeaseReleased(LeaseReleased { lease, token, was_held: true, .. }) => {
                self.believed.remove(&lane);
                let began_us = entry.began_us.unwrap_or(entry.at_us);
                let is_over = |(latest, until_us): &(i64, u64)| latest == token && *until_us < began_us;
                self.overdue.extend(self.latest.get(lease).is_some_and(is_over).then_some(entry.seq));
            }
            Event::LeaseRefused { .. } | Event::LeaseReleased(_) => {
                self.believed.remove(&lane);
            }
            Event::Crashed => {
                self.believed.remove(&lane);
                return;
            }
            Event::FenceRaised(FenceRaised { row, token, found: Some(_) }) => {
                return self.raise(&row.key, *token, entry, is_open.then_some(lane));
            }
            // If the write itself raises the fence, only its SQL shows that.
            Event::Wrote { row, .. } if entry.sql.iter().any(|sql| sql.text.contains(RAISES_FENCE)) => {
                let token = self.believed(lane).and_then(|token| i64::try_from(token).ok());
                return self.raise(&row.key, token.unwrap_or_default(), entry, is_open.then_some(lane));
            }
            _ => return,
        }
        self.is_used = true;
        self.answers.push(entry.seq);
    }

    /// Raises a row's fence. `open` is the actor's lane if it is in a transaction.
    fn raise(&mut self, row: &Text, token: i64, entry: &Entry, open: Option<usize>) {
        let before = self.fence_values.get(row).copied().unwrap_or_default();
        if token > before {
            if let Some(lane) = open {
                self.uncommitted.push((lane, entry.seq, row.clone(), before));
            }
            self.fence_values.insert(row.clone(), token);
            self.fences.push((entry.seq, token));
        }
    }
}

impl FoldedRun {
    /// Takes a response from the lock service. A lease ends at its release, its expiry or the next grant, whichever
    /// is first.
    pub(super) fn see_lease(&mut self, lane: usize, entry: &Entry) {
        let is_open = self.ongoing(lane, &[SpanKind::Transaction]).is_some();
        self.leases.observe(lane, entry, is_open);
        match &entry.event {
            Event::LeaseGranted { lease, token, until_us } => {
                self.end_lease(lease, entry);
                let span = Span {
                    kind: SpanKind::Lease,
                    from_us: entry.at_us,
                    to_us: None,
                    seq: entry.seq,
                    from_seq: entry.seq,
                    to_seq: None,
                    label: lease_label(lease).into(),
                    attempt: u64::try_from(*token).unwrap_or_default(),
                };
                self.begin(lane, span);
                self.leases.ends.insert(lease.clone(), (lane, until_us.unwrap_or(u64::MAX)));
            }
            Event::LeaseReleased(LeaseReleased { lease, freed: Some(freed), .. })
                if self.leases.latest.get(lease).is_some_and(|(token, _)| *token == freed.token) =>
            {
                self.end_lease(lease, entry);
            }
            // In a live run, the next holder's grant may be recorded before this release, and must not be ended by it.
            Event::LeaseReleased(LeaseReleased { lease, no_majority: None, .. })
                if self.leases.ends.get(lease).is_some_and(|(holder, _)| *holder == lane) =>
            {
                self.end_lease(lease, entry);
            }
            _ => self.expire_leases(entry),
        }
    }

    /// Returns the token of the lease that a lane's actor holds now.
    pub fn token(&self, actor: usize) -> Option<u64> {
        self.ongoing(actor, &[SpanKind::Lease]).map(|span| span.attempt)
    }

    /// The holder's pause from which it is unknown whether a lease was still held. For a session lease, only a
    /// successful release shows that it was.
    pub fn doubt(&self, actor: usize, lease: &Span) -> Option<Span> {
        if self.leases.have_expiry() || lease.to_seq.is_some() && !self.leases.was_lost(lease) {
            return None;
        }
        let is_during_lease = |span: &Span| {
            span.kind == SpanKind::Stall
                && (lease.seq..lease.to_seq.unwrap_or(u64::MAX)).contains(&span.from_seq)
        };
        let since = self.lanes[actor].spans.iter().rev().take_while(|span| span.seq > lease.seq);
        since
            .filter(|span| is_during_lease(span))
            .last()
            .cloned()
            .or_else(|| self.standstill(actor).filter(is_during_lease))
    }

    /// Whether a lane's actor may have lost its lease unnoticed.
    pub fn is_in_doubt(&self, actor: usize) -> bool {
        self.ongoing(actor, &[SpanKind::Lease]).is_some_and(|lease| self.doubt(actor, lease).is_some())
    }

    /// Ends the current holder's lease.
    fn end_lease(&mut self, lease: &str, entry: &Entry) {
        self.waits.lease_is_free(lease);
        let Some((lane, until_us)) = self.leases.ends.remove(lease) else { return };
        let label = lease_label(lease);
        let it = |span: &Span| span.kind == SpanKind::Lease && span.label == label;
        if let Some(span) = self.take_open_span(lane, it) {
            span.to_us = Some(entry.at_us.min(until_us));
            // On an axis of entries, an expired lease must not extend to the next entry, which may be much later.
            let last = entry.seq - u64::from(until_us < entry.at_us);
            span.to_seq = Some(last);
            let is_released =
                matches!(entry.event, Event::LeaseReleased(LeaseReleased { was_held: true, .. }));
            if until_us < entry.at_us || until_us == u64::MAX && !is_released {
                self.leases.lost.push(last);
            }
        }
    }

    fn expire_leases(&mut self, entry: &Entry) {
        let over = self.leases.ends.iter().filter(|(_, (_, until_us))| *until_us <= entry.at_us);
        let over: Vec<Text> = over.map(|(lease, _)| lease.clone()).collect();
        over.iter().for_each(|lease| self.end_lease(lease, entry));
    }
}

fn lease_label(lease: &str) -> String {
    format!("the lease of {lease}")
}

/// Returns the mark kind, label and row for an event about a lease or a fence.
pub(super) fn shape(event: &Event) -> Option<(MarkKind, String, Option<String>)> {
    Some(match event {
        Event::LeaseGranted { token, .. } => (MarkKind::Begin, format!("lease {token}"), None),
        Event::LeaseRefused { no_majority: Some(_), .. } => (MarkKind::Unreached, "no majority".into(), None),
        Event::LeaseRefused { .. } => (MarkKind::Wait, "waits".into(), None),
        Event::LeaseReleased(LeaseReleased { was_held: true, .. }) => {
            (MarkKind::Begin, "lease released".into(), None)
        }
        Event::LeaseReleased(LeaseReleased { no_majority: Some(_), .. }) => {
            (MarkKind::Unreached, "no majority".into(), None)
        }
        Event::LeaseReleased(LeaseReleased { freed: Some(freed), .. }) => {
            (MarkKind::Note, format!("releases {}'s lease", freed.holder), None)
        }
        Event::LeaseReleased(_) => (MarkKind::Note, "lease had expired".into(), None),
        Event::FenceRaised(FenceRaised { row, found: Some(found), .. }) => {
            (MarkKind::Read, found.amount.to_string(), Some(row.to_string()))
        }
        Event::FenceRaised(FenceRaised { row, token, found: None }) | Event::Fenced { row, token } => {
            (MarkKind::Conflict, format!("token {token} is too old"), Some(row.to_string()))
        }
        Event::Paused { .. } => (MarkKind::Stall, "pause ends".into(), None),
        _ => return None,
    })
}

#[cfg(test)]
mod tests;
