//! Collects which messages were published and delivered, and which records were committed.

mod faults;
mod fetches;
mod redelivery;
mod relay;
mod traces;
mod transit;
mod uncommitted;

use hashbrown::{HashMap, HashSet};

pub use self::faults::ObservedFault;
pub use self::redelivery::RepeatEvidence;
use self::relay::RelayLog;
pub use self::relay::{SlotChange, is_relay};
use self::traces::MessageIndex;
use self::transit::TransitLog;
use self::uncommitted::UncommittedPublications;
use crate::journal::event::{
    Effect, Entry, Event, Fields, Message, NoAnswer, Record, Request, RowRef, Text, Value, is_retryable,
};
use crate::journal::verdict::Evidence;
use crate::spec::names::{EVENT, ORDERS, OUTBOX, PARKED, PREVIOUS_EVENT, REVISION, SENT, SOURCE, VIEW};
use crate::spec::partitions::retry_partition;
use crate::spec::settings::ACKNOWLEDGED;

/// The lowest HTTP status that is an error.
const REFUSED_FROM: u16 = 400;

/// The messages, calls and record writes of a run.
#[derive(Debug, Default)]
pub struct MessageHistory {
    /// Messages by their first publication, in that order.
    pub published: Vec<Published>,
    /// The deliveries, in order.
    pub deliveries: Vec<Delivery>,
    /// Writes to records that were committed, in the order of their commits.
    pub stored: Vec<RecordWrite>,
    /// The records of the final read, each with the entry that read it.
    pub records: Vec<(u64, Record)>,
    /// Requests that were sent to a service, in order.
    pub calls: Vec<Call>,
    /// The faults that affected messages and calls, in order.
    pub troubles: Vec<ObservedFault>,
    /// The causes of late deliveries and of undetected duplicates.
    pub passage: TransitLog,
    /// The messages that were published in a transaction that did not commit.
    pub announced: UncommittedPublications,
    /// The entries of the calls that a service did not execute, and asked to be retried.
    deferred: HashSet<u64>,
    relays: RelayLog,
    /// The index of publications and writes by message id.
    pub traces: MessageIndex,
    /// Whether the run maintains a view, which it does if the header lists the check of the final view.
    pub keeps_view: bool,
    /// Whether a source restarted its numbering without an epoch, so that versions no longer give the order.
    pub begins_anew: bool,
    /// Whether consumers acknowledge messages before they handle them.
    acks_first: bool,
    /// For each actor, the message that it has received and not worked on yet.
    untouched: HashMap<Text, Text>,
    /// The last partition of the first topic, if a second topic follows it.
    first_topic_end: Option<u64>,
    open: HashMap<Text, Vec<RecordWrite>>,
    /// The writes of transactions that lost their connection at the commit. Only the final read shows whether they
    /// count.
    pub(super) unanswered: Vec<RecordWrite>,
    /// For each actor, the key and the entry of its latest read of the view.
    looked: HashMap<Text, (Text, u64)>,
    /// For each actor, the entry in which it fetched an order from the source, until it writes that state.
    fetched: HashMap<Text, u64>,
    /// For each message, the first read that found the view at its version or later, and the version found.
    late: HashMap<Text, (u64, i64)>,
}

/// A message that the broker accepted.
#[derive(Debug, Clone)]
pub struct Published {
    /// The entry of the first publication.
    pub seq: u64,
    /// The partition of the first publication.
    pub partition: u64,
    /// The publisher.
    pub actor: Text,
    /// The message.
    pub message: Message,
    /// The entry and the publisher of each further publication.
    pub again: Vec<(u64, Text)>,
}

/// A message that was delivered.
#[derive(Debug, Clone)]
pub struct Delivery {
    /// The entry.
    pub seq: u64,
    /// The consumer.
    pub actor: Text,
    /// The message's id.
    pub message: Text,
    /// The delivery count, from 1.
    pub number: u64,
    /// The partition.
    pub partition: u64,
    /// The entry that published this copy; 0 if unknown.
    pub copy: u64,
    /// Whether it is a duplicate that the network made.
    pub is_doubled: bool,
}

