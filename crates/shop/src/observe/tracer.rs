//! Keeps the traces of the orders of recent triggers and of a few background orders, and picks those for the feed.

pub(crate) mod steps;

use std::collections::{BTreeMap, VecDeque};

use model::journal::event::{Entry, Event};
use model::shop::{Action, Link, StepKind, TRACED_TRIGGERS, Trace, TraceFrame, TraceStep};

use self::steps::Steps;
use crate::state::schema::order_of;

/// The feed gets the first orders of a trigger up to this number. The first to commit and the first to clash
/// with another are added to them.
const DRAWN_MAX: usize = 5;
/// The first orders of a trigger up to this number keep their SQL: all those of the largest burst.
const WITH_SQL_MAX: usize = 64;
/// One background order is traced in this time, in microseconds. The stage takes about as long to play it.
const BACKGROUND_EVERY_US: u64 = 1_500_000;
/// The newest background traces that are kept.
const BACKGROUND_MAX: usize = 32;

/// The traces of one shop. Its lock may be held while that of the results or the evidence log is taken.
#[derive(Default)]
pub(crate) struct Tracer {
    orders: BTreeMap<u64, Traced>,
    /// Oldest first.
    triggers: VecDeque<TracedTrigger>,
    background: VecDeque<u64>,
    next_background_us: u64,
    /// The orders with steps that the feed has not sent.
    unsent: Vec<u64>,
}

struct TracedTrigger {
    action: u64,
    kind: &'static str,
    is_manual: bool,
    /// For a broker's outage, the last entry before it. Orders that began earlier are not drawn, since their events
    /// would be seen to pass a broker that is cut off.
    outage_seq: Option<u64>,
    orders: Vec<u64>,
    drawn: usize,
    drawn_max: usize,
    /// In an outage of the database, the orders in flight only wait, so the failed requests are drawn instead.
    draws_failures: bool,
    has_commit: bool,
    has_clash: bool,
}

struct Traced {
    steps: Steps,
    /// The newest trigger that has this order.
    action: Option<u64>,
    /// The order that joined this order's first trigger just before it.
    previous: Option<u64>,
    /// How many of its steps the feed has sent; `None` if it is not for the feed.
    sent: Option<usize>,
}

impl TracedTrigger {
    /// Takes note of a new step of one of the trigger's orders, and says whether that step makes the order worth drawing.
    fn see_step(&mut self, step: &TraceStep) -> bool {
        let is_placed = places_order(step);
        let is_clash = step.kind == StepKind::Conflict || step.overwrote.is_some();
        // Without the first commit, the conflicts of the others would have no visible cause.
        let is_first_commit = is_placed && !self.has_commit;
        let is_first_clash = is_clash && !self.has_clash;
        self.has_commit |= is_placed;
        self.has_clash |= is_clash;
        if self.draws_failures { step.kind == StepKind::Failed } else { is_first_commit || is_first_clash }
    }
}

/// Whether a step is the commit that inserts its order.
fn places_order(step: &TraceStep) -> bool {
    step.kind == StepKind::Committed && step.version == Some(1)
}

impl Tracer {
    /// Starts to trace a trigger's orders. `last_seq` is the journal's newest entry.
    pub(crate) fn begin(&mut self, action: u64, sent: &Action, last_seq: u64) {
        let outage_seq = match sent {
            Action::Cut { target: Link::Broker } => Some(last_seq),
            Action::Restore { target: Link::Broker } => {
                self.triggers.iter().rev().find_map(|trigger| trigger.outage_seq)
            }
            _ => None,
        };
        self.triggers.push_back(TracedTrigger {
            action,
            kind: sent.kind(),
            is_manual: *sent == Action::Hold {},
            outage_seq,
            orders: Vec::new(),
            drawn: 0,
            drawn_max: DRAWN_MAX,
            draws_failures: *sent == Action::Cut { target: Link::Database },
            has_commit: false,
            has_clash: false,
        });
    }

