//! Folds journal entries into the timeline diagram, with the same code on the server and in the browser.
//!
//! The diagram has lanes (one for each actor and each row), spans on them (operations, transactions, waits),
//! marks (one for each entry that is drawn) and arcs (from a conflict to the write that caused it).

mod activity;
mod calls;
mod checkouts;
mod in_doubt;
mod lanes;
mod leases;
mod locks;
mod mark_counts;
mod messages;
mod outages;
mod outbox;
mod picture;
mod reads;
mod records;
mod row_values;
mod shapes;
mod waits;

use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};

use crate::journal::event::{Basis, Counter, Entry, Event, Load, RowRef, Text};
use crate::spec::names::DEAD_LETTERS;
use crate::spec::names::VIEW;
pub use crate::spec::partitions::retry_partition;
use crate::spec::settings::ACKNOWLEDGED;
pub use activity::{ActorActivity, QueuedMessage};
pub use calls::PROVIDER;
pub use leases::Leases;
pub use messages::{RETRY_TOPIC, SECOND_TOPIC, partition_name};
pub use outages::{Moment, Outage};
pub use outbox::{Outbox, OutboxRow, OutboxRowStatus};
pub use picture::{Arc, Lane, LaneKind, Level, Mark, MarkKind, Span, SpanKind};
use reads::LatestReads;
use shapes::{shape, span_shape};
pub use waits::{Awaited, Wait, Waits};

/// The folded state of a run up to some entry.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct FoldedRun {
    /// Lanes from top to bottom: actors in order, then rows.
    pub lanes: Vec<Lane>,
    /// Marks in entry order.
    pub marks: Vec<Mark>,
    /// Arcs in entry order.
    pub arcs: Vec<Arc>,
    /// Arcs from the mark of a publication to the mark of its delivery.
    pub flights: Vec<Arc>,
    /// The rows as the engine last returned them.
    pub rows: BTreeMap<String, Counter>,
    /// The outbox, row by row.
    pub outbox: Outbox,
    /// The lock service.
    pub leases: Leases,
    /// The wait-for graph.
    pub waits: Waits,
    /// Whether any actor has waited for another.
    pub has_waits: bool,
    /// The outages, in the order in which they began.
    pub outages: Vec<Outage>,
    /// Each load that the user set, with its time.
    pub loads: Vec<(Moment, Load)>,
    /// The number of writes to counter rows so far.
    pub writes: u64,
    /// The units sold for each key, according to the final read.
    pub sold: BTreeMap<Text, i64>,
    /// The number of steps that the final view counts for each key, if events are deltas.
    pub steps: BTreeMap<Text, i64>,
    /// The number of steps that each order has.
    pub steps_told: i64,
    /// Whether the verdict is known.
    pub is_over: bool,
    /// Run time of the latest entry.
    pub end_us: u64,
    /// The last entry that was folded.
    pub seq: u64,
    /// The first entry after all actors are done, where the final read and the verdict begin.
    pub closing: Option<u64>,
    /// The number of marks of each kind.
    mark_counts: [u64; MarkKind::COUNT],
    lane_indexes: HashMap<String, usize>,
    /// The mark of the latest write for an operation on a row.
    writes_by_operation: HashMap<(Text, RowRef), usize>,
    /// Commits whose outcome is unknown.
    doubts: in_doubt::UnknownCommits,
    /// All process pauses of the run, each with its lane, if the whole run is known.
    stalls: Vec<(usize, Span)>,
    /// Whether consumers acknowledge before they handle.
    acks_first: bool,
    /// Each actor's latest reads.
    seen: LatestReads,
    /// The indexes of each lane's open spans, so that an entry need not search all spans of a long run.
    open_spans: HashMap<usize, Vec<usize>>,
    /// The writes of each actor lane's open transaction.
    uncommitted: HashMap<usize, Vec<row_values::Write>>,
    /// For each actor lane, the row lanes with a span that lasts until its transaction ends, once for each span.
    in_transaction: HashMap<usize, Vec<usize>>,
    /// Whether the run is about charges.
    has_charges: bool,
    /// Whether events are about more than one order.
    has_several_orders: bool,
    /// Whether events are deltas, which add to the view instead of replacing it.
    has_deltas: bool,
    /// Whether the database has only a single, global write lock.
    pub has_one_lock: bool,
    /// The changes that each actor lane's open transaction will make when it commits.
    waiting: HashMap<usize, Vec<(usize, row_values::Change)>>,
    /// For each versioned row's lane, the version that its latest write replaced.
    replaced: HashMap<usize, i64>,
    /// The mark of each message's publication.
    publications: HashMap<Text, usize>,
    /// The mark of the entry that stored a message, by partition and offset.
    publication_marks: HashMap<(u64, u64), usize>,
    /// The lane of the partition that each message was last sent to.
    queues: HashMap<Text, usize>,
    /// The copy that each actor lane received last, as partition lane and offset.
    last_delivery: HashMap<usize, (usize, u64)>,
    /// The copies that left their partition.
    removed_copies: HashSet<(usize, u64)>,
    /// The partition of the retry topic, if topics have partitions.
    retry: Option<u64>,
    /// The unacknowledged messages of each partition lane.
    lying: HashMap<usize, VecDeque<QueuedMessage>>,
    /// For each actor lane, the lane that it called last and that call's idempotency key.
    called: HashMap<usize, (usize, Option<Text>)>,
    /// The idempotency keys of the calls that are known to have charged.
    charged: HashSet<Text>,
    /// Outbox rows that are not done yet.
    pending_outbox: HashSet<Text>,
    /// For each relay lane, the pending outbox rows that it has published since its last poll.
    sent: HashMap<usize, Vec<Text>>,
}