/// A committed write to a record.
#[derive(Debug, Clone)]
pub struct RecordWrite {
    /// The entry of the write.
    pub seq: u64,
    /// The writer.
    pub actor: Text,
    /// The id of the message or operation.
    pub operation: Text,
    /// The written row.
    pub row: RowRef,
    /// The write's effect on the row.
    pub effect: Effect,
    /// The row's new values.
    pub now: Fields,
    /// The version that the write replaced and the one that it wrote; 0 if there is none. They are cached because every
    /// write to a view is checked for them.
    pub versions: (i64, i64),
    /// The entry that committed it: its own, or its transaction's commit.
    pub committed: u64,
    /// The entry of the writer's earlier read of the same row of the view; 0 if there was none.
    pub looked: u64,
    /// The entry in which the writer fetched the written state from the source; 0 if it wrote the event's own state.
    pub fetched: u64,
    /// The index, from 1, of the next write for the same message or operation; 0 if there is none.
    next: usize,
}

/// A committed change to an order, according to the orders table.
#[derive(Debug, Clone, Copy)]
pub struct OrderChange<'a> {
    /// The event's id.
    pub id: &'a str,
    /// The order's key.
    pub key: &'a str,
    /// The committed write, if the journal has it. A commit with a lost response shows only in the final read.
    pub stored: Option<&'a RecordWrite>,
}

/// A request that was sent.
#[derive(Debug, Clone)]
pub struct Call {
    /// The entry.
    pub seq: u64,
    /// The caller.
    pub actor: Text,
    /// The id of the message that it was for.
    pub operation: Text,
    /// The request.
    pub request: Request,
}

fn number(now: &Fields, column: &str) -> i64 {
    match now.get(column) {
        Some(Value::Integer(number)) => *number,
        _ => 0,
    }
}

impl RecordWrite {
    /// Whether it changed a row of this table.
    pub fn has_changed(&self, table: &str) -> bool {
        self.row.table == table && self.effect != Effect::Unchanged
    }

    /// Returns a text column; empty if there is none.
    pub fn text(&self, column: &str) -> &str {
        match self.now.get(column) {
            Some(Value::Text(text)) => text,
            _ => "",
        }
    }

    /// Returns the writer's read of the row as evidence, if it came before the other write.
    pub fn look_before(&self, other: &Self) -> Option<Evidence> {
        let sentence = format!("{} looks at {}.", self.actor, self.row);
        (1..other.seq).contains(&self.looked).then_some(Evidence { seq: self.looked, sentence })
    }

    /// Returns an integer column; 0 if there is none.
    pub fn number(&self, column: &str) -> i64 {
        number(&self.now, column)
    }
}

