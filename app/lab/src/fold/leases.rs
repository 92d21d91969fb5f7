//! How leases and fences look: who holds a lease is a span, whatever the fence refuses a mark.

use super::{MarkKind, Span, SpanKind, Stage};
use crate::event::{Entry, Event, Text};
use crate::sorted::Sorted;

/// The lock service of a run: what it knows, and what its clients believe.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Leases {
    /// Which lock service it is, by its name in a spec.
    pub service: String,
    /// Whether anybody asks it, now or later in the run.
    pub is_used: bool,
    /// By lease: the lane of its holder, and the run time at which it runs out.
    pub(super) ends: Sorted<Text, (usize, u64)>,
    /// By actor's lane: the token of the lease that it was granted and has not given back.
    believed: Sorted<usize, u64>,
    /// The entries in which it answered, in order; no more than there are marks.
    answers: Vec<u64>,
    /// The entries that raised a fence, in order, each with its token; no more than there are marks.
    fences: Vec<(u64, i64)>,
}

impl Leases {
    /// Whether an entry tells of an answer of the lock service.
    pub fn answered(&self, seq: u64) -> bool {
        self.answers.binary_search(&seq).is_ok()
    }

    /// The token to which an entry has raised a fence, if it did that.
    pub fn fence(&self, seq: u64) -> Option<i64> {
        self.fences.binary_search_by_key(&seq, |(seq, _)| *seq).ok().map(|place| self.fences[place].1)
    }

    /// The lanes of those who have a lease, as far as the lock service knows.
    pub fn holders(&self) -> impl Iterator<Item = usize> {
        self.ends.iter().map(|(_, (lane, _))| *lane)
    }

    /// The token that the actor of a lane goes by: nobody tells it when its lease is gone.
    pub fn believed(&self, actor: usize) -> Option<u64> {
        self.believed.get(&actor).copied()
    }

    fn see(&mut self, lane: usize, entry: &Entry) {
        match &entry.event {
            Event::LeaseGranted { token, .. } => {
                self.believed.insert(lane, u64::try_from(*token).unwrap_or_default());
            }
            Event::LeaseRefused { .. } | Event::LeaseReleased { .. } => {
                self.believed.remove(&lane);
            }
            Event::Crashed => {
                self.believed.remove(&lane);
                return;
            }
            Event::FenceRaised { token, found: Some(_), .. } => return self.fences.push((entry.seq, *token)),
            _ => return,
        }
        self.is_used = true;
        self.answers.push(entry.seq);
    }
}

impl Stage {
    /// Takes what a lock service said. A lease ends when it is given back, when somebody else gets it, or when its
    /// time has come, whichever is first.
    pub(super) fn see_lease(&mut self, lane: usize, entry: &Entry) {
        self.leases.see(lane, entry);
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
            Event::LeaseReleased { lease, was_held: true, .. } => self.end_lease(lease, entry),
            _ => self.let_leases_run_out(entry),
        }
    }

    /// The token of the lease that the actor of a lane has at the moment.
    pub fn token(&self, actor: usize) -> Option<u64> {
        self.ongoing(actor, &[SpanKind::Lease]).map(|span| span.attempt)
    }

    /// Whoever has it, has it no longer.
    fn end_lease(&mut self, lease: &str, entry: &Entry) {
        self.waits.lease_is_free(lease);
        let Some((lane, until_us)) = self.leases.ends.remove(lease) else { return };
        let label = lease_label(lease);
        let it = |span: &Span| span.kind == SpanKind::Lease && span.label == label;
        if let Some(span) = self.take_unfinished(lane, it) {
            span.to_us = Some(entry.at_us.min(until_us));
            // On an axis of entries one that ran out must not reach the entry after that, which may be much later.
            let last = entry.seq - u64::from(until_us < entry.at_us && span.from_seq + 1 < entry.seq);
            span.to_seq = Some(last);
        }
    }

    fn let_leases_run_out(&mut self, entry: &Entry) {
        let over = self.leases.ends.iter().filter(|(_, (_, until_us))| *until_us <= entry.at_us);
        let over: Vec<Text> = over.map(|(lease, _)| lease.clone()).collect();
        over.iter().for_each(|lease| self.end_lease(lease, entry));
    }
}

fn lease_label(lease: &str) -> String {
    format!("the lease of {lease}")
}

/// The shape of an event about a lease or a fence: kind, label and row.
pub(super) fn shape(event: &Event) -> Option<(MarkKind, String, Option<String>)> {
    Some(match event {
        Event::LeaseGranted { token, .. } => (MarkKind::Begin, format!("lease {token}"), None),
        Event::LeaseRefused { no_majority: Some(_), .. } => (MarkKind::Unreached, "no majority".into(), None),
        Event::LeaseRefused { .. } => (MarkKind::Wait, "waits".into(), None),
        Event::LeaseReleased { was_held: true, .. } => (MarkKind::Begin, "lease given back".into(), None),
        Event::LeaseReleased { no_majority: Some(_), .. } => {
            (MarkKind::Unreached, "no majority".into(), None)
        }
        Event::LeaseReleased { .. } => (MarkKind::Note, "the lease was gone".into(), None),
        Event::FenceRaised { row, found: Some(found), .. } => {
            (MarkKind::Read, found.amount.to_string(), Some(row.to_string()))
        }
        Event::FenceRaised { row, token, found: None } | Event::Fenced { row, token } => {
            (MarkKind::Conflict, format!("token {token} is too old"), Some(row.to_string()))
        }
        Event::Paused { .. } => (MarkKind::Stall, "stood still".into(), None),
        _ => return None,
    })
}
