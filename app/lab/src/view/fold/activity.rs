//! Reports what each actor is doing and what each partition holds at one moment.

use super::{Mark, MarkKind, Span, SpanKind, Stage};
use crate::journal::event::{Entry, Event, Redriven, Text};
use crate::spec::names::{STANDS_STILL, UNNOTICED};

/// How many of the latest marks are searched for what an actor has read: a frame must not read a long run.
const MARKS_MAX: usize = 2_000;

/// What an actor is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Doing {
    /// Nothing.
    Nothing,
    /// An operation, or a message.
    Works,
    /// The same inside a transaction.
    InTransaction,
    /// Waits for another actor, or for its next attempt.
    Waits,
    /// Its process is paused.
    Stands,
    /// Its process is dead.
    Dead,
}

/// A message that lies in a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lying {
    /// Its id.
    pub id: String,
    /// Its place in the partition.
    pub offset: u64,
    /// The lane of the consumer that holds it unacknowledged, if any.
    pub with: Option<usize>,
}

impl Stage {
    /// The pause that a lane's actor is in, if the whole run is known or a live run announced it. Its own entry comes
    /// only at its end.
    pub fn standstill(&self, lane: usize) -> Option<Span> {
        if let Some(mark) = self.mark_of(self.lanes[lane].last_seq).filter(|mark| mark.label == STANDS_STILL)
        {
            let (kind, label) = (SpanKind::Stall, Text::default());
            return Some(Span {
                seq: mark.seq,
                attempt: mark.attempt,
                kind,
                label,
                from_us: mark.at_us,
                from_seq: mark.seq,
                to_us: None,
                to_seq: None,
            });
        }
        let lasts = |span: &Span| {
            span.from_us <= self.end_us
                && span.from_seq < self.seq
                && span.to_seq.is_some_and(|to| self.seq < to)
        };
        let (_, span) = self.stalls.iter().find(|(of, span)| *of == lane && lasts(span))?;
        Some(Span { to_us: None, to_seq: None, ..span.clone() })
    }

    /// What the actor of a lane is about, and the words for it: the operation, the message, who holds what it waits for.
    pub fn doing(&self, lane: usize) -> (Doing, String) {
        if self.lanes[lane].last_kind == Some(MarkKind::Crash) {
            return (Doing::Dead, "crashed".into());
        }
        if self.mark_of(self.lanes[lane].last_seq).is_some_and(|mark| mark.label == UNNOTICED) {
            return (Doing::Dead, UNNOTICED.into());
        }
        if self.standstill(lane).is_some() {
            return (Doing::Stands, STANDS_STILL.into());
        }
        if self.lanes[lane].last_kind == Some(MarkKind::Stall) && self.lanes[lane].last_seq == self.seq {
            return (Doing::Stands, "resumes after a pause".into());
        }
        if self.lanes[lane].last_kind == Some(MarkKind::Call) {
            return (Doing::Waits, "waits for a response".into());
        }
        let open = |wanted: &[SpanKind]| self.ongoing(lane, wanted);
        if let Some(span) = open(&[SpanKind::Wait, SpanKind::Pause]) {
            // The actor is not notified that the lease is free.
            let is_in_vain = self.leases.answered(span.seq) && !self.waits.has(&self.lanes[lane].name);
            return (Doing::Waits, if is_in_vain { "waits to retry" } else { &span.label }.to_owned());
        }
        let work = open(&[SpanKind::Operation])
            .or_else(|| self.leases.believed(lane).and(open(&[SpanKind::Lease])))
            .map(|span| span.label.to_string());
        match (open(&[SpanKind::Transaction]), work) {
            (Some(_), work) => (Doing::InTransaction, work.unwrap_or_default()),
            (None, Some(work)) => (Doing::Works, work),
            (None, None) => match self.lanes[lane].last_kind.filter(|_| !self.is_over) {
                Some(MarkKind::Unreached) => (Doing::Waits, "got no response".into()),
                Some(MarkKind::Ack) if self.acks_first => (Doing::Works, "an acknowledged message".into()),
                _ => (Doing::Nothing, String::new()),
            },
        }
    }

