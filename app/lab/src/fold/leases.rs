//! How leases and fences look: who holds a lease is a span, whatever the fence refuses a mark.

use super::{MarkKind, Span, SpanKind, Stage};
use crate::event::{Entry, Event, Text};
use crate::sorted::Sorted;

/// How a statement sets a row's fence beside its other columns.
const RAISES_FENCE: &str = ", fence = ";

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
    /// By row: how high its fence stands.
    heights: Sorted<Text, i64>,
    /// By lease: the token that was granted last, and the run time at which it runs out.
    latest: Sorted<Text, (i64, u64)>,
    /// The entries in which a lease was given back after its time, and taken all the same; in order.
    overdue: Vec<u64>,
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

    /// Whether any fence has been raised.
    pub fn has_fences(&self) -> bool {
        !self.fences.is_empty()
    }

    /// Whether an entry gives back a lease that had run out, and that nobody else had taken.
    pub fn was_overdue(&self, seq: u64) -> bool {
        self.overdue.binary_search(&seq).is_ok()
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
            Event::LeaseGranted { lease, token, until_us } => {
                self.believed.insert(lane, u64::try_from(*token).unwrap_or_default());
                self.latest.insert(lease.clone(), (*token, until_us.unwrap_or(u64::MAX)));
            }
            Event::LeaseReleased { lease, token, was_held: true, .. } => {
                self.believed.remove(&lane);
                let began_us = entry.began_us.unwrap_or(entry.at_us);
                let is_over = |(latest, until_us): &(i64, u64)| latest == token && *until_us < began_us;
                self.overdue.extend(self.latest.get(lease).is_some_and(is_over).then_some(entry.seq));
            }
            Event::LeaseRefused { .. } | Event::LeaseReleased { .. } => {
                self.believed.remove(&lane);
            }
            Event::Crashed => {
                self.believed.remove(&lane);
                return;
            }
            Event::FenceRaised { row, token, found: Some(_) } => return self.raise(&row.key, *token, entry),
            // A write that raises the fence itself says so in its statement alone.
            Event::Wrote { row, .. } if entry.sql.iter().any(|sql| sql.text.contains(RAISES_FENCE)) => {
                let token = self.believed(lane).and_then(|token| i64::try_from(token).ok());
                return self.raise(&row.key, token.unwrap_or_default(), entry);
            }
            _ => return,
        }
        self.is_used = true;
        self.answers.push(entry.seq);
    }

    fn raise(&mut self, row: &Text, token: i64, entry: &Entry) {
        if token > self.heights.get(row).copied().unwrap_or_default() {
            self.heights.insert(row.clone(), token);
            self.fences.push((entry.seq, token));
        }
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
            // In a live run the next one's grant may be written down first: that lease is not the one that is given back.
            Event::LeaseReleased { lease, no_majority: None, .. }
                if self.leases.ends.get(lease).is_some_and(|(holder, _)| *holder == lane) =>
            {
                self.end_lease(lease, entry);
            }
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

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::LaneKind;
    use super::*;

    /// Entry n is at n milliseconds; the actors are `a` and `b`.
    fn stage(deeds: &[(&str, Value)]) -> Stage {
        let mut stage = Stage::default();
        ["a", "b"].into_iter().for_each(|actor| stage.add_lane(actor, LaneKind::Actor));
        for (seq, (actor, event)) in (1_u64..).zip(deeds) {
            let sql = json!([{ "text": event["sql"].as_str().unwrap_or_default() }]);
            let mut event = event.clone();
            event.as_object_mut().unwrap().remove("sql");
            let entry = json!({ "seq": seq, "at_us": seq * 1_000, "wall_us": 0, "actor": actor, "event": event, "sql": sql });
            stage.see(&serde_json::from_value(entry).unwrap());
        }
        stage
    }

    fn granted(token: i64, until_us: Option<u64>) -> Value {
        json!({ "type": "lease-granted", "lease": "it", "token": token, "until_us": until_us })
    }

    fn released(token: i64, was_held: bool) -> Value {
        json!({ "type": "lease-released", "lease": "it", "token": token, "was_held": was_held })
    }

    #[test]
    fn a_release_that_is_written_down_behind_the_next_grant_ends_no_other_lease_and_is_not_overdue() {
        for until_us in [None, Some(9_000)] {
            let stage =
                stage(&[("a", granted(1, until_us)), ("b", granted(2, until_us)), ("a", released(1, true))]);
            assert_eq!([stage.token(0), stage.token(1)], [None, Some(2)]);
            assert!(!stage.leases.was_overdue(3));
        }
    }

    #[test]
    fn only_a_lease_with_an_end_of_its_own_is_given_back_overdue() {
        let is_overdue =
            |until_us| stage(&[("a", granted(1, until_us)), ("a", released(1, true))]).leases.was_overdue(2);
        assert_eq!([Some(1_500), Some(2_500), None].map(is_overdue), [true, false, false]);
    }

    #[test]
    fn a_lease_is_over_when_its_holder_hears_that_it_is_gone() {
        assert_eq!(stage(&[("a", granted(1, None)), ("a", released(1, false))]).token(0), None);
    }

    #[test]
    fn a_fence_is_named_where_it_rises_by_a_read_or_by_a_write() {
        let (row, now) =
            (json!({ "table": "stock", "key": "x" }), json!({ "amount": 1, "version": 1, "last_op": "" }));
        let raised = json!({ "type": "fence-raised", "row": row, "token": 1, "found": now });
        let wrote = |sql: &str| json!({ "type": "wrote", "row": row, "overwrote": "setup", "now": now, "basis": "statement", "committed": true, "sql": sql });
        let stage = stage(&[
            ("a", raised.clone()),
            ("a", raised),
            ("b", granted(2, None)),
            ("b", wrote("update stock set quantity = $1 where fence = $2")),
            ("b", wrote("update stock set quantity = $1, fence = $2 where fence <= $2")),
        ]);
        assert_eq!([1, 2, 4, 5].map(|seq| stage.leases.fence(seq)), [Some(1), None, None, Some(2)]);
    }
}
