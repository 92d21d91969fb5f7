//! Draws lanes for partitions, tables and versioned rows, and links each publication to its deliveries.

use super::outbox::{ADVANCE, is_step};
use super::row_values::Change;
use super::{Arc, FoldedRun, LaneKind, Mark, MarkKind, SpanKind, checkouts};
use crate::journal::event::{
    CutOff, DeadLettered, Effect, Entry, Event, Fields, InFlightAction, Marked, Rebalanced, Record, Redriven,
    RowRef, Stuck, Value,
};
use crate::journal::manual::InFlightActionKind;
use crate::spec::names::{
    CANCELLED, DEAD_LETTERS, DECLINED, OUTBOX, PREVIOUS_STATE, SAGAS, SENT, SOURCE, TAKEN, VIEW,
};

/// The name of the retry topic's lane.
pub const RETRY_TOPIC: &str = "retry topic";
/// The prefix of the lane names of a second topic's partitions.
pub const SECOND_TOPIC: &str = "topic-2 partition ";

/// Returns a partition's name. The broker numbers partitions across all topics; `retry` is the retry topic's number.
pub fn partition_name(partition: u64, retry: Option<u64>) -> String {
    match retry.and_then(|retry| partition.checked_sub(retry)) {
        Some(0) => RETRY_TOPIC.to_owned(),
        Some(behind) => format!("{SECOND_TOPIC}{}", behind - 1),
        None if retry == Some(partition + 1) => format!("partition {partition}, added"),
        None => format!("partition {partition}"),
    }
}

/// The suffix of a redelivered message's name.
const AGAIN: &str = ", again";

impl FoldedRun {
    /// Returns the number of distinct messages that were published.
    pub fn published(&self) -> usize {
        self.publications.len()
    }

    /// Draws events about messages and records. Returns false for any other event.
    pub(super) fn see_message(&mut self, lane: usize, entry: &Entry) -> bool {
        match &entry.event {
            Event::Published { message, partition, offset } => {
                let queue = self.queue(*partition, message.id.as_str());
                self.change(queue, entry, Change::Add(1));
                if self.pending_outbox.contains(&message.id) {
                    self.sent.entry(lane).or_default().push(message.id.clone());
                }
                let label = self.short_label(&message.id);
                let index = self.mark(lane, Some(queue), entry, MarkKind::Publish, label);
                self.publications.insert(message.id.clone(), index);
                self.publication_marks.insert((*partition, *offset), index);
            }
            Event::Delivered { message, partition, offset, delivery, .. } => {
                let queue = self.queue(*partition, message.id.as_str());
                self.last_delivery.insert(lane, (queue, *offset));
                let label = self.short_label(&message.id);
                let again = if *delivery > 1 { AGAIN } else { "" };
                let index = self.mark(lane, Some(queue), entry, MarkKind::Deliver, &[label, again].concat());
                self.marks[index].attempt = *delivery;
                // A partition may hold two copies. A copy in the retry topic has no publication mark of its own.
                let publication_marks = self
                    .publication_marks
                    .get(&(*partition, *offset))
                    .or_else(|| self.publications.get(&message.id));
                if let Some(&from) = publication_marks {
                    self.flights.push(Arc { from, to: index });
                }
            }
            Event::Acked { message } => self.acked(lane, message, entry),
            Event::AckLost { .. } => {
                self.mark(lane, None, entry, MarkKind::Lost, "ack lost");
            }
            Event::ConfirmLost { .. } => {
                self.mark(lane, None, entry, MarkKind::Lost, "confirmation lost");
            }
            Event::KnownAlready { .. } => {
                self.mark(lane, None, entry, MarkKind::Insufficient, "duplicate");
            }
            Event::Unreachable { port } => {
                self.mark(lane, None, entry, MarkKind::Unreached, &format!("no {port}"));
            }
            Event::NothingThere => {
                self.relay_polled(lane, entry, &[]);
                self.mark(lane, None, entry, MarkKind::Idle, "");
            }
            Event::Crashed | Event::CutOff(_) | Event::Restarted | Event::Reconnected(_) => {
                self.see_interruption(lane, entry);
            }
            Event::Claimed { rows, leased } => {
                let table = rows.first().map(|row| self.lane_of(&row.row.table));
                self.relay_polled(lane, entry, rows);
                self.send_again(entry, rows);
                let kind = if *leased { MarkKind::Write } else { MarkKind::Read };
                let is_log = rows.first().is_some_and(|row| row.row.table == SAGAS);
                let label = format!("{}{}", rows.len(), if is_log { " open" } else { "" });
                self.mark(lane, table, entry, kind, &label);
            }
            Event::Looked { row, found } => self.looked(lane, entry, row, found.as_ref()),
            Event::Stored { row, effect, now, committed } => {
                self.stored(lane, entry, row, *effect, now, *committed)
            }
            _ => return self.see_delivery_problem(lane, entry),
        }
        true
    }

