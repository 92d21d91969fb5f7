//! Turns the journal's entries into the flow's marks, and keeps the steps of recent orders for those who follow one.

mod selection;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use model::journal::event::Entry;
use model::shop::{AnomalyKind, Counters, FlowMark, FlowTables, MarkKind, StepKind, Trace, TraceStep};

use self::selection::Selection;
use crate::observe::tracer::steps::{Steps, version_of};
use crate::state::actors::{SERVICE_ACTOR, consumer_of};
use crate::state::feed::Feed;
use crate::state::schema::order_of;

/// An order's steps are kept this long, so that a mark of a rewound picture can still be followed.
const KEPT_MS: u64 = 65_000;
/// The most orders whose steps are kept.
const ORDERS_MAX: usize = 2_000;
/// While more orders than this are kept, new ones keep no SQL. The default traffic stays below it.
const WITH_SQL_MAX: usize = 1_500;

/// The flow of one shop. Its lock may be held while any other is taken.
pub(crate) struct Flow {
    feed: Arc<Feed>,
    /// The start of the journal's clock, on that of the feed.
    journal_began_ms: u64,
    orders: BTreeMap<u64, Steps>,
    /// The kept orders, in the order in which they will be forgotten.
    expiries: VecDeque<Expiry>,
    selection: Selection,
    tables: Option<FlowTables>,
    are_tables_sent: bool,
}

struct Expiry {
    order: u64,
    at_ms: u64,
}

/// The kind of step that has raised one of the counters on the dashboard's cards.
///
/// The marks of these steps are made from the counters, not from the traces, so that the picture and the cards always
/// agree.
pub(crate) fn counted_step(before: &Counters, after: &Counters) -> Option<StepKind> {
    if after.conflicts > before.conflicts {
        Some(StepKind::Conflict)
    } else if after.duplicates_dropped > before.duplicates_dropped {
        Some(StepKind::DuplicateDropped)
    } else if after.stale_events_ignored > before.stale_events_ignored {
        Some(StepKind::LateIgnored)
    } else {
        None
    }
}

impl Flow {
    pub(crate) fn new(feed: Arc<Feed>, journal_now_us: u64) -> Self {
        Self {
            journal_began_ms: feed.now_ms().saturating_sub(journal_now_us / 1_000),
            feed,
            orders: BTreeMap::new(),
            expiries: VecDeque::new(),
            selection: Selection::new(),
            tables: None,
            are_tables_sent: true,
        }
    }

    /// Takes the journal's next entry, with its [`counted_step`].
    pub(crate) fn see(&mut self, entry: &Entry, counted: Option<StepKind>) {
        if !self.feed.has_flow_watchers() {
            return self.forget_all();
        }
        let at_ms = self.journal_began_ms + entry.at_us / 1_000;
        let operation = entry.operation.as_deref().unwrap_or_default();
        let actor = entry.actor.as_deref().unwrap_or_default();
        let Some(order) = order_of(operation) else {
            if let Some(kind) = counted {
                self.selection.skip(MarkKind::Step(kind));
            }
            return;
        };

        self.forget_old(at_ms);
        let keeps_sql = self.orders.len() < WITH_SQL_MAX;
        let steps = self.orders.entry(order).or_insert_with(|| {
            self.expiries.push_back(Expiry { order, at_ms: at_ms + KEPT_MS });
            let mut steps = Steps::default();
            steps.keeps_sql = keeps_sql;
            steps
        });
        let known = steps.done.len();
        steps.see(entry);

        let mark = |step: &TraceStep| mark_of(step, &steps.done, actor, order, at_ms);
        for step in &steps.done[known..] {
            match step.kind {
                // These three get their marks below, from `counted`.
                StepKind::Conflict | StepKind::DuplicateDropped | StepKind::LateIgnored => {}
                // These move nothing in the picture.
                StepKind::Read | StepKind::Locked | StepKind::Queued => {}
                _ => self.selection.add(mark(step)),
            }
        }
        if let Some(kind) = counted {
            let mut step = TraceStep::new(entry.seq, kind, version_of(operation));
            step.consumer = consumer_of(actor);
            self.selection.add(mark(&step));
        }
    }

    /// Adds a mark for each anomaly that the audit has newly found in an order or a product.
    pub(crate) fn add_damage(
        &mut self,
        kind: AnomalyKind,
        count: u64,
        order: Option<u64>,
        product: Option<&str>,
    ) {
        if !self.feed.has_flow_watchers() {
            return;
        }
        let order = order.or_else(|| self.last_overwriter(product?));
        let mut mark = FlowMark::new(MarkKind::Damage, self.feed.now_ms(), order);
        mark.anomaly = Some(kind);
        mark.product = product.map(Into::into);
        for _ in 0..count {
            self.selection.add(mark.clone());
        }
    }