    /// Has the feed send all orders of a trigger, for a scene that shows a queue of them.
    pub(crate) fn draw_all(&mut self, action: u64) {
        if let Some(trigger) = self.triggers.iter_mut().find(|trigger| trigger.action == action) {
            trigger.drawn_max = WITH_SQL_MAX;
        }
    }

    /// Forgets the triggers beyond the newest, except those for which `is_ongoing` holds.
    pub(crate) fn prune(&mut self, is_ongoing: impl Fn(u64) -> bool) {
        let surplus = self.triggers.len().saturating_sub(TRACED_TRIGGERS);
        for index in (0..surplus).rev() {
            if is_ongoing(self.triggers[index].action) {
                continue;
            }
            let Some(TracedTrigger { action, orders, .. }) = self.triggers.remove(index) else { continue };
            for order in orders {
                self.forget(order, Some(action));
            }
        }
    }

    /// Forgets an order, unless a later trigger has taken it over.
    fn forget(&mut self, order: u64, action: Option<u64>) {
        if self.orders.get(&order).is_some_and(|traced| traced.action == action) {
            self.orders.remove(&order);
        }
    }

    /// Adds an order to a trigger. `earlier` has the entries that it wrote before it joined.
    pub(crate) fn follow(&mut self, action: u64, order: u64, earlier: &[Entry]) {
        let Some(trigger) = self.triggers.iter_mut().find(|trigger| trigger.action == action) else { return };
        let position = trigger.orders.len();
        let previous = trigger.orders.last().copied();
        trigger.orders.push(order);
        let traced = self.orders.entry(order).or_insert_with(|| {
            let mut steps = Steps::default();
            steps.is_manual = trigger.is_manual;
            steps.keeps_sql = position < WITH_SQL_MAX;
            for entry in earlier {
                steps.see(entry);
            }
            Traced { steps, action: None, previous, sent: None }
        });
        // A held order stays with its hold, where the user still needs it.
        if traced.steps.is_manual && traced.action.is_some() && trigger.kind != "release" {
            return;
        }
        traced.action = traced.action.max(Some(action));

        let is_before_outage = match (trigger.outage_seq, traced.steps.done.first()) {
            (Some(outage_seq), Some(first_step)) => first_step.seq <= outage_seq,
            _ => false,
        };
        // A trigger draws either only the failed requests, or only the others.
        let has_failed = traced.steps.has(StepKind::Failed, None);
        if is_before_outage || has_failed != trigger.draws_failures {
            traced.sent = None;
        } else if trigger.drawn < trigger.drawn_max || traced.sent.is_some() {
            trigger.drawn += 1;
            traced.sent = Some(0);
            self.unsent.push(order);
        }
    }

    /// Takes the journal's next entry. With `wants_background`, it may start the trace of a background order.
    pub(crate) fn see(&mut self, entry: &Entry, wants_background: bool) {
        if let Event::Marked(marked) = &entry.event {
            for event in &marked.rows {
                if let Some(order) = order_of(event)
                    && let Some(traced) = self.orders.get_mut(&order)
                {
                    traced.steps.see_marked(event, &entry.sql);
                }
            }
        }
        let Some(order) = entry.operation.as_deref().and_then(order_of) else { return };
        if wants_background
            && matches!(entry.event, Event::OperationBegan { .. })
            && entry.at_us >= self.next_background_us
            && !self.orders.contains_key(&order)
        {
            self.next_background_us = entry.at_us + BACKGROUND_EVERY_US;
            self.follow_background(order);
        }
        self.extend_trace(order, entry);
    }