    /// Draws an acknowledgement or an offset commit.
    fn acked(&mut self, lane: usize, message: &str, entry: &Entry) {
        let queue = self.remove_copy(lane, message, entry);
        if let Some((queue, offset)) = queue.zip(entry.committed_offset()) {
            self.remove_before_offset(queue, offset, entry);
        }
        let label = entry.committed_offset().map(|offset| format!("offset {offset}"));
        self.mark(lane, queue, entry, MarkKind::Ack, label.as_deref().unwrap_or("ack"));
    }

    fn looked(&mut self, lane: usize, entry: &Entry, row: &RowRef, found: Option<&Fields>) {
        // The source is not a table, so it has no lane.
        if row.table == SOURCE
            && let Some(Value::Text(status)) = found.and_then(|found| found.get("status"))
        {
            self.mark(lane, None, entry, MarkKind::Read, &format!("fetches {status}"));
            return;
        }
        let own = self.lane(&row.to_string());
        let name = if row.table == VIEW { row.to_string() } else { row.table.to_string() };
        let table = own.unwrap_or_else(|| self.lane_of(&name));
        let has_label = row.table == VIEW || checkouts::is_service(&row.table);
        let version = found.filter(|_| has_label).map(|found| checkouts::label(&row.table, found, false));
        let label = if found.is_some() { "there" } else { "not there" };
        self.mark(lane, Some(table), entry, MarkKind::Read, version.as_deref().unwrap_or(label));
    }

    /// Draws outbox rows that one statement marks as sent, or that a replication slot advances past.
    pub(super) fn see_marked(&mut self, lane: usize, entry: &Entry) {
        if matches!(entry.event, Event::Note { .. }) && is_step(entry, ADVANCE) {
            self.relay_polled(lane, entry, &[]);
        }
        if let Event::Marked(Marked { state, rows }) = &entry.event
            && state == SENT
        {
            let committed = self.ongoing(lane, &[SpanKind::Transaction]).is_none();
            rows.iter().for_each(|id| self.marked(lane, entry, id, committed));
            let outbox = self.lane_of(OUTBOX);
            self.mark(lane, Some(outbox), entry, MarkKind::Write, SENT);
        }
    }

    /// Counts the rows that a relay has sent as done when it polls again, unless the poll returns them again. This
    /// matters for a relay that keeps only a cursor; marked rows are already gone.
    fn relay_polled(&mut self, lane: usize, entry: &Entry, found: &[Record]) {
        for id in self.sent.remove(&lane).unwrap_or_default() {
            if !found.iter().any(|record| record.row.key == id) {
                self.leaves_outbox(entry, &id);
            }
        }
    }

    /// Removes a sent row from the outbox's count.
    fn leaves_outbox(&mut self, entry: &Entry, id: &str) {
        if self.pending_outbox.remove(id) {
            let outbox = self.lane_of(OUTBOX);
            self.change(outbox, entry, Change::Add(-1));
        }
    }

    /// Marks an outbox row as sent, now or when its transaction commits.
    fn marked(&mut self, lane: usize, entry: &Entry, id: &str, committed: bool) {
        if let Some(sent) = self.sent.get_mut(&lane) {
            sent.retain(|other| other != id);
        }
        if committed {
            self.leaves_outbox(entry, id);
        } else if self.pending_outbox.contains(id) {
            let outbox = self.lane_of(OUTBOX);
            self.waiting.entry(lane).or_default().push((outbox, Change::Add(-1)));
        }
    }

    /// Counts a published row as pending again if a relay reads it again. No other entry shows this.
    fn send_again(&mut self, entry: &Entry, rows: &[Record]) {
        for Record { row, .. } in rows.iter().filter(|record| record.row.table == OUTBOX) {
            if self.publications.contains_key(&row.key) && self.pending_outbox.insert(row.key.clone()) {
                let outbox = self.lane_of(OUTBOX);
                self.change(outbox, entry, Change::Add(1));
            }
        }
    }

