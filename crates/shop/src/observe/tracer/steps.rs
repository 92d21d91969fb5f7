//! Condenses one order's journal entries into the steps of its trace.
//!
//! A write becomes a step only with its commit, so a trace shows nothing that was rolled back.

use std::collections::BTreeMap;

use model::journal::event::{
    Basis, Counter, Effect, Entry, Event, FenceRaised, Fields, Outcome, Reason, Sql, Text, Value,
};
use model::journal::manual::InFlightActionKind;
use model::shop::{BUFFER, Process, ReadOutcome, StepKind, StockRow, TraceStep, ViewChange};
use model::spec::names::{INBOX, ORDERS, OUTBOX, SHIPMENTS, STOCK, VIEW};

use crate::state::actors::{SERVICE_ACTOR, consumer_of};
use crate::state::marks::Mark;
use crate::state::schema::order_of;

/// The most steps of one order.
const STEPS_MAX: usize = 256;
/// Beyond this many steps, further attempts are left out, so that the order's end and its events have room.
const ATTEMPT_STEPS_MAX: usize = 160;
/// The most statements of one step. Only repeated failures in an outage would exceed it.
const STATEMENTS_MAX: usize = 16;

/// The trace of one order, and its transactions in progress.
#[derive(Default)]
pub(crate) struct Steps {
    pub done: Vec<TraceStep>,
    /// Whether the events that the network holds back wait for the user.
    pub is_manual: bool,
    pub keeps_sql: bool,
    pub request_key: Option<Text>,
    /// The stock version that the request read last.
    read_version: Option<i64>,
    access: Access,
    is_cancelled: bool,
    /// By version, the offset of the first publish. That message is the one that can be held.
    offsets: BTreeMap<Option<u8>, u64>,
    by_actor: BTreeMap<Text, Transaction>,
}

/// The mutex, lease or writer of a request's current attempt.
#[derive(Default)]
struct Access {
    replica: Option<u8>,
    token: Option<i64>,
    writer: Option<u8>,
}

/// The work of an actor since its last step.
#[derive(Default)]
struct Transaction {
    sql: Vec<Sql>,
    /// The version of the event that it writes.
    version: Option<u8>,
    stock: Option<StockRow>,
    overwrote: Option<u64>,
    in_outbox: bool,
    is_known_to_inbox: bool,
    /// The version for which the event waits in the buffer.
    missing: Option<u8>,
    from_buffer: bool,
    /// The entry that wrote the view. Two consumers may record their commits in another order than they made them.
    view_seq: Option<u64>,
    view: Option<ViewChange>,
    shipment: Option<u64>,
}

impl Transaction {
    /// Takes note of a row that a consumer has written. `now` has the row's columns after the write.
    fn note_consumer_write(&mut self, seq: u64, table: &str, effect: &Effect, now: &Fields) {
        match table {
            INBOX => self.is_known_to_inbox = *effect == Effect::Unchanged,
            VIEW => {
                let versions = number(now, "previous_version").zip(number(now, "version"));
                self.view = versions.map(|(from, to)| ViewChange { from, to });
                self.view_seq = Some(seq);
            }
            SHIPMENTS => self.shipment = number(now, "id"),
            STOCK => {
                let stock = number(now, "amount").zip(number(now, "version"));
                self.stock = stock.map(|(amount, version)| StockRow { amount, version });
            }
            BUFFER => {
                self.missing = if *effect == Effect::Inserted { number(now, "missing") } else { None };
                self.from_buffer = *effect == Effect::Removed;
            }
            _ => {}
        }
    }
}

fn stock_row(counter: &Counter) -> StockRow {
    StockRow { amount: counter.amount, version: counter.version }
}

fn number<T: TryFrom<i64>>(fields: &Fields, column: &str) -> Option<T> {
    match fields.get(column)? {
        Value::Integer(number) => T::try_from(*number).ok(),
        _ => None,
    }
}

/// The version in an event's id; `None` for an order's name.
pub(crate) fn version_of(operation: &str) -> Option<u8> {
    operation.split_once('.')?.1.parse().ok()
}