    /// What the actor of a lane has read of a row for what it is about, until that has served it; and what the row holds by now,
    /// if that is something else. A write that destroyed another one leaves it there: it is the reason.
    pub fn has_read(&self, lane: usize) -> Option<(&str, Option<i64>)> {
        let began = self.ongoing(lane, &[SpanKind::Operation])?.from_seq;
        let recent = self.marks.iter().rev().take(MARKS_MAX).take_while(|mark| mark.seq >= began);
        let settles = |mark: &&Mark| {
            mark.lane == lane
                && matches!(
                    mark.kind,
                    MarkKind::Read
                        | MarkKind::Write
                        | MarkKind::Conflict
                        | MarkKind::Refused
                        | MarkKind::Retry
                        | MarkKind::Rollback
                )
        };
        let read = recent.into_iter().find(settles).filter(|mark| mark.kind == MarkKind::Read)?;
        let row = read.row_lane?;
        // Other actors cannot see an uncommitted write.
        let open = self.ongoing(row, &[SpanKind::Uncommitted]).map_or(u64::MAX, |span| span.from_seq);
        let now = self.lanes[row].levels.iter().rev().find(|level| level.seq < open);
        // A read of a table finds a row or none; the row count is irrelevant.
        let is_amount = self.rows.contains_key(&self.lanes[row].name) || read.label.starts_with('v');
        let found: Option<i64> = read.label.trim_start_matches('v').parse().ok().filter(|_| is_amount);
        let now = now.map(|level| level.amount).filter(|now| found.is_some_and(|found| found != *now));
        Some((&read.label, now))
    }

    /// What lies in the partition of a lane, in the order of its publication.
    pub fn lying(&self, lane: usize) -> impl Iterator<Item = &Lying> {
        self.lying.get(&lane).into_iter().flatten()
    }

    /// Whether this copy of a message lies in its partition.
    pub(super) fn lies(&self, (queue, offset): (usize, u64), message: &str) -> bool {
        self.lying(queue).any(|lying| lying.offset == offset && lying.id == message)
    }

    /// Takes a copy out of its partition.
    pub(super) fn take_out(&mut self, (queue, offset): (usize, u64)) {
        if let Some(lying) = self.lying.get_mut(&queue)
            && let Some(place) = lying.iter().position(|lying| lying.offset == offset)
        {
            lying.remove(place);
        }
    }

    /// Takes the entries that publish or deliver messages, once their lanes are known.
    pub(super) fn see_lying(&mut self, lane: usize, entry: &Entry) {
        match &entry.event {
            Event::Published { message, offset, .. } => self.lay(&message.id, *offset),
            Event::Redriven(Redriven { message, offset, .. }) => self.lay(message, *offset),
            Event::Delivered { offset, .. } => self.hand(lane, *offset),
            Event::Nacked { message, .. } => self.take_back(lane, Some(message)),
            // The broker redelivers a crashed consumer's messages.
            Event::Crashed => self.take_back(lane, None),
            _ => {}
        }
    }

    fn lay(&mut self, message: &str, offset: u64) {
        if let Some(&queue) = self.queues.get(message) {
            self.lying.entry(queue).or_default().push_back(Lying {
                id: message.to_owned(),
                offset,
                with: None,
            });
        }
    }

    /// Returns this message, or all of an actor's messages, to the broker.
    fn take_back(&mut self, lane: usize, message: Option<&str>) {
        let is_it = |lying: &&mut Lying| {
            lying.with == Some(lane) && message.is_none_or(|message| lying.id == message)
        };
        self.lying.values_mut().flatten().filter(is_it).for_each(|lying| lying.with = None);
    }

