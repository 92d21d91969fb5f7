//! Draws lanes for partitions, tables and versioned rows, and links each publication to its deliveries.

use super::outbox::{ADVANCE, is_step};
use super::row_values::Change;
use super::{Arc, LaneKind, Mark, MarkKind, SpanKind, Stage, checkouts};
use crate::journal::event::{
    CutOff, DeadLettered, Effect, Entry, Event, Fields, Marked, Rebalanced, Record, Redriven, RowRef, Stuck,
    Tray, Value,
};
use crate::journal::hand::TrayAct;
use crate::spec::names::{
    CANCELLED, DEAD_LETTERS, DECLINED, OUTBOX, PREVIOUS_STATE, SAGAS, SENT, SOURCE, TAKEN, VIEW,
};

/// The lane of the partition of what is tried again beside the others.
pub const RETRY_TOPIC: &str = "retry topic";
/// What the lanes of a second topic's partitions begin with.
pub const SECOND_TOPIC: &str = "topic-2 partition ";

/// What a partition is called, where `retry` is that of the retry topic: the broker counts on through all topics.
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

impl Stage {
    /// How many messages were published; one that was sent again counts once.
    pub fn published(&self) -> usize {
        self.publications.len()
    }

    /// Draws what concerns messages and records; false for every other event.
    pub(super) fn see_message(&mut self, lane: usize, entry: &Entry) -> bool {
        match &entry.event {
            Event::Published { message, partition, offset } => {
                let queue = self.queue(*partition, message.id.as_str());
                self.change(queue, entry, Change::Add(1));
                if self.outboxed.contains(&message.id) {
                    self.sent.entry(lane).or_default().push(message.id.clone());
                }
                let label = self.short(&message.id);
                let place = self.mark(lane, Some(queue), entry, MarkKind::Publish, label);
                self.publications.insert(message.id.clone(), place);
                self.laid.insert((*partition, *offset), place);
            }
            Event::Delivered { message, partition, offset, delivery, .. } => {
                let queue = self.queue(*partition, message.id.as_str());
                self.in_hand.insert(lane, (queue, *offset));
                let label = self.short(&message.id);
                let again = if *delivery > 1 { AGAIN } else { "" };
                let place = self.mark(lane, Some(queue), entry, MarkKind::Deliver, &[label, again].concat());
                self.marks[place].attempt = *delivery;
                // A message may lie there twice. One that is tried again elsewhere has no mark of its own.
                let laid =
                    self.laid.get(&(*partition, *offset)).or_else(|| self.publications.get(&message.id));
                if let Some(&from) = laid {
                    self.flights.push(Arc { from, to: place });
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
                self.goes_on(lane, entry, &[]);
                self.mark(lane, None, entry, MarkKind::Idle, "");
            }
            Event::Crashed | Event::CutOff(_) | Event::Restarted | Event::Reconnected(_) => {
                self.see_break(lane, entry);
            }
            Event::Claimed { rows, leased } => {
                let table = rows.first().map(|row| self.lane_of(&row.row.table));
                self.goes_on(lane, entry, rows);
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
            _ => return self.see_unread(lane, entry),
        }
        true
    }

    /// An acknowledgement, or an offset commit.
    fn acked(&mut self, lane: usize, message: &str, entry: &Entry) {
        let queue = self.leave(lane, message, entry);
        if let Some((queue, offset)) = queue.zip(entry.committed_offset()) {
            self.leave_before(queue, offset, entry);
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
        let is_telling = row.table == VIEW || checkouts::is_service(&row.table);
        let version = found.filter(|_| is_telling).map(|found| checkouts::label(&row.table, found, false));
        let label = if found.is_some() { "there" } else { "not there" };
        self.mark(lane, Some(table), entry, MarkKind::Read, version.as_deref().unwrap_or(label));
    }

    /// Rows that are marked together, in one statement; or of the log, where the slot moves behind them.
    pub(super) fn see_marked(&mut self, lane: usize, entry: &Entry) {
        if matches!(entry.event, Event::Note { .. }) && is_step(entry, ADVANCE) {
            self.goes_on(lane, entry, &[]);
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

    /// A relay that looks for work again has done with what it sent before, unless it finds it there once more. Where rows are
    /// marked they are gone by then; where the relay only remembers how far it came, this is when they count as gone.
    fn goes_on(&mut self, lane: usize, entry: &Entry, found: &[Record]) {
        for id in self.sent.remove(&lane).unwrap_or_default() {
            if !found.iter().any(|record| record.row.key == id) {
                self.leaves_outbox(entry, &id);
            }
        }
    }

    /// A row whose event was sent does not wait any more.
    fn leaves_outbox(&mut self, entry: &Entry, id: &str) {
        if self.outboxed.remove(id) {
            let outbox = self.lane_of(OUTBOX);
            self.change(outbox, entry, Change::Add(-1));
        }
    }

    /// A row of the outbox is marked as sent, now or with its transaction.
    fn marked(&mut self, lane: usize, entry: &Entry, id: &str, committed: bool) {
        if let Some(sent) = self.sent.get_mut(&lane) {
            sent.retain(|other| other != id);
        }
        if committed {
            self.leaves_outbox(entry, id);
        } else if self.outboxed.contains(id) {
            let outbox = self.lane_of(OUTBOX);
            self.waiting.entry(lane).or_default().push((outbox, Change::Add(-1)));
        }
    }

    /// What the broker has, and what is read from the outbox once more all the same, is to be sent again: nothing said so.
    fn send_again(&mut self, entry: &Entry, rows: &[Record]) {
        for Record { row, .. } in rows.iter().filter(|record| record.row.table == OUTBOX) {
            if self.publications.contains_key(&row.key) && self.outboxed.insert(row.key.clone()) {
                let outbox = self.lane_of(OUTBOX);
                self.change(outbox, entry, Change::Add(1));
            }
        }
    }

    /// Draws dead letters, stuck messages and rebalances.
    fn see_unread(&mut self, lane: usize, entry: &Entry) -> bool {
        match &entry.event {
            Event::Nacked { message, .. } => {
                let queue = self.in_hand.get(&lane).map(|(queue, _)| *queue);
                let queue = queue.or_else(|| self.queues.get(message).copied());
                let (kind, label) = if is_step(entry, "seek") {
                    (MarkKind::Retry, "seeks back")
                } else {
                    (MarkKind::Nack, "nack")
                };
                self.mark(lane, queue, entry, kind, label);
            }
            Event::DeadLettered(DeadLettered { message, .. }) => {
                self.leave(lane, message, entry);
                let letters = self.lane_of(DEAD_LETTERS);
                self.change(letters, entry, Change::Add(1));
                self.mark(lane, Some(letters), entry, MarkKind::PutAside, "dead letter");
            }
            Event::Stuck(Stuck { message, .. }) => {
                let queue = self.queues.get(message).copied();
                self.mark(lane, queue, entry, MarkKind::PutAside, "stuck");
            }
            Event::Redriven(Redriven { message, partition, offset }) => {
                let letters = self.lane_of(DEAD_LETTERS);
                self.change(letters, entry, Change::Add(-1));
                let queue = self.queue(*partition, message);
                self.change(queue, entry, Change::Add(1));
                let label = message.rsplit('.').next().unwrap_or_default();
                let place = self.mark(lane, Some(queue), entry, MarkKind::Publish, label);
                self.publications.insert(message.clone(), place);
                self.laid.insert((*partition, *offset), place);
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
                let label = format!("{} lost", self.short(message));
                self.mark(lane, queue, entry, MarkKind::Lost, &label);
                return true;
            }
            _ => return false,
        };
        self.mark(lane, None, entry, kind, label);
        true
    }

    /// A process or a connection that breaks takes with it what was not committed; and both come back.
    fn see_break(&mut self, lane: usize, entry: &Entry) {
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
    pub(super) fn see_tray(&mut self, entry: &Entry, moved: &Tray) {
        let Some(&queue) = self.queues.get(&moved.message) else { return };
        let (kind, label) = match moved.act {
            TrayAct::Drop => (MarkKind::Lost, "dropped"),
            TrayAct::Double => (MarkKind::Note, "doubled"),
            TrayAct::Hold => (MarkKind::Note, "held"),
            TrayAct::Release => (MarkKind::Note, "released"),
            TrayAct::Put => (MarkKind::Note, "moved"),
            TrayAct::LoseAck => (MarkKind::Note, "ack will be lost"),
            // That is an entry of its own sort.
            TrayAct::Redrive => return,
        };
        self.mark(queue, None, entry, kind, label);
    }

    /// What was not committed waits for the end of its transaction.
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
        // A versioned row has a lane of its own; of other tables the number of rows is what matters.
        let name = if row.table == VIEW { row.to_string() } else { row.table.to_string() };
        let target = match self.lane(&row.to_string()) {
            Some(own) if effect == Effect::Unchanged => own,
            _ => self.lane_of(&name),
        };
        // The outbox's lane counts a row until it is marked, though the broker has its event: a relay that crashes before
        // that sends it again.
        if row.table == OUTBOX && effect == Effect::Inserted {
            self.outboxed.insert(row.key.clone());
        }
        // What is taken out of the outbox was sent, whether it was marked before or not.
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
            // A service keeps the row of what it refused or took back, and nothing is held by it.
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
    fn leave(&mut self, lane: usize, message: &str, entry: &Entry) -> Option<usize> {
        let (queue, offset) = match self.in_hand.get(&lane).copied() {
            Some(copy) if self.lies(copy, message) || self.gone.contains(&copy) => copy,
            _ => {
                let queue = *self.queues.get(message)?;
                (queue, self.lying(queue).find(|lying| lying.id == message)?.offset)
            }
        };
        if self.gone.insert((queue, offset)) {
            self.take_out((queue, offset));
            self.change(queue, entry, Change::Add(-1));
        }
        Some(queue)
    }

    /// Removes the messages of a partition that an offset commit covers.
    fn leave_before(&mut self, queue: usize, committed: u64, entry: &Entry) {
        let covered: Vec<u64> =
            self.lying(queue).map(|it| it.offset).filter(|offset| *offset < committed).collect();
        for offset in covered {
            if self.gone.insert((queue, offset)) {
                self.take_out((queue, offset));
                self.change(queue, entry, Change::Add(-1));
            }
        }
    }

    /// A message's id as it stands at a mark: its event, and the number of its order where there are several.
    fn short<'a>(&self, id: &'a str) -> &'a str {
        let numbered = id.strip_prefix("order-").filter(|_| self.has_several_orders);
        // The number of a request alone would be read as an amount.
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