impl FoldedRun {
    /// Folds a whole journal.
    pub fn of<'a>(entries: impl IntoIterator<Item = &'a Entry>) -> Self {
        let mut stage = Self::default();
        entries.into_iter().for_each(|entry| stage.see(entry));
        stage
    }

    /// Returns the mark of an entry, if it has one.
    pub fn mark_of(&self, seq: u64) -> Option<&Mark> {
        let index = self.marks.binary_search_by_key(&seq, |mark| mark.seq).ok()?;
        self.marks.get(index)
    }

    /// Folds one more entry into the diagram.
    pub fn see(&mut self, entry: &Entry) {
        self.seq = entry.seq;
        self.end_us = self.end_us.max(entry.at_us);
        self.see_outbox(entry);
        outages::see(&mut self.outages, entry);
        if let Event::LoadSet(load) = &entry.event {
            self.loads.push(((entry.seq, entry.at_us), load.clone()));
        }
        self.is_over |= matches!(entry.event, Event::Verdict(_));
        if let Event::FinalRead { sales, records, .. } = &entry.event {
            self.settle_doubts(entry, records);
            self.closing.get_or_insert(entry.seq);
            for sale in sales {
                let sold = self.sold.entry(sale.key.clone()).or_default();
                *sold = sold.saturating_add(sale.quantity);
            }
            for record in records.iter().filter(|record| self.has_deltas && record.row.table == VIEW) {
                *self.steps.entry(record.row.key.clone()).or_default() = record.number("steps");
            }
        }
        match &entry.event {
            Event::Header(header) => {
                self.retry = retry_partition(&header.spec);
                self.has_several_orders = header.spec.setting("orders") > 1;
                self.has_charges = header.spec.scenario == calls::SCENARIO;
                self.acks_first = header.spec.setting(ACKNOWLEDGED) == 1;
                self.has_deltas = header.spec.setting("deltas") == 1;
                self.steps_told = i64::try_from(header.spec.setting("steps")).unwrap_or_default();
                self.has_one_lock = header.spec.engine.store == locks::SQLITE;
                self.leases.service.clone_from(&header.spec.engine.locks);
                header.actors.iter().for_each(|actor| self.add_lane(actor, LaneKind::Actor))
            }
            Event::Setup { rows } | Event::FinalRead { rows, .. } => {
                for row in rows {
                    let name = row.row.to_string();
                    self.add_lane(&name, LaneKind::Row);
                    if let Some(lane) = self.lane(&name) {
                        self.level(lane, entry, row.counter.amount);
                    }
                    self.rows.insert(name, row.counter.clone());
                }
            }
            Event::ServiceRead { records, .. } => self.see_service(entry, records.len()),
            Event::Verdict(_) => self.see_no_charge(),
            Event::InFlight(moved) => self.see_in_flight(entry, moved),
            _ => self.see_actor(entry),
        }
        self.see_lock(entry);
    }

    /// Returns the lane's latest open span of one of these kinds.
    fn ongoing(&self, lane: usize, wanted: &[SpanKind]) -> Option<&Span> {
        let mut spans = self.open_spans.get(&lane)?.iter().rev().map(|&index| &self.lanes[lane].spans[index]);
        spans.find(|span| wanted.contains(&span.kind))
    }

    fn see_actor(&mut self, entry: &Entry) {
        let own = entry.actor.as_deref().and_then(|actor| self.lane(actor));
        // A manual redrive comes from the dead-letter queue, not from an actor.
        let dead_letters =
            || matches!(entry.event, Event::Redriven(_)).then(|| self.lane(DEAD_LETTERS)).flatten();
        let Some(lane) = own.or_else(dead_letters) else {
            return;
        };
        self.see_wait(entry.actor.as_deref().unwrap_or_default(), entry);
        self.see_lease(lane, entry);
        self.spans(lane, entry);
        self.lanes[lane].last_seq = entry.seq;
        self.see_doubts(lane, entry);
        self.end_transaction(lane, entry);
        self.end_writes(lane, entry);
        self.seen.note(lane, entry);
        self.see_marked(lane, entry);
        let is_message = self.see_message(lane, entry);
        self.see_queued(lane, entry);
        if is_message || self.see_call(lane, entry) {
            return;
        }
        let Some((kind, label, row)) = shape(entry) else {
            return;
        };
        if let (Event::Wrote { overwrote, .. }, Some(row)) = (&entry.event, &row)
            && overwrote.is_empty()
        {
            self.add_lane(row, LaneKind::Row);
        }
        let row_lane = row.as_deref().and_then(|row| self.lane(row));
        self.levels(lane, row_lane, entry);
        self.touch(lane, row_lane);
        let attempt = entry.attempt.unwrap_or(1);
        let index = self.marks.len();
        // A caller's missing response does not bring the crashed process back.
        if (self.lanes[lane].last_kind, kind) != (Some(MarkKind::Crash), MarkKind::Unknown) {
            self.lanes[lane].last_kind = Some(kind);
        }
        self.has_waits |= kind == MarkKind::Wait;
        self.add_mark(Mark {
            seq: entry.seq,
            lane,
            row_lane,
            at_us: entry.at_us,
            kind,
            label: label.into(),
            attempt,
        });
        self.arcs(index, entry);
    }

    fn spans(&mut self, lane: usize, entry: &Entry) {
        // An actor that was queued and is now blocked has two waits in a row.
        self.close(lane, SpanKind::Wait, entry);
        // The end time of a backoff is known from its start, but its last entry is not.
        if let Some(span) = self.take_open_span(lane, |span| span.kind == SpanKind::Pause) {
            span.to_seq = Some(entry.seq);
        }
        match &entry.event {
            Event::Committed | Event::RolledBack => drop(self.close(lane, SpanKind::Transaction, entry)),
            // A refused commit has ended the transaction all the same, and no rollback follows.
            Event::EngineRefused { .. } if locks::is_commit(entry) => {
                self.close(lane, SpanKind::Transaction, entry);
            }
            Event::Crashed | Event::CutOff(_) => {
                self.close(lane, SpanKind::Transaction, entry);
                // A consumer with a batch has an open span for each message.
                while self.close(lane, SpanKind::Operation, entry) {}
            }
            Event::Acked { .. }
            | Event::AckLost { .. }
            | Event::Nacked { .. }
            | Event::Skipped { .. }
            | Event::CommitRefused { .. }
            | Event::DeadLettered(_) => {
                self.close(lane, SpanKind::Operation, entry);
            }
            Event::OperationEnded { .. } => drop(self.close(lane, SpanKind::Operation, entry)),
            // A consumer whose call gets no response abandons the message, and the broker redelivers it.
            Event::NoAnswer(_) if self.last_delivery.contains_key(&lane) => {
                self.close(lane, SpanKind::Operation, entry);
            }
            _ => self.open(lane, entry),
        }
    }

    fn open(&mut self, lane: usize, entry: &Entry) {
        let Some((kind, label)) = span_shape(entry) else { return };
        let mut span = Span::at(entry, kind, label.into());
        match &entry.event {
            // Think time is recorded at its end, and began at the lane's previous entry.
            Event::Thought { .. } | Event::Paused { .. } => {
                span.from_us = entry.began_us.unwrap_or(entry.at_us);
                span.to_us = Some(entry.at_us);
                (span.from_seq, span.to_seq) = (self.lanes[lane].last_seq, Some(entry.seq));
            }
            // In a live run a wait is seen only when it has lasted for a while.
            Event::Blocked { .. } if entry.began_us.is_some_and(|began_us| began_us < entry.at_us) => {
                (span.from_us, span.from_seq) =
                    (entry.began_us.unwrap_or_default(), self.lanes[lane].last_seq);
            }
            Event::RetryPlanned { wait_us, .. } => span.to_us = Some(entry.at_us.saturating_add(*wait_us)),
            _ => {}
        }
        self.begin(lane, span);
    }

    fn begin(&mut self, lane: usize, span: Span) {
        let spans = &mut self.lanes[lane].spans;
        if span.to_seq.is_none() {
            self.open_spans.entry(lane).or_default().push(spans.len());
        }
        spans.push(span);
    }

    /// Ends the latest open span of this kind. Returns false if there is none.
    fn close(&mut self, lane: usize, kind: SpanKind, entry: &Entry) -> bool {
        let Some(span) = self.take_open_span(lane, |span| span.kind == kind) else { return false };
        (span.to_us, span.to_seq) = (Some(entry.at_us), Some(entry.seq));
        true
    }

    /// Removes the latest matching span from the open spans and returns it, for the caller to end.
    fn take_open_span(&mut self, lane: usize, predicate: impl Fn(&Span) -> bool) -> Option<&mut Span> {
        let (indexes, spans) = (self.open_spans.get_mut(&lane)?, &mut self.lanes[lane].spans);
        let found = indexes.iter().rposition(|&index| predicate(&spans[index]))?;
        spans.get_mut(indexes.remove(found))
    }

    fn arcs(&mut self, index: usize, entry: &Entry) {
        match &entry.event {
            Event::Wrote { row, overwrote, now, basis, .. } => {
                self.writes += 1;
                self.rows.insert(row.to_string(), now.clone());
                // A write points at the write that it replaced only if it had not read it: that is a lost update. A
                // value that the database computes replaces nothing.
                if *basis == Basis::EarlierRead && self.replaced_unseen(index, entry, overwrote, row) {
                    self.replaces(index, overwrote, row);
                }
                if let Some(operation) = &entry.operation {
                    self.writes_by_operation.insert((operation.clone(), row.clone()), index);
                }
            }
            Event::Conflict { row, found_op, .. } => self.add_arc_to_write(index, found_op, row),
            _ => {}
        }
    }

    fn replaced_unseen(&self, index: usize, entry: &Entry, overwrote: &str, row: &RowRef) -> bool {
        let Some(&read) = entry.causes.first() else {
            return false;
        };
        let Some(&victim) = self.writes_by_operation.get(&(overwrote.into(), row.clone())) else {
            return false;
        };
        let lane = self.marks[index].lane;
        self.seen.stamp(lane, row, read).is_some_and(|stamp| stamp != overwrote)
            && self.marks[victim].lane != lane
    }

    fn add_arc_to_write(&mut self, from: usize, operation: &str, row: &RowRef) {
        if let Some(&to) = self.writes_by_operation.get(&(operation.into(), row.clone())) {
            self.arcs.push(Arc { from, to });
        }
    }
}