    /// Draws dead letters, stuck messages and rebalances.
    fn see_delivery_problem(&mut self, lane: usize, entry: &Entry) -> bool {
        match &entry.event {
            Event::Nacked { message, .. } => {
                let queue = self.last_delivery.get(&lane).map(|(queue, _)| *queue);
                let queue = queue.or_else(|| self.queues.get(message).copied());
                let (kind, label) = if is_step(entry, "seek") {
                    (MarkKind::Retry, "seeks back")
                } else {
                    (MarkKind::Nack, "nack")
                };
                self.mark(lane, queue, entry, kind, label);
            }
            Event::DeadLettered(DeadLettered { message, .. }) => {
                self.remove_copy(lane, message, entry);
                let dead_letters = self.lane_of(DEAD_LETTERS);
                self.change(dead_letters, entry, Change::Add(1));
                self.mark(lane, Some(dead_letters), entry, MarkKind::PutAside, "dead letter");
            }
            Event::Stuck(Stuck { message, .. }) => {
                let queue = self.queues.get(message).copied();
                self.mark(lane, queue, entry, MarkKind::PutAside, "stuck");
            }
            Event::Redriven(Redriven { message, partition, offset }) => {
                let dead_letters = self.lane_of(DEAD_LETTERS);
                self.change(dead_letters, entry, Change::Add(-1));
                let queue = self.queue(*partition, message);
                self.change(queue, entry, Change::Add(1));
                let label = message.rsplit('.').next().unwrap_or_default();
                let index = self.mark(lane, Some(queue), entry, MarkKind::Publish, label);
                self.publications.insert(message.clone(), index);
                self.publication_marks.insert((*partition, *offset), index);
            }
            Event::Rebalanced(Rebalanced { partition, .. }) => {
                let queue = self.lane_of(&partition_name(*partition, self.retry));
                self.mark(lane, Some(queue), entry, MarkKind::Note, "takes over");
            }
            _ => return self.see_client(lane, entry),
        }
        true
    }

    /// Draws what a producer or consumer client does besides publishing and acknowledging.
    fn see_client(&mut self, lane: usize, entry: &Entry) -> bool {
        let (kind, label) = match &entry.event {
            Event::SendFailed { .. } => (MarkKind::Lost, "send failed"),
            Event::OutOfSequence { sequence, expected, .. } if sequence < expected => {
                (MarkKind::Insufficient, "duplicate")
            }
            Event::OutOfSequence { .. } => (MarkKind::Refused, "out of order"),
            Event::AckExtended { .. } => (MarkKind::Note, "heartbeat"),
            Event::Skipped { .. } => (MarkKind::NotDone, "fails, reads on"),
            Event::CommitRefused { .. } => (MarkKind::Refused, "commit refused"),
            Event::CommittedPast { message, .. } => {
                let queue = self.queues.get(message).copied();
                let label = format!("{} lost", self.short_label(message));
                self.mark(lane, queue, entry, MarkKind::Lost, &label);
                return true;
            }
            _ => return false,
        };
        self.mark(lane, None, entry, kind, label);
        true
    }

    /// Draws a crash, a cut connection, or the recovery from either. The first two drop uncommitted changes.
    fn see_interruption(&mut self, lane: usize, entry: &Entry) {
        let (kind, label) = match &entry.event {
            Event::Restarted => (MarkKind::Begin, "restarts".to_owned()),
            Event::Reconnected(_) => (MarkKind::Begin, "connects".to_owned()),
            Event::CutOff(CutOff { port }) => (MarkKind::Unreached, format!("{} cut", port.name())),
            _ => (MarkKind::Crash, "crash".to_owned()),
        };
        if kind != MarkKind::Begin {
            self.waiting.remove(&lane);
        }
        self.mark(lane, None, entry, kind, &label);
    }

    /// Draws an action on an in-flight message on its partition's lane, since the network has no lane.
    pub(super) fn see_in_flight(&mut self, entry: &Entry, moved: &InFlightAction) {
        let Some(&queue) = self.queues.get(&moved.message) else { return };
        let (kind, label) = match moved.act {
            InFlightActionKind::Drop => (MarkKind::Lost, "dropped"),
            InFlightActionKind::Double => (MarkKind::Note, "doubled"),
            InFlightActionKind::Hold => (MarkKind::Note, "held"),
            InFlightActionKind::Release => (MarkKind::Note, "released"),
            InFlightActionKind::Put => (MarkKind::Note, "moved"),
            InFlightActionKind::LoseAck => (MarkKind::Note, "ack will be lost"),
            // A redrive has its own kind of entry.
            InFlightActionKind::Redrive => return,
        };
        self.mark(queue, None, entry, kind, label);
    }

    /// Applies a transaction's pending changes at its commit, or drops them.
    pub(super) fn end_transaction(&mut self, lane: usize, entry: &Entry) {
        match &entry.event {
            Event::Committed => {
                for (row, change) in self.waiting.remove(&lane).unwrap_or_default() {
                    self.change(row, entry, change);
                }
            }
            Event::RolledBack | Event::EngineRefused { .. } => drop(self.waiting.remove(&lane)),
            _ => {}
        }
    }