    pub(crate) fn set_tables(&mut self, tables: FlowTables) {
        if self.tables.as_ref() != Some(&tables) {
            self.are_tables_sent = false;
        }
        self.tables = Some(tables);
    }

    /// Sends what has happened since the last frame, if anything has.
    pub(crate) fn send(&mut self) {
        let now_ms = self.feed.now_ms();
        self.forget_old(now_ms);
        let mut frame = self.selection.take(now_ms);
        if !self.are_tables_sent {
            frame.tables = self.tables.clone();
            self.are_tables_sent = true;
        }
        if !frame.marks.is_empty() || !frame.skipped.is_empty() || frame.tables.is_some() {
            self.feed.send_flow(&frame);
        }
    }

    /// Runs `take_snapshot` between two frames. Later marks then add up to the growth of that snapshot's counters.
    pub(crate) fn between_frames<T>(&mut self, take_snapshot: impl FnOnce() -> T) -> T {
        self.send();
        self.are_tables_sent = false;
        take_snapshot()
    }

    /// The steps of a recent order, if they are known from its request on.
    pub(crate) fn trace(&self, order: u64) -> Option<Trace> {
        let Steps { done, request_key, .. } = self.orders.get(&order)?;
        if done.first()?.kind != StepKind::Requested {
            return None;
        }
        let mut steps = done.clone();
        if let Some(commit) = steps.iter_mut().find(|step| step.kind == StepKind::Committed) {
            commit.other_order =
                request_key.as_deref().and_then(|key| self.earlier_order_with_key(order, key));
        }
        Some(Trace { order_id: order, steps })
    }

    /// The first order before `order` whose request had this idempotency key.
    fn earlier_order_with_key(&self, order: u64, key: &str) -> Option<u64> {
        let mut earlier = self.orders.range(..order);
        let (first, _) = earlier.find(|(_, steps)| steps.request_key.as_deref() == Some(key))?;
        Some(*first)
    }

    /// The newest order that has replaced a write to a product's stock without having read it.
    fn last_overwriter(&self, product: &str) -> Option<u64> {
        let has_overwritten = |steps: &[TraceStep]| {
            steps.first().is_some_and(|request| request.product.as_deref() == Some(product))
                && steps.iter().any(|step| step.overwrote.is_some())
        };
        self.orders.iter().rfind(|(_, steps)| has_overwritten(&steps.done)).map(|(order, _)| *order)
    }

    fn forget_old(&mut self, now_ms: u64) {
        while let Some(oldest) = self.expiries.front() {
            let must_go = oldest.at_ms < now_ms || self.orders.len() > ORDERS_MAX;
            if !must_go {
                break;
            }
            self.orders.remove(&oldest.order);
            self.expiries.pop_front();
        }
    }

    /// While nobody watches, the flow reads no entries. Traces that it kept would have gaps when the next watcher
    /// comes, and the tables would be out of date.
    fn forget_all(&mut self) {
        self.tables = None;
        if !self.orders.is_empty() {
            self.forget_old(u64::MAX);
        }
    }
}

/// The mark of a step that `actor` took. `trace` has the order's steps so far.
fn mark_of(step: &TraceStep, trace: &[TraceStep], actor: &str, order: u64, at_ms: u64) -> FlowMark {
    let times =
        |kind| trace.iter().filter(|other| other.kind == kind && other.version == step.version).count();
    let mut mark = FlowMark::new(MarkKind::Step(step.kind), at_ms, Some(order));
    mark.version = step.version;
    mark.partition = step.partition;
    mark.consumer = step.consumer;
    if matches!(step.kind, StepKind::Retry | StepKind::CarrierRefused) {
        mark.wait_ms = step.wait_ms;
    }
    match step.kind {
        _ if step.version.is_none() => mark.product = trace.first().and_then(|first| first.product.clone()),
        StepKind::Committed => mark.no_outbox = !step.in_outbox,
        StepKind::Published | StepKind::PublishFailed => {
            mark.no_outbox = actor.starts_with(SERVICE_ACTOR);
            mark.copy = times(StepKind::Published) > 1;
        }
        _ if step.consumer.is_some() => {
            // A delivery that follows a failed one is a retry, not a copy.
            let failed = times(StepKind::Rejected) + times(StepKind::DeadLettered);
            mark.copy = times(StepKind::Delivered) > failed + 1;
            let sets_view_back = step.view.is_some_and(|view| view.to < view.from);
            mark.late = times(StepKind::Delayed) > 0 || sets_view_back;
        }
        _ => {}
    }
    mark
}
