//! Defines a scene: the traces that the stage plays for one trigger, or for one background order.

use lab::shop::{
    Action, Link, Process, Protection, Protections, StepKind, StockRow, Trace, TraceFrame, TraceStep,
};

use super::picture::Tables;
use crate::words::dashboard::stage as words;

/// The most orders of a burst or a sale that are drawn.
pub const ORDERS_MAX: usize = 6;
/// The same for an outage. The outbox has room for the events of three orders.
const OUTAGE_ORDERS_MAX: usize = 3;
/// The same for an outage in the tour, which has little time.
const BRIEF_ORDERS_MAX: usize = 2;

/// What a scene is about.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Subject {
    #[default]
    Background,
    /// A burst or a flash sale.
    Race,
    Outage,
    Recovery,
    Duplicate,
    Reorder,
    SlowConsumer,
    Rebalance,
    Poison,
    Redrive,
    Manual,
    Other,
}

/// Everything that a [`Film`](super::film::Film) is made of.
#[derive(Debug, Clone, PartialEq)]
pub struct Scene {
    /// The number of its trigger.
    pub action: Option<u64>,
    pub subject: Subject,
    pub opening: String,
    /// The protection that decides how it ends.
    pub guard: Option<Protection>,
    pub protections: Protections,
    /// Whether the broker has partitions even without a key, as Kafka does.
    pub is_always_partitioned: bool,
    pub traces: Vec<Trace>,
    /// The number of its trigger's orders, drawn or not.
    pub order_count: u64,
    /// A product and its row at the end, as read from the table. Orders that are not drawn may have changed it.
    pub last_stock: Option<(String, StockRow)>,
    /// Whether that row has lost an update.
    pub has_lost_update: bool,
    /// What the audit has found among all its orders, drawn or not, in a sentence.
    pub damage: Option<String>,
    /// The protections that were switched while its orders were on their way.
    pub switched: Vec<Protection>,
    /// The steps up to this journal entry were played in the scene that this one continues.
    pub played_seq: u64,
    /// Whether it is part of the tour. It then skips its lead-in, and has one sentence.
    pub is_brief: bool,
    /// The rows that earlier scenes have left.
    pub earlier: Tables,
}

impl Scene {
    /// The empty stage.
    pub fn idle(protections: Protections) -> Self {
        Self {
            action: None,
            subject: Subject::Background,
            opening: words::IDLE.to_owned(),
            guard: None,
            protections,
            is_always_partitioned: false,
            traces: Vec::new(),
            order_count: 0,
            last_stock: None,
            has_lost_update: false,
            damage: None,
            switched: Vec::new(),
            played_seq: 0,
            is_brief: false,
            earlier: Tables::default(),
        }
    }

    /// The scene of a background order.
    pub fn background(trace: Trace, protections: Protections) -> Self {
        Self { opening: words::background(trace.order_id), traces: vec![trace], ..Self::idle(protections) }
    }

    /// The scene of an action, still without traces.
    pub fn of(action: u64, sent: &Action, protections: Protections) -> Self {
        let (subject, guard) = subject_and_guard(sent);
        let order_count = match sent {
            Action::Burst { clients } => clients.unwrap_or(lab::shop::BURST_CLIENTS_DEFAULT),
            _ => 0,
        };
        let opening = words::opening(sent, protections);
        Self { action: Some(action), subject, opening, guard, order_count, ..Self::idle(protections) }
    }

    /// Whether it goes on with the chips of the scene before, as the end of an outage does.
    pub fn continues(&self, before: &Self) -> bool {
        matches!(
            (before.subject, self.subject),
            (Subject::Outage, Subject::Recovery) | (Subject::Poison, Subject::Redrive)
        )
    }

    /// Starts with these traces, as if their steps had been played.
    pub fn resume(&mut self, traces: Vec<Trace>) {
        self.played_seq =
            traces.iter().flat_map(|trace| &trace.steps).map(|step| step.seq).max().unwrap_or(0);
        self.traces = traces;
    }

    /// Adds a frame's steps, unless the scene has no room for its order or has missed its earlier steps.
    pub fn add(&mut self, frame: TraceFrame) {
        let orders_max = match self.subject {
            Subject::Outage | Subject::Recovery if self.is_brief => BRIEF_ORDERS_MAX,
            Subject::Outage | Subject::Recovery => OUTAGE_ORDERS_MAX,
            Subject::Manual => lab::shop::HELD_ORDERS_MAX,
            _ => ORDERS_MAX,
        };
        let has_room = self.traces.len() < orders_max;
        match self.traces.iter_mut().find(|known| known.order_id == frame.trace.order_id) {
            Some(known) if frame.from == 0 => *known = frame.trace,
            Some(known) if frame.from == known.steps.len() => known.steps.extend(frame.trace.steps),
            None if frame.from == 0 && has_room => self.traces.push(frame.trace),
            _ => {}
        }
    }

    /// The steps of all orders, in the order of the journal.
    pub fn steps(&self) -> Vec<(u64, &TraceStep)> {
        let mut steps: Vec<_> = self.traces.iter().flat_map(steps_of).collect();
        steps.sort_by_key(|(_, step)| step.seq);
        steps
    }
}

fn steps_of(trace: &Trace) -> impl Iterator<Item = (u64, &TraceStep)> {
    trace.steps.iter().map(|step| (trace.order_id, step))
}

/// Whether an order has events that wait for the user.
pub fn has_held_events(trace: &Trace) -> bool {
    let count = |kind| trace.steps.iter().filter(|step| step.kind == kind).count();
    count(StepKind::Held) + count(StepKind::Duplicated)
        > trace.steps.iter().filter(|step| step.was_held).count()
}

const fn subject_and_guard(trigger: &Action) -> (Subject, Option<Protection>) {
    match trigger {
        Action::Burst { .. } | Action::FlashSale { .. } => (Subject::Race, Some(Protection::Stock)),
        Action::LoseResponse {} => (Subject::Other, Some(Protection::Requests)),
        Action::Crash { target: Process::Service } => (Subject::Other, Some(Protection::Publishing)),
        Action::Crash { .. } => (Subject::Other, Some(Protection::Dedup)),
        Action::Cut { target: Link::Broker } => (Subject::Outage, Some(Protection::Publishing)),
        Action::Restore { target: Link::Broker } => (Subject::Recovery, Some(Protection::Publishing)),
        Action::Duplicate {} => (Subject::Duplicate, Some(Protection::Dedup)),
        Action::Reorder {} => (Subject::Reorder, Some(Protection::Ordering)),
        Action::SlowConsumer {} => (Subject::SlowConsumer, Some(Protection::Routing)),
        Action::Rebalance {} => (Subject::Rebalance, Some(Protection::Dedup)),
        Action::Hold {} | Action::Deliver { .. } | Action::Release {} => (Subject::Manual, None),
        Action::Poison {} => (Subject::Poison, None),
        Action::Redrive {} => (Subject::Redrive, None),
        _ => (Subject::Other, None),
    }
}