impl MessageHistory {
    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        let actor = || entry.actor.clone().unwrap_or_default();
        self.passage.see(entry);
        self.announced.see(entry);
        self.relays.see(entry);
        let is_early = self.acks_first && self.is_early_ack(entry);
        match &entry.event {
            Event::Header(header) => {
                let is_view_check = |invariant: &String| invariant == super::final_view_correct::CHECK.name;
                self.keeps_view = header.invariants.iter().any(is_view_check);
                self.acks_first = header.spec.setting(ACKNOWLEDGED) == 1;
                self.first_topic_end = retry_partition(&header.spec);
            }
            Event::Published { message, partition, .. } => {
                self.published(entry, actor(), message, *partition);
            }
            Event::Delivered { .. } => self.delivered(entry, actor()),
            Event::Looked { row, found } if row.table == VIEW => self.looked(entry, row, found.as_ref()),
            Event::Looked { row, .. } if row.table == SOURCE => drop(self.fetched.insert(actor(), entry.seq)),
            Event::Stored { .. } => self.stored(entry, actor()),
            Event::Committed => {
                let open = self.open.remove(entry.actor.as_deref().unwrap_or_default());
                let kept =
                    open.into_iter().flatten().map(|stored| RecordWrite { committed: entry.seq, ..stored });
                kept.for_each(|stored| self.keep(stored));
            }
            Event::RolledBack | Event::EngineRefused { .. } => self.rolled_back(entry, &actor()),
            Event::Crashed => self.crashed(entry),
            Event::CutOff(cut) => self.cut_off(entry, cut),
            Event::Unreachable { port } => {
                self.record_fault(entry, format!("{} cannot reach the {port}.", actor()));
            }
            Event::Acked { message } => {
                self.traces.acked(message, entry.at_us);
                if is_early {
                    self.record_fault(
                        entry,
                        format!("{} acknowledges {message} before processing it.", actor()),
                    );
                }
            }
            Event::AckLost { message } => {
                self.record_fault(entry, format!("{}'s acknowledgement of {message} is lost.", actor()));
            }
            Event::ConfirmLost { message } => {
                self.record_fault_on(
                    entry,
                    message,
                    format!("{} gets no confirmation for {message} from the broker.", actor()),
                );
            }
            Event::Skipped { .. } | Event::CommittedPast { .. } | Event::CommitRefused { .. } => {
                self.uncommitted_offset(entry);
            }
            Event::InFlight(moved) => self.network_fault(entry, moved),
            Event::Called { request, .. } => self.calls.push(Call {
                seq: entry.seq,
                actor: actor(),
                operation: entry.operation.clone().unwrap_or_default(),
                request: request.clone(),
            }),
            Event::CallAnswered { status, .. } if *status >= REFUSED_FROM => self.refused(entry, *status),
            Event::NoAnswer(NoAnswer { reason, .. }) => {
                self.record_fault(entry, format!("{} gets no response: {reason}.", actor()));
            }
            Event::DeadLettered(_) | Event::Stuck(_) | Event::Redriven(_) => self.put_aside(entry),
            Event::FinalRead { records, .. } | Event::ServiceRead { records, .. } => {
                self.records.extend(records.iter().map(|record| (entry.seq, record.clone())));
            }
            _ => {}
        }
    }

    /// A service answered a call with an error status.
    fn refused(&mut self, entry: &Entry, status: u16) {
        let actor = entry.actor.as_deref().unwrap_or_default();
        let call = self.calls.iter().rfind(|call| call.actor == actor);
        self.deferred.extend(call.filter(|_| is_retryable(status)).map(|call| call.seq));
        self.record_fault(entry, format!("{actor}'s call is refused with {status}."));
    }

    /// Whether an entry acknowledges a message right after its delivery.
    fn is_early_ack(&mut self, entry: &Entry) -> bool {
        let Some(actor) = &entry.actor else { return false };
        if entry.is_announcement() || matches!(entry.event, Event::Paused { .. } | Event::Note { .. }) {
            return false;
        }
        let before = self.untouched.remove(actor);
        if let Event::Delivered { message, .. } = &entry.event {
            self.untouched.insert(actor.clone(), message.id.clone());
        }
        matches!(&entry.event, Event::Acked { message } if before.as_ref() == Some(message))
    }

    /// Whether the service did not execute a call, and asked for a retry.
    pub(super) fn is_deferred(&self, call: &Call) -> bool {
        self.deferred.contains(&call.seq)
    }

    /// The records of one table.
    pub fn table<'a>(&'a self, table: &'a str) -> impl Iterator<Item = &'a Record> {
        self.records.iter().map(|(_, record)| record).filter(move |record| record.row.table == table)
    }

    /// Every change to an order, once: committed writes first, then those that only the final read shows. The
    /// database itself records which event each write replaced.
    pub fn happened(&self) -> Vec<OrderChange<'_>> {
        let committed = self.stored.iter().filter(|stored| {
            stored.row.table == ORDERS && stored.effect != Effect::Unchanged && !stored.text(EVENT).is_empty()
        });
        let written = committed.flat_map(|stored| {
            let replaced =
                OrderChange { id: stored.text(PREVIOUS_EVENT), key: &stored.row.key, stored: None };
            [replaced, OrderChange { id: stored.text(EVENT), key: &stored.row.key, stored: Some(stored) }]
        });
        let read = self.table(ORDERS).flat_map(|order| {
            let of = |column| OrderChange { id: order.text(column), key: &order.row.key, stored: None };
            [of(PREVIOUS_EVENT), of(EVENT)]
        });
        let mut seen = HashSet::new();
        written.chain(read).filter(|happened| !happened.id.is_empty() && seen.insert(happened.id)).collect()
    }

    /// Returns each event's revision within its order, as the orders table numbered them.
    pub fn revisions(&self) -> HashMap<&str, i64> {
        // The table shows whether a commit without a response went through. If the event was written again, that
        // write counts.
        let happened = if self.unanswered.is_empty() { Vec::new() } else { self.happened() };
        let went_through =
            |stored: &&RecordWrite| happened.iter().any(|event| event.id == stored.text(EVENT));
        let written = self.unanswered.iter().filter(went_through).chain(&self.stored);
        let orders = written.filter(|stored| stored.row.table == ORDERS);
        orders.map(|stored| (stored.text(EVENT), stored.number(REVISION))).collect()
    }

    /// The outbox events that wait at the end for a parked row of their key to be repaired. They are late, not lost.
    pub fn held(&self) -> HashSet<&str> {
        let parked: HashSet<&str> =
            self.table(OUTBOX).filter(|row| row.text("state") == PARKED).map(|row| row.text("key")).collect();
        let is_held = |row: &&Record| row.text("state") != SENT && parked.contains(row.text("key"));
        self.table(OUTBOX).filter(is_held).map(|row| row.row.key.as_str()).collect()
    }

    /// The latest delivery of a message to the writer of an entry, before that entry.
    pub fn delivery_before(&self, stored: &RecordWrite) -> Option<&Delivery> {
        let to_the_writer = |delivery: &&Delivery| {
            delivery.seq < stored.seq
                && delivery.actor == stored.actor
                && delivery.message == stored.operation
        };
        self.deliveries.iter().rev().find(to_the_writer)
    }

    /// Returns the faults that affected an operation or message.
    pub fn troubles_of<'a>(&'a self, operation: &'a str) -> impl Iterator<Item = &'a ObservedFault> {
        self.troubles.iter().filter(move |fault| fault.operation == operation)
    }

    fn published(&mut self, entry: &Entry, actor: Text, message: &Message, partition: u64) {
        let seq = entry.seq;
        let place = self.traces.published(&message.id, entry.at_us, self.published.len());
        if place < self.published.len() {
            self.published[place].again.push((seq, actor));
            return;
        }
        self.begins_anew |= message.source_version() < message.version;
        self.published.push(Published { seq, partition, actor, message: message.clone(), again: Vec::new() });
    }

    fn delivered(&mut self, entry: &Entry, actor: Text) {
        let Event::Delivered { message, delivery, partition, doubled, .. } = &entry.event else { return };
        let is_second = self.first_topic_end.is_some_and(|end| *partition > end);
        self.traces.handed(&message.id, is_second);
        self.deliveries.push(Delivery {
            seq: entry.seq,
            actor,
            message: message.id.clone(),
            number: *delivery,
            partition: *partition,
            copy: entry.causes.first().copied().unwrap_or_default(),
            is_doubled: *doubled,
        });
    }

    fn looked(&mut self, entry: &Entry, row: &RowRef, found: Option<&Fields>) {
        let version = match found.and_then(|found| found.get("version")) {
            Some(Value::Integer(version)) => *version,
            _ => 0,
        };
        let id = entry.operation.clone().unwrap_or_default();
        if self
            .publication(&id)
            .is_some_and(|published| published.message.source_version() <= version.unsigned_abs())
        {
            // Later duplicates do not replace the first such read.
            self.late.entry(id).or_insert((entry.seq, version));
        }
        self.looked.insert(entry.actor.clone().unwrap_or_default(), (row.key.clone(), entry.seq));
    }

    fn stored(&mut self, entry: &Entry, actor: Text) {
        let Event::Stored { row, effect, now, committed } = &entry.event else { return };
        let stored = RecordWrite {
            seq: entry.seq,
            actor: actor.clone(),
            operation: entry.operation.clone().unwrap_or_default(),
            row: row.clone(),
            effect: *effect,
            now: now.clone(),
            versions: (number(now, "previous_version"), number(now, "version")),
            committed: entry.seq,
            looked: self.looked.get(&actor).filter(|(key, _)| *key == row.key).map_or(0, |(_, seq)| *seq),
            fetched: self.fetched.remove(&actor).unwrap_or_default(),
            next: 0,
        };
        if *committed {
            self.keep(stored);
        } else {
            self.open.entry(actor).or_default().push(stored);
        }
    }
}