impl Steps {
    /// Takes the order's next entry.
    pub(crate) fn see(&mut self, entry: &Entry) {
        let actor = entry.actor.clone().unwrap_or_default();
        let version = entry.operation.as_deref().and_then(version_of);
        if let Event::Published { offset, .. } = entry.event {
            self.offsets.entry(version).or_insert(offset);
            self.confirm_commit(entry.seq, version);
        }
        let mut transaction = self.by_actor.remove(&actor).unwrap_or_default();
        if self.keeps_sql && transaction.sql.len() < STATEMENTS_MAX {
            transaction.sql.extend(entry.sql.iter().cloned());
        }

        let is_of_service = actor.starts_with(SERVICE_ACTOR);
        let step = if let Some(consumer) = consumer_of(&actor) {
            self.of_consumer(entry, version, consumer, &mut transaction)
        } else if is_of_service || Mark::of(entry).is_some() {
            self.of_service(entry, version, &mut transaction)
        } else {
            self.of_transport(entry, version, Process::Relay)
        };
        match step {
            Some(step) => self.push(step, transaction.sql),
            // The relay's publish has confirmed this commit already.
            None if entry.event == Event::Committed && is_of_service => {
                self.add_sql(StepKind::Committed, version.or(Some(1)), &transaction.sql);
            }
            // The actor is done with this order, so no later step needs its work.
            None if matches!(entry.event, Event::Acked { .. } | Event::OperationEnded { .. }) => {}
            None => {
                self.by_actor.insert(actor, transaction);
            }
        }
    }

    fn push(&mut self, mut step: TraceStep, sql: Vec<Sql>) {
        // A wait and a failed publish are recorded again with each try.
        let is_repeat = matches!(step.kind, StepKind::Waited | StepKind::PublishFailed)
            && self.has(step.kind, step.version);
        let is_attempt = matches!(step.kind, StepKind::Read | StepKind::Conflict | StepKind::Retry);
        let steps_max = if is_attempt { ATTEMPT_STEPS_MAX } else { STEPS_MAX };
        if is_repeat || self.done.len() >= steps_max {
            return;
        }

        step.sql = sql;
        step.cancelled = self.is_cancelled && step.version == Some(2);
        step.replica = self.access.replica;
        step.token = self.access.token;
        step.writer = self.access.writer;
        match step.kind {
            StepKind::Committed => self.access = Access::default(),
            // The next attempt runs on the same replica, but has to get its lease or its writer again.
            StepKind::Retry => self.access = Access { replica: self.access.replica, ..Access::default() },
            _ => {}
        }
        self.done.push(step);
    }

    /// Adds the statement with which the relay has marked an event as sent to that event's publish.
    pub(crate) fn see_marked(&mut self, event: &str, sql: &[Sql]) {
        self.add_sql(StepKind::Published, version_of(event), sql);
    }

    /// Adds statements to the latest step of a kind.
    fn add_sql(&mut self, kind: StepKind, version: Option<u8>, sql: &[Sql]) {
        if !self.keeps_sql {
            return;
        }
        let step = self.done.iter_mut().rfind(|step| step.kind == kind && step.version == version);
        if let Some(step) = step
            && step.sql.len() < STATEMENTS_MAX
        {
            step.sql.extend_from_slice(sql);
        }
    }

    pub(crate) fn has(&self, kind: StepKind, version: Option<u8>) -> bool {
        self.done.iter().any(|step| step.kind == kind && step.version == version)
    }

    /// A published event has committed, even if the entry of that commit comes later or its answer was lost.
    fn confirm_commit(&mut self, seq: u64, version: Option<u8>) {
        let writer = self.by_actor.iter().find(|(_, transaction)| transaction.version == version);
        let Some(actor) = writer.map(|(actor, _)| actor.clone()) else { return };
        if let Some(transaction) = self.by_actor.remove(&actor)
            && let Some(step) = self.commit(seq, &transaction)
        {
            self.push(step, transaction.sql);
        }
    }

    /// The step for a commit of the order service; `None` if it wrote no event, or if the trace has that step already.
    fn commit(&self, seq: u64, transaction: &Transaction) -> Option<TraceStep> {
        let version = Some(transaction.version?);
        if self.has(StepKind::Committed, version) {
            return None;
        }
        let mut step = TraceStep::new(seq, StepKind::Committed, version);
        step.stock = transaction.stock;
        step.overwrote = transaction.overwrote;
        step.in_outbox = transaction.in_outbox;
        Some(step)
    }