    /// Adds an entry to its order's trace, if the order has one, and queues a new step for the feed.
    fn extend_trace(&mut self, order: u64, entry: &Entry) {
        let Some(traced) = self.orders.get_mut(&order) else { return };
        let known = traced.steps.done.len();
        traced.steps.see(entry);
        let Some(step) = traced.steps.done.get(known) else { return };

        let trigger = self.triggers.iter_mut().find(|trigger| Some(trigger.action) == traced.action);
        if let Some(trigger) = trigger
            && trigger.outage_seq.is_none()
        {
            let is_worth_drawing = trigger.see_step(step);
            if is_worth_drawing && traced.sent.is_none() {
                traced.sent = Some(0);
            }
        }
        if traced.sent.is_some() && !self.unsent.contains(&order) {
            self.unsent.push(order);
        }
        if places_order(step) {
            self.mark_repeated_key(order, known);
        }
    }

    /// Notes in an order's first commit that the order before it has the same request key.
    fn mark_repeated_key(&mut self, order: u64, commit: usize) -> Option<()> {
        let previous = self.orders.get(&order)?.previous?;
        let key = self.orders.get(&previous)?.steps.request_key.clone()?;
        let steps = &mut self.orders.get_mut(&order)?.steps;
        if steps.request_key == Some(key) {
            steps.done.get_mut(commit)?.other_order = Some(previous);
        }
        Some(())
    }

    fn follow_background(&mut self, order: u64) {
        let mut steps = Steps::default();
        steps.keeps_sql = true;
        self.orders.insert(order, Traced { steps, action: None, previous: None, sent: Some(0) });
        self.background.push_back(order);
        if self.background.len() > BACKGROUND_MAX
            && let Some(oldest) = self.background.pop_front()
        {
            self.forget(oldest, None);
        }
    }

    /// The whole trace of an order, with its SQL.
    pub(crate) fn trace(&self, order: u64) -> Option<Trace> {
        Some(Trace { order_id: order, steps: self.orders.get(&order)?.steps.done.clone() })
    }

    /// The traces of all triggers' orders, without their SQL.
    pub(crate) fn of_triggers(&self) -> Vec<Trace> {
        let mut traces = Vec::new();
        for (&order_id, traced) in &self.orders {
            if traced.action.is_some() {
                traces.push(Trace { order_id, steps: without_sql(&traced.steps.done) });
            }
        }
        traces
    }

    /// Has the feed send the drawn orders of ongoing triggers again, for a watcher who has just joined.
    pub(crate) fn resend(&mut self, is_ongoing: impl Fn(u64) -> bool) {
        let ongoing = self.triggers.iter().filter(|trigger| is_ongoing(trigger.action));
        for order in ongoing.flat_map(|trigger| &trigger.orders) {
            if let Some(traced) = self.orders.get_mut(order)
                && traced.sent.is_some()
            {
                traced.sent = Some(0);
                if !self.unsent.contains(order) {
                    self.unsent.push(*order);
                }
            }
        }
    }

    /// The frames with all steps that the feed has not sent.
    pub(crate) fn take_unsent(&mut self) -> Vec<TraceFrame> {
        let mut frames = Vec::new();
        for order in std::mem::take(&mut self.unsent) {
            frames.extend(self.next_frame(order));
        }
        frames
    }

    fn next_frame(&mut self, order: u64) -> Option<TraceFrame> {
        let traced = self.orders.get_mut(&order)?;
        let sent = traced.sent?;
        traced.sent = Some(traced.steps.done.len());
        // A held order is sent whole, so that a page that was opened later can deliver its events.
        let from = if traced.steps.is_manual { 0 } else { sent };
        let steps = without_sql(&traced.steps.done[from..]);
        if steps.is_empty() {
            return None;
        }
        let trigger = self.triggers.iter().find(|trigger| Some(trigger.action) == traced.action);
        let trigger = trigger.map(|trigger| trigger.kind.to_owned());
        Some(TraceFrame { action: traced.action, trigger, from, trace: Trace { order_id: order, steps } })
    }
}

/// The steps as the feed and the home page get them.
fn without_sql(steps: &[TraceStep]) -> Vec<TraceStep> {
    let mut steps = steps.to_vec();
    for step in &mut steps {
        step.sql = Vec::new();
    }
    steps
}
