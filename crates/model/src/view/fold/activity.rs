//! Reports what each actor is doing and what each partition holds at one moment.

use super::{FoldedRun, Mark, MarkKind, Span, SpanKind};
use crate::journal::event::{Entry, Event, Redriven, Text};
use crate::spec::names::{MACHINE_DOWN_LABEL, PAUSED_LABEL};

/// The most recent marks to search for an actor's read, so that drawing a frame never scans a long run.
const MARKS_MAX: usize = 2_000;

/// An actor's current activity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActorActivity {
    /// It is idle.
    Nothing,
    /// It works on an operation or a message.
    Works,
    /// It works inside a transaction.
    InTransaction,
    /// Waits for another actor, or for its next attempt.
    Waits,
    /// Its process is paused.
    Stands,
    /// Its process is dead.
    Dead,
}

/// An unacknowledged message in a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueuedMessage {
    /// Its id.
    pub id: String,
    /// Its offset in the partition.
    pub offset: u64,
    /// The lane of the consumer that holds it unacknowledged, if any.
    pub with: Option<usize>,
}

impl FoldedRun {
    /// Returns the process pause that a lane's actor is in. A pause is recorded at its end, so it is found only if the
    /// whole run is known or a live run announced it.
    pub fn standstill(&self, lane: usize) -> Option<Span> {
        if let Some(mark) = self.mark_of(self.lanes[lane].last_seq).filter(|mark| mark.label == PAUSED_LABEL)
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

    /// Returns an actor's activity with a label: the operation, the message, or the holder that it waits for.
    pub fn doing(&self, lane: usize) -> (ActorActivity, String) {
        if self.lanes[lane].last_kind == Some(MarkKind::Crash) {
            return (ActorActivity::Dead, "crashed".into());
        }
        if self.mark_of(self.lanes[lane].last_seq).is_some_and(|mark| mark.label == MACHINE_DOWN_LABEL) {
            return (ActorActivity::Dead, MACHINE_DOWN_LABEL.into());
        }
        if self.standstill(lane).is_some() {
            return (ActorActivity::Stands, PAUSED_LABEL.into());
        }
        if self.lanes[lane].last_kind == Some(MarkKind::Stall) && self.lanes[lane].last_seq == self.seq {
            return (ActorActivity::Stands, "resumes after a pause".into());
        }
        if self.lanes[lane].last_kind == Some(MarkKind::Call) {
            return (ActorActivity::Waits, "waits for a response".into());
        }
        let open = |wanted: &[SpanKind]| self.ongoing(lane, wanted);
        if let Some(span) = open(&[SpanKind::Wait, SpanKind::Pause]) {
            // The actor is not notified that the lease is free.
            let is_lease_free = self.leases.answered(span.seq) && !self.waits.has(&self.lanes[lane].name);
            return (
                ActorActivity::Waits,
                if is_lease_free { "waits to retry" } else { &span.label }.to_owned(),
            );
        }
        let work = open(&[SpanKind::Operation])
            .or_else(|| self.leases.believed(lane).and(open(&[SpanKind::Lease])))
            .map(|span| span.label.to_string());
        match (open(&[SpanKind::Transaction]), work) {
            (Some(_), work) => (ActorActivity::InTransaction, work.unwrap_or_default()),
            (None, Some(work)) => (ActorActivity::Works, work),
            (None, None) => match self.lanes[lane].last_kind.filter(|_| !self.is_over) {
                Some(MarkKind::Unreached) => (ActorActivity::Waits, "got no response".into()),
                Some(MarkKind::Ack) if self.acks_first => {
                    (ActorActivity::Works, "an acknowledged message".into())
                }
                _ => (ActorActivity::Nothing, String::new()),
            },
        }
    }

    /// Returns the value that an actor read for its current operation and has not used yet, and the row's current value
    /// if that differs. The read stays after a write that loses an update, because it is the cause.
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

    /// Returns the messages in a partition's lane, in the order of publication.
    pub fn lying(&self, lane: usize) -> impl Iterator<Item = &QueuedMessage> {
        self.lying.get(&lane).into_iter().flatten()
    }

    /// Whether this copy of a message is still in its partition.
    pub(super) fn is_in_partition(&self, (queue, offset): (usize, u64), message: &str) -> bool {
        self.lying(queue).any(|lying| lying.offset == offset && lying.id == message)
    }

    /// Takes a copy out of its partition.
    pub(super) fn remove_queued(&mut self, (queue, offset): (usize, u64)) {
        if let Some(lying) = self.lying.get_mut(&queue)
            && let Some(index) = lying.iter().position(|lying| lying.offset == offset)
        {
            lying.remove(index);
        }
    }

    /// Takes the entries that publish or deliver messages, once their lanes are known.
    pub(super) fn see_queued(&mut self, lane: usize, entry: &Entry) {
        match &entry.event {
            Event::Published { message, offset, .. } => self.enqueue(&message.id, *offset),
            Event::Redriven(Redriven { message, offset, .. }) => self.enqueue(message, *offset),
            Event::Delivered { offset, .. } => self.assign_to_consumer(lane, *offset),
            Event::Nacked { message, .. } => self.requeue(lane, Some(message)),
            // The broker redelivers a crashed consumer's messages.
            Event::Crashed => self.requeue(lane, None),
            _ => {}
        }
    }

    fn enqueue(&mut self, message: &str, offset: u64) {
        if let Some(&queue) = self.queues.get(message) {
            self.lying.entry(queue).or_default().push_back(QueuedMessage {
                id: message.to_owned(),
                offset,
                with: None,
            });
        }
    }

    /// Returns this message, or all of an actor's messages, to the broker.
    fn requeue(&mut self, lane: usize, message: Option<&str>) {
        let is_held = |lying: &&mut QueuedMessage| {
            lying.with == Some(lane) && message.is_none_or(|message| lying.id == message)
        };
        self.lying.values_mut().flatten().filter(is_held).for_each(|lying| lying.with = None);
    }

    fn assign_to_consumer(&mut self, lane: usize, offset: u64) {
        let queue = self.last_delivery.get(&lane).and_then(|(queue, _)| self.lying.get_mut(queue));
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
    fn after(events: Vec<(&str, Event)>) -> FoldedRun {
        let mut stage = FoldedRun::default();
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

    fn queued(stage: &FoldedRun) -> Vec<(&str, bool)> {
        let queue = stage.lane("partition 0").unwrap();
        stage.lying(queue).map(|lying| (lying.id.as_str(), lying.with.is_some())).collect()
    }

    fn published(id: &str, partition: u64, offset: u64) -> (&'static str, Event) {
        ("publisher", Event::Published { message: message(id), partition, offset })
    }

    fn delivered(id: &str, partition: u64, offset: u64) -> (&'static str, Event) {
        (
            "consumer-1",
            Event::Delivered { message: message(id), partition, offset, delivery: 1, doubled: false },
        )
    }

    fn acked(id: &str) -> (&'static str, Event) {
        ("consumer-1", Event::Acked { message: id.into() })
    }

    /// Returns the number of messages that a partition's lane shows.
    fn level(stage: &FoldedRun, partition: u64) -> i64 {
        let lane = stage.lane(&format!("partition {partition}")).unwrap();
        stage.lanes[lane].levels.last().unwrap().amount
    }

    #[test]
    fn delivery_links_to_its_own_publication() {
        let stage = after(vec![published("a", 0, 0), published("a", 0, 1), delivered("a", 0, 0)]);
        let flights: Vec<(u64, u64)> =
            stage.flights.iter().map(|arc| (stage.marks[arc.from].seq, stage.marks[arc.to].seq)).collect();
        assert_eq!(flights, [(1, 3)]);
    }

    #[test]
    fn message_is_queued_until_acked() {
        let mut events = vec![published("a", 0, 0), published("b", 0, 1), delivered("a", 0, 0)];
        assert_eq!(queued(&after(events.clone())), [("a", true), ("b", false)]);
        events.push(acked("a"));
        assert_eq!(queued(&after(events)), [("b", false)]);
    }

    #[test]
    fn retry_moves_message_to_other_partition() {
        let mut events = vec![published("a", 0, 0), delivered("a", 0, 0), published("a", 2, 0), acked("a")];
        let stage = after(events.clone());
        assert_eq!((level(&stage, 0), level(&stage, 2), queued(&stage).len()), (0, 1, 0));
        events.extend([delivered("a", 2, 0), acked("a")]);
        let stage = after(events);
        assert_eq!((level(&stage, 0), level(&stage, 2)), (0, 0));
    }

    #[test]
    fn copies_are_acked_separately() {
        let mut events =
            vec![published("a", 0, 0), published("a", 0, 1), delivered("a", 0, 0), acked("a"), acked("a")];
        assert_eq!(
            (level(&after(events.clone()), 0), queued(&after(events.clone()))),
            (1, vec![("a", false)])
        );
        events.extend([delivered("a", 0, 1), acked("a")]);
        assert_eq!(level(&after(events), 0), 0);
    }

    #[test]
    fn consumer_crash_requeues_its_message() {
        let mut events = vec![published("a", 0, 0), delivered("a", 0, 0)];
        let consumer = 1;
        assert_eq!(after(events.clone()).doing(consumer), (ActorActivity::Works, "a".into()));
        events.push(("consumer-1", Event::Crashed));
        let stage = after(events);
        assert_eq!((queued(&stage), stage.doing(consumer).0), (vec![("a", false)], ActorActivity::Dead));
    }
}