    /// The step that an entry of the order service makes, if it makes one.
    fn of_service(
        &mut self,
        entry: &Entry,
        version: Option<u8>,
        transaction: &mut Transaction,
    ) -> Option<TraceStep> {
        let mut step = TraceStep::new(entry.seq, StepKind::Requested, None);
        let is_request = version.is_none();
        match &entry.event {
            Event::OperationBegan { row, .. } => {
                step.product = Some(row.key.clone());
                if let Some(mark) = Mark::of(entry) {
                    self.read_mark(mark, &mut step);
                }
            }
            Event::Read { found: Some(found), .. }
            | Event::FenceRaised(FenceRaised { found: Some(found), .. }) => {
                self.read_version = Some(found.version);
                step.kind = StepKind::Read;
                step.stock = Some(stock_row(found));
            }
            Event::LeaseGranted { token, .. } => {
                self.access.token = Some(*token);
                step.kind = StepKind::Locked;
            }
            Event::PauseBegan { .. } => step.kind = StepKind::Paused,
            Event::Paused { for_us } => {
                step.kind = StepKind::Resumed;
                step.wait_ms = u32::try_from(for_us / 1_000).ok();
            }
            Event::LeaseRefused { .. } => step.kind = StepKind::Waited,
            // On SQLite every writer waits for the one lock; only a wait before the read is one for the stock.
            Event::Blocked { .. } if is_request && self.read_version.is_none() => {
                let label = entry.step.as_deref().unwrap_or_default();
                if !label.starts_with("begin") && !label.starts_with("read") {
                    return None;
                }
                step.kind = StepKind::Waited;
            }
            Event::Conflict { .. } | Event::EngineRefused { .. } if is_request => {
                step.kind = StepKind::Conflict;
            }
            Event::RetryPlanned { wait_us, .. } => {
                step.kind = StepKind::Retry;
                step.wait_ms = u32::try_from(wait_us.div_ceil(1_000)).ok();
            }
            Event::Note { .. } => self.read_mark(Mark::of(entry)?, &mut step),
            Event::CallAnswered { body, .. } => {
                step.kind = StepKind::Replayed;
                step.other_order = number(body, "order");
            }
            Event::OperationEnded { outcome: Outcome::Refused(reason) } => {
                step.kind = if *reason == Reason::SoldOut { StepKind::SoldOut } else { StepKind::Failed };
            }
            // If the answer to a commit was lost, only the request's good end shows that the order is in the table.
            Event::Committed | Event::OperationEnded { .. } => return self.commit(entry.seq, transaction),
            Event::Wrote { .. } | Event::Stored { .. } => {
                self.note_service_write(&entry.event, transaction);
                return None;
            }
            _ => return self.of_transport(entry, version, Process::Service),
        }
        Some(step)
    }

    fn read_mark(&mut self, mark: Mark, step: &mut TraceStep) {
        step.kind = match mark {
            Mark::Routed { replica } => {
                self.access.replica = Some(replica);
                StepKind::Requested
            }
            Mark::ResponseLost => StepKind::ResponseLost,
            Mark::Resent { after_ms } => {
                step.wait_ms = Some(after_ms);
                StepKind::Resent
            }
            Mark::CarrierRefused { wait_ms } => {
                step.wait_ms = wait_ms;
                StepKind::CarrierRefused
            }
            Mark::MutexAwaited { replica } => {
                self.access.replica = Some(replica);
                StepKind::Waited
            }
            Mark::MutexLocked { replica } => {
                self.access.replica = Some(replica);
                StepKind::Locked
            }
            Mark::Queued { writer, ahead } => {
                self.access.writer = Some(writer);
                step.ahead = Some(ahead);
                StepKind::Queued
            }
            Mark::FenceSeen { fence } => {
                step.fence = Some(fence);
                StepKind::Conflict
            }
            Mark::PaymentDeclined => {
                self.is_cancelled = true;
                StepKind::Declined
            }
            Mark::ReplayBegan => StepKind::ReplayBegan,
            Mark::Projected { version, from } => {
                step.version = u8::try_from(version).ok();
                let versions = from.and_then(|from| u8::try_from(from).ok()).zip(step.version);
                step.view = versions.map(|(from, to)| ViewChange { from, to });
                if step.view.is_some() { StepKind::Applied } else { StepKind::RepeatIgnored }
            }
            Mark::ViewAwaited => StepKind::ViewAwaited,
            Mark::ViewRead { outcome, wait_ms } => {
                step.wait_ms = Some(wait_ms);
                match outcome {
                    ReadOutcome::Found => StepKind::ViewFound,
                    ReadOutcome::TimedOut => StepKind::ViewTimedOut,
                    _ => StepKind::ViewMissed,
                }
            }
            Mark::KeyMoved { from, to, hash } => {
                step.key_hash = u8::try_from(hash).ok();
                step.from_partition = u8::try_from(from).ok();
                step.partition = u8::try_from(to).ok();
                StepKind::PartitionAdded
            }
        };
    }