    fn stored(
        &mut self,
        lane: usize,
        entry: &Entry,
        row: &RowRef,
        effect: Effect,
        now: &Fields,
        committed: bool,
    ) {
        self.open_services(&row.table, entry);
        // A versioned row has its own lane. Other tables get one lane, which counts rows.
        let name = if row.table == VIEW { row.to_string() } else { row.table.to_string() };
        let target = match self.lane(&row.to_string()) {
            Some(own) if effect == Effect::Unchanged => own,
            _ => self.lane_of(&name),
        };
        // The outbox's lane counts a published row until it is marked, because a relay that crashes before then sends
        // it again.
        if row.table == OUTBOX && effect == Effect::Inserted {
            self.pending_outbox.insert(row.key.clone());
        }
        // A row that is deleted from the outbox was sent, whether or not it was marked.
        let is_taken = row.table == OUTBOX && effect == Effect::Removed;
        if is_taken
            || row.table == OUTBOX && matches!(now.get("state"), Some(Value::Text(state)) if state == SENT)
        {
            self.marked(lane, entry, &row.key, committed);
        }
        let says =
            |field: &str, word: &str| matches!(now.get(field), Some(Value::Text(text)) if text == word);
        let change = match (effect, now.get("version")) {
            (Effect::Unchanged, _) => None,
            _ if is_taken => None,
            (_, Some(&Value::Integer(version))) if row.table == VIEW => match now.get("previous_version") {
                Some(&Value::Integer(previous)) => Some(Change::Replace { previous, version }),
                _ => Some(Change::Set(version)),
            },
            // A service keeps a row for what it declined or undid, but that row does not count.
            (Effect::Inserted, _) if says("state", DECLINED) || says("state", CANCELLED) => None,
            (Effect::Updated, _) if says("state", CANCELLED) && says(PREVIOUS_STATE, TAKEN) => {
                Some(Change::Add(-1))
            }
            (Effect::Inserted, _) => Some(Change::Add(1)),
            (Effect::Removed, _) => Some(Change::Add(-1)),
            _ => None,
        };
        if let Some(change) = change {
            if committed {
                self.change(target, entry, change);
            } else {
                self.change_with_commit(lane, target, entry, change);
            }
        }
        let (kind, label) = self.shape_of(row, effect, now);
        self.mark(lane, Some(target), entry, kind, &label);
    }

    /// Removes one copy from its partition: the one that the actor received last, or any of this message. Returns the
    /// partition's lane.
    fn remove_copy(&mut self, lane: usize, message: &str, entry: &Entry) -> Option<usize> {
        let (queue, offset) = match self.last_delivery.get(&lane).copied() {
            Some(copy) if self.is_in_partition(copy, message) || self.removed_copies.contains(&copy) => copy,
            _ => {
                let queue = *self.queues.get(message)?;
                (queue, self.lying(queue).find(|lying| lying.id == message)?.offset)
            }
        };
        if self.removed_copies.insert((queue, offset)) {
            self.remove_queued((queue, offset));
            self.change(queue, entry, Change::Add(-1));
        }
        Some(queue)
    }

    /// Removes the messages of a partition that an offset commit covers.
    fn remove_before_offset(&mut self, queue: usize, committed: u64, entry: &Entry) {
        let covered: Vec<u64> =
            self.lying(queue).map(|it| it.offset).filter(|offset| *offset < committed).collect();
        for offset in covered {
            if self.removed_copies.insert((queue, offset)) {
                self.remove_queued((queue, offset));
                self.change(queue, entry, Change::Add(-1));
            }
        }
    }

    /// Returns a message's short label: its event, with the order's number if there are several orders.
    fn short_label<'a>(&self, id: &'a str) -> &'a str {
        let numbered = id.strip_prefix("order-").filter(|_| self.has_several_orders);
        // A bare request number would look like an amount.
        let event = id.rsplit('.').next().filter(|event| event.parse::<u64>().is_err());
        numbered.or(event).unwrap_or(id)
    }

    fn queue(&mut self, partition: u64, message: &str) -> usize {
        let queue = self.lane_of(&partition_name(partition, self.retry));
        self.queues.insert(message.into(), queue);
        queue
    }

    pub(super) fn lane_of(&mut self, name: &str) -> usize {
        self.add_lane(name, LaneKind::Row);
        self.lane(name).unwrap_or_default()
    }

    pub(super) fn mark(
        &mut self,
        lane: usize,
        row_lane: Option<usize>,
        entry: &Entry,
        kind: MarkKind,
        label: &str,
    ) -> usize {
        self.lanes[lane].last_kind = Some(kind);
        self.touch(lane, row_lane);
        let (seq, at_us, attempt) = (entry.seq, entry.at_us, entry.attempt.unwrap_or(1));
        self.add_mark(Mark { seq, lane, row_lane, at_us, kind, label: label.into(), attempt });
        self.marks.len() - 1
    }
}