    fn hand(&mut self, lane: usize, offset: u64) {
        let queue = self.in_hand.get(&lane).and_then(|(queue, _)| self.lying.get_mut(queue));
        if let Some(lying) = queue.and_then(|queue| queue.iter_mut().find(|lying| lying.offset == offset)) {
            lying.with = Some(lane);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::event::{Fields, Message};
    use crate::view::fold::LaneKind;

    fn message(id: &str) -> Message {
        Message { id: id.into(), key: "order-1".into(), version: 1, body: Fields::new() }
    }

    /// A stage with a publisher and a consumer, after these events.
    fn after(events: Vec<(&str, Event)>) -> Stage {
        let mut stage = Stage::default();
        for actor in ["publisher", "consumer-1"] {
            stage.add_lane(actor, LaneKind::Actor);
        }
        for (seq, (actor, event)) in (1..).zip(events) {
            let json =
                serde_json::json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": actor, "event": event });
            stage.see(&serde_json::from_value(json).unwrap());
        }
        stage
    }

    fn told(stage: &Stage) -> Vec<(&str, bool)> {
        let queue = stage.lane("partition 0").unwrap();
        stage.lying(queue).map(|lying| (lying.id.as_str(), lying.with.is_some())).collect()
    }

    fn put(id: &str, partition: u64, offset: u64) -> (&'static str, Event) {
        ("publisher", Event::Published { message: message(id), partition, offset })
    }

    fn got(id: &str, partition: u64, offset: u64) -> (&'static str, Event) {
        (
            "consumer-1",
            Event::Delivered { message: message(id), partition, offset, delivery: 1, doubled: false },
        )
    }

    fn acked(id: &str) -> (&'static str, Event) {
        ("consumer-1", Event::Acked { message: id.into() })
    }

    /// How many messages a partition's lane says it holds.
    fn level(stage: &Stage, partition: u64) -> i64 {
        let lane = stage.lane(&format!("partition {partition}")).unwrap();
        stage.lanes[lane].levels.last().unwrap().amount
    }

    #[test]
    fn a_delivery_flies_from_the_publication_that_lies_at_its_place() {
        let stage = after(vec![put("a", 0, 0), put("a", 0, 1), got("a", 0, 0)]);
        let flights: Vec<(u64, u64)> =
            stage.flights.iter().map(|arc| (stage.marks[arc.from].seq, stage.marks[arc.to].seq)).collect();
        assert_eq!(flights, [(1, 3)]);
    }

    #[test]
    fn a_message_lies_in_its_partition_from_publication_to_acknowledgement() {
        let mut events = vec![put("a", 0, 0), put("b", 0, 1), got("a", 0, 0)];
        assert_eq!(told(&after(events.clone())), [("a", true), ("b", false)]);
        events.push(acked("a"));
        assert_eq!(told(&after(events)), [("b", false)]);
    }

    #[test]
    fn what_is_put_elsewhere_to_be_tried_again_lies_there_and_not_where_it_was() {
        let mut events = vec![put("a", 0, 0), got("a", 0, 0), put("a", 2, 0), acked("a")];
        let stage = after(events.clone());
        assert_eq!((level(&stage, 0), level(&stage, 2), told(&stage).len()), (0, 1, 0));
        events.extend([got("a", 2, 0), acked("a")]);
        let stage = after(events);
        assert_eq!((level(&stage, 0), level(&stage, 2)), (0, 0));
    }

    #[test]
    fn two_copies_of_a_message_leave_one_after_the_other() {
        let mut events = vec![put("a", 0, 0), put("a", 0, 1), got("a", 0, 0), acked("a"), acked("a")];
        assert_eq!((level(&after(events.clone()), 0), told(&after(events.clone()))), (1, vec![("a", false)]));
        events.extend([got("a", 0, 1), acked("a")]);
        assert_eq!(level(&after(events), 0), 0);
    }

    #[test]
    fn what_a_dead_consumer_had_lies_there_for_others_again() {
        let mut events = vec![put("a", 0, 0), got("a", 0, 0)];
        let consumer = 1;
        assert_eq!(after(events.clone()).doing(consumer), (Doing::Works, "a".into()));
        events.push(("consumer-1", Event::Crashed));
        let stage = after(events);
        assert_eq!((told(&stage), stage.doing(consumer).0), (vec![("a", false)], Doing::Dead));
    }
}