    fn note_service_write(&mut self, event: &Event, transaction: &mut Transaction) {
        match event {
            Event::Wrote { overwrote, now, basis, .. } => {
                let is_blind = *basis == Basis::EarlierRead && self.read_version != Some(now.version - 1);
                transaction.stock = Some(stock_row(now));
                transaction.overwrote = if is_blind { order_of(overwrote) } else { None };
            }
            Event::Stored { row, now, effect, .. } if row.table == ORDERS && *effect != Effect::Unchanged => {
                transaction.version = number(now, "version");
                if let Some(Value::Text(key)) = now.get("request_key") {
                    self.request_key = Some(key.clone());
                }
            }
            Event::Stored { row, .. } if row.table == OUTBOX => transaction.in_outbox = true,
            _ => {}
        }
    }

    /// The steps between an event's commit and its delivery. `sender` is the process that publishes it.
    fn of_transport(&self, entry: &Entry, version: Option<u8>, sender: Process) -> Option<TraceStep> {
        let mut step = TraceStep::new(entry.seq, StepKind::Published, Some(version?));
        match &entry.event {
            Event::Published { partition, .. } => step.partition = u8::try_from(*partition).ok(),
            Event::Unreachable { port } if port == "broker" => step.kind = StepKind::PublishFailed,
            Event::Crashed => {
                step.kind = StepKind::Crashed;
                step.process = Some(sender);
            }
            Event::InFlight(action) => {
                step.kind = match action.act {
                    InFlightActionKind::Double => StepKind::Duplicated,
                    _ if self.is_manual => StepKind::Held,
                    _ => StepKind::Delayed,
                };
            }
            _ => return None,
        }
        Some(step)
    }

    /// The step that an entry of a consumer makes, if it makes one.
    fn of_consumer(
        &mut self,
        entry: &Entry,
        version: Option<u8>,
        consumer: u8,
        transaction: &mut Transaction,
    ) -> Option<TraceStep> {
        let mut step = TraceStep::new(entry.seq, StepKind::Delivered, Some(version?));
        step.consumer = Some(consumer);
        match &entry.event {
            Event::Delivered { partition, offset, .. } => {
                step.partition = u8::try_from(*partition).ok();
                let is_first_message = self.offsets.get(&version).is_none_or(|first| first == offset);
                step.was_held = is_first_message && self.has(StepKind::Held, version);
            }
            Event::Paused { .. } => step.kind = StepKind::Stalled,
            Event::Note { .. } => self.read_mark(Mark::of(entry)?, &mut step),
            Event::Nacked { .. } => step.kind = StepKind::Rejected,
            Event::DeadLettered(_) => step.kind = StepKind::DeadLettered,
            Event::Crashed => {
                step.kind = StepKind::Crashed;
                step.process = Some(Process::Consumer);
            }
            Event::TransactionBegan { .. } => {
                // The writes of an earlier try were rolled back. Only its statements are kept.
                let sql = std::mem::take(&mut transaction.sql);
                *transaction = Transaction { sql, ..Transaction::default() };
                return None;
            }
            Event::Stored { row, effect, now, .. } => {
                transaction.note_consumer_write(entry.seq, &row.table, effect, now);
                return None;
            }
            Event::Committed => {
                step.seq = transaction.view_seq.unwrap_or(entry.seq);
                step.view = transaction.view;
                step.shipment = transaction.shipment;
                step.stock = transaction.stock;
                step.missing = transaction.missing;
                step.from_buffer = transaction.from_buffer;
                step.kind = self.outcome(version, transaction)?;
            }
            _ => return None,
        }
        Some(step)
    }

    /// The effect of a consumer's committed transaction; `None` if another consumer took it from the buffer.
    fn outcome(&self, version: Option<u8>, transaction: &Transaction) -> Option<StepKind> {
        let kind = if transaction.is_known_to_inbox {
            StepKind::DuplicateDropped
        } else if transaction.missing.is_some() {
            StepKind::Buffered
        } else if transaction.view_seq.is_none() {
            return None;
        } else if transaction.stock.is_some() {
            StepKind::Compensated
        } else if transaction.view.is_some() || transaction.shipment.is_some() {
            StepKind::Applied
        } else if self.has(StepKind::Applied, version) || self.has(StepKind::LateIgnored, version) {
            StepKind::RepeatIgnored
        } else {
            StepKind::LateIgnored
        };
        Some(kind)
    }
}
